//! Applies the circumstance `agent-restarts`, by adding a crash to the strategies of a scenario.
//!
//! A strategy has room for one `Crash`, which the scenario file may already have set. The restart is a `Crash` too. It
//! *fits* if the strategy has none yet, or if the two overlap and can be merged. Otherwise the simulator schedules the
//! restart separately.
//!
//! `Scenario::strategy` belongs to the first agent. An agent in `Scenario::others` whose `strategy` is `None`
//! *inherits* that strategy, and so crashes whenever the first agent does.
//!
//! For example, all agents restart at 3 s, but a second worker starts only at 10 s. That worker first gets its own copy
//! of the strategy, and the crash is then added only to the original.

use super::Circumstance;
use crate::model::strategy::{Crash, KeyPolicy, Survival};
use crate::model::{Scenario, SimDuration, Strategy};

/// Restarts the first agent. With `all_agents`, also restarts each agent that has started by then, unless the file
/// gives that agent its own strategy.
///
/// `in_file` is the scenario as the file wrote it, before any circumstance was applied.
pub(super) fn apply_restart(scenario: &mut Scenario, in_file: &Scenario, restart: &Crash, all_agents: bool) {
    for (index, other) in scenario.others.iter_mut().enumerate() {
        // If the file gives another agent its own strategy, that strategy alone says when the agent crashes.
        let has_strategy_in_file = in_file.others.get(index).is_some_and(|agent| agent.strategy.is_some());
        if has_strategy_in_file {
            continue;
        }

        let should_restart = all_agents && other.starts_at <= restart.at;
        #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
        match (&mut other.strategy, should_restart) {
            // The agent will inherit the restart.
            (None, true) => {}
            // The agent must not inherit the restart, so it gets a copy of the strategy as it is now.
            (None, false) => other.strategy = Some(scenario.strategy.clone()),
            // The agent already has a copy, so add the restart there. For example, `second-worker` gives a worker that
            // starts at 10 s a copy without the first agent's crash at 3 s. A restart at 20 s goes into that copy.
            (Some(copy), true) => add_restart_if_it_fits(copy, restart),
            // The agent already has a copy, which the restart does not reach.
            (Some(_), false) => {}
        }
    }

    // This restarts the first agent, and every agent that still inherits its strategy.
    add_restart_if_it_fits(&mut scenario.strategy, restart);
}

/// For example, if the restart lasts from 3 s to 8 s:
///
/// | The strategy's crash before | Its crash afterwards |
/// |---|---|
/// | None | 3 s to 8 s |
/// | 5 s to 20 s | 3 s to 20 s, because crashes that overlap are merged |
/// | 60 s to 70 s | 60 s to 70 s. The restart does not fit: see [`Circumstance::additional_restart_of`]. |
fn add_restart_if_it_fits(strategy: &mut Strategy, restart: &Crash) {
    // `Crash::key` says whether the agent still has its key afterwards. A `PerIntent` key is always kept, because it is
    // either saved or computed again.
    let key_survival = if strategy.key == KeyPolicy::PerIntent { Survival::Kept } else { restart.key };
    let added = Crash { key: key_survival, ..*restart };
    match &mut strategy.crash {
        None => strategy.crash = Some(added),
        Some(existing) if existing.overlaps(&added) => *existing = existing.merged(&added),
        Some(_) => {}
    }
}

impl Circumstance {
    /// The restart of `agent`, if it did not fit into the agent's strategy, so that the simulator must schedule it
    /// separately. This happens only with the first agent's strategy, if that has a crash at another time.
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

    /// Joins two overlapping crashes. If either loses the key, so does the result. The same goes for `progress`, the
    /// agent's memory of its attempts.
    fn merged(&self, other: &Self) -> Self {
        let at = self.at.min(other.at);
        let restarts_at = self.restarts_at().max(other.restarts_at());
        let downtime = SimDuration::ms(restarts_at.as_ms() - at.as_ms());
        Self {
            at,
            // `MAX` is 366 days, the longest duration that a scenario allows.
            resume_after: downtime.min(SimDuration::MAX),
            key: survival_of_both(self.key, other.key),
            progress: survival_of_both(self.progress, other.progress),
        }
    }
}

fn survival_of_both(first: Survival, second: Survival) -> Survival {
    if first == Survival::Kept && second == Survival::Kept { Survival::Kept } else { Survival::Lost }
}
