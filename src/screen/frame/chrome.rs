//! The frame of every screen: title bar, headline, rules and footer.
//!
//! ```text
//! ─ Help  Keys ──────────────────── 1 of 4 ─   title bar: a title on the left, and a status on the right
//!
//!   One sentence with the main point.          headline, which a screen draws at the top of its body
//!
//!  ...                                         the rest of the body
//!  Esc back  q quit                            footer: the key bar, or a status message in its place
//! ```
//!
//! Most screens call [`draw_title_and_footer`], and then [`draw_headline()`].
//!
//! A screen with a list splits its body with `list_and_description`. At 80 columns, the description is beside the
//! list, and at 60 columns it is below.
//!
//! A *rule* is a horizontal line, such as the one that runs through the title bar.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::model::text::width;

use super::input::{StatusMessage, ViewInput};
use super::{key_bar, titles};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{
    capped_u16, skip_rows, styled, truncate, width_inside_margins, wrap_to_rows, write_line, write_paragraph,
};
use crate::widgets::{headline, pane};

/// The separator between the parts of a title.
const GAP: &str = "  ";
/// The columns that each side of the title bar needs besides its text: a piece of the rule, and two spaces.
const TITLE_PADDING: usize = 3;
/// The columns of the space before and after each line of a headline.
const HEADLINE_PADDING: usize = 2;
/// The width from which a list and its description are side by side.
pub(crate) const SIDE_BY_SIDE_COLUMNS_MIN: u16 = 76;
/// The greatest width of a list beside its description.
const LIST_COLUMNS_MAX: u16 = 50;
const HEADLINE_ROWS_MAX: usize = 3;
/// The least height of a list that is stacked above its description.
const LIST_ROWS_MIN: u16 = 5;
/// The height that such a description gets before its list grows.
const DESCRIPTION_ROWS: u16 = 10;
/// The maximum height of a status message.
const MESSAGE_ROWS_MAX: usize = 4;

/// Draws the title bar and the footer, and returns the area between them. An export has neither.
pub(crate) fn draw_title_and_footer(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ViewInput<'_>,
    title: &str,
    status: &str,
) -> Rect {
    if input.medium.is_export() {
        return area;
    }
    let [top, body, _] = title_body_and_footer_areas(area, input);
    title_bar(frame, top, input, title, status);
    draw_footer(frame, area, input);
    body
}

/// Draws the title bar of a screen. During autoplay, its mark replaces the `status`.
pub(crate) fn title_bar(frame: &mut Frame<'_>, row: Rect, input: &ViewInput<'_>, title: &str, status: &str) {
    let reminder = input.reminder.map_or_default(|reminder| format!("{reminder}{GAP}"));
    let status = if input.is_autoplay { &titles::playback_label(input) } else { status };
    draw_rule_with_titles(frame, row, input.appearance, (reminder + title).trim_end(), status);
}

/// Draws a rule with a text at each end. If both do not fit, the left text is shortened.
pub(crate) fn draw_rule_with_titles(
    frame: &mut Frame<'_>,
    row: Rect,
    appearance: Appearance,
    mut left: &str,
    right: &str,
) {
    let left_columns = usize::from(row.width).saturating_sub(width(right) + 2 * TITLE_PADDING);
    // Drop trailing parts of the title until it fits: `Help  Keys` becomes `Help`.
    while width(left) > left_columns
        && let Some((head, _)) = left.rsplit_once(GAP)
    {
        left = head;
    }
    draw_rule(frame, row, appearance, &truncate(appearance, left, left_columns));

    if !right.is_empty() {
        let right = Line::styled(format!(" {right} "), appearance.style(StyleRole::Title));
        // One column of the rule stays visible after the text.
        let columns = [Constraint::Fill(1), Constraint::Length(capped_u16(right.width() + 1))];
        let [_, corner] = Layout::horizontal(columns).areas(row);
        write_line(frame, corner, &right);
    }
}

/// Draws the key bar, or a message in its place, at the bottom of a screen.
pub(crate) fn draw_footer(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>) {
    let message = footer_message(input, area);
    let footer_height = message.len().max(1);
    let rows = skip_rows(area, usize::from(area.height).saturating_sub(footer_height));
    if message.is_empty() {
        key_bar::draw(frame, rows, input.appearance, &input.key_hints);
    } else {
        pane::fill(frame, rows, " ", input.appearance.background());
        write_paragraph(frame, rows, &message);
    }
}

/// Draws the headline at the top of an area, and returns the area below it. The caller needs `rows_needed` of those
/// rows, and any spare rows become margins.
pub(crate) fn draw_headline(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    text: &str,
    rows_needed: usize,
) -> Rect {
    let lines = headline_lines(area, appearance, text);
    let spare_rows = usize::from(area.height).saturating_sub(lines.len() + rows_needed);
    let (margin_above, margin_below) = match spare_rows {
        0 => (0, 0),
        1 => (0, 1),
        _ => (1, 1),
    };
    let below_headline = write_paragraph(frame, skip_rows(area, margin_above), &lines);
    skip_rows(below_headline, margin_below)
}

