//! The text of `retryscope advise`: the verdict on a retry policy, and the fix.
//!
//! Both are methods of [`SpecAdvice`], which is an [`Advice`] together with the run's whole spec. The released methods
//! here forward to them.

use super::rewording::without_rewording;
use super::spec::SpecAdvice;
use super::{Advice, bounds};
use crate::model::Scenario;
use crate::model::fault::{CallFault, RequestDelivery};
use crate::model::kind::words;
use crate::model::number::thousands;
use crate::model::spec::{HasSpec as _, PinOptions, RunSpec};
use crate::model::strategy::KeyPolicy;
use crate::recipe::fix::{AdviceLine, Changes, SendOnceReason};
use crate::search::assumption::{self, PERSON_MUST_WAIT_SENTENCE, if_clause_suffix};
use crate::search::coverage::{self, StatedFault};
use crate::search::fix::SweepResult;
use crate::search::safety::assumed::describe_harm;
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
        let no_bullet = "";
        SpecAdvice::from(self).fix_lines(no_bullet).join(" ")
    }

    /// The fix as short lines. The first one sums it up, and each step starts with `- `, as in a Markdown list.
    pub fn fix_lines(&self) -> Vec<String> {
        SpecAdvice::from(self).fix_lines("- ")
    }
}

// The verdict.
impl SpecAdvice {
    /// The verdict, followed by its details.
    ///
    /// | Verdict | Its lines, in order |
    /// |---|---|
    /// | Safe | "Safe, if …", the meaning of "safe", perhaps advice to pin the key, "Not tested: …", "Searched …" |
    /// | Not safe | "Not safe: it can …", "Example: …", the assumptions that failed, and a hint or "Searched …" |
    /// | Unknown | "Unknown: some runs have too many events to simulate." |
    ///
    /// The verdict rests on the [safety check](crate::search#terms). Each assumption that the policy relies on becomes
    /// a clause of "Safe, if …".
    pub fn verdict_lines(&self) -> Vec<String> {
        if self.current_policy_results().passes() { self.lines_if_safe() } else { self.lines_if_unsafe_or_unknown() }
    }

    fn lines_if_safe(&self) -> Vec<String> {
        let assumptions = self.assumptions();
        let if_clauses = if_clause_suffix(&assumptions.relied_on);
        let mut lines = vec![format!("Safe{if_clauses}."), self.meaning_of_safe()];
        lines.extend(assumptions.pinned_key_recommendation());
        lines.extend([self.untested_sentence(), self.describe_bounds_briefly()]);
        lines
    }

    fn lines_if_unsafe_or_unknown(&self) -> Vec<String> {
        let failure = self.simulate_example_failure();
        let mut lines = vec![self.negative_verdict()];
        lines.extend(failure.iter().map(|failure| format!("Example: {}.", failure.describe())));
        lines.extend(self.assumptions().describe_failed());
        if let Some(failure) = failure {
            // After a crash, end with a hint on what the agent should save. Otherwise end with "Searched …".
            lines.push(failure.hint().unwrap_or_else(|| self.describe_bounds_briefly()));
        }
        lines
    }

    fn describe_bounds_briefly(&self) -> String {
        let extra_runs = coverage::describe_extra_runs(self.extra_runs()).join(", ");
        format!("Searched {}, plus {extra_runs}.", self.bounds().brief(self.spec().settings()))
    }

    /// The first line of the verdicts "Not safe" and "Unknown".
    pub fn negative_verdict(&self) -> String {
        let results = self.current_policy_results();
        if let Some(problem_without_faults) = results.baseline_problem() {
            return format!("Not safe. {problem_without_faults}");
        }
        let Some((_plan, stored_outcome)) = results.example_failure() else {
            // No run went wrong, yet the policy did not pass. So the check must be incomplete.
            return "Unknown: some runs have too many events to simulate.".to_owned();
        };

        // Simulate that same failure again, because a whole run says more about the harm than its stored outcome does.
        let reproduced_failure = self.simulate_example_failure();
        let harm = match reproduced_failure {
            Some(failure) => describe_harm(&failure),
            // The failure did not recur, so only its stored outcome is known.
            None => words::outcome_words(*stored_outcome).verb_phrase,
        };
        format!("Not safe: it can {}.", self.spec().settings().task.effect().substitute_nouns(harm))
    }

