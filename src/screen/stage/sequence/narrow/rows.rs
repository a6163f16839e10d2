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
//! A *late copy* is a duplicate of a request that the network makes and delays.

mod arrival;
mod lanes;

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};

use super::words::AgentSide;
use crate::stage::scene::Scene;
use crate::stage::sequence::Stage;
use crate::stage::sequence::arrows::VisibleLane;
use crate::stage::sequence::diagram::{Arrow, Row};
use crate::theme::StyleRole;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::widgets::lines::{put, write};
use crate::widgets::pane::fill;

/// From this width inside the borders, there is a blank column beside each border and between the lanes.
const PADDED_FROM: u16 = 15;
/// If a row's text area is narrower than this, its words may run into the right padding.
const WORDS_USE_PADDING_BELOW: u16 = 19;
/// The distance to the words from the rightmost lane, or from the agent's symbol in a row without lanes.
const LANE_TO_WORDS_COLUMNS: u16 = 2;

/// The blank columns between each border and the text: one if the area `inside` the borders is wide enough.
pub(super) fn padding(inside: Rect) -> u16 {
    u16::from(inside.width >= PADDED_FROM)
}

/// The parts of one row.
struct RowAreas {
    /// The row without its padding.
    whole_row: Rect,
    /// The part to the right of the lanes. It includes the padding if room is short.
    after_lanes: Rect,
    /// The row's index in the diagram.
    index: usize,
}

impl Stage<'_> {
    pub(super) fn draw_narrow_rows(&self, frame: &mut Frame<'_>) {
        let inside = self.columns.rows();
        let now = self.scene.revealed_until();
        let visible_lanes = self.visible_lanes(|lane| self.narrow_lane_x(lane));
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

            if !has_drawn_event {
                self.draw_name_of_late_copy(frame, &areas, &lanes_in_row);
            }
            self.draw_narrow_wait(frame, areas.whole_row, index);
            self.draw_narrow_lanes(frame, &areas, past_event.is_some(), &lanes_in_row);
        }
        self.draw_note_on_end(frame, &visible_lanes);
    }

    fn narrow_row_areas(&self, index: usize, lanes_in_row: &[&VisibleLane<'_>]) -> RowAreas {
        let inside = self.columns.rows();
        let line = self.line_of(inside, index);
        let text = line.inner(Margin::new(padding(inside), 0));
        let words_x = lanes_in_row.iter().map(|visible| visible.x).fold(text.x, u16::max) + LANE_TO_WORDS_COLUMNS;
        let words_right = if text.width < WORDS_USE_PADDING_BELOW { line.right() } else { text.right() };
        RowAreas {
            whole_row: text,
            after_lanes: Rect { x: words_x, width: words_right.saturating_sub(words_x), ..line },
            index,
        }
    }

    /// Draws a row's arrow and words. Returns `false` if it has none, which leaves room for the word `copy`.
    fn draw_narrow_event(&self, frame: &mut Frame<'_>, areas: &RowAreas, row: &Row) -> bool {
        let message = self.diagram.message_in(row).map(|id| self.scene.trace.message(id));
        let lane = match row.arrow {
            Some(Arrow::Departure(lane) | Arrow::Landing(lane)) => Some(&self.diagram.lanes[lane]),
            Some(Arrow::SingleRow(_)) | None => None,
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
                self.draw_arrow_shaft(
                    frame,
                    areas.whole_row,
                    self.narrow_lane_x(lane)..areas.whole_row.right(),
                    role,
                    stroke,
                );
            }
            // The row has a ledger entry without a message, as when a key expires.
            (None, _) if row.ledger.is_some() => {
                self.draw_narrow_ledger_entry(frame, areas, row, areas.after_lanes.x - LANE_TO_WORDS_COLUMNS);
            }
            // Anything else is on the agent's side. A line joins the agent's symbol to the lane of its message.
            _ => {
                let Some(side) = self.agent_side(row, message) else { return false };
                if let Some(lane) = lane {
                    let (role, stroke) = self.lane_style(lane);
                    // A request and its copies can leave together. The line then reaches the last of their lanes.
                    let end =
                        if is_departure { self.rightmost_x_departing_with(lane) } else { self.narrow_lane_x(lane) };
                    self.draw_arrow_shaft(frame, areas.whole_row, areas.whole_row.x..end, role, stroke);
                }
                self.draw_agent_side(frame, areas, side);
            }
        }
        true
    }

    fn draw_agent_side(&self, frame: &mut Frame<'_>, areas: &RowAreas, side: AgentSide) {
        let AgentSide { symbol, role, label } = if self.is_row_in_focus(areas.index) { side } else { side.faded() };
        put(frame, (areas.whole_row.x, areas.whole_row.y), symbol, 1, self.scene.appearance.line_style(role));

        // A key on a solid background starts with a space of its own, so it may use the gap after the lanes.
        let label = label.whole_or_nothing();
        let area_with_gap =
            Rect { x: areas.after_lanes.x - 1, width: areas.after_lanes.width + 1, ..areas.after_lanes };
        let wider_line = label.clone().fit(area_with_gap.width).line();
        let starts_with_padded_key = wider_line.spans.first().is_some_and(|span| span.content.starts_with(' '));
        if starts_with_padded_key {
            write(frame, area_with_gap, &wider_line);
        } else {
            write(frame, areas.after_lanes, &label.fit(areas.after_lanes.width).line());
        }
    }

    /// Draws the bar of a wait below the agent's symbols.
    fn draw_narrow_wait(&self, frame: &mut Frame<'_>, line: Rect, index: usize) {
        let appearance = self.scene.appearance;
        let Some(row) =
            self.diagram.rows.get(index).filter(|row| row.wait().is_some() && index <= self.last_reached_row())
        else {
            return;
        };
        if self.scene.trace.agents().any(|agent| row.activities_before.is_waiting(agent)) {
            let bar = appearance.line_symbol(Stroke::Heavy, UP | DOWN);
            put(frame, (line.x, line.y), bar, 1, appearance.line_style(StyleRole::Unknown));
        }
    }

    /// Says when the run ended, if its attempts and effects have all scrolled out of view. The note starts in the first
    /// free row, and is left out if a lane crosses that row.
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
