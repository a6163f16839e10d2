//! Parses and validates the file of `--odds`, which gives the probability of each fault.
//!
//! For example, `{"calls": {"request-late": 0.01}, "lateness": "90s"}` delays 1 % of requests by 90 s. Every other
//! fault then has the probability 0.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use serde::de::Error as _;

use super::{Chances, Lateness, OF_CALLS, OF_LOOKUPS, ROUNDING_TOLERANCE};
use crate::model::SimDuration;
use crate::model::fault::DelayFields;
use crate::search::bounds::FaultKind;

#[derive(Clone, Copy)]
struct Probability(f64);

impl<'de> Deserialize<'de> for Probability {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let number = f64::deserialize(deserializer)?;
        if (0.0..=1.0).contains(&number) {
            return Ok(Self(number));
        }
        Err(serde::de::Error::custom(format!("expected a probability from 0 to 1, found {number}")))
    }
}

/// The `calls` or `lookups` object of the file. The parameter is `OF_CALLS` (false) or `OF_LOOKUPS` (true).
#[derive(Default)]
struct FaultTable<const IS_FOR_LOOKUPS: bool>(Vec<(FaultKind, f64)>);

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct OddsFile {
    #[serde(default)]
    calls: FaultTable<OF_CALLS>,
    #[serde(default)]
    lookups: FaultTable<OF_LOOKUPS>,
    #[serde(default)]
    lateness: Option<Lateness>,
    /// The time between a request and its copy.
    #[serde(default)]
    copies_apart: Option<SimDuration>,
}

/// The optional field that states the probability of no fault.
const DELIVERED: &str = "delivered";

// These are statics because serde's error for an unknown field needs a `'static` list.
static CALL_FIELDS: LazyLock<Vec<&str>> = LazyLock::new(|| field_names(OF_CALLS));
static LOOKUP_FIELDS: LazyLock<Vec<&str>> = LazyLock::new(|| field_names(OF_LOOKUPS));

fn field_names(of_lookup: bool) -> Vec<&'static str> {
    let kinds = FaultKind::ALL.into_iter().filter(|kind| kind.is_of_lookup() == of_lookup);
    std::iter::once(DELIVERED).chain(kinds.map(FaultKind::name)).collect()
}

impl<'de, const IS_FOR_LOOKUPS: bool> Deserialize<'de> for FaultTable<IS_FOR_LOOKUPS> {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut fields = BTreeMap::<String, Probability>::deserialize(deserializer)?;
        let allowed = if IS_FOR_LOOKUPS { &LOOKUP_FIELDS } else { &CALL_FIELDS };
        if let Some(unknown) = fields.keys().find(|name| !allowed.contains(&name.as_str())) {
            return Err(D::Error::unknown_field(unknown, allowed));
        }

        let delivered = fields.remove(DELIVERED);
        let sum = fields.values().map(|Probability(value)| *value).sum::<f64>();
        if let Some(Probability(delivered)) = delivered {
            let total = sum + delivered;
            if (total - 1.0).abs() > ROUNDING_TOLERANCE {
                let problem = format!("probabilities including \"delivered\" must sum to 1, found {total}");
                return Err(D::Error::custom(problem));
            }
        } else if sum > 1.0 + ROUNDING_TOLERANCE {
            return Err(D::Error::custom(format!("probabilities must sum to at most 1, found {sum}")));
        }

        let faults = fields.into_iter().filter_map(|(name, Probability(value))| Some((name.parse().ok()?, value)));
        Ok(Self(faults.collect()))
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct WeightedDelay {
    delay: SimDuration,
    probability: Probability,
}

impl<'de> Deserialize<'de> for Lateness {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Visitor;
        impl<'de> serde::de::Visitor<'de> for Visitor {
            type Value = Lateness;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(r#"a duration such as 90s, {"from": "40s", "to": "2h"}, or a list of delays"#)
            }

            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<Lateness, E> {
                text.parse().map(Lateness::fixed).map_err(E::custom)
            }

            /// Reads a range of delays, such as `{"from": "40s", "to": "2h"}`.
            fn visit_map<A: serde::de::MapAccess<'de>>(self, map: A) -> Result<Lateness, A::Error> {
                let fields = DelayFields::deserialize(serde::de::value::MapAccessDeserializer::new(map))?;
                let (from, to) = fields.checked().map_err(serde::de::Error::custom)?;
                Ok(Lateness::Tail { from, to })
            }

            fn visit_seq<A: serde::de::SeqAccess<'de>>(self, seq: A) -> Result<Lateness, A::Error> {
                let list = Vec::<WeightedDelay>::deserialize(serde::de::value::SeqAccessDeserializer::new(seq))?;
                let sum: f64 = list.iter().map(|listed| listed.probability.0).sum();
                if (sum - 1.0).abs() > ROUNDING_TOLERANCE {
                    let problem = format!("probabilities must sum to 1, found {sum}");
                    return Err(serde::de::Error::custom(problem));
                }
                Ok(Lateness::Listed(list.into_iter().map(|listed| (listed.delay, listed.probability.0)).collect()))
            }
        }
        deserializer.deserialize_any(Visitor)
    }
}

impl From<OddsFile> for Chances {
    fn from(file: OddsFile) -> Self {
        let with_default_delays = Self::new(file.calls.0.into_iter().chain(file.lookups.0));
        Self {
            lateness: file.lateness.unwrap_or(with_default_delays.lateness),
            copies_apart: file.copies_apart.unwrap_or(with_default_delays.copies_apart),
            ..with_default_delays
        }
    }
}
