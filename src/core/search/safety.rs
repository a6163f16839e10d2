//! The safety check of a policy.
//!
//! The check first searches every [plan](crate::model#terms) within `Bounds`, such as 3 faults in 4 calls. It then
//! adds the [`ExtraRuns`], for situations that the search leaves out:
//!
//! | [`Trigger`] | What happens in the run | Example of a defect that it exposes |
//! |---|---|---|
//! | `Crash` | The agent crashes after its charge, and restarts. | The key was not stored. |
//! | `Exhaustion` | Every attempt fails. | The agent reports "completed" anyway. |
//! | `OrdinaryEvent` | An everyday error from a fixed list, such as a 500 after the charge | The agent reports "failed". |
//!
//! The extra runs also include the plausible witnesses, such as two requests with one key that overlap. If one of them
//! does harm, the check fails. A far-fetched witness, such as a request that is a day late, is not simulated. The
//! report only lists its assumption: "Safe, if …".
//!
//! This file simulates the [`ExtraRuns`], and makes a [`Failure`] of a run that does harm.
//! [`Exploration::failure`](super::Exploration::failure) gives the result of the whole check.

pub mod assumed;
pub(crate) mod sweep;
mod text;

use super::assumption;
use super::assumption::Assumption;
use super::assumption::witness::WitnessError;
use super::bounds::{Bounds, FaultKind, Forbid};
use super::counterexample::Counterexample;
pub use super::extra::Trigger;
use super::extra::ordinary::OrdinaryCoverage;
use super::extra::priority::{FailureRank, gravest_forbidden};
use super::extra::{crash, exhaustion, ordinary};
use super::fix::is_duplicate_or_false_report;
use crate::model::spec::RunSpec;
use crate::sim::TooManyEvents;
use crate::trace::{OutcomeKind, Trace};

/// The runs that the check adds to the bounded search.
#[derive(Clone, Debug, Default)]
pub struct ExtraRuns {
    /// Grouped by trigger. Each group starts with its simplest run.
    pub(super) runs: Vec<ExtraRun>,
    /// All assumptions of the policy, including those for which no witness was run.
    assumptions: Vec<Assumption>,
    /// Whether a run was left out for having too many events.
    is_partial: bool,
    /// Which ordinary events were tried, and in how many runs.
    pub(super) ordinary_coverage: OrdinaryCoverage,
}

#[derive(Clone, Debug)]
pub(super) struct ExtraRun {
    pub(super) trigger: Trigger,
    run: Trace,
    /// If the run is a witness, the index of its assumption in [`ExtraRuns::assumptions`].
    assumption_index: Option<usize>,
}

impl ExtraRuns {
    /// Simulates the extra runs of `spec` that `bounds` allows.
    pub fn of_spec(spec: &RunSpec, bounds: &Bounds) -> Self {
        if bounds.has_extra_runs() {
            Self::simulate_all(spec, bounds)
        } else {
            Self::with_assumptions_but_no_runs(spec)
        }
    }

    pub(super) fn simulate_all(spec: &RunSpec, bounds: &Bounds) -> Self {
        Self::crashes_and_exhaustion(spec, bounds).with_ordinary_events(spec, bounds).with_witnesses(spec, bounds)
    }

    pub(super) fn crashes_and_exhaustion(spec: &RunSpec, bounds: &Bounds) -> Self {
        let mut extra = Self::default();
        for (agent, run) in crash::runs(spec) {
            match run {
                Ok(run) => extra.runs.push(ExtraRun::new(Trigger::Crash(agent), run)),
                Err(TooManyEvents) => extra.is_partial = true,
            }
        }

        let exhaustion = exhaustion::runs(spec, &bounds.delays);
        extra.add(Trigger::Exhaustion, exhaustion.finished);
        extra.is_partial |= exhaustion.is_partial;
        extra
    }

    pub(crate) fn with_ordinary_events(mut self, spec: &RunSpec, bounds: &Bounds) -> Self {
        // There are many such runs, so only a few examples of each outcome are kept.
        let (examples, coverage) = ordinary::runs(spec, bounds);
        self.add(Trigger::OrdinaryEvent, examples);
        self.is_partial |= coverage.has_skipped_runs;
        self.ordinary_coverage = coverage;
        self
    }

    /// Adds the policy's assumptions, and those of their witnesses that can affect the verdict.
    pub(super) fn with_witnesses(mut self, spec: &RunSpec, bounds: &Bounds) -> Self {
        self.assumptions = assumption::of(spec);
        for (index, assumption) in self.assumptions.iter().enumerate() {
            for witness in assumption.witnesses() {
                let trigger = witness.trigger;
                match witness.run_within(bounds, spec) {
                    Ok(run) => self.runs.push(ExtraRun { trigger, run, assumption_index: Some(index) }),
                    Err(WitnessError::TooManyEvents) => self.is_partial = true,
                    // These witnesses are skipped on purpose, so the check is not partial. The report still names
                    // their assumption: "Safe, if …".
                    // - `OutsideCheck`: the run is far-fetched, or copies a request although the bounds exclude copies.
                    // - `InvalidScenario`: the run is undefined. For example, the key `per-intent` does not say whether
                    //   a reworded retry keeps its key.
                    Err(WitnessError::OutsideCheck | WitnessError::InvalidScenario) => {}
                }
            }
        }
        self.runs.sort_by_key(|extra| extra.trigger.order_in_check());
        self
    }

