//! Draws a code listing to the right of a vertical rule.
//!
//! ```text
//! │ title: subtitle
//! │   for attempt in attempts:
//! │ -   key = saved_key(id)
//! │▸+   key = new_key()   × flaw
//! ```
//!
//! `▸` points at the line that is executing, or that the speaker has marked. `+` and `-` appear if the listing is a
//! diff. A *flaw* is a short note beside a line that has duplicated or lost an effect.

mod syntax;

use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::text::Line;
use retryscope_core::lesson::folding::fold_statement;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::{width, wrap};

use super::geometry::split_at_column;
use super::lines::{LineBuilder, capped_u16, skip_rows, write_line};
use super::{list, pane};
use crate::explain::code::{Change, CodeLine, CodeView};
use crate::theme::{Appearance, Glyph, StyleRole};
use syntax::{with_highlighted_code, without_comment};

/// The least width of a listing that is generated from a strategy. Most fit in it, so the text beside the listing stays
/// in place as the strategy changes or a line gets marked.
pub(crate) const GENERATED_COLUMNS: u16 = 49;
/// The columns before the code: `│`, `▸`, and a diff's sign with its space. [`size`] counts them for every listing.
pub(crate) const MARKER_COLUMNS: usize = RULE_COLUMNS as usize + POINTER_COLUMNS + "+ ".len();
const POINTER_COLUMNS: usize = 1;
/// The columns that a flaw takes besides its text: a gap of two, three for `×` between spaces, and a final space.
const FLAW_MARGINS: usize = 6;
const RULE_COLUMNS: u16 = 1;
const CAPTION_INDENT: u16 = 1;
/// [`size`] adds this only to a listing that is not generated.
const RIGHT_MARGIN: u16 = 1;
/// The least distance between a line of code and the listing's caption in the same row.
const CAPTION_GAP: u16 = 2;

/// The size of the whole listing.
pub(crate) fn size(code: &CodeView, is_generated: bool) -> Size {
    let widest = capped_u16(code.lines.iter().map(width_with_flaw).max().unwrap_or(0) + MARKER_COLUMNS);
    let columns = if is_generated { widest.max(GENERATED_COLUMNS) } else { widest + RIGHT_MARGIN };
    Size::new(columns, capped_u16(code.lines.len()))
}

fn width_with_flaw(line: &CodeLine) -> usize {
    width(&line.text) + line.flaw.map_or(0, |flaw| flaw.len() + FLAW_MARGINS)
}

/// Draws the lines that fit, in the middle of the area. The [`caption`] goes above them if a row is spare.
/// Otherwise it appears only if lines are hidden, beside a short line.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, code: &CodeView) {
    if area.is_empty() {
        return;
    }
    let shown = visible_lines(&code.lines, area.height);
    let has_caption_row = shown.len() < area.height.into();
    let caption_rows = usize::from(has_caption_row);
    let rows = caption_rows + shown.len();
    let top_margin = (usize::from(area.height) - rows) / 2;
    let listing_area = Rect { height: capped_u16(rows), ..skip_rows(area, top_margin) };
    let [rule, body] = split_at_column(listing_area, RULE_COLUMNS);

    pane::fill(frame, rule, appearance.glyph(Glyph::Vertical), appearance.style(StyleRole::Dim));
    let line_widths = draw_lines(frame, skip_rows(body, caption_rows), appearance, code, &shown);

    let caption = Line::styled(caption(code, shown.len()), appearance.style(StyleRole::Dim));
    if has_caption_row {
        let [_indent, caption_area] = split_at_column(body, CAPTION_INDENT);
        write_line(frame, caption_area, &caption);
    } else if shown.len() < code.lines.len() {
        // A caption such as "2 lines hidden" goes at the right end of the first row that has space for it.
        let caption_start = body.width.saturating_sub(capped_u16(caption.width() + usize::from(RIGHT_MARGIN)));
        if let Some(row) = line_widths.iter().position(|width| width + CAPTION_GAP <= caption_start) {
            let [_code, caption_area] = split_at_column(skip_rows(body, row), caption_start);
            write_line(frame, caption_area, &caption);
        }
    }
}

/// The [`full_title`]. If only some lines are `shown`, the number of hidden lines instead.
pub(crate) fn caption(code: &CodeView, shown: usize) -> String {
    match code.lines.len() - shown {
        0 => full_title(code),
        hidden => format!("{} hidden", counted(hidden, "line")),
    }
}

pub(super) fn full_title(code: &CodeView) -> String {
    if code.subtitle.is_empty() { code.title.clone() } else { format!("{}: {}", code.title, code.subtitle) }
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
        let builder = with_text(line_markers(appearance, code, line), line, area.width);
        widths.push(capped_u16(builder.width()));
        write_line(frame, row, &builder.into_line());
    }
    widths
}

/// Starts a row with the markers: `▸` or a space, and then the sign of a diff.
pub(crate) fn line_markers(appearance: Appearance, code: &CodeView, line: &CodeLine) -> LineBuilder {
    let builder = LineBuilder::list_row(appearance, line.is_current || line.is_marked);
    // A listing that is not a diff has no sign, but still needs a space before the code.
    with_diff_sign(builder, code, line).pad_to(POINTER_COLUMNS + " ".len())
}

/// Appends `+`, `-` or a space, if the listing is a diff.
pub(crate) fn with_diff_sign(builder: LineBuilder, code: &CodeView, line: &CodeLine) -> LineBuilder {
    match line.change {
        Change::Added => builder.text(StyleRole::Good, "+ "),
        Change::Removed => builder.text(StyleRole::Bad, "- "),
        Change::Same if code.lines.iter().any(|line| line.change != Change::Same) => {
            builder.text(StyleRole::Text, "  ")
        }
        Change::Same => builder,
    }
}

