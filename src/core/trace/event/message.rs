//! Messages and their contents.

use serde::{Deserialize, Serialize};
use strum::Display;

use super::{ChargeId, Key, MessageId};
use crate::model::{AgentId, ArgsId, Time};
use crate::trace::names;

/// A message on the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Message {
    /// Its id.
    pub id: MessageId,
    /// The agent that sent it, or that it goes to.
    pub agent: AgentId,
    /// When it was sent.
    pub sent_at: Time,
    /// Whether and when it arrives.
    #[serde(rename = "fate")]
    pub delivery: Delivery,
    /// Its contents.
    pub payload: Payload,
}

/// Whether and when a message arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum Delivery {
    /// It arrives at this time, unless the run ends first.
    Arrives(Time),
    /// It never arrives.
    Lost,
}

/// The contents of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum Payload {
    /// A request for a charge.
    Request {
        /// The attempt's number.
        attempt: u32,
        /// The call number, from 1 in sending order. A copy has the number of its original.
        call: u32,
        /// The original request, if this is a redelivery.
        copy_of: Option<MessageId>,
        /// Its idempotency key.
        key: Option<Key>,
        /// Its arguments.
        args: ArgsId,
    },
    /// A response or connection error.
    Response {
        /// The request it responds to.
        to: MessageId,
        /// The request's attempt number.
        attempt: u32,
        /// The request's call number.
        call: u32,
        /// The result.
        answer: Response,
    },
    /// A one-way notification about a call, as in MCP.
    Notice {
        /// The attempt's number.
        attempt: u32,
        /// The call's number.
        call: u32,
        /// The kind of notification.
        notice: Notice,
    },
    /// The agent asks whether the charge is in the ledger.
    Lookup {
        /// The attempt being verified, or 0 before the first.
        attempt: u32,
        /// The number of the lookup, counted from 1 in sending order.
        number: u32,
    },
    /// A lookup's server error or connection error.
    LookupFailed {
        /// The lookup.
        to: MessageId,
    },
    /// A lookup's result.
    #[serde(rename = "finding")]
    LookupResult {
        /// The lookup.
        to: MessageId,
        /// The first matching charge.
        found: Option<ChargeId>,
        /// Whether a real client was given further matches.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        more: bool,
    },
}

/// A one-way notification about a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Notice {
    /// From the service: the request is in progress.
    Progress,
    /// From the agent: it has stopped waiting. The request may still take effect.
    Cancel,
}

/// The result of a request, as the client sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum Response {
    /// The service reports success.
    Success {
        /// The charge. `None` if it was not observed, or a crash left the key without one.
        charge: Option<ChargeId>,
        /// Whether the charge was made for an earlier request with the same key.
        replayed: bool,
    },
    /// The service did not process this request.
    Refused(Refusal),
    /// A server error. The request may or may not have taken effect.
    Error {
        /// Whether this replays a stored error.
        replayed: bool,
    },
    /// A connection error. The request may or may not have taken effect.
    Broken {
        /// Whether the connection was refused rather than reset. Simulated clients treat both alike.
        refused: bool,
    },
}

/// Why the service refused a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Display)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum Refusal {
    /// The key was already used with different arguments (HTTP 422).
    #[strum(to_string = "idempotency key reused with different parameters")]
    KeyReused,
    /// The service requires a key (HTTP 400).
    #[strum(to_string = "an idempotency key is required")]
    KeyMissing,
    /// The service does not accept keys (HTTP 400).
    #[strum(to_string = "idempotency keys are not accepted")]
    #[serde(rename = "keyNotTaken")]
    KeysUnsupported,
    /// Another request with this key is in progress (HTTP 409).
    #[strum(to_string = "a request with this idempotency key is in progress")]
    InProgress,
    /// The key was already used, and the service does not replay responses (HTTP 409).
    #[strum(to_string = "this idempotency key was used already")]
    AlreadyUsed,
    /// HTTP 503.
    #[strum(to_string = "the service is unavailable")]
    Unavailable,
    /// A real service's refusal, of which only the status is known.
    #[strum(to_string = "the service answered {status}")]
    Status {
        /// The HTTP status code.
        status: u16,
    },
    /// HTTP 429.
    #[strum(to_string = "too many requests, retry after {retry_after_s} s")]
    RateLimited {
        /// The `Retry-After` delay in seconds (RFC 9110).
        retry_after_s: u16,
    },
}

impl Response {
    /// The equivalent HTTP status. `None` for a connection error.
    pub const fn status(self) -> Option<u16> {
        Some(match self {
            Self::Success { .. } => 200,
            Self::Error { .. } => 500,
            Self::Broken { .. } => return None,
            Self::Refused(refusal) => match refusal {
                Refusal::Status { status } => status,
                Refusal::Unavailable => 503,
                Refusal::RateLimited { .. } => 429,
                Refusal::InProgress | Refusal::AlreadyUsed => 409,
                Refusal::KeyReused => 422,
                Refusal::KeyMissing | Refusal::KeysUnsupported => 400,
            },
        })
    }
}

impl Message {
    /// A one-word name for the kind of message, such as `request`.
    pub const fn word(&self) -> &'static str {
        names::of_message_kind(self.payload).short
    }

    /// The arrival time, or `None` if it is lost.
    pub const fn arrives_at(&self) -> Option<Time> {
        match self.delivery {
            Delivery::Arrives(at) => Some(at),
            Delivery::Lost => None,
        }
    }

    /// The request or lookup that this message responds to.
    pub const fn answers(&self) -> Option<MessageId> {
        match self.payload {
            Payload::Response { to, .. } | Payload::LookupResult { to, .. } | Payload::LookupFailed { to } => Some(to),
            Payload::Request { .. } | Payload::Lookup { .. } | Payload::Notice { .. } => None,
        }
    }

    /// Whether it travels from the agent to the service.
    pub const fn is_outbound(&self) -> bool {
        matches!(
            self.payload,
            Payload::Request { .. } | Payload::Lookup { .. } | Payload::Notice { notice: Notice::Cancel, .. }
        )
    }
}
