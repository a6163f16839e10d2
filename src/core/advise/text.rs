//! The wording of verdicts and fixes.

use super::rewording::RewordedRetry;
use super::{Advice, Answer, Remedy, bounds, changes, for_search, needs_service_change};
use crate::model::fault::{CallFault, RequestDelivery};
use crate::model::kind::words::words;
use crate::model::number::{counted, thousands};
use crate::model::strategy::{KeyPolicy, Verify};
use crate::model::{Scenario, Strategy};
use crate::search::fix::{Fix, SweepResult};
use crate::search::safety::{self, Trigger};

const REDELIVERY_REMAINS: &str =
    "A queue or a proxy can still deliver that one request twice. Only the service can prevent such a duplicate.";

impl Advice {
    /// The verdict and the extent of the search, as one paragraph.
    pub fn verdict(&self) -> String {
        self.verdict_lines().join(" ")
    }

    /// The verdict, followed by its details. The second line is an example of a failure, or the limits of the search.
    pub fn verdict_lines(&self) -> Vec<String> {
        let now = &self.now;
        if let Some(problem) = now.baseline_problem() {
            return vec![problem.to_owned()];
        }
        let bounds = bounds(&self.scenario).brief(&self.scenario);
        let tried =
            format!("Simulated an agent crash and {} runs: {bounds}, or every attempt failing.", thousands(now.plans));
        match &now.wrong {
            Some((_, kind)) => {
                let verdict = format!("Not safe: it can {}.", words(*kind).action);
                let Some(failure) = self.failure() else { return vec![verdict, tried] };
                // A hint is about a crash, and the number of runs with faults says nothing about that.
                vec![verdict, format!("Example: {}.", failure.describe()), failure.hint().unwrap_or(tried)]
            }
            None if now.too_long > 0 => vec!["Unknown: some runs have too many events to simulate.".to_owned()],
            None => {
                let verdict = format!("Safe: no duplicates and no false reports.{}", escalations(now));
                let Limits { not_tested, conditions } = Limits::of(&self.scenario);
                [vec![verdict, not_tested, tried], conditions].concat()
            }
        }
    }

    /// The fix as one paragraph.
    pub fn fix_summary(&self) -> String {
        self.fix_lines().iter().map(|line| line.trim_start_matches("- ")).collect::<Vec<_>>().join(" ")
    }

    /// The fix as short lines. The first one sums it up, and each step starts with `- `, as in a Markdown list.
    pub fn fix_lines(&self) -> Vec<String> {
        let needs = |changes: &[String]| format!("Your client needs {}:", counted(changes.len(), "change"));
        match &self.mend {
            Remedy::Unneeded => vec!["No changes are needed.".to_owned()],
            Remedy::None => {
                let none = "No safe policy was found, even with two other answers changed.".to_owned();
                [self.lines_for_today(), vec![none]].concat()
            }
            Remedy::Policy(fix) => {
                let changes = changes(&self.scenario, fix);
                steps(&needs(&changes), changes, &self.scenario, fix)
            }
            Remedy::Answers { answers, scenario, mend: fix } if needs_service_change(answers) => {
                [self.lines_for_today(), self.lines_for_service(answers, scenario, fix)].concat()
            }
            Remedy::Answers { answers, scenario, mend: fix } => {
                let changes = [todo(answers, scenario), changes(scenario, fix)].concat();
                steps(&needs(&changes), changes, scenario, fix)
            }
        }
    }

    /// What the client can do while the service is unchanged.
    fn lines_for_today(&self) -> Vec<String> {
        let Some(today) = &self.meanwhile else { return Vec::new() };
        let heading = if self.sends_once() {
            "If your service takes no keys, send once:"
        } else {
            "Your client can limit the damage today:"
        };
        steps(heading, self.steps_for_today(), &self.recommended(), today)
    }

    /// What to ask of the service, and the client's changes that are safe only afterwards.
    fn lines_for_service(&self, answers: &[Answer], changed: &Scenario, fix: &Fix) -> Vec<String> {
        let (requests, own): (Vec<Answer>, Vec<Answer>) = answers.iter().cloned().partition(Answer::is_of_service);
        let mut lines = vec!["The remaining risk needs a change to the service:".to_owned()];
        lines.extend(todo(&requests, changed).iter().map(|request| format!("- {request}")));

        // By then, the client has today's policy. The answers in `own` cover its timeout and its restarts, and it need
        // not turn the SDK's retries on again.
        let today = self.meanwhile.as_ref().map_or(&changed.strategy, |today| &today.strategy);
        let Strategy { crash, timeout, transport, on_unverified, .. } = fix.strategy.clone();
        let transport = today.transport.clone().or(transport);
        let on_unverified = if fix.strategy.verify == Verify::None { on_unverified } else { today.on_unverified };
        let strategy = Strategy { timeout, on_unverified, transport, crash, ..today.clone() };
        let by_then = Scenario { strategy, ..changed.clone() };
        let later = [todo(&own, changed), changes(&by_then, fix)].concat();
        lines.extend(steps("Only after that change to the service:", later, changed, fix));
        lines
    }
}

