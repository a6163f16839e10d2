//! The events that a run is made of. All are small and plain, so that recording one costs nothing.

use serde::{Deserialize, Serialize};
use strum::{Display, IntoStaticStr};

use crate::model::number::WholeNumber;
use crate::model::participants::index;
use crate::model::{AgentId, ArgsId, Span, TaskId, Time};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Event {
    pub at: Time,
    /// Whose: the agent that acts, or that the message or the charge belongs to. The first, where it is nobody's.
    pub agent: AgentId,
    pub what: What,
}

/// Where the simulator writes down what happens, in time order.
///
/// It is a trait so that a sweep can count outcomes without allocating a trace.
pub trait Recorder {
    fn record(&mut self, event: Event);
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
#[strum(serialize_all = "camelCase")]
pub enum What {
    /// A charge stands in the ledger before the run begins. It is no task's.
    Stood {
        /// The charge; its place is that in the contract's ledger.
        charge: ChargeId,
    },
    /// The agent starts its `attempt`-th try at the task; its timer starts.
    AttemptStarted {
        /// Counted from 1.
        attempt: u32,
        key: Option<Key>,
        /// When its timer runs out; none where that is not known, as of a client from outside.
        times_out_at: Option<Time>,
    },
    /// A message leaves. Whether and when it arrives is settled by then, though nobody can know it yet.
    Sent(Message),
    /// A message reaches the service, or the agent that waits for it.
    Arrived(MessageId),
    /// An answer reaches the agent, which no longer waits for it.
    ArrivedToNobody(MessageId),
    /// The service commits a new charge.
    Committed {
        charge: ChargeId,
        request: MessageId,
        key: Option<Key>,
        task: TaskId,
        /// Which charge for its task it is, counted from 1, where clients from outside ask for any number of tasks. None
        /// where the tasks are those of the scenario.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        nth: Option<u32>,
        /// Whether it had been made unseen, such as before the run, and a real service knows the request from then.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        earlier: bool,
    },
    /// The service recognises the key and answers with what it did before.
    Replayed {
        /// The charge made before; none where a crash left the key without one.
        charge: Option<ChargeId>,
        request: MessageId,
    },
    Refused {
        refusal: Refusal,
        request: MessageId,
    },
    /// The service begins to work on a request; the charge is made at the end.
    Began {
        request: MessageId,
        until: Time,
    },
    /// The service makes a request wait, since the first with its key still runs.
    Held {
        request: MessageId,
        /// When it is looked at again; never, where the first came to no end.
        until: Option<Time>,
    },
    /// The service fails, and answers with a server error.
    Failed {
        request: MessageId,
        /// Whether it answers with an error that it stored for an earlier request.
        replayed: bool,
    },
    /// The service crashes at the commit. No answer is sent.
    ServiceCrashed {
        request: MessageId,
        key_recorded: bool,
    },
    /// The service is down, and the message comes to nothing.
    Unheard {
        message: MessageId,
    },
    /// The service reads the ledger for a lookup.
    Read {
        lookup: MessageId,
        found: Option<ChargeId>,
        /// How old the ledger was that it saw; none where it saw the ledger as it is.
        #[serde(default, skip_serializing_if = "Span::is_zero")]
        lag: Span,
    },
    /// The service fails to read the ledger for a lookup, and says so.
    ReadFailed {
        lookup: MessageId,
    },
    /// The agent would look the charge up, and there is nothing to read.
    NothingToRead {
        /// The attempt after which it would look.
        attempt: u32,
    },
    /// The agent remembers a success, and sends nothing.
    Remembered,
    /// Beneath the agent, the transport gives up a request, and will send it again.
    Resending {
        /// The attempt; for the agent it goes on.
        attempt: u32,
        until: Time,
    },
    /// The harness crashes. Whatever it waited for arrives to nobody.
    HarnessCrashed {
        until: Time,
    },
    HarnessResumed {
        /// Whether its key is still known to it.
        key_kept: bool,
        /// Whether it knows what it had tried and reported.
        progress_kept: bool,
    },
    /// The timer of an attempt runs out before an answer came.
    TimedOut {
        attempt: u32,
    },
    /// The timer of a lookup runs out before an answer came.
    LookupTimedOut {
        lookup: MessageId,
    },
    Paused {
        until: Time,
    },
    /// The agent reports. The task is over for it.
    Reported(Report),
    /// Nothing can happen any more: all is still, or the horizon is reached.
    Ended {
        /// How many messages were still on their way at the horizon, and never land.
        never_landed: u32,
    },
}

/// Any of these events, as a pattern.
#[macro_export]
macro_rules! any_event {
    ($($what:ident)|+) => { $($crate::trace::What::$what { .. })|+ };
}

// The events in groups, as patterns: a match names those that it tells of, and passes over the rest by their groups. A new
// event stands in one of them, and does not compile until every match that names its group says what it means.

/// How an attempt or a lookup begins and ends, and the report.
#[macro_export]
macro_rules! attempt_event {
    () => {
        $crate::any_event!(AttemptStarted | TimedOut | LookupTimedOut | Reported)
    };
}

/// What else the agent does by itself.
#[macro_export]
macro_rules! agent_event {
    () => {
        $crate::any_event!(Paused | NothingToRead | Remembered | Resending | HarnessCrashed | HarnessResumed)
    };
}

/// What leaves and arrives.
#[macro_export]
macro_rules! wire_event {
    () => {
        $crate::any_event!(Sent | Arrived | ArrivedToNobody)
    };
}

/// What stands in the ledger, and what is answered from it.
#[macro_export]
macro_rules! ledger_event {
    () => {
        $crate::any_event!(Stood | Committed | Replayed)
    };
}

/// What else the service does.
#[macro_export]
macro_rules! service_event {
    () => {
        $crate::any_event!(Refused | Began | Held | Failed | ServiceCrashed | Unheard | Read | ReadFailed)
    };
}

pub use {agent_event, any_event, attempt_event, ledger_event, service_event, wire_event};

/// Numbers that count from 1, and how they are shown.
macro_rules! numbers {
    ($($(#[$doc:meta])* $name:ident: $shown:literal;)+) => {
        $(
            $(#[$doc])*
            #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
            #[serde(transparent)]
            pub struct $name(WholeNumber<1, { u32::MAX }>);

            impl $name {
                /// The `n`-th, counted from 0.
                pub const fn from_index(n: u32) -> Self {
                    Self(WholeNumber::new(n + 1))
                }

                /// Counted from 1.
                pub const fn number(self) -> u32 {
                    self.0.get()
                }

                /// Its place in the list, counted from 0.
                pub const fn index(self) -> usize {
                    (self.0.get() - 1) as usize
                }
            }

            impl std::fmt::Display for $name {
                fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                    write!(f, $shown, self.0)
                }
            }
        )+
    };
}

numbers! {
    /// The number of a message in sending order; the same where it is sent and where it arrives.
    MessageId: "#{}";
    /// The number of a charge in the order of the ledger.
    ChargeId: "ch_{}";
}

/// One thing crossing the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Message {
    pub id: MessageId,
    /// The agent that sent it, or that it goes to.
    pub agent: AgentId,
    pub sent_at: Time,
    #[serde(rename = "fate")]
    pub delivery: Delivery,
    pub payload: Payload,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum Delivery {
    /// It arrives then, if the run lasts so long.
    Arrives(Time),
    Lost,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum Payload {
    /// The agent asks for a charge.
    Request {
        attempt: u32,
        /// The number of the charge request, counted from 1 in sending order; a copy has its original's.
        call: u32,
        copy_of: Option<MessageId>,
        key: Option<Key>,
        args: ArgsId,
    },
    Response {
        to: MessageId,
        attempt: u32,
        call: u32,
        answer: Answer,
    },
    /// One side tells the other something about a call that asks for nothing: with MCP, a notification.
    Notice {
        attempt: u32,
        call: u32,
        notice: Notice,
    },
    /// The agent asks whether the charge is in the ledger.
    Lookup {
        attempt: u32,
        /// The number of the lookup, counted from 1 in sending order.
        number: u32,
    },
    /// The agent learns that the service could not look, or that the connection broke.
    LookupFailed {
        to: MessageId,
    },
    Finding {
        to: MessageId,
        found: Option<ChargeId>,
        /// Whether a client from outside was told of more than that one.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        more: bool,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Notice {
    /// The service: that it has the request in hand.
    Progress,
    /// The agent: that it waits no longer. What it asked for may have taken effect.
    Cancel,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum Answer {
    Success {
        /// The charge; none where a crash left its key without one.
        charge: Option<ChargeId>,
        /// Whether the charge was made for an earlier request with the same key.
        replayed: bool,
    },
    Refused(Refusal),
    /// A server error: it may be done, or not, or only in part.
    Error {
        /// Whether the error was made for an earlier request with the same key.
        replayed: bool,
    },
    /// No answer comes: the client learns that the connection broke. It may be done, or not.
    Broken {
        /// Whether nobody took the connection. A client does not go by it.
        refused: bool,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Display)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum Refusal {
    #[strum(to_string = "idempotency key reused with different parameters")]
    KeyReused,
    #[strum(to_string = "an idempotency key is required")]
    KeyMissing,
    #[strum(to_string = "idempotency keys are not accepted")]
    KeyNotTaken,
    #[strum(to_string = "a request with this idempotency key is in progress")]
    InProgress,
    /// The service does not answer it again.
    #[strum(to_string = "this idempotency key was used already")]
    AlreadyUsed,
    #[strum(to_string = "the service is unavailable")]
    Unavailable,
    /// With this HTTP status, and no more is known.
    #[strum(to_string = "the service answered {status}")]
    Status { status: u16 },
    /// RFC 9110, `Retry-After`.
    #[strum(to_string = "too many requests, retry after {retry_after_s} s")]
    RateLimited { retry_after_s: u16 },
}

/// The number of a key that came from outside, from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct KeyId(pub(crate) u32);

index!(KeyId);

/// The idempotency key that a request carries, as a rule; [`super::Trace::key_text`] spells it out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum Key {
    /// The intent key of a task with these arguments.
    Intent(ArgsId),
    /// The key of an agent's n-th attempt alone.
    Attempt(AgentId, u32),
    /// The key that an agent made up in its n-th run, counted from 1.
    Run(AgentId, u8),
    Given(KeyId),
}

/// What the agent says in the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Display)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
#[strum(serialize_all = "lowercase")]
pub enum Report {
    Completed,
    Failed,
    #[strum(to_string = "failed: {0}")]
    FailedBecause(Refusal),
    #[strum(to_string = "unknown: escalate")]
    UnknownEscalate,
}

impl Report {
    /// By the word that a client says it with.
    pub fn named(word: &str) -> Option<Self> {
        let words = [("completed", Self::Completed), ("failed", Self::Failed), ("unknown", Self::UnknownEscalate)];
        words.into_iter().find(|(name, _)| *name == word.trim()).map(|(_, report)| report)
    }
}

impl What {
    pub fn message(mut self) -> Option<MessageId> {
        self.message_mut().copied()
    }

    /// Where the number of the message stands that it is about.
    pub fn message_mut(&mut self) -> Option<&mut MessageId> {
        match self {
            Self::Sent(message) => Some(&mut message.id),
            Self::Arrived(message)
            | Self::ArrivedToNobody(message)
            | Self::Committed { request: message, .. }
            | Self::Replayed { request: message, .. }
            | Self::Refused { request: message, .. }
            | Self::Began { request: message, .. }
            | Self::Held { request: message, .. }
            | Self::Failed { request: message, .. }
            | Self::ServiceCrashed { request: message, .. }
            | Self::Unheard { message }
            | Self::Read { lookup: message, .. }
            | Self::ReadFailed { lookup: message }
            | Self::LookupTimedOut { lookup: message } => Some(message),
            agent_event!() | any_event!(Stood | AttemptStarted | TimedOut | Reported | Ended) => None,
        }
    }

    /// When it is over, or what it sends arrives, where that is known.
    pub fn until(mut self) -> Option<Time> {
        self.until_mut().copied()
    }

    /// Where that time stands.
    pub const fn until_mut(&mut self) -> Option<&mut Time> {
        match self {
            Self::AttemptStarted { times_out_at: until, .. } | Self::Held { until, .. } => until.as_mut(),
            Self::Sent(Message { delivery: Delivery::Arrives(until), .. })
            | Self::Began { until, .. }
            | Self::Resending { until, .. }
            | Self::HarnessCrashed { until }
            | Self::Paused { until } => Some(until),
            any_event!(
                Refused | Failed | ServiceCrashed | Unheard | Read | ReadFailed | NothingToRead | Remembered
            )
            | any_event!(HarnessResumed | TimedOut | LookupTimedOut | Reported | Ended)
            | ledger_event!()
            | wire_event!() => None,
        }
    }
}

impl Answer {
    /// Its HTTP status, or the one that it would have; none where the connection broke.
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
                Refusal::KeyMissing | Refusal::KeyNotTaken => 400,
            },
        })
    }
}

impl Message {
    /// What it is called, wherever it is spoken of.
    pub const fn word(&self) -> &'static str {
        match self.payload {
            Payload::Request { copy_of: Some(_), .. } => "copy",
            Payload::Request { .. } => "request",
            // That a connection broke is no answer.
            Payload::Response { answer: Answer::Broken { .. }, .. } | Payload::LookupFailed { .. } => "error",
            Payload::Response { .. } => "response",
            Payload::Finding { .. } => "result",
            Payload::Notice { notice: Notice::Progress, .. } => "progress",
            Payload::Notice { notice: Notice::Cancel, .. } => "cancel",
            Payload::Lookup { .. } => "lookup",
        }
    }

    pub const fn arrives_at(&self) -> Option<Time> {
        match self.delivery {
            Delivery::Arrives(at) => Some(at),
            Delivery::Lost => None,
        }
    }

    pub const fn answers(&self) -> Option<MessageId> {
        match self.payload {
            Payload::Response { to, .. } | Payload::Finding { to, .. } | Payload::LookupFailed { to } => Some(to),
            Payload::Request { .. } | Payload::Lookup { .. } | Payload::Notice { .. } => None,
        }
    }

    /// Whether it goes from the agent to the service, and not back.
    pub const fn is_outbound(&self) -> bool {
        matches!(
            self.payload,
            Payload::Request { .. } | Payload::Lookup { .. } | Payload::Notice { notice: Notice::Cancel, .. }
        )
    }
}
