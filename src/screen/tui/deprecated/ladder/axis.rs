//! The time axis. It is to scale, except for long gaps between events, which are folded.
//!
//! A *fold* is such a gap, drawn narrower than the scale would make it, so that a wait of an hour leaves room for
//! messages that take a second. Its `saved` is the width that it gives up, by which everything after it moves left.

use std::ops::Range;

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{IdlePeriods, Trace};

use super::folds::{self, Fold, MESSAGE_COLUMNS};
use super::intervals::Intervals;
pub use super::intervals::WHOLE_MIN;
use super::scale::{COLUMN, Scale, label_distance, share};

/// Maps times to horizontal positions. A dot is half a column.
///
/// Up to one column of rounding, a longer message, attempt, lookup, wait or gap is never narrower than a shorter one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Axis {
    scale: Scale,
    /// In time order.
    folds: Vec<Fold>,
    /// The distance between labelled times.
    label_step: SimDuration,
    end: Time,
    pub columns: u16,
}

const DOT: u64 = COLUMN / 2;
/// The room after the last event: at least for a marker, and ideally for the reported status.
const TAIL_MIN: u64 = 3;
const TAIL_MAX: u64 = 12;
/// How many items per position a sample keeps.
const SAMPLES_PER_POSITION: usize = 4;

impl Axis {
    /// An axis of the given width for a run of which only the idle periods are known. It has at most one fold.
    pub fn new(idle: &IdlePeriods, columns: u16) -> Self {
        Self::at_least(idle, SimDuration::ZERO, columns)
    }

    /// Like [`Self::new`], covering at least the duration `least`.
    pub fn at_least(idle: &IdlePeriods, least: SimDuration, columns: u16) -> Self {
        Self::of(&Intervals::of_idle_periods(idle, end(idle, least)), columns)
    }

    /// An axis for runs that share a clock, covering at least the duration `least`. `idle` must describe the same runs.
    pub fn of_runs(runs: &[&Trace], idle: &IdlePeriods, least: SimDuration, columns: u16) -> Self {
        Self::of(&Intervals::of_runs(runs, idle, end(idle, least)), columns)
    }

    fn of(intervals: &Intervals, columns: u16) -> Self {
        let end = intervals.end;
        let whole = end.since(Time::ZERO);
        let all = u64::from(columns);
        let tail = if intervals.ends_with_report { (all / 5).clamp(TAIL_MIN, TAIL_MAX) } else { TAIL_MIN };
        if let Some((scale, folds)) = folds::fit(intervals, all.saturating_sub(tail)) {
            return Self { scale, folds, label_step: scale.label_step(end), end, columns };
        }
        let spare = all.saturating_sub(whole.as_ms() * MESSAGE_COLUMNS / intervals.typical.as_ms());
        let scale = Scale::fitting(whole, all.saturating_sub(spare.clamp(tail, TAIL_MAX)));
        Self { scale, folds: Vec::new(), label_step: scale.step, end, columns }
    }

    /// The distance of an instant from the start of the run, in units of [`COLUMN`].
    fn offset(&self, at: Time) -> u64 {
        let at = at.min(self.end);
        let full_scale = |at: Time| self.scale.width(at.since(Time::ZERO));
        let mut saved = 0;
        for fold in self.folds.iter().take_while(|fold| fold.gap.from < at) {
            if at < fold.gap.until {
                let inside = share(fold.width, at.since(fold.gap.from).as_ms(), fold.gap.duration().as_ms());
                return full_scale(fold.gap.from) - saved + inside;
            }
            saved += fold.saved;
        }
        full_scale(at) - saved
    }

    pub fn dot(&self, at: Time) -> u64 {
        let last = (2 * u64::from(self.columns)).saturating_sub(1);
        (self.offset(at) / DOT).min(last)
    }

    pub fn column(&self, at: Time) -> u16 {
        u16::try_from(self.dot(at) / 2).unwrap_or(u16::MAX)
    }

    /// The earliest time at a dot.
    pub fn time(&self, dot: u64) -> Time {
        let offset = dot.min(2 * u64::from(self.columns)) * DOT;
        let mut saved = 0;
        for fold in &self.folds {
            let start = self.scale.width(fold.gap.from.since(Time::ZERO)) - saved;
            let Some(inside) = offset.checked_sub(start) else { break };
            if inside < fold.width {
                return fold.gap.from + SimDuration::ms(share(fold.gap.duration().as_ms(), inside, fold.width));
            }
            saved += fold.saved;
        }
        (Time::ZERO + self.scale.duration(offset + saved)).min(self.end)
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
        self.folds.iter().map(|fold| (self.column(fold.gap.from)..self.column(fold.gap.until), fold.gap.duration()))
    }

    /// Round times to label, with their columns.
    pub fn marks(&self) -> Vec<(u16, Time)> {
        let step = self.label_step.as_ms().max(1);
        let starts = std::iter::once(Time::ZERO).chain(self.folds.iter().map(|fold| fold.gap.until));
        let ends = self.folds.iter().map(|fold| fold.gap.from).chain([self.end]);
        let mut marks: Vec<(u16, Time)> = Vec::new();
        for (from, until) in starts.zip(ends) {
            let rounds = from.as_ms().div_ceil(step)..=until.as_ms() / step;
            for at in rounds.take(usize::from(self.columns)).map(|round| Time::from_ms(round * step)) {
                let column = self.column(at);
                let is_apart =
                    |last: &(u16, Time)| u64::from(column - last.0) >= label_distance(self.label_step, until);
                if marks.last().is_none_or(is_apart) {
                    marks.push((column, at));
                }
            }
        }
        marks
    }
}

/// The end of an axis that covers a run and at least the duration `least`.
fn end(idle: &IdlePeriods, least: SimDuration) -> Time {
    match idle.last().max(Time::ZERO + least) {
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
