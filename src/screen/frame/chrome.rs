//! The frame of every screen: title bar, headline, rules and footer.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::model::text::width;

use super::input::{StatusMessage, ViewInput};
use super::key_bar;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{capped_u16, columns_in, cut, paragraph, skip_rows, styled, wrap_to_rows, write};
use crate::widgets::{headline, pane};

/// The separator between the parts of a title.
const GAP: &str = "  ";
/// The width from which a list and its description are side by side.
pub(crate) const SIDE_BY_SIDE: u16 = 76;
/// The maximum width of that list.
const LIST_MAX: u16 = 50;
const HEADLINE_ROWS_MAX: usize = 3;
/// The least height of a list above its description, and the height of the description from which the list grows.
const LIST_ROWS: u16 = 5;
const DESCRIPTION_ROWS: u16 = 10;
/// The maximum height of a status message.
const MESSAGE_ROWS: usize = 4;

/// Draws the title bar.
pub(crate) fn bar(frame: &mut Frame<'_>, row: Rect, appearance: Appearance, mut left: &str, right: &str) {
    let room = usize::from(row.width).saturating_sub(width(right) + 6);
    // Drop trailing parts of the title until it fits.
    while width(left) > room
        && let Some((head, _)) = left.rsplit_once(GAP)
    {
        left = head;
    }
    rule(frame, row, appearance, &[(0, &cut(appearance, left, room))], Glyph::TeeDown);

    if !right.is_empty() {
        let right = Line::styled(format!(" {right} "), appearance.style(StyleRole::Title));
        let columns = [Constraint::Fill(1), Constraint::Length(capped_u16(right.width() + 1))];
        let [_, corner] = Layout::horizontal(columns).areas(row);
        write(frame, corner, &right);
    }
}

/// Draws the title bar and the footer, and returns the area between them.
pub(crate) fn page(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, title: &str, status: &str) -> Rect {
    if input.medium.is_export() {
        return area;
    }
    let [top, body, _] = parts(area, input);
    title_bar(frame, top, input, title, status);
    footer(frame, area, input);
    body
}

/// Draws the title bar of a screen.
pub(crate) fn title_bar(frame: &mut Frame<'_>, row: Rect, input: &ViewInput<'_>, title: &str, status: &str) {
    // The error message disappears at the next key, so the title keeps a reminder.
    let mark = if input.is_file_stale { format!("saved file not shown{GAP}") } else { String::new() };
    bar(frame, row, input.appearance, (mark + title).trim_end(), status);
}

/// Draws the key bar, or a message in its place, at the bottom of a screen.
pub(crate) fn footer(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>) {
    let message = message(input, area);
    let rows = skip_rows(area, usize::from(area.height).saturating_sub(message.len().max(1)));
    if message.is_empty() {
        key_bar::draw(frame, rows, input.appearance, &input.key_hints);
    } else {
        pane::fill(frame, rows, " ", input.appearance.background());
        paragraph(frame, rows, &message);
    }
}

/// Draws the headline at the top of an area, and returns the rest. There is a blank row below it, and one above it,
/// as far as that leaves `needed` rows.
pub(crate) fn headline(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, text: &str, needed: usize) -> Rect {
    let columns = columns_in(area);
    // User text can be of any length.
    let text = wrap_to_rows(appearance, text, columns.saturating_sub(2), HEADLINE_ROWS_MAX).join(" ");
    let lines = headline::lines(appearance, &text, columns);
    let spare = usize::from(area.height).saturating_sub(lines.len() + needed);
    let rest = paragraph(frame, skip_rows(area, usize::from(spare >= 2)), &lines);
    skip_rows(rest, usize::from(spare >= 1))
}

/// The areas of the title bar, the body and the footer.
pub(crate) fn parts(area: Rect, input: &ViewInput<'_>) -> [Rect; 3] {
    let below = capped_u16(message(input, area).len().max(1));
    Layout::vertical([Constraint::Length(1), Constraint::Fill(1), Constraint::Length(below)]).areas(area)
}

/// The status message that replaces the footer, unless the caption shows it.
fn message(input: &ViewInput<'_>, area: Rect) -> Vec<Line<'static>> {
    let (role, text) = match input.message {
        Some(StatusMessage::Elsewhere(text)) => (StyleRole::Late, text),
        Some(StatusMessage::Problem(text)) if !input.has_caption => (StyleRole::Bad, text),
        Some(StatusMessage::News(text)) if !input.has_caption => (StyleRole::Title, text),
        _ => return Vec::new(),
    };
    styled(input.appearance, role, wrap_to_rows(input.appearance, text, columns_in(area), MESSAGE_ROWS)).collect()
}

/// An error or a confirmation, for a screen that shows it in place of its caption.
pub(crate) fn notice(input: &ViewInput<'_>, columns: usize, rows: usize) -> Option<Vec<Line<'static>>> {
    let (role, text) = match input.message? {
        StatusMessage::Problem(problem) => (StyleRole::Bad, problem),
        StatusMessage::News(news) => (StyleRole::Title, news),
        StatusMessage::Elsewhere(_) => return None,
    };
    Some(styled(input.appearance, role, wrap_to_rows(input.appearance, text, columns, rows)).collect())
}

/// Draws a horizontal rule with titles at given columns, and a joint before each but the first.
pub(crate) fn rule(frame: &mut Frame<'_>, row: Rect, appearance: Appearance, titles: &[(u16, &str)], joint: Glyph) {
    fill(frame, row, appearance, Glyph::Horizontal);
    for (n, (x, title)) in titles.iter().enumerate().filter(|(_, (x, _))| *x < row.width) {
        if n > 0 {
            fill(frame, Rect { x: row.x + x - 1, width: 1, ..row }, appearance, joint);
        }
        if !title.is_empty() {
            let until = titles.get(n + 1).map_or(row.width, |(next, _)| next.saturating_sub(1)).min(row.width);
            let room = usize::from(until.saturating_sub(*x + 1));
            let title = cut(appearance, &format!(" {title}"), room) + " ";
            let title = Line::styled(title, appearance.style(StyleRole::Title));
            write(frame, Rect { x: row.x + x + 1, width: capped_u16(room), ..row }, &title);
        }
    }
}

fn fill(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, glyph: Glyph) {
    pane::fill(frame, area, appearance.glyph(glyph), appearance.border());
}

/// Splits an area for a list and its description: side by side, or stacked if it is narrow.
pub(crate) fn list_and_description(frame: &mut Frame<'_>, area: Rect, appearance: Appearance) -> [Rect; 2] {
    if area.width >= SIDE_BY_SIDE {
        let list = Constraint::Length((area.width * 9 / 20).min(LIST_MAX));
        return Layout::horizontal([list, Constraint::Fill(1)]).spacing(1).areas(area);
    }

    let list_rows = area.height.saturating_sub(1 + DESCRIPTION_ROWS).max(LIST_ROWS);
    let rows = [Constraint::Length(list_rows), Constraint::Length(1), Constraint::Fill(1)];
    let [list, line, words] = Layout::vertical(rows).areas(area);
    rule(frame, line, appearance, &[], Glyph::TeeUp);
    [list, words]
}
