//! A list of faults that breaks a policy, such as "the response to call 1 is lost", with its outcome.

use super::bounds::Forbid;
use crate::model::{Fault, FaultPlan, Scenario, Text, Time};
use crate::trace::{Event, EventKind, OutcomeKind, Trace};

/// A fault plan with a forbidden outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Counterexample {
    /// The faults to inject.
    pub plan: FaultPlan,
    /// The time of the last commit or report.
    pub at: Time,
    /// The rule that the plan violates.
    pub forbidden: Forbid,
    /// The outcome of the agent that violates it.
    pub kind: OutcomeKind,
}

impl Counterexample {
    pub(super) fn of_run(run: &Trace, forbidden: Forbid, kind: OutcomeKind) -> Self {
        Self { plan: run.scenario().fault.plan.clone(), at: settled_at(run.events()), forbidden, kind }
    }

    /// The scenario `base` with this plan as its fault, ready to save or simulate.
    pub fn scenario(&self, base: &Scenario) -> Scenario {
        let name = format!("counterexample: {} under {}", base.strategy.name, base.contract.name);
        let fault = Fault { name: Text::new("found by search"), plan: self.plan.clone() };
        Scenario { name: Text::new(&name), fault, about: None, expect: None, ..base.clone() }
    }
}

/// The time of the last commit or report.
pub(super) fn settled_at(events: &[Event]) -> Time {
    let settles = |event: &&Event| matches!(event.what, EventKind::Committed { .. } | EventKind::Reported(_));
    events.iter().rfind(settles).map_or(Time::ZERO, |event| event.at)
}
