//! The safety check of a policy.
//!
//! The check first searches every *plan* (list of faults) within [`Bounds`], such as 3 faults in 4 calls. It then adds
//! the [`ExtraRuns`], for situations that the search leaves out:
//!
//! | [`Trigger`] | What happens in the run | Example of a defect that it exposes |
//! |---|---|---|
//! | `Crash` | The agent crashes after its charge, and restarts. | The key was not stored. |
//! | `Exhaustion` | Every attempt fails. | The agent reports "completed" anyway. |
//! | `OrdinaryEvent` | An everyday error from a fixed list, such as a 500 after the charge | The agent reports "failed". |
//!
//! The remaining extra runs are witnesses, each of which breaks one assumption of the policy. Five kinds have a trigger
//! of their own, and the rest share `Witness`:
//!
//! | [`Trigger`] | The assumption that the run breaks |
//! |---|---|
//! | `Rewording` | A hashed key stays the same, because the model never rewords its retry. |
//! | `SecondOperation` | A hashed key is unique, because no other operation has the same arguments. |
//! | `ServiceCrash` | The service never crashes between storing the key and the effect. |
//! | `LateRestart` | The agent restarts before the service forgets its key. |
//! | `LateRequests` | Every request arrives before a person looks in the ledger. |
//! | `Witness` | Any other assumption, such as that two requests never overlap |
//!
//! A witness with any of these triggers fails the check if it ends in a forbidden duplicate or false report. But the
//! check skips these witnesses, so they cannot fail it:
//!
//! - An *illustration*: a far-fetched run that only shows why an assumption is needed.
//! - A witness that needs a copied request, if the bounds exclude copies.
//! - A witness with a reworded retry, if its scenario is invalid.
//! - A witness with too many events. Of these four cases, only this one sets [`ExtraRuns::is_partial`].
//!
//! [`Exploration::failure`](super::Exploration::failure) gives the result of the whole check.

pub(crate) mod assumed;
pub(crate) mod sweep;
pub(crate) mod variants;

use super::assumption::witness::{JudgedRun, WitnessError};
use super::assumption::{self, Assumption};
use super::bounds::{Bounds, FaultKind, Forbid};
use super::counterexample::Counterexample;
use super::culprit::CulpritSetting;
pub use super::extra::Trigger;
use super::extra::exhaustion::{self, describe_abridged};
use super::extra::ordinary::{self, OrdinaryCoverage};
use super::extra::{crash, priority};
use super::fix::is_wrong as is_duplicate_or_false_report;
use crate::model::spec::{HasSpec, RunSpec};
use crate::model::{FaultPlan, Scenario, Time};
use crate::sim::TooManyEvents;
use crate::trace::{OutcomeKind, Trace, Verdict};

/// A run that fails the check.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Failure {
    /// The part of the check that found it. A plan from the search has [`Trigger::Faults`].
    pub trigger: Trigger,
    /// Its fault plan and outcome.
    pub counterexample: Counterexample,
    /// The run, including its crash or its second operation, ready to save or simulate.
    pub scenario: Scenario,
    /// The same run as a `RunSpec`, which can also hold a pinned key. `scenario` remains because it is released.
    spec: RunSpec,
    /// Whether the agent reports "completed" after one effect with the wrong arguments, such as another amount.
    /// [`assumed::describe_harm`] has a separate wording for that harm.
    effect_has_wrong_arguments: bool,
}

impl HasSpec for Failure {
    fn spec(&self) -> &RunSpec {
        &self.spec
    }
}

impl Failure {
    pub(super) fn new(trigger: Trigger, counterexample: Counterexample, base: &RunSpec) -> Self {
        let spec = base.edited(|parts| parts.base_scenario = counterexample.scenario(&parts.base_scenario));
        Self { trigger, scenario: spec.to_scenario(), counterexample, spec, effect_has_wrong_arguments: false }
    }

    /// What goes wrong in the run, as a clause.
    pub fn describe(&self) -> String {
        match self.trigger {
            // These runs have few faults, so each fault is listed.
            Trigger::Faults | Trigger::OrdinaryEvent | Trigger::ServiceCrash => {
                self.describe_causes(FaultPlan::describe)
            }
            Trigger::SecondOperation => format!("the key is hashed; {}", self.describe_causes(FaultPlan::describe)),

            // These runs can have a fault on every attempt, so a long list is abridged: "…; the same up to call 9".
            Trigger::Exhaustion => describe_abridged(&self.counterexample.plan),
            Trigger::LateRequests | Trigger::Witness => self.describe_causes(describe_abridged),
            Trigger::Rewording => format!("the key is hashed; {}", self.describe_causes(describe_abridged)),

            // In these runs, the agent's crash is the cause.
            Trigger::Crash(agent) => crash::describe(self.spec.settings(), agent),
            Trigger::LateRestart(agent) => crash::describe_late_restart(self.spec.settings(), agent),
        }
    }

