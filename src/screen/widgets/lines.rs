//! Text helpers, in four groups: fitting text into a width, wrapping it, writing lines into an area, and formatting
//! values. A parameter called `columns` is the available width in terminal cells.

mod buffer;
mod builder;

use std::borrow::Borrow;

pub(crate) use buffer::{diff_option, replacing_modifiers, row_cells, write_clipped, write_line};
pub(crate) use builder::LineBuilder;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::Line;
use retryscope_core::model::SimDuration;
pub(crate) use retryscope_core::model::text::wrap;
use retryscope_core::model::text::{fit, width};

use crate::theme::{Appearance, Glyph, StyleRole};

// Fitting text into a width.

/// The first of `texts` that fits in `columns`. Callers list the alternatives from the longest to the shortest.
pub(crate) fn first_fitting<T: AsRef<str>>(texts: impl IntoIterator<Item = T>, columns: usize) -> Option<T> {
    texts.into_iter().find(|text| width(text.as_ref()) <= columns)
}

/// The first of `texts` that fits in `columns`, or else the last one, truncated.
pub(crate) fn best_fit(appearance: Appearance, texts: &[impl AsRef<str>], columns: usize) -> String {
    let best = first_fitting(texts, columns).or(texts.last());
    best.map_or_default(|text| truncate(appearance, text.as_ref(), columns))
}

/// Truncates text with an ellipsis. The cut moves back to a space or a hyphen if that keeps most of the text. For
/// example, `github-create` in 11 columns becomes `github…`, but `a verylongword` in 8 becomes `a veryl…`.
pub(crate) fn truncate(appearance: Appearance, text: &str, columns: usize) -> String {
    let ellipsis = appearance.glyph(Glyph::Ellipsis);
    let truncated = fit(text, columns, ellipsis);
    let Some(kept) = truncated.strip_suffix(ellipsis) else { return truncated };

    // Avoid a partial word, because part of a key such as `task-42:create` could be mistaken for another key.
    let splits_a_word = text[kept.len()..].starts_with(char::is_alphanumeric);
    if splits_a_word
        && let Some((whole_words, partial_word)) = kept.rsplit_once(' ').or_else(|| kept.rsplit_once('-'))
        && whole_words.len() > partial_word.len()
    {
        return format!("{whole_words}{ellipsis}");
    }
    truncated
}

/// The longest prefix of whole sentences that fits. May be empty.
pub(crate) fn fitting_sentences(text: &str, fits: impl Fn(&str) -> bool) -> &str {
    let ends = text.match_indices(". ").map(|(at, _)| at + 1).chain([text.len()]);
    ends.map(|end| &text[..end]).take_while(|part| fits(part)).last().unwrap_or("")
}

/// The last `chars` characters of a text.
pub(crate) fn last_chars(text: &str, chars: usize) -> &str {
    let start = text.char_indices().rev().take(chars).last();
    start.map_or("", |(at, _)| &text[at..])
}

// Wrapping.

/// Wraps text, and gives every line the role's style.
pub(crate) fn wrap_styled(appearance: Appearance, role: StyleRole, text: &str, columns: usize) -> Vec<Line<'static>> {
    styled(appearance, role, wrap_with_urls(text, columns)).collect()
}

/// Gives every line the role's style.
pub(crate) fn styled(
    appearance: Appearance,
    role: StyleRole,
    lines: Vec<String>,
) -> impl Iterator<Item = Line<'static>> {
    lines.into_iter().map(move |line| Line::styled(line, appearance.style(role)))
}

/// Wraps text, breaking long URLs after a slash.
pub(crate) fn wrap_with_urls(text: &str, columns: usize) -> Vec<String> {
    // `wrap` breaks at spaces, so insert a space after the last slash that fits in each row.
    let mut broken = String::with_capacity(text.len());
    for word in text.split(' ') {
        let mut column = 0;
        for part in word.split_inclusive('/') {
            if column > 0 && column + width(part) > columns {
                broken.push(' ');
                column = 0;
            }
            column += width(part);
            broken.push_str(part);
        }
        broken.push(' ');
    }
    wrap(broken.trim_end(), columns)
}

