//! Draws the rows of a [narrow run](super).
//!
//! ```text
//! │ ●━┓ no key     │   the agent's side: a symbol at the left edge, and words to the right of the lanes
//! │ ◷ ┃ timed out  │
//! │ ●─┃─╮ no key   │
//! │   ┃ ╰───▶ ch_1▌│   the ledger's side: an arrow from a lane to the ledger's entry at the right edge
//! ```
//!
//! Every request takes a [lane](crate::stage::sequence::diagram::Lane). The *padding* is a blank column beside each
//! border.

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use retryscope_core::trace::{Message, names};

use super::words::AgentSide;
use crate::stage::scene::Scene;
use crate::stage::sequence::Stage;
use crate::stage::sequence::arrows::VisibleLane;
use crate::stage::sequence::diagram::{Arrow, Lane, Row};
use crate::stage::sequence::label::Label;
use crate::stage::sequence::messages::is_network_copy;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, capped_u16, replacing_modifiers, write_clipped, write_line};
use crate::widgets::pane::fill;

/// From this width inside the borders, there is a blank column beside each border and between the lanes.
const PADDED_INSIDE_WIDTH_MIN: u16 = 15;
/// If the width between the two paddings is less than this, a row's words may run into the right padding.
const ROOMY_TEXT_WIDTH_MIN: u16 = 19;
/// The distance to the words from the rightmost lane, or from the agent's symbol in a row without lanes.
const LANE_TO_WORDS_COLUMNS: u16 = 2;
const SYMBOL_COLUMNS: usize = 1;

/// The width that is kept free for words such as `no key`. This limits the number of lanes side by side. Lanes that do
/// not fit are drawn on top of the last lane.
const WORD_COLUMNS: u16 = 8;
/// This many lanes are drawn side by side even if the words then get less room.
const LANES_MIN: u16 = 2;

/// The most columns of a ledger entry, so that the arrow beside it can carry a name.
const ENTRY_COLUMNS_MAX: u16 = 14;