    /// Lists every cause: a setting such as a short timeout, the scenario's crash, its circumstances, and the faults.
    ///
    /// For example: "a response takes 45 s, but the client waits only 30 s; the agent crashes after 40 s and restarts
    /// 5 s later".
    fn describe_causes(&self, describe_plan: fn(&FaultPlan) -> String) -> String {
        let Counterexample { plan, at: settled_at, .. } = &self.counterexample;
        let mut causes = Vec::from_iter(self.describe_harmful_setting());

        // A crash after the last commit or report cannot be a cause.
        if let Some(crash) = &self.spec.base_scenario().strategy.crash
            && Time::ZERO + crash.at <= *settled_at
        {
            let downtime = crash.resume_after.human();
            causes.push(format!("the agent crashes after {} and restarts {downtime} later", crash.at.human()));
        }
        causes.extend(self.spec.describe_circumstances());

        // `plan.pauses` sets the lengths of jittered backoffs. They can be a cause too, but `plan.is_empty()` ignores
        // them.
        if !plan.is_empty() || !plan.pauses.is_empty() {
            causes.push(describe_plan(plan));
        }

        if causes.is_empty() {
            "every message arrives in time, and nothing crashes".to_owned()
        } else {
            causes.join("; ")
        }
    }

    /// Describes the setting that has led to the harm, such as a short timeout. `None` if there is no such setting, or
    /// if the description of a fault or a circumstance already names it.
    fn describe_harmful_setting(&self) -> Option<String> {
        let culprit = CulpritSetting::find(&self.spec.simulate().ok()?, self.counterexample.kind)?;
        // In one kind of fault, a message queue delivers a request again after a time limit, its *lease*. The
        // description of that fault already names the lease.
        let is_described_as_fault = matches!(culprit, CulpritSetting::ExpiredLease(_));
        if is_described_as_fault || culprit.comes_from_circumstance(&self.spec) {
            return None;
        }
        Some(culprit.describe(&self.spec))
    }

    /// Whether only a change to the service can prevent this failure, because even a pinned key would not help.
    pub(super) fn needs_service_change(&self) -> bool {
        priority::needs_service_change(self.spec.settings(), &self.counterexample.plan)
    }

    /// For a crash: the state that the agent must save, and how to say so in a scenario file. `None` if the trigger is
    /// not [`Trigger::Crash`], or if no saved state prevents the failure.
    pub fn hint(&self) -> Option<String> {
        let Trigger::Crash(agent) = self.trigger else { return None };
        crash::hint(&self.spec, agent)
    }
}

impl Bounds {
    /// Whether the check makes its [`ExtraRuns`]. It does so only if the bounds allow all the usual kinds of fault.
    /// A user who selects only lost responses, for example, has not asked about crashes.
    pub(super) fn has_extra_runs(&self) -> bool {
        self.faults > 0 && FaultKind::USUAL.iter().all(|kind| self.kinds.contains(kind))
    }
}

/// The runs that the check adds to the bounded search.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ExtraRuns {
    /// Grouped by trigger. Each group starts with its simplest run.
    runs: Vec<ExtraRun>,
    /// All assumptions of the policy, including those for which no witness was run.
    assumptions: Vec<Assumption>,
    /// Whether a run was left out for having too many events.
    is_partial: bool,
    /// Which ordinary events were tried, and in how many runs.
    pub(super) ordinary_coverage: OrdinaryCoverage,
}

#[derive(Clone, Debug)]
struct ExtraRun {
    trigger: Trigger,
    run: JudgedRun,
    /// If the run is a witness, the index of its assumption in [`ExtraRuns::assumptions`].
    assumption_index: Option<usize>,
}

