//! Reads a scenario file into a [`RunSpec`]. The format adds `pinned`, `hashed` and `whatIf` to that of a [`Scenario`]:
//!
//! ```json
//! { "strategy": { "key": "pinned", "material": ["amountCents"] }, "fault": "lost-ack", "whatIf": ["agent-restarts"] }
//! ```
//!
//! The base scenario has none of those three additions. A [`Policy`] is a strategy with its key's source.
//!
//! The structs here repeat the fields of the public ones. With `#[serde(flatten)]`, errors would lose their positions
//! and their suggestions.

mod write;

use serde::{Deserialize, Deserializer};

pub(crate) use write::short_strategy_json;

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
    /// `keyLifetime` or `material`, if the file has that field although the key is not pinned. It is reported later.
    misplaced_pin_option: Option<&'static str>,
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

impl From<StrategyFile> for PolicyFile {
    fn from(file: StrategyFile) -> Self {
        let misplaced_pin_option = file.misplaced_pin_option();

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
            // The word `pinned` was read with default options, because the real ones are separate fields.
            KeySource::Pinned(_) => KeySource::Pinned(pin),
            KeySource::Hashed => KeySource::Hashed,
            // This needs the whole strategy, because `per-intent` with `drift.keyFollows` means `HashedWithId`.
            _ => KeySource::of_strategy(&strategy).clone(),
        };
        Self { policy: Policy { strategy, key }, is_preset: false, misplaced_pin_option }
    }
}

impl<'de> Deserialize<'de> for PolicyFile {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let preset =
            |name: &str| Some(Self { policy: Policy::named(name)?, is_preset: true, misplaced_pin_option: None });
        json::preset_or::<D, Self, StrategyFile>(deserializer, &Policy::names(), Policy::OTHERWISE, preset)
    }
}

impl PolicyFile {
    /// A preset's material arguments depend on the run. A strategy that is written out states its own.
    fn key_in(&self, parts: &Parts) -> KeySource {
        if self.is_preset { parts.key_of_preset(&self.policy) } else { self.policy.key.clone() }
    }
}

/// Reads a strategy object that is part of the program, and so must be valid.
pub(super) fn built_in_policy(text: &str) -> Policy {
    PolicyFile::from(serde_json::from_str::<StrategyFile>(text).expect("a built-in policy")).policy
}

impl SpecFile {
    /// Builds the spec, with `default_task` if the file has no task. Returns it even if it is invalid, together with
    /// the result of its validation.
    pub(crate) fn resolve(&self, default_task: &Task) -> (RunSpec, Result<(), Errors>) {
        let mut parts = Parts::of(self.base_scenario(default_task));

        // A file with too many agents or entries is refused anyway, and resolving all of it could take long.
        if self.others.len() < Scenario::AGENTS_MAX {
            let entries = self.what_if.iter().take(ENTRIES_MAX);
            parts.circumstances = entries.map(|entry| entry.resolve(&parts.base_scenario)).collect();
        }

        // The keys come after the circumstances, because a rewording affects a preset's material arguments.
        parts.set_key(self.strategy.key_in(&parts));
        for (agent, other) in (1..Scenario::AGENTS_MAX).zip(&self.others) {
            if let Some(strategy) = &other.strategy {
                parts.set_key_of(agent, strategy.key_in(&parts));
            }
        }

        let spec = RunSpec::of_parts(parts);
        let checked = self.check_pin_options().and_then(|()| spec.check());
        (spec, checked)
    }

    fn base_scenario(&self, default_task: &Task) -> Scenario {
        let Self { name, task, strategy, fault, contract, network, horizon, seed, others, what_if: _, about, expect } =
            self.clone();
        let others = others.into_iter().map(|other| Agent {
            starts_at: other.starts_at,
            task: other.task,
            strategy: other.strategy.map(|file| file.policy.strategy),
        });
        Scenario {
            name,
            task: task.unwrap_or_else(|| default_task.clone()),
            strategy: strategy.policy.strategy,
            fault,
            contract,
            network,
            horizon,
            seed,
            others: others.collect(),
            about,
            expect,
        }
    }

    /// Refuses an option of a pinned key in a strategy with another key.
    fn check_pin_options(&self) -> Result<(), Errors> {
        let others = self.others.iter().map(|other| other.strategy.as_ref());
        for (agent, policy) in std::iter::once(Some(&self.strategy)).chain(others).enumerate() {
            if let Some(PolicyFile { misplaced_pin_option: Some(name), .. }) = policy {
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
        json::parse_and_convert(text, |file: SpecFile| {
            let (spec, checked) = file.resolve(&Task::default());
            checked.map(|()| spec)
        })
    }
}
