//! Places the marks of a *lane*, one row of a horizontal timeline, so that their words do not overlap.
//!
//! A [`Mark`] labels an instant with a glyph, a word or both. For example, a timeout (`t`) and attempt 2 may both
//! belong in column 12. The timeout stays there, and the `2` moves to column 13:
//!
//! ```text
//! 1===========t2======
//! ```

use super::{Axis, Mark};
use crate::theme::Glyph;

/// How far a mark may move right: the width of a charge's id and a gap.
const SHIFT_MAX: u16 = 5;
/// The longest word that the next mark may touch, such as the attempt number `12`. A longer word, such as `ch_1`, is
/// followed by a blank column.
const UNSPACED_WORD_MAX: usize = 2;

/// Gives each mark its column. A mark that would overlap the previous mark moves right, by at most [`SHIFT_MAX`].
pub(super) fn place_marks(axis: &Axis, mut marks: Vec<Mark>) -> Vec<Mark> {
    // A timeout comes before any other mark of the same instant, such as the number of the retry that it causes.
    marks.sort_by_key(|mark| (mark.at, mark.glyph != Some(Glyph::TimedOut)));

    let mut first_free = 0;
    for mark in &mut marks {
        mark.column = start_column(axis, mark, first_free);
        first_free = if mark.word.len() > UNSPACED_WORD_MAX { mark.end() + 1 } else { mark.end() };
    }
    drop_overlapping_words(marks)
}

/// The column in which a mark starts. `first_free` is the first column that is clear of the previous mark.
///
/// A mark normally starts in the column of its time. If that column is taken, the mark moves right to `first_free`. If
/// `first_free` is too far away, the mark stays in the column of its time, and overlaps the previous mark.
fn start_column(axis: &Axis, mark: &Mark, first_free: u16) -> u16 {
    let lane_width = axis.columns;
    let rightmost_start = lane_width.saturating_sub(mark.width());
    let ideal_start = axis.column(mark.at).min(rightmost_start);
    if ideal_start >= first_free {
        return ideal_start;
    }

    let furthest_start = rightmost_start.min(ideal_start + SHIFT_MAX);
    if first_free <= furthest_start { first_free } else { ideal_start }
}

/// Removes each word that runs into a later mark, working from right to left. The mark's glyph stays, if it has one.
///
/// Once a word has been removed, the lane counts as *crowded*. From there leftwards, even a short word stays only if a
/// blank column follows it. That keeps the remaining attempt numbers apart:
///
/// ```text
/// before   1234567   and an 8 in the same column as the 7
/// after    1 3 5 8
/// ```
///
/// The first mark, such as attempt 1, always stays whole.
fn drop_overlapping_words(marks: Vec<Mark>) -> Vec<Mark> {
    let Some(first) = marks.first().cloned() else { return marks };

    let mut kept = Vec::new();
    let mut leftmost_taken = u16::MAX;
    let mut is_crowded = false;
    for mut mark in marks.into_iter().rev() {
        let needed_end = if is_crowded { mark.end() + 1 } else { mark.end() };
        if !mark.word.is_empty() && needed_end > leftmost_taken {
            is_crowded = true;
            mark.word.clear();
        }
        if mark.width() > 0 {
            leftmost_taken = leftmost_taken.min(mark.column);
            kept.push(mark);
        }
    }
    kept.reverse();

    // The loop favours later marks, so it may have removed the word of the first mark. Clear the columns that the first
    // mark needs, which also removes any remains of that mark. Then put it back whole.
    if is_crowded {
        kept.retain(|mark| is_clear_of(mark, &first));
        kept.insert(0, first);
    }
    kept
}

/// A glyph without a word may touch the `earlier` mark, but a word needs a blank column in between.
fn is_clear_of(mark: &Mark, earlier: &Mark) -> bool {
    if mark.word.is_empty() { mark.column >= earlier.end() } else { mark.column > earlier.end() }
}
