//! The kinds of network and service fault.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use crate::model::number::WholeNumber;
use crate::model::time::SimDuration;

/// The total number of deliveries of a redelivered request.
pub type Copies = WholeNumber<2, 100>;

/// How the network delivers a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum RequestDelivery {
    /// At most once, like a response or a lookup.
    Once(MessageDelivery),
    /// After the normal latency, followed by copies at regular intervals.
    Copied {
        /// The total number of deliveries, including the original.
        copies: Copies,
        /// The interval between deliveries.
        apart: SimDuration,
    },
    /// At-least-once delivery: a queue redelivers the request whenever its lease expires without a response. Each
    /// redelivery takes the normal latency.
    Leased {
        /// The visibility timeout, counted from each arrival.
        lease: SimDuration,
        /// The maximum number of deliveries.
        deliveries: Copies,
    },
    /// The connection is refused. The request never arrives, and the client gets a connection error after one round
    /// trip. It handles that like a reset.
    #[serde(serialize_with = "serialize_refused")]
    Refused,
}

fn serialize_refused<S: Serializer>(serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str("refuse")
}

/// How the network delivers a message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub enum MessageDelivery {
    /// It arrives after the one-way latency.
    #[default]
    #[serde(rename = "deliver")]
    Delivered,
    /// It never arrives.
    #[serde(rename = "lose")]
    Lost,
    /// It arrives after this delay instead of the normal latency.
    #[serde(rename = "delay")]
    Delayed(SimDuration),
    /// It arrives after a random, log-uniform (heavy-tailed) delay.
    // Files call both kinds `delay`. The parser in `delivery_serde` tells them apart by their value.
    #[serde(rename = "delay")]
    Drawn {
        /// The shortest delay.
        from: SimDuration,
        /// The longest delay.
        to: SimDuration,
    },
    /// The connection is reset and the message never arrives. After the latency, the client gets an error that does not
    /// reveal whether the call took effect. If the message is a lookup, that lookup fails.
    #[serde(rename = "reset")]
    Reset,
}

impl Default for RequestDelivery {
    fn default() -> Self {
        Self::Once(MessageDelivery::Delivered)
    }
}

/// How the service handles a request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum ServiceOutcome {
    /// It follows its contract.
    #[default]
    Works,
    /// It returns HTTP 500 before the commit.
    ErrorBefore,
    /// It returns HTTP 500 after the commit.
    ErrorAfter,
    /// It returns HTTP 503 without processing the request.
    Unavailable,
    /// It returns HTTP 429 with `Retry-After`, without processing the request.
    RateLimited {
        /// The `Retry-After` delay (RFC 9110), up to 18 h. Rounded up to whole seconds.
        #[serde(deserialize_with = "retry_after")]
        #[cfg_attr(feature = "schema", schemars(schema_with = "retry_after_schema"))]
        retry_after: SimDuration,
    },
    /// It crashes at the commit and sends no response. If key and effect are stored separately, it crashes between
    /// them.
    Crash,
}

/// How the service handles a lookup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum LookupOutcome {
    /// It follows its contract.
    #[default]
    Works,
    /// It returns an error.
    Error,
    /// It returns data that is this old, regardless of its contract.
    Lag(SimDuration),
}

fn retry_after<'de, D: Deserializer<'de>>(deserializer: D) -> Result<SimDuration, D::Error> {
    let duration = SimDuration::deserialize(deserializer)?;
    let max = ServiceOutcome::RETRY_AFTER_MAX;
    if duration > max {
        Err(de::Error::custom(format_args!("found {duration}, allowed: at most {max}")))
    } else {
        Ok(duration)
    }
}

#[cfg(feature = "schema")]
fn retry_after_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
    SimDuration::schema_of(SimDuration::ZERO, ServiceOutcome::RETRY_AFTER_MAX)
}

impl ServiceOutcome {
    /// The longest `Retry-After`. Events store it as 16-bit seconds.
    pub const RETRY_AFTER_MAX: SimDuration = SimDuration::hours(18);
}
