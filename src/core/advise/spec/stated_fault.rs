//! Does the policy also survive the *stated fault*, which is the fault in the user's own scenario file?
//!
//! The safety check replaces that fault with its own. A file may lose three responses while the check loses at most
//! two, and a policy that fails in its own file must not be called safe. So the file's fault is simulated separately.

use crate::model::spec::RunSpec;
use crate::search::extra::priority::needs_service_change;
use crate::search::fix::{SweepResult, is_duplicate_or_false_report};

/// Adds the run under the stated fault to the safety check's `results`, if that run fails. If the run has too many
/// events to simulate, marks the results as inconclusive.
///
/// The user sees one failure as the example. It is the first of these that exists:
///
/// 1. A failure from the check that the client can prevent, such as a duplicate after a lost response. In this
///    case, the stated fault is not simulated.
/// 2. This run, because the user asked about its fault.
/// 3. A failure from the check that only the service can prevent.
pub(super) fn add_failure_under_stated_fault(results: &mut SweepResult, stated_run: &RunSpec) {
    let stated_plan = &stated_run.base_scenario().fault.plan;
    if stated_plan.is_empty() {
        return;
    }
    let client_can_prevent_example =
        results.example_failure().is_some_and(|(plan, _)| !needs_service_change(stated_run.settings(), plan));
    if client_can_prevent_example {
        return;
    }

    let Ok(trace) = stated_run.simulate() else {
        results.mark_inconclusive();
        return;
    };
    let outcome = trace.worst();
    if !is_duplicate_or_false_report(outcome) {
        return;
    }

    // Add the plan to the totals only if it is certainly new. A check that found failures may have counted it already.
    let check_found_no_failure = results.example_failure().is_none();
    if check_found_no_failure {
        results.plans += 1;
        results.count_failing_plan();
    }
    results.set_example_failure(stated_plan, outcome);
}
