//! Reads the `strategy` of a scenario file: a preset's name, such as `"naive-retry"`, or an object.
//!
//! The object lists the options of a pinned key beside it, as in `{"key": "pinned", "keyLifetime": "1h"}`.

use serde::ser::SerializeMap as _;
use serde::{Deserialize, Deserializer, Serializer};

use super::{
    Attempts, Backoff, Crash, Drift, KeySource, OnExhausted, Reaction, SuccessCache, Transport, Verify,
    default_backoff, default_max_attempts, default_timeout,
};
use crate::model::by_name::{Preset as _, present, unnamed};
use crate::model::spec::PinOptions;
use crate::model::{SimDuration, Strategy, Text, json};

/// A file's `strategy`, with two facts about how it was written.
#[derive(Clone, Debug)]
pub(in crate::model) struct ParsedStrategy {
    pub(in crate::model) strategy: Strategy,
    pub(in crate::model) is_preset: bool,
    /// `keyLifetime` or `material`, if the file has that field although the key is not pinned. It is reported later.
    pub(in crate::model) misplaced_pin_option: Option<&'static str>,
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

impl From<StrategyFile> for ParsedStrategy {
    fn from(file: StrategyFile) -> Self {
        let misplaced_pin_option = file.misplaced_pin_option();

        let pin = PinOptions {
            key_lifetime: file.key_lifetime.unwrap_or(PinOptions::DEFAULT_KEY_LIFETIME),
            material: file.material.map(|names| names.into_iter().collect()),
        };
        let strategy = Strategy {
            name: file.name,
            key: if file.key.pin_options().is_some() { KeySource::Pinned(pin) } else { file.key },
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
        Self { strategy, is_preset: false, misplaced_pin_option }
    }
}

impl<'de> Deserialize<'de> for ParsedStrategy {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let preset =
            |name: &str| Some(Self { strategy: Strategy::named(name)?, is_preset: true, misplaced_pin_option: None });
        json::preset_or::<D, Self, StrategyFile>(deserializer, &Strategy::names(), Strategy::OTHERWISE, preset)
    }
}

impl<'de> Deserialize<'de> for Strategy {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(ParsedStrategy::from(StrategyFile::deserialize(deserializer)?).strategy)
    }
}

/// Writes the field `key`, and the options of a pinned key.
pub(super) fn serialize_key<S: Serializer>(key: &KeySource, serializer: S) -> Result<S::Ok, S::Error> {
    let mut fields = serializer.serialize_map(None)?;
    fields.serialize_entry("key", key)?;
    if let KeySource::Pinned(PinOptions { key_lifetime, material }) = key {
        fields.serialize_entry("keyLifetime", key_lifetime)?;
        if let Some(material) = material {
            fields.serialize_entry("material", material)?;
        }
    }
    fields.end()
}
