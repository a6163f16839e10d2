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

use crate::model::spec::RunSpec;
use crate::model::{AgentId, Strategy};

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

/// Replaces the strategy of the first agent, and so of the agents that inherit it.
pub(super) fn with_shared_strategy(spec: &RunSpec, new_strategy: Strategy) -> RunSpec {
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
