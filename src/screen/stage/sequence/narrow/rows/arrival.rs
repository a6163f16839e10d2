//! Draws a message that reaches the service, and the ledger's entry for it, in one of several runs side by side.
//!
//! A message usually arrives from its *lane*, the vertical line down which it has run. If the network copies a request,
//! the copy can leave and arrive within one row, and then has no lane. The copy's arrow starts with the mark `≡`
//! instead, to the right of all lanes.
//!
//! ```text
//! ┗━┃━━ request 1 ━▶ ch_2     from a lane, passing behind another lane
//!   ┃ ≡─── copy ───▶ ch_2     without a lane
//!     └─ after_lanes ───┘     one blank column separates this area from the lanes
//! ```

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::trace::Message;

use super::RowAreas;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{Lane, Row};
use crate::theme::symbols::{RIGHT, Stroke};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, capped_u16, put, replacing_modifiers, write};

/// The most columns of a ledger entry, so that the arrow beside it can carry a name.
const ENTRY_COLUMNS: u16 = 14;

impl Stage<'_> {
    pub(super) fn draw_arrival(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        row: &Row,
        message: &Message,
        lane: Option<&Lane>,
    ) {
        let appearance = self.scene.appearance;
        let y = areas.without_padding.y;

        if let Some(lane) = lane {
            // The ledger's entry may take all of `after_lanes`, because the arrow's tip fits in the blank column before
            // it.
            let blank_x = areas.after_lanes.x - 1;
            let before_entry_x = self.draw_narrow_ledger_entry(frame, areas, row, areas.after_lanes.x);
            let tip_x = before_entry_x.saturating_sub(1).max(blank_x);

            let (role, stroke) = self.lane_style(lane);
            self.draw_arrow_shaft(frame, areas, self.narrow_lane_x(lane)..tip_x, role, stroke);
            put(frame, (tip_x, y), appearance.arrowhead(RIGHT), 1, appearance.line_style(role));
            self.draw_name_on_shaft(frame, areas, areas.after_lanes.x..tip_x, message, role);
        } else {
            // The ledger's entry leaves two columns of `after_lanes`, for the mark and the tip.
            let mark_x = areas.after_lanes.x;
            let before_entry_x = self.draw_narrow_ledger_entry(frame, areas, row, mark_x + 2);
            let tip_x = before_entry_x.saturating_sub(1).max(mark_x);

            let role = self.message_role(message);
            self.draw_arrow_shaft(frame, areas, mark_x..tip_x, role, Stroke::Light);
            put(frame, (tip_x, y), appearance.arrowhead(RIGHT), 1, appearance.line_style(role));
            put(frame, (mark_x, y), appearance.glyph(Glyph::COPY), 1, appearance.line_style(role));
            self.draw_name_on_shaft(frame, areas, mark_x + 1..tip_x, message, role);
        }
    }

    /// Centres a message's name on `shaft`, between two spaces. The name is shown whole or not at all, because an
    /// abbreviation would say less than the line, which leads back to the request.
    fn draw_name_on_shaft(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        shaft: Range<u16>,
        message: &Message,
        role: StyleRole,
    ) {
        let name_columns = shaft.end.saturating_sub(shaft.start + 2);
        let name = self.scene.trace.message_label(message.id);
        let name = self.label_with_agent_name(message.agent).with(role, [name]).longest_line();
        if name.width() <= name_columns.into() {
            let x = shaft.start + (name_columns - capped_u16(name.width())) / 2;
            let padded = LineBuilder::new(self.scene.appearance).text(role, " ").append(name).text(role, " ");
            write(frame, Rect { x, width: shaft.end - x, ..areas.without_padding }, &padded.line());
        }
    }

    /// Draws the ledger's entry at the right edge, after a space that is at `leftmost` or further right.
    ///
    /// Returns the `x` of that space, or the right edge if the row has no entry.
    pub(super) fn draw_narrow_ledger_entry(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        row: &Row,
        leftmost: u16,
    ) -> u16 {
        let right = areas.without_padding.right();
        let room = right.saturating_sub(leftmost + 1);
        let is_beside_arrow = row.arrow.is_some();
        let Some(label) = self.ledger_side(row).map(|label| self.grey_unless_in_focus(label, areas.index)) else {
            return right;
        };

        let words = label.fit(if is_beside_arrow { room.min(ENTRY_COLUMNS) } else { room }).line();
        let start = right - capped_u16(words.width()).min(room);
        write(frame, Rect { x: start, width: right - start, ..areas.without_padding }, &words);
        if self.is_duplicate(row) {
            let area = Rect { x: start - 1, width: right + 1 - start, ..areas.without_padding };
            frame.buffer_mut().set_style(area, replacing_modifiers(self.scene.appearance.style(StyleRole::Alarm)));
        }
        start - 1
    }
}
