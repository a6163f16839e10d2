//! The fix that `explore` and `check` recommend for a failing run.

use retryscope_core::internal::recipe;
use retryscope_core::internal::recipe::fix::{Changes, FixLine};
use retryscope_core::internal::spec::RunSpec;
use serde_json::Value;

use super::json;

/// The width at which the text to paste is wrapped.
const COLUMNS: usize = 100;

/// The changes for a `file`, one per line, and whether the client's correct its `failing` run. `advise` and the Why
/// screen name the same ones.
pub(super) fn for_file(file: &RunSpec, failing: &RunSpec) -> String {
    let changes = Changes::for_check(file);
    let mut lines = changes.client_lines();
    lines.extend(changes.material_remark());
    let has_steps = lines.iter().any(|line| matches!(line, FixLine::Step(_)));
    if has_steps {
        let result = if changes.client_corrects(failing) { "That corrects" } else { "That alone does not correct" };
        lines.push(FixLine::Remark(format!("{result} this run.")));
    }
    lines.extend(changes.service_lines());

    let mut lines: Vec<String> =
        to_paste(&changes).into_iter().chain(lines.into_iter().map(|line| line.into_text("- "))).collect();
    if has_steps {
        lines.extend([recipe::NEXT_STEP, recipe::GUARD].map(str::to_owned));
    }
    lines.join("\n")
}

/// A heading, the [`fields`] and a blank line. `None` if the client has nothing to change.
pub(super) fn to_paste(changes: &Changes) -> Option<String> {
    Some(format!("Fix: paste this into the scenario file, in place of the old value.\n{}\n", fields(changes)?))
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
