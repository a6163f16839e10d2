//! The time axis. It is to scale, except for long idle gaps, which are folded.

use std::ops::Range;

use crate::model::{SimDuration, Time};
use crate::trace::IdlePeriods;
use crate::tui::clock::ROUND;

/// Maps times to horizontal positions. A dot is half a column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Axis {
    pieces: Vec<Piece>,
    scale: Scale,
    pub columns: u16,
}

/// The width of a round duration. It is a whole number of columns, so labels are evenly spaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Scale {
    step: SimDuration,
    columns: u64,
}

/// A segment of the axis with a constant scale.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Piece {
    from: Time,
    until: Time,
    first_dot: u64,
    end_dot: u64,
    scale: Scale,
    folded: bool,
}

/// The narrowest fold.
const FOLD_COLUMNS: u64 = 6;
/// A gap is folded only if it is this many times longer than the typical gap.
const FOLD_RATIO: u64 = 5;
/// The width that lets a typical message carry its label.
const MESSAGE_COLUMNS: u64 = 12;
/// The room after the last event: at least for a marker, and ideally for the reported status.
const TAIL_MIN: u64 = 3;
const TAIL_MAX: u64 = 12;
/// How many items per position a sample keeps.
const SAMPLES_PER_POSITION: usize = 4;
/// The duration of the axis for a run that takes no time.
pub const WHOLE_MIN: SimDuration = SimDuration::secs(10);

impl Axis {
    /// An axis of the given width for a run with these idle gaps.
    pub fn new(idle: &IdlePeriods, columns: u16) -> Self {
        let least = if idle.last() == Time::ZERO { WHOLE_MIN } else { SimDuration::ZERO };
        Self::at_least(idle, least, columns)
    }

    /// Like [`Self::new`], covering at least the duration `least`.
    pub fn at_least(idle: &IdlePeriods, least: SimDuration, columns: u16) -> Self {
        let end = (Time::ZERO + least).max(idle.last());
        let mut gaps = idle.longest_first();
        if idle.last() < end {
            gaps.push((idle.last(), end));
            gaps.sort_by_key(|gap| std::cmp::Reverse((gap.1 - gap.0, gap.0)));
        }
        let room = u64::from(columns).saturating_sub(TAIL_MIN);
        // Slightly below the median, which in most runs is the network latency.
        let typical = gaps.get(gaps.len() * 11 / 20).map_or(1, length_ms).max(1);
        gaps.truncate(count_folds(&gaps, end, room, typical));
        gaps.sort_unstable();
        let folds = gaps.len() as u64;
        let unfolded = end.as_ms() - gaps.iter().map(length_ms).sum::<u64>();

        // Messages get their width first, then the tail. The folds share part of the rest.
        let available = room.saturating_sub(folds * FOLD_COLUMNS);
        let spare = available.saturating_sub(unfolded * MESSAGE_COLUMNS / typical);
        let tail = spare.min(TAIL_MAX - TAIL_MIN);
        let for_folds = if folds == 0 { 0 } else { ((spare - tail) * 2 / 3).min(folds * room / 6) };
        let scale = Scale::fitting(SimDuration::ms(unfolded), available - tail - for_folds);
        let left_over = (room - tail).saturating_sub(scale.dots(SimDuration::ms(unfolded)) / 2);
        let fold_columns = left_over.checked_div(folds).unwrap_or(0);
        Self { pieces: lay_out(&gaps, end, scale, fold_columns), scale, columns }
    }

    /// Adds an empty margin on the left.
    pub(super) fn indented(mut self, columns: u16) -> Self {
        for piece in &mut self.pieces {
            piece.first_dot += 2 * u64::from(columns);
            piece.end_dot += 2 * u64::from(columns);
        }
        self.columns += columns;
        self
    }

    /// The instants at which time is to scale again after a fold.
    pub(super) fn fold_ends(&self) -> impl Iterator<Item = Time> {
        self.pieces.iter().filter(|piece| piece.folded).map(|piece| piece.until)
    }

