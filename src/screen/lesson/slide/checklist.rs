//! The five parties to an operation, and what each must provide. The first two look like this:
//!
//! ```text
//!  □  Model     proposes the call
//!  □  Harness   pins the key, and resends the same call
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::lesson::Roles;

use crate::theme::{Appearance, StyleRole};
use crate::widgets::geometry::split_at_column;
use crate::widgets::lines::{LineBuilder, skip_rows, write_all, write_line};
use crate::widgets::text_block::wrap_prose;

/// The columns of a name, with its checkbox.
const NAME_COLUMNS: u16 = 14;
const GAP_ROWS_MAX: usize = 2;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, roles: &Roles) {
    let columns = area.width.saturating_sub(NAME_COLUMNS + 1);
    let entries =
        roles.each().map(|(name, text)| (name, wrap_prose(appearance, StyleRole::Title, text, columns.into())));

    // The spare rows are shared evenly among the entries. The top margin is at most one row.
    let text_rows: usize = entries.iter().map(|(_, lines)| lines.len()).sum();
    let gap = (usize::from(area.height).saturating_sub(text_rows) / entries.len()).min(GAP_ROWS_MAX);
    let mut rest = skip_rows(area, gap.min(1));

    for (name, lines) in entries {
        let [name_area, text_area] = split_at_column(rest, NAME_COLUMNS);
        let checkbox = LineBuilder::new(appearance).text(StyleRole::Title, format!(" {} ", appearance.checkbox()));
        let label = checkbox.styled_text(format!(" {name:<7} "), appearance.filled(StyleRole::HIGHLIGHT));
        write_line(frame, name_area, &label.into_line());
        write_all(frame, text_area, &lines);
        rest = skip_rows(rest, lines.len() + gap);
    }
}
