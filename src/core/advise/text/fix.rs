//! `retryscope advise` has found a retry policy unsafe, chosen changes, and run the safety check on the changed client.
//! This file tells the user the result, in three parts. For a naive retry against a service without keys, they are:
//!
//! ```text
//! 1. The client's changes    Your service takes no keys, so send once:
//!                            - Save the call under its operation ID, and send it once. …
//! 2. What they achieve       A queue or a proxy can still deliver that one request twice. …
//! 3. The service's changes   Only the service can remove the remaining risk:
//!                            - The service must honour idempotency keys. …
//! ```
//!
//! If the client's changes are enough, part 2 says "With these changes it is safe …", and part 3 is empty.

use super::general_caveats;
use super::harm::reproduce_and_describe_harm;
use crate::advise::bounds;
use crate::advise::rewording::without_rewording;
use crate::advise::spec::SpecAdvice;
use crate::model::number::thousands;
use crate::model::spec::{HasSpec as _, RunSpec};
use crate::recipe::fix::{AdviceLine, Changes, SendOnceReason};
use crate::search::assumption::{self, if_clause_suffix};
use crate::search::coverage::{self, StatedFault};
use crate::search::fix::SweepResult;
use crate::search::safety::ExtraRuns;

impl SpecAdvice {
    /// The lines of [`Self::fix_outline`] as text, with `bullet` before each step.
    pub fn fix_lines(&self, bullet: &str) -> Vec<String> {
        self.fix_outline().into_iter().map(|line| line.into_text(bullet)).collect()
    }

    /// The client's changes, what a check of them shows, and the service's changes.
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
        // The check has tried every plan within these bounds, and a few extra runs, such as an agent crash.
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
