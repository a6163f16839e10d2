//! Warns about a line break in a text, which a page shows as an escape such as `\u{a}`.
//!
//! A [`Text`](crate::model::Text) has replaced the line break already, so this reads the file's own strings.

use serde_json::Value;

use crate::lesson::Finding;

/// Code may hold several lines in one string, and a run's arguments are data.
const EXEMPT_FIELDS: [&str; 3] = ["lines", "run", "task"];

pub(super) fn warnings(lesson: &Value) -> Vec<Finding> {
    let mut warnings = Vec::new();
    visit(lesson, "", Place::Other, &mut warnings);
    warnings
}

/// The kind of field that holds a value.
#[derive(Clone, Copy)]
enum Place {
    /// A `say` that may be a list.
    Sentences,
    Stop,
    Other,
}

fn visit(value: &Value, path: &str, place: Place, warnings: &mut Vec<Finding>) {
    match value {
        Value::String(text) => {
            let Some(line_break) = text.chars().find(|c| matches!(c, '\n' | '\r')) else { return };
            let advice = match place {
                Place::Sentences => "use a list, with one string for each sentence or paragraph",
                Place::Stop | Place::Other => "replace it with a space",
            };
            let message = format!("a line break is shown as {}; {advice}", line_break.escape_unicode());
            warnings.push(Finding::at_path(path, message));
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                visit(item, &format!("{path}[{index}]"), place, warnings);
            }
        }
        Value::Object(fields) => {
            for (name, field) in fields.iter().filter(|(name, _)| !EXEMPT_FIELDS.contains(&name.as_str())) {
                let field_place = match (name.as_str(), place) {
                    ("stop", _) => Place::Stop,
                    // The `say` of a stop is one sentence.
                    ("say", Place::Other) => Place::Sentences,
                    _ => Place::Other,
                };
                let field_path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
                visit(field, &field_path, field_place, warnings);
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}
