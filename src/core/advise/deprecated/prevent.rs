//! Deprecated: a run has gone wrong. Which small change would have prevented that?
//!
//! For example, a naive retry charged twice after a lost response. [`prevent`] tries variants of that policy, such as
//! one that sends the same key on every attempt. Each variant is put to two tests:
//!
//! 1. A *search* simulates it under many other faults. The policy and these results together are a [`Fix`].
//! 2. A *rerun* simulates it under the original fault, here the lost response.
//!
//! The rerun must always end without a duplicate or a false report. The search decides which variant is preferred.

#![expect(clippy::disallowed_methods, reason = "released items take plain scenarios")]

use std::sync::atomic::AtomicBool;

use super::policy_search;
use crate::advise::spec::with_time_for_requests_to_overlap;
use crate::advise::text::fix::describe_remaining_harm;
use crate::advise::{Answer, Remedy, bounds, changes, is_affordable};
use crate::model::number::thousands;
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
    /// The results of the search, which tried the changed policy under other faults.
    pub swept: SweepResult,
}

/// Finds a change after which the scenario `run` has no duplicate and no false report.
///
/// It returns the first of these whose rerun goes well:
///
/// 1. The smallest variant of the retry policy that passes the search.
/// 2. A larger change, such as a service that supports keys.
/// 3. The variant that fails least often in the search.
#[deprecated(note = "use `advise`")]
pub fn prevent(run: &Scenario, stop: &AtomicBool) -> Option<Prevention> {
    for fix in policy_fixes_smallest_first(run, stop) {
        if let Some(prevention) = rerun(run, fix, Vec::new()) {
            return Some(prevention);
        }
    }
    // The remaining steps need a full search, which takes too long for a policy with very many attempts.
    if !is_affordable(run) {
        return None;
    }

    if let Some(prevention) = try_larger_change(run, stop) {
        return Some(prevention);
    }
    let last_resort = policy_search::least_harmful(run, stop)?;
    rerun(run, last_resort, Vec::new())
}

/// Looks beyond the variants that [`prevent`] tries first.
fn try_larger_change(run: &Scenario, stop: &AtomicBool) -> Option<Prevention> {
    match policy_search::find(run, stop) {
        // `find` tries additional policies, such as one that asks a person after a timeout instead of reporting
        // "failed".
        Remedy::Policy(fix) => rerun(run, fix, Vec::new()),
        // The system around the policy changes too. Each change is a new answer to a question of `retryscope advise`.
        Remedy::Answers { answers, scenario, mend } => rerun(&scenario, mend, required_actions(&answers, &scenario)),
        Remedy::Unneeded | Remedy::None => None,
    }
}

/// Test 1: the variants of the scenario's policy that pass the search.
fn policy_fixes_smallest_first(scenario: &Scenario, stop: &AtomicBool) -> Vec<Fix> {
    let is_forbidden = forbidden_in_search(scenario);
    // A service that does not lock its keys fails if two requests overlap. If its work took no time, they never would,
    // and the search would miss that.
    let searched = with_time_for_requests_to_overlap(scenario);
    let mut fixes = if is_affordable(scenario) {
        // The full search tries every fault plan within the bounds, and some extra runs, such as an agent crash.
        safety::variants::passing_safety_check(&searched, &bounds(scenario), is_forbidden, stop)
    } else {
        // The full search would take too long, but a fix for this one run is still useful. So settle for all variants
        // that are right in a run without faults, and skip the extra runs.
        all_right(&searched, &Bounds { faults: 0, ..bounds(scenario) }, is_forbidden, stop)
    };

    // A lookup that compares arguments can match another task's charge of the same amount, so never introduce one.
    fixes.retain(|fix| {
        let lookup = fix.strategy.verify;
        let compares_arguments = lookup.looks_alike();
        lookup == scenario.strategy.verify || !compares_arguments
    });
    fixes.sort_by_cached_key(|fix| fix.size(&scenario.strategy));
    fixes
}

/// The outcomes that make a variant fail the search. There are two choices:
///
/// - [`is_unsafe`] forbids a duplicate and a false "completed".
/// - [`is_wrong`] also forbids a false "failed".
///
/// If the original run charged twice, a variant that stops duplicates is worth having, even if it wrongly reports
/// "failed" under some other fault. But if a false "failed" was itself the problem, the search has to forbid that too.
fn forbidden_in_search(scenario: &Scenario) -> fn(OutcomeKind) -> bool {
    let original_outcomes = simulate(scenario).map(|trace| trace.kinds()).unwrap_or_default();
    if original_outcomes.into_iter().any(is_unsafe) { is_unsafe } else { is_wrong }
}

/// Test 2: simulates the scenario with the policy of `fix`. `None` if it still goes wrong.
///
/// `earlier_changes` describes the changes that `scenario` already has, such as a service that supports keys.
fn rerun(scenario: &Scenario, fix: Fix, earlier_changes: Vec<String>) -> Option<Prevention> {
    let trace = simulate(&Scenario { strategy: fix.strategy.clone(), ..scenario.clone() }).ok()?;
    if trace.kinds().into_iter().any(is_wrong) {
        return None;
    }

    // The fix changes the first agent's policy, which other agents may share. If any agent has a policy of its own, the
    // text has to say which agents are affected.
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
    /// Whether other faults were searched, and the change passed that search. If the original run had a duplicate or a
    /// false success, the search tolerates a false report of "failed".
    pub const fn is_safe(&self) -> bool {
        let passed_search = self.swept.is_right();
        // The first plan of every search has no fault.
        let tried_other_faults = self.swept.plans > 1;
        passed_search && tried_other_faults
    }

    /// The new outcome of the run, and the result under other faults.
    pub fn summary(&self) -> String {
        let scenario = self.run.scenario();
        let reported = match self.run.worst() {
            OutcomeKind::Right => "",
            OutcomeKind::HonestUnknown => " and is escalated",
            // `rerun` rules out duplicates and false reports, which leaves only `HonestFailure`.
            _ => " and is reported as failed",
        };
        let effects = scenario.task.effect().counted_each(&self.run.tally().charged_each(scenario));
        format!("The same run then ends with {effects}{reported}. {}", self.describe_other_faults(scenario))
    }

    fn describe_other_faults(&self, scenario: &Scenario) -> String {
        let searched = RunSpec::from_scenario(with_time_for_requests_to_overlap(scenario));
        if let Some(harm) = describe_remaining_harm(&searched, &self.swept) {
            return harm;
        }
        if self.is_safe() {
            return describe_pass(&self.swept);
        }
        let not_searched = "Other faults were not tried, because the search would take too long.";
        // For example, "It escalates to a person even without faults."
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
