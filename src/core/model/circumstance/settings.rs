//! Writes circumstances into the fields of a scenario. `plain` is the scenario before that, and `settings` the result.
//!
//! Some change a value: `key-expires` shortens the contract's retention. Others add to what the file has:
//! `second-worker` adds an agent, unless the file has the very same one already.
//!
//! Agent 0 is the first agent, and agent 1 is `others[0]`. If the `strategy` or `task` of another agent is `None`, it
//! inherits that of the first. A crash is a field of a strategy, so it is inherited too.

use super::Circumstance;
use crate::model::contract::{Keys, Retention, StoredOutcomes};
use crate::model::scenario::Agent;
use crate::model::strategy::{Attempts, Crash, KeyPolicy, OnExhausted, Survival};
use crate::model::{Scenario, SimDuration, Strategy, Task};

/// The scenario has no room for the agent that a circumstance adds.
pub(in crate::model) struct TooManyAgents;

impl Circumstance {
    /// Whether it is a *rule*: a circumstance that the simulator must apply as it runs, because no field of `settings`
    /// can hold it. For example, no field says "lose every response", but `key-expires` is only a short retention.
    pub(in crate::model) fn is_rule(&self, settings: &Scenario) -> bool {
        match self {
            Self::Rewording(_)
            | Self::TurnRepeats(_)
            | Self::ErrorAfterEffect
            | Self::Rejected
            | Self::NoResponses
            | Self::PersonDecides(_) => true,
            // A restart normally becomes the strategy's `crash`. It is a rule only if another crash has that field.
            Self::Restart { .. } => self.second_crash_of(0, settings).is_some(),
            Self::LongerTimeout(_)
            | Self::NoRetry
            | Self::IgnoredKeys
            | Self::KeyExpiry(_)
            | Self::SlowService(_)
            | Self::SecondWorker(_)
            | Self::SecondOperation(_) => false,
        }
    }

    /// The crash of this restart, if the agent's strategy could not take it, because a strategy holds only one.
    ///
    /// For example, the file has a crash at 60 s, and `agent-restarts` adds one at 3 s. This returns the latter. It is
    /// `None` if the restart spares this agent, or is in its strategy already.
    pub(crate) fn second_crash_of(&self, agent: usize, settings: &Scenario) -> Option<&Crash> {
        let Self::Restart { crash, hits_all } = self else { return None };
        // A restart always hits the first agent. With `hits_all`, it also hits those that inherit its strategy.
        let is_hit = agent == 0 || (*hits_all && settings.others[agent - 1].strategy.is_none());
        let (_, strategy, _) = settings.agent_settings(agent);
        let own = strategy.crash.as_ref()?;
        // If the two overlap, `add_crash` has stored the restart as `own`, or merged it into that.
        if is_hit && !own.overlaps(crash) { Some(crash) } else { None }
    }

    /// A clause that names it with the value that the run uses. If `slow-service` asks for 45 s and the file's service
    /// takes 60 s anyway, that is "the service takes 60 s".
    pub fn describe_in(&self, settings: &Scenario) -> String {
        let used = match *self {
            Self::LongerTimeout(_) => Self::LongerTimeout(settings.strategy.timeout),
            Self::KeyExpiry(own) => Self::KeyExpiry(settings.contract.retention.limit().unwrap_or(own)),
            Self::SlowService(_) => Self::SlowService(settings.contract.processing),
            _ => return self.describe(&settings.task),
        };
        used.describe(&settings.task)
    }

