//! Writes circumstances into the fields of a scenario. For example, `key-expires` shortens the contract's retention,
//! and `second-worker` adds an agent, unless the file has an identical agent already.
//!
//! A rewording also needs a [rule](super): "March invoice" goes into the task's arguments, and the rule rewords the
//! retry.

use super::Circumstance;
use super::restart::apply_restart;
use crate::model::contract::{Keys, Retention, StoredOutcomes};
use crate::model::scenario::Agent;
use crate::model::strategy::{Attempts, OnExhausted};
use crate::model::{Scenario, SimDuration, Strategy, Task};

/// A circumstance needs another agent, but the scenario already has the maximum number.
struct TooManyAgents;

impl Scenario {
    /// A copy with the circumstances written into its fields, and the circumstances that are left out because they
    /// would add an agent beyond [`Scenario::AGENTS_MAX`].
    ///
    /// The copy keeps only the circumstances that its fields do not fully express, so it gives the same run. Some of
    /// them have also set a field, as `model-rewords` sets the first call's words. Applying them again changes nothing.
    pub(in crate::model) fn apply_circumstances(&self) -> (Self, Vec<&Circumstance>) {
        let mut in_order: Vec<&Circumstance> = self.circumstances.iter().collect();
        in_order.sort_by_key(|circumstance| circumstance.kind());

        let mut settings = self.clone();
        let mut left_out = Vec::new();
        for circumstance in in_order {
            if let Err(TooManyAgents) = circumstance.apply_settings(&mut settings, self) {
                left_out.push(circumstance);
            }
        }

        let mut remaining = std::mem::take(&mut settings.circumstances);
        remaining
            .retain(|circumstance| circumstance.needs_simulator_rule(&settings) || left_out.contains(&circumstance));
        (Self { circumstances: remaining, ..settings }, left_out)
    }
}

impl Circumstance {
    /// Applies this circumstance to `scenario`, which other circumstances may have changed already.
    /// `scenario_in_file` has no circumstance applied, so a restart can see which strategies the user wrote.
    fn apply_settings(&self, scenario: &mut Scenario, scenario_in_file: &Scenario) -> Result<(), TooManyAgents> {
        match *self {
            Self::LongerTimeout(timeout) => {
                scenario.strategies_mut().for_each(|strategy| wait_longer(strategy, timeout));
            }
            Self::NoRetry => scenario.strategies_mut().for_each(send_once),
            Self::Rewording(ref rewording) => rewording.set_first_call_arguments(scenario),
            Self::SecondWorker(starts_at) => add_worker(scenario, starts_at)?,
            Self::SecondOperation(starts_at) => add_operation(scenario, starts_at)?,
            Self::Restart { ref crash, all_agents } => apply_restart(scenario, scenario_in_file, crash, all_agents),
            Self::IgnoredKeys => scenario.contract.keys = Keys::Ignored,
            Self::KeyExpiry(retention) => {
                let current = scenario.contract.retention.limit().unwrap_or(retention);
                scenario.contract.retention = Retention::For(current.min(retention));
            }
            Self::SlowService(processing) => {
                scenario.contract.processing = scenario.contract.processing.max(processing);
            }
            // The simulator injects the 500. This makes the service store it, and replay it to a retry with that key.
            Self::ErrorAfterEffect => scenario.contract.stores = StoredOutcomes::Everything,
            // No field can express a repeat of the agent's whole turn, a service that rejects every request, the loss
            // of every response, or a person's decision. The simulator applies these as rules.
            Self::TurnRepeats(_) | Self::Rejected | Self::NoResponses | Self::PersonDecides(_) => {}
        }
        Ok(())
    }

    /// Whether the simulator must apply this circumstance. `settings` is the scenario with all circumstances applied.
    fn needs_simulator_rule(&self, settings: &Scenario) -> bool {
        match self {
            Self::Rewording(_)
            | Self::TurnRepeats(_)
            | Self::ErrorAfterEffect
            | Self::Rejected
            | Self::NoResponses
            | Self::PersonDecides(_) => true,
            // A restart goes into the `crash` field of the first agent's strategy. If the file already uses that field
            // for a crash at another time, the simulator must schedule an additional restart.
            Self::Restart { .. } => {
                let first_agent = 0;
                self.additional_restart_of(first_agent, settings).is_some()
            }
            Self::LongerTimeout(_)
            | Self::NoRetry
            | Self::IgnoredKeys
            | Self::KeyExpiry(_)
            | Self::SlowService(_)
            | Self::SecondWorker(_)
            | Self::SecondOperation(_) => false,
        }
    }

    /// A clause that names this circumstance with the value that the run uses. If `slow-service` asks for 45 s and the
    /// file's service takes 60 s anyway, that is "the service takes 60 s".
    pub fn describe_in(&self, settings: &Scenario) -> String {
        let used = match *self {
            Self::LongerTimeout(_) => Self::LongerTimeout(settings.strategy.timeout),
            Self::KeyExpiry(retention) => Self::KeyExpiry(settings.contract.retention.limit().unwrap_or(retention)),
            Self::SlowService(_) => Self::SlowService(settings.contract.processing),
            _ => return self.describe(&settings.task),
        };
        used.describe(&settings.task)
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
    // The transport is an SDK below the agent, which would resend by itself.
    strategy.transport = None;
    // Otherwise, a timeout would be reported as a failure.
    strategy.on_exhausted = OnExhausted::Escalate;
}

/// The tasks of the agents that start at this time with the first agent's strategy.
fn tasks_of_inheriting_agents(scenario: &Scenario, starts_at: SimDuration) -> impl Iterator<Item = &Task> {
    let alike = scenario.others.iter().filter(move |other| other.starts_at == starts_at && other.strategy.is_none());
    alike.map(|other| other.task.as_ref().unwrap_or(&scenario.task))
}

fn add_worker(scenario: &mut Scenario, starts_at: SimDuration) -> Result<(), TooManyAgents> {
    let already_exists = tasks_of_inheriting_agents(scenario, starts_at).any(|task| task.id == scenario.task.id);
    if already_exists {
        return Ok(());
    }
    add_agent(scenario, starts_at, None)
}

fn add_operation(scenario: &mut Scenario, starts_at: SimDuration) -> Result<(), TooManyAgents> {
    let already_exists =
        tasks_of_inheriting_agents(scenario, starts_at).any(|task| task.is_second_operation_of(&scenario.task));
    if already_exists {
        return Ok(());
    }

    // After `task-42`, take the first of `task-43`, `task-44` and so on that no agent has yet.
    let tasks = scenario.tasks();
    let operations = std::iter::successors(Some(scenario.task.next_operation()), |task| Some(task.next_operation()));
    let new = operations.take(Scenario::AGENTS_MAX).find(|new| tasks.iter().all(|task| task.id != new.id));
    add_agent(scenario, starts_at, Some(new.ok_or(TooManyAgents)?))
}

fn add_agent(scenario: &mut Scenario, starts_at: SimDuration, task: Option<Task>) -> Result<(), TooManyAgents> {
    let agent_count = 1 + scenario.others.len();
    if agent_count >= Scenario::AGENTS_MAX {
        return Err(TooManyAgents);
    }

    // The new agent normally inherits the strategy. It cannot crash before it starts, so if the strategy has such an
    // early crash, the agent gets a copy without it.
    let strategy = match &scenario.strategy.crash {
        Some(crash) if crash.at < starts_at => Some(Strategy { crash: None, ..scenario.strategy.clone() }),
        _ => None,
    };
    scenario.others.push(Agent { starts_at, task, strategy });
    Ok(())
}
