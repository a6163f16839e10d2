//! The format of a scenario file, which adds `pinned`, `hashed` and `whatIf` to that of a [`Scenario`].
//!
//! The structs here mirror the public ones. With `#[serde(flatten)]`, errors would lose their positions and their
//! suggestions.
//!
//! A file is read into a `RunSpec`. Its *plain* scenario is the part without those three additions. A `Policy` is a
//! strategy with the source of its key, and the *owners* are the agents that have a strategy of their own.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};

use super::{KeySource, Parts, Pin, Policy, RunSpec};
use crate::model::by_name::{self, Preset as _, present, unnamed};
use crate::model::circumstance::WhatIfEntry;
use crate::model::json::{self, Error, Errors};
use crate::model::scenario::{About, Agent, Expect, Network, agent_path, default_horizon};
use crate::model::strategy::{
    Attempts, Backoff, Crash, Drift, OnExhausted, Reaction, SuccessCache, Transport, Verify, default_backoff,
    default_max_attempts, default_timeout,
};
use crate::model::{Contract, Fault, Scenario, SimDuration, Strategy, Task, Text};

/// A scenario as it is written, before its check.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct SpecFile {
    #[serde(default)]
    name: Text,
    #[serde(default, deserialize_with = "present")]
    task: Option<Task>,
    strategy: PolicyFile,
    fault: Fault,
    #[serde(default, with = "by_name")]
    contract: Contract,
    #[serde(default)]
    network: Network,
    #[serde(default = "default_horizon")]
    horizon: SimDuration,
    #[serde(default)]
    seed: u32,
    #[serde(default)]
    others: Vec<AgentFile>,
    #[serde(default)]
    what_if: Vec<WhatIfEntry>,
    #[serde(default, deserialize_with = "present")]
    about: Option<About>,
    #[serde(default, deserialize_with = "present")]
    expect: Option<Expect>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct AgentFile {
    #[serde(default)]
    starts_at: SimDuration,
    #[serde(default, deserialize_with = "present")]
    task: Option<Task>,
    #[serde(default, deserialize_with = "present")]
    strategy: Option<PolicyFile>,
}

/// A preset, or a strategy that is written out.
#[derive(Clone, Debug)]
struct PolicyFile {
    policy: Policy,
    is_preset: bool,
    /// An option of a pinned key that was given with another key.
    misplaced: Option<&'static str>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct StrategyFile {
    #[serde(default = "unnamed")]
    name: Text,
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

impl From<StrategyFile> for PolicyFile {
    fn from(file: StrategyFile) -> Self {
        let misplaced = match (&file.key, file.key_lifetime, &file.material) {
            (KeySource::Pinned(_), _, _) | (_, None, None) => None,
            (_, Some(_), _) => Some("keyLifetime"),
            (_, None, Some(_)) => Some("material"),
        };

        let pin = Pin {
            key_lifetime: file.key_lifetime.unwrap_or(Pin::KEY_LIFETIME),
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
            KeySource::Pinned(_) => KeySource::Pinned(pin),
            KeySource::Hashed => KeySource::Hashed,
            // The word alone is not enough: `per-intent` with `drift.keyFollows` is a key source of its own.
            _ => KeySource::of(&strategy).clone(),
        };
        Self { policy: Policy { strategy, key }, is_preset: false, misplaced }
    }
}

impl<'de> Deserialize<'de> for PolicyFile {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let preset = |name: &str| Some(Self { policy: Policy::named(name)?, is_preset: true, misplaced: None });
        json::preset_or::<D, Self, StrategyFile>(deserializer, &Policy::names(), Policy::OTHERWISE, preset)
    }
}

impl PolicyFile {
    /// A preset's material arguments depend on the run. A strategy that is written out states its own.
    fn key_in(&self, parts: &Parts) -> KeySource {
        if self.is_preset { parts.key_of_preset(&self.policy) } else { self.policy.key.clone() }
    }
}

/// Reads a built-in policy.
pub(super) fn policy(text: &str) -> Policy {
    PolicyFile::from(serde_json::from_str::<StrategyFile>(text).expect("a built-in policy")).policy
}