/// Appends the line and its flaw. If the line is wider than `columns`, its comment is left out, unless nothing
/// would remain.
pub(crate) fn with_text(builder: LineBuilder, line: &CodeLine, columns: u16) -> LineBuilder {
    let code = without_comment(line);
    if builder.width() + width(&line.text) > columns.into() && !code.is_empty() {
        let short = CodeLine { text: code.to_owned(), ..line.clone() };
        return with_flaw(with_highlighted_code(builder, &short), line);
    }
    with_flaw(with_highlighted_code(builder, line), line)
}

fn with_flaw(builder: LineBuilder, line: &CodeLine) -> LineBuilder {
    let Some(flaw) = line.flaw else { return builder };
    let label = format!(" {} {flaw} ", builder.appearance.glyph(Glyph::Failed));
    builder.text(StyleRole::Text, "  ").text(StyleRole::Alarm, label)
}

/// Breaks a statement that is wider than `columns` into two lines, if it can. A line that is only a comment, and too
/// wide, is left out.
pub(crate) fn break_wide_line(line: &CodeLine, columns: usize) -> Vec<CodeLine> {
    let statement = without_comment(line);
    if statement.is_empty() && width(&line.text) > columns {
        return Vec::new();
    }
    if width(statement) <= columns {
        return vec![line.clone()];
    }

    fold_statement(statement).into_iter().map(|text| CodeLine { text, ..line.clone() }).collect()
}

/// Like [`break_wide_line`], but a statement that is still too wide then wraps between its words, so that none is cut.
pub(crate) fn wrap_code_line(line: &CodeLine, columns: usize) -> Vec<CodeLine> {
    /// Deeper indentation only aligns a line with a bracket above it.
    const INDENT_MAX: usize = 10;
    const HANGING_INDENT: usize = 4;

    let folded = break_wide_line(line, columns);
    if folded.iter().all(|part| width(without_comment(part)) <= columns) {
        return folded;
    }

    let statement = without_comment(line);
    let indent = (statement.len() - statement.trim_start().len()).min(INDENT_MAX);
    let mut rows = wrap(statement.trim_start(), columns.saturating_sub(indent)).into_iter();
    let first = rows.next().map(|text| (indent, text));
    let rest = rows.collect::<Vec<_>>().join(" ");
    let further = wrap(&rest, columns.saturating_sub(indent + HANGING_INDENT)).into_iter();
    let rows =
        first.into_iter().chain(further.filter(|text| !text.is_empty()).map(|text| (indent + HANGING_INDENT, text)));
    rows.map(|(indent, text)| CodeLine { text: " ".repeat(indent) + &text, ..line.clone() }).collect()
}

// ── Choosing the lines that fit ──────────────────────────────────────────────────────────────────

/// Removes one line at a time. If too many lines remain, scrolls to the first line that must be kept.
///
/// Unimportant lines are left out before the listing scrolls. For example, a listing of 10 lines with two blank ones
/// loses the later blank line in 9 rows, and both in 8 rows. In 7 rows, it keeps both and scrolls.
fn visible_lines(all: &[CodeLine], rows: u16) -> Vec<&CodeLine> {
    let mut lines: Vec<&CodeLine> = all.iter().collect();
    while lines.len() > rows.into()
        && let Some(index) = least_important(&lines, rows)
    {
        lines.remove(index);
    }
    let scroll_target = lines.iter().position(|line| must_keep(line)).unwrap_or(0);
    lines[list::visible_range(scroll_target, lines.len(), rows)].to_vec()
}

/// A diff's unchanged lines go first, then blank lines and comments, and then details.
fn least_important(lines: &[&CodeLine], rows: u16) -> Option<usize> {
    farthest_from_a_change(lines).or_else(|| last_blank_or_comment(lines, rows)).or_else(|| last_detail(lines))
}

/// The unchanged line of a diff that is farthest from any change. At equal distances, an ordinary line is chosen
/// before one that opens a block or returns, and then a later line before an earlier one.
fn farthest_from_a_change(lines: &[&CodeLine]) -> Option<usize> {
    let changes: Vec<usize> = (0..lines.len()).filter(|index| lines[*index].change != Change::Same).collect();
    let context = lines.iter().enumerate().filter(|(_, line)| line.change == Change::Same && !must_keep(line));
    let ranked = context.filter_map(|(index, line)| {
        // A listing that is not a diff has no changes, so no line is chosen.
        let distance = changes.iter().map(|change| change.abs_diff(index)).min()?;
        let is_ordinary = !line.text.ends_with(':') && !line.text.contains("return");
        Some((distance, is_ordinary, index))
    });
    ranked.max().map(|(.., index)| index)
}

/// The last blank or comment line, if the listing would fit without such lines. If code has to be hidden or
/// scrolled anyway, removing them would not bring all of it into view.
fn last_blank_or_comment(lines: &[&CodeLine], rows: u16) -> Option<usize> {
    let is_filler = |line: &&CodeLine| !must_keep(line) && without_comment(line).is_empty();
    let code_rows = lines.iter().filter(|line| !is_filler(line)).count();
    if code_rows <= rows.into() { lines.iter().rposition(is_filler) } else { None }
}

/// The last line that the listing itself marks as a detail that may be hidden.
fn last_detail(lines: &[&CodeLine]) -> Option<usize> {
    lines.iter().rposition(|line| line.is_hidden_first && !must_keep(line))
}

/// A line stays if it is executing, the speaker has marked it, or it has a note about a flaw.
const fn must_keep(line: &CodeLine) -> bool {
    line.is_current || line.is_marked || line.flaw.is_some()
}
