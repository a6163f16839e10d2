//! Applies the circumstance `agent-restarts`, by adding a crash to the strategies of a scenario.
//!
//! A strategy holds only one crash, and the file may have given it one already. If the restart lasts from 3 s to 8 s:
//!
//! | The file's crash | The strategy's crash afterwards |
//! |---|---|
//! | None | 3 s to 8 s |
//! | 5 s to 20 s | 3 s to 20 s, because crashes that overlap are merged |
//! | 60 s to 70 s | Unchanged. The simulator schedules an *additional restart*. |

use super::Circumstance;
use crate::model::strategy::{Crash, KeyPolicy, Survival};
use crate::model::{Scenario, SimDuration, Strategy};

/// Where an agent in `Scenario::others` gets its strategy, and with it any crash.
enum StrategyOrigin<'a> {
    /// The file gives the agent a strategy of its own.
    File,
    /// The agent has none, so it uses the first agent's, `Scenario::strategy`.
    Inherited,
    /// A circumstance such as `second-worker` added the agent, with a crash-free copy of the first agent's strategy.
    Copied(&'a mut Strategy),
}

/// Restarts the first agent. With `all_agents`, also restarts each agent that has started by then, unless the file
/// gives that agent its own strategy. `in_file` is the scenario before any circumstance.
pub(super) fn apply_restart(scenario: &mut Scenario, in_file: &Scenario, restart: &Crash, all_agents: bool) {
    for (index, other) in scenario.others.iter_mut().enumerate() {
        let has_strategy_in_file = in_file.others.get(index).is_some_and(|agent| agent.strategy.is_some());
        let origin = if has_strategy_in_file {
            StrategyOrigin::File
        } else {
            other.strategy.as_mut().map_or(StrategyOrigin::Inherited, StrategyOrigin::Copied)
        };

        let restarts_too = all_agents && other.starts_at <= restart.at;
        match origin {
            StrategyOrigin::Copied(strategy) if restarts_too => add_restart(strategy, restart),
            // The agent must not inherit the restart that is added below, so it gets the strategy as it is now.
            StrategyOrigin::Inherited if !restarts_too => other.strategy = Some(scenario.strategy.clone()),
            _ => {}
        }
    }
    add_restart(&mut scenario.strategy, restart);
}

fn add_restart(strategy: &mut Strategy, restart: &Crash) {
    // No crash loses a `PerIntent` key, which is either saved or computed again.
    let key_survival = if strategy.key == KeyPolicy::PerIntent { Survival::Kept } else { restart.key };
    let added = Crash { key: key_survival, ..*restart };
    match &mut strategy.crash {
        None => strategy.crash = Some(added),
        Some(existing) if existing.overlaps(&added) => *existing = existing.merged(&added),
        // The strategy has no room for the restart, so the simulator gets it from `additional_restart_of`.
        Some(_) => {}
    }
}

impl Circumstance {
    /// The restart that the simulator must schedule for `agent`, because its strategy has a crash at another time.
    ///
    /// Agent 0 is the first agent, and agent 1 is `others[0]`. `settings` is the scenario after [`apply_restart`].
    pub(crate) fn additional_restart_of(&self, agent: usize, settings: &Scenario) -> Option<&Crash> {
        let Self::Restart { crash: restart, all_agents } = self else { return None };
        // Only the first agent's strategy can lack room: a `Copied` one had no crash, and a `File` one never restarts.
        let restarts_with_first_strategy = agent == 0 || (*all_agents && settings.others[agent - 1].strategy.is_none());
        if !restarts_with_first_strategy {
            return None;
        }

        // If the restart became the strategy's crash, or was merged into that crash, the two overlap.
        let strategy_holds_restart = settings.strategy.crash.as_ref()?.overlaps(restart);
        if strategy_holds_restart { None } else { Some(restart) }
    }
}

impl Crash {
    /// When the agent is back, from the start of the run.
    pub(crate) fn restarts_at(&self) -> SimDuration {
        self.at + self.resume_after
    }

    /// Whether one crash comes while the agent is down from the other, or just as it resumes.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.at <= other.restarts_at() && other.at <= self.restarts_at()
    }

    /// Two overlapping crashes as one. The key and the progress are lost if either crash loses them.
    fn merged(&self, other: &Self) -> Self {
        let at = self.at.min(other.at);
        let restarts_at = self.restarts_at().max(other.restarts_at());
        let downtime = SimDuration::ms(restarts_at.as_ms() - at.as_ms());
        Self {
            at,
            resume_after: downtime.min(SimDuration::MAX),
            key: survival_of_both(self.key, other.key),
            progress: survival_of_both(self.progress, other.progress),
        }
    }
}

fn survival_of_both(first: Survival, second: Survival) -> Survival {
    if first == Survival::Kept { second } else { Survival::Lost }
}
