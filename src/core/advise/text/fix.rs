//! Describes how to fix the user's client and service, in three parts:
//!
//! 1. The client's changes.
//! 2. How the changed client fares against today's service: "With these changes it is safe …", or "It can still …".
//! 3. The service's changes, if it needs any.

use super::general_caveats;
use crate::advise::bounds;
use crate::advise::recipe::without_rewording;
use crate::advise::spec::SpecAdvice;
use crate::model::fault::{CallFault, RequestDelivery};
use crate::model::number::thousands;
use crate::model::spec::{HasSpec as _, Pin, RunSpec};
use crate::recipe::fix::{Changes, FixLine, SendOnceReason};
use crate::search::assumption::{self, proviso};
use crate::search::coverage::{self, FileFault};
use crate::search::fix::SweepResult;
use crate::search::safety::assumed::harm_of;
use crate::search::safety::{ExtraRuns, sweep};

const REDELIVERY_REMAINS: &str =
    "A queue or a proxy can still deliver that one request twice. Only the service can prevent such a duplicate.";

impl SpecAdvice {
    /// The lines of [`Self::fix_outline`] as text, with `bullet` before each step.
    pub fn fix_lines(&self, bullet: &str) -> Vec<String> {
        self.fix_outline().into_iter().map(|line| line.into_text(bullet)).collect()
    }

    /// The client's changes, what a check of them shows, and the service's changes.
    pub fn fix_outline(&self) -> Vec<FixLine> {
        let Some(changes) = self.changes() else { return vec![FixLine::Remark("No changes are needed.".to_owned())] };
        let fixed_client = self.recommended();
        let outcomes = self.results().recommended_results();
        let service_lines = changes.service_lines();
        let only_client_changes = service_lines.is_empty();

        let mut lines = changes.client_lines();
        lines.extend(changes.material_remark());

        if outcomes.is_right() && only_client_changes {
            lines.push(FixLine::Remark(describe_safe_fix(&fixed_client, outcomes)));
            lines.push(FixLine::Remark(self.not_tested_after_fix(&changes, &fixed_client)));
        }
        // The fixed client was checked with reworded retries. If it also fails without rewording, show that simpler
        // example.
        let remaining_harm = describe_remaining_harm(&without_rewording(&fixed_client), outcomes)
            .or_else(|| describe_remaining_harm(&fixed_client, outcomes));
        lines.extend(remaining_harm.map(FixLine::Remark));
        if let Some(problem_without_faults) = outcomes.baseline_problem() {
            lines.push(FixLine::Remark(problem_without_faults.to_owned()));
        }

        lines.extend(service_lines);
        if self.results().found_no_remedy() {
            let warning = if only_client_changes {
                "No change to the service's handling of keys helps with that."
            } else {
                "The check could not confirm that these changes are enough."
            };
            lines.push(FixLine::Remark(warning.to_owned()));
        }
        lines
    }

    /// A sentence that names the faults under which the fixed client was not simulated.
    fn not_tested_after_fix(&self, changes: &Changes, fixed_client: &RunSpec) -> String {
        // The user's scenario file may state a fault of its own. It counts as tested if the fixed client survives it.
        let under_file_fault = fixed_client.with_fault(self.spec().base_scenario().fault.clone());
        let file_fault = if changes.client_corrects(self.spec()) { FileFault::Tested } else { FileFault::Ignored };

        // The check has also tried all faults within the search's bounds, and extra runs such as an agent crash.
        let bounds = bounds(fixed_client.settings());
        let extra_runs = ExtraRuns::of(fixed_client, &bounds);
        let untested = coverage::untested_given(file_fault, &under_file_fault, &bounds, &extra_runs);
        format!("Not tested: {untested}.")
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
fn describe_safe_fix(fixed_client: &RunSpec, outcomes: &SweepResult) -> String {
    let included = if fixed_client.rewording().is_some() { "a reworded retry and a restart" } else { "a restart" };
    format!(
        "With these changes it is safe in all {} simulated runs, with {included}{}.{}",
        thousands(outcomes.plans),
        proviso(&assumption::of(fixed_client)),
        general_caveats(fixed_client.settings(), outcomes),
    )
}

/// The harm that a policy can still do, with an example. `None` if no run has failed.
pub(in crate::advise) fn describe_remaining_harm(run: &RunSpec, outcomes: &SweepResult) -> Option<String> {
    let failure = sweep::rebuild_failure(run, &bounds(run.settings()), outcomes)?;

    // The network can copy a client's only request. "It can still …" would then suggest that sending once does not
    // work, so this case has its own wording.
    let is_redelivery =
        matches!(failure.counterexample.plan.calls[..], [CallFault { request: RequestDelivery::Copied { .. }, .. }]);
    let sends_once = run.key().pin().is_some_and(Pin::sends_once) || run.settings().strategy.max_attempts.get() == 1;
    if is_redelivery && !run.settings().contract.stores_keys() && sends_once {
        return Some(REDELIVERY_REMAINS.to_owned());
    }

    let sentences = format!("It can still {}. Example: {}.", harm_of(&failure), failure.describe());
    Some(run.settings().task.effect().substitute_nouns(&sentences))
}
