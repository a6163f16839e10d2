//! Applies the circumstance `agent-restarts`, by adding a crash to the strategies of a scenario.
//!
//! A strategy holds only one crash, and the file may have given it one already. If the restart lasts from 3 s to 8 s:
//!
//! | The file's crash | The strategy's crash afterwards |
//! |---|---|
//! | None | 3 s to 8 s |
//! | 5 s to 20 s | 3 s to 20 s, because crashes that overlap are merged |
//! | 60 s to 70 s | Unchanged. The simulator schedules an *additional restart*. |
//!
//! `scenario.strategy` belongs to the first agent. An agent in `scenario.others` whose strategy is `None` inherits that
//! strategy, including its crash.

use super::Circumstance;
use crate::model::strategy::{Crash, KeyPolicy, Survival};
use crate::model::{Scenario, SimDuration, Strategy};

/// Crashes the first agent. The option `all_agents` extends the crash to all agents that run the first agent's
/// strategy, if they have started by then. It does not cover an agent to which the file gives a separate strategy.
///
/// `original` is the scenario as its file states it. In `scenario`, other circumstances may have added agents.
pub(super) fn apply_restart(scenario: &mut Scenario, original: &Scenario, crash: &Crash, all_agents: bool) {
    for (index, other) in scenario.others.iter_mut().enumerate() {
        let has_strategy_in_file = original.others.get(index).is_some_and(|agent| agent.strategy.is_some());
        if has_strategy_in_file {
            continue;
        }

        let must_crash = all_agents && other.starts_at <= crash.at;
        if let Some(copied_strategy) = &mut other.strategy {
            // A circumstance such as `second-worker` added this agent, with a start after the file's crash. It gave
            // the agent a copy of the first agent's strategy without that crash. So the copy has room for the restart.
            if must_crash {
                add_crash(copied_strategy, crash);
            }
        } else if !must_crash {
            // This agent would inherit the crash that is added below. Give it the strategy as it is now instead.
            other.strategy = Some(scenario.strategy.clone());
        }
    }
    add_crash(&mut scenario.strategy, crash);
}

fn add_crash(strategy: &mut Strategy, crash: &Crash) {
    // In a `Scenario`, `PerIntent` also stands for pinned and hashed keys. No crash loses those: they are saved, or
    // computed again.
    let key = if strategy.key == KeyPolicy::PerIntent { Survival::Kept } else { crash.key };
    let added = Crash { key, ..*crash };
    match &mut strategy.crash {
        None => strategy.crash = Some(added),
        Some(existing) if existing.overlaps(&added) => *existing = existing.merged(&added),
        // The strategy has no room for the restart, so the simulator gets it from `additional_restart_of`.
        Some(_) => {}
    }
}

impl Circumstance {
    /// The additional restart that the simulator must schedule for `agent`, as in the last row of the table above.
    ///
    /// Agent 0 is the first agent, and agent 1 is `others[0]`. `settings` is the scenario after [`apply_restart`].
    pub(crate) fn additional_restart_of(&self, agent: usize, settings: &Scenario) -> Option<&Crash> {
        let Self::Restart { crash, all_agents } = self else { return None };
        // An agent in `others` that holds a strategy needs no additional restart. Either that agent does not restart,
        // or its strategy had room for the restart.
        let restarts_with_first_strategy = agent == 0 || (*all_agents && settings.others[agent - 1].strategy.is_none());
        if !restarts_with_first_strategy {
            return None;
        }

        // In the first two rows of the table, the strategy's crash now includes the restart, so the two overlap.
        let strategy_holds_restart = settings.strategy.crash.as_ref()?.overlaps(crash);
        if strategy_holds_restart { None } else { Some(crash) }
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
        let ends_at = self.restarts_at().max(other.restarts_at());
        let downtime = SimDuration::ms(ends_at.as_ms() - at.as_ms());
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
