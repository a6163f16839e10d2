//! Reads and writes scenario files.
//!
//! Two parts of a file depend on the rest of it, and are resolved after parsing: the default options of a circumstance,
//! and the material arguments of the preset `pinned-key`. So [`SpecFile`] repeats the fields of [`Scenario`].

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};
use strum::VariantArray;

use super::{PinOptions, RunSpec};
use crate::model::by_name::{self, present};
use crate::model::circumstance::{CircumstanceKind, WhatIfEntry};
use crate::model::json::{self, Error, Errors};
use crate::model::scenario::{About, Agent, Expect, Network, agent_path, default_horizon};
use crate::model::strategy::{KeySource, ParsedStrategy};
use crate::model::{Contract, Fault, Scenario, SimDuration, Strategy, Task, Text};

/// How many entries of `whatIf` are resolved: one more than there are kinds of circumstance. A list that long must
/// repeat a kind, so validation fails even if the remaining entries are ignored.
const WHAT_IF_ENTRIES_MAX: usize = CircumstanceKind::VARIANTS.len() + 1;

impl Scenario {
    /// Parses a scenario file and [validates](Scenario::check) it.
    pub fn from_json(text: &str) -> Result<Self, Errors> {
        Ok(RunSpec::from_json(text)?.base_scenario().clone())
    }
}

impl<'de> Deserialize<'de> for Scenario {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let file: SpecFile = SpecFile::deserialize(deserializer)?;
        file.check_pin_options().map_err(D::Error::custom)?;
        Ok(file.to_scenario(&Task::default()))
    }
}

impl RunSpec {
    /// Parses a scenario file and [validates](RunSpec::check) it.
    pub fn from_json(text: &str) -> Result<Self, Errors> {
        json::Document::parse_authored(text)?.convert(|file: SpecFile| {
            let (spec, checked) = file.resolve(&Task::default());
            checked.map(|()| spec)
        })
    }

    /// The spec as JSON with presets expanded, so that their fields can be edited.
    pub fn to_expanded_json(&self) -> Value {
        self.shorten_what_if(self.base_scenario().to_expanded_json())
    }

    /// Like [`Serialize`], but also writes `pinned-key` and `hashed-key` as names, instead of spelling them out.
    pub fn to_json_with_names(&self) -> Value {
        let mut document = json!(self);
        let scenario = self.base_scenario();
        let pinned_key = KeySource::Pinned(PinOptions::recommended_for(scenario));
        let presets = [
            Strategy { key: pinned_key, ..Strategy::pinned_key_preset().clone() },
            Strategy::hashed_key_preset().clone(),
        ];
        let name_of = |strategy| presets.iter().find(|preset| *preset == strategy).map(|preset| json!(preset.name));
        if let Some(name) = name_of(&scenario.strategy) {
            document["strategy"] = name;
        }
        for (index, other) in scenario.others.iter().enumerate() {
            if let Some(name) = other.strategy.as_ref().and_then(name_of) {
                document["others"][index]["strategy"] = name;
            }
        }
        document
    }

    /// Writes each circumstance with default options as only its name, such as "agent-restarts".
    fn shorten_what_if(&self, mut document: Value) -> Value {
        let scenario = self.base_scenario();
        if !scenario.circumstances.is_empty() {
            let entries =
                scenario.circumstances.iter().map(|circumstance| WhatIfEntry::shortest_for(circumstance, scenario));
            document["whatIf"] = json!(entries.collect::<Vec<_>>());
        }
        document
    }
}

/// A scenario as it is written, before its check. `T` is the form of its tasks, which a lesson may abbreviate.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, bound = "T: Deserialize<'de>")]
pub(crate) struct SpecFile<T = Task> {
    #[serde(default)]
    name: Text,
    #[serde(default, deserialize_with = "present")]
    task: Option<T>,
    strategy: ParsedStrategy,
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
    others: Vec<AgentFile<T>>,
    #[serde(default)]
    what_if: Vec<WhatIfEntry>,
    #[serde(default, deserialize_with = "present")]
    about: Option<About>,
    #[serde(default, deserialize_with = "present")]
    expect: Option<Expect>,
}

/// An entry of `others`. Without a task or a strategy, it has that of agent 0.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, bound = "T: Deserialize<'de>")]
struct AgentFile<T> {
    #[serde(default)]
    starts_at: SimDuration,
    #[serde(default, deserialize_with = "present")]
    task: Option<T>,
    #[serde(default, deserialize_with = "present")]
    strategy: Option<ParsedStrategy>,
}