    pub fn dot(&self, at: Time) -> u64 {
        let last = u64::from(self.columns).saturating_mul(2).saturating_sub(1);
        let Some(piece) = self.pieces.iter().find(|piece| at <= piece.until).or(self.pieces.last()) else { return 0 };
        (piece.first_dot + piece.scale.dots(at.min(piece.until).since(piece.from))).min(last)
    }

    pub fn column(&self, at: Time) -> u16 {
        u16::try_from(self.dot(at) / 2).unwrap_or(u16::MAX)
    }

    /// The earliest time at a dot.
    pub fn time(&self, dot: u64) -> Time {
        let Some(piece) = self.pieces.iter().find(|piece| dot < piece.end_dot).or(self.pieces.last()) else {
            return Time::ZERO;
        };
        let inside = piece.scale.time(dot.saturating_sub(piece.first_dot));
        piece.from + inside.min(piece.until - piece.from)
    }

    /// Samples the indices of `len` items in time order, so that rendering cost depends on the width and not on the
    /// run. It keeps the first item and the last few in every `dots` dots. `until` counts the items up to a time.
    pub fn thinned(&self, len: usize, dots: usize, until: impl Fn(Time) -> usize) -> Vec<usize> {
        let width = 2 * usize::from(self.columns);
        if len <= width {
            return (0..len).collect();
        }
        let mut indices = vec![0];
        let mut first = 1;
        let ends =
            (dots..width).step_by(dots).map(|dot| until(self.time(dot as u64).back(SimDuration::ms(1))).min(len));
        for end in ends.chain([len]) {
            indices.extend(first.max(end.saturating_sub(SAMPLES_PER_POSITION))..end);
            first = first.max(end);
        }
        indices
    }

    /// The columns and the duration of each fold.
    pub fn folds(&self) -> impl Iterator<Item = (Range<u16>, SimDuration)> {
        let column = |dot: u64| u16::try_from(dot / 2).unwrap_or(u16::MAX);
        let folded = self.pieces.iter().filter(|piece| piece.folded);
        folded.map(move |piece| (column(piece.first_dot)..column(piece.end_dot), piece.until - piece.from))
    }

    /// Round times to label, with their columns.
    pub fn marks(&self) -> Vec<(u16, Time)> {
        let step = self.scale.step.as_ms().max(1);
        let mut marks: Vec<(u16, Time)> = Vec::new();
        for piece in self.pieces.iter().filter(|piece| !piece.folded) {
            let rounds = piece.from.as_ms().div_ceil(step)..=piece.until.as_ms() / step;
            for at in rounds.take(usize::from(self.columns)).map(|round| Time::from_ms(round * step)) {
                let column = self.column(at);
                let apart = |last: &(u16, Time)| u64::from(column - last.0) >= apart_min(self.scale.step, piece.until);
                if marks.last().is_none_or(apart) {
                    marks.push((column, at));
                }
            }
        }
        marks
    }
}

impl Scale {
    /// The scale with the shortest round step whose labels fit.
    fn fitting(open: SimDuration, columns: u64) -> Self {
        let columns_of = |step: u64| (columns * step).checked_div(open.as_ms()).unwrap_or(columns);
        let shortest = if open >= SimDuration::secs(3) { 1_000 } else { 0 };
        let mut steps = ROUND
            .into_iter()
            .filter(|step| *step >= shortest)
            .map(|step| Self { step: SimDuration::ms(step), columns: columns_of(step) });
        let fitting = steps.find(|scale| scale.columns >= apart_min(scale.step, Time::ZERO + open));
        // If two labels do not fit, use the full width for one step.
        fitting.unwrap_or(Self { step: open, columns })
    }

    fn dots(self, time: SimDuration) -> u64 {
        (time.as_ms() * self.columns * 2).checked_div(self.step.as_ms()).unwrap_or(0)
    }

    fn time(self, dots: u64) -> SimDuration {
        SimDuration::ms((dots * self.step.as_ms()).checked_div(self.columns * 2).unwrap_or(0))
    }
}

