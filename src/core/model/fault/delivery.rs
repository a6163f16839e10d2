//! What can become of a message, and what the service can do with it.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use crate::model::number::WholeNumber;
use crate::model::time::Span;

/// How often a request arrives that arrives more than once.
pub type Copies = WholeNumber<2, 100>;

/// What becomes of a request on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum RequestDelivery {
    /// What can become of any message.
    Once(MessageDelivery),
    /// It arrives after the latency, and its copies behind it, each so far apart.
    Copied {
        /// How often it arrives in all.
        copies: Copies,
        apart: Span,
    },
    /// A queue delivers it again, each time that its lease (its visibility timeout) runs out and no answer to it has
    /// come back by then. A lease counts from an arrival; the message then takes the latency again.
    Leased {
        lease: Span,
        /// How often it delivers it at most.
        deliveries: Copies,
    },
    /// Nobody takes the connection: it never arrives, and the client learns after twice the latency that the call broke.
    /// It does not go by why.
    #[serde(serialize_with = "refuse")]
    Refused,
}

fn refuse<S: Serializer>(serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str("refuse")
}

/// What becomes of a message on the wire.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub enum MessageDelivery {
    /// It arrives after the one-way latency.
    #[default]
    #[serde(rename = "deliver")]
    Delivered,
    #[serde(rename = "lose")]
    Lost,
    /// It arrives so long after it was sent, instead of after the latency.
    #[serde(rename = "delay")]
    Delayed(Span),
    /// It arrives late, by a log-uniform draw between two spans: a heavy tail.
    #[serde(rename = "delay")]
    Drawn { from: Span, to: Span },
    /// The connection breaks: it never arrives, and the client learns, after the latency, that the call broke, and not
    /// whether it took effect. A lookup, or what it found, is a failed lookup then.
    #[serde(rename = "reset")]
    Reset,
}

impl Default for RequestDelivery {
    fn default() -> Self {
        Self::Once(MessageDelivery::Delivered)
    }
}

/// What the service does with a request, and what the client sees of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum ServiceOutcome {
    /// It does what it promises.
    #[default]
    Works,
    /// It fails before the commit, and says so with a server error (HTTP 500).
    ErrorBefore,
    /// It fails after the commit, and says so with a server error (HTTP 500).
    ErrorAfter,
    /// It refuses for now (HTTP 503), before anything is done.
    Unavailable,
    /// It refuses for now (HTTP 429), before anything is done, and says when to come again.
    RateLimited {
        /// How long to wait, in whole seconds up to 18 h (RFC 9110, `Retry-After`); a part of one is rounded up.
        #[serde(deserialize_with = "retry_after")]
        #[cfg_attr(feature = "schema", schemars(schema_with = "retry_after_schema"))]
        retry_after: Span,
    },
    /// It crashes at the commit, between key and effect where the two are apart. The client sees nothing.
    Crash,
}

/// What the service does with a lookup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum LookupOutcome {
    /// It reads as it promises.
    #[default]
    Works,
    /// It fails, and says so.
    Error,
    /// It reads what was there so long ago, whatever it promises.
    Lag(Span),
}

impl RequestDelivery {
    pub(super) fn words(self, what: &str) -> Option<String> {
        match self {
            Self::Once(one) => one.words(what),
            Self::Copied { copies, apart } => {
                let times = match copies.get() {
                    2 => "twice".to_owned(),
                    n => format!("{n} times"),
                };
                Some(format!("the {what} arrives {times}, {} apart", apart.human()))
            }
            Self::Leased { lease, deliveries } => Some(format!(
                "a queue redelivers the {what} every {} until it is acknowledged, {deliveries} times at most",
                lease.human()
            )),
            Self::Refused => Some(format!("the connection for the {what} is refused")),
        }
    }
}

impl MessageDelivery {
    /// What strikes a message of that name, in words; none where nothing does.
    pub(super) fn words(self, what: &str) -> Option<String> {
        match self {
            Self::Delivered => None,
            Self::Lost => Some(format!("the {what} is lost")),
            Self::Delayed(by) => Some(format!("the {what} takes {} to arrive", by.human())),
            Self::Drawn { from, to } => {
                Some(format!("the {what} takes from {} to {} to arrive", from.human(), to.human()))
            }
            Self::Reset => Some(format!("the connection is reset during the {what}")),
        }
    }
}

fn retry_after<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Span, D::Error> {
    let span = Span::deserialize(deserializer)?;
    let max = ServiceOutcome::RETRY_AFTER_MAX;
    if span > max { Err(de::Error::custom(format_args!("found {span}, allowed: at most {max}"))) } else { Ok(span) }
}

#[cfg(feature = "schema")]
fn retry_after_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
    Span::schema_of(0, ServiceOutcome::RETRY_AFTER_MAX)
}

impl ServiceOutcome {
    pub const RETRY_AFTER_MAX: Span = Span::hours(18);

    pub(super) fn words(self) -> Option<String> {
        Some(match self {
            Self::Works => return None,
            Self::ErrorBefore => "the service fails before the commit".to_owned(),
            Self::ErrorAfter => "the service fails after the commit".to_owned(),
            Self::Unavailable => "the service is unavailable".to_owned(),
            Self::RateLimited { retry_after: Span::ZERO } => "the request is rate-limited".to_owned(),
            Self::RateLimited { retry_after } => {
                format!("the request is rate-limited for {}", retry_after.human())
            }
            Self::Crash => "the service crashes at the commit".to_owned(),
        })
    }
}

impl LookupOutcome {
    pub(super) fn words(self) -> Option<String> {
        match self {
            Self::Works => None,
            Self::Error => Some("the read fails".to_owned()),
            Self::Lag(by) => Some(format!("the read is {} behind", by.human())),
        }
    }
}
