//! Parses what a fault plan tells the network to do with one message. A file writes that as a keyword or as an object.
//!
//! | Accepted for | Keywords | Objects |
//! |---|---|---|
//! | Any message | `"deliver"`, `"lose"`, `"reset"` | `{"delay": "90s"}`, `{"delay": {"from": "40s", "to": "2h"}}` |
//! | Only a call's request | `"refuse"` | `{"copies": 2, "apart": "1s"}`, `{"lease": "30s", "deliveries": 3}` |
//!
//! `deliveries` limits how often a request with a [lease](crate::model#terms) is delivered.

use std::fmt;

use serde::{Deserialize, Deserializer};

use super::delivery::{Copies, MessageDelivery, RequestDelivery};
#[cfg(feature = "schema")]
use crate::model::by_name::with_description;
use crate::model::by_name::{present, schema};
use crate::model::json;
use crate::model::time::SimDuration;

/// The union of the fields of all object forms. Each may be absent, but not `null`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct RequestFields {
    #[serde(default, deserialize_with = "present")]
    delay: Option<Delay>,
    #[serde(default, deserialize_with = "present")]
    copies: Option<Copies>,
    #[serde(default, deserialize_with = "present")]
    apart: Option<SimDuration>,
    #[serde(default, deserialize_with = "nonzero_duration")]
    lease: Option<SimDuration>,
    #[serde(default, deserialize_with = "present")]
    deliveries: Option<Copies>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct MessageFields {
    delay: Delay,
}

fn nonzero_duration<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<SimDuration>, D::Error> {
    SimDuration::deserialize_nonzero(deserializer).map(Some)
}

/// A fixed or random delay.
#[derive(Clone, Copy)]
struct Delay(MessageDelivery);

/// The bounds of a random delay, as written in a file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DelayFields {
    from: SimDuration,
    to: SimDuration,
}

const REQUEST_FORMS: &str = r#"{"delay": "90s"}, {"delay": {"from": "40s", "to": "2h"}}, {"copies": 2, "apart": "1s"} or {"lease": "30s", "deliveries": 3}"#;
const REQUEST_WORDS: [&str; 4] = ["deliver", "lose", "reset", "refuse"];
const MESSAGE_WORDS: [&str; 3] = ["deliver", "lose", "reset"];
const MESSAGE_FORM: &str = r#"{"delay": "40s"} or {"delay": {"from": "40s", "to": "2h"}}"#;

/// An object that is valid JSON, but not a delivery.
#[derive(Debug)]
enum DeliveryError {
    InvalidRange {
        from: SimDuration,
        to: SimDuration,
    },
    /// The names of the fields that were present.
    UnknownForm(Vec<&'static str>),
}

impl fmt::Display for DeliveryError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InvalidRange { from, to } => {
                write!(f, "found from {from} to {to}, allowed: at least 1ms, and not longer than \"to\"")
            }
            Self::UnknownForm(fields) if fields.is_empty() => write!(f, "found no fields, allowed: {REQUEST_FORMS}"),
            Self::UnknownForm(fields) => write!(f, "found {}, allowed: {REQUEST_FORMS}", fields.join(" and ")),
        }
    }
}

impl DelayFields {
    /// Returns `(from, to)`. Fails unless `0 < from <= to`.
    pub fn checked(self) -> Result<(SimDuration, SimDuration), String> {
        self.range().map_err(|error| error.to_string())
    }

    fn range(self) -> Result<(SimDuration, SimDuration), DeliveryError> {
        let Self { from, to } = self;
        if from == SimDuration::ZERO || from > to {
            return Err(DeliveryError::InvalidRange { from, to });
        }
        Ok((from, to))
    }
}

impl TryFrom<DelayFields> for Delay {
    type Error = DeliveryError;

    fn try_from(fields: DelayFields) -> Result<Self, DeliveryError> {
        fields.range().map(|(from, to)| Self(MessageDelivery::Drawn { from, to }))
    }
}

impl<'de> Deserialize<'de> for Delay {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let allowed = format!(r#"{}, or {{"from": "40s", "to": "2h"}}"#, SimDuration::FORM);
        let fixed = |text: &str| text.parse().map(|by| Self(MessageDelivery::Delayed(by)));
        json::text_or::<D, Self, DelayFields>(deserializer, &allowed, fixed)
    }
}