impl<T> SpecFile<T> {
    /// Replaces each task with the result of `complete`, which also gets the task's path. `None` omits the task.
    pub(crate) fn with_complete_tasks(self, mut complete: impl FnMut(&str, T) -> Option<Task>) -> SpecFile {
        let Self { name, task, strategy, fault, contract, network, horizon, seed, others, what_if, about, expect } =
            self;
        let task = task.and_then(|task| complete("task", task));
        let others = others.into_iter().zip(1..).map(|(AgentFile { starts_at, task, strategy }, agent)| AgentFile {
            starts_at,
            task: task.and_then(|task| complete(&agent_path(agent, "task"), task)),
            strategy,
        });
        let others = others.collect();
        SpecFile { name, task, strategy, fault, contract, network, horizon, seed, others, what_if, about, expect }
    }
}

impl SpecFile {
    /// Builds the spec, with `default_task` if the file has no task. Returns it even if it is invalid, together with
    /// the result of its validation.
    pub(crate) fn resolve(&self, default_task: &Task) -> (RunSpec, Result<(), Errors>) {
        let spec = RunSpec::from_scenario(self.to_scenario(default_task));
        let checked = self.check_pin_options().and_then(|()| spec.check());
        (spec, checked)
    }

    fn to_scenario(&self, default_task: &Task) -> Scenario {
        let mut scenario = self.without_circumstances(default_task);

        // A file with too many agents or entries is refused anyway, and resolving all of it could take long.
        let agent_count = 1 + self.others.len();
        if agent_count <= Scenario::AGENTS_MAX {
            let entries = self.what_if.iter().take(WHAT_IF_ENTRIES_MAX);
            scenario.circumstances = entries.map(|entry| entry.resolve(&scenario)).collect();
        }

        // The keys come last, because a preset's pinned key depends on the circumstances. If `model-rewords` gives a
        // retry another `description`, that argument is left out of `material`, the arguments that must not change.
        let pin = PinOptions::recommended_for(&scenario);
        let others = self.others.iter().filter_map(|other| other.strategy.as_ref());
        for (strategy, parsed) in scenario.strategies_mut().zip(std::iter::once(&self.strategy).chain(others)) {
            if parsed.is_preset && strategy.key.pin_options().is_some() {
                strategy.key = KeySource::Pinned(pin.clone());
            }
        }

        scenario
    }

    fn without_circumstances(&self, default_task: &Task) -> Scenario {
        let Self { name, task, strategy, fault, contract, network, horizon, seed, others, what_if: _, about, expect } =
            self.clone();
        let others = others.into_iter().map(|other| Agent {
            starts_at: other.starts_at,
            task: other.task,
            strategy: other.strategy.map(|parsed| parsed.strategy),
        });
        Scenario {
            name,
            task: task.unwrap_or_else(|| default_task.clone()),
            strategy: strategy.strategy,
            fault,
            contract,
            network,
            horizon,
            seed,
            others: others.collect(),
            circumstances: Vec::new(),
            about,
            expect,
        }
    }

    /// Refuses an option that needs a pinned key, as in `{"key": "none", "keyLifetime": "1h"}`.
    fn check_pin_options(&self) -> Result<(), Errors> {
        let others = self.others.iter().map(|other| other.strategy.as_ref());
        for (agent, policy) in std::iter::once(Some(&self.strategy)).chain(others).enumerate() {
            if let Some(ParsedStrategy { misplaced_pin_option: Some(name), .. }) = policy {
                let message = format!("found {name} with another key, allowed: if key is \"pinned\"");
                return Err(Error::at_path(agent_path(agent, &format!("strategy.{name}")), message).into());
            }
        }
        Ok(())
    }
}

impl Serialize for RunSpec {
    /// Writes a scenario file that gives exactly this run.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // Saved workshops hash these bytes. Only a bare scenario has its fields in order, instead of sorted by name.
        if self.is_bare_scenario() {
            return self.base_scenario().serialize(serializer);
        }
        self.shorten_what_if(json!(self.base_scenario())).serialize(serializer)
    }
}

/// A strategy with this pinned key, without the name and the fields that have their default, for a user to paste.
pub(crate) fn short_strategy_json(strategy: &Strategy, pin: PinOptions) -> Value {
    let defaults: Strategy = json::from_str(r#"{"key": "pinned"}"#).expect("a valid strategy");
    let defaults = json!(defaults);

    let mut object = json!(Strategy { key: KeySource::Pinned(pin), ..strategy.clone() });
    if let Some(fields) = object.as_object_mut() {
        fields.retain(|field, value| match field.as_str() {
            "key" => true,
            "name" => false,
            _ => defaults[field] != *value,
        });
    }
    object
}
