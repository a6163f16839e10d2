//! The scale of a horizontal time axis, such as 8 columns for every 10 s.
//!
//! A *unit* is a thousandth of a column, so at that scale 5 s are 4,000 units wide. A *round step* is a
//! duration such as 1 s or 10 s, whose multiples make good labels.

use retryscope_core::model::{SimDuration, Time};

use crate::runs::clock::ROUND as ROUND_STEPS_MS;

/// The units of width in one column. They are small enough for rounding errors to stay invisible.
pub(super) const UNITS_PER_COLUMN: u64 = 1_000;

/// A duration, and the number of columns that it takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Scale {
    pub(super) step: SimDuration,
    pub(super) columns: u64,
}

impl Scale {
    /// A scale that fits the duration `whole` into `columns`. Its step is the shortest round step that is wide enough
    /// for a label. A step takes a whole number of columns, so the labels are evenly spaced.
    pub(super) fn fitting(whole: SimDuration, columns: u64) -> Self {
        let columns_of = |step: SimDuration| (columns * step.as_ms()).checked_div(whole.as_ms()).unwrap_or(columns);
        let mut scales = round_steps(whole).map(|step| Self { step, columns: columns_of(step) });
        let fitting = scales.find(|scale| scale.columns >= label_columns(scale.step, Time::ZERO + whole));
        // If no round step is wide enough, use the full width for one step.
        fitting.unwrap_or(Self { step: whole, columns })
    }

    /// The time between labels: the shortest round step whose labels fit on an axis that ends at `end`.
    ///
    /// This is for a scale that does not come from [`Self::fitting`], and so can have any `step`, such as 7 s.
    pub(super) fn label_step(self, end: Time) -> SimDuration {
        let whole = end.since(Time::ZERO);
        round_steps(whole)
            .find(|step| self.units_of(*step) >= label_columns(*step, end) * UNITS_PER_COLUMN)
            .unwrap_or(whole)
    }

    pub(super) fn units_of(self, duration: SimDuration) -> u64 {
        mul_div(self.columns * UNITS_PER_COLUMN, duration.as_ms(), self.step.as_ms())
    }

    pub(super) fn duration_of(self, units: u64) -> SimDuration {
        SimDuration::ms(mul_div(self.step.as_ms(), units, self.columns * UNITS_PER_COLUMN))
    }
}

/// `amount × part / whole`, without overflow in between. 0 if `whole` is 0.
pub(super) fn mul_div(amount: u64, part: u64, whole: u64) -> u64 {
    let result = (u128::from(amount) * u128::from(part)).checked_div(whole.into()).unwrap_or(0);
    u64::try_from(result).unwrap_or(u64::MAX)
}

/// The round steps, shortest first. Only a run of under 3 s is labelled in fractions of a second.
fn round_steps(whole: SimDuration) -> impl Iterator<Item = SimDuration> {
    let shortest_ms = if whole >= SimDuration::secs(3) { 1_000 } else { 0 };
    ROUND_STEPS_MS.into_iter().filter(move |step| *step >= shortest_ms).map(SimDuration::ms)
}

/// The room that each label needs: a tick, a time and a gap.
pub(super) const fn label_columns(step: SimDuration, until: Time) -> u64 {
    const HOUR_MS: u64 = 3_600_000;
    const BASE_COLUMNS: u64 = 8;
    let hour_columns = if until.as_ms() >= HOUR_MS { 2 } else { 0 };
    let fraction_columns = if step.as_ms() < 1_000 { 4 } else { 0 };
    BASE_COLUMNS + hour_columns + fraction_columns
}
