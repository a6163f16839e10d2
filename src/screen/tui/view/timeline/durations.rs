//! Writes the duration of each fold on a lane: `ch_1━━━// 51 s //━━━ch_2`.

use super::axis::Axis;
use super::folds::label;
use super::lanes::Mark;
use crate::tui::theme::{Appearance, Glyph, StyleRole};
use crate::tui::view::lines::extent;

/// Adds a mark for each fold, as close to its middle as the lane's other marks allow. If they leave no room, the ones in
/// the way are omitted, because a fold without its duration would misstate the time.
pub(super) fn add(appearance: Appearance, axis: &Axis, marks: &mut Vec<Mark>) {
    let symbol = appearance.glyph(Glyph::Fold);
    for (fold, duration) in axis.folds() {
        let duration = label(duration);
        let earlier = marks.iter().filter(|mark| mark.column < fold.end);
        let free_from = earlier.map(|mark| mark.end() + 1).fold(fold.start + 1, u16::max);
        let mut word = format!("{symbol}{symbol} {duration} {symbol}{symbol}");
        if free_from + extent(word.len()) >= fold.end {
            word = format!("{symbol}{duration}{symbol}");
        }
        let length = extent(word.len());
        let middle = (fold.start + fold.end).saturating_sub(length) / 2;
        let column = middle.max(free_from).min(fold.end.saturating_sub(length + 1));
        marks.retain(|mark| mark.end() <= column || column + length <= mark.column);
        let at = axis.time(2 * u64::from(fold.start) + 2);
        let index = marks.iter().position(|mark| mark.column > column).unwrap_or(marks.len());
        marks.insert(index, Mark { at, column, glyph: None, word, role: StyleRole::Text });
    }
}