    fn add(&mut self, trigger: Trigger, runs: Vec<Trace>) {
        self.runs.extend(runs.into_iter().map(|run| ExtraRun::new(trigger, run)));
    }

    pub(super) fn with_assumptions_but_no_runs(spec: &RunSpec) -> Self {
        Self { assumptions: assumption::of(spec), ..Self::default() }
    }

    /// Only the crashes and the runs in which every attempt fails. A level of the game adds only these runs to
    /// the faults that it allows.
    pub(crate) fn for_challenge(spec: &RunSpec, bounds: &Bounds) -> Self {
        if bounds.has_extra_runs() { Self::crashes_and_exhaustion(spec, bounds) } else { Self::default() }
    }

    /// Each trigger that was tried, with its worst outcome. The crashes of all agents count as one.
    pub(crate) fn worst_outcome_by_trigger(&self) -> Vec<(Trigger, OutcomeKind)> {
        let groups = self.runs.chunk_by(|one, next| one.trigger.is_same_kind(next.trigger));
        groups.filter_map(|runs| Some((runs[0].trigger, worst_of(runs.iter())?))).collect()
    }

    /// Whether runs were left out for having too many events.
    pub const fn is_partial(&self) -> bool {
        self.is_partial
    }

    /// The worst outcome after a crash. `None` if no such run was made.
    pub fn after_crash(&self) -> Option<OutcomeKind> {
        worst_of(self.runs.iter().filter(|extra| matches!(extra.trigger, Trigger::Crash(_))))
    }

    /// The worst outcome if every attempt fails. `None` if no such run was made.
    pub fn after_exhaustion(&self) -> Option<OutcomeKind> {
        worst_of(self.runs.iter().filter(|extra| extra.trigger == Trigger::Exhaustion))
    }

    /// Finds a run that ends in a duplicate or a false report, if `forbid` lists that outcome. Of several, it takes the
    /// one with the lowest [`FailureRank`].
    ///
    /// `forbid` may also list an honest report, such as "unknown". Those entries are ignored here, because no policy
    /// can succeed in a run in which every attempt fails.
    pub fn failure(&self, forbid: &[Forbid]) -> Option<Failure> {
        self.runs.iter().filter_map(|extra| failure_of(extra.trigger, &extra.run, forbid)).min_by_key(Failure::rank)
    }
}

impl ExtraRun {
    /// A run that is not a witness.
    const fn new(trigger: Trigger, run: Trace) -> Self {
        Self { trigger, run, assumption_index: None }
    }
}

impl Bounds {
    /// Whether the check makes its [`ExtraRuns`]. It does so only if the bounds allow all the usual kinds of fault.
    /// A user who selects only lost responses, for example, has not asked about crashes.
    pub(super) fn has_extra_runs(&self) -> bool {
        self.faults > 0 && FaultKind::USUAL.iter().all(|kind| self.kinds.contains(kind))
    }
}

fn worst_of<'a>(runs: impl Iterator<Item = &'a ExtraRun>) -> Option<OutcomeKind> {
    runs.map(|extra| extra.run.worst()).max()
}

/// A run that fails the check.
#[derive(Clone, Debug, PartialEq)]
pub struct Failure {
    /// The part of the check that found it. A plan from the search has [`Trigger::Faults`].
    pub trigger: Trigger,
    /// Its fault plan and outcome.
    pub counterexample: Counterexample,
    /// The run, including its crash or its second operation, ready to save or simulate.
    spec: RunSpec,
}

impl Failure {
    /// The failing run is `base` with the counterexample's faults.
    pub(super) fn new(trigger: Trigger, counterexample: Counterexample, base: &RunSpec) -> Self {
        let spec = base.edited(|scenario| *scenario = counterexample.scenario(scenario));
        Self { trigger, counterexample, spec }
    }

    pub(super) fn rank(&self) -> FailureRank {
        FailureRank::of(self.spec.settings(), &self.counterexample.plan, self.counterexample.kind)
    }

    /// The input of the run.
    pub const fn spec(&self) -> &RunSpec {
        &self.spec
    }
}

/// The failure of the agent with the gravest duplicate or false report that is forbidden.
fn failure_of(trigger: Trigger, run: &Trace, forbid: &[Forbid]) -> Option<Failure> {
    let tally = run.tally();
    let results = run.agents().map(|agent| tally.verdict_of(run.task_id_of(agent))).zip(run.kinds());
    let (broken_rule, outcome) =
        gravest_forbidden(results.filter(|(_, outcome)| is_duplicate_or_false_report(*outcome)), forbid)?;
    Some(Failure::new(trigger, Counterexample::of_run(run, broken_rule, outcome), run.spec()))
}
