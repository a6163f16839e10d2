//! Which lines of a code listing are shown, if its area has too few rows?
//!
//! Unimportant lines are left out before the listing scrolls. For example, a listing of 10 lines with two blank ones
//! loses the later blank line in 9 rows, and both in 8 rows. In 7 rows, it keeps both and scrolls.

use super::syntax::without_comment;
use crate::explain::code::{Change, CodeLine};
use crate::widgets::list;

/// Removes one line at a time. If too many lines remain, scrolls to the first line that must be kept.
pub(super) fn visible_lines(all: &[CodeLine], rows: u16) -> Vec<&CodeLine> {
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
