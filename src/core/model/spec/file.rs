//! The format of a scenario file, which adds `pinned`, `hashed` and `whatIf` to that of a released [`Scenario`].
//!
//! The structs here mirror the released ones. With `#[serde(flatten)]`, errors would lose their positions and their
//! suggestions.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};

use super::{KeySource, Parts, Pin, RunSpec};
use crate::model::by_name::{self, Preset as _, present, unnamed};
use crate::model::circumstance::WhatIfEntry;
use crate::model::json::{self, Error, Errors};
use crate::model::scenario::{About, Agent, Expect, Network, default_horizon};
use crate::model::strategy::{
    Attempts, Backoff, Crash, Drift, KeyPolicy, OnExhausted, Reaction, SuccessCache, Transport, Verify,
    default_backoff, default_max_attempts, default_timeout,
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
    strategy: Strategy,
    key: KeySource,
    /// An option of a pinned key that was given with another key.
    misplaced: Option<&'static str>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct StrategyFile {
    #[serde(default = "unnamed")]
    name: Text,
    key: KeyWord,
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

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum KeyWord {
    None,
    PerAttempt,
    PerIntent,
    PerRun,
    AfterFirst,
    Hashed,
    Pinned,
}

impl From<StrategyFile> for PolicyFile {
    fn from(file: StrategyFile) -> Self {
        let options = [("keyLifetime", file.key_lifetime.is_some()), ("material", file.material.is_some())];
        let misplaced = options.into_iter().find(|(_, is_given)| *is_given && file.key != KeyWord::Pinned);
        let pin = Pin {
            key_lifetime: file.key_lifetime.unwrap_or(Pin::KEY_LIFETIME),
            material: file.material.map(|names| names.into_iter().collect()),
        };
        let (policy, key) = match file.key {
            KeyWord::None => (KeyPolicy::None, KeySource::Strategy),
            KeyWord::PerAttempt => (KeyPolicy::PerAttempt, KeySource::Strategy),
            KeyWord::PerIntent => (KeyPolicy::PerIntent, KeySource::Strategy),
            KeyWord::PerRun => (KeyPolicy::PerRun, KeySource::Strategy),
            KeyWord::AfterFirst => (KeyPolicy::AfterFirst, KeySource::Strategy),
            KeyWord::Hashed => (KeyPolicy::PerIntent, KeySource::Hashed),
            KeyWord::Pinned => (KeyPolicy::PerIntent, KeySource::Pinned(pin)),
        };
        let strategy = Strategy {
            name: file.name,
            key: policy,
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
        Self { strategy, key, misplaced: misplaced.map(|(name, _)| name) }
    }
}

impl<'de> Deserialize<'de> for PolicyFile {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let preset =
            |name: &str| Some(Self { strategy: Strategy::named(name)?, key: KeySource::Strategy, misplaced: None });
        json::preset_or::<D, Self, StrategyFile>(deserializer, &Strategy::names(), Strategy::OTHERWISE, preset)
    }
}

impl SpecFile {
    /// The spec, with `task` if the file names none, and the errors of its check.
    pub(crate) fn resolve(&self, task: &Task) -> (RunSpec, Result<(), Errors>) {
        let Self { name, task: own, strategy, fault, contract, network, horizon, seed, others, what_if, about, expect } =
            self.clone();
        let other_keys =
            others.iter().map(|other| other.strategy.as_ref().map(|own| own.key.clone()).unwrap_or_default());
        let other_keys = other_keys.collect();
        let agent = |other: AgentFile| Agent {
            starts_at: other.starts_at,
            task: other.task,
            strategy: other.strategy.map(|own| own.strategy),
        };
        let plain = Scenario {
            name,
            task: own.unwrap_or_else(|| task.clone()),
            strategy: strategy.strategy,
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
        let circumstances = entries.map(|entry| entry.resolve(&plain)).collect();
        let spec = Parts { plain, key: strategy.key, other_keys, circumstances }.into_spec();
        let checked = self.check_options().and_then(|()| spec.check());
        (spec, checked)
    }

    fn check_options(&self) -> Result<(), Errors> {
        let others = self.others.iter().enumerate();
        let others = others.filter_map(|(index, other)| Some((format!("others[{index}]."), other.strategy.as_ref()?)));
        let mut policies = std::iter::once((String::new(), &self.strategy)).chain(others);
        match policies.find_map(|(place, policy)| Some((place, policy.misplaced?))) {
            Some((place, name)) => {
                let message = format!("found {name} with another key, allowed: if key is \"pinned\"");
                Err(Error::at_path(format!("{place}strategy.{name}"), message).into())
            }
            None => Ok(()),
        }
    }
}

/// One more than there are kinds, so that a longer list has a repeat among its first entries.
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

    /// Adds what the JSON of the plain scenario lacks.
    fn with_own_fields(&self, mut document: Value) -> Value {
        let Some(parts) = self.parts() else { return document };
        if parts.key != KeySource::Strategy {
            document["strategy"] = strategy_json(&parts.plain.strategy, &parts.key);
        }
        for (index, (other, key)) in parts.plain.others.iter().zip(&parts.other_keys).enumerate() {
            if let Some(strategy) = other.strategy.as_ref().filter(|_| *key != KeySource::Strategy) {
                document["others"][index]["strategy"] = strategy_json(strategy, key);
            }
        }
        if !parts.circumstances.is_empty() {
            let entries = parts.circumstances.iter().map(|circumstance| WhatIfEntry::of(circumstance, &parts.plain));
            document["whatIf"] = json!(entries.collect::<Vec<_>>());
        }
        document
    }
}

fn strategy_json(strategy: &Strategy, key: &KeySource) -> Value {
    let mut object = json!(strategy);
    match key {
        KeySource::Strategy => {}
        KeySource::Hashed => object["key"] = "hashed".into(),
        KeySource::Pinned(pin) => {
            object["key"] = "pinned".into();
            object["keyLifetime"] = json!(pin.key_lifetime);
            if let Some(material) = &pin.material {
                object["material"] = json!(material);
            }
        }
    }
    object
}

impl Serialize for RunSpec {
    /// Writes a scenario file that gives exactly this run.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.as_scenario() {
            Some(scenario) => scenario.serialize(serializer),
            None => self.with_own_fields(json!(self.plain())).serialize(serializer),
        }
    }
}
