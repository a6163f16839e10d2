//! Finds the call of an *orphan*: a tool result with no call before it in its conversation.
//!
//! A *conversation* is one agent's messages in one file. A *session* can have several conversations, for example if it
//! is resumed in a new file. One file may then end with a call, and the next file start with the result.
//!
//! [`OrphanCallCounts`] looks for the call in the other conversations. If the call is not found, the import warns,
//! because it cannot check whether the agent repeated that call.

use std::collections::HashMap;

use serde_json::Value;

use super::conversation::Conversation;
use super::{RANDOM_ID_BYTES_MIN, Transcripts};
use crate::evidence::Fingerprint;

#[derive(Debug)]
pub(super) struct OrphanResult {
    pub call_id: String,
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

/// For each call that an orphan refers to, how many conversations have that call.
///
/// The map is indexed by a *scoped id*: a hash of the call id and of the session in which to look for it.
#[derive(Debug, Default)]
pub(in crate::import) struct OrphanCallCounts(HashMap<Fingerprint, usize>);

impl OrphanCallCounts {
    pub(in crate::import) fn new<'a>(files: impl Iterator<Item = &'a Transcripts> + Clone) -> Self {
        let conversations = files.flat_map(|file| &file.conversations);

        // Only the ids of orphans get an entry, so other ids take no memory.
        let mut counts = HashMap::new();
        for conversation in conversations.clone() {
            let scoped_ids =
                conversation.orphan_results.iter().filter_map(|orphan| scoped_call_id(conversation, orphan));
            counts.extend(scoped_ids.map(|scoped_id| (scoped_id, 0)));
        }
        if counts.is_empty() {
            return Self(counts);
        }

        // A short id such as `call_1` is sought only in its own session, but a random id may be sought in all sessions.
        // So each call counts under both scoped ids.
        for conversation in conversations {
            let scoped_ids = conversation
                .call_ids()
                .flat_map(|id| [id_in_any_session(id), id_in_session(id, &conversation.session_name)]);
            for scoped_id in scoped_ids {
                counts.entry(scoped_id).and_modify(|count| *count += 1);
            }
        }
        Self(counts)
    }

    /// Whether a conversation other than the orphan's own has its call.
    pub(super) fn has_call_elsewhere(&self, conversation: &Conversation, orphan: &OrphanResult) -> bool {
        let Some(&count) = scoped_call_id(conversation, orphan).and_then(|scoped_id| self.0.get(&scoped_id)) else {
            return false;
        };
        // A later call in the orphan's own conversation may use the same id, and does not count.
        if conversation.has_call(&orphan.call_id) { count > 1 } else { count > 0 }
    }
}

/// The scoped id under which to look for an orphan's call. `None` if the import must warn in any case.
fn scoped_call_id(conversation: &Conversation, orphan: &OrphanResult) -> Option<Fingerprint> {
    // A long id is random, so no other session uses it for a different call.
    let has_random_id = orphan.call_id.len() >= RANDOM_ID_BYTES_MIN;
    if has_random_id && !orphan.is_ambiguous {
        return Some(id_in_any_session(&orphan.call_id));
    }

    // Any other call must be in the same session. A short id, such as `call_1`, identifies a call only there. And after
    // an ambiguous result, a retry may follow, which the import matches to the call by session id and time.
    if !conversation.has_session_id {
        return None;
    }
    // Without a time, the import could miss that retry, so it must warn even if the call exists.
    if orphan.is_ambiguous && !orphan.has_time {
        return None;
    }
    Some(id_in_session(&orphan.call_id, &conversation.session_name))
}

fn id_in_session(call_id: &str, session_name: &str) -> Fingerprint {
    Fingerprint::of((call_id, Some(session_name)))
}

fn id_in_any_session(call_id: &str) -> Fingerprint {
    Fingerprint::of((call_id, None::<&str>))
}
