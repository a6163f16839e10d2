//! Draws the rows of a narrow run. The agent is at the left edge, the lanes follow, and the ledger is at the right
//! edge.
//!
//! A *narrow run* is one of several that are drawn side by side. [`narrow`](super) has a sketch. A *lane* is the
//! vertical path of a message in flight.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use retryscope_core::internal::names;
use retryscope_core::trace::{Message, Payload};

use crate::stage::scene::Scene;
use crate::stage::sequence::Stage;
use crate::stage::sequence::arrows::Track;
use crate::stage::sequence::diagram::{Lane, Row, Wire};
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, capped_u16, put, replacing, write};
use crate::widgets::pane::fill;

/// The width inside the borders from which text keeps a distance from them, and lanes from each other.
const ROOMY_FROM: u16 = 15;
/// The width of the text from which words keep a distance from the right border.
const WIDE_FROM: u16 = 19;
/// The columns that the lanes leave for words. Further lanes share the last track.
const WORD_COLUMNS: u16 = 8;
/// The most columns of a ledger entry, so that the arrow beside it can carry a name.
const ENTRY_COLUMNS: u16 = 14;

pub(super) fn padding(inside: Rect) -> u16 {
    u16::from(inside.width >= ROOMY_FROM)
}

/// The parts of one row.
struct Areas {
    /// The row without its padding.
    text: Rect,
    /// The part to the right of the lanes. It includes the padding if room is short.
    words: Rect,
    /// The row's index in the diagram.
    index: usize,
}

