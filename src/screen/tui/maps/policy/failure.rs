//! The ways in which a policy fails: under the search, or in two runs that the search does not cover.

use crate::model::fault::{Call, CallFault, MessageDelivery};
use crate::model::strategy::{Crash, Survival};
use crate::model::{Fault, FaultPlan, Scenario, SimDuration, Text};
use crate::search::explore::Findings;
use crate::search::fix::is_wrong;
use crate::sim::simulate;
use crate::trace::OutcomeKind;

/// A policy that can make more calls is not tried with every response lost, because each frame runs this.
const CALLS_MAX: u32 = 30;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::tui) enum Trigger {
    /// The smallest fault plan that the search found.
    Faults,
    /// The agent crashes after the commit, and starts over.
    Crash,
    /// No response ever arrives, so the agent runs out of attempts.
    NoResponses,
}

/// A run that ends in a duplicate or a false report.
pub(in crate::tui) struct Failure {
    pub(in crate::tui) trigger: Trigger,
    pub(in crate::tui) outcome: OutcomeKind,
    pub(in crate::tui) scenario: Scenario,
}

impl Failure {
    pub(super) fn find(scenario: &Scenario, findings: &Findings) -> Option<Self> {
        if let Some(smallest) = &findings.smallest {
            return Some(Self {
                trigger: Trigger::Faults,
                outcome: smallest.kind,
                scenario: smallest.scenario(scenario),
            });
        }
        let runs = [(Trigger::Crash, with_crash(scenario)), (Trigger::NoResponses, without_responses(scenario))];
        runs.into_iter().find_map(|(trigger, scenario)| {
            let scenario = scenario?;
            let outcome = simulate(&scenario).ok()?.worst();
            is_wrong(outcome).then_some(Self { trigger, outcome, scenario })
        })
    }
}

fn with_crash(scenario: &Scenario) -> Option<Scenario> {
    // The search has already used the scenario's own crash.
    if scenario.strategy.crash.is_some() {
        return None;
    }
    let committed = scenario.network.latency.as_ms() + scenario.contract.processing.as_ms();
    let mut crashing = with_fault(scenario, "none", FaultPlan::default());
    crashing.strategy.crash = Some(Crash {
        at: SimDuration::ms(committed + 1),
        resume_after: SimDuration::secs(5),
        key: Survival::Lost,
        progress: Survival::Lost,
    });
    Some(crashing)
}

fn without_responses(scenario: &Scenario) -> Option<Scenario> {
    let strategy = &scenario.strategy;
    let resends = strategy.transport.as_ref().map_or(0, |transport| transport.retries.get());
    let calls = strategy.max_attempts.get() * (1 + resends);
    if calls > CALLS_MAX {
        return None;
    }
    let lose = |call| CallFault { response: MessageDelivery::Lost, ..CallFault::none(Call::new(call)) };
    let plan = FaultPlan { calls: (1..=calls).map(lose).collect(), ..FaultPlan::default() };
    Some(with_fault(scenario, "every response lost", plan))
}

fn with_fault(scenario: &Scenario, name: &str, plan: FaultPlan) -> Scenario {
    Scenario { fault: Fault { name: Text::new(name), plan }, ..scenario.clone() }
}
