//! A horizontal time axis. It is to scale, except for long gaps between events, which are folded.
//!
//! A *fold* is such a gap, drawn narrower than the scale would make it. With events at 0, 2, 4, 3,600 and 3,602 s:
//!
//! ```text
//! 0       2       4             3600    3602
//! |-------|-------|/   fold    /|-------|  tail
//! ```
//!
//! The *tail* is the space after the last event. Positions are in terminal columns or in Braille *dots*, two to a
//! column.

use std::ops::Range;

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{IdlePeriods, Trace};

use super::folds::{self, Fold, MESSAGE_COLUMNS};
use super::intervals::Intervals;
pub use super::intervals::WHOLE_MIN;
use super::scale::{Scale, UNITS_PER_COLUMN, label_columns, mul_div};

/// How many items [`Axis::thinned`] keeps in each bucket.
const ITEMS_PER_BUCKET: usize = 4;

/// Maps times to horizontal positions. A dot is half a column.
///
/// A longer period, such as an attempt or a wait, is never drawn narrower than a shorter one, apart from one column of
/// rounding. For example, a folded hour is at least as wide as a wait of 30 s.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Axis {
    /// The scale outside the folds: a duration, called its `step`, and its width. An example is 7 s in 12 columns.
    scale: Scale,
    /// In time order.
    folds: Vec<Fold>,
    /// The time from one label to the next, normally a round duration such as 10 s.
    label_step: SimDuration,
    end: Time,
    pub columns: u16,
}

const DOTS_PER_COLUMN: u64 = 2;
/// Scales and folds measure widths in much finer *units*, so that rounding errors stay invisible.
const UNITS_PER_DOT: u64 = UNITS_PER_COLUMN / DOTS_PER_COLUMN;
/// The columns of the tail: at least enough for a marker, and at most enough for the agent's reported status.
const TAIL_MIN: u64 = 3;
const TAIL_MAX: u64 = 12;

impl Axis {
    /// An axis of the given width with at most one fold. `idle` has the run's longest gaps between events.
    pub fn new(idle: &IdlePeriods, columns: u16) -> Self {
        Self::at_least(idle, SimDuration::ZERO, columns)
    }

    /// Like [`Self::new`], covering at least `min_duration`.
    pub fn at_least(idle: &IdlePeriods, min_duration: SimDuration, columns: u16) -> Self {
        Self::fitting(&Intervals::of_idle_periods(idle, axis_end(idle, min_duration)), columns)
    }

    /// An axis for runs that share a clock, covering at least `min_duration`. `idle` must describe the same runs.
    pub fn of_runs(runs: &[&Trace], idle: &IdlePeriods, min_duration: SimDuration, columns: u16) -> Self {
        Self::fitting(&Intervals::of_runs(runs, idle, axis_end(idle, min_duration)), columns)
    }

    fn fitting(intervals: &Intervals, columns: u16) -> Self {
        // If the run ends with the agent's report, the tail gets a fifth of the axis to show the status.
        let tail_columns =
            if intervals.ends_with_report { (u64::from(columns) / 5).clamp(TAIL_MIN, TAIL_MAX) } else { TAIL_MIN };
        Self::folded(intervals, columns, tail_columns)
            .unwrap_or_else(|| Self::unfolded(intervals, columns, tail_columns))
    }

    /// An axis with folds.
    ///
    /// `None` if the run has no long gap, if folding would gain too little, or if even the folded run does not fit.
    fn folded(intervals: &Intervals, columns: u16, tail_columns: u64) -> Option<Self> {
        let end = intervals.end;
        let (scale, folds) = folds::fit(intervals, u64::from(columns).saturating_sub(tail_columns))?;
        // `scale.step` may be an odd duration such as 7 s, so choose a round one for the labels.
        Some(Self { scale, folds, label_step: scale.label_step(end), end, columns })
    }

    fn unfolded(intervals: &Intervals, columns: u16, tail_columns_min: u64) -> Self {
        let end = intervals.end;
        let duration = end.since(Time::ZERO);
        let total_columns = u64::from(columns);

        // The tail gets the columns that the run does not need. The run needs `MESSAGE_COLUMNS` for each typical gap
        // between events, so that a message has room for its label.
        let needed_columns = duration.as_ms() * MESSAGE_COLUMNS / intervals.typical_gap.as_ms();
        let tail_columns = total_columns.saturating_sub(needed_columns).clamp(tail_columns_min, TAIL_MAX);

        // `Scale::fitting` picks a round step that has room for a label, so the labels use the same step.
        let scale = Scale::fitting(duration, total_columns.saturating_sub(tail_columns));
        Self { scale, folds: Vec::new(), label_step: scale.step, end, columns }
    }

