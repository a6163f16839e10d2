//! Turns a command's arguments into named fields, so that two commands can be compared like two tool calls.
//!
//! For example, `--to ann --timeout 5 note.txt` becomes `{"to": "ann", "operand": "note.txt"}`.

use serde_json::{Map, Value};

use super::syntax::assignment;
use crate::evidence::json_size;
use crate::evidence::{fields, words};

/// Options that change how long a command waits, or how it prints its result. Each takes a value.
const ATTEMPT_OPTIONS: &str = "--max-time --connect-timeout --timeout --request-timeout --retry --retry-delay \
    --cli-read-timeout --cli-connect-timeout --output --jq";
const VERBOSITY_OPTIONS: &str = "-v -vv -q --silent --quiet --verbose --debug --";

/// What a command was asked to do.
#[derive(Debug, Default)]
pub(super) struct Identity {
    pub fields: Map<String, Value>,
    pub key: Option<String>,
}

impl Identity {
    /// An option is assumed to take the next word as its value, unless that is an option too.
    pub(super) fn of_arguments(arguments: &[String]) -> Self {
        // A value may start like a Markdown list, as in `--body "- first item"`.
        let is_option = |word: &&String| word.starts_with('-') && !word.starts_with("- ");
        let mut identity = Self::default();
        let mut arguments = arguments.iter().filter(|word| !is_verbosity_option(word)).peekable();
        while let Some(word) = arguments.next() {
            if !is_option(&word) {
                identity.add_pair("operand", word);
                continue;
            }
            let (name, value) = word.split_once('=').unwrap_or_else(|| {
                (word, arguments.next_if(|next| !is_option(next)).map(String::as_str).unwrap_or_default())
            });
            if !words::lists(ATTEMPT_OPTIONS, name) {
                identity.add_pair(name.trim_start_matches('-'), value);
            }
        }
        identity
    }

    /// Adds a value, unless it is an idempotency key in the form `name=key` or `name: key`.
    fn add_pair(&mut self, name: &str, value: &str) {
        if let Some((key_name, key)) = value.split_once([':', '='])
            && fields::is_key(key_name)
        {
            self.add(key_name, key.trim().into());
        } else if name != "operand"
            && let Some((field, value)) = assignment(value)
        {
            // `-d a=1 -d b=2` may come in any order.
            self.add(&format!("{name} {field}"), value.into());
        } else {
            self.add(name, structured(value.trim_start_matches("./")));
        }
    }

    /// A name that is used again gets a number.
    pub(super) fn add(&mut self, name: &str, value: Value) {
        if fields::is_key(name) {
            self.key = Some(retryscope_core::model::json::plain(&value));
        } else if self.fields.contains_key(name) {
            self.fields.insert(format!("{name} {}", self.fields.len()), value);
        } else {
            self.fields.insert(name.to_owned(), value);
        }
    }
}

pub(super) fn is_verbosity_option(word: &str) -> bool {
    words::lists(VERBOSITY_OPTIONS, word)
}

/// JSON objects and arrays are parsed, so that their spacing and order do not matter.
pub(super) fn structured(text: &str) -> Value {
    if text.trim_start().starts_with(['{', '['])
        && let Some(parsed) = json_size::parse(text)
    {
        return parsed;
    }
    text.into()
}
