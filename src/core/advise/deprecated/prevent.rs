//! Finds the smallest change that would have prevented a run's bad outcome.

#![expect(clippy::disallowed_methods, reason = "released items take plain scenarios")]

use std::sync::atomic::AtomicBool;

use super::policy_search;
use crate::advise::text::{guarantee, remaining_failures, todo};
use crate::advise::{Remedy, bounds, changes, for_search, is_affordable};
use crate::model::spec::RunSpec;
use crate::model::{AgentId, Scenario};
use crate::search::fix::{Fix, SweepResult, all_right, is_unsafe, is_wrong};
use crate::search::{Bounds, safety};
use crate::sim::simulate;
use crate::trace::{OutcomeKind, Trace};

#[derive(Clone, Debug)]
pub struct Prevention {
    /// A description of each change.
    pub changes: Vec<String>,
    /// The same run with the changes applied.
    pub run: Trace,
    /// The outcomes of the changed policy under other faults.
    pub swept: SweepResult,
}

/// The smallest policy change that prevents this kind of outcome under every plan. Otherwise it changes other answers
/// too. Only returns a change that fixes this particular run.
#[deprecated(note = "use `advise`")]
pub fn prevent(run: &Scenario, stop: &AtomicBool) -> Option<Prevention> {
    let try_fix = |scenario: &Scenario, fix: Fix, todo: Vec<String>| {
        let fixed = Scenario { strategy: fix.strategy.clone(), ..scenario.clone() };
        let run = simulate(&fixed).ok().filter(|run| !run.kinds().into_iter().any(is_wrong))?;
        // Agents with policies of their own keep them.
        let has_own = |agent: &AgentId| agent.index() > 0 && scenario.others[agent.index() - 1].strategy.is_some();
        let (own, sharing): (Vec<AgentId>, Vec<AgentId>) = run.agents().partition(has_own);
        let whose = if own.is_empty() { String::new() } else { format!("{}: ", AgentId::named(&sharing)) };
        let changes = changes(scenario, &fix).into_iter().map(|change| whose.clone() + &change);
        let changes = todo.into_iter().chain(changes).map(|change| change.trim_end_matches('.').to_owned()).collect();
        Some(Prevention { changes, run, swept: fix.swept })
    };
    // False failures are forbidden only if this run's problem is one.
    let is_harmed = simulate(run).is_ok_and(|run| run.kinds().into_iter().any(is_unsafe));
    let own = &run.strategy;
    let is_affordable = is_affordable(run);
    let is_forbidden = if is_harmed { is_unsafe } else { is_wrong };
    let mut safe = if is_affordable {
        safety::sweep::safe_policies(&for_search(run), &bounds(run), is_forbidden, stop)
    } else {
        // The full search would take too long, but a fix for this run is still useful.
        all_right(&for_search(run), &Bounds { faults: 0, ..bounds(run) }, is_forbidden, stop)
    };
    // Never introduce a look-alike lookup: it can match another task's charge.
    safe.retain(|fix| !fix.strategy.verify.looks_alike() || fix.strategy.verify == own.verify);
    safe.sort_by_cached_key(|fix| fix.size(own));
    let policy = safe.into_iter().find_map(|fix| try_fix(run, fix, Vec::new()));
    if policy.is_some() || !is_affordable {
        return policy;
    }
    let advised = match policy_search::find(run, stop) {
        Remedy::Policy(fix) => try_fix(run, fix, Vec::new()),
        Remedy::Answers { answers, scenario, mend: fix } => try_fix(&scenario, fix, todo(&answers, &scenario)),
        Remedy::Unneeded | Remedy::None => None,
    };
    advised.or_else(|| try_fix(run, policy_search::least_harmful(run, stop)?, Vec::new()))
}

impl Prevention {
    /// Whether the change also passed the search of other faults.
    pub const fn is_safe(&self) -> bool {
        self.swept.is_right() && self.swept.plans > 1
    }

    /// The new outcome of the run, and the result under other faults.
    pub fn summary(&self) -> String {
        let scenario = self.run.scenario();
        let reported = match self.run.worst() {
            OutcomeKind::Right => "",
            OutcomeKind::HonestUnknown => " and is escalated",
            _ => " and is reported as failed",
        };
        let ends = scenario.task.effect().counted_each(&self.run.tally().charged_each(scenario));
        let holds = match (
            remaining_failures(&RunSpec::of(for_search(scenario)), &self.swept),
            self.swept.baseline_problem(),
        ) {
            (Some(fails), _) => fails,
            _ if self.is_safe() => guarantee(&self.swept),
            (None, idle) => {
                idle.unwrap_or("Other faults were not tried, because the search would take too long.").to_owned()
            }
        };
        format!("The same run then ends with {ends}{reported}. {holds}")
    }
}
