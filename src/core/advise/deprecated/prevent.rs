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

/// Finds a change after which `run` has no duplicate and no false report.
///
/// It prefers the smallest change to the retry policy that also holds under other faults. Next it tries other answers
/// to the questions of `retryscope advise`, such as a service that supports keys. The last resort is the policy that
/// fails least often.
#[deprecated(note = "use `advise`")]
pub fn prevent(run: &Scenario, stop: &AtomicBool) -> Option<Prevention> {
    // Gives `None` if the run still goes wrong with `fix`. `todo` lists the changes beyond the policy.
    let try_fix = |scenario: &Scenario, fix: Fix, todo: Vec<String>| {
        let fixed = Scenario { strategy: fix.strategy.clone(), ..scenario.clone() };
        let trace = simulate(&fixed).ok().filter(|trace| !trace.kinds().into_iter().any(is_wrong))?;
        // The fix is for the first agent's policy. If some agent has another, each change names the agents it is for.
        let has_own = |agent: &AgentId| agent.index() > 0 && scenario.others[agent.index() - 1].strategy.is_some();
        let (independent, sharing): (Vec<AgentId>, Vec<AgentId>) = trace.agents().partition(has_own);
        let whose = if independent.is_empty() { String::new() } else { format!("{}: ", AgentId::named(&sharing)) };
        let changes = changes(scenario, &fix).into_iter().map(|change| whose.clone() + &change);
        let changes = todo.into_iter().chain(changes).map(|change| change.trim_end_matches('.').to_owned()).collect();
        Some(Prevention { changes, run: trace, swept: fix.swept })
    };
    // After a duplicate or a false success (`is_unsafe`), the fix need only rule out those two under other faults.
    // Otherwise it must also never report "failed" despite an effect (`is_wrong`).
    let is_harmed = simulate(run).is_ok_and(|trace| trace.kinds().into_iter().any(is_unsafe));
    let original = &run.strategy;
    let is_affordable = is_affordable(run);
    let is_forbidden = if is_harmed { is_unsafe } else { is_wrong };
    let mut safe = if is_affordable {
        safety::sweep::safe_policies(&for_search(run), &bounds(run), is_forbidden, stop)
    } else {
        // The full search would take too long, but a fix for this run is still useful.
        all_right(&for_search(run), &Bounds { faults: 0, ..bounds(run) }, is_forbidden, stop)
    };
    // Never introduce a lookup that compares arguments: it can match another task's charge of the same amount.
    safe.retain(|fix| !fix.strategy.verify.looks_alike() || fix.strategy.verify == original.verify);
    safe.sort_by_cached_key(|fix| fix.size(original));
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
    /// Whether the change also passed the search of other faults. A count of one plan means that no fault was tried.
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
        let effects = scenario.task.effect().counted_each(&self.run.tally().charged_each(scenario));
        let under_other_faults = match (
            remaining_failures(&RunSpec::of(for_search(scenario)), &self.swept),
            self.swept.baseline_problem(),
        ) {
            (Some(fails), _) => fails,
            _ if self.is_safe() => guarantee(&self.swept),
            (None, problem) => {
                problem.unwrap_or("Other faults were not tried, because the search would take too long.").to_owned()
            }
        };
        format!("The same run then ends with {effects}{reported}. {under_other_faults}")
    }
}
