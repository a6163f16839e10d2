//! The wording of verdicts and fixes.

use super::recipe::unworded;
use super::rewording::RewordedRetry;
use super::spec::{SpecAdvice, searched};
use super::{Advice, Answer, Remedy, bounds};
use crate::model::Scenario;
use crate::model::fault::{CallFault, RequestDelivery};
use crate::model::kind::words::words;
use crate::model::number::thousands;
use crate::model::spec::{HasSpec as _, Pin, RunSpec};
use crate::model::strategy::KeyPolicy;
use crate::recipe::fix::{FixLine, SendOnceReason};
use crate::search::coverage;
use crate::search::fix::SweepResult;
use crate::search::safety::{ExtraRuns, sweep};

const REDELIVERY_REMAINS: &str =
    "A queue or a proxy can still deliver that one request twice. Only the service can prevent such a duplicate.";

impl Advice {
    /// The verdict and the extent of the search, as one paragraph.
    pub fn verdict(&self) -> String {
        self.verdict_lines().join(" ")
    }

    /// The verdict, followed by its details. The second line is an example of a failure, or the limits of the search.
    pub fn verdict_lines(&self) -> Vec<String> {
        SpecAdvice::from(self).verdict_lines()
    }

    /// The fix as one paragraph.
    pub fn fix_summary(&self) -> String {
        SpecAdvice::from(self).fix_lines("").join(" ")
    }

    /// The fix as short lines. The first one sums it up, and each step starts with `- `, as in a Markdown list.
    pub fn fix_lines(&self) -> Vec<String> {
        SpecAdvice::from(self).fix_lines("- ")
    }
}

impl SpecAdvice {
    /// See [`Advice::verdict_lines`].
    pub fn verdict_lines(&self) -> Vec<String> {
        let now = &self.results().now;
        let settings = self.spec().settings();
        if let Some(problem) = now.baseline_problem() {
            return vec![format!("Not safe. {problem}")];
        }
        let events = coverage::extra_events(&ExtraRuns::of(&searched(self.spec()), &self.bounds())).join(", ");
        let tried = format!("Searched {}, plus {events}.", self.bounds().brief(settings));
        match &now.wrong {
            Some((_, kind)) => {
                let verdict = format!("Not safe: it can {}.", settings.task.effect().reword(words(*kind).action));
                let Some(failure) = self.failure() else { return vec![verdict, tried] };
                // A hint is about a crash, and the bounds on faults say nothing about that.
                vec![verdict, format!("Example: {}.", failure.describe()), failure.hint().unwrap_or(tried)]
            }
            None if now.too_long > 0 => vec!["Unknown: some runs have too many events to simulate.".to_owned()],
            None => {
                let verdict = format!("Safe: no duplicates and no false reports.{}", escalations(now));
                let Limits { not_tested, conditions } = Limits::of(&searched(self.spec()));
                [vec![verdict, not_tested, tried], conditions].concat()
            }
        }
    }

    /// The complete bounds of the check.
    pub fn describe_bounds(&self) -> String {
        let searched = searched(self.spec());
        coverage::describe_bounds(&searched, &self.bounds(), &ExtraRuns::of(&searched, &self.bounds()))
    }

    /// The lines of [`Self::fix_outline`] as text, with `bullet` before each step.
    pub fn fix_lines(&self, bullet: &str) -> Vec<String> {
        self.fix_outline().into_iter().map(|line| line.into_text(bullet)).collect()
    }

    /// The client's changes, what a check of them shows, and the service's changes.
    pub fn fix_outline(&self) -> Vec<FixLine> {
        let Some(changes) = self.changes() else { return vec![FixLine::Remark("No changes are needed.".to_owned())] };
        let recipe = self.recommended();
        let results = self.results().recommended_results();
        let service = changes.service_lines();

        let mut remarks = Vec::new();
        if results.is_right() && service.is_empty() {
            remarks = evidence(&recipe, results);
        }
        // A pinned key does not fail because of a rewording, so the example leaves that out if it can.
        remarks
            .extend(remaining_failures(&unworded(&recipe), results).or_else(|| remaining_failures(&recipe, results)));
        remarks.extend(results.baseline_problem().map(str::to_owned));
        let limit = match (&self.results().mend, service.is_empty()) {
            (Remedy::None, true) => Some("No change to the service's handling of keys helps with that."),
            (Remedy::None, false) => Some("The check could not confirm that these changes are enough."),
            _ => None,
        };

        let mut lines = changes.client_lines();
        lines.extend(changes.material_remark());
        lines.extend(remarks.into_iter().map(FixLine::Remark));
        lines.extend(service);
        lines.extend(limit.map(|limit| FixLine::Remark(limit.to_owned())));
        lines
    }

