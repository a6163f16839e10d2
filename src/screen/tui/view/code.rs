//! The Code pane, with the current line highlighted, and changed and faulty lines marked.

use std::cmp::Reverse;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Modifier;
use ratatui::text::Line;

use super::layout::split;
use super::lines::{LineBuilder, extent, lower, write};
use super::pane::{self, Border};
use super::{Scene, list};
use crate::model::Strategy;
use crate::model::number::counted;
use crate::model::text::width;
use crate::tui::code::{Change, CodeLine, CodeView};
use crate::tui::theme::{Appearance, Glyph, StyleRole};

/// Up to this height, a line of code is worth more than the border.
const BORDERLESS_MAX: u16 = 9;

/// The height of the harness's code, with its border, if it shows no changes.
pub(super) fn rows(scene: &Scene<'_>) -> u16 {
    extent(CodeView::harness(scene.trace, &scene.world, None).lines.len() + 2)
}

/// Draws the harness's code, as a diff if there is a `previous` strategy.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, previous: Option<&Strategy>) {
    let code = CodeView::harness(scene.trace, &scene.world, previous);
    CodePane { appearance: scene.appearance, code: &code, is_highlighted: false }.draw(frame, area);
}

#[derive(Clone, Copy)]
pub(super) struct CodePane<'a> {
    pub(super) appearance: Appearance,
    pub(super) code: &'a CodeView,
    pub(super) is_highlighted: bool,
}

impl CodePane<'_> {
    pub(super) fn draw(self, frame: &mut Frame<'_>, area: Rect) {
        let all = extent(self.code.lines.len());
        if all >= area.height && area.height <= BORDERLESS_MAX {
            self.draw_borderless(frame, area);
        } else {
            self.draw_bordered(frame, area);
        }
    }

    fn draw_bordered(self, frame: &mut Frame<'_>, area: Rect) {
        let all = self.code.lines.len();
        let shown = visible_lines(&self.code.lines, area.height - 1);
        let details = self.details(shown.len()).join(", ");
        let title =
            if details.is_empty() { self.code.title.clone() } else { format!("{}: {details}", self.code.title) };
        let is_open = all + 2 > area.height.into();
        let border = Border { is_open, is_highlighted: self.is_highlighted, ..Border::new(self.appearance, &title) };
        let inner = pane::padded(border.draw(frame, area));
        self.draw_lines(frame, lower(inner, usize::from(all + 2 <= inner.height.into())), &shown);
    }

    /// The title and the details go to the right of the code, each in the next row that has room for it.
    fn draw_borderless(self, frame: &mut Frame<'_>, area: Rect) {
        let appearance = self.appearance;
        let shown = visible_lines(&self.code.lines, area.height);
        let widths = self.draw_lines(frame, area, &shown);
        let title = if self.is_highlighted {
            let title = format!(" {} {} ", appearance.glyph(Glyph::Chosen), self.code.title);
            Line::styled(title, appearance.filled(StyleRole::Key))
        } else {
            Line::styled(self.code.title.clone(), appearance.style(StyleRole::Title))
        };
        let details = self.details(shown.len()).into_iter();
        let details = details.map(|detail| Line::styled(detail, appearance.style(StyleRole::Dim)));
        let mut first_free = 0;
        for caption in std::iter::once(title).chain(details) {
            let start = area.width.saturating_sub(extent(caption.width() + 1));
            if let Some(index) = (first_free..widths.len()).find(|index| widths[*index] + 2 <= start) {
                write(frame, split(lower(area, index), start)[1], &caption);
                first_free = index + 1;
            }
        }
    }

    /// The subtitle and the number of lines that are left out, if any.
    fn details(self, shown: usize) -> Vec<String> {
        let hidden = self.code.lines.len() - shown;
        let hidden = if hidden > 0 { format!("{} hidden", counted(hidden, "line")) } else { String::new() };
        [hidden, self.code.subtitle.clone()].into_iter().filter(|detail| !detail.is_empty()).collect()
    }

    /// Returns the width of each line.
    fn draw_lines(self, frame: &mut Frame<'_>, area: Rect, lines: &[&CodeLine]) -> Vec<u16> {
        let has_changes = self.code.lines.iter().any(|line| line.change != Change::Same);
        let mut widths = Vec::new();
        for (line, row) in lines.iter().zip(area.rows()) {
            let words = LineBuilder::list_row(self.appearance, line.is_current || line.is_marked);
            let words = highlight(with_marker(words, line.change, has_changes), line);
            let code_width = extent(words.width());
            let words = with_flaw(words, line);
            widths.push(extent(words.width()));
            write(frame, row, &words.line());
            if line.is_current {
                frame.buffer_mut().set_style(split(row, code_width + 1)[0], self.appearance.selection());
            }
        }
        widths
    }
}

