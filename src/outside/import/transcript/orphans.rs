//! Finds the tool results whose call is missing from the logs. Such a call may have been repeated unseen.
//!
//! A result with no call before it in its conversation is an *orphan*. It is no reason for a warning in these cases:
//!
//! - Its call comes later, or lacks the same id, and gets no other result. That call already counts as one that may
//!   have taken effect.
//! - Another conversation has its call, as after a resumed session. If the result leaves the outcome open, the two must
//!   be one session with timestamps, because only then is a retry joined to that call.
//! - It directly follows a summary that replaced the earlier messages, and it does not leave the outcome open.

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

/// Whether a line says that earlier messages were replaced with a summary, or are in another file.
pub(super) fn is_summary(record: &Value) -> bool {
    const TYPES: [&str; 4] = ["summary", "compacted", "session.resume", "session.compaction_complete"];
    record["isCompactSummary"] == true
        || record["subtype"] == "compact_boundary"
        || TYPES.iter().any(|name| record["type"] == *name)
}

/// How many conversations of an import have a call with an id, in all and in each session.
#[derive(Debug, Default)]
pub(in crate::import) struct CallIndex(HashMap<Fingerprint, usize>);

impl CallIndex {
    /// Counts only the ids of orphans.
    pub(in crate::import) fn new<'a>(files: impl Iterator<Item = &'a Transcripts> + Clone) -> Self {
        let conversations = files.flat_map(|file| &file.conversations);
        let mut counts = HashMap::new();
        for conversation in conversations.clone() {
            counts
                .extend(conversation.orphans.iter().filter_map(|it| lookup_key(conversation, it)).map(|key| (key, 0)));
        }
        if counts.is_empty() {
            return Self(counts);
        }

        for conversation in conversations {
            let keys = conversation.call_ids().flat_map(|id| [key(id, None), key(id, Some(&conversation.id))]);
            for key in keys {
                counts.entry(key).and_modify(|count| *count += 1);
            }
        }
        Self(counts)
    }

    /// Whether a conversation other than the orphan's own has its call.
    pub(super) fn has_call(&self, conversation: &Conversation, orphan: &Orphan) -> bool {
        let count = lookup_key(conversation, orphan).and_then(|key| self.0.get(&key));
        count.is_some_and(|count| *count > usize::from(conversation.has_call(&orphan.id)))
    }
}

/// Where the call of an orphan may be. `None` if a call in another conversation would not explain it.
fn lookup_key(conversation: &Conversation, orphan: &Orphan) -> Option<Fingerprint> {
    // A long id is random, so it identifies its call in any session.
    if !orphan.is_ambiguous && orphan.id.len() >= RANDOM_ID_BYTES_MIN {
        return Some(key(&orphan.id, None));
    }
    let can_join_retry = orphan.has_time || !orphan.is_ambiguous;
    (conversation.is_in_session && can_join_retry).then(|| key(&orphan.id, Some(&conversation.id)))
}

/// A `session` of `None` stands for all sessions.
fn key(id: &str, session: Option<&str>) -> Fingerprint {
    Fingerprint::of((id, session))
}
