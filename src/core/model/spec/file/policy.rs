//! Reads the `strategy` of a scenario file into a [`Policy`]: a [`Strategy`], and the source of its idempotency key.
//!
//! The file has either a preset's name, such as `"naive-retry"`, or an object, such as `{"key": "pinned"}`.
//!
//! A policy states its key twice, and `policy.key` is authoritative. `policy.strategy.key` is only the closest value
//! in a released enum, which cannot gain variants:
//!
//! | The file's `key` | `policy.key` | `policy.strategy.key` |
//! |---|---|---|
//! | `pinned` | `Pinned`, with `keyLifetime` and `material` | `PerIntent` |
//! | `hashed` | `Hashed` | `PerIntent` |
//! | `per-intent` with `drift.keyFollows` | `HashedWithId` | `PerIntent` |
//! | Any other, such as `per-attempt` | The variant of that name | The same |
//!
//! With `drift.keyFollows`, the key is computed again from the operation ID and each retry's arguments.

use serde::{Deserialize, Deserializer};

use crate::model::by_name::{Preset as _, present, unnamed};
use crate::model::spec::{KeySource, PinOptions, Policy, SpecParts};
use crate::model::strategy::{
    Attempts, Backoff, Crash, Drift, OnExhausted, Reaction, SuccessCache, Transport, Verify, default_backoff,
    default_max_attempts, default_timeout,
};
use crate::model::{SimDuration, Strategy, Text, json};

/// A file's `strategy`, already converted to a policy, with two facts about how it was written.
#[derive(Clone, Debug)]
pub(super) struct ParsedPolicy {
    pub(super) policy: Policy,
    is_preset: bool,
    /// `keyLifetime` or `material`, if the file has that field although the key is not pinned. It is reported later.
    pub(super) misplaced_pin_option: Option<&'static str>,
}

/// A strategy object as it is written. It repeats the fields of [`Strategy`], because with `#[serde(flatten)]`, errors
/// would lose their positions and their suggestions.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct StrategyFile {
    #[serde(default = "unnamed")]
    name: Text,
    /// The kind of key, such as `pinned`. The options of a pinned key are in the next two fields.
    key: KeySource,
    #[serde(default, deserialize_with = "present")]
    key_lifetime: Option<SimDuration>,
    #[serde(default, deserialize_with = "present")]
    material: Option<Vec<String>>,
    #[serde(default)]
    verify: Verify,
    #[serde(default = "default_max_attempts")]
    max_attempts: Attempts,
    #[serde(default = "default_timeout", deserialize_with = "SimDuration::deserialize_nonzero")]
    timeout: SimDuration,
    #[serde(default = "default_backoff")]
    backoff: Backoff,
    #[serde(default)]
    on_refused: Reaction,
    #[serde(default)]
    on_exhausted: OnExhausted,
    #[serde(default)]
    on_timeout: Reaction,
    #[serde(default)]
    on_server_error: Reaction,
    #[serde(default)]
    on_reset: Reaction,
    #[serde(default)]
    on_conflict: Reaction,
    #[serde(default)]
    on_unavailable: Reaction,
    #[serde(default)]
    on_unverified: Reaction,
    #[serde(default)]
    verify_after: SimDuration,
    #[serde(default)]
    verify_knows_lag: bool,
    #[serde(default)]
    memo: SuccessCache,
    #[serde(default, deserialize_with = "present")]
    transport: Option<Transport>,
    #[serde(default, deserialize_with = "present")]
    drift: Option<Drift>,
    #[serde(default, deserialize_with = "present")]
    crash: Option<Crash>,
}

impl StrategyFile {
    fn misplaced_pin_option(&self) -> Option<&'static str> {
        if matches!(self.key, KeySource::Pinned(_)) {
            None
        } else if self.key_lifetime.is_some() {
            Some("keyLifetime")
        } else if self.material.is_some() {
            Some("material")
        } else {
            None
        }
    }
}

impl From<StrategyFile> for ParsedPolicy {
    fn from(file: StrategyFile) -> Self {
        let misplaced_pin_option = file.misplaced_pin_option();

        let pin = PinOptions {
            key_lifetime: file.key_lifetime.unwrap_or(PinOptions::DEFAULT_KEY_LIFETIME),
            material: file.material.map(|names| names.into_iter().collect()),
        };
        let strategy = Strategy {
            name: file.name,
            key: file.key.to_key_policy(),
            verify: file.verify,
            max_attempts: file.max_attempts,
            timeout: file.timeout,
            backoff: file.backoff,
            on_refused: file.on_refused,
            on_exhausted: file.on_exhausted,
            on_timeout: file.on_timeout,
            on_server_error: file.on_server_error,
            on_reset: file.on_reset,
            on_conflict: file.on_conflict,
            on_unavailable: file.on_unavailable,
            on_unverified: file.on_unverified,
            verify_after: file.verify_after,
            verify_knows_lag: file.verify_knows_lag,
            memo: file.memo,
            transport: file.transport,
            drift: file.drift,
            crash: file.crash,
        };
        let key = match file.key {
            // `"key": "pinned"` is parsed with default options. Replace them with the file's.
            KeySource::Pinned(_) => KeySource::Pinned(pin),
            KeySource::Hashed => KeySource::Hashed,
            // This needs the whole strategy, because `per-intent` with `drift.keyFollows` means `HashedWithId`.
            _ => KeySource::of_strategy(&strategy).clone(),
        };
        Self { policy: Policy { strategy, key }, is_preset: false, misplaced_pin_option }
    }
}

impl<'de> Deserialize<'de> for ParsedPolicy {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let preset =
            |name: &str| Some(Self { policy: Policy::named(name)?, is_preset: true, misplaced_pin_option: None });
        json::preset_or::<D, Self, StrategyFile>(deserializer, &Policy::names(), Policy::OTHERWISE, preset)
    }
}

impl ParsedPolicy {
    /// The key for the run that `parts` describes. A preset cannot know the names of a task's arguments, so its pinned
    /// key gets `material` from the run. A strategy object states its own.
    pub(super) fn key_source_in(&self, parts: &SpecParts) -> KeySource {
        if self.is_preset { parts.key_for_this_run(&self.policy) } else { self.policy.key.clone() }
    }
}

/// Reads a strategy object that is part of the program, and so must be valid.
pub(in crate::model::spec) fn built_in_policy(text: &str) -> Policy {
    ParsedPolicy::from(serde_json::from_str::<StrategyFile>(text).expect("a built-in policy")).policy
}
