//! The wording of verdicts and fixes.

use super::recipe::unworded;
use super::spec::{SpecAdvice, searched};
use super::{Advice, Answer, Remedy, bounds};
use crate::model::Scenario;
use crate::model::fault::{CallFault, RequestDelivery};
use crate::model::kind::words::words;
use crate::model::number::thousands;
use crate::model::spec::{HasSpec as _, Pin, RunSpec};
use crate::model::strategy::KeyPolicy;
use crate::recipe::fix::{Changes, FixLine, SendOnceReason};
use crate::search::assumption::{self, PERSON_WAITS, proviso};
use crate::search::coverage::{self, OwnFault};
use crate::search::fix::SweepResult;
use crate::search::safety::assumed::harm_of;
use crate::search::safety::{ExtraRuns, sweep};

const REDELIVERY_REMAINS: &str =
    "A queue or a proxy can still deliver that one request twice. Only the service can prevent such a duplicate.";

impl Advice {
    /// The verdict and the extent of the search, as one paragraph.
    pub fn verdict(&self) -> String {
        self.verdict_lines().join(" ")
    }

    /// The verdict, followed by its details. A pass names its assumptions in the first line. The second line is an
    /// example of a failure, or says what "safe" means.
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
    /// The verdict, such as "Safe, if …" or "Not safe: it can …", followed by its details.
    pub fn verdict_lines(&self) -> Vec<String> {
        let assumptions = self.assumptions();
        let events = coverage::extra_events(self.extra_runs()).join(", ");
        let tried = format!("Searched {}, plus {events}.", self.bounds().brief(self.spec().settings()));
        if self.results().is_safe() {
            let verdict = format!("Safe{}.", proviso(&assumptions.named));
            let mut lines = vec![verdict, self.meaning_of_safe()];
            lines.extend(assumptions.alternative());
            lines.extend([self.not_tested(), tried]);
            return lines;
        }

        let failure = self.failure();
        let mut lines = vec![self.objection()];
        lines.extend(failure.iter().map(|failure| format!("Example: {}.", failure.describe())));
        lines.extend(assumptions.describe_failed());
        // Only a failure after a crash has a hint, on what to save. It replaces the bounds, which are about faults.
        lines.extend(failure.map(|failure| failure.hint().unwrap_or(tried)));
        lines
    }

    /// The verdict on a policy that is not called safe.
    pub fn objection(&self) -> String {
        let now = &self.results().now;
        if let Some(problem) = now.baseline_problem() {
            return format!("Not safe. {problem}");
        }
        let Some((_, kind)) = &now.wrong else {
            return "Unknown: some runs have too many events to simulate.".to_owned();
        };
        let harm = self.failure().as_ref().map_or(words(*kind).action, harm_of);
        format!("Not safe: it can {}.", self.spec().settings().task.effect().reword(harm))
    }

    /// What "safe" promises for this policy.
    pub fn meaning_of_safe(&self) -> String {
        let limits = general_caveats(self.spec().settings(), &self.results().now);
        format!("It causes no duplicate and no false report.{limits}")
    }

    /// A sentence that names what the check has left out.
    pub fn not_tested(&self) -> String {
        let file = searched(self.spec()).under(self.spec().plain().fault.clone());
        format!(
            "Not tested: {}.",
            coverage::untested_beside(OwnFault::Tested, &file, &self.bounds(), self.extra_runs())
        )
    }

    /// A sentence that names what the check of the fixed client, `recipe`, has left out.
    fn not_tested_after(&self, changes: &Changes, recipe: &RunSpec) -> String {
        let own_fault = if changes.client_corrects(self.spec()) { OwnFault::Tested } else { OwnFault::Ignored };
        let file = recipe.under(self.spec().plain().fault.clone());
        let bounds = bounds(recipe.settings());
        format!(
            "Not tested: {}.",
            coverage::untested_beside(own_fault, &file, &bounds, &ExtraRuns::of(recipe, &bounds))
        )
    }

    /// The complete bounds of the check.
    pub fn describe_bounds(&self) -> String {
        coverage::describe_bounds(&searched(self.spec()), &self.bounds(), self.extra_runs())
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
            remarks = vec![evidence(&recipe, results), self.not_tested_after(&changes, &recipe)];
        }
        // A pinned key does not fail because of a rewording, so the example leaves that out if it can.
        remarks
            .extend(remaining_failures(&unworded(&recipe), results).or_else(|| remaining_failures(&recipe, results)));
        remarks.extend(results.baseline_problem().map(str::to_owned));
        // `Remedy::None` means that the check does not pass even with all the changes.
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

/// The claim that the changed client is safe, with its assumptions.
fn evidence(recipe: &RunSpec, results: &SweepResult) -> String {
    let included = if recipe.rewording().is_some() { "a reworded retry and a restart" } else { "a restart" };
    format!(
        "With these changes it is safe in all {} simulated runs, with {included}{}.{}",
        thousands(results.plans),
        proviso(&assumption::of(recipe)),
        general_caveats(recipe.settings(), results),
    )
}

/// The caveats that keys never expire and that a person waits before deciding, if they apply, each after a space.
fn general_caveats(scenario: &Scenario, outcomes: &SweepResult) -> String {
    // By default a contract keeps keys forever, which few real services do.
    let contract = &scenario.contract;
    let trusts_key = contract.stores_keys() && scenario.strategy.key != KeyPolicy::None;
    let retention =
        if trusts_key && contract.retention.limit().is_none() { " This assumes that keys never expire." } else { "" };
    // It gives no count, because a share of the simulated runs would read like a rate in production.
    let person = if outcomes.escalations == 0 { String::new() } else { format!(" {PERSON_WAITS}") };
    format!("{retention}{person}")
}

/// The result for a policy that has no duplicates.
pub(super) fn guarantee(outcomes: &SweepResult) -> String {
    let plans = thousands(outcomes.plans);
    match outcomes.false_failures {
        0 => format!("That is safe in all {plans} simulated runs."),
        n => format!("No duplicates in {plans} simulated runs, but in {} it wrongly reports \"failed\".", thousands(n)),
    }
}

/// The harm that a policy can still do, with an example. `None` if no run has failed.
pub(super) fn remaining_failures(run: &RunSpec, outcomes: &SweepResult) -> Option<String> {
    let failure = sweep::failure_behind(run, &bounds(run.settings()), outcomes)?;
    // If the network copies a client's only request, the usual wording would read as if sending once did not work.
    let is_copy = |call: &CallFault| matches!(call.request, RequestDelivery::Copied { .. });
    let is_redelivery = matches!(&failure.counterexample.plan.calls[..], [only] if is_copy(only));
    let sends_once = run.key().pin().is_some_and(Pin::sends_once) || run.settings().strategy.max_attempts.get() == 1;
    if is_redelivery && !run.settings().contract.stores_keys() && sends_once {
        return Some(REDELIVERY_REMAINS.to_owned());
    }

    let harm = harm_of(&failure);
    Some(run.settings().task.effect().reword(&format!("It can still {harm}. Example: {}.", failure.describe())))
}

/// The actions that make these questionnaire answers true, such as "Ask the service owner to keep keys for 24 hours."
pub(super) fn todo(answers: &[Answer], scenario: &Scenario) -> Vec<String> {
    answers.iter().flat_map(|answer| &answer.todo).map(|todo| scenario.task.effect().reword(todo)).collect()
}
