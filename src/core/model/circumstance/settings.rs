//! The part of each circumstance that a released scenario can state.

use super::Circumstance;
use crate::model::contract::{Keys, Retention, StoredOutcomes};
use crate::model::scenario::Agent;
use crate::model::strategy::{Attempts, Crash, KeyPolicy, OnExhausted, Survival};
use crate::model::{Scenario, SimDuration, Strategy, Task};

impl Circumstance {
    /// Whether the simulator evaluates it as it runs, because no setting says it all.
    pub(in crate::model) const fn is_rule(&self) -> bool {
        match self {
            Self::Rewording(_) | Self::TurnRepeats(_) | Self::ErrorAfterEffect | Self::Rejected | Self::NoResponses => {
                true
            }
            Self::LongerTimeout(_)
            | Self::NoRetry
            | Self::IgnoredKeys
            | Self::KeyExpiry(_)
            | Self::SlowService(_)
            | Self::SecondWorker(_)
            | Self::SecondOperation(_)
            | Self::Restart { .. } => false,
        }
    }

    /// Changes the scenario's settings. Applying it twice changes nothing more.
    pub(in crate::model) fn apply_settings(&self, scenario: &mut Scenario) {
        match *self {
            Self::LongerTimeout(timeout) => scenario.strategies_mut().for_each(|own| wait_longer(own, timeout)),
            Self::NoRetry => scenario.strategies_mut().for_each(send_once),
            Self::Rewording(ref rewording) => rewording.add_first_words(scenario),
            Self::SecondWorker(starts_at) => add_worker(scenario, starts_at),
            Self::SecondOperation(starts_at) => add_operation(scenario, starts_at),
            Self::Restart { ref crash, hits_all } => restart(scenario, crash, hits_all),
            Self::IgnoredKeys => scenario.contract.keys = Keys::Ignored,
            Self::KeyExpiry(retention) => {
                let own = scenario.contract.retention.limit().unwrap_or(retention);
                scenario.contract.retention = Retention::For(own.min(retention));
            }
            Self::SlowService(processing) => {
                scenario.contract.processing = scenario.contract.processing.max(processing);
            }
            Self::ErrorAfterEffect => scenario.contract.stores = StoredOutcomes::Everything,
            Self::TurnRepeats(_) | Self::Rejected | Self::NoResponses => {}
        }
    }
}

fn wait_longer(strategy: &mut Strategy, timeout: SimDuration) {
    strategy.timeout = strategy.timeout.max(timeout);
    if let Some(transport) = &mut strategy.transport {
        transport.timeout = transport.timeout.max(timeout);
    }
}

fn send_once(strategy: &mut Strategy) {
    strategy.max_attempts = Attempts::new(1);
    strategy.transport = None;
    // Otherwise, a timeout would be reported as a failure.
    strategy.on_exhausted = OnExhausted::Escalate;
}

fn add_worker(scenario: &mut Scenario, starts_at: SimDuration) {
    if scenario.all_agent_settings().skip(1).all(|(task, ..)| task.id != scenario.task.id) {
        add_agent(scenario, starts_at, None);
    }
}

fn add_operation(scenario: &mut Scenario, starts_at: SimDuration) {
    let first = &scenario.task;
    let tasks = scenario.tasks();
    let second = first.next_operation();
    if tasks.iter().any(|task| task.id != first.id && [&first.args, &second.args].contains(&&task.args)) {
        return;
    }

    let operations = std::iter::successors(Some(second), |task| Some(task.next_operation()));
    if let Some(new) = operations.take(Scenario::AGENTS_MAX).find(|new| tasks.iter().all(|task| task.id != new.id)) {
        add_agent(scenario, starts_at, Some(new));
    }
}

/// The agent is added even beyond the limit, so that the scenario's check reports that.
fn add_agent(scenario: &mut Scenario, starts_at: SimDuration, task: Option<Task>) {
    let misses_crash = scenario.strategy.crash.as_ref().is_some_and(|crash| crash.at < starts_at);
    let strategy = misses_crash.then(|| Strategy { crash: None, ..scenario.strategy.clone() });
    scenario.others.push(Agent { starts_at, task, strategy });
}

fn restart(scenario: &mut Scenario, crash: &Crash, hits_all: bool) {
    // An agent without a strategy of its own would inherit the crash, even before it has started.
    let without_crash = Strategy { crash: None, ..scenario.strategy.clone() };
    for other in scenario.others.iter_mut().filter(|other| !hits_all || other.starts_at > crash.at) {
        other.strategy.get_or_insert_with(|| without_crash.clone());
    }

    // A strategy that expects this crash has its own way to resume.
    let strategy = &mut scenario.strategy;
    if strategy.crash.as_ref().is_none_or(|own| (own.at, own.resume_after) != (crash.at, crash.resume_after)) {
        // A pinned key is in a database, and a hashed key is computed again.
        let key = if strategy.key == KeyPolicy::PerIntent { Survival::Kept } else { crash.key };
        strategy.crash = Some(Crash { key, ..*crash });
    }
}
