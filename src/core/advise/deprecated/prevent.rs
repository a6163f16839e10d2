//! Finds the smallest change that would have prevented a run's bad outcome.

#![expect(clippy::disallowed_methods, reason = "released items take plain scenarios")]

use std::sync::atomic::AtomicBool;

use super::policy_search;
use crate::advise::spec::with_time_for_requests_to_overlap;
use crate::advise::text::fix::describe_remaining_harm;
use crate::advise::{Answer, Remedy, bounds, changes, is_affordable};
use crate::model::number::thousands;
use crate::model::spec::RunSpec;
use crate::model::{AgentId, Scenario};
use crate::search::fix::{Fix, SweepResult, all_right as policies_without_failure, is_unsafe, is_wrong};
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
    let by_policy = safe_policies_smallest_first(run, stop).into_iter().find_map(|fix| try_fix(run, fix, Vec::new()));
    if by_policy.is_some() || !is_affordable(run) {
        return by_policy;
    }

    let by_wider_search = match policy_search::find(run, stop) {
        Remedy::Policy(fix) => try_fix(run, fix, Vec::new()),
        Remedy::Answers { answers, scenario, mend: fix } => {
            try_fix(&scenario, fix, required_actions(&answers, &scenario))
        }
        Remedy::Unneeded | Remedy::None => None,
    };
    by_wider_search.or_else(|| try_fix(run, policy_search::least_harmful(run, stop)?, Vec::new()))
}

fn safe_policies_smallest_first(run: &Scenario, stop: &AtomicBool) -> Vec<Fix> {
    // The fix has to rule out the kind of harm that this run shows. After a duplicate or a false success, forbidding
    // those two (`is_unsafe`) is enough. Otherwise the run's harm may be a false "failed", so that is forbidden too
    // (`is_wrong`).
    let was_unsafe = simulate(run).is_ok_and(|trace| trace.kinds().into_iter().any(is_unsafe));
    let is_forbidden = if was_unsafe { is_unsafe } else { is_wrong };
    let mut safe = if is_affordable(run) {
        safety::variants::safe_policies(&with_time_for_requests_to_overlap(run), &bounds(run), is_forbidden, stop)
    } else {
        // The full search would take too long, so try no other faults. A fix for this one run is still useful.
        policies_without_failure(
            &with_time_for_requests_to_overlap(run),
            &Bounds { faults: 0, ..bounds(run) },
            is_forbidden,
            stop,
        )
    };

    // Never introduce a lookup that compares arguments: it can match another task's charge of the same amount.
    safe.retain(|fix| !fix.strategy.verify.looks_alike() || fix.strategy.verify == run.strategy.verify);
    safe.sort_by_cached_key(|fix| fix.size(&run.strategy));
    safe
}

/// Simulates the run with the policy of `fix`. `None` if it still goes wrong.
///
/// `earlier_changes` describes the changes that `scenario` already has, such as a service that supports keys.
fn try_fix(scenario: &Scenario, fix: Fix, earlier_changes: Vec<String>) -> Option<Prevention> {
    let trace = simulate(&Scenario { strategy: fix.strategy.clone(), ..scenario.clone() }).ok()?;
    if trace.kinds().into_iter().any(is_wrong) {
        return None;
    }

    // The fix changes the first agent's policy. Unless all agents share that policy, name the agents that do.
    let (affected, unaffected): (Vec<AgentId>, Vec<AgentId>) =
        trace.agents().partition(|agent| uses_first_policy(scenario, *agent));
    let prefix = if unaffected.is_empty() { String::new() } else { format!("{}: ", AgentId::named(&affected)) };
    let policy_changes = changes(scenario, &fix).into_iter().map(|change| format!("{prefix}{change}"));

    let all_changes = earlier_changes.into_iter().chain(policy_changes);
    let changes = all_changes.map(|change| change.trim_end_matches('.').to_owned()).collect();
    Some(Prevention { changes, run: trace, swept: fix.swept })
}

fn uses_first_policy(scenario: &Scenario, agent: AgentId) -> bool {
    // `others` starts with the second agent.
    agent.index() == 0 || scenario.others[agent.index() - 1].strategy.is_none()
}

impl Prevention {
    /// Whether the change also passed the search of other faults. A count of one plan means that no fault was tried.
    /// A fix for a duplicate can pass although it may wrongly report "failed".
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
        format!("The same run then ends with {effects}{reported}. {}", self.describe_other_faults(scenario))
    }

    fn describe_other_faults(&self, scenario: &Scenario) -> String {
        if let Some(harm) =
            describe_remaining_harm(&RunSpec::from_scenario(with_time_for_requests_to_overlap(scenario)), &self.swept)
        {
            return harm;
        }
        if self.is_safe() {
            return describe_pass(&self.swept);
        }
        let not_searched = "Other faults were not tried, because the search would take too long.";
        let problem_without_faults = self.swept.baseline_problem();
        problem_without_faults.unwrap_or(not_searched).to_owned()
    }
}

/// The result for a policy that has no duplicates.
fn describe_pass(results: &SweepResult) -> String {
    let plans = thousands(results.plans);
    match results.false_failures {
        0 => format!("That is safe in all {plans} simulated runs."),
        n => format!("No duplicates in {plans} simulated runs, but in {} it wrongly reports \"failed\".", thousands(n)),
    }
}

/// The actions that make these questionnaire answers true, such as "Ask the service owner to keep keys for 24 hours."
fn required_actions(answers: &[Answer], scenario: &Scenario) -> Vec<String> {
    answers.iter().flat_map(|answer| &answer.todo).map(|todo| scenario.task.effect().substitute_nouns(todo)).collect()
}
