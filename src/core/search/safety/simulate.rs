//! Which extra runs does the safety check simulate?
//!
//! A search of up to 3 faults never crashes the agent, and never loses the responses to all of 5 attempts. So
//! [`ExtraRuns::simulate_all`] adds four groups of runs:
//!
//! 1. Each agent crashes just after its charge.
//! 2. Every attempt fails, which is called *exhaustion*.
//! 3. An *ordinary event* happens: an everyday error from a fixed list, such as a 503.
//! 4. A witness breaks one of the policy's assumptions, for example by rewording a retry.

use super::{ExtraRun, ExtraRuns, Trigger};
use crate::model::Scenario;
use crate::model::spec::RunSpec;
use crate::search::assumption;
use crate::search::assumption::witness::{JudgedRun, WitnessError};
use crate::search::bounds::{Bounds, FaultKind};
use crate::search::extra::{crash, exhaustion, ordinary};
use crate::sim::TooManyEvents;
use crate::trace::Trace;

impl ExtraRuns {
    /// Simulates the runs. There are none if `bounds` allows no fault, or leaves out one of [`FaultKind::USUAL`].
    pub fn new(scenario: &Scenario, bounds: &Bounds) -> Self {
        Self::of_spec(&RunSpec::from_scenario(scenario.clone()), bounds)
    }

    /// Like [`Self::new`], for a [`RunSpec`].
    pub(crate) fn of_spec(spec: &RunSpec, bounds: &Bounds) -> Self {
        if bounds.has_extra_runs() {
            Self::simulate_all(spec, bounds)
        } else {
            Self::with_assumptions_but_no_runs(spec)
        }
    }

    pub(in crate::search) fn simulate_all(spec: &RunSpec, bounds: &Bounds) -> Self {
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

    pub(in crate::search) fn with_assumptions_but_no_runs(spec: &RunSpec) -> Self {
        Self { assumptions: assumption::of(spec), ..Self::default() }
    }

    /// Only the crashes and the runs in which every attempt fails. A level of the game adds only these runs to
    /// the faults that it allows.
    pub(crate) fn for_challenge(spec: &RunSpec, bounds: &Bounds) -> Self {
        if bounds.has_extra_runs() { Self::crashes_and_exhaustion(spec, bounds) } else { Self::default() }
    }
}

impl ExtraRun {
    /// A run that is not a witness. It is judged by the agent's report and the number of effects. Only a witness also
    /// checks the effect's arguments, such as the amount charged.
    fn new(trigger: Trigger, trace: Trace) -> Self {
        Self { trigger, run: JudgedRun::ignoring_arguments(trace), assumption_index: None }
    }
}

impl Bounds {
    /// Whether the check makes its [`ExtraRuns`]. It does so only if the bounds allow all the usual kinds of fault.
    /// A user who selects only lost responses, for example, has not asked about crashes.
    pub(in crate::search) fn has_extra_runs(&self) -> bool {
        self.faults > 0 && FaultKind::USUAL.iter().all(|kind| self.kinds.contains(kind))
    }
}
