//! The advice that `retryscope check` prints after its results. It explains one of the failed files.
//!
//! For example, if `mine.json` charges twice, the advice shows the run's events, and the changes that would make its
//! policy safe. A recording of a real client cannot be simulated again, so it gets only the general recipe.

use retryscope_core::internal::recipe::fix::{Changes, STORED_ERROR, fails_because_of_stored_error};
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::{assumption, outcome};
use retryscope_core::model::Text;
use retryscope_core::search::fix::is_wrong;
use retryscope_core::trace::Trace;

use super::CheckResult;
use crate::report::excerpt;
use crate::report::fix::{self, ClientFix};
use crate::report::outline::{Outline, ReportLength};

/// Advice for one failed file, chosen in this order:
///
/// 1. The first file with a *wrong* outcome, which is a duplicate or a false report.
/// 2. The first file whose task stays undone, because the service replays a stored error to every retry.
pub(crate) fn advice(checked: &[CheckResult], length: ReportLength) -> Option<String> {
    let failed: Vec<&CheckResult> = checked.iter().filter(|checked| may_need_fix(checked)).collect();
    if let Some(wrong) = failed.iter().find(|checked| is_wrong(checked.run.worst())) {
        return Some(advice_for_wrong_outcome(&wrong.file, &wrong.run, length));
    }
    let undone = failed.iter().find(|checked| fails_because_of_stored_error(&checked.run))?;
    Some(format!("{} leaves its task undone. {STORED_ERROR}", undone.file))
}

fn advice_for_wrong_outcome(file: &Text, run: &Trace, length: ReportLength) -> String {
    let kind = run.worst();
    let mut report = Outline::default();
    // Explain the outcome with the scenario's own noun, such as "e-mail" instead of "charge".
    let meaning = run.scenario().task.effect().substitute_nouns(kind.meaning());
    report.add_line(format!("{file} has a {kind}. {meaning}"));
    let is_real_client = run.observed().is_some();
    if is_real_client {
        report.add_line(fix::general_recipe());
    } else {
        add_run_and_fix(&mut report, run);
    }
    report.text(length).trim_end().to_owned()
}

/// Whether a file fails with a known verdict. A file that expects a wrong outcome is not meant to be fixed.
fn may_need_fix(checked: &CheckResult) -> bool {
    let expects_harm = checked.run.scenario().expect.as_ref().is_some_and(|expect| is_wrong(expect.outcome));
    !checked.passed() && !expects_harm && checked.run.unknown_verdict_reason().is_none()
}

/// Explains why a simulated run went wrong, and how to fix it:
///
/// ```text
/// Cause: …                      the setting to blame, if there is one
/// It wrongly assumes that …
/// Setup: …
///
/// …                             the run's events, and then the fix
/// That corrects this run.       whether the fix is enough
/// … --details adds ….           the footer of a short report
/// ```
fn add_run_and_fix(report: &mut Outline, run: &Trace) {
    let spec = run.spec();
    if let Some(culprit) = assumption::CulpritSetting::find(run, run.worst()) {
        report.add_line(format!("Cause: {}.", culprit.describe(spec)));
    }
    report.add_lines(assumption::describe_wrong_assumptions(&assumption::contradicted_by(run)));
    // If the run has circumstances, or a pinned or hashed key, its `FAIL` result has already shown the setup.
    let is_setup_shown = !spec.is_bare_scenario();
    if !is_setup_shown {
        report.add_line(format!("Setup: {}.", spec.describe_setup()));
    }
    report.add_blank_line();
    excerpt::add_run(report, run, run.worst());

    let changes = Changes::to_pass_safety_check(spec);
    let mut remarks_on_client_fix = vec![fix::sufficiency_remark(&changes, spec)];
    remarks_on_client_fix.extend(needed_expectation(&changes, run));

    // The client may have nothing to change, as when the service is to blame. `add_changes` then drops the remarks.
    let client_fix = fix::add_changes(report, &changes, remarks_on_client_fix);
    if client_fix == ClientFix::Needed {
        let shown_only_with_details = "the material arguments, and a remedy for MCP clients";
        fix::add_footer(report, client_fix, shown_only_with_details);
    }
}

/// A sentence with the `expect` that the file needs, if the corrected run is honest but would still fail `check`.
/// For example, a client that sends once has no effect if its request is lost, and rightly reports "unknown".
fn needed_expectation(changes: &Changes, run: &Trace) -> Option<String> {
    // Simulate the file as it would be after the fix: with the corrected client, and its present `expect`.
    let fixed_spec = changes
        .spec_with_client_changes()
        .edited(|parts| parts.base_scenario.expect.clone_from(&run.scenario().expect));
    let fixed = fixed_spec.simulate().ok()?;
    let outcome = fixed.worst();
    let is_honest_but_fails = outcome.is_honest() && !fixed.unmet_expectations().is_empty();
    if !is_honest_but_fails {
        return None;
    }

    let result = outcome::outcome_words(outcome).noun_phrase;
    Some(format!(
        r#"It then ends in {result}, so the file also needs "expect": {{ "outcome": "{}" }}."#,
        outcome.name()
    ))
}
