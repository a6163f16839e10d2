//! Finds the call of an *orphan*: a tool result with no call before it in its conversation.
//!
//! If the call is in none of the logs, the import warns, because the agent may have repeated it unseen. But if a
//! session is resumed, one file may end with the call and the next start with its result. [`CallIndex`] finds such a
//! call in another conversation. All conversations of one session have its id as their `id`.

use std::collections::HashMap;

use serde_json::Value;

use super::conversation::Conversation;
use super::{RANDOM_ID_BYTES_MIN, Transcripts};
use crate::evidence::Fingerprint;

#[derive(Debug)]
pub(super) struct Orphan {
    /// The id of its call.
    pub id: String,
    pub line: usize,
    /// Whether it leaves the outcome of its call open, as a timeout does.
    pub is_ambiguous: bool,
    pub has_time: bool,
}

/// Whether a line says that earlier messages were replaced with a summary, or are in another file. An orphan is
/// expected after such a line.
pub(super) fn is_summary(record: &Value) -> bool {
    const TYPES: [&str; 4] = ["summary", "compacted", "session.resume", "session.compaction_complete"];
    record["isCompactSummary"] == true
        || record["subtype"] == "compact_boundary"
        || TYPES.iter().any(|name| record["type"] == *name)
}

/// For the id of each orphan, how many conversations have a call with that id.
#[derive(Debug, Default)]
pub(in crate::import) struct CallIndex(HashMap<Fingerprint, usize>);

impl CallIndex {
    pub(in crate::import) fn new<'a>(files: impl Iterator<Item = &'a Transcripts> + Clone) -> Self {
        let conversations = files.flat_map(|file| &file.conversations);

        // Only the ids of orphans get an entry, so other ids take no memory.
        let mut counts = HashMap::new();
        for conversation in conversations.clone() {
            let keys = conversation.orphans.iter().filter_map(|orphan| lookup_key(conversation, orphan));
            counts.extend(keys.map(|key| (key, 0)));
        }
        if counts.is_empty() {
            return Self(counts);
        }

        for conversation in conversations {
            let keys =
                conversation.call_ids().flat_map(|id| [key_in_any_session(id), key_in_session(id, &conversation.id)]);
            for key in keys {
                counts.entry(key).and_modify(|count| *count += 1);
            }
        }
        Self(counts)
    }

    /// Whether a conversation other than the orphan's own has its call.
    pub(super) fn has_call_elsewhere(&self, conversation: &Conversation, orphan: &Orphan) -> bool {
        let Some(&count) = lookup_key(conversation, orphan).and_then(|key| self.0.get(&key)) else { return false };
        // A later call in the orphan's own conversation may use the same id, and does not count.
        if conversation.has_call(&orphan.id) { count > 1 } else { count > 0 }
    }
}

/// The key under which to look for an orphan's call. `None` if a call in another conversation would not explain it.
fn lookup_key(conversation: &Conversation, orphan: &Orphan) -> Option<Fingerprint> {
    if orphan.is_ambiguous {
        // A retry may follow. The import can join it to the first call only within one session, and by timestamps.
        let can_join_retry = conversation.has_session_id && orphan.has_time;
        if can_join_retry { Some(key_in_session(&orphan.id, &conversation.id)) } else { None }
    } else if orphan.id.len() >= RANDOM_ID_BYTES_MIN {
        // A long id is random, so no other session uses it for a different call.
        Some(key_in_any_session(&orphan.id))
    } else if conversation.has_session_id {
        Some(key_in_session(&orphan.id, &conversation.id))
    } else {
        None
    }
}

fn key_in_session(call_id: &str, session_id: &str) -> Fingerprint {
    Fingerprint::of((call_id, Some(session_id)))
}

fn key_in_any_session(call_id: &str) -> Fingerprint {
    Fingerprint::of((call_id, None::<&str>))
}
