//! Puts an agent's crash into words, for the report of a safety check that the crash has made fail.

use super::{DEFAULT_CRASH, strategy_of};
use crate::model::strategy::{Crash, KeyPolicy, Survival};
use crate::model::{AgentId, Scenario};

/// Describes a crash just after the effect: "the agent crashes after the charge, and starts over".
pub(in crate::search) fn describe(scenario: &Scenario, agent: AgentId) -> String {
    let strategy = strategy_of(scenario, agent);
    let crash = strategy.crash.as_ref().unwrap_or(&DEFAULT_CRASH);
    let Crash { key: key_survival, progress: progress_survival, .. } = crash;
    let restart = match (strategy.key, key_survival, progress_survival) {
        // Only a `PerRun` key, which is random and held in memory, can be lost.
        (KeyPolicy::PerRun, Survival::Lost, _) => "restarts with a new key",
        (_, _, Survival::Lost) => "starts over",
        (_, _, Survival::Kept) => "resumes",
    };
    let clause = format!("{} crashes after the charge, and {restart}", agent_name(scenario, agent));
    // If the task is not a payment, replace the word "charge".
    scenario.task.effect().substitute_nouns(&clause)
}

/// Describes another kind of crash, in which the agent stays down until the service has forgotten its key.
pub(in crate::search) fn describe_late_restart(scenario: &Scenario, agent: AgentId) -> String {
    let downtime = strategy_of(scenario, agent).crash.as_ref().unwrap_or(&DEFAULT_CRASH).resume_after.human();
    let agent_name = agent_name(scenario, agent);
    format!("{agent_name} crashes after its first request, and resends an expired key {downtime} later")
}

pub(super) fn agent_name(scenario: &Scenario, agent: AgentId) -> String {
    if scenario.others.is_empty() { "the agent".to_owned() } else { agent.to_string() }
}
