//! The built-in lesson about any task.
//!
//! `assets/lesson.json` is a lesson file with `{{placeholders}}`. They are filled in as text, which keeps the file's
//! layout for the speaker who edits the result. Pages that are untrue of the task are left out first.

mod conditions;
mod placeholders;
mod subject;

use std::borrow::Cow;

use placeholders::{Filling, Placeholders, placeholders};
use serde_json::{Map, Value};
use subject::Subject;

use super::Finding;
use crate::model::Task;
use crate::model::json::{Document, Errors};
use crate::model::text::is_hidden;
use crate::model::wording::Wordings;

const TEMPLATE: &str = include_str!("../assets/lesson.json");

/// The file of the built-in lesson, with `task` in every run, sentence and question.
pub fn full_text(task: &Task) -> String {
    full_text_with_drift(task, &Map::new()).text
}

/// The built-in lesson about an author's task and rewording.
#[derive(Clone, Debug)]
pub struct OwnLesson {
    /// The lesson file.
    pub text: String,
    /// The names of the changed arguments that the lesson does not use.
    pub unused: Vec<String>,
}

/// Like [`full_text`], with the author's own rewording. `drift` has the arguments that the model changes in its retry,
/// such as `{"description": "Invoice for March"}`. The lesson uses at most one, which must change a text.
pub fn full_text_with_drift(task: &Task, drift: &Map<String, Value>) -> OwnLesson {
    let own = Wordings::in_drift(task, drift);
    let unused = drift.keys().filter(|name| own.as_ref().is_none_or(|own| own.name != **name)).cloned().collect();

    let subject = Subject::new(task, own);
    let text = fill(&conditions::pages_about(TEMPLATE, &subject), &placeholders(&subject), printable);
    OwnLesson { text: text.expect("every placeholder of the built-in lesson has a value"), unused }
}

/// A built-in file, with `task` in its placeholders.
pub(super) fn filled(template: &str, task: &Task) -> String {
    let values = placeholders(&Subject::new(task, None));
    fill(template, &values, printable).expect("every placeholder of a built-in file has a value")
}

/// The text of a lesson file. If the file is the template, or a copy of it, the default task is filled in. Every line
/// keeps its number, so that errors point to the right place.
pub(super) fn expanded(text: &str) -> Result<Cow<'_, str>, Errors> {
    const TASK: &str = "{{task}}";
    let is_template = text.contains(TASK) && Document::parse(text)?.read_at::<Value>("task")? == TASK;
    if is_template {
        let mut values = placeholders(&Subject::new(&Task::default(), None));
        values.extend(placeholders::retired());
        fill(&conditions::all_pages(text), &values, compact).map(Cow::Owned)
    } else {
        Ok(text.into())
    }
}

/// Replaces each placeholder in one pass, so that braces in a value stay as they are. An object is written by
/// `format`, and also replaces the quotes around its placeholder.
fn fill(template: &str, values: &Placeholders, format: fn(&Filling) -> String) -> Result<String, Errors> {
    let mut text = String::with_capacity(template.len());
    let mut rest = template;
    while let Some((before, after)) = rest.split_once("{{") {
        let known =
            values.iter().find_map(|(name, value)| Some((value, after.strip_prefix(name)?.strip_prefix("}}")?)));
        let Some((value, after)) = known else {
            return Err(unknown_placeholder(&template[..template.len() - after.len()], values));
        };
        if matches!(value, Filling::Words(_)) {
            // Words go inside a JSON string, so they need its escapes but not its quotes.
            let quoted = compact(value);
            text.extend([before, &quoted[1..quoted.len() - 1]]);
            rest = after;
        } else {
            text.push_str(before.trim_end_matches('"'));
            let line = text.rsplit('\n').next().unwrap_or_default();
            let indent = " ".repeat(line.len() - line.trim_start().len());
            text.push_str(&format(value).replace('\n', &format!("\n{indent}")));
            rest = after.trim_start_matches('"');
        }
    }
    Ok(text + rest)
}

/// The error for the placeholder that follows the text `before`.
fn unknown_placeholder(before: &str, values: &Placeholders) -> Errors {
    let names: Vec<&str> = values.iter().map(|(name, _)| *name).collect();
    let mut error = Finding::at_path("", format!("found an unknown placeholder, allowed: {}", names.join(", ")));
    error.at = before.lines().zip(1..).last().map(|(line, number)| (number, line.chars().count() + 1));
    error.into()
}

fn compact(value: &Filling) -> String {
    serde_json::to_string(value).expect("a task is valid JSON")
}

/// Indented JSON in which characters that could disturb a terminal are escaped.
fn printable(value: &Filling) -> String {
    let escape = |c: char| match c {
        c if c == '\n' || !is_hidden(c) => c.to_string(),
        c => c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}")).collect::<Vec<_>>().concat(),
    };
    serde_json::to_string_pretty(value).expect("a task is valid JSON").chars().map(escape).collect()
}
