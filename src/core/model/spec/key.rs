//! The ways in which a harness can make its idempotency key.
//!
//! Several of them compute the *intent key*, which is made of the operation ID, the tool and a hash of the arguments:
//! `task-42:create_charge:d92921d3b53e`.
//!
//! Four kinds of key are easy to confuse, because each stays the same if a retry repeats its call exactly:
//!
//! | [`KeySource`] | The key is | A reworded retry sends |
//! |---|---|---|
//! | `Pinned` | Saved in a record, with the first arguments | The same key, and the first arguments |
//! | `PerIntent` | The intent key of the first call's arguments | The same key, but the new arguments |
//! | `HashedWithId` | The intent key of the current call's arguments | A new key |
//! | `Hashed` | A hash of the current call, without the operation ID | A new key |

use serde::{Deserialize, Serialize};

use super::PinOptions;
use crate::model::Strategy;

/// How an agent makes its key. A scenario file names it in its strategy, as in `"key": "per-attempt"`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeySource {
    /// It sends no key.
    None,
    /// A new key for each attempt.
    PerAttempt,
    /// The intent key of the first call's arguments, on every attempt. The harness keeps no record.
    PerIntent,
    /// A key that the agent generates when it starts. If a restart loses the key, the agent generates another.
    PerRun,
    /// No key on the first attempt, and the intent key from the second on.
    AfterFirst,
    /// A hash of the tool and the arguments of each call. Two operations with equal arguments get the same key.
    Hashed,
    /// A key that is saved in a record with the first arguments. Every retry resends both.
    ///
    /// A scenario file gives the options in separate fields, such as `keyLifetime`.
    Pinned(#[serde(skip)] PinOptions),
    /// The intent key, computed again from the arguments of each call.
    ///
    /// A scenario file selects this with `"key": "per-intent"` and `"keyFollows": true` in the strategy's `drift`.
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
    pub(crate) const fn is_unpinned_intent_key(&self) -> bool {
        matches!(self, Self::PerIntent | Self::HashedWithId | Self::AfterFirst)
    }

    /// Whether it is known which key the harness sends after the model rewords its call. If not, a rewording cannot be
    /// simulated.
    ///
    /// Only `"key": "per-intent"` without a `drift` is ambiguous. It is read as `PerIntent`, but its author may have
    /// meant `HashedWithId`. A `drift` settles that, because it must set `keyFollows` to true or false.
    pub fn is_known_after_rewording(&self, strategy: &Strategy) -> bool {
        let is_ambiguous = *self == Self::PerIntent && strategy.drift.is_none();
        !is_ambiguous
    }
}
