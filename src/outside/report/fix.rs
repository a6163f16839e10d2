//! The fix that `explore` and `check` recommend for a failing run.

use retryscope_core::internal::recipe;
use retryscope_core::internal::recipe::fix::{Changes, FixLine};
use retryscope_core::internal::spec::RunSpec;

/// The changes for a `file`, one per line, and whether the client's correct its `failing` run. `advise` and the Why
/// screen name the same ones.
pub(super) fn for_file(file: &RunSpec, failing: &RunSpec) -> String {
    let changes = Changes::for_failure(file, failing);
    let mut lines = changes.client_lines();
    let has_steps = lines.iter().any(|line| matches!(line, FixLine::Step(_)));
    if has_steps {
        let result = if changes.client_corrects(failing) { "That corrects" } else { "That alone does not correct" };
        lines.push(FixLine::Remark(format!("{result} this run.")));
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
