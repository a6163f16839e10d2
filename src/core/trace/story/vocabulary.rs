//! The names in a narration that a screen may choose, so that its sentences match its picture.

use crate::model::AgentId;
use crate::trace::Key;

/// The words for agents and keys.
pub trait Vocabulary {
    /// The name in the prefix of an agent's events, if the run has several agents.
    fn agent(&self, agent: AgentId) -> String;

    /// A short name for a key. `None` keeps its whole text.
    fn key(&self, key: Key) -> Option<String>;

    /// Whether to point out that an attempt has no key.
    fn mentions_missing_key(&self) -> bool;
}

/// The names in the text output: `agent 2`, and the whole text of each key.
pub(super) struct DefaultVocabulary;

impl Vocabulary for DefaultVocabulary {
    fn agent(&self, agent: AgentId) -> String {
        agent.to_string()
    }

    fn key(&self, _: Key) -> Option<String> {
        None
    }

    fn mentions_missing_key(&self) -> bool {
        true
    }
}
