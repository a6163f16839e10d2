//! Fault probabilities and the delay distribution: the input of [`odds`](super::odds).

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use serde::de::Error as _;

use super::bounds::{Bounds, FaultKind};
use crate::model::SimDuration;
use crate::model::fault::DelayFields;
use crate::model::json;

/// The probability of each fault kind. Each call and lookup fails independently of the others.
#[derive(Clone, Debug, PartialEq)]
pub struct Chances {
    /// Indexed like [`FaultKind::ALL`]. Call faults sum to at most 1, and so do lookup faults.
    pub(super) by_kind: [f64; FaultKind::ALL.len()],
    /// The delay distribution of late messages.
    pub lateness: Lateness,
    /// The delay between a request and its copy.
    pub copies_apart: SimDuration,
    /// Faults are injected only into the first `calls` calls and lookups.
    pub calls: u32,
}

/// The distribution of a late message's delay, measured from when it was sent.
#[derive(Clone, Debug, PartialEq)]
pub enum Lateness {
    /// Delays with their probabilities, which sum to 1.
    Listed(Vec<(SimDuration, f64)>),
    /// Log-uniform between two spans, rounded down to a millisecond: P(delay ≤ d) = ln(d / from) / ln(to / from).
    Tail {
        /// The shortest delay; at least 1 ms.
        from: SimDuration,
        /// The longest delay; at least `from`.
        to: SimDuration,
    },
}

/// Rounding tolerance for a sum of probabilities.
pub(super) const ROUNDING: f64 = 1e-9;

// The two values of an `of_lookup` parameter.
const OF_CALLS: bool = false;
const OF_LOOKUPS: bool = true;

impl Default for Chances {
    /// Plausible assumptions, not measurements. Delays follow the heavy tail of the LIMBO benchmark (arXiv 2609.29095):
    /// log-uniform from 40 s to 2 h.
    fn default() -> Self {
        Self::new([
            (FaultKind::RequestLost, 0.002),
            (FaultKind::RequestLate, 0.002),
            (FaultKind::Copied, 0.001),
            (FaultKind::ErrorBefore, 0.002),
            (FaultKind::ErrorAfter, 0.001),
            (FaultKind::Unavailable, 0.005),
            (FaultKind::ResponseLost, 0.002),
            (FaultKind::LookupLost, 0.002),
            (FaultKind::ReadError, 0.002),
        ])
    }
}

impl Chances {
    pub(super) const NO_FAULTS: Self = Self {
        by_kind: [0.0; FaultKind::ALL.len()],
        lateness: Lateness::Tail { from: SimDuration::secs(40), to: SimDuration::secs(7_200) },
        copies_apart: SimDuration::secs(1),
        calls: Bounds::CALLS_MAX,
    };

    /// Uses the given probabilities, 0 for other kinds, and the default delays.
    pub fn new(likely: impl IntoIterator<Item = (FaultKind, f64)>) -> Self {
        let mut chances = Self::NO_FAULTS;
        for (kind, probability) in likely {
            chances.by_kind[kind as usize] = probability;
        }
        chances
    }

    /// Sets the delay distribution and limits faults to the first `calls` calls and lookups.
    pub fn with(mut self, lateness: Lateness, calls: u32) -> Self {
        self.lateness = lateness;
        self.calls = calls;
        self
    }

    /// The probability of `kind`, 0 to 1.
    pub const fn of(&self, kind: FaultKind) -> f64 {
        self.by_kind[kind as usize]
    }

    /// The total probability of a fault per lookup if `of_lookup` is set, otherwise per call.
    pub fn sum(&self, of_lookup: bool) -> f64 {
        self.likely(of_lookup).map(|(_, probability)| probability).sum()
    }

    /// The lookup or call faults with a non-zero probability, in the order of [`FaultKind::ALL`].
    pub fn likely(&self, of_lookup: bool) -> impl Iterator<Item = (FaultKind, f64)> {
        let all = FaultKind::ALL.into_iter().filter(move |kind| kind.is_of_lookup() == of_lookup);
        all.map(|kind| (kind, self.of(kind))).filter(|(_, probability)| *probability > 0.0)
    }

