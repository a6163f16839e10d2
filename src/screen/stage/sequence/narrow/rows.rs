//! Draws the rows of a *narrow run*, which is one of several runs side by side.
//!
//! ```text
//! │ ●━┓ no key     │   the agent's side: a symbol at the left edge, and words to the right of the lanes
//! │ ◷ ┃ timed out  │
//! │ ●─┃─╮ no key   │
//! │   ┃ ╰───▶ ch_1▌│   an arrival: an arrow from its lane to the ledger's entry at the right edge
//! ```
//!
//! A *lane* is the vertical path of a message in flight. An *outbound* message goes from the agent to the service.

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use retryscope_core::internal::names;
use retryscope_core::trace::Message;

use super::words::AgentSide;
use crate::stage::scene::Scene;
use crate::stage::sequence::Stage;
use crate::stage::sequence::arrows::VisibleLane;
use crate::stage::sequence::diagram::{Arrow, Lane, Row};
use crate::stage::sequence::messages::is_network_copy;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, capped_u16, put, replacing_modifiers, write};
use crate::widgets::pane::fill;

/// From this width inside the borders, there is a blank column beside each border and between the lanes.
const PADDED_FROM: u16 = 15;
/// If a row's text area is narrower than this, its words may run into the right padding.
const WORDS_USE_PADDING_BELOW: u16 = 19;
/// The columns that the lanes leave for words. Further lanes are drawn on top of the last one.
const WORD_COLUMNS: u16 = 8;
/// The most columns of a ledger entry, so that the arrow beside it can carry a name.
const ENTRY_COLUMNS: u16 = 14;
/// The distance to the words from the rightmost lane, or from the agent's symbol in a row without lanes.
const WORDS_OFFSET: u16 = 2;
/// This many lanes are drawn side by side even if the words then get less room.
const LANES_MIN: u16 = 2;

/// The blank columns between each border and the text: one if the area `inside` the borders is wide enough.
pub(super) fn padding(inside: Rect) -> u16 {
    u16::from(inside.width >= PADDED_FROM)
}

/// The parts of one row.
struct RowAreas {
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
        let now = self.scene.revealed_until();
        let visible_lanes = self.visible_lanes(|lane| self.narrow_track_x(lane));
        // The bar `▌`, which shows that the ledger has an effect, goes into the right padding.
        if padding(inside) > 0 {
            self.draw_effect_bars(frame, Rect { x: inside.right() - 1, width: 1, ..inside });
        }

