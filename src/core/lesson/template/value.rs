//! The value of a placeholder in a lesson file, and how it is written as JSON.
//!
//! `{{noun}}` stands for words inside a string, such as `charge`. `{{task}}` stands for a whole JSON value.

use serde::ser::SerializeMap as _;
use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::model::task::Args;
use crate::model::{Task, Text};

/// What a placeholder stands for.
#[derive(Serialize)]
#[serde(untagged)]
pub(super) enum PlaceholderValue {
    /// A part of a string.
    Words(String),
    Task(#[serde(serialize_with = "task_as_written")] Task),
    Args(Args),
    Json(Value),
}

pub(super) type Placeholders = Vec<(&'static str, PlaceholderValue)>;

/// A text as part of a sentence. Backticks are replaced, because a lesson uses them for highlighting.
pub(super) fn words(text: &str) -> PlaceholderValue {
    PlaceholderValue::Words(Text::new(text).replace('`', "'"))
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
