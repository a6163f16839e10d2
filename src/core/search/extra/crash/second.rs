//! Keeps an agent's *second crash* while the safety check moves its first crash to the worst moment.
//!
//! A strategy has one `crash` field. If the circumstance `agent-restarts` names another time, the first agent crashes
//! twice. If that circumstance is set for all agents, the second crash also hits each agent that *inherits* the first
//! agent's strategy. The simulator never gives it to a further agent that has a strategy of its own.
//!
//! The check normally crashes one agent by giving it a strategy of its own, which loses the second crash. Suppose that
//! agent B inherits from agent A, both have a second crash at 60 s, and B's worst moment is at 1 s:
//!
//! | The check edits | B crashes at |
//! |---|---|
//! | B's own copy of the strategy | 1 s |
//! | The shared strategy | 1 s and 60 s |
//!
//! The first run alone would miss any harm that needs both crashes, so the check makes both runs.

use super::{CrashRun, crash_at_worst_moment, strategy_with_crash};
use crate::model::AgentId;
use crate::model::spec::RunSpec;
use crate::model::strategy::Crash;

/// One run for each agent that shares a second crash. The shared strategy crashes at that agent's worst moment.
pub(super) fn runs_with_both_crashes(spec: &RunSpec) -> Vec<CrashRun> {
    let mut runs = Vec::new();
    for agent in agents_sharing_second_crash(spec) {
        if let Some(run) = crash_at_worst_moment(spec, agent, with_shared_crash).transpose() {
            runs.push((agent, run));
        }
    }
    runs
}

/// The agents that have a second crash. Empty if only the first agent has one, because that agent needs no copy.
pub(super) fn agents_sharing_second_crash(spec: &RunSpec) -> Vec<AgentId> {
    let crashing_twice: Vec<AgentId> = spec.agent_ids().filter(|agent| has_second_crash(spec, *agent)).collect();
    if crashing_twice.len() > 1 { crashing_twice } else { Vec::new() }
}

/// Whether a circumstance crashes the agent, in addition to the crash in its strategy.
fn has_second_crash(spec: &RunSpec, agent: AgentId) -> bool {
    let mut circumstances = spec.circumstances().iter();
    circumstances.any(|circumstance| circumstance.additional_restart_of(agent.index(), spec.settings()).is_some())
}

/// Replaces the `crash` field of the first agent's strategy, which `agent` must have or inherit. If `crash` is `None`,
/// only the crash from `agent-restarts` remains.
pub(super) fn with_shared_crash(spec: &RunSpec, agent: AgentId, crash: Option<Crash>) -> RunSpec {
    let new_strategy = strategy_with_crash(spec, agent, crash);
    spec.edited(|parts| {
        // An agent cannot crash before it starts. An agent that starts after the new crash therefore keeps a copy of
        // the original strategy.
        for (agent_index, other) in (1..).zip(&spec.base_scenario().others) {
            let starts_after_crash = new_strategy.crash.as_ref().is_some_and(|crash| other.starts_at > crash.at);
            if starts_after_crash {
                parts.ensure_own_strategy(agent_index);
            }
        }
        parts.base_scenario.strategy = new_strategy;
    })
}