impl Stage<'_> {
    pub(super) fn draw_narrow_rows(&self, frame: &mut Frame<'_>) {
        let inside = self.columns.rows();
        let now = self.scene.revealed();
        let tracks = self.tracks(|lane| self.narrow_track_x(lane));
        if padding(inside) > 0 {
            self.draw_effect_bars(frame, Rect { x: inside.right() - 1, width: 1, ..inside });
        }

        for index in self.in_view() {
            let full = self.line_of(inside, index);
            let text = full.inner(Margin::new(padding(inside), 0));
            let passing: Vec<&Track<'_>> = tracks.iter().filter(|track| track.passes(index)).collect();
            let x = passing.iter().map(|track| track.x).fold(text.x, u16::max) + 2;
            let right = if text.width >= WIDE_FROM { text.right() } else { full.right() };
            let areas = Areas { text, words: Rect { x, width: right.saturating_sub(x), ..full }, index };

            let row = self.diagram.rows.get(index).filter(|row| row.is_event() && row.at <= now);
            let has_words = match row {
                Some(row) => self.draw_narrow_row(frame, &areas, row),
                None => false,
            };
            // A copy that the network made can leave in its original's row, so it is named in the row below.
            if !has_words && passing.iter().any(|track| self.is_below_start_of_late_copy(index, track.lane)) {
                let label = self.label().with(StyleRole::Late, [names::COPY.short]).whole_or_nothing();
                write(frame, areas.words, &label.fit(areas.words.width).line());
            }
            self.draw_narrow_wait(frame, text, index);
            self.draw_narrow_lanes(frame, text.y, index, row, &passing);
        }
        self.draw_note_on_end(frame, &tracks);
    }

    fn is_below_start_of_late_copy(&self, index: usize, lane: &Lane) -> bool {
        let is_copy =
            matches!(self.scene.trace.message(lane.message).payload, Payload::Request { copy_of: Some(_), .. });
        is_copy && lane.is_delayed && lane.top == index.checked_sub(1)
    }

    /// Says when the run ended, if its attempts and effects have all scrolled out of view.
    fn draw_note_on_end(&self, frame: &mut Frame<'_>, tracks: &[Track<'_>]) {
        let Scene { trace, world, appearance, .. } = self.scene;
        if !world.ended || self.rows().any(|(_, row)| row.agent.is_some() || row.effect().is_some()) {
            return;
        }
        let last_used = self.rows().filter(|(_, row)| row.wire.is_some() || row.ledger.is_some()).last();
        let first_free = last_used.map_or(self.top, |(index, _)| index + 1);
        if tracks.iter().any(|track| track.passes(first_free)) {
            return;
        }

        let inside = self.columns.rows();
        let text = inside.inner(Margin::new(padding(inside), 0));
        let lines = [format!("{} ended at", appearance.arrowhead(UP)), trace.end().to_string()];
        for (index, words) in (first_free..).zip(lines) {
            let label = self.label().with(StyleRole::Text, [words]);
            write(frame, self.line_of(text, index), &label.fit(text.width).line());
        }
    }

    /// Draws the bar of a wait below the agent's symbols.
    fn draw_narrow_wait(&self, frame: &mut Frame<'_>, line: Rect, index: usize) {
        let appearance = self.scene.appearance;
        let Some(row) = self.diagram.rows.get(index).filter(|row| row.wait().is_some() && index <= self.reach()) else {
            return;
        };
        if self.scene.trace.agents().any(|agent| row.agents.is_waiting(agent)) {
            let bar = appearance.stroke_of(Stroke::Heavy, UP | DOWN);
            put(frame, (line.x, line.y), bar, 1, appearance.line_style(StyleRole::Unknown));
        }
    }

    fn narrow_track_x(&self, lane: &Lane) -> u16 {
        let inside = self.columns.rows();
        let step = 1 + padding(inside);
        let last = (inside.width.saturating_sub(padding(inside) + 2 + WORD_COLUMNS) / step).max(2);
        inside.x + padding(inside) + step * (capped_u16(lane.track) + 1).min(last)
    }

    /// Draws a row's arrow and words, and returns whether it has any.
    fn draw_narrow_row(&self, frame: &mut Frame<'_>, areas: &Areas, row: &Row) -> bool {
        let message = self.diagram.message_in(row).map(|id| self.scene.trace.message(id));
        let lane = match row.wire {
            Some(Wire::Departure(lane) | Wire::Landing(lane)) => Some(&self.diagram.lanes[lane]),
            Some(Wire::Whole(_)) | None => None,
        };
        let is_departure = matches!(row.wire, Some(Wire::Departure(_)));

        match (message, lane) {
            // A message reaches the service.
            (Some(message), _) if message.is_outbound() && !is_departure && row.agent.is_none() => {
                self.draw_arrival(frame, areas, row, message, lane);
            }
            // A slow message leaves the service, and runs left to its lane.
            (Some(message), Some(lane)) if !message.is_outbound() && is_departure => {
                let (role, stroke) = self.lane_style(lane);
                self.draw_line(frame, areas.text, self.narrow_track_x(lane)..areas.text.right(), role, stroke);
            }
            // The row has a ledger entry without a message, as when a key expires.
            (None, _) if row.ledger.is_some() => _ = self.draw_narrow_entry(frame, areas, row, areas.words.x - 2),
            _ => {
                let Some(words) = self.narrow_words(row, message) else { return false };
                let words = if self.is_lit(areas.index) { words } else { words.faded() };
                if let Some(lane) = lane {
                    let (role, stroke) = self.lane_style(lane);
                    let end = if is_departure { self.last_x_leaving_with(lane) } else { self.narrow_track_x(lane) };
                    self.draw_line(frame, areas.text, areas.text.x..end, role, stroke);
                }
                put(frame, (areas.text.x, areas.text.y), words.symbol, 1, self.scene.appearance.line_style(words.role));

                // A key on a solid background starts with a space of its own, so it may use the gap after the lanes.
                let area = Rect { x: areas.words.x - 1, width: areas.words.width + 1, ..areas.words };
                let with_gap = words.label.clone().whole_or_nothing().fit(area.width).line();
                if with_gap.spans.first().is_some_and(|span| span.content.starts_with(' ')) {
                    write(frame, area, &with_gap);
                } else {
                    write(frame, areas.words, &words.label.whole_or_nothing().fit(areas.words.width).line());
                }
            }
        }
        true
    }

    /// The rightmost lane that starts in the same row. A copy branches off from its original.
    fn last_x_leaving_with(&self, lane: &Lane) -> u16 {
        let together = self.diagram.lanes.iter().filter(|other| other.top == lane.top);
        together.map(|other| self.narrow_track_x(other)).fold(0, u16::max)
    }

    /// Draws a message that reaches the service, and what the service does with it.
    fn draw_arrival(&self, frame: &mut Frame<'_>, areas: &Areas, row: &Row, message: &Message, lane: Option<&Lane>) {
        let appearance = self.scene.appearance;
        let (role, stroke) = lane.map_or((self.message_role(message), Stroke::Light), |lane| self.lane_style(lane));
        let style = appearance.line_style(role);
        let free_x = areas.words.x - u16::from(lane.is_some());
        let from = lane.map_or(areas.words.x, |lane| self.narrow_track_x(lane));
        let tip = self.draw_narrow_entry(frame, areas, row, free_x + 1 + u16::from(lane.is_none())).max(free_x + 1) - 1;
        self.draw_line(frame, areas.text, from..tip, role, stroke);
        put(frame, (tip, areas.text.y), appearance.arrowhead(RIGHT), 1, style);
        if lane.is_none() {
            put(frame, (from, areas.text.y), appearance.glyph(Glyph::More), 1, style);
        }

        let room = tip.saturating_sub(free_x + 3);
        // An abbreviated name would say less than the line, which leads back to the request.
        let name = self.scene.trace.message_label(message.id);
        let name = self.label_of(message.agent).with(role, [name]).fit(u16::MAX);
        if name.width() <= room.into() {
            let x = free_x + 1 + (room - capped_u16(name.width())) / 2;
            let padded = LineBuilder::new(appearance).text(role, " ").append(name).text(role, " ");
            write(frame, Rect { x, width: tip - x, ..areas.text }, &padded.line());
        }
    }

    /// Draws the ledger's entry at the right edge, in `leftmost` or later. Returns the column of the space before it.
    fn draw_narrow_entry(&self, frame: &mut Frame<'_>, areas: &Areas, row: &Row, leftmost: u16) -> u16 {
        let right = areas.text.right();
        let room = right.saturating_sub(leftmost + 1);
        let is_beside_arrow = row.wire.is_some();
        let Some(label) = self.narrow_entry(row).map(|label| self.toned(label, areas.index)) else { return right };
        let words = label.fit(if is_beside_arrow { room.min(ENTRY_COLUMNS) } else { room }).line();
        let start = right - capped_u16(words.width()).min(room);
        write(frame, Rect { x: start, width: right - start, ..areas.text }, &words);
        if self.is_duplicate(row) {
            let area = Rect { x: start - 1, width: right + 1 - start, ..areas.text };
            frame.buffer_mut().set_style(area, replacing(self.scene.appearance.style(StyleRole::Alarm)));
        }
        start - 1
    }

    fn draw_line(
        &self,
        frame: &mut Frame<'_>,
        row: Rect,
        columns: std::ops::Range<u16>,
        role: StyleRole,
        stroke: Stroke,
    ) {
        let appearance = self.scene.appearance;
        let area = Rect { x: columns.start, width: columns.end.saturating_sub(columns.start), ..row };
        fill(frame, area, appearance.stroke_of(stroke, LEFT | RIGHT), appearance.line_style(role));
    }

    /// Draws the lanes over any line that crosses them.
    fn draw_narrow_lanes(
        &self,
        frame: &mut Frame<'_>,
        y: u16,
        index: usize,
        row: Option<&Row>,
        passing: &[&Track<'_>],
    ) {
        let appearance = self.scene.appearance;
        let last_to_leave = passing.iter().filter(|track| track.lane.top == Some(index)).map(|track| track.x).max();
        for track in passing {
            let (role, stroke) = self.lane_style(track.lane);
            let is_outbound = self.scene.trace.message(track.lane.message).is_outbound();
            let (sender, receiver) = if is_outbound { (LEFT, RIGHT) } else { (RIGHT, LEFT) };
            let symbol = if track.lane.top == Some(index) {
                let is_branch = Some(track.x) != last_to_leave;
                if is_branch { appearance.branch(stroke) } else { appearance.stroke_of(stroke, DOWN | sender) }
            } else if track.lane.bottom == Some(index) && row.is_some() {
                // `row` is `None` until the clock reaches it, so the lane does not turn early.
                appearance.stroke_of(stroke, UP | receiver)
            } else if index == track.end {
                appearance.arrowhead(DOWN)
            } else {
                appearance.stroke_of(stroke, UP | DOWN)
            };
            put(frame, (track.x, y), symbol, 1, appearance.line_style(role));
        }
    }
}
