//! Pairs a [`Strategy`] with the exact source of its key, and converts between the two.
//!
//! `strategy.key` is a released enum, [`KeyPolicy`], so it cannot gain the three newer variants of [`KeySource`]. A
//! strategy stores them like this:
//!
//! | Source | `strategy.key` | Can the source be read back? |
//! |---|---|---|
//! | `Hashed`, `Pinned` | `PerIntent` | No. That is why a [`Policy`] carries the source beside the strategy. |
//! | `HashedWithId` | `PerIntent` | Yes, because `strategy.drift.key_follows` says that the key changes with the arguments. |

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::PinOptions;
use crate::model::Strategy;
use crate::model::strategy::{Drift, KeyPolicy};

/// A strategy, and the source of its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Policy {
    /// When to try again.
    pub strategy: Strategy,
    /// The source of its key. It takes precedence over the strategy's `key` field.
    pub key: KeySource,
}

impl Policy {
    /// The policy whose key is given by the strategy's own fields.
    pub fn from_strategy(strategy: Strategy) -> Self {
        Self { key: KeySource::of_strategy(&strategy).clone(), strategy }
    }
}

/// How an agent makes its key. A scenario file names it in its strategy, as in `"key": "per-attempt"`.
///
/// Four kinds of key are easy to confuse, because each stays the same if a retry repeats its call exactly:
///
/// | [`KeySource`] | The key is | A reworded retry sends |
/// |---|---|---|
/// | `Pinned` | Saved in a record, with the first arguments | The same key, and the first arguments |
/// | `PerIntent` | The intent key of the first call's arguments | The same key, but the new arguments |
/// | `HashedWithId` | The intent key of the current call's arguments | A new key |
/// | `Hashed` | A hash of the current call, without the operation ID | A new key |
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeySource {
    /// It sends no key.
    None,
    /// A new key for each attempt.
    PerAttempt,
    /// The [intent key](crate::model::key) of the first call's arguments, on every attempt. The harness keeps no
    /// record.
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

impl From<KeyPolicy> for KeySource {
    fn from(key_policy: KeyPolicy) -> Self {
        Self::of_key_policy(key_policy).clone()
    }
}

impl KeySource {
    /// The source that a strategy describes, which is never `Hashed` or `Pinned`. It is a reference, so that
    /// `RunSpec::key_source_of` can return either this or a stored key.
    pub(super) fn of_strategy(strategy: &Strategy) -> &'static Self {
        let follows_arguments = strategy.drift.as_ref().is_some_and(|drift| drift.key_follows);
        match strategy.key {
            KeyPolicy::PerIntent if follows_arguments => &Self::HashedWithId,
            key_policy => Self::of_key_policy(key_policy),
        }
    }

    const fn of_key_policy(key_policy: KeyPolicy) -> &'static Self {
        match key_policy {
            KeyPolicy::None => &Self::None,
            KeyPolicy::PerAttempt => &Self::PerAttempt,
            KeyPolicy::PerIntent => &Self::PerIntent,
            KeyPolicy::PerRun => &Self::PerRun,
            KeyPolicy::AfterFirst => &Self::AfterFirst,
        }
    }

    /// The closest value for a strategy's `key` field.
    pub const fn to_key_policy(&self) -> KeyPolicy {
        match self {
            Self::None => KeyPolicy::None,
            Self::PerAttempt => KeyPolicy::PerAttempt,
            Self::PerRun => KeyPolicy::PerRun,
            Self::AfterFirst => KeyPolicy::AfterFirst,
            Self::PerIntent | Self::Hashed | Self::HashedWithId | Self::Pinned(_) => KeyPolicy::PerIntent,
        }
    }

    /// Whether the fields of a [`Strategy`] can describe this source exactly.
    pub(super) const fn is_expressible_in_strategy(&self) -> bool {
        !matches!(self, Self::Hashed | Self::Pinned(_))
    }

    /// Sets the strategy's fields to the closest key that they can describe, as in the module's table.
    pub(super) fn write_to_strategy(&self, strategy: &mut Strategy) {
        strategy.key = self.to_key_policy();
        // `HashedWithId` and `PerIntent` have the same `strategy.key`. Only `key_follows` tells them apart.
        match (self, &mut strategy.drift) {
            (Self::HashedWithId, drift) => drift.get_or_insert_with(Drift::unchanged).key_follows = true,
            (Self::PerIntent, Some(drift)) => drift.key_follows = false,
            _ => {}
        }
    }

    /// The options of a pinned key.
    pub const fn pin_options(&self) -> Option<&PinOptions> {
        if let Self::Pinned(pin) = self { Some(pin) } else { None }
    }

    /// The material arguments of a pinned key, if it lists them.
    pub(crate) fn listed_material(&self) -> Option<&BTreeSet<String>> {
        self.pin_options()?.material.as_ref()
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
