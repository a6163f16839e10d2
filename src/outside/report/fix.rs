//! The fix that `explore` and `check` recommend for a failing run.

use retryscope_core::internal::recipe::fix::{Changes, FixLine};
use retryscope_core::internal::recipe;
use retryscope_core::internal::spec::RunSpec;

const WAIT_LONGER: &str = "The person who decides must first wait for as long as a request can take.";

/// The changes for a `file`, one per line, and whether the client's correct its `failing` run. `advise` and the Why
/// screen name the same ones.
pub(super) fn for_file(file: &RunSpec, failing: &RunSpec) -> String {
    let changes = Changes::of(file);
    let mut lines = changes.client_lines();
    let has_steps = lines.iter().any(|line| matches!(line, FixLine::Step(_)));
    if has_steps {
        let result = if changes.client_corrects(failing) { "That corrects" } else { "That alone does not correct" };
        lines.push(FixLine::Remark(format!("{result} this run.")));
    }
    if changes.is_spoilt_by_person(failing) {
        lines.push(FixLine::Remark(WAIT_LONGER.to_owned()));
    }
    lines.extend(changes.service_lines());

    let mut lines: Vec<String> = lines.into_iter().map(|line| line.into_text("- ")).collect();
    if has_steps {
        lines.extend([recipe::NEXT_STEP, recipe::GUARD].map(str::to_owned));
    }
    lines.join("\n")
}

/// The recipe for a recorded run, which cannot be simulated again.
pub(super) fn in_general() -> String {
    let [summary, unknown] = [recipe::SUMMARY, recipe::REPORT_UNKNOWN];
    format!("The usual fix:\n- {summary}\n- {unknown}\n{}\n{}", recipe::NEXT_STEP, recipe::GUARD)
}
