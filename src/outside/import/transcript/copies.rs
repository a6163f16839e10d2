//! Finds the calls that several conversations share. Resuming or forking a session copies its earlier calls.

use std::collections::HashMap;

use super::Transcripts;
use crate::evidence::Fingerprint;

/// Identifies a conversation in an import.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct ConversationId {
    pub file: usize,
    pub position: usize,
}

/// For each call, its *owner*: the longest conversation that has it, with that conversation's number of calls. Only the
/// owner counts and judges the call.
#[derive(Debug, Default)]
pub(in crate::import) struct Owners(HashMap<Fingerprint, (usize, ConversationId)>);

impl Owners {
    /// `files` are in the order of the import.
    pub(in crate::import) fn new<'a>(files: impl Iterator<Item = &'a Transcripts>) -> Self {
        let mut owners = HashMap::new();
        for (file, transcripts) in files.enumerate() {
            for (position, conversation) in transcripts.conversations.iter().enumerate() {
                let candidate = (conversation.identities.len(), ConversationId { file, position });
                for identity in conversation.identities.iter().flatten() {
                    let owner = owners.entry(*identity).or_insert(candidate);
                    if candidate.0 > owner.0 {
                        *owner = candidate;
                    }
                }
            }
        }
        Self(owners)
    }

    /// The owner of a call, unless that is `conversation` itself.
    pub(super) fn other(&self, identity: Option<Fingerprint>, conversation: ConversationId) -> Option<ConversationId> {
        self.0.get(&identity?).map(|(_, owner)| *owner).filter(|owner| *owner != conversation)
    }
}