    /// What "safe" promises for this policy.
    pub fn meaning_of_safe(&self) -> String {
        let caveats = general_caveats(self.spec().settings(), self.current_policy_results());
        format!("It causes no duplicate and no false report.{caveats}")
    }

    /// A sentence that names what the check has left out.
    pub fn untested_sentence(&self) -> String {
        // The check has also run the fault that the user's file states, so do not list that fault as untested.
        let untested = coverage::untested_given_stated_fault(
            StatedFault::Covered,
            &self.searched_spec_with_stated_fault(),
            &self.bounds(),
            self.extra_runs(),
        );
        format!("Not tested: {untested}.")
    }

    /// The long form of the "Searched …" line, for a report's "Bounds:" line and its JSON.
    pub fn describe_bounds(&self) -> String {
        coverage::describe_bounds(&self.searched_spec(), &self.bounds(), self.extra_runs())
    }
}

// The fix.
impl SpecAdvice {
    /// The lines of [`Self::fix_outline`] as text, with `bullet` before each step.
    pub fn fix_lines(&self, bullet: &str) -> Vec<String> {
        self.fix_outline().into_iter().map(|line| line.into_text(bullet)).collect()
    }

    /// The client's changes, what a check of them shows, and the service's changes. For a naive retry against a
    /// service without keys, these three parts are:
    ///
    /// ```text
    /// 1. The client's changes    Your service takes no keys, so send once:
    ///                            - Save the call under its operation ID, and send it once. …
    /// 2. What they achieve       A queue or a proxy can still deliver that one request twice. …
    /// 3. The service's changes   Only the service can remove the remaining risk:
    ///                            - The service must honour idempotency keys. …
    /// ```
    ///
    /// If the client's changes are enough, part 2 says "With these changes it is safe …", and part 3 is empty.
    pub fn fix_outline(&self) -> Vec<AdviceLine> {
        let Some(changes) = self.changes() else {
            return vec![AdviceLine::Remark("No changes are needed.".to_owned())];
        };

        let mut lines = changes.client_lines();
        // If the client is told to pin its key, part 1 ends with "The material arguments … are amountCents, customer."
        lines.extend(changes.material_arguments_line());
        lines.extend(self.describe_fixed_client(&changes).into_iter().map(AdviceLine::Remark));
        lines.extend(changes.service_lines());

        if self.results().found_no_remedy() {
            lines.push(no_remedy_warning(&changes));
        }
        lines
    }

    /// Part 2: how the fixed client fares against today's service, without the changes of part 3.
    ///
    /// | The fixed client | Part 3 | Part 2 |
    /// |---|---|---|
    /// | Does not pass the check | Any | The remaining problems |
    /// | Passes | Has changes | Is empty |
    /// | Passes | Is empty | "With these changes it is safe …", and "Not tested: …" |
    fn describe_fixed_client(&self, changes: &Changes) -> Vec<String> {
        let fixed_client = self.recommended_spec();
        let fixed_client_check = self.results().recommended_results();
        if !fixed_client_check.passes() {
            return describe_remaining_problems(&fixed_client, fixed_client_check);
        }

        let service_must_change = !changes.service_changes().is_empty();
        if service_must_change {
            // The check tries only a few faults at a time, so it can miss a risk that part 3 removes, such as a key
            // that expires during many retries. Saying "safe" would contradict part 3, so leave part 2 empty.
            return Vec::new();
        }
        vec![describe_safe_fix(&fixed_client, fixed_client_check), self.not_tested_after_fix(changes, &fixed_client)]
    }

    /// The limits of the check, such as "Not tested: more faults, other crashes, outages, …".
    fn not_tested_after_fix(&self, changes: &Changes, fixed_client: &RunSpec) -> String {
        let bounds = bounds(fixed_client.settings());
        let extra_runs = ExtraRuns::of_spec(fixed_client, &bounds);

        // The user's file may have a fault that the check never tries, such as an outage. `fixed_client_survives`
        // simulates that fault separately, and the result decides how the sentence mentions outages.
        let file_fault_coverage = if changes.fixed_client_survives(self.spec()) {
            // "Not tested: outages beyond the file's own"
            StatedFault::Covered
        } else {
            // "Not tested: outages (`retryscope check` runs the file's own)"
            StatedFault::NotCovered
        };

        // The sentence depends on the kind of the file's fault. `fixed_client` has no fault, so put the file's back.
        let run_with_file_fault = fixed_client.with_fault(self.spec().base_scenario().fault.clone());
        let untested =
            coverage::untested_given_stated_fault(file_fault_coverage, &run_with_file_fault, &bounds, &extra_runs);
        format!("Not tested: {untested}.")
    }

