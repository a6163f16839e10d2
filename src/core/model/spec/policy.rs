//! Pairs a [`Strategy`] with the exact source of its key, and converts between the two.
//!
//! `strategy.key` is a released enum, [`KeyPolicy`], so it cannot gain the three newer variants of [`KeySource`]. A
//! strategy stores them like this:
//!
//! | Source | `strategy.key` | Can the source be read back? |
//! |---|---|---|
//! | `Hashed`, `Pinned` | `PerIntent` | No. That is why a [`Policy`] carries the source beside the strategy. |
//! | `HashedWithId` | `PerIntent` | Yes, because `strategy.drift.key_follows` says that the key changes with the arguments. |
//!
//! Two sources hash the arguments of each call: `HashedWithId` includes the operation ID, and `Hashed` does not.

use super::KeySource;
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

    /// Sets the strategy's fields to the closest key that they can describe, as in the table above.
    pub(super) fn write_to_strategy(&self, strategy: &mut Strategy) {
        strategy.key = self.to_key_policy();
        // `HashedWithId` and `PerIntent` have the same `strategy.key`. Only `key_follows` tells them apart.
        match (self, &mut strategy.drift) {
            (Self::HashedWithId, drift) => drift.get_or_insert_with(Drift::unchanged).key_follows = true,
            (Self::PerIntent, Some(drift)) => drift.key_follows = false,
            _ => {}
        }
    }
}
