//! Places the marks of a [lane](super) so that their words do not overlap.
//!
//! A [`Mark`] labels an instant with a glyph, a word or both. For example, a timeout (`t`) and attempt 2 may both
//! belong in column 12. The timeout stays there, and the `2` moves to column 13:
//!
//! ```text
//! 1===========t2======
//! ```
//!
//! There are two passes. The first moves marks a little to the right, as above. If a word still runs into the next mark
//! after that, the lane is *crowded*, and the second pass drops words. A mark's `end()` is the first column after it.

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
    // The whole mark must fit in the lane.
    let rightmost_start = lane_width.saturating_sub(mark.width());
    let ideal_start = axis.column(mark.at).min(rightmost_start);
    if ideal_start >= first_free {
        return ideal_start;
    }

    let furthest_start = rightmost_start.min(ideal_start + SHIFT_MAX);
    if first_free <= furthest_start { first_free } else { ideal_start }
}

/// Drops each word that runs into a later mark, working from right to left. Its glyph stays, if it has one.
///
/// After the first such word, each further word also needs a blank column after it, so that the remaining numbers stay
/// apart. In this example, attempts 4 and 5 are in the same column:
///
/// ```text
/// before   1 234
///              5
/// after    1 2 5
/// ```
///
/// The 4 is dropped because it overlaps the 5, and the 3 because no blank column follows it. The 2 then has room.
fn drop_overlapping_words(marks: Vec<Mark>) -> Vec<Mark> {
    // The first mark, such as attempt 1, always stays whole, so set it aside.
    let mut marks = marks.into_iter();
    let Some(first) = marks.next() else { return Vec::new() };

    let mut kept = Vec::new();
    let mut leftmost_taken = u16::MAX;
    let mut is_crowded = false;
    for mut mark in marks.rev() {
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

    // If space is short, the other marks make room for the first.
    let first_word_overlaps = !first.word.is_empty() && first.end() > leftmost_taken;
    if is_crowded || first_word_overlaps {
        kept.retain(|mark| is_clear_of(mark, &first));
    }
    kept.insert(0, first);
    kept
}

/// A glyph without a word may touch the `earlier` mark, but a word needs a blank column in between.
fn is_clear_of(mark: &Mark, earlier: &Mark) -> bool {
    if mark.word.is_empty() { mark.column >= earlier.end() } else { mark.column > earlier.end() }
}
