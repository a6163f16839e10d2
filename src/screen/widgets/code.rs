//! A listing behind a vertical rule, with the current line highlighted, and changed and faulty lines marked.
//!
//! A listing can be a diff, with `+` and `-` before its lines. A *flaw* is a short note beside a faulty line. If rows
//! are short, the least important lines are left out before the listing scrolls.

use std::cmp::Reverse;

use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::style::Modifier;
use ratatui::text::Line;
use retryscope_core::internal::lesson::fold_statement;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::width;

use super::geometry::split;
use super::lines::{LineBuilder, capped_u16, skip_rows, write};
use super::{list, pane};
use crate::explain::code::{Change, CodeLine, CodeView};
use crate::theme::{Appearance, Glyph, StyleRole};

/// The least width of generated code. Most listings fit in it, so the text beside them stays in place as the strategy
/// changes or a line gets marked.
pub(crate) const GENERATED_COLUMNS: u16 = 49;
/// The columns of the rule and the markers.
pub(crate) const MARKER_COLUMNS: usize = 4;
/// The columns around the words of a flaw.
const FLAW_MARGINS: usize = 6;
/// The words that are coloured as keywords.
const KEYWORDS: [&str; 15] =
    ["and", "def", "elif", "else", "else:", "for", "if", "in", "is", "not", "or", "return", "to", "while", "with"];

/// The size of the whole listing.
pub(crate) fn size(code: &CodeView, is_generated: bool) -> Size {
    let columns = |line: &CodeLine| width(&line.text) + line.flaw.map_or(0, |flaw| flaw.len() + FLAW_MARGINS);
    let longest = capped_u16(code.lines.iter().map(columns).max().unwrap_or(0) + MARKER_COLUMNS);
    Size::new(if is_generated { longest.max(GENERATED_COLUMNS) } else { longest + 1 }, capped_u16(code.lines.len()))
}

/// Draws the lines that fit, in the middle of the area. The title appears only if there is a spare row for it.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, code: &CodeView) {
    if area.is_empty() {
        return;
    }
    let shown = visible_lines(&code.lines, area.height);
    let has_title_row = shown.len() < area.height.into();
    let rows = shown.len() + usize::from(has_title_row);
    let area = Rect { height: capped_u16(rows), ..skip_rows(area, (usize::from(area.height) - rows) / 2) };
    let [rule, area] = split(area, 1);
    pane::fill(frame, rule, appearance.glyph(Glyph::Vertical), appearance.style(StyleRole::Dim));
    let widths = draw_lines(frame, skip_rows(area, has_title_row.into()), appearance, code, &shown);
    let caption = Line::styled(caption(code, shown.len()), appearance.style(StyleRole::Dim));
    if has_title_row {
        return write(frame, split(area, 1)[1], &caption);
    }
    if shown.len() == code.lines.len() {
        return;
    }

    // The number of hidden lines goes into a free corner.
    let start = area.width.saturating_sub(capped_u16(caption.width() + 1));
    if let Some(index) = widths.iter().position(|width| width + 2 <= start) {
        write(frame, split(skip_rows(area, index), start)[1], &caption);
    }
}

/// The title, followed by the subtitle or the number of lines that are left out.
pub(crate) fn caption(code: &CodeView, shown: usize) -> String {
    match code.lines.len() - shown {
        0 if code.subtitle.is_empty() => code.title.clone(),
        0 => format!("{}: {}", code.title, code.subtitle),
        hidden => format!("{} hidden", counted(hidden, "line")),
    }
}

/// Returns the width of each line.
fn draw_lines(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    code: &CodeView,
    lines: &[&CodeLine],
) -> Vec<u16> {
    let mut widths = Vec::new();
    for (line, row) in lines.iter().zip(area.rows()) {
        let words = with_text(line_start(appearance, code, line), line, area.width);
        widths.push(capped_u16(words.width()));
        write(frame, row, &words.line());
    }
    widths
}

/// The marks of a highlighted line and of a changed one.
pub(crate) fn line_start(appearance: Appearance, code: &CodeView, line: &CodeLine) -> LineBuilder {
    let words = LineBuilder::list_row(appearance, line.is_current || line.is_marked);
    with_marker(words, code, line).pad_to(2)
}