impl SpecFile {
    /// The spec, with `task` if the file names none, and the errors of its check.
    pub(crate) fn resolve(&self, task: &Task) -> (RunSpec, Result<(), Errors>) {
        let Self { name, task: own, strategy, fault, contract, network, horizon, seed, others, what_if, about, expect } =
            self.clone();
        let agent = |other: AgentFile| Agent {
            starts_at: other.starts_at,
            task: other.task,
            strategy: other.strategy.map(|own| own.policy.strategy),
        };
        let plain = Scenario {
            name,
            task: own.unwrap_or_else(|| task.clone()),
            strategy: strategy.policy.strategy,
            fault,
            contract,
            network,
            horizon,
            seed,
            others: others.into_iter().map(agent).collect(),
            about,
            expect,
        };

        // A file beyond these limits is refused anyway, and resolving all of it could take long.
        let is_too_large = plain.others.len() >= Scenario::AGENTS_MAX;
        let entries = what_if.iter().take(if is_too_large { 0 } else { ENTRIES_MAX });
        let mut parts = Parts::of(plain);
        parts.circumstances = entries.map(|entry| entry.resolve(&parts.plain)).collect();
        parts.set_key(self.strategy.key_in(&parts));
        for (agent, other) in (1..Scenario::AGENTS_MAX).zip(&self.others) {
            if let Some(own) = &other.strategy {
                parts.set_key_of(agent, own.key_in(&parts));
            }
        }

        let spec = RunSpec::of_parts(parts);
        let checked = self.check_options().and_then(|()| spec.check());
        (spec, checked)
    }

    /// Refuses an option of a pinned key in a strategy with another key.
    fn check_options(&self) -> Result<(), Errors> {
        let others = self.others.iter().map(|other| other.strategy.as_ref());
        for (agent, policy) in std::iter::once(Some(&self.strategy)).chain(others).enumerate() {
            if let Some(PolicyFile { misplaced: Some(name), .. }) = policy {
                let message = format!("found {name} with another key, allowed: if key is \"pinned\"");
                return Err(Error::at_path(agent_path(agent, &format!("strategy.{name}")), message).into());
            }
        }
        Ok(())
    }
}

/// How many entries of `whatIf` are resolved: one more than there are kinds of circumstance. A list that long must
/// repeat a kind, so the check refuses it without the rest.
const ENTRIES_MAX: usize = <crate::model::circumstance::CircumstanceKind as strum::VariantArray>::VARIANTS.len() + 1;

impl RunSpec {
    /// Parses a scenario file and [validates](RunSpec::check) it.
    pub fn from_json(text: &str) -> Result<Self, Errors> {
        json::converted(text, |file: SpecFile| {
            let (spec, checked) = file.resolve(&Task::default());
            checked.map(|()| spec)
        })
    }

    /// The spec as JSON with presets expanded, so that their fields can be edited.
    pub fn to_expanded_json(&self) -> Value {
        self.with_own_fields(self.plain().to_expanded_json())
    }

    /// The spec as JSON in which every preset is a name. A saved file spells out a pinned or a hashed key instead.
    pub fn to_json_with_names(&self) -> Value {
        let mut document = json!(self);
        let Some(parts) = self.parts() else { return document };
        for agent in parts.owners() {
            if let Some(name) = parts.preset_name_of(agent) {
                *strategy_field(&mut document, agent) = json!(name);
            }
        }
        document
    }

    /// Adds what the JSON of the plain scenario lacks.
    fn with_own_fields(&self, mut document: Value) -> Value {
        let Some(parts) = self.parts() else { return document };
        for agent in parts.owners().into_iter().filter(|agent| !parts.key_of(*agent).is_plain()) {
            *strategy_field(&mut document, agent) = strategy_json(parts.strategy_of(agent), parts.key_of(agent));
        }
        if !parts.circumstances.is_empty() {
            let entries = parts.circumstances.iter().map(|circumstance| WhatIfEntry::of(circumstance, &parts.plain));
            document["whatIf"] = json!(entries.collect::<Vec<_>>());
        }
        document
    }
}

fn strategy_field(document: &mut Value, agent: usize) -> &mut Value {
    match agent.checked_sub(1) {
        Some(index) => &mut document["others"][index]["strategy"],
        None => &mut document["strategy"],
    }
}

/// A strategy with a pinned or a hashed key.
fn strategy_json(strategy: &Strategy, key: &KeySource) -> Value {
    let mut object = json!(strategy);
    object["key"] = json!(key);
    if let Some(pin) = key.pin() {
        object["keyLifetime"] = json!(pin.key_lifetime);
        if let Some(material) = &pin.material {
            object["material"] = json!(material);
        }
    }
    object
}

/// Like [`strategy_json`], without the name and the fields that have their default, for a user to paste.
pub(crate) fn short_strategy_json(strategy: &Strategy, pin: Pin) -> Value {
    let usual = policy(r#"{"key": "pinned"}"#);
    let usual = strategy_json(&usual.strategy, &usual.key);
    let mut object = strategy_json(strategy, &KeySource::Pinned(pin));
    if let Some(fields) = object.as_object_mut() {
        fields.retain(|name, value| name == "key" || (name != "name" && usual[name] != *value));
    }
    object
}

impl Serialize for RunSpec {
    /// Writes a scenario file that gives exactly this run.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.is_plain() {
            return self.plain().serialize(serializer);
        }
        self.with_own_fields(json!(self.plain())).serialize(serializer)
    }
}
