//! Compares a run with the `expect` field of its scenario.
//!
//! `expect` states the worst outcome of any agent, and optionally the charges per task and the outcome per agent. For
//! example, a duplicate under `"charges": 1` gives the clause `task-42 has charges=2, expected charges=1`.

use super::judgement::{AgentResult, TaskResult};
use super::{OutcomeKind, Trace, Verdict};
use crate::model::scenario::Expect;
use crate::model::text::{Text, truncated_name};

/// Whether a result passes if the scenario has no `expect`: the task took effect exactly once, and the client did not
/// report "failed". `outcome` is `None` if no report was observed.
pub fn meets_default_expectation(verdict: Verdict, outcome: Option<OutcomeKind>) -> bool {
    verdict == Verdict::ExactlyOnce && outcome.is_none_or(OutcomeKind::is_honest)
}

impl Trace {
    /// One clause for each unmet expectation. Without `expect`, every task must take effect exactly once, with its own
    /// arguments, and no agent may report "failed".
    ///
    /// An observed run only meets an expectation that its evidence proves.
    pub fn unmet_expectations(&self) -> Vec<String> {
        if let Some(reason) = self.missing_evidence() {
            return vec![reason];
        }
        // A circumstance is not simulated if it would exceed the limit on agents. Such a run never passes.
        if !self.spec.unsimulated_circumstances().is_empty() {
            // Give one clause for each such circumstance, which says why it was left out.
            return self.spec.describe_setup().left_out;
        }

        let tasks = self.task_results();
        let agents = self.agent_results();
        let Some(expect) = &self.scenario().expect else {
            let mut problems = self.wrong_counts_by_default();
            problems.extend(Self::false_failure(&agents));
            problems.extend(self.unintended_only_charges());
            return problems;
        };

        let mut problems = Vec::new();
        problems.extend(self.wrong_worst_outcome(expect, &agents));
        problems.extend(tasks.iter().flat_map(|task| wrong_counts(expect, task)));
        problems.extend(wrong_agent_outcomes(expect, &agents));
        problems.extend(self.total_charges_hint(&tasks));
        if expect.outcome.is_honest() {
            problems.extend(self.unintended_only_charges());
        }
        problems
    }

    /// A clause for each task that has not taken effect exactly once.
    pub(crate) fn wrong_counts_by_default(&self) -> Vec<String> {
        self.task_results().iter().filter_map(not_exactly_once).collect()
    }

    /// A clause that names the agents which report "failed" for a task with one charge.
    fn false_failure(agents: &[AgentResult<'_>]) -> Option<String> {
        let reporters = agents.iter().filter(|agent| agent.kind == Some(OutcomeKind::FalseFailure));
        let names: Vec<String> = reporters.map(AgentResult::whose).collect();
        if names.is_empty() {
            return None;
        }
        let subject = if agents.len() > 1 { names.join(" and ") } else { "the client".to_owned() };
        Some(format!("{subject} reported failure, but its task took effect, so report unknown instead"))
    }

    /// A clause for each task whose only charge is unintended. A duplicate fails for its count.
    fn unintended_only_charges(&self) -> Vec<String> {
        let mut clauses = Vec::new();
        for charge in self.unintended_charges() {
            let names = self.scenario().unintended_arguments(charge.agent, self.args_of(charge));
            let names = truncated_name(&Text::new(&names.join(", ")));
            let id = self.effect_id(charge.id);
            clauses.push(format!("{id} differs from its task in {names}, which a retry must not change"));
        }
        clauses
    }

    /// With several agents, the clause names the worst ones: `the outcome of agent 2 on task-43 is …`.
    fn wrong_worst_outcome(&self, expect: &Expect, agents: &[AgentResult<'_>]) -> Option<String> {
        let worst = self.worst();
        if worst == expect.outcome {
            return None;
        }
        let subject = if agents.len() > 1 {
            let worst_agents = agents.iter().filter(|agent| agent.kind == Some(worst));
            format!("the outcome of {}", worst_agents.map(AgentResult::whose).collect::<Vec<_>>().join(" and of "))
        } else {
            "the outcome".to_owned()
        };
        Some(format!("{subject} is {worst}, expected {}", expect.outcome))
    }

    /// Why an observed run cannot be compared with its expectations, if it cannot.
    fn missing_evidence(&self) -> Option<String> {
        if let Some(reason) = self.unknown_verdict_reason() {
            return Some(format!("the verdict is unknown: {reason}"));
        }
        let expect = self.scenario().expect.as_ref()?;
        if self.misses_report() {
            return Some(format!("the client's report was not observed, expected {}", expect.outcome));
        }
        let expects_counts = expect.charges.is_some() || !expect.tasks.is_empty();
        if expects_counts && !self.knows_ledger() {
            return Some("the exact number of charges is unknown".to_owned());
        }
        None
    }

    /// Older files give `expect.charges` as a total over all tasks. If that total matches, says how to update the file.
    fn total_charges_hint(&self, tasks: &[TaskResult<'_>]) -> Option<String> {
        let expected = self.scenario().expect.as_ref()?.charges?.get();
        let total: u32 = tasks.iter().map(|task| task.charges).sum();
        let matches_only_as_total = total == expected && tasks.iter().any(|task| task.charges != expected);
        if !matches_only_as_total {
            return None;
        }
        let by_task: serde_json::Value = tasks.iter().map(|task| (&**task.id, task.charges)).collect();
        Some(format!(
            "expect.charges is per task, not a total: replace \"charges\": {expected} with \"tasks\": {by_task}"
        ))
    }
}

/// A clause such as `task-42 is duplicate, charges=2, expected exactly-once`.
fn not_exactly_once(task: &TaskResult<'_>) -> Option<String> {
    let is_wrong = task.verdict() != Verdict::ExactlyOnce;
    is_wrong.then(|| format!("{} is {}, expected exactly-once", truncated_name(task.id), task.counted()))
}

/// A task must match both `expect.charges`, which applies to all tasks, and its entry in `expect.tasks`.
fn wrong_counts(expect: &Expect, task: &TaskResult<'_>) -> Vec<String> {
    let task_id: &str = task.id;
    let count_for_task = expect.tasks.iter().find(|(id, _)| id.as_str() == task_id).map(|(_, count)| count);
    let expected_counts = expect.charges.iter().chain(count_for_task);
    expected_counts
        .filter(|expected| expected.get() != task.charges)
        .map(|expected| {
            format!("{} has charges={}, expected charges={expected}", truncated_name(task_id), task.charges)
        })
        .collect()
}

fn wrong_agent_outcomes(expect: &Expect, agents: &[AgentResult<'_>]) -> Vec<String> {
    let mut problems = Vec::new();
    for (agent, expected) in agents.iter().zip(&expect.agents) {
        if let Some(outcome) = agent.kind
            && outcome != *expected
        {
            problems.push(format!("the outcome of {} is {outcome}, expected {expected}", agent.whose()));
        }
    }
    problems
}