    /// A warning for callers that also print the general recipe. The recipe says to resend the key, which is unsafe if
    /// today's service ignores keys or forgets them too soon.
    pub fn send_once_warning(&self) -> Option<&'static str> {
        Some(match self.changes()?.reason_to_send_once()? {
            SendOnceReason::NoKeys => "Send once for now. Resend only once the service takes keys.",
            SendOnceReason::ShortRetention => "Send once for now. Resend only once the service keeps keys longer.",
        })
    }
}

/// For example: "With these changes it is safe in all 500 simulated runs, with a restart, if the service's work never
/// outlasts its 60 s lock. This assumes that keys never expire."
fn describe_safe_fix(fixed_client: &RunSpec, check: &SweepResult) -> String {
    let runs = thousands(check.plans);
    let also_tried = if fixed_client.rewording().is_some() { "a reworded retry and a restart" } else { "a restart" };
    let conditions = if_clause_suffix(&assumption::of(fixed_client));
    let closing_caveats = general_caveats(fixed_client.settings(), check);
    format!(
        "With these changes it is safe in all {runs} simulated runs, with {also_tried}{conditions}.{closing_caveats}"
    )
}

/// Part 2 for a fixed client that still does not pass the check.
fn describe_remaining_problems(fixed_client: &RunSpec, check: &SweepResult) -> Vec<String> {
    // In the check, the model rewords its retries. An example is simpler without that, so keep the rewording only if
    // the harm depends on it.
    let remaining_harm = reproduce_and_describe_harm(&without_rewording(fixed_client), check)
        .or_else(|| reproduce_and_describe_harm(fixed_client, check));
    // For example, "It escalates to a person even without faults."
    let problem_without_faults = check.baseline_problem().map(str::to_owned);
    remaining_harm.into_iter().chain(problem_without_faults).collect()
}

/// The closing line if the check does not pass even after all changes, to both the client and the service.
fn no_remedy_warning(changes: &Changes) -> AdviceLine {
    let warning = if changes.service_changes().is_empty() {
        // Part 3 is empty, so "that" refers to the harm which part 2 has just described.
        "No change to the service's handling of keys helps with that."
    } else {
        "The check could not confirm that these changes are enough."
    };
    AdviceLine::Remark(warning.to_owned())
}

/// Simulates the failure in `check` again, on `run`, and says "It can still …". `None` if there is no failure, or if
/// the failure does not recur.
pub(super) fn reproduce_and_describe_harm(run: &RunSpec, check: &SweepResult) -> Option<String> {
    let failure = sweep::rebuild_failure(run, &bounds(run.settings()), check)?;

    // A client that sends once has done all that it can. If the network delivers its request twice to a service without
    // keys, say that only the service can help.
    let only_fault_is_redelivery =
        matches!(failure.counterexample.plan.calls[..], [CallFault { request: RequestDelivery::Copied { .. }, .. }]);
    let record_forbids_resends = run.key_source().pin_options().is_some_and(PinOptions::sends_once);
    let sends_once = record_forbids_resends || run.settings().strategy.max_attempts.get() == 1;
    if only_fault_is_redelivery && !run.settings().contract.stores_keys() && sends_once {
        return Some(REDELIVERY_REMAINS.to_owned());
    }

    let sentences = format!("It can still {}. Example: {}.", describe_harm(&failure), failure.describe());
    Some(run.settings().task.effect().substitute_nouns(&sentences))
}

/// Sentences to append to a claim of safety, in the verdict or in the fix. Each sentence starts with a space.
fn general_caveats(scenario: &Scenario, results: &SweepResult) -> String {
    let mut caveats = String::new();

    // By default a contract keeps keys forever, which few real services do.
    let contract = &scenario.contract;
    let relies_on_key = contract.stores_keys() && scenario.strategy.key != KeyPolicy::None;
    if relies_on_key && contract.retention.limit().is_none() {
        caveats.push_str(" This assumes that keys never expire.");
    }

    // A person has to wait for requests in flight before deciding. The sentence does not say how many runs ask a
    // person, because a share of simulated runs would read like a rate in production.
    let some_runs_ask_person = results.escalations > 0;
    if some_runs_ask_person {
        caveats.push(' ');
        caveats.push_str(PERSON_MUST_WAIT_SENTENCE);
    }
    caveats
}