        for index in self.in_view() {
            let lanes_in_row: Vec<&VisibleLane<'_>> =
                visible_lanes.iter().filter(|visible| visible.passes(index)).collect();
            let areas = self.narrow_row_areas(index, &lanes_in_row);
            let past_event = self.diagram.rows.get(index).filter(|row| row.is_event() && row.at <= now);
            let has_drawn_event = match past_event {
                Some(row) => self.draw_narrow_event(frame, &areas, row),
                None => false,
            };

            // If the network duplicates a request, both can leave in one row, so the copy is named in the row below.
            if !has_drawn_event
                && lanes_in_row.iter().any(|visible| self.is_below_start_of_late_copy(index, visible.lane))
            {
                let label = self.empty_label().with(StyleRole::Late, [names::COPY.short]).whole_or_nothing();
                write(frame, areas.words, &label.fit(areas.words.width).line());
            }
            self.draw_narrow_wait(frame, areas.text, index);
            self.draw_narrow_lanes(frame, &areas, past_event, &lanes_in_row);
        }
        self.draw_note_on_end(frame, &visible_lanes);
    }

    fn narrow_row_areas(&self, index: usize, lanes_in_row: &[&VisibleLane<'_>]) -> RowAreas {
        let inside = self.columns.rows();
        let line = self.line_of(inside, index);
        let text = line.inner(Margin::new(padding(inside), 0));
        let words_x = lanes_in_row.iter().map(|visible| visible.x).fold(text.x, u16::max) + WORDS_OFFSET;
        let words_right = if text.width < WORDS_USE_PADDING_BELOW { line.right() } else { text.right() };
        RowAreas { text, words: Rect { x: words_x, width: words_right.saturating_sub(words_x), ..line }, index }
    }

    /// Draws a row's arrow and words. Returns `false` if there is nothing to draw.
    fn draw_narrow_event(&self, frame: &mut Frame<'_>, areas: &RowAreas, row: &Row) -> bool {
        let message = self.diagram.message_in(row).map(|id| self.scene.trace.message(id));
        let lane = match row.arrow {
            Some(Arrow::Departure(lane) | Arrow::Landing(lane)) => Some(&self.diagram.lanes[lane]),
            Some(Arrow::Whole(_)) | None => None,
        };
        let is_departure = matches!(row.arrow, Some(Arrow::Departure(_)));

        match (message, lane) {
            // A message reaches the service, in a row that the agent's words do not need.
            (Some(message), _) if message.is_outbound() && !is_departure && row.agent.is_none() => {
                self.draw_arrival(frame, areas, row, message, lane);
            }
            // A slow message leaves the service, and runs left to its lane.
            (Some(message), Some(lane)) if !message.is_outbound() && is_departure => {
                let (role, stroke) = self.lane_style(lane);
                self.draw_arrow_shaft(frame, areas.text, self.narrow_track_x(lane)..areas.text.right(), role, stroke);
            }
            // The row has a ledger entry without a message, as when a key expires.
            (None, _) if row.ledger.is_some() => {
                self.draw_narrow_ledger_entry(frame, areas, row, areas.words.x - WORDS_OFFSET);
            }
            // Anything else is on the agent's side. A line joins the agent's symbol to the lane of its message.
            _ => {
                let Some(side) = self.agent_side(row, message) else { return false };
                if let Some(lane) = lane {
                    let (role, stroke) = self.lane_style(lane);
                    let end =
                        if is_departure { self.rightmost_x_departing_with(lane) } else { self.narrow_track_x(lane) };
                    self.draw_arrow_shaft(frame, areas.text, areas.text.x..end, role, stroke);
                }
                self.draw_agent_side(frame, areas, side);
            }
        }
        true
    }

    fn draw_agent_side(&self, frame: &mut Frame<'_>, areas: &RowAreas, side: AgentSide) {
        let AgentSide { symbol, role, label } = if self.is_lit(areas.index) { side } else { side.faded() };
        put(frame, (areas.text.x, areas.text.y), symbol, 1, self.scene.appearance.line_style(role));

        // A key on a solid background starts with a space of its own, so it may use the gap after the lanes.
        let label = label.whole_or_nothing();
        let area_with_gap = Rect { x: areas.words.x - 1, width: areas.words.width + 1, ..areas.words };
        let wider_line = label.clone().fit(area_with_gap.width).line();
        if wider_line.spans.first().is_some_and(|span| span.content.starts_with(' ')) {
            write(frame, area_with_gap, &wider_line);
        } else {
            write(frame, areas.words, &label.fit(areas.words.width).line());
        }
    }

    /// Several lanes can start in one row, as when the network duplicates a request.
    fn rightmost_x_departing_with(&self, lane: &Lane) -> u16 {
        let together = self.diagram.lanes.iter().filter(|other| other.departure_row == lane.departure_row);
        together.map(|other| self.narrow_track_x(other)).fold(0, u16::max)
    }

    /// Draws a message that reaches the service, and what the service does with it.
    ///
    /// ```text
    /// ┗━┃━━ request 1 ━▶ ch_2
    /// │  │             └ tip_x
    /// │  └ after_lanes_x
    /// └ start_x
    /// ```
    fn draw_arrival(&self, frame: &mut Frame<'_>, areas: &RowAreas, row: &Row, message: &Message, lane: Option<&Lane>) {
        let appearance = self.scene.appearance;
        let (role, stroke) = match lane {
            Some(lane) => self.lane_style(lane),
            None => (self.message_role(message), Stroke::Light),
        };
        let style = appearance.line_style(role);

        // The ledger's entry leaves room for the shortest arrow. From a lane, that arrow is only a tip, in the gap
        // before the words. Without a lane, the arrow is a starting glyph in the words' first column, and then the tip.
        let start_x = lane.map_or(areas.words.x, |lane| self.narrow_track_x(lane));
        let after_lanes_x = if lane.is_some() { areas.words.x - 1 } else { start_x };
        let shortest_arrow_columns = if lane.is_some() { 1 } else { 2 };
        let entry_x = self.draw_narrow_ledger_entry(frame, areas, row, after_lanes_x + shortest_arrow_columns);
        let tip_x = entry_x.saturating_sub(1).max(after_lanes_x);

        self.draw_arrow_shaft(frame, areas.text, start_x..tip_x, role, stroke);
        put(frame, (tip_x, areas.text.y), appearance.arrowhead(RIGHT), 1, style);
        if lane.is_none() {
            put(frame, (start_x, areas.text.y), appearance.glyph(Glyph::More), 1, style);
        }

        // The name is centred on the arrow, between two spaces. It is shown whole or not at all, because an
        // abbreviation would say less than the line, which leads back to the request.
        let name_area_x = after_lanes_x + 1;
        let name_columns = tip_x.saturating_sub(name_area_x + 2);
        let name = self.scene.trace.message_label(message.id);
        let name = self.label_with_agent_name(message.agent).with(role, [name]).longest_line();
        if name.width() <= name_columns.into() {
            let x = name_area_x + (name_columns - capped_u16(name.width())) / 2;
            let padded = LineBuilder::new(appearance).text(role, " ").append(name).text(role, " ");
            write(frame, Rect { x, width: tip_x - x, ..areas.text }, &padded.line());
        }
    }

    /// Draws the ledger's entry at the right edge, after a space that is at `leftmost` or further right.
    ///
    /// Returns the `x` of that space, or the right edge if the row has no entry.
    fn draw_narrow_ledger_entry(&self, frame: &mut Frame<'_>, areas: &RowAreas, row: &Row, leftmost: u16) -> u16 {
        let right = areas.text.right();
        let room = right.saturating_sub(leftmost + 1);
        let is_beside_arrow = row.arrow.is_some();
        let Some(label) = self.narrow_entry(row).map(|label| self.faded_unless_lit(label, areas.index)) else {
            return right;
        };

        let words = label.fit(if is_beside_arrow { room.min(ENTRY_COLUMNS) } else { room }).line();
        let start = right - capped_u16(words.width()).min(room);
        write(frame, Rect { x: start, width: right - start, ..areas.text }, &words);
        if self.is_duplicate(row) {
            let area = Rect { x: start - 1, width: right + 1 - start, ..areas.text };
            frame.buffer_mut().set_style(area, replacing_modifiers(self.scene.appearance.style(StyleRole::Alarm)));
        }
        start - 1
    }

    /// Draws the lanes over any line that crosses them.
    fn draw_narrow_lanes(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        past_event: Option<&Row>,
        lanes_in_row: &[&VisibleLane<'_>],
    ) {
        let appearance = self.scene.appearance;
        let index = areas.index;
        let rightmost_departure_x = lanes_in_row
            .iter()
            .filter(|visible| visible.lane.departure_row == Some(index))
            .map(|visible| visible.x)
            .max();
        for visible in lanes_in_row {
            let (role, stroke) = self.lane_style(visible.lane);
            let is_outbound = self.scene.trace.message(visible.lane.message).is_outbound();
            let (sender, receiver) = if is_outbound { (LEFT, RIGHT) } else { (RIGHT, LEFT) };
            let symbol = if visible.lane.departure_row == Some(index) {
                // If several lanes start in one row, the rightmost has the corner, and the others branch off the line.
                let is_branch = Some(visible.x) != rightmost_departure_x;
                if is_branch { appearance.branch(stroke) } else { appearance.line_symbol(stroke, DOWN | sender) }
            } else if visible.lane.landing_row == Some(index) && past_event.is_some() {
                // The lane turns towards its receiver only once the clock has reached this row.
                appearance.line_symbol(stroke, UP | receiver)
            } else if index == visible.end {
                // The message is still in flight, and has got as far as this row.
                appearance.arrowhead(DOWN)
            } else {
                appearance.line_symbol(stroke, UP | DOWN)
            };
            put(frame, (visible.x, areas.text.y), symbol, 1, appearance.line_style(role));
        }
    }

    fn is_below_start_of_late_copy(&self, index: usize, lane: &Lane) -> bool {
        // Both sides are `None` in the first row, for a lane that starts above the diagram.
        let starts_just_above = lane.departure_row == index.checked_sub(1);
        is_network_copy(self.scene.trace.message(lane.message)) && lane.is_delayed && starts_just_above
    }

    /// The lanes follow the agent's symbol at equal distances. `lane.track` counts them from 0.
    fn narrow_track_x(&self, lane: &Lane) -> u16 {
        let inside = self.columns.rows();
        let symbol_x = inside.x + padding(inside);
        let distance = 1 + padding(inside);
        let lane_columns = inside.width.saturating_sub(padding(inside) + WORDS_OFFSET + WORD_COLUMNS);
        let lanes_that_fit = (lane_columns / distance).max(LANES_MIN);
        symbol_x + distance * (capped_u16(lane.track) + 1).min(lanes_that_fit)
    }

    /// Draws the bar of a wait below the agent's symbols.
    fn draw_narrow_wait(&self, frame: &mut Frame<'_>, line: Rect, index: usize) {
        let appearance = self.scene.appearance;
        let Some(row) =
            self.diagram.rows.get(index).filter(|row| row.wait().is_some() && index <= self.last_reached_row())
        else {
            return;
        };
        if self.scene.trace.agents().any(|agent| row.activities.is_waiting(agent)) {
            let bar = appearance.line_symbol(Stroke::Heavy, UP | DOWN);
            put(frame, (line.x, line.y), bar, 1, appearance.line_style(StyleRole::Unknown));
        }
    }

    /// Says when the run ended, if its attempts and effects have all scrolled out of view.
    fn draw_note_on_end(&self, frame: &mut Frame<'_>, visible_lanes: &[VisibleLane<'_>]) {
        let Scene { trace, snapshot, appearance, .. } = self.scene;
        if !snapshot.ended || self.rows_in_view().any(|(_, row)| row.agent.is_some() || row.effect().is_some()) {
            return;
        }
        let last_used = self.rows_in_view().filter(|(_, row)| row.arrow.is_some() || row.ledger.is_some()).last();
        let first_free = last_used.map_or(self.first_row_in_view, |(index, _)| index + 1);
        if visible_lanes.iter().any(|visible| visible.passes(first_free)) {
            return;
        }

        let inside = self.columns.rows();
        let text = inside.inner(Margin::new(padding(inside), 0));
        let lines = [format!("{} ended at", appearance.arrowhead(UP)), trace.end().to_string()];
        for (index, words) in (first_free..).zip(lines) {
            let label = self.empty_label().with(StyleRole::Text, [words]);
            write(frame, self.line_of(text, index), &label.fit(text.width).line());
        }
    }

    fn draw_arrow_shaft(&self, frame: &mut Frame<'_>, row: Rect, columns: Range<u16>, role: StyleRole, stroke: Stroke) {
        let appearance = self.scene.appearance;
        let area = Rect { x: columns.start, width: columns.end.saturating_sub(columns.start), ..row };
        fill(frame, area, appearance.line_symbol(stroke, LEFT | RIGHT), appearance.line_style(role));
    }
}
