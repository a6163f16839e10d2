//! The safety check of a policy: every fault plan within [`Bounds`], and the runs that no such plan reaches.
//!
//! These are the [`ExtraRuns`]:
//!
//! | For | The run | It exposes |
//! |---|---|---|
//! | every policy | The agent crashes after its commit, and restarts. | a key that is not stored |
//! | every policy | Every attempt fails. | a false report after the last one |
//! | a hashed key | The model rewords its retry. | a duplicate under a new key |
//! | a hashed key | A second operation has the same arguments. | a replay in place of its effect |
//! | a service that stores its key apart from the effect | The service crashes between the two. | either of those harms |
//!
//! [`Exploration::failure`](super::Exploration::failure) gives the result of the whole check.

mod choices;
mod crash;
mod exhaustion;

use std::mem::discriminant;
use std::sync::atomic::{AtomicBool, Ordering};

use super::explore::{Counterexample, settled_at};
use super::fix::{self, Fix, SweepResult, is_wrong};
use super::{Bounds, FaultKind, Forbid};
use crate::model::spec::{HasSpec, RunSpec};
use crate::model::{AgentId, Fault, FaultPlan, Scenario, Text, Time};
use crate::sim::TooManyEvents;
use crate::trace::{OutcomeKind, Trace};

/// The part of the check that a run belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Trigger {
    /// A fault plan within the bounds.
    Faults,
    /// This agent crashes after its commit, and restarts.
    Crash(AgentId),
    /// Every attempt fails.
    Exhaustion,
    /// The key is hashed, and the model rewords its retry.
    Rewording,
    /// The key is hashed, and a second operation has the same arguments.
    SecondOperation,
    /// The service crashes between storing the key and the effect.
    ServiceCrash,
}

/// What an extra run tries, as a noun phrase: `an agent crash`.
pub(crate) const fn event_of(trigger: Trigger) -> &'static str {
    match trigger {
        Trigger::Faults => "a fault plan",
        Trigger::Crash(_) => "an agent crash",
        Trigger::Exhaustion => "every attempt failing",
        Trigger::Rewording => "a reworded retry",
        Trigger::SecondOperation => "a second operation",
        Trigger::ServiceCrash => "a service crash",
    }
}

/// A run that fails the check.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Failure {
    /// The part of the check that found it.
    pub trigger: Trigger,
    /// Its fault plan and outcome.
    pub counterexample: Counterexample,
    /// The run, including its crash or its second operation, ready to save or simulate.
    pub scenario: Scenario,
    spec: RunSpec,
}

impl HasSpec for Failure {
    fn spec(&self) -> &RunSpec {
        &self.spec
    }
}

impl Failure {
    pub(super) fn new(trigger: Trigger, counterexample: Counterexample, of: &RunSpec) -> Self {
        let spec = of.with(|parts| parts.plain = counterexample.scenario(&parts.plain));
        Self { trigger, scenario: spec.to_scenario(), counterexample, spec }
    }

    /// What goes wrong in the run, as a clause.
    pub fn describe(&self) -> String {
        match self.trigger {
            Trigger::Faults | Trigger::ServiceCrash => self.describe_faults(),
            Trigger::Rewording | Trigger::SecondOperation => format!("the key is hashed; {}", self.describe_faults()),
            Trigger::Crash(agent) => crash::describe(self.spec.settings(), agent),
            Trigger::Exhaustion => exhaustion::describe(&self.counterexample.plan),
        }
    }

    /// The plan's faults, after the scenario's own crash and circumstances, which can be the whole cause.
    fn describe_faults(&self) -> String {
        let Counterexample { plan, at, .. } = &self.counterexample;
        let crash = self.spec.plain().strategy.crash.as_ref().filter(|crash| Time::ZERO + crash.at <= *at);
        let crash = crash.map(|crash| {
            format!("the agent crashes after {} and restarts {} later", crash.at.human(), crash.resume_after.human())
        });
        let circumstances = self.spec.setup().circumstances;
        let is_exhausting = self.trigger == Trigger::Rewording && exhaustion::is_abridged(plan);
        let describe = if is_exhausting { exhaustion::describe } else { FaultPlan::describe };
        let faults = (!plan.is_empty() || !plan.pauses.is_empty()).then(|| describe(plan));

        let other_agent = faults.is_none().then(|| self.describe_other_agent()).flatten();

        let causes: Vec<String> = crash.into_iter().chain(other_agent).chain(circumstances).chain(faults).collect();
        if causes.is_empty() { self.describe_plain_run() } else { causes.join("; ") }
    }