    /// The condition that goes before the recipe, if its step "resend" would not be safe today.
    pub fn recipe_condition(&self) -> Option<&'static str> {
        Some(match self.changes()?.reason_to_send_once()? {
            SendOnceReason::NoKeys => "Send once for now. Resend only once the service takes keys.",
            SendOnceReason::ShortRetention => "Send once for now. Resend only once the service keeps keys longer.",
        })
    }
}

/// What was simulated, and what the result relies on.
fn evidence(recipe: &RunSpec, results: &SweepResult) -> Vec<String> {
    let included = if recipe.rewording().is_some() { "a reworded retry and a restart" } else { "a restart" };
    let counts = format!("That is safe in all {} simulated runs, with {included}.", thousands(results.plans));
    let not_tested = format!("Not tested: {}.", recipe.untested(&bounds(recipe.settings())));
    // The claim and its limits are one remark, so that a small screen never shows the claim alone.
    let claim = format!("{counts}{} {not_tested}", escalations(results));
    retention(recipe.settings()).into_iter().chain([claim]).collect()
}

/// The sentences that accompany every claim that a policy is safe.
struct Limits {
    not_tested: String,
    /// The result of a reworded retry, and the key retention that the claim relies on.
    conditions: Vec<String>,
}

impl Limits {
    fn of(run: &RunSpec) -> Self {
        let retry = RewordedRetry::of(run);
        let untested = retry.as_ref().map_or(run, RewordedRetry::spec).untested(&bounds(run.settings()));
        let conditions = retry.iter().map(RewordedRetry::describe).chain(retention(run.settings())).collect();
        Self { not_tested: format!("Not tested: {untested}."), conditions }
    }
}

/// The retention that a claim assumes, if the policy relies on a key. The checklist says what to do about it.
fn retention(scenario: &Scenario) -> Option<String> {
    if !scenario.contract.stores_keys() || scenario.strategy.key == KeyPolicy::None {
        return None;
    }
    Some(match scenario.contract.retention.limit() {
        Some(limit) => format!("A key expires after {}, and a request that arrives later looks new.", limit.human()),
        None => "This assumes that keys never expire.".to_owned(),
    })
}

/// It gives no count, because a share of the simulated runs would read like a rate in production.
const fn escalations(outcomes: &SweepResult) -> &'static str {
    if outcomes.escalations == 0 { "" } else { " A person decides if no response settles the outcome." }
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
pub(super) fn remaining_failures(run: &RunSpec, outcomes: &SweepResult) -> Option<String> {
    let failure = sweep::failure_behind(run, &bounds(run.settings()), outcomes)?;
    // An example would read as if sending once did not work.
    let is_copy = |call: &CallFault| matches!(call.request, RequestDelivery::Copied { .. });
    let is_redelivery = matches!(&failure.counterexample.plan.calls[..], [only] if is_copy(only));
    let sends_once = run.key().pin().is_some_and(Pin::sends_once) || run.settings().strategy.max_attempts.get() == 1;
    if is_redelivery && !run.settings().contract.stores_keys() && sends_once {
        return Some(REDELIVERY_REMAINS.to_owned());
    }

    let harm = words(failure.counterexample.kind).action;
    Some(run.settings().task.effect().reword(&format!("It can still {harm}. Example: {}.", failure.describe())))
}

/// The actions that make these answers true.
pub(super) fn todo(answers: &[Answer], scenario: &Scenario) -> Vec<String> {
    answers.iter().flat_map(|answer| &answer.todo).map(|todo| scenario.task.effect().reword(todo)).collect()
}
