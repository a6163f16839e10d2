//! Adapts the built-in lesson to any task.
//!
//! `assets/lesson.json` is a lesson file with `{{placeholders}}`. They are filled in as text, which keeps the file's
//! layout for the speaker who edits the result. Pages that do not apply to the task are left out first.
//!
//! A placeholder stands either for words or for a whole JSON value:
//!
//! ```text
//! "text": "A second {{noun}}"   becomes   "text": "A second charge"
//! "task": "{{task}}"            becomes   "task": { "id": "invoice-7", ... }
//! ```
//!
//! The lesson states its task once. A run's task has only [what differs](super::run_task), and is left out if nothing
//! does.

mod conditions;
mod placeholders;
mod subject;

use std::borrow::Cow;

use serde::ser::SerializeMap as _;
use serde::{Serialize, Serializer};
use serde_json::{Map, Value};

use super::Finding;
use crate::model::json::{Document, Errors};
use crate::model::task::{Args, Name};
use crate::model::text::is_hidden;
use crate::model::wording::Wordings;
use crate::model::{Task, Text};
use placeholders::placeholders;
use subject::TalkSubject;

const TEMPLATE: &str = include_str!("../assets/lesson.json");

/// The file of the built-in lesson, with `task` in every run, sentence and question.
pub fn full_text(task: &Task) -> String {
    full_text_with_rewording(task, &Map::new()).text
}

/// The built-in lesson about an author's task and rewording.
#[derive(Clone, Debug)]
pub struct AdaptedLesson {
    /// The lesson file.
    pub text: String,
    /// The name of the author's changed argument that the lesson uses, if it uses one.
    pub reworded_argument: Option<String>,
}

/// Like [`full_text`], with the author's own rewording. `drift` has the arguments that the model changes in its retry,
/// such as `{"description": "Invoice for March"}`. The lesson uses at most one of them, and only a string.
pub fn full_text_with_rewording(task: &Task, drift: &Map<String, Value>) -> AdaptedLesson {
    let authors_rewording = Wordings::of_longest_changed_text(task, drift);
    let reworded_argument = authors_rewording.as_ref().map(|rewording| rewording.name.clone());

    let subject = TalkSubject::new(task, authors_rewording);
    let text = fill(&conditions::pages_about(TEMPLATE, &subject), &placeholders(&subject), indented_json);
    AdaptedLesson { text: text.expect("every placeholder of the built-in lesson has a value"), reworded_argument }
}

/// A built-in file, with `task` in its placeholders.
pub(super) fn fill_built_in(template: &str, task: &Task, authors_rewording: Option<Wordings>) -> String {
    let values = placeholders(&TalkSubject::new(task, authors_rewording));
    fill(template, &values, indented_json).expect("every placeholder of a built-in file has a value")
}

/// The text of a lesson file. If the file is the template, or a copy of it, the default task is filled in. Every line
/// keeps its number, so that errors point to the right place.
pub(super) fn fill_if_template(text: &str) -> Result<Cow<'_, str>, Errors> {
    const TASK: &str = "{{task}}";
    let is_template = text.contains(TASK) && Document::parse(text)?.read_at::<Value>("task")? == TASK;
    if !is_template {
        return Ok(text.into());
    }

    let mut values = placeholders(&TalkSubject::new(&Task::default(), None));
    values.extend(placeholders::of_earlier_releases());
    // A page can have a condition, such as `"onlyIf": "an argument is material"`. The default task meets them all.
    fill(&conditions::without_conditions(text), &values, one_line_json).map(Cow::Owned)
}