/// Appends the line and its flaw. If the line is wider than `columns`, its comment is left out.
pub(crate) fn with_text(words: LineBuilder, line: &CodeLine, columns: u16) -> LineBuilder {
    let (code, _) = split_comment(&line.text);
    if words.width() + width(&line.text) > columns.into() && !code.trim().is_empty() {
        let short = CodeLine { text: code.trim_end().to_owned(), ..line.clone() };
        return with_flaw(highlight(words, &short), line);
    }
    with_flaw(highlight(words, line), line)
}

/// Breaks a statement that is wider than `columns`. A comment that wide is left out.
pub(crate) fn fold(line: &CodeLine, columns: usize) -> Vec<CodeLine> {
    let statement = split_comment(&line.text).0.trim_end();
    if statement.is_empty() && width(&line.text) > columns {
        return Vec::new();
    }
    if width(statement) <= columns {
        return vec![line.clone()];
    }

    fold_statement(statement).into_iter().map(|text| CodeLine { text, ..line.clone() }).collect()
}

/// The lines that fit in `rows`. Lines that the page can do without go first, and then the listing scrolls to the line
/// under discussion.
fn visible_lines(all: &[CodeLine], rows: u16) -> Vec<&CodeLine> {
    let mut lines: Vec<&CodeLine> = all.iter().collect();
    while lines.len() > rows.into()
        && let Some(index) =
            farthest_from_a_change(&lines).or_else(|| last_filler(&lines, rows)).or_else(|| last_detail(&lines))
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
        // A listing that is not a diff has no changes, so no line is chosen.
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

fn last_detail(lines: &[&CodeLine]) -> Option<usize> {
    lines.iter().rposition(|line| line.is_detail && !is_notable(line))
}

const fn is_notable(line: &CodeLine) -> bool {
    line.is_current || line.is_marked || line.flaw.is_some()
}

/// Appends `+`, `-` or a space, if the listing is a diff.
pub(crate) fn with_marker(words: LineBuilder, code: &CodeView, line: &CodeLine) -> LineBuilder {
    match line.change {
        Change::Added => words.text(StyleRole::Good, "+ "),
        Change::Removed => words.text(StyleRole::Bad, "- "),
        Change::Same if code.lines.iter().any(|line| line.change != Change::Same) => words.text(StyleRole::Text, "  "),
        Change::Same => words,
    }
}

fn with_flaw(words: LineBuilder, line: &CodeLine) -> LineBuilder {
    let Some(flaw) = line.flaw else { return words };
    let label = format!(" {} {flaw} ", words.appearance.glyph(Glyph::Failed));
    words.text(StyleRole::Text, "  ").text(StyleRole::Alarm, label)
}

/// Appends the line, with the key, keywords and comments set apart.
fn highlight(mut words: LineBuilder, line: &CodeLine) -> LineBuilder {
    let appearance = words.appearance;
    if line.change == Change::Removed {
        let style = appearance.style(StyleRole::Lost).add_modifier(Modifier::CROSSED_OUT);
        let code = line.text.trim_start();
        let indent = width(&line.text) - width(code);
        return words.text(StyleRole::Text, " ".repeat(indent)).styled_text(code.to_owned(), style);
    }

    let role = if line.flaw.is_some() {
        StyleRole::Bad
    } else if line.change == Change::Added {
        StyleRole::Good
    } else if line.is_current {
        StyleRole::Title
    } else {
        StyleRole::Text
    };

    let (code, comment) = split_comment(&line.text);
    let mut quotes = 0_usize;
    for token in code.split_inclusive(' ') {
        let is_outside_string = quotes.is_multiple_of(2);
        quotes += token.matches('"').count();

        // In generated code, `op` is the record that holds a pinned key.
        let is_key = is_outside_string && matches!(token, "key " | "key, " | "op ");
        let style = if line.is_marked || is_key {
            appearance.code()
        } else if is_outside_string && role == StyleRole::Text && KEYWORDS.contains(&token.trim_end()) {
            appearance.style(StyleRole::Request)
        } else {
            appearance.style(role)
        };
        words = words.styled_text(token.to_owned(), style);
    }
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
