//! The scale of the time axis: how wide a duration is outside the folds, the long gaps that are drawn compressed.

use retryscope_core::model::{SimDuration, Time};

use crate::runs::clock::ROUND;

/// The units of width in one column. They are small enough for rounding errors to stay invisible.
pub(super) const COLUMN: u64 = 1_000;

/// A duration and its width in whole columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Scale {
    pub(super) step: SimDuration,
    pub(super) columns: u64,
}

impl Scale {
    /// A scale that fits `whole` into `columns`. Its step is the shortest round one whose labels fit, so that they are
    /// evenly spaced.
    pub(super) fn fitting(whole: SimDuration, columns: u64) -> Self {
        let columns_of = |step: SimDuration| (columns * step.as_ms()).checked_div(whole.as_ms()).unwrap_or(columns);
        let mut scales = round_steps(whole).map(|step| Self { step, columns: columns_of(step) });
        let fitting = scales.find(|scale| scale.columns >= label_distance(scale.step, Time::ZERO + whole));
        // If two labels do not fit, use the full width for one step.
        fitting.unwrap_or(Self { step: whole, columns })
    }

    /// The shortest round step whose labels fit at this scale, on an axis that ends at `end`.
    pub(super) fn label_step(self, end: Time) -> SimDuration {
        let whole = end.since(Time::ZERO);
        round_steps(whole).find(|step| self.width(*step) >= label_distance(*step, end) * COLUMN).unwrap_or(whole)
    }

    /// In units of [`COLUMN`].
    pub(super) fn width(self, duration: SimDuration) -> u64 {
        share(self.columns * COLUMN, duration.as_ms(), self.step.as_ms())
    }

    pub(super) fn duration(self, width: u64) -> SimDuration {
        SimDuration::ms(share(self.step.as_ms(), width, self.columns * COLUMN))
    }
}

/// `amount × part / whole`, without overflow in between. 0 if `whole` is 0.
pub(super) fn share(amount: u64, part: u64, whole: u64) -> u64 {
    let share = (u128::from(amount) * u128::from(part)).checked_div(whole.into()).unwrap_or(0);
    u64::try_from(share).unwrap_or(u64::MAX)
}

/// Only a very short run is labelled in fractions of a second.
fn round_steps(whole: SimDuration) -> impl Iterator<Item = SimDuration> {
    let shortest = if whole >= SimDuration::secs(3) { 1_000 } else { 0 };
    ROUND.into_iter().filter(move |step| *step >= shortest).map(SimDuration::ms)
}

/// The minimum distance between labels, in columns: a tick, a time and a gap.
pub(super) const fn label_distance(step: SimDuration, until: Time) -> u64 {
    let clock = if until.as_ms() < 3_600_000 { 8 } else { 10 };
    if step.as_ms() < 1_000 { clock + 4 } else { clock }
}