// Widths, in columns.
const SPACE: u16 = 1;
const TIP: u16 = 1;
const COPY_MARK: u16 = 1;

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
            if is_row_free || past_event.is_some_and(|row| self.is_on_ledger_side(row)) {
                self.draw_awaiting_response_bar(frame, &areas);
            }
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

    /// Whether an event leaves the column of the agent's symbol free.
    fn is_on_ledger_side(&self, row: &Row) -> bool {
        let message = self.diagram.message_in(row).map(|id| self.scene.trace.message(id));
        matches!(
            EventPicture::of(row, message, &self.diagram.lanes),
            EventPicture::ReachesService(..) | EventPicture::LeavesService(_) | EventPicture::LedgerOnly
        )
    }

    /// While an agent waits for a response, draws a vertical bar below its latest symbol.
    fn draw_awaiting_response_bar(&self, frame: &mut Frame<'_>, areas: &RowAreas) {
        let appearance = self.scene.appearance;
        let Some(row) = self.diagram.rows.get(areas.row_index) else { return };
        if areas.row_index > self.last_reached_row() {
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

    /// Draws the horizontal line of an arrow across `columns`.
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

    /// Draws one row of the lanes.
    ///
    /// ```text
    /// │ ●─┬─┓ no key   │   a request leaves the agent's symbol `●`, and the network duplicates it
    /// │   │ ┃ copy     │
    /// │   ╰─┃───▶ ch_1 │   the request lands
    /// │     ▼          │   the copy is still in flight
    /// ```
    fn draw_narrow_lanes(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        has_clock_reached_row: bool,
        lanes_in_row: &[&VisibleLane<'_>],
    ) {
        let appearance = self.scene.appearance;
        let row = areas.row_index;
        let rightmost_departure_x = lanes_in_row
            .iter()
            .filter(|visible| visible.lane.departure_row == Some(row))
            .map(|visible| visible.x)
            .max();
        for visible in lanes_in_row {
            let (role, stroke) = self.lane_style(visible.lane);
            let goes_to_service = self.scene.trace.message(visible.lane.message).is_outbound();
            let (sender_side, receiver_side) = if goes_to_service { (LEFT, RIGHT) } else { (RIGHT, LEFT) };
            let symbol = if visible.lane.departure_row == Some(row) {
                // If several lanes start in one row, the rightmost has the corner, and the others branch off the line.
                let is_branch = Some(visible.x) != rightmost_departure_x;
                if is_branch {
                    appearance.down_tee_symbol(stroke)
                } else {
                    appearance.line_symbol(stroke, DOWN | sender_side)
                }
            } else if visible.lane.landing_row == Some(row) && has_clock_reached_row {
                // The lane turns towards its receiver only once the clock has reached this row.
                appearance.line_symbol(stroke, UP | receiver_side)
            } else if row == visible.last_row {
                // The message is still in flight, and has got as far as this row.
                appearance.arrowhead(DOWN)
            } else {
                appearance.line_symbol(stroke, UP | DOWN)
            };
            write_clipped(frame, (visible.x, areas.without_padding.y), symbol, 1, appearance.line_style(role));
        }
    }

    /// Writes `copy` beside the lane of a delayed copy, one row below its departure. The departure row itself may be
    /// taken by the words of the original request.
    fn draw_name_of_late_copy(&self, frame: &mut Frame<'_>, areas: &RowAreas, lanes_in_row: &[&VisibleLane<'_>]) {
        let has_late_copy_just_departed = lanes_in_row.iter().any(|VisibleLane { lane, .. }| {
            let is_late_copy = lane.is_delayed && is_network_copy(self.scene.trace.message(lane.message));
            is_late_copy && lane.row_below_departure() == areas.row_index
        });
        if has_late_copy_just_departed {
            // The last call makes the word optional, so that it is left out if it does not fit, instead of being cut.
            let label =
                self.empty_label().with_required(StyleRole::Late, [names::COPY.short]).with_all_fields_optional();
            write_line(frame, areas.after_lanes, &label.fit_to_width(areas.after_lanes.width).into_line());
        }
    }

    /// The screen column of a lane. The lanes follow the agent's symbol `●` at equal distances:
    ///
    /// ```text
    /// │ ● ┃ ┃ no key │   in a wide area, `gap` is 1
    /// │●┃┃ no key│       in a narrow area, `gap` is 0
    /// ```
    fn narrow_lane_x(&self, lane: &Lane) -> u16 {
        let content_area = self.columns.content_area();
        let gap = padding(content_area);
        let symbol_x = content_area.x + gap;
        let columns_per_lane = 1 + gap;

        let columns_for_lanes = content_area.width.saturating_sub(gap + LANE_TO_WORDS_COLUMNS + WORD_COLUMNS);
        let lanes_that_fit = (columns_for_lanes / columns_per_lane).max(LANES_MIN);
        // The leftmost lane has `position` 0 and number 1.
        let lane_number = capped_u16(lane.position) + 1;
        symbol_x + columns_per_lane * lane_number.min(lanes_that_fit)
    }

    /// Several lanes can start in one row, as when the network duplicates a request.
    fn rightmost_x_departing_with(&self, lane: &Lane) -> u16 {
        let together = self.diagram.lanes.iter().filter(|other| other.departure_row == lane.departure_row);
        together.map(|other| self.narrow_lane_x(other)).fold(0, u16::max)
    }

    /// Draws a row's arrow and words. Returns `false` if there was nothing to draw, so that the row is still free.
    ///
    /// A row has room for the agent's words or for the ledger's entry, but not for both. So even an instant request
    /// takes two rows, which are joined by a lane:
    ///
    /// ```text
    /// │ ●─╮ no key     │
    /// │   ╰─────▶ ch_1 │
    /// ```
    fn draw_narrow_event(&self, frame: &mut Frame<'_>, areas: &RowAreas, row: &Row) -> bool {
        let message = self.diagram.message_in(row).map(|id| self.scene.trace.message(id));
        let row_area = areas.without_padding;
        match EventPicture::of(row, message, &self.diagram.lanes) {
            EventPicture::LeavesAgent(lane) => {
                let Some(side) = self.agent_side(row, message) else { return false };
                let (role, stroke) = self.lane_style(lane);
                // A request and its copies can leave together. The line then reaches the last of their lanes: `●─┬─┓`.
                self.draw_arrow_shaft(frame, areas, row_area.x..self.rightmost_x_departing_with(lane), role, stroke);
                self.draw_agent_side(frame, areas, side);
            }
            EventPicture::ReachesService(message, lane) => self.draw_arrow_to_ledger(frame, areas, row, message, lane),
            EventPicture::LeavesService(lane) => {
                let (role, stroke) = self.lane_style(lane);
                self.draw_arrow_shaft(frame, areas, self.narrow_lane_x(lane)..row_area.right(), role, stroke);
            }
            EventPicture::ReachesAgent(lane) => {
                let Some(side) = self.agent_side(row, message) else { return false };
                let (role, stroke) = self.lane_style(lane);
                self.draw_arrow_shaft(frame, areas, row_area.x..self.narrow_lane_x(lane), role, stroke);
                self.draw_agent_side(frame, areas, side);
            }
            EventPicture::LedgerOnly => {
                self.draw_narrow_ledger_entry(frame, areas, row, areas.rightmost_lane_x);
            }
            EventPicture::AgentOnly => {
                let Some(side) = self.agent_side(row, message) else { return false };
                self.draw_agent_side(frame, areas, side);
            }
        }
        true
    }

    fn draw_agent_side(&self, frame: &mut Frame<'_>, areas: &RowAreas, side: AgentSide) {
        let AgentSide { symbol, role, label } = if self.is_row_in_focus(areas.row_index) { side } else { side.faded() };
        let style = self.scene.appearance.line_style(role);
        write_clipped(frame, (areas.without_padding.x, areas.without_padding.y), symbol, SYMBOL_COLUMNS, style);
        // Any part of the label may be dropped to make it fit.
        write_after_lanes(frame, areas.after_lanes, label.with_all_fields_optional());
    }

    /// Draws the row's ledger entry, if any, at the right edge. Returns the number of columns used, which includes a
    /// space before the entry. The entry and its space fit between `left_limit` and the right edge.
    fn draw_narrow_ledger_entry(&self, frame: &mut Frame<'_>, areas: &RowAreas, row: &Row, left_limit: u16) -> u16 {
        let Some(label) = self.ledger_side_label(row) else { return 0 };
        let label = self.grey_unless_in_focus(label, areas.row_index);

        let line = areas.without_padding;
        let free_columns = line.right().saturating_sub(left_limit + SPACE);
        let is_beside_arrow = row.arrow.is_some();
        let columns_max = if is_beside_arrow { free_columns.min(ENTRY_COLUMNS_MAX) } else { free_columns };
        let words = label.fit_to_width(columns_max).into_line();
        let word_columns = capped_u16(words.width()).min(free_columns);
        write_line(frame, Rect { x: line.right() - word_columns, width: word_columns, ..line }, &words);

        let used_columns = SPACE + word_columns;
        if self.is_duplicate(row) {
            let area = Rect { x: line.right() - used_columns, width: used_columns, ..line };
            frame.buffer_mut().set_style(area, replacing_modifiers(self.scene.appearance.style(StyleRole::Alarm)));
        }
        used_columns
    }

    /// Draws a message that reaches the service, and the ledger's entry for it.
    ///
    /// ```text
    /// ┗━┃━━ request 1 ━▶ ch_2
    ///     ^^^^^^^^^^^^^^^^^^^ after_lanes
    /// ```
    ///
    /// Here, request 1 leaves its lane, and passes behind another. The entry `ch_2` is drawn first, at the right edge.
    /// The arrow gets the width that remains.
    fn draw_arrow_to_ledger(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        row: &Row,
        message: &Message,
        lane: Option<&Lane>,
    ) {
        let appearance = self.scene.appearance;
        let y = areas.without_padding.y;
        let right_edge = areas.without_padding.right();

        if let Some(lane) = lane {
            // ┗━━ request 1 ━▶ ch_2
            // There is a blank column between the lanes and `after_lanes`. A long entry can push the tip `▶` into it.
            let leftmost_tip_x = areas.after_lanes.x - 1;
            let entry_left_limit = leftmost_tip_x + TIP;
            let entry_columns = self.draw_narrow_ledger_entry(frame, areas, row, entry_left_limit);
            let tip_x = right_edge.saturating_sub(entry_columns + TIP).max(leftmost_tip_x);

            let (role, stroke) = self.lane_style(lane);
            self.draw_arrow_shaft(frame, areas, self.narrow_lane_x(lane)..tip_x, role, stroke);
            write_clipped(frame, (tip_x, y), appearance.arrowhead(RIGHT), TIP.into(), appearance.line_style(role));
            self.draw_name_on_shaft(frame, areas, areas.after_lanes.x..tip_x, message, role);
        } else {
            // ≡──── copy ────▶ ch_2
            // The network has copied a request, and the copy leaves and arrives within this row. It has no lane, so
            // its arrow starts at the mark `≡`.
            let mark_x = areas.after_lanes.x;
            let entry_left_limit = mark_x + COPY_MARK + TIP;
            let entry_columns = self.draw_narrow_ledger_entry(frame, areas, row, entry_left_limit);
            let tip_x = right_edge.saturating_sub(entry_columns + TIP).max(mark_x);

            let role = self.message_role(message);
            self.draw_arrow_shaft(frame, areas, mark_x..tip_x, role, Stroke::Light);
            write_clipped(frame, (tip_x, y), appearance.arrowhead(RIGHT), TIP.into(), appearance.line_style(role));
            let mark = appearance.glyph(Glyph::COPY);
            write_clipped(frame, (mark_x, y), mark, COPY_MARK.into(), appearance.line_style(role));
            self.draw_name_on_shaft(frame, areas, mark_x + COPY_MARK..tip_x, message, role);
        }
    }

    /// Centres a message's name on `shaft`, between two spaces. A name that does not fit is omitted. The viewer can
    /// still follow the arrow back to its request.
    fn draw_name_on_shaft(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        shaft: Range<u16>,
        message: &Message,
        role: StyleRole,
    ) {
        let name_columns = shaft.end.saturating_sub(shaft.start + 2 * SPACE);
        let name = self.scene.trace.message_label(message.id);
        let name = self.label_with_agent_name(message.agent).with_required(role, [name]).longest_line();
        if name.width() <= name_columns.into() {
            let x = shaft.start + (name_columns - capped_u16(name.width())) / 2;
            let padded = LineBuilder::new(self.scene.appearance).text(role, " ").append(name).text(role, " ");
            write_line(frame, Rect { x, width: shaft.end - x, ..areas.without_padding }, &padded.into_line());
        }
    }
}

enum EventPicture<'a> {
    /// `●━┓ no key`: a message to the service enters its lane.
    LeavesAgent(&'a Lane),
    /// `╰───▶ ch_1`. The network's copy of a request can arrive without a lane.
    ReachesService(&'a Message, Option<&'a Lane>),
    /// `┏━━━━━━`: a slow response runs left to its lane.
    LeavesService(&'a Lane),
    /// `✓━┛ completed`: a slow response comes out of its lane.
    ReachesAgent(&'a Lane),
    /// `ch_1 (old)`: a ledger entry without a message, such as an effect from before the run.
    LedgerOnly,
    /// `◷ timed out`. A quick response and a lost request also have only a symbol and words.
    AgentOnly,
}

impl<'a> EventPicture<'a> {
    fn of(row: &Row, message: Option<&'a Message>, lanes: &'a [Lane]) -> Self {
        let (Some(arrow), Some(message)) = (row.arrow, message) else {
            return if row.ledger.is_some() { Self::LedgerOnly } else { Self::AgentOnly };
        };

        let goes_to_service = message.is_outbound();
        // A lost request stays in the row in which the agent sends it. An arrival has a row of its own.
        let has_own_row = row.agent_cell.is_none();
        let is_arrival_at_service = goes_to_service && has_own_row;
        match arrow {
            Arrow::Departure(lane) if goes_to_service => Self::LeavesAgent(&lanes[lane]),
            Arrow::Departure(lane) => Self::LeavesService(&lanes[lane]),
            Arrow::Landing(lane) if is_arrival_at_service => Self::ReachesService(message, Some(&lanes[lane])),
            Arrow::Landing(lane) => Self::ReachesAgent(&lanes[lane]),
            Arrow::SingleRow(_) if is_arrival_at_service => Self::ReachesService(message, None),
            Arrow::SingleRow(_) => Self::AgentOnly,
        }
    }
}

/// Writes `label` with one blank column between the lanes and the words. An idempotency key on a coloured background
/// brings its own leading space, so a label that starts with a key begins one column further left.
fn write_after_lanes(frame: &mut Frame<'_>, after_lanes: Rect, label: Label) {
    let with_blank_column = Rect { x: after_lanes.x - 1, width: after_lanes.width + 1, ..after_lanes };
    let wider_line = label.clone().fit_to_width(with_blank_column.width).into_line();
    let starts_with_space = wider_line.spans.first().is_some_and(|span| span.content.starts_with(' '));
    if starts_with_space {
        write_line(frame, with_blank_column, &wider_line);
    } else {
        write_line(frame, after_lanes, &label.fit_to_width(after_lanes.width).into_line());
    }
}
