//! Deprecated: a run has gone wrong. Which small change would have prevented that?
//!
//! For example, a naive retry charged twice after a lost response. [`prevent`] tries many *fixes*. A [`Fix`] is a
//! changed policy, such as one that sends the same key on every attempt. Each fix is simulated in two ways:
//!
//! - The *rerun* has the original fault, here the lost response. It must end without a duplicate or any false report.
//! - The *search* tries many other faults, and a [`SweepResult`] counts the outcomes. A fix that also passes the search
//!   is preferred.

#![expect(clippy::disallowed_methods, reason = "released items take plain scenarios")]

use std::sync::atomic::AtomicBool;

use super::policy_search;
use crate::advise::spec::with_time_for_requests_to_overlap;
use crate::advise::text::fix::reproduce_and_describe_harm;
use crate::advise::{Answer, Remedy, bounds, changes, is_affordable};
use crate::model::number::thousands;
use crate::model::spec::RunSpec;
use crate::model::{AgentId, Scenario};
#[expect(clippy::unsafe_removed_from_name, reason = "the name is about retries, not memory safety")]
use crate::search::fix::{
    Fix, SweepResult, is_unsafe as is_duplicate_or_false_success, is_wrong as is_duplicate_or_any_false_report,
    passing_candidates,
};
use crate::search::{Bounds, safety};
use crate::sim::simulate;
use crate::trace::{OutcomeKind, Trace};

/// The changes that would have prevented the harm, with the results of both simulations.
#[derive(Clone, Debug)]
pub struct Prevention {
    /// A description of each change.
    pub changes: Vec<String>,
    /// The rerun: the original run with the changes applied.
    pub run: Trace,
    /// The results of the search, which tried the changed policy under other faults.
    pub swept: SweepResult,
}

/// Finds a change after which the scenario has no duplicate and no false report.
#[deprecated(note = "use `advise`")]
pub fn prevent(scenario: &Scenario, stop: &AtomicBool) -> Option<Prevention> {
    let is_forbidden = forbidden_in_search(scenario);
    // A service that does not lock its keys fails if two requests overlap. If its work took no time, requests would
    // never overlap, and the search would miss that failure.
    let scenario_to_search = with_time_for_requests_to_overlap(scenario);

    // For a policy with very many attempts, the search would take too long. A fix for this one run is still useful, so
    // require only that the fix works without faults and passes the rerun.
    if !is_affordable(scenario) {
        let no_faults = Bounds { faults: 0, ..bounds(scenario) };
        let fixes_that_work_without_faults = passing_candidates(&scenario_to_search, &no_faults, is_forbidden, stop);
        return smallest_that_passes_rerun(scenario, fixes_that_work_without_faults);
    }

    // Start with the small fixes that pass the search, such as another key, lookup or number of attempts.
    let fixes = safety::variants::passing_safety_check(&scenario_to_search, &bounds(scenario), is_forbidden, stop);
    if let Some(prevention) = smallest_that_passes_rerun(scenario, fixes) {
        return Some(prevention);
    }
    if let Some(prevention) = try_larger_change(scenario, stop) {
        return Some(prevention);
    }
    // As a last resort, take the fix that fails least often in the search.
    let last_resort = policy_search::least_harmful(scenario, stop)?;
    rerun(scenario, last_resort, Vec::new())
}

fn smallest_that_passes_rerun(scenario: &Scenario, mut fixes: Vec<Fix>) -> Option<Prevention> {
    // A lookup that compares arguments can match another task's charge of the same amount, so never introduce one.
    fixes.retain(|fix| {
        let lookup = fix.strategy.verify;
        let compares_arguments = lookup.looks_alike();
        lookup == scenario.strategy.verify || !compares_arguments
    });
    fixes.sort_by_cached_key(|fix| fix.size(&scenario.strategy));
    fixes.into_iter().find_map(|fix| rerun(scenario, fix, Vec::new()))
}

/// Also changes how the policy reacts to unclear results, or changes the system around the policy.
fn try_larger_change(scenario: &Scenario, stop: &AtomicBool) -> Option<Prevention> {
    match policy_search::find(scenario, stop) {
        // For example, the policy now asks a person after a timeout, instead of reporting "failed".
        Remedy::Policy(fix) => rerun(scenario, fix, Vec::new()),
        // For example, the service must also keep keys for 24 hours. `retryscope advise` asks the user about their
        // system in a questionnaire, so a change to the system has the form of a new `Answer` to one question.
        Remedy::Answers { answers: system_changes, scenario: changed_scenario, mend: fix } => {
            rerun(&changed_scenario, fix, required_actions(&system_changes, &changed_scenario))
        }
        Remedy::Unneeded | Remedy::None => None,
    }
}

/// The outcomes that make a fix fail the search.
fn forbidden_in_search(scenario: &Scenario) -> fn(OutcomeKind) -> bool {
    let original_outcomes = simulate(scenario).map(|trace| trace.kinds()).unwrap_or_default();
    if original_outcomes.into_iter().any(is_duplicate_or_false_success) {
        // A fix that stops this harm is worth having, even if it wrongly reports "failed" under some other fault.
        is_duplicate_or_false_success
    } else {
        // The problem was at worst a false "failed", so the search has to forbid that too.
        is_duplicate_or_any_false_report
    }
}

/// Simulates the scenario with the policy of `fix`. `None` if it still goes wrong, or has too many events.
///
/// `earlier_changes` describes the changes that `scenario` already has, such as a service that supports keys.
fn rerun(scenario: &Scenario, fix: Fix, earlier_changes: Vec<String>) -> Option<Prevention> {
    let trace = simulate(&Scenario { strategy: fix.strategy.clone(), ..scenario.clone() }).ok()?;
    if trace.kinds().into_iter().any(is_duplicate_or_any_false_report) {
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
    /// Whether other faults were searched, and the change passed that search.
    ///
    /// If the original run had a duplicate or a false success, the search tolerates a false report of "failed".
    pub const fn is_safe(&self) -> bool {
        let passed_search = self.swept.passes();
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
        let spec_to_search = RunSpec::from_scenario(with_time_for_requests_to_overlap(scenario));
        if let Some(harm) = reproduce_and_describe_harm(&spec_to_search, &self.swept) {
            return harm;
        }
        if self.is_safe() {
            return describe_pass(&self.swept);
        }
        // For example, "It escalates to a person even without faults."
        if let Some(problem) = self.swept.baseline_problem() {
            return problem.to_owned();
        }
        "Other faults were not tried, because the search would take too long.".to_owned()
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

/// What the user must do to get these changes, such as "Ask the service owner to keep keys for 24 hours."
fn required_actions(system_changes: &[Answer], scenario: &Scenario) -> Vec<String> {
    let actions = system_changes.iter().flat_map(|change| &change.todo);
    actions.map(|action| scenario.task.effect().substitute_nouns(action)).collect()
}
