//! Draws the box around the saved record of a pinned key, one row at a time.
//!
//! ```text
//! ┏━ harness saves ━━ key 25D8 ┓   RecordRow::Top
//! ┃ acme  $49  "March invoice" ┃   RecordRow::Saved
//! ┗━ under invoice-7 ━━━━━━━━━━┛   RecordRow::Bottom
//! ```
//!
//! Each row's text is a [`Label`], which shortens itself to fit, dropping parts of low `FieldRank`
//! first. `key 25D8` is a *chip*: text on a coloured background.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};

use super::BOX_COLUMNS_MAX;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{AgentEntry, RecordRow, Row};
use crate::stage::sequence::label::{FieldRank, Label};
use crate::theme::StyleRole;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::widgets::geometry::split_at_column;
use crate::widgets::lines::{capped_u16, write_clipped, write_line};
use crate::widgets::pane::fill;

/// The piece of line between a corner and the text on an edge, as in `┗━ under`. It keeps the box recognisable.
const EDGE_INDENT: u16 = 1;

impl Stage<'_> {
    /// Draws the diagram's row `index` if it is part of the box, and returns whether it is.
    pub(in crate::stage::sequence) fn try_draw_record_row(
        &self,
        frame: &mut Frame<'_>,
        index: usize,
        row: &Row,
        label: &Label,
    ) -> bool {
        let appearance = self.scene.appearance;
        let line = self.row_area(self.columns.agent_text(), index);
        let line = Rect { width: line.width.min(BOX_COLUMNS_MAX), ..line };
        let inside = line.inner(Margin::new(1, 0));
        // The text has a space on each side.
        let text_columns = inside.width.saturating_sub(2);
        let [_, on_edge] = split_at_column(inside, EDGE_INDENT);

        match row.agent_entry() {
            Some(AgentEntry::Record(RecordRow::Top(key))) => {
                self.draw_record_edge(frame, line, DOWN);

                // The key is fitted first, beside the shortest title. The title then takes the remaining columns.
                let shortest_title = capped_u16(label.required_columns());
                let key_label = match key {
                    Some(key) => self.with_key_chip(self.empty_label(), FieldRank::High, key),
                    None => self.empty_label(),
                };
                let key_text = key_label.fit_to_width(text_columns.saturating_sub(EDGE_INDENT + shortest_title));
                let key_columns = capped_u16(key_text.width());
                let title = label.clone().fit_to_width(text_columns.saturating_sub(EDGE_INDENT + key_columns));
                write_line(frame, on_edge, &title.padded().into_line());
                let key_area = Rect { x: inside.right() - key_columns, width: key_columns, ..inside };
                write_line(frame, key_area, &key_text.into_line());
            }
            Some(AgentEntry::Record(RecordRow::Saved(_))) => {
                let side = appearance.line_symbol(Stroke::Heavy, UP | DOWN);
                for x in [line.x, inside.right()] {
                    write_clipped(frame, (x, line.y), side, 1, appearance.style(StyleRole::RECORD));
                }
                write_line(frame, inside, &label.clone().fit_to_width(text_columns).padded().into_line());
            }
            Some(AgentEntry::Record(RecordRow::Bottom)) => {
                self.draw_record_edge(frame, line, UP);
                let text = label.clone().fit_to_width(text_columns.saturating_sub(EDGE_INDENT));
                write_line(frame, on_edge, &text.padded().into_line());
            }
            _ => return false,
        }
        true
    }

    /// Draws a horizontal edge. The corners of the top edge point `DOWN`, and those of the bottom edge point `UP`.
    fn draw_record_edge(&self, frame: &mut Frame<'_>, line: Rect, corner_direction: u8) {
        let appearance = self.scene.appearance;
        let style = appearance.style(StyleRole::RECORD);
        fill(frame, line, appearance.line_symbol(Stroke::Heavy, LEFT | RIGHT), style);
        for (x, side) in [(line.x, RIGHT), (line.right() - 1, LEFT)] {
            write_clipped(frame, (x, line.y), appearance.line_symbol(Stroke::Heavy, corner_direction | side), 1, style);
        }
    }
}