    /// The first of the file's other agents that has started before the outcome is settled.
    fn describe_other_agent(&self) -> Option<String> {
        let plain = self.spec.plain();
        let mut others = plain.all_agent_settings().skip(1);
        let (task, _, starts_at) = others.find(|(.., starts_at)| Time::ZERO + *starts_at <= self.counterexample.at)?;
        let what =
            if task.id == plain.task.id { "a second agent runs the same task" } else { "another operation starts" };
        let when =
            if starts_at.is_zero() { "at the same time".to_owned() } else { format!("{} later", starts_at.human()) };
        Some(format!("{what} {when}"))
    }

    /// A run that fails although nothing happens to it.
    fn describe_plain_run(&self) -> String {
        let Scenario { strategy, contract, network, .. } = self.spec.plain();
        let round_trip = contract.processing + network.latency + network.latency;
        let timeout = strategy.transport.as_ref().map_or(strategy.timeout, |sdk| sdk.timeout.min(strategy.timeout));
        if round_trip > timeout {
            format!("a response takes {}, but the client waits only {}", round_trip.human(), timeout.human())
        } else {
            "every message arrives in time, and nothing crashes".to_owned()
        }
    }

    /// For a crash: the state that the agent must save, and how to say so in a scenario file. `None` if no saved state
    /// prevents the failure.
    pub fn hint(&self) -> Option<String> {
        let Trigger::Crash(agent) = self.trigger else { return None };
        crash::hint(&self.spec, agent)
    }
}

impl Bounds {
    /// Whether the check includes the [`ExtraRuns`]. A search that leaves out one of the usual fault kinds asks a narrower
    /// question, and gets none.
    pub(super) fn has_extra_runs(&self) -> bool {
        self.faults > 0 && FaultKind::USUAL.iter().all(|kind| self.kinds.contains(kind))
    }
}

/// The runs that the check adds to the bounded search.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ExtraRuns {
    /// The runs of each trigger are together, from the simplest.
    runs: Vec<(Trigger, Trace)>,
    too_long: bool,
}

impl ExtraRuns {
    /// Simulates the runs. There are none if `bounds` allows no fault, or leaves out one of [`FaultKind::USUAL`].
    pub fn new(scenario: &Scenario, bounds: &Bounds) -> Self {
        Self::of(&RunSpec::of(scenario.clone()), bounds)
    }

    pub(crate) fn of(spec: &RunSpec, bounds: &Bounds) -> Self {
        if bounds.has_extra_runs() { Self::all(spec) } else { Self::default() }
    }

    /// Only the crashes and the exhausting plans. A challenge tries nothing else that its rules do not offer.
    pub(crate) fn for_challenge(spec: &RunSpec, bounds: &Bounds) -> Self {
        if bounds.has_extra_runs() { Self::for_every_policy(spec) } else { Self::default() }
    }

    fn for_every_policy(spec: &RunSpec) -> Self {
        let mut extra = Self::default();
        match crash::runs(spec) {
            Ok(runs) => extra.runs.extend(runs.into_iter().map(|(agent, run)| (Trigger::Crash(agent), run))),
            Err(_) => extra.too_long = true,
        }
        extra.add(Trigger::Exhaustion, exhaustion::runs(spec));
        extra
    }

    fn all(spec: &RunSpec) -> Self {
        let mut extra = Self::for_every_policy(spec);
        extra.add(Trigger::Rewording, choices::reworded_retries(spec));
        extra.add(Trigger::SecondOperation, choices::second_operations(spec));
        extra.add(Trigger::ServiceCrash, choices::service_crashes(spec));
        extra
    }

    fn add(&mut self, trigger: Trigger, runs: Result<Vec<Trace>, TooManyEvents>) {
        match runs {
            Ok(runs) => self.runs.extend(runs.into_iter().map(|run| (trigger, run))),
            Err(TooManyEvents) => self.too_long = true,
        }
    }

    /// Each event that was tried, with its worst outcome. The crashes of all agents count as one event.
    pub(crate) fn outcomes(&self) -> Vec<(Trigger, OutcomeKind)> {
        let groups = self.runs.chunk_by(|(one, _), (next, _)| discriminant(one) == discriminant(next));
        groups.filter_map(|runs| Some((runs[0].0, runs.iter().map(|(_, run)| run.worst()).max()?))).collect()
    }

    /// Whether runs were left out for having too many events.
    pub const fn is_partial(&self) -> bool {
        self.too_long
    }

    /// The worst outcome after a crash. `None` if no such run was made.
    pub fn after_crash(&self) -> Option<OutcomeKind> {
        self.worst(|trigger| matches!(trigger, Trigger::Crash(_)))
    }

