//! The probability and the mean of a random delay within a range of lengths.
//!
//! The [tree](super::tree) splits the delay of a late message or a pause into such ranges.
//!
//! For example, a pause lasts from 0 to 999 ms. The range from 0 to 249 ms then has the probability 0.25, and is
//! simulated once, at its mean of 124 ms.

use crate::model::fault::{Call, FaultPlan, Pause};
use crate::model::{SimDuration, Time};
use crate::search::bounds::FaultKind;
use crate::search::chances::Lateness;
use crate::search::instants::TimeRange;
use crate::search::walk::Target;
use crate::sim::JitteredPause;

/// A random delay, narrowed to a range.
#[derive(Clone, Copy)]
pub(super) struct RandomDelay {
    pub(super) source: DelaySource,
    /// The shortest and the longest length. They are stored as times since zero, because `TimeRange` holds times.
    pub(super) range: TimeRange,
}

#[derive(Clone, Copy)]
pub(super) enum DelaySource {
    /// A message of this call or lookup is late. The length is log-uniform, between the limits in [`Lateness::Tail`].
    LateMessage(Target, FaultKind),
    /// The first pause of the run, whose length is uniform. To keep the search small, later pauses are not split into
    /// ranges: the simulator draws one length for each.
    FirstPause { pause: JitteredPause },
}

impl DelaySource {
    pub(super) fn set_length(self, plan: &mut FaultPlan, length: SimDuration) {
        match self {
            Self::LateMessage(target, kind) => target.set_fault(plan, kind, length),
            Self::FirstPause { .. } => {
                // Pauses are numbered from 1 like calls, and use the same number type.
                let pause_number = Call::new(1);
                plan.pauses = vec![Pause { pause: pause_number, lasts: length }];
            }
        }
    }
}

impl RandomDelay {
    pub(super) fn new(source: DelaySource, shortest: SimDuration, longest: SimDuration) -> Self {
        Self { source, range: TimeRange { first: Time::ZERO + shortest, last: Time::ZERO + longest } }
    }

    /// The probability that the delay is in its range.
    #[expect(clippy::cast_precision_loss, reason = "durations are below 2^53 ms")]
    pub(super) fn probability(self, lateness: &Lateness) -> f64 {
        let TimeRange { first, last } = self.range;
        match (self.source, lateness) {
            (DelaySource::FirstPause { pause }, _) => {
                let lengths_in_range = last.as_ms() - first.as_ms() + 1;
                let possible_lengths = pause.longest.as_ms() - pause.shortest.as_ms() + 1;
                lengths_in_range as f64 / possible_lengths as f64
            }
            (DelaySource::LateMessage(..), Lateness::Tail { from, to }) => {
                // Delays are rounded down, so `last` includes everything below `last` + 1.
                let up_to_last = log_uniform_cdf(*from, *to, last.as_ms() + 1);
                (up_to_last - log_uniform_cdf(*from, *to, first.as_ms())).max(0.0)
            }
            // A delay from a fixed list is simulated at each value, and so never becomes a `RandomDelay`.
            (DelaySource::LateMessage(..), Lateness::Listed(_)) => 1.0,
        }
    }

    /// Sets the delay in `plan` to the mean of its range. Any length in the range would give the same outcome, but the
    /// mean also keeps the average time until the agent's report correct.
    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "durations are below 2^53 ms, and the mean lies between them"
    )]
    pub(super) fn write_mean_into(self, plan: &mut FaultPlan) {
        let first = self.range.first.as_ms();
        let last = self.range.last.as_ms();
        let mean = match self.source {
            DelaySource::FirstPause { .. } => first.midpoint(last),
            // The mean of a log-uniform distribution is (end - first) / ln(end / first).
            DelaySource::LateMessage(..) => {
                let end = last + 1;
                ((end - first) as f64 / libm::log(end as f64 / first as f64)) as u64
            }
        };
        self.source.set_length(plan, SimDuration::ms(mean.clamp(first, last)));
    }
}

/// P(delay < `limit_ms`) for a delay that is log-uniform between `from` and `to`.
#[expect(clippy::cast_precision_loss, reason = "durations are below 2^53 ms")]
fn log_uniform_cdf(from: SimDuration, to: SimDuration, limit_ms: u64) -> f64 {
    let low = from.as_ms().max(1);
    let high = to.as_ms();
    if limit_ms <= low {
        0.0
    } else if limit_ms >= high {
        1.0
    } else {
        libm::log(limit_ms as f64 / low as f64) / libm::log(high as f64 / low as f64)
    }
}
