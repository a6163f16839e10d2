//! The ways in which a harness can make its idempotency key.
//!
//! Several of them compute the *intent key*, which is made of the operation ID, the tool and a hash of the arguments:
//! `task-42:create_charge:d92921d3b53e`.
//!
//! Four kinds of key are easy to confuse, because each stays the same if a retry repeats its call exactly:
//!
//! | [`KeySource`] | A reworded retry sends | Another operation with equal arguments gets |
//! |---|---|---|
//! | `Pinned` | The saved key and the saved arguments | Its own key |
//! | `Hashed` | A new key | The same key |
//! | `HashedWithId` | A new key | Its own key |
//! | `PerIntent` | The same key, if the file says so (see below) | Its own key |
//!
//! A file writes both of the last two as `"key": "per-intent"`. The strategy's setting `drift.keyFollows` says whether
//! the key changes when the arguments do:
//!
//! - `true` selects `HashedWithId`.
//! - `false` selects `PerIntent`, and a reworded retry sends the same key.
//! - Without the setting, the source is also `PerIntent`, but the file does not say which key a reworded retry sends.

use serde::{Deserialize, Serialize};

use super::PinOptions;
use crate::model::Strategy;

/// How an agent makes its key. A file names it in its strategy, as in `"key": "per-attempt"`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeySource {
    /// It sends no key.
    None,
    /// A new key for each attempt.
    PerAttempt,
    /// The same intent key on every attempt. Unlike a pinned key, it is not saved in a record.
    PerIntent,
    /// A key that the agent generates when it starts. If a restart loses the key, the agent generates another.
    PerRun,
    /// No key on the first attempt, and the intent key from the second on.
    AfterFirst,
    /// A hash of the tool and the arguments of each call, without the operation ID.
    Hashed,
    /// A key that is saved in a record with the first arguments. Every retry resends both.
    Pinned(#[serde(skip)] PinOptions),
    /// The intent key, computed again from the arguments of each call.
    ///
    /// This variant has no name of its own in a file.
    #[serde(skip)]
    HashedWithId,
}

impl KeySource {
    /// The options of a pinned key.
    pub const fn pin_options(&self) -> Option<&PinOptions> {
        if let Self::Pinned(pin) = self { Some(pin) } else { None }
    }

    /// Whether the key is computed from the arguments of each call, so that a reworded call gets a new key.
    pub const fn is_hashed(&self) -> bool {
        matches!(self, Self::Hashed | Self::HashedWithId)
    }

    /// Whether the harness sends the intent key on any attempt, without saving it in a record.
    pub(in crate::model) const fn is_unpinned_intent_key(&self) -> bool {
        matches!(self, Self::PerIntent | Self::HashedWithId | Self::AfterFirst)
    }

    /// Whether it is known which key the harness sends after the model rewords its call. If not, a rewording cannot be
    /// simulated.
    pub fn is_known_after_rewording(&self, strategy: &Strategy) -> bool {
        // `keyFollows` is a required field of `drift`.
        let has_key_follows_setting = strategy.drift.is_some();
        match self {
            Self::PerIntent => has_key_follows_setting,
            _ => true,
        }
    }
}
