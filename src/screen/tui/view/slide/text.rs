//! A text page: a title, paragraphs and a link, centred on the screen.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Modifier;
use ratatui::text::Line;

use crate::model::text::{fit, width};
use crate::tui::app::App;
use crate::tui::theme::{Appearance, StyleRole};
use crate::tui::view::layout;
use crate::tui::view::letters::{self, QUARTER};
use crate::tui::view::lines::{extent, lower, wrap, write, write_all};
use crate::tui::view::text_block::{Priority, TextBlock, prose};

/// The length of a line that is still easy to read.
const COLUMNS_MAX: u16 = 72;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, title: Option<&str>, link: Option<&str>) {
    let appearance = app.appearance();
    let column = layout::centered_columns(area, COLUMNS_MAX.min(area.width.saturating_sub(2)));
    let columns = usize::from(column.width);
    let mut text = TextBlock::default();
    for line in title.iter().flat_map(|title| wrap(title, columns.saturating_sub(2))) {
        text.add(Priority::Required, [Line::styled(format!(" {line} "), appearance.filled(StyleRole::Title))]);
    }
    for paragraph in app.lesson_state().narration() {
        text.add_space();
        text.add(Priority::Required, prose(appearance, StyleRole::Title, paragraph, columns));
    }
    if let Some(link) = link {
        text.add_space();
        text.add(Priority::Required, link_lines(appearance, link, columns));
    }
    text.fit(area.height);

    let spare = area.height.saturating_sub(text.rows());
    let banner = title.filter(|title| app.is_large_on(area.as_size()) && fits_as_banner(title, area.width, spare));
    let banner_rows = if banner.is_some() { QUARTER.height + 1 } else { 0 };
    let top = usize::from((spare - banner_rows) / 2);
    if let Some(title) = banner {
        letters::draw_centered(frame, lower(area, top), appearance, QUARTER, title, StyleRole::Title);
    }
    let column = lower(column, top + usize::from(banner_rows));
    if text.rows() > column.height {
        return write_all(frame, column, text.lines());
    }
    for (line, row) in text.lines().zip(column.rows()) {
        write(frame, layout::centered_columns(row, extent(line.width())), line);
    }
}

fn fits_as_banner(title: &str, columns: u16, spare_rows: u16) -> bool {
    letters::is_supported(title) && extent(width(title)) * QUARTER.width <= columns && spare_rows > QUARTER.height
}

/// People copy a link, so a long one continues on the next line instead of being cut.
fn link_lines(appearance: Appearance, link: &str, columns: usize) -> Vec<Line<'static>> {
    let style = appearance.style(StyleRole::Key).add_modifier(Modifier::UNDERLINED);
    let mut rest = link;
    let next_part = || {
        let part = fit(rest, columns, "");
        rest = &rest[part.len()..];
        (!part.is_empty()).then(|| Line::styled(part, style))
    };
    std::iter::from_fn(next_part).collect()
}
