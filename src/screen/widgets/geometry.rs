//! Areas and sizes that several screens share.

use ratatui::layout::{Margin, Rect};

/// Terminals narrower than this get shorter titles.
pub(crate) const SHORT_TITLES_BELOW: u16 = 70;
/// A narrower screen is laid out for a phone that is upright.
pub(crate) const DESKTOP_COLUMNS_MIN: u16 = 58;
/// The widest content. On a wider stage, it is hard to follow a row from the Agent column to the Ledger column.
const WIDTH_MAX: u16 = 160;

/// The screen without the side margins of a very wide terminal.
pub(crate) const fn content_area(screen: Rect) -> Rect {
    centered_columns(screen, WIDTH_MAX)
}

/// The middle `columns` of an area, or one more to keep the margins equal. A narrower area is returned whole.
pub(crate) const fn centered_columns(area: Rect, columns: u16) -> Rect {
    area.inner(Margin::new(area.width.saturating_sub(columns) / 2, 0))
}

/// Splits an area into its first `columns` and the rest.
pub(crate) fn split_at_column(area: Rect, columns: u16) -> [Rect; 2] {
    let width = columns.min(area.width);
    [Rect { width, ..area }, Rect { x: area.x + width, width: area.width - width, ..area }]
}

/// The middle item, or the later of the two middle ones.
pub(crate) fn middle_item<T>(items: impl Iterator<Item = T>) -> Option<T> {
    let mut items: Vec<T> = items.collect();
    if items.is_empty() { None } else { Some(items.swap_remove(items.len() / 2)) }
}
