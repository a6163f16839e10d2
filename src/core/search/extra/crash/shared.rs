//! Crashes all agents that share a strategy, so that they keep their crash from the circumstance `agent-restarts`.
//!
//! Suppose that agent B uses the strategy of the first agent, A. Its `crash` field says 20 s, and `agent-restarts`
//! crashes both agents at 60 s. The safety check wants B to crash at 1 s, just after its charge:
//!
//! | The check edits the `crash` field of | A crashes at | B crashes at |
//! |---|---|---|
//! | Nothing | 20 s and 60 s | 20 s and 60 s |
//! | A copy of the strategy for B, as it normally does | 20 s and 60 s | 1 s |
//! | The shared strategy, as this file does | 1 s and 60 s | 1 s and 60 s |
//!
//! The copy loses the crash at 60 s, because only the first agent's strategy can crash twice in the simulator. That
//! would hide any harm that needs both of B's crashes, so the check tries both edits.

use super::{CrashRun, crash_at_worst_moment, strategy_with_crash};
use crate::model::AgentId;
use crate::model::spec::RunSpec;
use crate::model::strategy::Crash;

/// One run for each agent like A and B above. The shared crash comes just after that agent's charge.
pub(super) fn runs(spec: &RunSpec) -> Vec<CrashRun> {
    let mut runs = Vec::new();
    for agent in agents_sharing_two_crashes(spec) {
        if let Some(run) = crash_at_worst_moment(spec, agent, with_shared_crash).transpose() {
            runs.push((agent, run));
        }
    }
    runs
}

/// The agents that crash twice on one shared strategy, like A and B above. Most runs have none.
pub(super) fn agents_sharing_two_crashes(spec: &RunSpec) -> Vec<AgentId> {
    let crashing_twice: Vec<AgentId> = spec.agent_ids().filter(|agent| crashes_twice(spec, *agent)).collect();
    let is_strategy_shared = crashing_twice.len() > 1;
    if is_strategy_shared { crashing_twice } else { Vec::new() }
}

/// Whether `agent-restarts` crashes the agent, in addition to the `crash` field of its strategy.
fn crashes_twice(spec: &RunSpec, agent: AgentId) -> bool {
    let mut circumstances = spec.circumstances().iter();
    circumstances.any(|circumstance| circumstance.additional_restart_of(agent.index(), spec.settings()).is_some())
}

/// Replaces the `crash` field of the first agent's strategy, which `agent` must own or share. If `crash` is `None`,
/// only the crash from `agent-restarts` remains.
pub(super) fn with_shared_crash(spec: &RunSpec, agent: AgentId, crash: Option<Crash>) -> RunSpec {
    let new_strategy = strategy_with_crash(spec, agent, crash);
    spec.edited(|parts| {
        // An agent cannot crash before it starts. An agent that starts after the new crash therefore keeps a copy of
        // the original strategy. As with any copy, that agent then crashes only once.
        for (agent_index, other) in (1..).zip(&spec.base_scenario().others) {
            let starts_after_crash = new_strategy.crash.as_ref().is_some_and(|crash| other.starts_at > crash.at);
            if starts_after_crash {
                parts.ensure_own_strategy(agent_index);
            }
        }
        parts.base_scenario.strategy = new_strategy;
    })
}
