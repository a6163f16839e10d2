//! Monte Carlo estimates of outcome probabilities, for spaces too large to enumerate.

use std::sync::atomic::{AtomicBool, Ordering};

use rayon::prelude::*;

use super::chances::{Chances, Lateness};
use super::explore::{Counts, calls_at_most};
use super::walk::Target;
use crate::model::draw::{self, Stream};
use crate::model::fault::{FaultPlan, MessageDelivery};
use crate::model::spec::RunSpec;
use crate::model::{Participants, SimDuration};
use crate::sim::Simulator;
use crate::trace::{OutcomeKind, Report};

/// Totals over sampled runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sample {
    /// Runs per outcome.
    pub counts: Counts,
    /// Runs skipped for too many events.
    pub too_long: u64,
    /// The time until the first agent's report, summed over all runs, in milliseconds.
    pub reported_after_ms: u64,
    /// Runs in which the first agent asked a person.
    pub escalations: u64,
}

/// A probability with its lower and upper bounds, each 0 to 1.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Interval {
    /// The point estimate.
    pub share: f64,
    /// The lower bound.
    pub low: f64,
    /// The upper bound.
    pub high: f64,
}

/// The standard normal quantile for a two-sided 99 % confidence interval.
pub const Z_99: f64 = 2.575_829_303_548_901;

/// The Wilson (1927) score interval for `hits` out of `runs`; 0 to 1 if there are no runs.
#[expect(clippy::cast_precision_loss, reason = "runs are far below 2^53")]
pub fn wilson(hits: u64, runs: u64, z: f64) -> Interval {
    if runs == 0 {
        return Interval { share: 0.0, low: 0.0, high: 1.0 };
    }
    let share = hits as f64 / runs as f64;
    let n = runs as f64;
    let centre = share + z * z / (2.0 * n);
    let half_width = z * libm::sqrt(share * (1.0 - share) / n + z * z / (4.0 * n * n));
    let scale = 1.0 + z * z / n;
    Interval { share, low: ((centre - half_width) / scale).max(0.0), high: ((centre + half_width) / scale).min(1.0) }
}

impl Sample {
    /// The share of an outcome, with 99 % confidence.
    pub fn of(&self, kind: OutcomeKind) -> Interval {
        wilson(self.counts.of(kind), self.counts.all(), Z_99)
    }

    fn merged(mut self, other: Self) -> Self {
        self.counts.merge(&other.counts);
        self.too_long += other.too_long;
        self.reported_after_ms += other.reported_after_ms;
        self.escalations += other.escalations;
        self
    }
}

/// Runs per chunk of work, independent of the number of threads.
const CHUNK_RUNS: u64 = 4_096;

pub(super) fn sample_spec(spec: &RunSpec, chances: &Chances, runs: u64, seed: u32, stop: &AtomicBool) -> Sample {
    // Let each run last until even the slowest message can arrive.
    let spec = spec.with_horizon_for(chances.longest_delay());
    let participants = spec.participants();
    (0..runs.div_ceil(CHUNK_RUNS))
        .into_par_iter()
        .map_init(Simulator::default, |simulator, chunk| {
            if stop.load(Ordering::Relaxed) {
                return Sample::default();
            }
            let run_numbers = chunk * CHUNK_RUNS..runs.min((chunk + 1) * CHUNK_RUNS);
            count_runs(simulator, &participants, chances, run_numbers, seed)
        })
        .reduce(Sample::default, Sample::merged)
}

fn count_runs(
    simulator: &mut Simulator,
    participants: &Participants<'_>,
    chances: &Chances,
    runs: std::ops::Range<u64>,
    seed: u32,
) -> Sample {
    let max_faulty_calls = calls_at_most(participants).min(chances.calls);
    let mut sample = Sample::default();
    let mut plan = FaultPlan::default();
    for run in runs {
        // The run's number determines its faults. The upper half of `plan_seed` then seeds its random delays.
        let plan_seed = draw::bits(u64::from(seed), Stream::Sample, run);
        draw_plan(&mut plan, chances, max_faulty_calls, plan_seed);
        let simulator_seed = u32::try_from(plan_seed >> 32).unwrap_or_default();

        let Ok(tally) = simulator.count_under(participants, &plan, simulator_seed) else {
            sample.too_long += 1;
            continue;
        };
        let worst_outcome = tally.worst(participants);
        sample.counts.add(worst_outcome);
        if let Some((at, report)) = tally.report() {
            sample.reported_after_ms += at.as_ms();
            if report == Report::UnknownEscalate {
                sample.escalations += 1;
            }
        }
    }
    sample
}

/// Replaces the faults of `plan` with random ones for the first `max_faulty_calls` calls and lookups.
fn draw_plan(plan: &mut FaultPlan, chances: &Chances, max_faulty_calls: u32, seed: u64) {
    plan.calls.clear();
    plan.lookups.clear();
    for number in 1..=max_faulty_calls {
        for (target, stream) in
            [(Target::Call(number), Stream::CallFault), (Target::Lookup(number), Stream::LookupFault)]
        {
            // A random number from 0 to 1 picks the fault, if any. Picking also yields a roll for the delay.
            let random_bits = draw::bits(seed, stream, u64::from(number));
            let roll = draw::share(random_bits);
            let weighted_faults = chances.likely(target.is_lookup());
            let Some((kind, delay_roll)) = pick_weighted(weighted_faults, roll) else { continue };
            // Only a fault that makes a message late uses this.
            let late_delivery = match &chances.lateness {
                Lateness::Listed(delays) => {
                    // Rounding can leave the total weight just below the roll. The last delay is then used.
                    let picked = pick_weighted(delays.iter().copied(), delay_roll).map(|(delay, _next_roll)| delay);
                    let last = delays.last().map_or(SimDuration::ZERO, |(delay, _weight)| *delay);
                    MessageDelivery::Delayed(picked.unwrap_or(last))
                }
                // The simulator draws the delay.
                Lateness::Tail { from, to } => MessageDelivery::Drawn { from: *from, to: *to },
            };
            let gap_between_copies = chances.copies_apart;
            target.set_fault_with_delivery(plan, kind, late_delivery, gap_between_copies);
        }
    }
}

/// Picks an item using `roll`, which is uniform in 0 to 1. `None` if `roll` exceeds the total weight.
///
/// Also returns the roll's position within that item's weight, which serves as a second roll. With the weights 0.2 and
/// 0.4, a roll of 0.3 picks the second item at position 0.25.
fn pick_weighted<T>(items: impl IntoIterator<Item = (T, f64)>, mut roll: f64) -> Option<(T, f64)> {
    for (item, weight) in items {
        if roll < weight {
            return Some((item, roll / weight));
        }
        roll -= weight;
    }
    None
}