    /// The worst outcome if every attempt fails. `None` if no such run was made.
    pub fn after_exhaustion(&self) -> Option<OutcomeKind> {
        self.worst(|trigger| trigger == Trigger::Exhaustion)
    }

    fn worst(&self, is_included: impl Fn(Trigger) -> bool) -> Option<OutcomeKind> {
        self.runs.iter().filter(|(trigger, _)| is_included(*trigger)).map(|(_, run)| run.worst()).max()
    }

    /// The first run that ends in a forbidden duplicate or false report.
    ///
    /// An honest report never fails here, even if it is forbidden: no policy can succeed when every attempt fails.
    pub fn failure(&self, forbid: &[Forbid]) -> Option<Failure> {
        self.runs.iter().find_map(|(trigger, run)| failure_of(*trigger, run, forbid))
    }

    /// Adds these runs to the result of a bounded search. A crash is not a fault plan, so it is not counted as one.
    fn add_to(&self, swept: &mut SweepResult, bounds: &Bounds, is_forbidden: fn(OutcomeKind) -> bool) {
        swept.too_long += u64::from(self.too_long);
        for (trigger, run) in &self.runs {
            let plan = &run.scenario().fault.plan;
            let kinds = run.kinds();
            let wrong = kinds.iter().copied().find(|kind| is_forbidden(*kind));
            if swept.wrong.is_none() {
                swept.wrong = wrong.map(|kind| (plan.clone(), kind));
            }
            let is_within_bounds = plan.len() <= bounds.faults as usize && plan.lookups.is_empty();
            if *trigger == Trigger::Exhaustion && !is_within_bounds {
                swept.plans += 1;
                swept.calls = swept.calls.max(exhaustion::MessageCount::of(run).calls);
                swept.escalations += u64::from(kinds.contains(&OutcomeKind::HonestUnknown));
                swept.false_failures += u64::from(kinds.contains(&OutcomeKind::FalseFailure));
                swept.wrongs += u64::from(wrong.is_some());
            }
        }
    }
}

fn failure_of(trigger: Trigger, run: &Trace, forbid: &[Forbid]) -> Option<Failure> {
    let tally = run.tally();
    let mut wrong = run.agents().zip(run.kinds()).filter(|(_, kind)| is_wrong(*kind));
    let (forbidden, kind) = wrong.find_map(|(agent, kind)| {
        let verdict = tally.verdict_of(run.task_id_of(agent));
        Some((forbid.iter().copied().find(|forbid| forbid.is(verdict, kind))?, kind))
    })?;
    let plan = run.scenario().fault.plan.clone();
    let counterexample = Counterexample { plan, at: settled_at(run.events()), forbidden, kind };
    Some(Failure::new(trigger, counterexample, run.spec()))
}

/// The whole check, with the counts that rank policies.
pub(crate) fn sweep(
    spec: &RunSpec,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> SweepResult {
    let mut swept = fix::run_plans(spec, bounds, is_forbidden, false, stop);
    if !stop.load(Ordering::Relaxed) {
        ExtraRuns::of(spec, bounds).add_to(&mut swept, bounds, is_forbidden);
    }
    swept
}

/// The variants of the scenario's policy that pass the whole check.
pub(crate) fn safe_policies(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Vec<Fix> {
    let mut policies = fix::all_right(scenario, bounds, is_forbidden, stop);
    policies.retain_mut(|policy| {
        if stop.load(Ordering::Relaxed) {
            return false;
        }
        let scenario = Scenario { strategy: policy.strategy.clone(), ..scenario.clone() };
        ExtraRuns::of(&RunSpec::of(scenario), bounds).add_to(&mut policy.swept, bounds, is_forbidden);
        policy.swept.is_right()
    });
    policies
}

/// The run behind [`SweepResult::wrong`] of a [`sweep`].
///
/// That public field holds a fault plan, which cannot express a crash or a circumstance. If the plan alone does not
/// give the outcome, the run is one of the [`ExtraRuns`].
pub(crate) fn failure_behind(spec: &RunSpec, swept: &SweepResult) -> Option<Failure> {
    let (plan, kind) = swept.wrong.as_ref()?;
    let forbid = [Forbid::Kind(*kind)];
    let run = under(spec, plan.clone()).simulate().ok()?;
    let trigger = if exhaustion::is_abridged(plan) { Trigger::Exhaustion } else { Trigger::Faults };
    failure_of(trigger, &run, &forbid).or_else(|| ExtraRuns::all(spec).failure(&forbid))
}

fn under(spec: &RunSpec, plan: FaultPlan) -> RunSpec {
    spec.under(Fault { name: Text::new("found by search"), plan })
}
