//! A run that fails the safety check, and how a report describes it.
//!
//! A report gives the run's harm, such as a duplicate, and its causes, such as "the agent crashes after 40 s and
//! restarts 5 s later".

use crate::model::kind::words;
use crate::model::spec::{HasSpec, RunSpec};
use crate::model::{FaultPlan, Scenario, Time};
use crate::search::assumption::witness::JudgedRun;
use crate::search::bounds::Forbid;
use crate::search::counterexample::Counterexample;
use crate::search::culprit::CulpritSetting;
use crate::search::extra::exhaustion::describe_abridged;
use crate::search::extra::{Trigger, crash, priority};
use crate::search::fix::is_wrong as is_duplicate_or_false_report;
use crate::trace::{OutcomeKind, Verdict};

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
    effect_has_wrong_arguments: bool,
}

impl HasSpec for Failure {
    fn spec(&self) -> &RunSpec {
        &self.spec
    }
}

/// The failure of the first agent whose outcome is a forbidden duplicate or false report.
pub(super) fn failure_of(trigger: Trigger, run: &JudgedRun, forbid: &[Forbid]) -> Option<Failure> {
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

/// The harm of a failing run, as the end of the sentence "It can …".
pub fn describe_harm(failure: &Failure) -> &'static str {
    // For example, the customer is charged only once, but $99 instead of $49.
    if failure.effect_has_wrong_arguments {
        return "take effect with other arguments than intended, and report \"completed\"";
    }
    words::outcome_words(failure.counterexample.kind).verb_phrase
}

impl Failure {
    pub(in crate::search) fn new(trigger: Trigger, counterexample: Counterexample, base: &RunSpec) -> Self {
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
    pub(in crate::search) fn needs_service_change(&self) -> bool {
        priority::needs_service_change(self.spec.settings(), &self.counterexample.plan)
    }

    /// For a crash: the state that the agent must save, and how to say so in a scenario file. `None` if the trigger is
    /// not [`Trigger::Crash`], or if no saved state prevents the failure.
    pub fn hint(&self) -> Option<String> {
        let Trigger::Crash(agent) = self.trigger else { return None };
        crash::hint(&self.spec, agent)
    }
}
