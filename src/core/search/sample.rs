//! The share of each outcome in sampled runs, where the space is too large to be enumerated. Always said to be sampling.

use std::sync::atomic::{AtomicBool, Ordering};

use rayon::prelude::*;

use super::chances::{Chances, Lateness};
use super::explore::{Counts, calls_at_most};
use super::walk::{Place, put};
use crate::model::draw::{self, Stream};
use crate::model::fault::{FaultPlan, MessageDelivery};
use crate::model::{Participants, Scenario, Span};
use crate::sim::Simulator;
use crate::trace::{Kind, Report};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sample {
    pub counts: Counts,
    /// How many runs were left out, since they had too many events.
    pub too_long: u64,
    /// The times until the first agent's report, in milliseconds, together.
    pub reported_after_ms: u64,
    /// How many runs the first agent ended by escalating.
    pub escalations: u64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Interval {
    pub share: f64,
    pub low: f64,
    pub high: f64,
}

pub const Z_99: f64 = 2.575_829_303_548_901;

/// The score interval of Wilson (1927) for `hits` of `runs`; from 0 to 1 where there are no runs.
#[expect(clippy::cast_precision_loss, reason = "runs are far below 2^53")]
pub fn wilson(hits: u64, runs: u64, z: f64) -> Interval {
    if runs == 0 {
        return Interval { share: 0.0, low: 0.0, high: 1.0 };
    }
    let share = hits as f64 / runs as f64;
    let n = runs as f64;
    let centre = share + z * z / (2.0 * n);
    let half = z * libm::sqrt(share * (1.0 - share) / n + z * z / (4.0 * n * n));
    let scale = 1.0 + z * z / n;
    Interval { share, low: ((centre - half) / scale).max(0.0), high: ((centre + half) / scale).min(1.0) }
}

impl Sample {
    /// The share of an outcome, with 99 % confidence.
    pub fn of(&self, kind: Kind) -> Interval {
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

/// How many runs one piece of the work has. It does not depend on the threads, nor does anything else.
const PIECE: u64 = 4_096;

/// Runs a scenario `runs` times, each with what strikes its calls and lookups drawn from the chances by `seed` and the
/// number of the run. The same seed gives the same sample, on any number of threads. A raised flag ends it early, at the
/// end of a piece; the sample then has fewer runs, and which depends on the moment.
pub fn sample(scenario: &Scenario, chances: &Chances, runs: u64, seed: u32, stop: &AtomicBool) -> Sample {
    let scenario = scenario.reaching(chances.lateness.longest());
    let prepared = Participants::new(&scenario);
    let piece = |simulator: &mut Simulator, piece: u64| {
        if stop.load(Ordering::Relaxed) {
            return Sample::default();
        }
        count_runs(simulator, &prepared, chances, piece * PIECE..runs.min((piece + 1) * PIECE), seed)
    };
    let pieces = (0..runs.div_ceil(PIECE)).into_par_iter().map_init(Simulator::default, piece);
    pieces.reduce(Sample::default, Sample::merged)
}

fn count_runs(
    simulator: &mut Simulator,
    prepared: &Participants<'_>,
    chances: &Chances,
    runs: std::ops::Range<u64>,
    seed: u32,
) -> Sample {
    let calls = calls_at_most(prepared.scenario).min(chances.calls);
    let mut sample = Sample::default();
    let mut plan = FaultPlan::default();
    for run in runs {
        let drawn = draw::bits(u64::from(seed), Stream::Sample, run);
        draw_plan(&mut plan, chances, calls, drawn);
        let seed = u32::try_from(drawn >> 32).unwrap_or_default();
        let Ok(tally) = simulator.count_under(prepared, &plan, seed) else {
            sample.too_long += 1;
            continue;
        };
        sample.counts.add(tally.worst(prepared));
        if let Some((at, report)) = tally.report() {
            sample.reported_after_ms += at.as_ms();
            sample.escalations += u64::from(report == Report::UnknownEscalate);
        }
    }
    sample
}

fn draw_plan(plan: &mut FaultPlan, chances: &Chances, calls: u32, seed: u64) {
    plan.calls.clear();
    plan.lookups.clear();
    for number in 1..=calls {
        for (of_lookup, stream) in [(false, Stream::CallFault), (true, Stream::LookupFault)] {
            let share = draw::share(draw::bits(seed, stream, u64::from(number)));
            let Some((kind, rest)) = pick(chances.likely(of_lookup), share) else { continue };
            let late = match &chances.lateness {
                Lateness::Listed(delays) => {
                    let delay = pick(delays.iter().copied(), rest).or(delays.last().copied());
                    MessageDelivery::Delayed(delay.map_or(Span::ZERO, |(delay, _)| delay))
                }
                // The simulator draws it.
                Lateness::Tail { from, to } => MessageDelivery::Drawn { from: *from, to: *to },
            };
            put(plan, Place { of_lookup, number }, kind, late, chances.copies_apart);
        }
    }
}

/// Which of several, each with its probability, a share of all stands for, and which share of its own it is; none where it
/// is beyond them.
fn pick<T>(several: impl IntoIterator<Item = (T, f64)>, mut share: f64) -> Option<(T, f64)> {
    for (one, probability) in several {
        if share < probability {
            return Some((one, share / probability));
        }
        share -= probability;
    }
    None
}
