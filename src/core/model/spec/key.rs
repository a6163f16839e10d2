//! The ways in which a harness can make its idempotency key.
//!
//! Several of them compute the *intent key*, which is made of the operation ID, the tool and a hash of the arguments:
//! `task-42:create_charge:d92921d3b53e`.

use serde::{Deserialize, Serialize};

use super::Pin;
use crate::model::Strategy;

/// How an agent makes its key. A file names it in its strategy, as in `"key": "per-attempt"`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeySource {
    /// It sends no key.
    None,
    /// A new key for each attempt.
    PerAttempt,
    /// The intent key of the first call. Nothing is saved in a record, so the key after a rewording is left open.
    PerIntent,
    /// A new key when the agent first starts, and after each restart that loses the key.
    PerRun,
    /// No key on the first attempt, and the intent key from the second on.
    AfterFirst,
    /// A hash of the tool and the arguments of each call, without the operation ID.
    Hashed,
    /// A key that is saved in a record with the first arguments. Every retry resends both.
    Pinned(#[serde(skip)] Pin),
    /// The intent key, computed again from the arguments of each call. Files have no word for it, and write
    /// `per-intent` with the option `drift.keyFollows`.
    #[serde(skip)]
    HashedWithId,
}

impl KeySource {
    /// The options of a pinned key.
    pub const fn pin(&self) -> Option<&Pin> {
        if let Self::Pinned(pin) = self { Some(pin) } else { None }
    }

    /// Whether other words give another key, because it is computed from the arguments of each call.
    pub const fn is_hashed(&self) -> bool {
        matches!(self, Self::Hashed | Self::HashedWithId)
    }

    /// Whether the harness computes the intent key for at least some attempts.
    pub(in crate::model) const fn computes_intent_key(&self) -> bool {
        matches!(self, Self::PerIntent | Self::HashedWithId | Self::AfterFirst)
    }

    /// Whether it is known which key the harness sends after the model rewords its call.
    pub fn defines_reworded_retry(&self, strategy: &Strategy) -> bool {
        match self {
            // The harness could keep its first key, or compute another from the new words. Only the strategy's
            // optional `drift` field, which describes a retry with changed arguments, says which it does.
            Self::PerIntent => strategy.drift.is_some(),
            _ => true,
        }
    }
}
