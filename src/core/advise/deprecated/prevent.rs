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
use crate::advise::searched::with_time_for_requests_to_overlap;
use crate::advise::text::reproduce_and_describe_harm;
use crate::advise::{Answer, Remedy, bounds, changes as describe_policy_changes, is_affordable};
use crate::model::number::thousands;
use crate::model::spec::RunSpec;
use crate::model::{AgentId, Scenario};
use crate::search::Bounds;
use crate::search::deprecated::best_candidate::passing_candidates;
use crate::search::deprecated::variants;
use crate::search::fix::{Fix, SweepResult, is_duplicate_or_false_report, is_duplicate_or_false_success};
use crate::sim::simulate;
use crate::trace::{OutcomeKind, Trace};

/// A *system change* alters something outside the policy, such as how long the service keeps keys. It is expressed as a
/// new answer to the questionnaire of `retryscope advise`.
const NO_SYSTEM_CHANGES: &[Answer] = &[];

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

impl Prevention {
    /// Whether other faults were searched, and the change passed that search.
    ///
    /// A small fix for a duplicate or a false success passes even if it can wrongly report "failed", a lesser harm.
    pub const fn is_safe(&self) -> bool {
        let passed_search = self.swept.passes();
        // The first plan of every search has no fault.
        let tried_other_faults = self.swept.plans > 1;
        passed_search && tried_other_faults
    }

