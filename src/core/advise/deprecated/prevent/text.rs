//! Describes a [`Prevention`]: the changes that would have saved a run that went wrong, and what they achieve.
//!
//! A summary has two parts, such as "The same run then ends with 1 charge." and "That is safe in all 500 simulated
//! runs." The first is about the original fault, and the second about a search of other faults.

use super::Prevention;
use crate::advise::searched::with_time_for_requests_to_overlap;
use crate::advise::text::reproduce_and_describe_harm;
use crate::advise::{Answer, changes as describe_policy_changes};
use crate::model::number::thousands;
use crate::model::spec::RunSpec;
use crate::model::{AgentId, Scenario};
use crate::search::fix::{Fix, SweepResult};
use crate::trace::{OutcomeKind, Trace};

impl Prevention {
    /// The new outcome of the run, and the result under other faults.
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

/// The result for a policy that has no duplicates.
fn describe_pass(results: &SweepResult) -> String {
    let plans = thousands(results.plans);
    match results.false_failures {
        0 => format!("That is safe in all {plans} simulated runs."),
        n => format!("No duplicates in {plans} simulated runs, but in {} it wrongly reports \"failed\".", thousands(n)),
    }
}

/// One instruction for each change to the system, and then for each change to the policy, without full stops.
pub(super) fn describe_changes(
    scenario: &Scenario,
    system_changes: &[Answer],
    fix: &Fix,
    rerun: &Trace,
) -> Vec<String> {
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