    /// Applies this circumstance to `scenario`, a copy of `plain` to which those of earlier kinds have been applied.
    pub(in crate::model) fn apply_settings(
        &self,
        scenario: &mut Scenario,
        plain: &Scenario,
    ) -> Result<(), TooManyAgents> {
        match *self {
            Self::LongerTimeout(timeout) => scenario.strategies_mut().for_each(|own| wait_longer(own, timeout)),
            Self::NoRetry => scenario.strategies_mut().for_each(send_once),
            Self::Rewording(ref rewording) => rewording.add_first_words(scenario),
            Self::SecondWorker(starts_at) => add_worker(scenario, starts_at)?,
            Self::SecondOperation(starts_at) => add_operation(scenario, starts_at)?,
            Self::Restart { ref crash, hits_all } => restart(scenario, plain, crash, hits_all),
            Self::IgnoredKeys => scenario.contract.keys = Keys::Ignored,
            Self::KeyExpiry(retention) => {
                let own = scenario.contract.retention.limit().unwrap_or(retention);
                scenario.contract.retention = Retention::For(own.min(retention));
            }
            Self::SlowService(processing) => {
                scenario.contract.processing = scenario.contract.processing.max(processing);
            }
            // The simulator injects the 500. This makes the service store it, and replay it to a retry with that key.
            Self::ErrorAfterEffect => scenario.contract.stores = StoredOutcomes::Everything,
            Self::TurnRepeats(_) | Self::Rejected | Self::NoResponses | Self::PersonDecides(_) => {}
        }
        Ok(())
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
fn tasks_starting_at(scenario: &Scenario, starts_at: SimDuration) -> impl Iterator<Item = &Task> {
    let alike = scenario.others.iter().filter(move |other| other.starts_at == starts_at && other.strategy.is_none());
    alike.map(|other| other.task.as_ref().unwrap_or(&scenario.task))
}

fn add_worker(scenario: &mut Scenario, starts_at: SimDuration) -> Result<(), TooManyAgents> {
    if tasks_starting_at(scenario, starts_at).any(|task| task.id == scenario.task.id) {
        return Ok(());
    }
    add_agent(scenario, starts_at, None)
}

fn add_operation(scenario: &mut Scenario, starts_at: SimDuration) -> Result<(), TooManyAgents> {
    if tasks_starting_at(scenario, starts_at).any(|task| task.is_second_operation_of(&scenario.task)) {
        return Ok(());
    }

    // After `task-42`, take the first of `task-43`, `task-44` and so on that no agent has yet.
    let tasks = scenario.tasks();
    let operations = std::iter::successors(Some(scenario.task.next_operation()), |task| Some(task.next_operation()));
    let new = operations.take(Scenario::AGENTS_MAX).find(|new| tasks.iter().all(|task| task.id != new.id));
    add_agent(scenario, starts_at, Some(new.ok_or(TooManyAgents)?))
}

fn add_agent(scenario: &mut Scenario, starts_at: SimDuration, task: Option<Task>) -> Result<(), TooManyAgents> {
    if scenario.others.len() + 1 >= Scenario::AGENTS_MAX {
        return Err(TooManyAgents);
    }

    // The agent shares the first one's strategy, but not a crash from before its own start.
    let strategy = match &scenario.strategy.crash {
        Some(crash) if crash.at < starts_at => Some(Strategy { crash: None, ..scenario.strategy.clone() }),
        _ => None,
    };
    scenario.others.push(Agent { starts_at, task, strategy });
    Ok(())
}

/// Crashes the first agent. With `hits_all`, also crashes those that follow its strategy and have started by then.
fn restart(scenario: &mut Scenario, plain: &Scenario, crash: &Crash, hits_all: bool) {
    for (index, other) in scenario.others.iter_mut().enumerate() {
        // This asks `plain`, because `add_agent` may have given an agent a copy of the first one's strategy. An agent
        // that `plain` lacks was added by a circumstance, and always follows the first.
        let follows_first = plain.others.get(index).is_none_or(|stated| stated.strategy.is_none());
        let is_hit = hits_all && follows_first && other.starts_at <= crash.at;
        match &mut other.strategy {
            // It has such a copy, so it would not inherit the restart.
            Some(own) if is_hit => add_crash(own, crash),
            // It must be spared, so it gets a copy of the strategy from before the restart is added.
            None if !is_hit => other.strategy = Some(scenario.strategy.clone()),
            // Either its own strategy spares it, or it inherits the restart below.
            Some(_) | None => {}
        }
    }
    add_crash(&mut scenario.strategy, crash);
}

fn add_crash(strategy: &mut Strategy, crash: &Crash) {
    // `PerIntent` also stands for pinned and hashed keys. No crash loses those: they are saved, or computed again.
    let key = if strategy.key == KeyPolicy::PerIntent { Survival::Kept } else { crash.key };
    let added = Crash { key, ..*crash };
    match &mut strategy.crash {
        None => strategy.crash = Some(added),
        Some(own) if own.overlaps(&added) => *own = own.merged(&added),
        // A strategy holds only one crash. The simulator gets this one separately, from `second_crash_of`.
        Some(_) => {}
    }
}

impl Crash {
    /// When the agent is back, from the start of the run.
    pub(crate) fn ends_at(&self) -> SimDuration {
        self.at + self.resume_after
    }

    /// Whether one crash comes while the agent is down from the other, or just as it resumes.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.at <= other.ends_at() && other.at <= self.ends_at()
    }

    /// Two overlapping crashes as one. Only what survives both survives it.
    fn merged(&self, other: &Self) -> Self {
        let at = self.at.min(other.at);
        let down = SimDuration::ms(self.ends_at().max(other.ends_at()).as_ms() - at.as_ms());
        let survival = |own, others| if own == Survival::Kept { others } else { Survival::Lost };
        Self {
            at,
            resume_after: down.min(SimDuration::MAX),
            key: survival(self.key, other.key),
            progress: survival(self.progress, other.progress),
        }
    }
}
