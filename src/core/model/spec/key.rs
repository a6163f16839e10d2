//! The ways in which a harness can make its idempotency key.
//!
//! Several of them compute the *intent key*, which is made of the operation ID, the tool and a hash of the arguments:
//! `task-42:create_charge:d92921d3b53e`.
//!
//! If a retry changes the arguments, a harness may keep its first intent key, or compute a new one. A strategy says
//! which in its `drift`, a setting such as "from attempt 2 on, send another description". For `"key": "per-intent"`:
//!
//! | The strategy has | Variant | The key of a changed retry |
//! |---|---|---|
//! | No `drift` | `PerIntent` | Unspecified |
//! | A `drift` | `PerIntent` | The first key |
//! | A `drift` with `keyFollows` | `HashedWithId` | A new key |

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
    /// The intent key on every attempt. Unlike a pinned key, it is not saved in a record.
    PerIntent,
    /// A new key when the agent first starts, and after each restart that loses the key.
    PerRun,
    /// No key on the first attempt, and the intent key from the second on.
    AfterFirst,
    /// A hash of the tool and the arguments of each call, without the operation ID.
    Hashed,
    /// A key that is saved in a record with the first arguments. Every retry resends both.
    Pinned(#[serde(skip)] Pin),
    /// The intent key, computed again from the arguments of each call. This variant has no name in a file.
    #[serde(skip)]
    HashedWithId,
}

impl KeySource {
    /// The options of a pinned key.
    pub const fn pin(&self) -> Option<&Pin> {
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

    /// Whether it is known which key the harness sends after the model rewords its call.
    pub fn defines_reworded_retry(&self, strategy: &Strategy) -> bool {
        match self {
            // Only a `drift` says whether the harness keeps its first key.
            Self::PerIntent => strategy.drift.is_some(),
            _ => true,
        }
    }
}