/// Replaces each placeholder in one pass, so that braces in a value stay as they are.
fn fill(template: &str, values: &Placeholders, to_json: fn(&PlaceholderValue) -> String) -> Result<String, Errors> {
    let mut text = String::with_capacity(template.len());
    let mut unread = template;
    while let Some((before, from_name)) = unread.split_once("{{") {
        let Some((value, after)) = read_placeholder(from_name, values) else {
            let name_offset = template.len() - from_name.len();
            return Err(unknown_placeholder(&template[..name_offset], values));
        };

        if matches!(value, PlaceholderValue::Words(_)) {
            // Words go inside a JSON string, so they need its escapes but not its quotes.
            let quoted = one_line_json(value);
            text.extend([before, &quoted[1..quoted.len() - 1]]);
            unread = after;
        } else if matches!(value, PlaceholderValue::InheritedTask) {
            // The field goes with its comma. It is never the last of its object, so the next one takes its place.
            text.push_str(before.trim_end_matches(r#""task": ""#));
            unread = after.trim_start_matches(r#"","#).trim_start();
        } else {
            // A whole value also replaces the quotes around its placeholder, and is indented like the current line.
            text.push_str(before.trim_end_matches('"'));
            let line = text.rsplit('\n').next().unwrap_or_default();
            let indent = " ".repeat(line.len() - line.trim_start().len());
            text.push_str(&to_json(value).replace('\n', &format!("\n{indent}")));
            unread = after.trim_start_matches('"');
        }
    }
    Ok(text + unread)
}

/// Reads `name}}` from the start of `text`. Returns the value for that name, and the text after the braces.
fn read_placeholder<'a>(text: &'a str, values: &'a Placeholders) -> Option<(&'a PlaceholderValue, &'a str)> {
    let (name, after) = text.split_once("}}")?;
    let (_, value) = values.iter().find(|(known_name, _)| *known_name == name)?;
    Some((value, after))
}

/// The error for the placeholder that follows the text `before`.
fn unknown_placeholder(before: &str, values: &Placeholders) -> Errors {
    let names: Vec<&str> = values.iter().map(|(name, _)| *name).collect();
    let mut error = Finding::at_path("", format!("found an unknown placeholder, allowed: {}", names.join(", ")));
    let line = before.lines().count();
    let column = before.lines().last().unwrap_or_default().chars().count() + 1;
    error.at = Some((line, column));
    error.into()
}

fn one_line_json(value: &PlaceholderValue) -> String {
    serde_json::to_string(value).expect("a task is valid JSON")
}

/// Indented JSON in which characters that could disturb a terminal are escaped, as in `\u202e`.
fn indented_json(value: &PlaceholderValue) -> String {
    serde_json::to_string_pretty(value).expect("a task is valid JSON").chars().map(escape_if_hidden).collect()
}

fn escape_if_hidden(c: char) -> String {
    if c == '\n' || !is_hidden(c) {
        return c.to_string();
    }
    c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}")).collect::<Vec<_>>().concat()
}

/// What a placeholder stands for.
#[derive(Serialize)]
#[serde(untagged)]
enum PlaceholderValue {
    /// A part of a string.
    Words(String),
    Task(#[serde(serialize_with = "task_as_written")] Task),
    /// The task of a run, if it is that of the lesson.
    InheritedTask,
    /// The task of a run, by the fields in which it differs from that of the lesson.
    ChangedTask {
        #[serde(skip_serializing_if = "Option::is_none")]
        id: Option<Name>,
        #[serde(skip_serializing_if = "Map::is_empty")]
        args: Map<String, Value>,
    },
    Args(Args),
    Json(Value),
}

type Placeholders = Vec<(&'static str, PlaceholderValue)>;

/// A text as part of a sentence. Backticks are replaced, because a lesson uses them for highlighting.
fn words(text: &str) -> PlaceholderValue {
    PlaceholderValue::Words(Text::new(text).replace('`', "'"))
}

/// The task of a run, which has the tool, the effect and at least the arguments of the lesson's task.
fn run_task(task: &Task, lesson_task: &Task) -> PlaceholderValue {
    let id = (task.id != lesson_task.id).then(|| task.id.clone());
    let mut args = task.args.map().clone();
    args.retain(|name, value| lesson_task.args.map().get(name) != Some(value));
    if id.is_none() && args.is_empty() {
        return PlaceholderValue::InheritedTask;
    }
    PlaceholderValue::ChangedTask { id, args }
}

/// Writes a task with its arguments in the order of its file. Its own serialisation sorts them.
fn task_as_written<S: Serializer>(task: &Task, serializer: S) -> Result<S::Ok, S::Error> {
    struct AsWritten<'a>(&'a Args);
    impl Serialize for AsWritten<'_> {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.collect_map(self.0.names().map(|name| (name, &self.0.map()[name])))
        }
    }
    let Task { id, tool, args, effect } = task;
    let mut fields = serializer.serialize_map(None)?;
    fields.serialize_entry("id", id)?;
    fields.serialize_entry("tool", tool)?;
    fields.serialize_entry("args", &AsWritten(args))?;
    if let Some(effect) = effect {
        fields.serialize_entry("effect", effect)?;
    }
    fields.end()
}