impl TryFrom<RequestFields> for RequestDelivery {
    type Error = DeliveryError;

    fn try_from(fields: RequestFields) -> Result<Self, DeliveryError> {
        let RequestFields { delay, copies, apart, lease, deliveries } = fields;
        match (delay, copies, apart, lease, deliveries) {
            (Some(Delay(delay)), None, None, None, None) => Ok(Self::Once(delay)),
            (None, Some(copies), Some(apart), None, None) => Ok(Self::Copied { copies, apart }),
            (None, None, None, Some(lease), Some(deliveries)) => Ok(Self::Leased { lease, deliveries }),
            _ => {
                let given_fields = [
                    delay.map(|_| "delay"),
                    copies.map(|_| "copies"),
                    apart.map(|_| "apart"),
                    lease.map(|_| "lease"),
                    deliveries.map(|_| "deliveries"),
                ];
                Err(DeliveryError::UnknownForm(given_fields.into_iter().flatten().collect()))
            }
        }
    }
}

impl From<MessageFields> for MessageDelivery {
    fn from(fields: MessageFields) -> Self {
        let Delay(delivery) = fields.delay;
        delivery
    }
}

impl MessageDelivery {
    fn from_keyword(word: &str) -> Option<Self> {
        match word {
            "deliver" => Some(Self::Delivered),
            "lose" => Some(Self::Lost),
            "reset" => Some(Self::Reset),
            _ => None,
        }
    }
}

impl<'de> Deserialize<'de> for RequestDelivery {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let from_keyword = |word: &str| match word {
            "refuse" => Some(Self::Refused),
            word => MessageDelivery::from_keyword(word).map(Self::Once),
        };
        json::preset_or::<D, Self, RequestFields>(deserializer, &REQUEST_WORDS, REQUEST_FORMS, from_keyword)
    }
}

impl<'de> Deserialize<'de> for MessageDelivery {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        json::preset_or::<D, Self, MessageFields>(deserializer, &MESSAGE_WORDS, MESSAGE_FORM, Self::from_keyword)
    }
}

#[cfg(feature = "schema")]
fn delay_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
    let duration = generator.subschema_for::<SimDuration>();
    let drawn = schemars::json_schema!({
        "type": "object", "additionalProperties": false, "required": ["from", "to"],
        "properties": {
            "from": with_description(SimDuration::schema_nonzero(generator), "The shortest delay; at least 1 ms."),
            "to": with_description(SimDuration::schema_nonzero(generator), "The longest delay."),
        },
    });
    let meaning = "The time until it arrives. A range gives a random delay: log-uniform, from the scenario's seed.";
    schemars::json_schema!({
        "type": "object", "additionalProperties": false, "required": ["delay"],
        "properties": { "delay": { "description": meaning, "anyOf": [duration, drawn] } },
    })
}

schema!(RequestDelivery, |generator| {
    let delay = delay_schema(generator);
    let duration = generator.subschema_for::<SimDuration>();
    let copied = schemars::json_schema!({
        "type": "object", "additionalProperties": false, "required": ["copies", "apart"],
        "properties": {
            "copies": with_description(generator.subschema_for::<Copies>(), "The number of deliveries, including the first."),
            "apart": with_description(duration, "The interval between deliveries."),
        },
    });
    let lease = "The request is redelivered whenever this time passes after its arrival without a response.";
    let leased = schemars::json_schema!({
        "type": "object", "additionalProperties": false, "required": ["lease", "deliveries"],
        "properties": {
            "lease": with_description(SimDuration::schema_nonzero(generator), lease),
            "deliveries": with_description(generator.subschema_for::<Copies>(), "The maximum number of deliveries."),
        },
    });
    schemars::json_schema!({ "anyOf": [{ "enum": REQUEST_WORDS }, delay, copied, leased] })
});

#[cfg(feature = "schema")]
impl schemars::JsonSchema for MessageDelivery {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "ResponseDelivery".into()
    }

    fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
        let delay = delay_schema(generator);
        schemars::json_schema!({ "anyOf": [{ "enum": MESSAGE_WORDS }, delay] })
    }
}
