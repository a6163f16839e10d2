//! Draws a message that reaches the service, and the ledger's entry for it. This is for the *narrow* layout, which
//! shows several runs side by side.
//!
//! ```text
//! ┗━┃━━ request 1 ━▶ ch_2
//!     ^^^^^^^^^^^^^^^^^^^ after_lanes
//! ```
//!
//! A *lane* is the vertical line down which a message runs while it is in flight. Here, request 1 leaves its lane, and
//! passes behind another. The entry `ch_2` is drawn first, at the right edge. The arrow gets the width that remains.

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::trace::Message;

use super::RowAreas;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{Lane, Row};
use crate::theme::symbols::{RIGHT, Stroke};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, capped_u16, replacing_modifiers, write_clipped, write_line};

/// The most columns of a ledger entry, so that the arrow beside it can carry a name.
const ENTRY_COLUMNS_MAX: u16 = 14;

// Widths, in columns.
const SPACE: u16 = 1;
const TIP: u16 = 1;
const COPY_MARK: u16 = 1;

impl Stage<'_> {
    /// Draws the row's ledger entry, if any, at the right edge. Returns the number of columns used, which includes a
    /// space before the entry. The entry and its space fit between `left_limit` and the right edge.
    pub(super) fn draw_narrow_ledger_entry(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        row: &Row,
        left_limit: u16,
    ) -> u16 {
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

    pub(super) fn draw_arrow_to_ledger(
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
