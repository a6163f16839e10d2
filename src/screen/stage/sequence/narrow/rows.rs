//! Draws the rows of a *narrow run*, which is one of several runs side by side.
//!
//! ```text
//! │ ●━┓ no key     │   the agent's side: a symbol at the left edge, and words to the right of the lanes
//! │ ◷ ┃ timed out  │
//! │ ●─┃─╮ no key   │
//! │   ┃ ╰───▶ ch_1▌│   the ledger's side: an arrow from a lane to the ledger's entry at the right edge
//! ```
//!
//! A *lane* is the vertical path of a message in flight. The *padding* is a blank column beside each border.

mod arrival;
mod event;
mod lanes;

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};

use crate::stage::scene::Scene;
use crate::stage::sequence::Stage;
use crate::stage::sequence::arrows::VisibleLane;
use crate::theme::StyleRole;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::widgets::lines::{write_clipped, write_line};
use crate::widgets::pane::fill;

/// From this width inside the borders, there is a blank column beside each border and between the lanes.
const PADDED_INSIDE_WIDTH_MIN: u16 = 15;
/// If the width between the two paddings is less than this, a row's words may run into the right padding.
const ROOMY_TEXT_WIDTH_MIN: u16 = 19;
/// The distance to the words from the rightmost lane, or from the agent's symbol in a row without lanes.
const LANE_TO_WORDS_COLUMNS: u16 = 2;
const SYMBOL_COLUMNS: usize = 1;

/// The blank columns between each border and the text: one if the area `inside` the borders is wide enough.
pub(super) fn padding(inside: Rect) -> u16 {
    u16::from(inside.width >= PADDED_INSIDE_WIDTH_MIN)
}

/// The areas in which one row is drawn.
struct RowAreas {
    /// From the agent's symbol to the end of the ledger's entry.
    without_padding: Rect,
    /// In a row without lanes, this is the column of the agent's symbol.
    rightmost_lane_x: u16,
    /// The area for words, to the right of the lanes. If room is short, it extends into the right padding.
    after_lanes: Rect,
    row_index: usize,
}

impl Stage<'_> {
    pub(super) fn draw_narrow_rows(&self, frame: &mut Frame<'_>) {
        let inside = self.columns.content_area();
        let now = self.scene.revealed_until();
        let visible_lanes = self.visible_lanes(|lane| self.narrow_lane_x(lane));
        // The bar `▌`, which shows that the ledger has an effect, goes into the right padding.
        if padding(inside) > 0 {
            self.draw_effect_bars(frame, Rect { x: inside.right() - 1, width: 1, ..inside });
        }

        for index in self.row_indices_in_view() {
            let lanes_in_row: Vec<&VisibleLane<'_>> =
                visible_lanes.iter().filter(|visible| visible.passes(index)).collect();
            let areas = self.narrow_row_areas(index, &lanes_in_row);
            let past_event = self.diagram.rows.get(index).filter(|row| row.is_event() && row.at <= now);
            let is_row_free = match past_event {
                Some(row) => !self.draw_narrow_event(frame, &areas, row),
                None => true,
            };

            // The network can copy a request and delay the copy. The word `copy` beside its lane needs a free row.
            if is_row_free {
                self.draw_name_of_late_copy(frame, &areas, &lanes_in_row);
            }
            self.draw_awaiting_response_bar(frame, &areas);
            self.draw_narrow_lanes(frame, &areas, past_event.is_some(), &lanes_in_row);
        }
        self.draw_ended_at_note(frame, &visible_lanes);
    }

    fn narrow_row_areas(&self, row_index: usize, lanes_in_row: &[&VisibleLane<'_>]) -> RowAreas {
        let inside = self.columns.content_area();
        let with_padding = self.row_area(inside, row_index);
        let without_padding = with_padding.inner(Margin::new(padding(inside), 0));
        let rightmost_lane_x = lanes_in_row.iter().map(|visible| visible.x).fold(without_padding.x, u16::max);
        let words_x = rightmost_lane_x + LANE_TO_WORDS_COLUMNS;
        let words_right =
            if without_padding.width < ROOMY_TEXT_WIDTH_MIN { with_padding.right() } else { without_padding.right() };
        RowAreas {
            without_padding,
            rightmost_lane_x,
            after_lanes: Rect { x: words_x, width: words_right.saturating_sub(words_x), ..with_padding },
            row_index,
        }
    }

    /// While an agent waits for a response, draws a vertical bar below its latest symbol.
    fn draw_awaiting_response_bar(&self, frame: &mut Frame<'_>, areas: &RowAreas) {
        let appearance = self.scene.appearance;
        let Some(row) = self.diagram.rows.get(areas.row_index) else { return };
        if !row.only_shows_time_passing() || areas.row_index > self.last_reached_row() {
            return;
        }

        let is_response_awaited = self.scene.trace.agents().any(|agent| row.activities_before.awaits_response(agent));
        if is_response_awaited {
            let bar = appearance.line_symbol(Stroke::Heavy, UP | DOWN);
            let style = appearance.line_style(StyleRole::Unknown);
            write_clipped(frame, (areas.without_padding.x, areas.without_padding.y), bar, SYMBOL_COLUMNS, style);
        }
    }

    /// Says when the run ended, if its attempts and effects have all scrolled out of view. The note starts in the first
    /// free row, and is left out if a lane crosses that row.
    fn draw_ended_at_note(&self, frame: &mut Frame<'_>, visible_lanes: &[VisibleLane<'_>]) {
        let Scene { trace, snapshot, appearance, .. } = self.scene;
        if !snapshot.ended {
            return;
        }
        let is_agent_or_effect_in_view =
            self.rows_in_view().any(|(_, row)| row.agent_cell.is_some() || row.effect().is_some());
        if is_agent_or_effect_in_view {
            return;
        }

        // Arrows, and ledger entries that are not effects, may still be in view. The note goes below them.
        let last_arrow_or_entry =
            self.rows_in_view().filter(|(_, row)| row.arrow.is_some() || row.ledger.is_some()).last();
        let first_free = last_arrow_or_entry.map_or(self.first_row_in_view, |(index, _)| index + 1);
        if visible_lanes.iter().any(|visible| visible.passes(first_free)) {
            return;
        }

        let inside = self.columns.content_area();
        let text_area = inside.inner(Margin::new(padding(inside), 0));
        let lines = [format!("{} ended at", appearance.arrowhead(UP)), trace.end().to_string()];
        for (index, words) in (first_free..).zip(lines) {
            let label = self.empty_label().with_required(StyleRole::Text, [words]).fit_to_width(text_area.width);
            write_line(frame, self.row_area(text_area, index), &label.into_line());
        }
    }

    /// Draws the horizontal line of an arrow across `columns`, for the child modules `event` and `arrival`.
    fn draw_arrow_shaft(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        columns: Range<u16>,
        role: StyleRole,
        stroke: Stroke,
    ) {
        let appearance = self.scene.appearance;
        let area = Rect { x: columns.start, width: columns.end.saturating_sub(columns.start), ..areas.without_padding };
        fill(frame, area, appearance.line_symbol(stroke, LEFT | RIGHT), appearance.line_style(role));
    }
}