/// The lines that fit in `rows`. Lines that the page can do without go first, and then the listing scrolls to the line
/// under discussion.
fn visible_lines(all: &[CodeLine], rows: u16) -> Vec<&CodeLine> {
    let mut lines: Vec<&CodeLine> = all.iter().collect();
    while lines.len() > rows.into()
        && let Some(index) = farthest_from_a_change(&lines).or_else(|| last_filler(&lines, rows))
    {
        lines.remove(index);
    }
    let subject = lines.iter().position(|line| is_notable(line)).unwrap_or(0);
    lines[list::window(subject, lines.len(), rows)].to_vec()
}

/// The unchanged line of a diff that gives the least context. Lines that open a block or return win a tie, and stay.
fn farthest_from_a_change(lines: &[&CodeLine]) -> Option<usize> {
    let changes: Vec<usize> = (0..lines.len()).filter(|index| lines[*index].change != Change::Same).collect();
    let context = lines.iter().enumerate().filter(|(_, line)| line.change == Change::Same && !is_notable(line));
    let ranked = context.filter_map(|(index, line)| {
        let distance = changes.iter().map(|change| change.abs_diff(index)).min()?;
        let is_structure = line.text.ends_with(':') || line.text.contains("return");
        Some((distance, Reverse(is_structure), index))
    });
    ranked.max().map(|(.., index)| index)
}

/// The last blank or comment line, if the listing would fit without such lines.
fn last_filler(lines: &[&CodeLine], rows: u16) -> Option<usize> {
    let is_filler = |line: &&CodeLine| !is_notable(line) && split_comment(&line.text).0.trim().is_empty();
    let code_rows = lines.iter().filter(|line| !is_filler(line)).count();
    if code_rows <= rows.into() { lines.iter().rposition(is_filler) } else { None }
}

const fn is_notable(line: &CodeLine) -> bool {
    line.is_current || line.is_marked || line.flaw.is_some()
}

fn with_marker(words: LineBuilder, change: Change, has_changes: bool) -> LineBuilder {
    match change {
        Change::Added => words.text(StyleRole::Good, "+ "),
        Change::Removed => words.text(StyleRole::Bad, "- "),
        Change::Same => words.text(StyleRole::Text, if has_changes { "  " } else { " " }),
    }
}

fn with_flaw(words: LineBuilder, line: &CodeLine) -> LineBuilder {
    let Some(flaw) = line.flaw else { return words };
    let label = format!(" {} {flaw} ", words.appearance.glyph(Glyph::Failed));
    words.text(StyleRole::Text, "  ").text(StyleRole::Alarm, label)
}

/// Appends the line, with the key, keywords and comments set apart.
fn highlight(words: LineBuilder, line: &CodeLine) -> LineBuilder {
    let appearance = words.appearance;
    if line.change == Change::Removed {
        let style = appearance.style(StyleRole::Lost).add_modifier(Modifier::CROSSED_OUT);
        let code = line.text.trim_start();
        let indent = width(&line.text) - width(code);
        return words.text(StyleRole::Text, " ".repeat(indent)).styled_text(code.to_owned(), style);
    }
    let (code, comment) = split_comment(&line.text);
    let role = match line.change {
        _ if line.flaw.is_some() => StyleRole::Bad,
        Change::Added => StyleRole::Good,
        Change::Same | Change::Removed => StyleRole::Text,
    };
    let mut quotes = 0;
    let tokens = code.split_inclusive(' ').map(|token| {
        let is_in_string = quotes % 2 == 1;
        quotes += token.matches('"').count();
        (token, is_in_string)
    });
    let words = tokens.fold(words, |words, (token, is_in_string)| match token {
        _ if line.is_marked => words.styled_text(token.to_owned(), appearance.code()),
        _ if is_in_string => words.text(role, token.to_owned()),
        "key " | "key, " => words.styled_text(token.to_owned(), appearance.code()),
        "for " | "in " | "to " | "if " | "or " | "return " if role == StyleRole::Text => {
            words.text(StyleRole::Request, token.to_owned())
        }
        _ => words.text(role, token.to_owned()),
    });
    words.text(StyleRole::Dim, comment.to_owned())
}

/// Splits off a `#` or `//` comment. The language is unknown, so the marker must stand alone and outside quotes.
fn split_comment(text: &str) -> (&str, &str) {
    let is_comment = |start: &usize| {
        let before = &text[..*start];
        (before.is_empty() || before.ends_with(' ')) && before.matches(['"', '\'']).count().is_multiple_of(2)
    };
    let starts = ["# ", "// "].into_iter().filter_map(|marker| text.find(marker));
    text.split_at(starts.filter(is_comment).min().unwrap_or(text.len()))
}