impl ExtraRun {
    /// A run that is not a witness. It is judged by the agent's report and the number of effects. Only a witness also
    /// checks the effect's arguments, such as the amount charged.
    fn new(trigger: Trigger, trace: Trace) -> Self {
        Self { trigger, run: JudgedRun::ignoring_arguments(trace), assumption_index: None }
    }
}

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

    pub(super) fn with_assumptions_but_no_runs(spec: &RunSpec) -> Self {
        Self { assumptions: assumption::of(spec), ..Self::default() }
    }

    /// Only the crashes and the runs in which every attempt fails. A level of the game adds only these runs to
    /// the faults that it allows.
    pub(crate) fn for_challenge(spec: &RunSpec, bounds: &Bounds) -> Self {
        if bounds.has_extra_runs() { Self::crashes_and_exhaustion(spec, bounds) } else { Self::default() }
    }

    fn crashes_and_exhaustion(spec: &RunSpec, bounds: &Bounds) -> Self {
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

    pub(super) fn simulate_all(spec: &RunSpec, bounds: &Bounds) -> Self {
        Self::crashes_and_exhaustion(spec, bounds).with_ordinary_events(spec, bounds).with_witnesses(spec, bounds)
    }

    /// Adds the policy's assumptions, and runs their witnesses.
    fn with_witnesses(mut self, spec: &RunSpec, bounds: &Bounds) -> Self {
        self.assumptions = assumption::of(spec);
        for (index, assumption) in self.assumptions.iter().enumerate() {
            for witness in assumption.witnesses() {
                let trigger = witness.trigger;
                match witness.run_within(bounds, spec) {
                    Ok(run) => self.runs.push(ExtraRun { trigger, run, assumption_index: Some(index) }),
                    Err(WitnessError::TooManyEvents) => self.is_partial = true,
                    // `OutsideCheck` is an illustration or needs a copy that the bounds exclude, so it must not count.
                    // `InvalidScenario` has no valid run to judge, as when a rewording meets the key `per-intent`.
                    Err(WitnessError::OutsideCheck | WitnessError::InvalidScenario) => {}
                }
            }
        }
        self.runs.sort_by_key(|extra| extra.trigger.order_in_check());
        self
    }

    pub(crate) fn with_ordinary_events(mut self, spec: &RunSpec, bounds: &Bounds) -> Self {
        // There are many such runs, so only a few examples of each outcome are kept.
        let (examples, coverage) = ordinary::runs(spec, bounds);
        self.add(Trigger::OrdinaryEvent, examples);
        self.is_partial |= coverage.has_skipped_runs;
        self.ordinary_coverage = coverage;
        self
    }

    fn add(&mut self, trigger: Trigger, runs: Vec<Trace>) {
        self.runs.extend(runs.into_iter().map(|run| ExtraRun::new(trigger, run)));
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

    /// Finds a run that ends in a duplicate or a false report, if `forbid` lists that outcome. Prefers a failure that
    /// the client can prevent to a failure that only the service can prevent.
    ///
    /// `forbid` may also list an honest report, such as "unknown". Those entries are ignored here, because no policy
    /// can succeed in a run in which every attempt fails.
    pub fn failure(&self, forbid: &[Forbid]) -> Option<Failure> {
        self.runs
            .iter()
            .filter_map(|extra| failure_of(extra.trigger, &extra.run, forbid))
            // `false` sorts first.
            .min_by_key(Failure::needs_service_change)
    }
}

fn worst_of<'a>(runs: impl Iterator<Item = &'a ExtraRun>) -> Option<OutcomeKind> {
    runs.flat_map(|extra| extra.run.outcomes.iter().copied()).max()
}

/// The failure of the first agent whose outcome is a forbidden duplicate or false report.
fn failure_of(trigger: Trigger, run: &JudgedRun, forbid: &[Forbid]) -> Option<Failure> {
    let JudgedRun { trace, outcomes } = run;
    let mut wrong =
        trace.agents().zip(outcomes.iter().copied()).filter(|(_, kind)| is_duplicate_or_false_report(*kind));
    wrong.find_map(|(agent, kind)| {
        let verdict = trace.tally().verdict_of(trace.task_id_of(agent));
        let forbidden = forbid.iter().copied().find(|forbidden_outcome| forbidden_outcome.is(verdict, kind))?;
        // With exactly one effect, "completed" can be false only because that effect has the wrong arguments.
        let effect_has_wrong_arguments = kind == OutcomeKind::FalseSuccess && verdict == Verdict::ExactlyOnce;
        let failure = Failure::new(trigger, Counterexample::of_run(trace, forbidden, kind), trace.spec());
        Some(Failure { effect_has_wrong_arguments, ..failure })
    })
}
