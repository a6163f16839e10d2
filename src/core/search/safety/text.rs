//! How a report describes a run that fails the safety check.
//!
//! A report gives the run's harm, such as a duplicate, and its causes, such as "the agent crashes after 40 s and
//! restarts 5 s later".

use super::{Failure, Trigger};
use crate::model::fault::{Call, MessageDelivery};
use crate::model::kind::words;
use crate::model::spec::RunSpec;
use crate::model::{FaultPlan, SimDuration, Time};
use crate::search::bounds::FaultKind;
use crate::search::counterexample::Counterexample;
use crate::search::culprit::CulpritSetting;
use crate::search::extra::crash;
use crate::search::extra::exhaustion::{MessageCount, describe_abridged};
use crate::trace::OutcomeKind;

/// The harm of a failing run, as the end of the sentence "It can …".
pub fn describe_harm(failure: &Failure) -> &'static str {
    let kind = failure.counterexample.kind;
    if kind != OutcomeKind::FalseSuccess {
        return words::outcome_words(kind).verb_phrase;
    }
    if failure.spec.simulate().is_ok_and(|run| run.unintended_success().is_some()) {
        "take effect with other arguments than intended, and report \"completed\""
    } else {
        "report \"completed\" although nothing took effect"
    }
}

/// What to save for a crash, as JSON that the user will paste into `file`. It leaves the results of that file's own run
/// as they are.
pub fn crash_hint(failure: &Failure, file: &RunSpec) -> Option<String> {
    let Trigger::Crash(agent) = failure.trigger else { return None };
    crash::hint(&failure.spec, agent, Some(file))
}

impl Failure {
    /// What goes wrong in the run, as a clause.
    pub fn describe(&self) -> String {
        match self.trigger {
            // These runs have few faults, so each fault is listed.
            Trigger::Faults | Trigger::OrdinaryEvent | Trigger::ServiceCrash => {
                self.describe_causes(FaultPlan::describe_with_ordinals)
            }
            Trigger::SecondOperation => {
                format!("the key is hashed; {}", self.describe_causes(FaultPlan::describe_with_ordinals))
            }

            // These runs can have a fault on every attempt, so a long list is abridged: "…; the same up to call 9".
            Trigger::Exhaustion => self.describe_faults(describe_abridged),
            Trigger::LateRequests | Trigger::Witness => self.describe_causes(describe_abridged),
            Trigger::Rewording => format!("the key is hashed; {}", self.describe_causes(describe_abridged)),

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
            let downtime = crash.resume_after.readable();
            causes.push(format!("the agent crashes after {} and restarts {downtime} later", crash.at.readable()));
        }
        causes.extend(self.spec.describe_circumstances());

        // `plan.pauses` sets the lengths of jittered backoffs. They can be a cause too, but `plan.is_empty()` ignores
        // them.
        if !plan.is_empty() || !plan.pauses.is_empty() {
            causes.push(self.describe_faults(describe_plan));
        }

        if causes.is_empty() {
            "every message arrives in time, and nothing crashes".to_owned()
        } else {
            causes.join("; ")
        }
    }

    fn describe_faults(&self, describe_plan: fn(&FaultPlan) -> String) -> String {
        self.describe_total_loss().unwrap_or_else(|| describe_plan(&self.counterexample.plan))
    }

    /// For example, "all 3 responses are lost". `None` if the run has one call, or any other plan.
    fn describe_total_loss(&self) -> Option<String> {
        let plan = &self.counterexample.plan;
        if plan.calls.len() < 2 {
            return None;
        }

        let losses = [(FaultKind::ResponseLost, "responses"), (FaultKind::RequestLost, "requests")];
        let (_, messages) = losses.into_iter().find(|(kind, _)| {
            let lose = |call: Call| kind.of_call(call, MessageDelivery::Delivered, SimDuration::ZERO);
            *plan
                == FaultPlan {
                    calls: plan.calls.iter().map(|fault| lose(fault.call)).collect(),
                    ..FaultPlan::default()
                }
        })?;

        let sent = MessageCount::of(&self.spec.simulate().ok()?).calls;
        if !plan.calls.iter().map(|fault| fault.call.get()).eq(1..=sent) {
            return None;
        }
        Some(if sent == 2 { format!("both {messages} are lost") } else { format!("all {sent} {messages} are lost") })
    }

    /// Describes the setting that has led to the harm, such as a short timeout. `None` if there is no such setting, or
    /// if the description of a fault or a circumstance already names it.
    fn describe_harmful_setting(&self) -> Option<String> {
        let culprit = CulpritSetting::find(&self.spec.simulate().ok()?, self.counterexample.kind)?;
        // The description of a leased request's fault already names the lease.
        let is_described_as_fault = matches!(culprit, CulpritSetting::ExpiredLease(_));
        if is_described_as_fault || culprit.comes_from_circumstance(&self.spec) {
            return None;
        }
        Some(culprit.describe(&self.spec))
    }
}
