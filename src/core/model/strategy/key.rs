//! How an agent makes its idempotency key.
//!
//! Three kinds of key are *stable*: an exact repeat of a call gets the same key, even after a restart. They differ if
//! the retry is reworded:
//!
//! | Key | Is | A reworded retry sends |
//! |---|---|---|
//! | `Pinned` | Saved in a record, with the first arguments | The same key, and the first arguments |
//! | `PerIntent` | The [intent key](crate::model::key) of the first call | The same key, but the new arguments |
//! | `PerIntent` with `drift.keyFollows` | The intent key of the current call | A new key |
//! | `Hashed` | A hash of the current call, without the operation ID | A new key |
//!
//! A *plain* key is any key but `Pinned` and `Hashed`, which need a [rule](crate::model#terms) in the simulator.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Strategy;
use crate::model::spec::PinOptions;

/// Which idempotency key an attempt carries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum KeySource {
    /// No key.
    None,
    /// A new key for each attempt, shown as `{task}-retry{n}`. Keys never repeat, even after a crash.
    PerAttempt,
    /// The intent key, which is computed from the task. It is the same for every attempt, even after a restart.
    PerIntent,
    /// A key that the agent generates when it starts its work, and reuses for all its attempts. A crash can lose it.
    PerRun,
    /// No key on the first attempt, the intent key from the second on.
    AfterFirst,
    /// A hash of the tool and the arguments of each call, without the operation ID.
    Hashed,
    /// A key that is saved in a record with the first arguments. A file gives its options as fields of the strategy.
    #[cfg_attr(feature = "schema", schemars(skip))]
    Pinned(#[serde(skip)] PinOptions),
}

impl KeySource {
    /// Whether an exact repeat of a call gets the same key, even after a restart.
    pub const fn is_stable(&self) -> bool {
        matches!(self, Self::PerIntent | Self::Hashed | Self::Pinned(_))
    }

    /// Whether the key is neither pinned nor hashed.
    #[inline]
    pub const fn is_plain(&self) -> bool {
        !matches!(self, Self::Hashed | Self::Pinned(_))
    }

    /// The options of a pinned key.
    pub const fn pin_options(&self) -> Option<&PinOptions> {
        if let Self::Pinned(pin) = self { Some(pin) } else { None }
    }

    /// The material arguments of a pinned key, if it lists them.
    pub(crate) fn listed_material(&self) -> Option<&BTreeSet<String>> {
        self.pin_options()?.material.as_ref()
    }

    /// Whether the harness sends the intent key on any attempt, without saving it in a record.
    pub(crate) const fn is_unpinned_intent_key(&self) -> bool {
        matches!(self, Self::PerIntent | Self::AfterFirst)
    }
}

impl Strategy {
    /// Replaces the key. A `PerIntent` key also stops following the arguments of a drift.
    pub fn set_key(&mut self, key: KeySource) {
        if let (KeySource::PerIntent, Some(drift)) = (&key, &mut self.drift) {
            drift.key_follows = false;
        }
        self.key = key;
    }

    /// Whether the key is computed from the arguments of each call, so that a reworded call gets a new key.
    pub fn hashes_arguments(&self) -> bool {
        match self.key {
            KeySource::Hashed => true,
            KeySource::PerIntent => self.drift.as_ref().is_some_and(|drift| drift.key_follows),
            _ => false,
        }
    }

    /// Whether every attempt carries the intent key of the first call, without a record.
    pub fn repeats_intent_key(&self) -> bool {
        self.key == KeySource::PerIntent && !self.hashes_arguments()
    }

    /// Whether it is known which key the harness sends after the model rewords its call. If not, a rewording cannot be
    /// simulated.
    ///
    /// Only `"key": "per-intent"` without a `drift` is ambiguous: the harness could resend its first key, or compute
    /// another. A `drift` settles that, because it must set `keyFollows` to true or false.
    pub fn is_key_known_after_rewording(&self) -> bool {
        self.key != KeySource::PerIntent || self.drift.is_some()
    }

    /// A copy with `PerIntent` in place of a pinned or hashed key.
    pub(crate) fn with_plain_key(&self) -> Self {
        let key = if self.key.is_plain() { self.key.clone() } else { KeySource::PerIntent };
        Self { key, ..self.clone() }
    }

    /// Whether two strategies are equal if all stable keys count as one. A preset keeps its name when its key is pinned.
    pub fn is_variant_of(&self, other: &Self) -> bool {
        self.name == other.name && self.with_plain_key() == other.with_plain_key()
    }
}
