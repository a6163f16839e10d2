//! Writes a [`RunSpec`] as a scenario file.
//!
//! It starts from the JSON of the base scenario, and adds what a `Scenario` cannot hold:
//! a pinned or hashed idempotency key, and the circumstances, which a file calls `whatIf`. Both are in the spec's
//! `parts()`, which is `None` if it has neither.

use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::built_in_policy;
use crate::model::Strategy;
use crate::model::circumstance::WhatIfEntry;
use crate::model::spec::{KeySource, PinOptions, RunSpec};

impl Serialize for RunSpec {
    /// Writes a scenario file that gives exactly this run.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.parts().is_none() {
            return self.base_scenario().serialize(serializer);
        }
        self.add_keys_and_what_if(json!(self.base_scenario())).serialize(serializer)
    }
}

impl RunSpec {
    /// The spec as JSON with presets expanded, so that their fields can be edited.
    pub fn to_expanded_json(&self) -> Value {
        self.add_keys_and_what_if(self.base_scenario().to_expanded_json())
    }

    /// Like [`Serialize`], but also writes `pinned-key` and `hashed-key` as names, instead of spelling them out.
    pub fn to_json_with_names(&self) -> Value {
        let mut document = json!(self);
        let Some(parts) = self.parts() else { return document };
        for agent in parts.agents_with_own_policy() {
            if let Some(name) = parts.preset_name_of(agent) {
                *strategy_field(&mut document, agent) = json!(name);
            }
        }
        document
    }

    fn add_keys_and_what_if(&self, mut document: Value) -> Value {
        let Some(parts) = self.parts() else { return document };
        for agent in parts.agents_with_own_policy() {
            let key = parts.key_source_of(agent);
            if !key.is_expressible_in_strategy() {
                *strategy_field(&mut document, agent) = strategy_json(parts.strategy_of(agent), key);
            }
        }
        if !parts.circumstances.is_empty() {
            // A circumstance with default options is written as only its name, such as "agent-restarts".
            let entries = parts
                .circumstances
                .iter()
                .map(|circumstance| WhatIfEntry::shortest_for(circumstance, &parts.base_scenario));
            document["whatIf"] = json!(entries.collect::<Vec<_>>());
        }
        document
    }
}

fn strategy_field(document: &mut Value, agent: usize) -> &mut Value {
    if agent == 0 { &mut document["strategy"] } else { &mut document["others"][agent - 1]["strategy"] }
}

/// A strategy with a pinned or a hashed key.
fn strategy_json(strategy: &Strategy, key: &KeySource) -> Value {
    let mut object = json!(strategy);
    object["key"] = json!(key);
    if let Some(pin) = key.pin_options() {
        object["keyLifetime"] = json!(pin.key_lifetime);
        if let Some(material) = &pin.material {
            object["material"] = json!(material);
        }
    }
    object
}

/// Like [`strategy_json`], without the name and the fields that have their default, for a user to paste.
pub(crate) fn short_strategy_json(strategy: &Strategy, pin: PinOptions) -> Value {
    let default_policy = built_in_policy(r#"{"key": "pinned"}"#);
    let defaults = strategy_json(&default_policy.strategy, &default_policy.key);

    let mut object = strategy_json(strategy, &KeySource::Pinned(pin));
    if let Some(fields) = object.as_object_mut() {
        fields.retain(|field, value| match field.as_str() {
            "key" => true,
            "name" => false,
            _ => defaults[field] != *value,
        });
    }
    object
}