    /// The position of a time, in units.
    ///
    /// Each fold moves the later times left by the width that it has `saved`. For example, a gap of 100 columns that is
    /// folded to 15 saves 85. The times within that gap are spread evenly over the 15 columns.
    fn units_from_start(&self, at: Time) -> u64 {
        let at = at.min(self.end);
        let full_scale = |at: Time| self.scale.units_of(at.since(Time::ZERO));
        let mut saved = 0;
        for fold in self.folds.iter().take_while(|fold| fold.gap.from < at) {
            if at < fold.gap.until {
                let units_into_fold = mul_div(fold.width, at.since(fold.gap.from).as_ms(), fold.gap.duration().as_ms());
                return full_scale(fold.gap.from) - saved + units_into_fold;
            }
            saved += fold.saved;
        }
        full_scale(at) - saved
    }

    pub fn dot(&self, at: Time) -> u64 {
        let last = (DOTS_PER_COLUMN * u64::from(self.columns)).saturating_sub(1);
        (self.units_from_start(at) / UNITS_PER_DOT).min(last)
    }

    pub fn column(&self, at: Time) -> u16 {
        u16::try_from(self.dot(at) / DOTS_PER_COLUMN).unwrap_or(u16::MAX)
    }

    /// The earliest time at a dot. This is the inverse of [`Self::dot`].
    pub fn time(&self, dot: u64) -> Time {
        let units_from_start = dot.min(DOTS_PER_COLUMN * u64::from(self.columns)) * UNITS_PER_DOT;
        let mut saved = 0;
        for fold in &self.folds {
            let start = self.scale.units_of(fold.gap.from.since(Time::ZERO)) - saved;
            if units_from_start < start {
                break;
            }
            let units_into_fold = units_from_start - start;
            if units_into_fold < fold.width {
                return fold.gap.from
                    + SimDuration::ms(mul_div(fold.gap.duration().as_ms(), units_into_fold, fold.width));
            }
            saved += fold.saved;
        }
        (Time::ZERO + self.scale.duration_of(units_from_start + saved)).min(self.end)
    }

    /// The columns and the duration of each fold.
    pub fn folds(&self) -> impl Iterator<Item = (Range<u16>, SimDuration)> {
        self.folds.iter().map(|fold| (self.column(fold.gap.from)..self.column(fold.gap.until), fold.gap.duration()))
    }

    /// The times to label, with their columns: the multiples of the label step that lie outside the folds. A time is
    /// skipped if its label would be too close to the previous label.
    pub fn marks(&self) -> Vec<(u16, Time)> {
        let step = self.label_step.as_ms().max(1);
        // With one fold from 4 s to 3,600 s, the unfolded parts run from 0 to 4 s, and from 3,600 s to the end.
        let unfolded_starts = std::iter::once(Time::ZERO).chain(self.folds.iter().map(|fold| fold.gap.until));
        let unfolded_ends = self.folds.iter().map(|fold| fold.gap.from).chain([self.end]);
        let mut marks: Vec<(u16, Time)> = Vec::new();
        for (from, until) in unfolded_starts.zip(unfolded_ends) {
            let multiples = from.as_ms().div_ceil(step)..=until.as_ms() / step;
            // Limit the work: there cannot be more labels than columns.
            for at in multiples.take(usize::from(self.columns)).map(|multiple| Time::from_ms(multiple * step)) {
                let column = self.column(at);
                let min_distance = label_columns(self.label_step, until);
                if marks.last().is_none_or(|(previous, _)| u64::from(column - previous) >= min_distance) {
                    marks.push((column, at));
                }
            }
        }
        marks
    }

    /// Picks which of `len` items in time order to draw, so that the cost depends on the width and not on the run.
    ///
    /// The axis is divided into buckets of `bucket_dots`. The result has the indices of the very first item and of the
    /// last few in each bucket. `count_until` must return the number of items up to and including a time.
    ///
    /// | Bucket | Its items | Drawn |
    /// |---|---|---|
    /// | First | 0 to 99 | 0, and 96 to 99 |
    /// | Second | 100 and 101 | Both |
    /// | Third | 102 to 499 | 496 to 499 |
    pub fn thinned(&self, len: usize, bucket_dots: usize, count_until: impl Fn(Time) -> usize) -> Vec<usize> {
        let total_dots = 2 * usize::from(self.columns);
        if len <= total_dots {
            return (0..len).collect();
        }

        // For each bucket, the index of the first item that comes after it.
        let end_indices = (bucket_dots..total_dots).step_by(bucket_dots).map(|boundary| {
            let last_instant = self.time(boundary as u64).back(SimDuration::ms(1));
            count_until(last_instant).min(len)
        });
        let mut indices = vec![0];
        let mut start_index = 1;
        for end_index in end_indices.chain([len]) {
            let first_kept = end_index.saturating_sub(ITEMS_PER_BUCKET).max(start_index);
            indices.extend(first_kept..end_index);
            start_index = start_index.max(end_index);
        }
        indices
    }
}

/// The end of an axis that covers a run and at least `min_duration`.
fn axis_end(idle: &IdlePeriods, min_duration: SimDuration) -> Time {
    match idle.last().max(Time::ZERO + min_duration) {
        // A run that takes no time still needs an axis of some length.
        Time::ZERO => Time::ZERO + WHOLE_MIN,
        end => end,
    }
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