/// Wraps text to at most `rows`, with an ellipsis if it is cut. Every input line gets a row before any gets two.
pub(crate) fn wrap_to_rows(appearance: Appearance, text: &str, columns: usize, rows: usize) -> Vec<String> {
    let mut lines = Vec::new();
    // Surplus lines are joined: with 2 rows, the lines `a`, `b` and `c` become `a` and `b c`.
    let input_lines: Vec<String> = text.splitn(rows, '\n').map(|line| line.replace('\n', " ")).collect();
    for (index, input_line) in input_lines.iter().enumerate() {
        let rows_for_later_lines = input_lines.len() - index - 1;
        let free_rows = rows - lines.len() - rows_for_later_lines;
        let mut parts = wrap(input_line, columns);
        if parts.len() > free_rows {
            let last_row = parts.split_off(free_rows - 1).join(" ");
            parts.push(truncate(appearance, &last_row, columns));
        }
        lines.append(&mut parts);
    }
    lines
}

/// Wraps text to the right of a heading. Every line of the text starts at the column `indent`.
pub(crate) fn wrap_beside_heading(
    head: LineBuilder,
    indent: usize,
    role: StyleRole,
    text: &str,
    columns: usize,
) -> Vec<Line<'static>> {
    let appearance = head.appearance;
    let heads = std::iter::once(head).chain(std::iter::repeat_with(|| LineBuilder::new(appearance)));
    let lines = wrap_with_urls(text, columns.saturating_sub(indent)).into_iter().zip(heads);
    lines.map(|(line, head)| head.pad_to(indent).text(role, line).into_line()).collect()
}

/// Puts pieces side by side with gaps between them, and starts a new line whenever the next piece does not fit.
pub(crate) fn flow_into_lines(appearance: Appearance, pieces: Vec<LineBuilder>, columns: usize) -> Vec<Line<'static>> {
    let places = flow_places(&pieces, columns);
    let mut lines: Vec<LineBuilder> = Vec::new();
    for (piece, place) in pieces.into_iter().zip(places) {
        let starts_new_line = place.x == 0;
        if starts_new_line {
            lines.push(LineBuilder::new(appearance).append(piece));
        } else if let Some(last_line) = lines.pop() {
            lines.push(last_line.pad_to(place.x.into()).append(piece));
        }
    }
    lines.into_iter().map(LineBuilder::into_line).collect()
}

/// Where [`flow_into_lines`] puts each piece, counted from the start of its first line.
pub(crate) fn flow_places(pieces: &[LineBuilder], columns: usize) -> Vec<Rect> {
    const GAP: u16 = 3;
    let mut places: Vec<Rect> = Vec::new();
    for piece in pieces {
        let width = capped_u16(piece.width());
        places.push(match places.last() {
            None => Rect::new(0, 0, width, 1),
            Some(last) if usize::from(last.right() + GAP) + piece.width() <= columns => {
                Rect::new(last.right() + GAP, last.y, width, 1)
            }
            Some(last) => Rect::new(0, last.bottom(), width, 1),
        });
    }
    places
}

// Writing into an area.

/// Writes lines from the top of an area, with an ellipsis if some do not fit.
pub(crate) fn write_all<'a>(frame: &mut Frame<'_>, area: Rect, lines: impl IntoIterator<Item: Borrow<Line<'a>>>) {
    let mut lines = lines.into_iter();
    for (row, line) in area.rows().zip(lines.by_ref()) {
        write_line(frame, row, line.borrow());
    }
    if !area.is_empty() && lines.any(|line| line.borrow().width() > 0) {
        buffer::end_with_ellipsis(frame, skip_rows(area, usize::from(area.height) - 1), Style::new());
    }
}

/// Writes lines with a left margin and returns the area below them.
pub(crate) fn write_paragraph(frame: &mut Frame<'_>, area: Rect, lines: &[Line<'_>]) -> Rect {
    write_all(frame, without_left_margin(area), lines);
    skip_rows(area, lines.len())
}

/// Writes text in the middle of the first row of an area.
pub(crate) fn write_centered(frame: &mut Frame<'_>, area: Rect, text: &str, style: Style) {
    let margin = area.width.saturating_sub(capped_u16(width(text))) / 2;
    write_line(frame, Rect { x: area.x + margin, width: area.width - margin, ..area }, &Line::styled(text, style));
}

pub(crate) fn width_inside_margins(area: Rect) -> usize {
    area.width.saturating_sub(2).into()
}

/// The area without its left margin of one column. To keep a right margin too, wrap the text to
/// [`width_inside_margins`].
pub(crate) fn without_left_margin(area: Rect) -> Rect {
    Rect { x: area.x + 1, width: area.width.saturating_sub(1), ..area }
}

