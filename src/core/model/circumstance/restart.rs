//! Applies the circumstance `agent-restarts`, by adding a crash to the strategies of a scenario.
//!
//! `Scenario::strategy` belongs to the first agent. Each agent in `Scenario::others` is in one of three states:
//!
//! - It *inherits* the first agent's strategy, and so crashes whenever the first agent does. Its `strategy` is `None`.
//! - It has a *copy* of that strategy, so that it can be spared a crash. For example, if the first agent crashes at
//!   3 s, a worker that starts at 10 s gets a copy without that crash. Both a restart and a circumstance that adds an
//!   agent can make such a copy.
//! - It has its *own* strategy from the scenario file. A restart never affects that agent.
//!
//! A strategy has room for one `Crash`, which the scenario file may already have set. The restart is a `Crash` too. It
//! *fits* if the strategy has none yet, or if the two overlap and can be merged. Otherwise the simulator schedules the
//! restart separately.

use super::Circumstance;
use crate::model::strategy::{Crash, Survival};
use crate::model::{Scenario, SimDuration, Strategy};

/// Restarts the first agent. With `all_agents`, also restarts each agent that has started by then, unless the file
/// gives that agent its own strategy.
///
/// `in_file` is the scenario as the file wrote it, before any circumstance was applied.
pub(super) fn apply_restart(scenario: &mut Scenario, in_file: &Scenario, restart: &Crash, all_agents: bool) {
    for (index, other) in scenario.others.iter_mut().enumerate() {
        let has_own_strategy = in_file.others.get(index).is_some_and(|agent| agent.strategy.is_some());
        if has_own_strategy {
            continue;
        }

        let should_restart = all_agents && other.starts_at <= restart.at;
        #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
        match (&mut other.strategy, should_restart) {
            // The agent will inherit the restart.
            (None, true) => {}
            // The agent must not inherit the restart, so copy the strategy before the restart is added below.
            (None, false) => other.strategy = Some(scenario.strategy.clone()),
            // The circumstance that added this agent gave it a copy without a crash, so the restart always fits.
            (Some(copy), true) => add_restart_if_it_fits(copy, restart),
            // The agent already has a copy, so it will not inherit the restart.
            (Some(_), false) => {}
        }
    }

    // This restarts the first agent, and every agent that still inherits its strategy.
    add_restart_if_it_fits(&mut scenario.strategy, restart);
}

/// Writes the restart into the strategy's `crash` field. For example, if the restart lasts from 3 s to 8 s:
///
/// | The strategy's crash before | Its crash afterwards |
/// |---|---|
/// | None | 3 s to 8 s |
/// | 5 s to 20 s | 3 s to 20 s, because crashes that overlap are merged |
/// | 60 s to 70 s | 60 s to 70 s. The restart does not fit: see [`Circumstance::additional_restart_of`]. |
fn add_restart_if_it_fits(strategy: &mut Strategy, restart: &Crash) {
    // `Crash::key` says whether the agent still has its key afterwards. A stable key is always kept, because it is
    // either saved or computed again.
    let key_survival = if strategy.key.is_stable() { Survival::Kept } else { restart.key };
    let added = Crash { key: key_survival, ..*restart };
    match &mut strategy.crash {
        None => strategy.crash = Some(added),
        Some(existing) if existing.overlaps(&added) => *existing = existing.merged(&added),
        Some(_) => {}
    }
}

impl Circumstance {
    /// Returns the restart if the simulator must schedule it separately for `agent`. That is the case if the agent
    /// should restart with the first agent's strategy, but the restart did not fit there.
    ///
    /// Agent 0 is the first agent, and agent 1 is `others[0]`. `settings` is the scenario after [`apply_restart`].
    pub(crate) fn additional_restart_of(&self, agent: usize, settings: &Scenario) -> Option<&Crash> {
        let Self::Restart { crash: restart, all_agents } = self else { return None };

        let is_first_agent = agent == 0;
        let inherits_strategy = || settings.others[agent - 1].strategy.is_none();
        let restarts_with_first_strategy = is_first_agent || (*all_agents && inherits_strategy());
        if !restarts_with_first_strategy {
            return None;
        }

        // A restart that fitted is now part of the strategy's crash, so the two overlap.
        let strategy_crash = settings.strategy.crash.as_ref()?;
        let restart_fits = strategy_crash.overlaps(restart);
        if restart_fits { None } else { Some(restart) }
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

    /// Joins two overlapping crashes. If either loses the key, so does the result. The same goes for
    /// [progress](crate::model#terms).
    fn merged(&self, other: &Self) -> Self {
        let at = self.at.min(other.at);
        let restarts_at = self.restarts_at().max(other.restarts_at());
        let downtime = SimDuration::ms(restarts_at.as_ms() - at.as_ms());
        Self {
            at,
            // `MAX` is the longest duration that a scenario allows.
            resume_after: downtime.min(SimDuration::MAX),
            key: survival_of_both(self.key, other.key),
            progress: survival_of_both(self.progress, other.progress),
        }
    }
}

fn survival_of_both(first: Survival, second: Survival) -> Survival {
    if first == Survival::Kept && second == Survival::Kept { Survival::Kept } else { Survival::Lost }
}