    /// The new outcome of the run, and the result under other faults.
    ///
    /// A summary has two parts, such as "The same run then ends with 1 charge." and "That is safe in all 500 simulated
    /// runs." The first is about the original fault, and the second about a search of other faults.
    pub fn summary(&self) -> String {
        let scenario = self.run.scenario();
        let reported = match self.run.worst() {
            OutcomeKind::Right => "",
            OutcomeKind::HonestUnknown => " and is escalated",
            // The changed run has no duplicate and no false report, which leaves only `HonestFailure`.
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

/// Finds a change after which the scenario has no duplicate and no false report.
#[deprecated(note = "use `advise`")]
pub fn prevent(scenario: &Scenario, stop: &AtomicBool) -> Option<Prevention> {
    // For a policy with very many attempts, the search would take too long. A fix for this one run is still useful.
    if !is_affordable(scenario) {
        return try_small_change_without_other_faults(scenario, stop);
    }
    try_small_change(scenario, stop)
        .or_else(|| try_larger_change(scenario, stop))
        .or_else(|| try_least_harmful_policy(scenario, stop))
}

/// Tries variants of the policy, such as another key, lookup or number of attempts.
fn try_small_change(scenario: &Scenario, stop: &AtomicBool) -> Option<Prevention> {
    let is_forbidden = forbidden_in_search(scenario);
    // If the service does not lock a key during its work, make that work take time, so that two requests can overlap.
    let searched = with_time_for_requests_to_overlap(scenario);
    let fixes_that_pass_search = variants::passing_safety_check(&searched, &bounds(scenario), is_forbidden, stop);
    smallest_that_passes_rerun(scenario, fixes_that_pass_search)
}

/// Tries the same variants, but injects no other faults and adds no extra runs.
fn try_small_change_without_other_faults(scenario: &Scenario, stop: &AtomicBool) -> Option<Prevention> {
    let is_forbidden = forbidden_in_search(scenario);
    let no_faults = Bounds { faults: 0, ..bounds(scenario) };
    let fixes_that_work_without_faults =
        passing_candidates(&with_time_for_requests_to_overlap(scenario), &no_faults, is_forbidden, stop);
    smallest_that_passes_rerun(scenario, fixes_that_work_without_faults)
}

/// Also changes how the policy reacts to unclear results, or changes the system around the policy.
fn try_larger_change(scenario: &Scenario, stop: &AtomicBool) -> Option<Prevention> {
    // `policy_search` makes requests overlap itself, and always forbids duplicates and all false reports.
    match policy_search::find(scenario, stop) {
        // For example, the policy now asks a person after a timeout, instead of reporting "failed".
        Remedy::Policy(fix) => rerun(scenario, fix, NO_SYSTEM_CHANGES),
        // For example, the service must also keep keys for 24 hours.
        Remedy::Answers { answers: system_changes, scenario: changed_scenario, mend: fix } => {
            rerun(&changed_scenario, fix, &system_changes)
        }
        Remedy::Unneeded | Remedy::None => None,
    }
}

/// Tries the policy that fails least often in the search.
fn try_least_harmful_policy(scenario: &Scenario, stop: &AtomicBool) -> Option<Prevention> {
    let fix = policy_search::least_harmful(scenario, stop)?;
    rerun(scenario, fix, NO_SYSTEM_CHANGES)
}

/// The outcomes that make a small change fail the search.
fn forbidden_in_search(scenario: &Scenario) -> fn(OutcomeKind) -> bool {
    let original_outcomes = simulate(scenario).map(|trace| trace.kinds()).unwrap_or_default();
    if original_outcomes.into_iter().any(is_duplicate_or_false_success) {
        // A fix that stops this harm is worth having, even if it wrongly reports "failed" under some other fault.
        is_duplicate_or_false_success
    } else {
        // The problem was at worst a false "failed", so the search has to forbid that too.
        is_duplicate_or_false_report
    }
}

fn smallest_that_passes_rerun(scenario: &Scenario, mut fixes: Vec<Fix>) -> Option<Prevention> {
    // A lookup that compares arguments can match another task's charge of the same amount, so do not introduce one
    // here. Only a larger change or the least harmful policy may resort to it.
    fixes.retain(|fix| {
        let lookup = fix.strategy.verify;
        let compares_arguments = lookup.looks_alike();
        lookup == scenario.strategy.verify || !compares_arguments
    });
    fixes.sort_by_cached_key(|fix| fix.size(&scenario.strategy));
    fixes.into_iter().find_map(|fix| rerun(scenario, fix, NO_SYSTEM_CHANGES))
}

/// Simulates the scenario with the policy of `fix`. `None` if it still goes wrong, or has too many events.
///
/// `system_changes` are already applied to `scenario`, and are needed only for the description.
fn rerun(scenario: &Scenario, fix: Fix, system_changes: &[Answer]) -> Option<Prevention> {
    let trace = simulate(&Scenario { strategy: fix.strategy.clone(), ..scenario.clone() }).ok()?;
    if trace.kinds().into_iter().any(is_duplicate_or_false_report) {
        return None;
    }

    let changes = describe_changes(scenario, system_changes, &fix, &trace);
    Some(Prevention { changes, run: trace, swept: fix.swept })
}

/// The result for a policy that has no duplicates.
fn describe_pass(results: &SweepResult) -> String {
    let plans = thousands(results.plans);
    match results.false_failures {
        0 => format!("That is safe in all {plans} simulated runs."),
        n => format!("No duplicates in {plans} simulated runs, but in {} it wrongly reports \"failed\".", thousands(n)),
    }
}

/// One instruction for each change to the system, and then for each change to the policy, without full stops.
fn describe_changes(scenario: &Scenario, system_changes: &[Answer], fix: &Fix, rerun: &Trace) -> Vec<String> {
    // For example, "Ask the service owner to keep keys for 24 hours."
    let todos = system_changes.iter().flat_map(|change| &change.todo);
    let system_instructions = todos.map(|todo| scenario.task.effect().substitute_nouns(todo));

    // The fix changes the first agent's policy, which other agents may share. If any agent has a policy of its own, the
    // text has to say which agents are affected.
    let (affected, unaffected): (Vec<AgentId>, Vec<AgentId>) =
        rerun.agents().partition(|agent| uses_first_policy(scenario, *agent));
    let prefix = if unaffected.is_empty() { String::new() } else { format!("{}: ", AgentId::named(&affected)) };
    let policy_instructions =
        describe_policy_changes(scenario, fix).into_iter().map(|change| format!("{prefix}{change}"));

    system_instructions.chain(policy_instructions).map(|text| text.trim_end_matches('.').to_owned()).collect()
}

fn uses_first_policy(scenario: &Scenario, agent: AgentId) -> bool {
    // `others` starts with the second agent.
    agent.index() == 0 || scenario.others[agent.index() - 1].strategy.is_none()
}