/// The area without its first `rows`.
pub(crate) fn skip_rows(area: Rect, rows: usize) -> Rect {
    let taken = capped_u16(rows).min(area.height);
    Rect { y: area.y + taken, height: area.height - taken, ..area }
}

/// Converts a count of cells to `u16`, capped so that sums of several cannot overflow.
pub(crate) fn capped_u16(cells: usize) -> u16 {
    const CELLS_MAX: u16 = 4_000;
    u16::try_from(cells).unwrap_or(CELLS_MAX).min(CELLS_MAX)
}

// Formatting values.

/// A duration that keeps its seconds however long it is, as a countdown needs: `1.5 s`, `90 s`, `59 min 58 s`,
/// `1 h 5 s`.
pub(crate) fn precise_duration(span: SimDuration) -> String {
    let seconds = span.as_ms() / 1_000;
    if seconds < 120 {
        let precision_ms = if seconds == 0 { 1 } else { 100 };
        return round_to(span, precision_ms).human();
    }
    let parts = [(seconds / 3_600, "h"), (seconds / 60 % 60, "min"), (seconds % 60, "s")];
    let parts = parts.into_iter().filter(|(count, _)| *count > 0).map(|(count, unit)| format!("{count} {unit}"));
    parts.collect::<Vec<_>>().join(" ")
}

/// A duration in a few columns: `51 s`, `1.5 s`, `3 min`, or rounded, as in `~25 h`.
pub(crate) fn short_duration(duration: SimDuration) -> String {
    const SECOND: u64 = 1_000;
    const MINUTE: u64 = 60 * SECOND;
    const HOUR: u64 = 60 * MINUTE;
    const DAY: u64 = 24 * HOUR;

    let ms = duration.as_ms();
    let precision_ms = if ms < SECOND {
        1
    } else if ms < 10 * SECOND {
        SECOND / 10
    } else if ms < 10 * MINUTE {
        SECOND
    } else if ms < 2 * HOUR {
        MINUTE
    } else if ms < 4 * DAY {
        HOUR
    } else {
        DAY
    };
    let rounded = round_to(duration, precision_ms);
    format!("{}{}", if rounded == duration { "" } else { "~" }, rounded.human())
}

fn round_to(duration: SimDuration, precision_ms: u64) -> SimDuration {
    SimDuration::ms((duration.as_ms() + precision_ms / 2) / precision_ms * precision_ms)
}

/// Formats a percentage, with a decimal below 10 and above 99. Only none reads `0 %` and only all reads `100 %`, so
/// a share that is very close to those reads `<0.1 %` or `>99.9 %`.
#[expect(clippy::cast_precision_loss, reason = "the counts are far below 2^53")]
pub(crate) fn percent(part: u64, whole: u64) -> String {
    let share = part as f64 * 100.0 / whole.max(1) as f64;
    let is_more_than_none = part > 0;
    let is_less_than_all = part < whole;
    if is_more_than_none && share < 0.1 {
        return "<0.1 %".to_owned();
    }
    if is_less_than_all && share > 99.9 {
        return ">99.9 %".to_owned();
    }
    let needs_decimal = (is_more_than_none && share < 10.0) || (is_less_than_all && share > 99.0);
    if needs_decimal { format!("{share:.1} %") } else { format!("{share:.0} %") }
}

/// Joins values with slashes, or gives a single one if all are equal.
pub(crate) fn join_values(values: impl Iterator<Item = String>) -> String {
    let mut values: Vec<String> = values.collect();
    if values.iter().all(|one| *one == values[0]) {
        values.truncate(1);
    }
    values.join(" / ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_cut_between_words_where_most_of_it_is_left() {
        let cut = |text, columns| truncate(Appearance::default(), text, columns);
        assert_eq!(cut("the finding is lost", 17), "the finding is…");
        assert_eq!(cut("the finding is lost", 15), "the finding is…");
        assert_eq!(cut("the finding is lost", 19), "the finding is lost");
        assert_eq!([cut("github-create", 11), cut("a verylongword", 8)], ["github…", "a veryl…"]);
        assert_eq!(cut("It starts with the key task-42:create", 32), "It starts with the key…");
    }

    #[test]
    fn numbers_read_well() {
        let shares = [(0, 9), (1, 9), (9, 9), (1, 20), (199, 200), (1, 100_000), (99_999, 100_000), (0, 0)];
        let values = shares.map(|(part, whole)| percent(part, whole));
        assert_eq!(values, ["0 %", "11 %", "100 %", "5.0 %", "99.5 %", "<0.1 %", ">99.9 %", "0 %"]);
    }
}