    /// Parses the `--odds` file format:
    /// `{"calls": {"request-lost": 0.01}, "lookups": {"read-error": 0.01}, "lateness": "90s", "copiesApart":
    /// "1s"}`.
    ///
    /// Omitted kinds have probability 0. `lateness` is a duration, `{"from": "40s", "to": "2h"}`, or a list of
    /// `{"delay": "60s", "probability": 0.5}`. The optional kind `delivered` must bring the sum to 1.
    ///
    /// # Errors
    ///
    /// Invalid JSON, an unknown field, or probabilities that are out of range.
    pub fn from_json(text: &str) -> Result<Self, json::Errors> {
        json::from_str::<OddsFile>(text).map(Self::from)
    }

    /// Three lines of text: call faults, lookup faults and delays.
    pub fn describe(&self) -> String {
        format!(
            "per call: {}\nper lookup: {}\ndelay: {}; a copy arrives {} later",
            describe_faults(self.likely(OF_CALLS)),
            describe_faults(self.likely(OF_LOOKUPS)),
            self.lateness.describe(),
            self.copies_apart.human()
        )
    }
}

fn describe_faults(faults: impl Iterator<Item = (FaultKind, f64)>) -> String {
    let entries: Vec<String> = faults.map(|(kind, probability)| format!("{kind} {probability}")).collect();
    if entries.is_empty() { "none".to_owned() } else { entries.join(", ") }
}

impl Lateness {
    /// A constant delay.
    pub fn fixed(delay: SimDuration) -> Self {
        Self::Listed(vec![(delay, 1.0)])
    }

    /// The distribution as text.
    pub fn describe(&self) -> String {
        match self {
            Self::Listed(delays) => {
                let each = delays.iter().map(|(delay, probability)| match delays.len() {
                    1 => format!("always {}", delay.human()),
                    _ => format!("{} with {probability}", delay.human()),
                });
                each.collect::<Vec<_>>().join(", ")
            }
            Self::Tail { from, to } => format!("log-uniform from {} to {}", from.human(), to.human()),
        }
    }

    /// The longest possible delay.
    pub(super) fn longest(&self) -> SimDuration {
        match self {
            Self::Listed(delays) => delays.iter().map(|(delay, _)| *delay).max().unwrap_or_default(),
            Self::Tail { to, .. } => *to,
        }
    }
}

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

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct OddsFile {
    #[serde(default)]
    calls: FaultTable<OF_CALLS>,
    #[serde(default)]
    lookups: FaultTable<OF_LOOKUPS>,
    #[serde(default)]
    lateness: Option<Lateness>,
    #[serde(default)]
    copies_apart: Option<SimDuration>,
}

/// The `calls` or `lookups` object of the file.
#[derive(Default)]
struct FaultTable<const IS_FOR_LOOKUPS: bool>(Vec<(FaultKind, f64)>);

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
            if (total - 1.0).abs() > ROUNDING {
                let problem = format!("probabilities including \"delivered\" must sum to 1, found {total}");
                return Err(D::Error::custom(problem));
            }
        } else if sum > 1.0 + ROUNDING {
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

            fn visit_map<A: serde::de::MapAccess<'de>>(self, map: A) -> Result<Lateness, A::Error> {
                let fields = DelayFields::deserialize(serde::de::value::MapAccessDeserializer::new(map))?;
                let (from, to) = fields.checked().map_err(serde::de::Error::custom)?;
                Ok(Lateness::Tail { from, to })
            }

            fn visit_seq<A: serde::de::SeqAccess<'de>>(self, seq: A) -> Result<Lateness, A::Error> {
                let list = Vec::<WeightedDelay>::deserialize(serde::de::value::SeqAccessDeserializer::new(seq))?;
                let sum: f64 = list.iter().map(|listed| listed.probability.0).sum();
                if (sum - 1.0).abs() > ROUNDING {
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
        let defaults = Self::new(file.calls.0.into_iter().chain(file.lookups.0));
        Self {
            lateness: file.lateness.unwrap_or(defaults.lateness),
            copies_apart: file.copies_apart.unwrap_or(defaults.copies_apart),
            ..defaults
        }
    }
}
