//! An entry of a scenario file's `whatIf` list: the name of a circumstance, or an object that also gives its times.
//!
//! A bare name takes its times from the [base scenario](crate::model#terms). For example, `"key-expires"` keeps a key
//! for two thirds of the timeout, so that the key expires before the retry. With a timeout of 30 s, that means
//! `{"key-expires": {"retention": "20s"}}`.

use std::fmt;

use serde::de::value::{MapAccessDeserializer, StringDeserializer};
use serde::de::{DeserializeSeed, Error as _, IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value};
use strum::VariantNames as _;

use super::{Circumstance, CircumstanceKind, Rewording};
use crate::model::by_name::{is_default, schema};
use crate::model::json::{Error, one_of};
use crate::model::strategy::{Crash, Survival};
use crate::model::{Scenario, SimDuration};

const OBJECT_HINT: &str = r#"an object such as {"key-expires": {"retention": "20s"}}"#;

#[derive(Clone, Debug)]
pub(crate) enum WhatIfEntry {
    Name(CircumstanceKind),
    Detailed(Detailed),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "DetailedCircumstance"))]
#[serde(rename_all = "kebab-case", rename_all_fields = "camelCase", deny_unknown_fields)]
pub(crate) enum Detailed {
    /// The first agent crashes and restarts.
    AgentRestarts {
        /// When it crashes, from the start of the run.
        at: SimDuration,
        /// How long it is down.
        resume_after: SimDuration,
        /// Whether a generated (`per-run`) key survives.
        #[serde(default = "lost")]
        key: Survival,
        /// Whether its attempts, timers and report survive.
        #[serde(default = "lost")]
        progress: Survival,
        /// Whether the agents that share its strategy restart too.
        #[serde(default, skip_serializing_if = "is_default")]
        #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
        all_agents: bool,
    },
    /// The service is slow.
    SlowService {
        /// The least time that it takes for a request.
        processing: SimDuration,
    },
    /// Every call for an operation after its first has other words.
    ModelRewords {
        /// The arguments to add or replace in the first call.
        #[serde(default, skip_serializing_if = "Map::is_empty")]
        first: Map<String, Value>,
        /// The arguments to add or replace in every later call.
        retry: Map<String, Value>,
    },
    /// The service forgets keys early.
    KeyExpires {
        /// The longest time for which it keeps a key.
        retention: SimDuration,
    },
    /// Another operation has the same arguments.
    SecondOperation {
        /// When it starts.
        starts_at: SimDuration,
    },
    /// Another agent works on the same operation.
    SecondWorker {
        /// When it starts.
        starts_at: SimDuration,
    },
    /// The agent waits longer.
    LongerTimeout {
        /// The least time that an attempt waits.
        timeout: SimDuration,
    },
    /// A later step fails, and the agent runs the operation again without its memory.
    TurnRepeats {
        /// The earliest time of that failure. It never precedes the agent's report.
        at: SimDuration,
    },
    /// After a report of unknown, a person reads the ledger, and resolves the record as completed or failed.
    PersonDecides {
        /// How long the person waits after that report.
        after: SimDuration,
    },
}

const fn lost() -> Survival {
    Survival::Lost
}

impl WhatIfEntry {
    /// The shortest entry that [`Self::resolve`] turns into this circumstance.
    pub(in crate::model) fn shortest_for(circumstance: &Circumstance, base: &Scenario) -> Self {
        let has_default_options = circumstance.kind().with_default_options(base) == *circumstance;
        if has_default_options { Self::Name(circumstance.kind()) } else { Self::with_all_options(circumstance) }
    }

    fn with_all_options(circumstance: &Circumstance) -> Self {
        Self::Detailed(match circumstance.clone() {
            Circumstance::Restart { crash: Crash { at, resume_after, key, progress }, all_agents } => {
                Detailed::AgentRestarts { at, resume_after, key, progress, all_agents }
            }
            Circumstance::SlowService(processing) => Detailed::SlowService { processing },
            Circumstance::Rewording(Rewording { first, retry }) => Detailed::ModelRewords { first, retry },
            Circumstance::KeyExpiry(retention) => Detailed::KeyExpires { retention },
            Circumstance::SecondOperation(starts_at) => Detailed::SecondOperation { starts_at },
            Circumstance::SecondWorker(starts_at) => Detailed::SecondWorker { starts_at },
            Circumstance::LongerTimeout(timeout) => Detailed::LongerTimeout { timeout },
            Circumstance::TurnRepeats(at) => Detailed::TurnRepeats { at },
            Circumstance::PersonDecides(after) => Detailed::PersonDecides { after },
            Circumstance::NoRetry
            | Circumstance::IgnoredKeys
            | Circumstance::ErrorAfterEffect
            | Circumstance::Rejected
            | Circumstance::NoResponses => return Self::Name(circumstance.kind()),
        })
    }

