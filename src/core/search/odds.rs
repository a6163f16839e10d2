//! The user says how often each fault occurs. How likely is each outcome of their retry policy, such as a duplicate?
//!
//! The search builds a tree with one branch for each fault that a message can have, in sending order. Each leaf is a
//! run, weighted by the product of the probabilities above it. If 10 % of responses are lost, a naive retry gives:
//!
//! ```text
//! ├─ 0.9  response 1 arrives        one charge, with probability 0.9
//! └─ 0.1  response 1 is lost
//!    ├─ 0.9  response 2 arrives     two charges, with probability 0.09
//!    └─ 0.1  response 2 is lost     …
//! ```
//!
//! A late message or a backoff with jitter also has a *random delay*. The tree *splits* that delay: it gets a branch
//! for each range of lengths with its own order of events, such as before and after the timeout.
//!
//! Three approximations keep the tree small. [`Odds::error`] is the total weight of the leaves that they affect.
//!
//! - A branch that is less likely than the threshold `cut` is *pruned*: it becomes a leaf, with no further faults.
//! - If a second message is late, the first delay is split no further, and stays at the mean of its range.
//! - A backoff with jitter is split only if it is the run's first random delay. Any other gets one random length.

mod delay;
mod tree;

use std::sync::atomic::AtomicBool;

use self::tree::{Enumeration, enumerate_runs};
use super::chances::Chances;
use super::walk::Target;
use crate::model::spec::RunSpec;
use crate::model::{Participants, Scenario};
use crate::sim::TooManyEvents;
use crate::trace::{Event, OutcomeKind, Report, Tally};

/// Outcome probabilities and mean costs.
///
/// Callers always get `f64` values. Only the search uses another `T`, to add them up with less rounding.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Odds<T = f64> {
    /// The probability of each outcome, indexed like [`OutcomeKind::ALL`]. With several agents, the worst outcome
    /// counts.
    pub kinds: [T; OutcomeKind::ALL.len()],
    /// The probability of each verdict on the first agent's task, such as a duplicate, indexed by `verdict as usize`.
    pub verdicts: [T; 3],
    /// The absolute error bound of every probability here: the total weight of the approximated branches. Rounding
    /// adds less than 10⁻¹².
    pub error: T,
    /// The mean time until the first agent reports, in milliseconds.
    pub reported_after_ms: T,
    /// The mean number of calls.
    pub calls: T,
    /// The mean number of lookups.
    pub lookups: T,
    /// The probability that the first agent escalates.
    pub escalations: T,
    /// The number of runs enumerated.
    pub runs: u64,
    /// Total events in those runs, as a measure of work.
    pub events: u64,
}

impl Odds {
    /// The probability of an outcome, 0 to 1.
    pub const fn of(&self, kind: OutcomeKind) -> f64 {
        self.kinds[kind as usize]
    }
}

/// The default pruning threshold.
pub const USUAL_CUT: f64 = 1e-12;

/// Computes outcome probabilities, ignoring the scenario's own fault plan. Branches less likely than `cut` are
/// pruned and added to [`Odds::error`].
///
/// # Errors
///
/// A run exceeds the event limit.
pub fn odds(scenario: &Scenario, chances: &Chances, cut: f64) -> Result<Odds, TooManyEvents> {
    let never_stop = AtomicBool::new(false);
    match enumerate_runs(&RunSpec::from_scenario(scenario.clone()), chances, cut, &never_stop) {
        Enumeration::Complete(odds) => Ok(odds),
        Enumeration::Failed(error) => Err(error),
        Enumeration::Cancelled => unreachable!("nothing sets the flag"),
    }
}

pub(super) fn odds_within_work_limit(
    spec: &RunSpec,
    chances: &Chances,
    cut: f64,
    stop: &AtomicBool,
) -> Option<Result<Odds, TooManyEvents>> {
    // With a `cut` of 1e-7, the thresholds are 1e-4, 1e-6 and 1e-7.
    let mut step_cuts = ROUGH_CUTS.map(|rough| cut.max(rough)).to_vec();
    step_cuts.push(cut);
    step_cuts.dedup();

    let mut most_precise = None;
    for step_cut in step_cuts {
        match enumerate_runs(spec, chances, step_cut, stop) {
            Enumeration::Cancelled => break,
            Enumeration::Failed(error) => return Some(Err(error)),
            Enumeration::Complete(odds) => {
                most_precise = Some(odds);
                if odds.events > REFINABLE_EVENTS_MAX {
                    break;
                }
            }
        }
    }
    most_precise.map(Ok)
}

/// The pruning thresholds that are tried before the requested `cut`, so that an early end still has a result.
const ROUGH_CUTS: [f64; 4] = [1e-4, 1e-6, 1e-8, 1e-10];

/// If one threshold has needed more events than this, no lower one is tried, because it would cost about ten times
/// more. A typical run has 20 events.
const REFINABLE_EVENTS_MAX: u64 = 4_000_000;

impl Odds<CompensatedSum> {
    /// Adds a run, weighted by its probability.
    ///
    /// For example, a run with two calls and a duplicate has the weight 0.09. It adds 0.09 to the probability of that
    /// duplicate, and 0.18 to the mean number of calls.
    #[expect(clippy::cast_precision_loss, reason = "times are below 2^53 ms")]
    fn add_run(&mut self, events: &[Event], participants: &Participants<'_>, weight: f64) {
        let tally = Tally::of(events);
        self.runs += 1;
        self.events += events.len() as u64;
        self.kinds[tally.worst(participants) as usize].add(weight);
        self.verdicts[tally.verdict() as usize].add(weight);
        if let Some((at, report)) = tally.report() {
            self.reported_after_ms.add(weight * at.as_ms() as f64);
            if report == Report::UnknownEscalate {
                self.escalations.add(weight);
            }
        }
        let calls_and_lookups = || events.iter().filter_map(Target::sent_in);
        self.calls.add(weight * calls_and_lookups().filter(|sent| !sent.is_lookup()).count() as f64);
        self.lookups.add(weight * calls_and_lookups().filter(|sent| sent.is_lookup()).count() as f64);
    }

    fn totals(&self) -> Odds {
        Odds {
            kinds: self.kinds.map(CompensatedSum::value),
            verdicts: self.verdicts.map(CompensatedSum::value),
            error: self.error.value(),
            reported_after_ms: self.reported_after_ms.value(),
            calls: self.calls.value(),
            lookups: self.lookups.value(),
            escalations: self.escalations.value(),
            runs: self.runs,
            events: self.events,
        }
    }
}

/// A sum that keeps its rounding error, so that tiny weights are not lost (Neumaier 1974).
#[derive(Clone, Copy, Debug, Default)]
struct CompensatedSum {
    sum: f64,
    rounding_error: f64,
}

impl CompensatedSum {
    fn add(&mut self, term: f64) {
        let sum = self.sum + term;
        self.rounding_error +=
            if self.sum.abs() >= term.abs() { (self.sum - sum) + term } else { (term - sum) + self.sum };
        self.sum = sum;
    }

    fn value(self) -> f64 {
        self.sum + self.rounding_error
    }
}