/// The rows of a headline, without its margins.
pub(crate) fn headline_lines(area: Rect, appearance: Appearance, text: &str) -> Vec<Line<'static>> {
    // User text can be of any length, so cut it to the allowed rows before laying it out.
    let text = wrap_to_rows(appearance, text, headline_columns(area), HEADLINE_ROWS_MAX).join(" ");
    headline::lines(appearance, &text, width_inside_margins(area))
}

/// The columns that one line of a headline's text can take in an area.
pub(crate) fn headline_columns(area: Rect) -> usize {
    width_inside_margins(area).saturating_sub(HEADLINE_PADDING)
}

/// The area between the title bar and the footer.
pub(crate) fn body_area(area: Rect, input: &ViewInput<'_>) -> Rect {
    let [_title_bar, body, _footer] = title_body_and_footer_areas(area, input);
    body
}

/// The areas of the title bar, the body and the footer.
fn title_body_and_footer_areas(area: Rect, input: &ViewInput<'_>) -> [Rect; 3] {
    let footer_height = capped_u16(footer_message(input, area).len().max(1));
    Layout::vertical([Constraint::Length(1), Constraint::Fill(1), Constraint::Length(footer_height)]).areas(area)
}

/// The lines of the status message that replaces the key bar, if any.
///
/// Some screens have a *caption*, a sentence that narrates the run. That decides what a message replaces:
///
/// | Message | With a caption | Without a caption |
/// |---|---|---|
/// | `Elsewhere`, a hint about the pressed key, such as "This is the last page." | The key bar | The key bar |
/// | `Problem`, an error, or `News`, a confirmation | The caption | The key bar |
fn footer_message(input: &ViewInput<'_>, area: Rect) -> Vec<Line<'static>> {
    let (role, text) = match input.message {
        Some(StatusMessage::KeyBar(text)) => (StyleRole::WARNING, text),
        Some(StatusMessage::Problem(text)) if !input.has_caption => (StyleRole::Bad, text),
        Some(StatusMessage::News(text)) if !input.has_caption => (StyleRole::Title, text),
        _ => return Vec::new(),
    };
    styled(input.appearance, role, wrap_to_rows(input.appearance, text, width_inside_margins(area), MESSAGE_ROWS_MAX))
        .collect()
}

/// An error or a confirmation, for a screen that shows it in place of its caption.
pub(crate) fn message_in_caption(input: &ViewInput<'_>, columns: usize, rows: usize) -> Option<Vec<Line<'static>>> {
    let (role, text) = match input.message? {
        StatusMessage::Problem(problem) => (StyleRole::Bad, problem),
        StatusMessage::News(news) => (StyleRole::Title, news),
        StatusMessage::KeyBar(_) => return None,
    };
    Some(styled(input.appearance, role, wrap_to_rows(input.appearance, text, columns, rows)).collect())
}

/// Draws a horizontal rule with a title, which may be empty: `─ Title ─────`.
pub(crate) fn draw_rule(frame: &mut Frame<'_>, row: Rect, appearance: Appearance, title: &str) {
    pane::fill(frame, row, appearance.glyph(Glyph::Horizontal), appearance.border_style());
    if row.width == 0 || title.is_empty() {
        return;
    }

    // The title starts after one column of the rule.
    let title_area = Rect { x: row.x + 1, width: row.width - 1, ..row };
    let padded = truncate(appearance, &format!(" {title}"), title_area.width.into()) + " ";
    write_line(frame, title_area, &Line::styled(padded, appearance.style(StyleRole::Title)));
}

/// Splits an area for a list and its description: side by side, or stacked if it is narrow. Draws a divider
/// between stacked parts.
pub(crate) fn list_and_description(frame: &mut Frame<'_>, area: Rect, appearance: Appearance) -> [Rect; 2] {
    if area.width >= SIDE_BY_SIDE_COLUMNS_MIN {
        let list = Constraint::Length((area.width * 9 / 20).min(LIST_COLUMNS_MAX));
        return Layout::horizontal([list, Constraint::Fill(1)]).spacing(1).areas(area);
    }

    let divider_rows = 1;
    let list_rows = area.height.saturating_sub(divider_rows + DESCRIPTION_ROWS).max(LIST_ROWS_MIN);
    let rows = [Constraint::Length(list_rows), Constraint::Length(divider_rows), Constraint::Fill(1)];
    let [list, divider, description] = Layout::vertical(rows).areas(area);
    draw_rule(frame, divider, appearance, "");
    [list, description]
}