fn steps(heading: &str, mut changes: Vec<String>, scenario: &Scenario, fix: &Fix) -> Vec<String> {
    let outcomes = &fix.swept;
    if changes.is_empty() {
        changes.push("Keep the current policy".to_owned());
    }
    let mut lines = vec![heading.to_owned()];
    lines.extend(changes.iter().map(|change| format!("- {}.", change.trim_end_matches('.'))));
    let fixed = Scenario { strategy: fix.strategy.clone(), ..scenario.clone() };
    if outcomes.is_right() {
        let Limits { not_tested, conditions } = Limits::of(&fixed);
        lines.push(format!("{}{} {not_tested}", guarantee(outcomes), escalations(outcomes)));
        lines.extend(conditions);
    }
    lines.extend(remaining_failures(&fixed, outcomes));
    lines.extend(outcomes.baseline_problem().map(str::to_owned));
    lines
}

/// The sentences that accompany every claim that a policy is safe.
struct Limits {
    not_tested: String,
    /// The result of a reworded retry, and the key retention that the claim relies on.
    conditions: Vec<String>,
}

impl Limits {
    fn of(scenario: &Scenario) -> Self {
        let retry = RewordedRetry::of(&for_search(scenario));
        let untested = bounds(scenario).untested(retry.as_ref().map_or(scenario, RewordedRetry::scenario));
        let conditions = retry.iter().map(RewordedRetry::describe).chain(retention(scenario)).collect();
        Self { not_tested: format!("Not tested: {untested}."), conditions }
    }
}

/// What to do about key expiry, if the policy relies on a key.
fn retention(scenario: &Scenario) -> Option<String> {
    if !scenario.contract.stores_keys() || scenario.strategy.key == KeyPolicy::None {
        return None;
    }
    Some(match scenario.contract.retention.limit() {
        Some(limit) => {
            format!("A key expires after {}. From then on, ask a person instead of resending.", limit.human())
        }
        None => "This assumes that keys never expire. Check how long your service keeps them.".to_owned(),
    })
}

fn escalations(outcomes: &SweepResult) -> String {
    match outcomes.escalations {
        0 => String::new(),
        runs => format!(" A person decides in {}.", counted(runs, "run")),
    }
}

/// The result for a policy that has no duplicates.
pub(super) fn guarantee(outcomes: &SweepResult) -> String {
    let plans = thousands(outcomes.plans);
    match outcomes.false_failures {
        0 => format!("That is safe in all {plans} simulated runs."),
        n => format!("No duplicates in {plans} simulated runs, but in {} it wrongly reports \"failed\".", thousands(n)),
    }
}

/// How many plans a policy still fails under, with the smallest one.
pub(super) fn remaining_failures(scenario: &Scenario, outcomes: &SweepResult) -> Option<String> {
    let failure = safety::failure_behind(&for_search(scenario), outcomes)?;
    // An example would read as if sending once did not work.
    let is_copy = |call: &CallFault| matches!(call.request, RequestDelivery::Copied { .. });
    let is_redelivery = matches!(&failure.counterexample.plan.calls[..], [only] if is_copy(only));
    if is_redelivery && !scenario.contract.stores_keys() && scenario.strategy.max_attempts.get() == 1 {
        return Some(REDELIVERY_REMAINS.to_owned());
    }

    let extent = match failure.trigger {
        Trigger::Crash(_) => "after a crash".to_owned(),
        _ => format!("in {} of {} simulated runs", thousands(outcomes.wrongs), thousands(outcomes.plans)),
    };
    let harm = words(failure.counterexample.kind).action;
    Some(format!("It still fails {extent}: it can {harm}. Example: {}.", failure.describe()))
}

/// The actions that make these answers true.
pub(super) fn todo(answers: &[Answer], scenario: &Scenario) -> Vec<String> {
    answers.iter().flat_map(|answer| &answer.todo).map(|todo| scenario.task.effect().reword(todo)).collect()
}