/// The minimum distance between labels: a tick, a time and a gap.
const fn apart_min(step: SimDuration, until: Time) -> u64 {
    let clock = if until.as_ms() < 3_600_000 { 8 } else { 10 };
    if step.as_ms() < 1_000 { clock + 4 } else { clock }
}

fn length_ms((from, until): &(Time, Time)) -> u64 {
    (*until - *from).as_ms()
}

/// Counts the gaps to fold: the longest ones, until a typical message is wide enough or folding no longer helps.
fn count_folds(longest_first: &[(Time, Time)], end: Time, columns: u64, typical_ms: u64) -> usize {
    let mut unfolded = end.as_ms();
    let mut room = columns;
    for (folds, length) in longest_first.iter().map(length_ms).enumerate() {
        let is_legible = typical_ms * room >= MESSAGE_COLUMNS * unfolded;
        let saves_room = length * room > (FOLD_COLUMNS + 2) * unfolded;
        if is_legible || !saves_room || length < FOLD_RATIO * typical_ms || room <= 3 * FOLD_COLUMNS {
            return folds;
        }
        unfolded -= length;
        room -= FOLD_COLUMNS;
    }
    longest_first.len()
}

/// Lays out the folds and the segments between them.
fn lay_out(folded: &[(Time, Time)], end: Time, scale: Scale, fold_columns: u64) -> Vec<Piece> {
    let mut pieces: Vec<Piece> = Vec::new();
    let mut passed = SimDuration::ZERO;
    let mut folds = 0;
    let ends = folded.iter().flat_map(|gap| [(gap.0, false), (gap.1, true)]).chain([(end, false)]);
    for (until, folded) in ends {
        let (from, first_dot) = pieces.last().map_or((Time::ZERO, 0), |last| (last.until, last.end_dot));
        if from < until {
            let length = until - from;
            folds += u64::from(folded);
            passed = passed + if folded { SimDuration::ZERO } else { length };
            let end_dot = scale.dots(passed) + folds * fold_columns * 2;
            let scale = if folded { Scale { step: length, columns: fold_columns } } else { scale };
            pieces.push(Piece { from, until, first_dot, end_dot, scale, folded });
        }
    }
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;

    fn axis(secs: &[u64], columns: u16) -> Axis {
        Axis::new(&IdlePeriods::between(secs.iter().map(|s| Time::from_ms(s * 1_000))), columns)
    }

    #[test]
    fn an_idle_hour_is_folded_and_time_outside_stays_even() {
        let axis = axis(&[0, 2, 4, 3_600, 3_602], 60);
        let folds: Vec<_> = axis.folds().collect();
        assert_eq!(folds.len(), 1);
        assert_eq!(folds[0].1, SimDuration::secs(3_596));
        let dot = |s: u64| axis.dot(Time::from_ms(s * 1_000));
        assert!((dot(2) - dot(0)).abs_diff(dot(3_602) - dot(3_600)) <= 1);
    }

    #[test]
    fn a_position_and_its_time_agree_at_any_width() {
        for columns in [0, 1, 2, 7, 20, 52, 192] {
            let axis = axis(&[0, 2, 4, 60, 3_600, 3_602, 90_000], columns);
            let mut last = 0;
            for s in (0..90_000).step_by(97) {
                let dot = axis.dot(Time::from_ms(s * 1_000));
                assert!(dot >= last && dot < u64::from(columns.max(1)) * 2, "{columns} {s}");
                assert!(axis.dot(axis.time(dot)) <= dot, "{columns} {s}");
                last = dot;
            }
        }
    }

    #[test]
    fn labels_are_evenly_spaced_at_any_width() {
        for columns in 24..200 {
            for end in [3, 10, 33, 39, 92, 601, 7_300] {
                let axis = axis(&(0..=end).collect::<Vec<_>>(), columns);
                let marks: Vec<u16> = axis.marks().iter().map(|(column, _)| *column).collect();
                let gaps: std::collections::BTreeSet<u16> = marks.windows(2).map(|pair| pair[1] - pair[0]).collect();
                assert!(marks.len() > 1 && gaps.len() == 1, "{columns} {end} {marks:?}");
            }
        }
    }
}
