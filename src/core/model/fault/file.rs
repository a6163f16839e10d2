//! The file format of a fault plan: a list of entries, optionally with a name.
//!
//! ```json
//! [{ "call": 1, "response": "lose" }, { "down": { "from": "10s", "until": "60s" } }]
//! ```

use std::collections::BTreeMap;
use std::fmt;

use serde::de::value::SeqAccessDeserializer;
use serde::ser::SerializeSeq;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::{CallFault, Fault, FaultPlan, LookupFault, Outage, Pause};
use crate::model::by_name::{Preset, schema};
use crate::model::json;
use crate::model::text::Text;

/// One entry of a plan. The entry has a member (a JSON field) that names its variant: `{"call": 1, …}` is a `Call`.
///
/// Only our own [`json`] reader can choose a variant in that way. The enum opts in by being renamed to "by member".
#[derive(Deserialize)]
#[serde(rename = "by member", rename_all = "camelCase", deny_unknown_fields)]
enum Entry {
    Call(CallFault),
    Lookup(LookupFault),
    /// Fixes the length of a random backoff: `{"pause": 1, "lasts": "2s"}`.
    Pause(Pause),
    /// An outage of the service. Only `down` has a meaning. Older files may also have the three fields of a call here,
    /// as in `"request": "deliver"`. Those are accepted and ignored, as long as they inject no fault.
    Down {
        #[serde(deserialize_with = "nonempty_outage")]
        down: Outage,
        #[serde(default, rename = "request")]
        _request: NoFault,
        #[serde(default, rename = "service")]
        _service: NoFault,
        #[serde(default, rename = "response")]
        _response: NoFault,
    },
}

/// A field that accepts only `null` or `"deliver"`, the two values that inject no fault.
#[derive(Default)]
struct NoFault;

impl<'de> Deserialize<'de> for NoFault {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let value = serde_json::Value::deserialize(deserializer)?;
        if value.is_null() || value == "deliver" {
            return Ok(Self);
        }
        Err(de::Error::custom("not allowed in a \"down\" entry; move it to a \"call\" or \"lookup\" entry"))
    }
}

/// Older files may have `"service": null` for no fault.
pub(super) fn null_as_default<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(
    deserializer: D,
) -> Result<T, D::Error> {
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

fn nonempty_outage<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Outage, D::Error> {
    let outage = Outage::deserialize(deserializer)?;
    let Outage { from, until, .. } = outage;
    if from >= until {
        let message = format!("found down from {from} until {until}, allowed: until later than from");
        return Err(de::Error::custom(message));
    }
    Ok(outage)
}

impl<'de> Deserialize<'de> for FaultPlan {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let entries = Vec::<Entry>::deserialize(deserializer)?;
        let reject = |message| Err(de::Error::custom(message));
        if entries.len() > Fault::LONGEST_PLAN {
            return reject(format!("found {} entries, allowed: at most {}", entries.len(), Fault::LONGEST_PLAN));
        }

        let mut plan = Self::default();
        for entry in entries {
            match entry {
                Entry::Call(fault) if plan.call(fault.call.get()).is_some() => {
                    return reject(format!("found two entries for call {}, allowed: one per call", fault.call));
                }
                Entry::Lookup(fault) if plan.lookup(fault.lookup.get()).is_some() => {
                    return reject(format!("found two entries for lookup {}, allowed: one per lookup", fault.lookup));
                }
                Entry::Pause(entry) if plan.pause(entry.pause.get()).is_some() => {
                    return reject(format!("found two entries for pause {}, allowed: one per pause", entry.pause));
                }
                Entry::Call(fault) => plan.calls.push(fault),
                Entry::Lookup(fault) => plan.lookups.push(fault),
                Entry::Pause(entry) => plan.pauses.push(entry),
                Entry::Down { down, .. } => plan.outages.push(down),
            }
        }
        Ok(plan)
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NamedPlan {
    name: Text,
    plan: FaultPlan,
}

impl<'de> Deserialize<'de> for Fault {
    /// A preset's name, an array of entries, or `{"name": .., "plan": [..]}`. An error lists the presets, followed by
    /// `Fault::OTHERWISE`, which describes the array.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Visitor;
        impl<'de> de::Visitor<'de> for Visitor {
            type Value = Fault;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&json::one_of(&[&Fault::names()[..], &[Fault::OTHERWISE]].concat()))
            }
            fn visit_str<E: de::Error>(self, name: &str) -> Result<Fault, E> {
                let unknown = || json::Error::unknown_name(name, &Fault::names(), Some(Fault::OTHERWISE));
                Fault::named(name).ok_or_else(|| E::custom(unknown().message))
            }
            fn visit_seq<A: de::SeqAccess<'de>>(self, seq: A) -> Result<Fault, A::Error> {
                let plan = FaultPlan::deserialize(SeqAccessDeserializer::new(seq))?;
                Ok(Fault { name: Text::new("custom"), plan })
            }
            fn visit_map<A: de::MapAccess<'de>>(self, map: A) -> Result<Fault, A::Error> {
                let NamedPlan { name, plan } = NamedPlan::deserialize(de::value::MapAccessDeserializer::new(map))?;
                Ok(Fault { name, plan })
            }
        }
        deserializer.deserialize_any(Visitor)
    }
}

impl Serialize for FaultPlan {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let entry_count = self.calls.len() + self.lookups.len() + self.outages.len() + self.pauses.len();
        let mut seq = serializer.serialize_seq(Some(entry_count))?;
        self.calls.iter().try_for_each(|call| seq.serialize_element(call))?;
        self.lookups.iter().try_for_each(|lookup| seq.serialize_element(lookup))?;
        self.outages.iter().try_for_each(|down| seq.serialize_element(&BTreeMap::from([("down", down)])))?;
        self.pauses.iter().try_for_each(|pause| seq.serialize_element(pause))?;
        seq.end()
    }
}

schema!(FaultPlan, |generator| {
    let call = generator.subschema_for::<CallFault>();
    let lookup = generator.subschema_for::<LookupFault>();
    let pause = generator.subschema_for::<Pause>();
    let meaning = "A period in which the service accepts no requests. Work in progress still finishes.";
    let down = crate::model::by_name::with_description(generator.subschema_for::<Outage>(), meaning);
    let down = schemars::json_schema!({
        "type": "object", "additionalProperties": false, "required": ["down"], "properties": { "down": down },
    });
    let entry = schemars::json_schema!({ "anyOf": [call, lookup, down, pause] });
    schemars::json_schema!({ "type": "array", "maxItems": Fault::LONGEST_PLAN, "items": entry })
});

// This schema covers only plans. The wrapper type `by_name::Named<Fault>` adds the names of the presets.
schema!(Fault, |generator| {
    let plan = generator.subschema_for::<FaultPlan>();
    let named = schemars::json_schema!({
        "type": "object", "additionalProperties": false, "required": ["name", "plan"],
        "properties": {
            "name": { "type": "string", "description": "The fault's name." },
            "plan": crate::model::by_name::with_description(plan.clone(), "The faults to inject."),
        },
    });
    schemars::json_schema!({ "anyOf": [plan, named] })
});
