//! The wording of the two parts of `retryscope advise`: the verdict on a retry policy, and the fix.
//!
//! | Part | Its lines, in order |
//! |---|---|
//! | A pass | "Safe, if …", the meaning of "safe", "Not tested: …", "Searched …" |
//! | A failure | "Not safe: it can …", "Example: …", the assumptions that failed, "Searched …" |
//! | The fix | The client's changes, the result of checking the changed client, the service's changes |
//!
//! The sentences are written for a charge, and `effect().reword` adapts them to another task, such as an email.
//! The released [`Advice`] only forwards to [`SpecAdvice`], which also knows pinned keys and circumstances.

use super::recipe::without_rewording;
use super::spec::{SpecAdvice, search_input};
use super::{Advice, Answer, Remedy, bounds};
use crate::model::Scenario;
use crate::model::fault::{CallFault, RequestDelivery};
use crate::model::kind::words::words;
use crate::model::number::thousands;
use crate::model::spec::{HasSpec as _, Pin, RunSpec};
use crate::model::strategy::KeyPolicy;
use crate::recipe::fix::{Changes, FixLine, SendOnceReason};
use crate::search::assumption::{self, PERSON_WAITS, proviso};
use crate::search::coverage::{self, FileFault};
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
        let search_scope = format!("Searched {}, plus {events}.", self.bounds().brief(self.spec().settings()));
        if self.results().is_safe() {
            let verdict = format!("Safe{}.", proviso(&assumptions.relied_on));
            let mut lines = vec![verdict, self.meaning_of_safe()];
            lines.extend(assumptions.alternative());
            lines.extend([self.not_tested(), search_scope]);
            return lines;
        }

        let failure = self.failure();
        let mut lines = vec![self.negative_verdict()];
        lines.extend(failure.iter().map(|failure| format!("Example: {}.", failure.describe())));
        lines.extend(assumptions.describe_failed());
        if let Some(failure) = failure {
            // A failure after a crash ends with a hint on what to save. Other failures have no hint.
            lines.push(failure.hint().unwrap_or(search_scope));
        }
        lines
    }

    /// The verdict on a policy that is not called safe.
    pub fn negative_verdict(&self) -> String {
        let Advice { now: before_fix, .. } = self.results();
        if let Some(problem) = before_fix.baseline_problem() {
            return format!("Not safe. {problem}");
        }
        let Some((_plan, wrong_outcome)) = &before_fix.wrong else {
            return "Unknown: some runs have too many events to simulate.".to_owned();
        };
        let harm = match self.failure() {
            Some(failure) => harm_of(&failure),
            None => words(*wrong_outcome).verb_phrase,
        };
        format!("Not safe: it can {}.", self.spec().settings().task.effect().substitute_nouns(harm))
    }

    /// What "safe" promises for this policy.
    pub fn meaning_of_safe(&self) -> String {
        let Advice { now: before_fix, .. } = self.results();
        let caveats = general_caveats(self.spec().settings(), before_fix);
        format!("It causes no duplicate and no false report.{caveats}")
    }

    /// A sentence that names what the check has left out.
    pub fn not_tested(&self) -> String {
        let run = self.run_with_file_fault();
        let untested = coverage::untested_given(FileFault::Tested, &run, &self.bounds(), self.extra_runs());
        format!("Not tested: {untested}.")
    }

    /// Like [`Self::not_tested`], but for the client after its `changes`.
    fn not_tested_after_fix(&self, changes: &Changes, fixed_client: &RunSpec) -> String {
        // The fault in the user's scenario file counts as tested only if the fixed client survives it.
        let file_fault = if changes.client_corrects(self.spec()) { FileFault::Tested } else { FileFault::Ignored };
        let run = fixed_client.with_fault(self.spec().base_scenario().fault.clone());
        let bounds = bounds(fixed_client.settings());
        let untested = coverage::untested_given(file_fault, &run, &bounds, &ExtraRuns::of(fixed_client, &bounds));
        format!("Not tested: {untested}.")
    }

    /// The complete bounds of the check.
    pub fn describe_bounds(&self) -> String {
        coverage::describe_bounds(&search_input(self.spec()), &self.bounds(), self.extra_runs())
    }

    /// The lines of [`Self::fix_outline`] as text, with `bullet` before each step.
    pub fn fix_lines(&self, bullet: &str) -> Vec<String> {
        self.fix_outline().into_iter().map(|line| line.into_text(bullet)).collect()
    }

    /// The client's changes, what a check of them shows, and the service's changes.
    pub fn fix_outline(&self) -> Vec<FixLine> {
        let Some(changes) = self.changes() else { return vec![FixLine::Remark("No changes are needed.".to_owned())] };
        let fixed_client = self.recommended();
        let results = self.results().recommended_results();
        let service_lines = changes.service_lines();
        let only_client_changes = service_lines.is_empty();

        let mut lines = changes.client_lines();
        lines.extend(changes.material_remark());

        if results.is_right() && only_client_changes {
            lines.push(FixLine::Remark(describe_safe_fix(&fixed_client, results)));
            lines.push(FixLine::Remark(self.not_tested_after_fix(&changes, &fixed_client)));
        }
        // The fixed client was checked with reworded retries. If it also fails without rewording, show that simpler
        // example.
        let remaining_harm = describe_remaining_harm(&without_rewording(&fixed_client), results)
            .or_else(|| describe_remaining_harm(&fixed_client, results));
        lines.extend(remaining_harm.map(FixLine::Remark));
        if let Some(problem_without_faults) = results.baseline_problem() {
            lines.push(FixLine::Remark(problem_without_faults.to_owned()));
        }

        lines.extend(service_lines);
        let fails_despite_all_changes = matches!(self.results().mend, Remedy::None);
        if fails_despite_all_changes {
            let warning = if only_client_changes {
                "No change to the service's handling of keys helps with that."
            } else {
                "The check could not confirm that these changes are enough."
            };
            lines.push(FixLine::Remark(warning.to_owned()));
        }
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
fn describe_safe_fix(fixed_client: &RunSpec, results: &SweepResult) -> String {
    let included = if fixed_client.rewording().is_some() { "a reworded retry and a restart" } else { "a restart" };
    format!(
        "With these changes it is safe in all {} simulated runs, with {included}{}.{}",
        thousands(results.plans),
        proviso(&assumption::of(fixed_client)),
        general_caveats(fixed_client.settings(), results),
    )
}

/// The caveats that keys never expire and that a person waits before deciding, if they apply, each after a space.
fn general_caveats(scenario: &Scenario, results: &SweepResult) -> String {
    let mut caveats = String::new();

    // By default a contract keeps keys forever, which few real services do.
    let contract = &scenario.contract;
    let relies_on_key = contract.stores_keys() && scenario.strategy.key != KeyPolicy::None;
    if relies_on_key && contract.retention.limit().is_none() {
        caveats.push_str(" This assumes that keys never expire.");
    }
    // The number of escalations is left out, because a share of simulated runs would read like a rate in production.
    if results.escalations > 0 {
        caveats.push(' ');
        caveats.push_str(PERSON_WAITS);
    }
    caveats
}

/// The result for a policy that has no duplicates.
pub(super) fn describe_pass(results: &SweepResult) -> String {
    let plans = thousands(results.plans);
    match results.false_failures {
        0 => format!("That is safe in all {plans} simulated runs."),
        n => format!("No duplicates in {plans} simulated runs, but in {} it wrongly reports \"failed\".", thousands(n)),
    }
}

/// The harm that a policy can still do, with an example. `None` if no run has failed.
pub(super) fn describe_remaining_harm(run: &RunSpec, results: &SweepResult) -> Option<String> {
    let failure = sweep::rebuild_failure(run, &bounds(run.settings()), results)?;

    // The network can copy a client's only request. "It can still …" would then suggest that sending once does not
    // work, so this case has its own wording.
    let is_redelivery =
        matches!(failure.counterexample.plan.calls[..], [CallFault { request: RequestDelivery::Copied { .. }, .. }]);
    let sends_once = run.key().pin().is_some_and(Pin::sends_once) || run.settings().strategy.max_attempts.get() == 1;
    if is_redelivery && !run.settings().contract.stores_keys() && sends_once {
        return Some(REDELIVERY_REMAINS.to_owned());
    }

    let harm = harm_of(&failure);
    Some(
        run.settings()
            .task
            .effect()
            .substitute_nouns(&format!("It can still {harm}. Example: {}.", failure.describe())),
    )
}

/// The actions that make these questionnaire answers true, such as "Ask the service owner to keep keys for 24 hours."
pub(super) fn required_actions(answers: &[Answer], scenario: &Scenario) -> Vec<String> {
    answers.iter().flat_map(|answer| &answer.todo).map(|todo| scenario.task.effect().substitute_nouns(todo)).collect()
}
