//! The fix that `explore` and `check` recommend for a failing run.
//!
//! The *material* arguments are those, such as the amount, that a retry must not change. `.or(cut, lines)` gives the
//! form that a shortened report uses.

use retryscope_core::internal::recipe;
use retryscope_core::internal::recipe::fix::{Changes, FixLine};
use retryscope_core::internal::spec::RunSpec;
use serde_json::Value;

use super::json;
use super::outline::{Cut, Outline};

/// The width at which the text to paste is wrapped.
const COLUMNS: usize = 100;

/// Adds the client's changes, then `result`, which says whether they correct the run, and then the service's changes.
/// `advise` and the Why screen name the same changes. Returns whether the client has to change.
pub(super) fn add_for_file(report: &mut Outline, changes: &Changes, result: Vec<String>) -> bool {
    add_to_paste(report, changes);
    let mut lines = changes.client_lines();
    let has_steps = lines.iter().any(|line| matches!(line, FixLine::Step(_)));
    if has_steps {
        lines.extend(changes.material_remark());
        lines.extend(result.into_iter().map(FixLine::Remark));
    }
    lines.extend(changes.service_lines());
    add_lines(report, lines, Some(changes));
    has_steps
}

/// Whether the client's changes are enough for a failing run of their file, as a sentence.
pub(super) fn result(changes: &Changes, failing: &RunSpec) -> String {
    let verb = if changes.client_corrects(failing) { "That corrects" } else { "That alone does not correct" };
    format!("{verb} this run.")
}

/// Adds a blank line, and the text to paste if the client has anything to change.
pub(super) fn add_to_paste(report: &mut Outline, changes: &Changes) {
    report.blank();
    let Some(fields) = fields(changes) else { return };
    report.line("Fix: paste this into the scenario file, in place of the old value.");
    let one_line = format!("  {}", fields.lines().map(str::trim).collect::<Vec<_>>().join(" "));
    report.line(fields).or(Cut::Lists, [one_line]);
    // This blank line always stays, because it marks the end of the text to paste.
    report.line("");
}

/// Adds the lines of a fix. The short report leaves out the material arguments, which the text to paste shows.
pub(super) fn add_lines(report: &mut Outline, mut lines: Vec<FixLine>, changes: Option<&Changes>) {
    let listed = |lines: &[FixLine]| lines.iter().map(|line| line.clone().into_text("- ")).collect::<Vec<_>>();
    let part = report.lines(listed(&lines));

    let material = changes.and_then(Changes::material_remark);
    lines.retain(|line| Some(line) != material.as_ref());
    let paragraphs = lines.chunk_by(|_, next| matches!(next, FixLine::Step(_)));
    let joined =
        paragraphs.map(|lines| lines.iter().map(|line| line.clone().into_text("")).collect::<Vec<_>>().join(" "));
    part.or(Cut::Details, listed(&lines)).or(Cut::Lists, joined);
}

/// Adds the end of a report: where to find code if the client has to change, and what `--details` has.
pub(super) fn add_pointers(report: &mut Outline, needs_code: bool, details: &str) {
    let code = needs_code.then_some([recipe::NEXT_STEP, recipe::GUARD]);
    report.details(code.into_iter().flatten().map(str::to_owned));
    let next_step = if needs_code { format!("{} ", recipe::NEXT_STEP) } else { String::new() };
    report.instead_of_details(format!("{next_step}--details adds {details}."));
}

/// The changed fields of the scenario file, as indented JSON without the outer braces.
pub(super) fn fields(changes: &Changes) -> Option<String> {
    let fields: Vec<String> = changes.changed_fields().iter().map(|(name, value)| field(name, value)).collect();
    (!fields.is_empty()).then(|| fields.join(",\n"))
}

fn field(name: &str, value: &Value) -> String {
    let member = |name: &str, value: &Value| format!("\"{name}\": {}", json::line(value).trim_end());
    let Value::Object(object) = value else { return format!("  {}", member(name, value)) };
    let mut members = Vec::from_iter(object);
    members.sort_by_key(|(name, _)| *name != "key");

    let opening = format!("  \"{name}\": {{ ");
    let mut rows: Vec<String> = Vec::new();
    for text in members.into_iter().map(|(name, value)| member(name, value)) {
        match rows.last_mut() {
            Some(row) if opening.len() + row.len() + text.len() < COLUMNS => *row = format!("{row}, {text}"),
            _ => rows.push(text),
        }
    }
    format!("{opening}{} }}", rows.join(&format!(",\n{}", " ".repeat(opening.len()))))
}

/// The recipe for a recorded run, which cannot be simulated again.
pub(super) fn in_general() -> String {
    let [summary, unknown] = [recipe::SUMMARY, recipe::REPORT_UNKNOWN];
    format!("The usual fix:\n- {summary}\n- {unknown}\n{}\n{}", recipe::NEXT_STEP, recipe::GUARD)
}