    /// The circumstance that this entry stands for. It depends only on `base`, and not on the other entries.
    pub(crate) fn resolve(&self, base: &Scenario) -> Circumstance {
        let detailed = match self {
            Self::Name(kind) => return kind.with_default_options(base),
            Self::Detailed(detailed) => detailed.clone(),
        };
        match detailed {
            Detailed::AgentRestarts { at, resume_after, key, progress, all_agents } => {
                Circumstance::Restart { crash: Crash { at, resume_after, key, progress }, all_agents }
            }
            Detailed::SlowService { processing } => Circumstance::SlowService(processing),
            Detailed::ModelRewords { first, retry } => {
                // The first call has the task's own words, unless the entry overrides them.
                let mut rewording = Rewording::with_retry_args(&base.task, retry);
                rewording.first.extend(first);
                Circumstance::Rewording(rewording)
            }
            Detailed::KeyExpires { retention } => Circumstance::KeyExpiry(retention),
            Detailed::SecondOperation { starts_at } => Circumstance::SecondOperation(starts_at),
            Detailed::SecondWorker { starts_at } => Circumstance::SecondWorker(starts_at),
            Detailed::LongerTimeout { timeout } => Circumstance::LongerTimeout(timeout),
            Detailed::TurnRepeats { at } => Circumstance::TurnRepeats(at),
            Detailed::PersonDecides { after } => Circumstance::PersonDecides(after),
        }
    }
}

impl Serialize for Circumstance {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        WhatIfEntry::with_all_options(self).serialize(serializer)
    }
}

impl Serialize for WhatIfEntry {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Name(kind) => serializer.serialize_str(kind.name()),
            Self::Detailed(detailed) => detailed.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for WhatIfEntry {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(EntryVisitor)
    }
}

struct EntryVisitor;

impl<'de> Visitor<'de> for EntryVisitor {
    type Value = WhatIfEntry;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&one_of(&[CircumstanceKind::VARIANTS, &[OBJECT_HINT]].concat()))
    }

    fn visit_str<E: serde::de::Error>(self, name: &str) -> Result<WhatIfEntry, E> {
        let unknown = |_| E::custom(Error::unknown_name(name, CircumstanceKind::VARIANTS, Some(OBJECT_HINT)).message);
        name.parse().map(WhatIfEntry::Name).map_err(unknown)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<WhatIfEntry, A::Error> {
        // Peek at the name, to give a helpful error for an entry such as `{"no-retry": {}}`.
        let name: Option<String> = map.next_key()?;
        if let Some(kind) = name.as_deref().and_then(|name| name.parse::<CircumstanceKind>().ok())
            && !kind.has_options()
        {
            let name = kind.name();
            return Err(A::Error::custom(format!(
                "found options for {name}, which has none; allowed: the word \"{name}\""
            )));
        }

        let detailed = Detailed::deserialize(MapAccessDeserializer::new(PeekedMap { name, map: &mut map }))?;
        // Serde reads only the first field of an enum's object.
        if map.next_key::<IgnoredAny>()?.is_some() {
            return Err(A::Error::custom("found several fields, allowed: one circumstance in each entry"));
        }
        Ok(WhatIfEntry::Detailed(detailed))
    }
}

/// An object whose first key, `name`, has been read already. This hands that key to serde again.
struct PeekedMap<A> {
    name: Option<String>,
    map: A,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for PeekedMap<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        self.name.take().map(|name| seed.deserialize(StringDeserializer::new(name))).transpose()
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.map.next_value_seed(seed)
    }
}

schema!(WhatIfEntry as "Circumstance", |generator| {
    let detailed = generator.subschema_for::<Detailed>();
    schemars::json_schema!({ "anyOf": [{ "type": "string", "enum": CircumstanceKind::VARIANTS }, detailed] })
});
