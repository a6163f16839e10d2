//! The session files of Gemini CLI, which log one call several times:
//!
//! | Line | Has |
//! |---|---|
//! | A `gemini` message, written again whenever it changes | The call in `toolCalls`, and later its result |
//! | A `user` message | The result again, under the call's own id |
//! | A `$patch`, if the session is resumed | The call again, under its own id |
//!
//! [`super::messages`] reads the first two. It names a call by its message's id and its own id together, because older
//! versions reuse a call's id.

use std::collections::HashMap;

use serde_json::Value;

use super::{Entry, ParsedRecord, content};
use crate::evidence::Fingerprint;

/// The id under which the conversation knows a call.
pub(super) fn full_id(message: &Value, call: &Value) -> Value {
    format!("{}{}", message["id"], call["id"]).into()
}

/// The [`full_id`] of the latest call with each id.
#[derive(Debug, Default)]
pub(super) struct CallIds(HashMap<Fingerprint, String>);

impl CallIds {
    /// Remembers the calls of a message, and gives a result the full id of its call. A result without a call keeps its
    /// id.
    pub(super) fn link(&mut self, record: &Value, parsed: &mut ParsedRecord) {
        for call in record["toolCalls"].as_array().into_iter().flatten() {
            if let Some(id) = call["id"].as_str() {
                self.0.insert(Fingerprint::of(id), content::identifier(&full_id(record, call)));
            }
        }
        for entry in &mut parsed.entries {
            if let Entry::Result(result) = entry
                && let Some(id) = self.0.get(&Fingerprint::of(result.id.as_str()))
            {
                result.id.clone_from(id);
            }
        }
    }

    /// The ids that the calls have in the log.
    pub(super) fn own_ids(&self) -> impl Iterator<Item = Fingerprint> {
        self.0.keys().copied()
    }
}
