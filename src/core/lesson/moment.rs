//! Where the clock of a beat stands, and the instant that this is in a run.

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::json;

use crate::model::json::plain;
use crate::model::number::WholeNumber;
use crate::model::{Time, json};
use crate::sim::EVENTS_MAX;
use crate::trace::event::any_event;
use crate::trace::{Delivery, Event, Message, Payload, Trace, What};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum When {
    #[default]
    Start,
    End,
    Time(Time),
    Event {
        kind: EventKind,
        nth: Nth,
    },
}

/// The how-manieth event of a kind, counted from 1.
type Nth = WholeNumber<1, EVENTS_MAX>;

/// A kind of event, for the file of a lesson; written as `attempt-started`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum EventKind {
    AttemptStarted,
    RequestSent,
    /// The network makes an extra copy of a request.
    RequestCopied,
    /// A request, or a copy of one, reaches the service.
    RequestArrived,
    Committed,
    /// The service recognises a key and answers with the charge that it made before.
    Replayed,
    Refused,
    AnswerSent,
    /// The answer to a request reaches the agent, which waits for it.
    AnswerArrived,
    /// A message leaves that will never arrive.
    MessageLost,
    /// An answer reaches the agent, which no longer waits for it.
    AnswerToNobody,
    TimedOut,
    Paused,
    LookupSent,
    LedgerRead,
    /// The agent learns what was in the ledger.
    LookupAnswered,
    LookupTimedOut,
    Reported,
    Ended,
}

impl EventKind {
    /// What an event is. A message that is lost is two things at once: sent, and lost.
    fn each(trace: &Trace, event: &Event) -> impl Iterator<Item = Self> {
        let is_lost = matches!(event.what, What::Sent(Message { delivery: Delivery::Lost, .. }));
        Self::of(trace, event).into_iter().chain(is_lost.then_some(Self::MessageLost))
    }

    /// The kind of an event; none where a lookup, or what it found, does no more than move.
    fn of(trace: &Trace, event: &Event) -> Option<Self> {
        match event.what {
            What::Sent(message) => match message.payload {
                Payload::Request { copy_of: None, .. } => Some(Self::RequestSent),
                Payload::Request { copy_of: Some(_), .. } => Some(Self::RequestCopied),
                Payload::Response { .. } => Some(Self::AnswerSent),
                Payload::Lookup { .. } => Some(Self::LookupSent),
                Payload::Finding { .. } | Payload::LookupFailed { .. } | Payload::Notice { .. } => None,
            },
            What::Arrived(id) => match trace.message(id).payload {
                Payload::Request { .. } => Some(Self::RequestArrived),
                Payload::Response { .. } => Some(Self::AnswerArrived),
                Payload::Finding { .. } | Payload::LookupFailed { .. } => Some(Self::LookupAnswered),
                Payload::Lookup { .. } | Payload::Notice { .. } => None,
            },
            What::ArrivedToNobody(_) => Some(Self::AnswerToNobody),
            What::Read { .. } => Some(Self::LedgerRead),
            What::AttemptStarted { .. } => Some(Self::AttemptStarted),
            What::Committed { .. } => Some(Self::Committed),
            What::Replayed { .. } => Some(Self::Replayed),
            What::Refused { .. } => Some(Self::Refused),
            What::TimedOut { .. } => Some(Self::TimedOut),
            What::LookupTimedOut { .. } => Some(Self::LookupTimedOut),
            What::Paused { .. } => Some(Self::Paused),
            What::Reported(_) => Some(Self::Reported),
            What::Ended { .. } => Some(Self::Ended),
            any_event!(Stood | Began | Held | Failed | ServiceCrashed | Unheard | ReadFailed | NothingToRead)
            | any_event!(Remembered | Resending | HarnessCrashed | HarnessResumed) => None,
        }
    }
}

impl When {
    /// The instant that this is in a run, unless that ends before, or no such event happens in it.
    pub(super) fn instant(self, trace: &Trace) -> Result<Time, String> {
        match self {
            Self::Start => Ok(Time::ZERO),
            Self::End => Ok(trace.end()),
            Self::Time(at) if at <= trace.end() => Ok(at),
            Self::Time(at) => {
                Err(format!("found {at}, allowed: from {} to {}, where the run ends", Time::ZERO, trace.end()))
            }
            Self::Event { kind, nth } => {
                let mut events =
                    trace.events().iter().filter(|event| EventKind::each(trace, event).any(|is| is == kind));
                let event = events.nth(nth.get() as usize - 1);
                event.map(|event| event.at).ok_or_else(|| no_such_event(trace, kind, nth))
            }
        }
    }
}

fn no_such_event(trace: &Trace, kind: EventKind, nth: Nth) -> String {
    let all: Vec<EventKind> = trace.events().iter().flat_map(|event| EventKind::each(trace, event)).collect();
    let name = json!(kind);
    if let there @ 1.. = all.iter().filter(|there| **there == kind).count() {
        return format!("found {name} number {nth}, allowed: 1 to {there}, as often as it happens in the run");
    }
    let first = all.iter().enumerate().filter(|(n, kind)| !all[..*n].contains(kind));
    let happen: Vec<String> = first.map(|(_, kind)| plain(&json!(kind))).collect();
    format!("found {name}, which never happens in the run, allowed: {}", happen.join(", "))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct EventForm {
    event: EventKind,
    #[serde(default = "first")]
    nth: Nth,
}

const fn first() -> Nth {
    Nth::new(1)
}

impl From<EventForm> for When {
    fn from(form: EventForm) -> Self {
        Self::Event { kind: form.event, nth: form.nth }
    }
}

impl<'de> Deserialize<'de> for When {
    /// `start`, `end`, a time, or `{"event": .., "nth": ..}`.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        const OTHERWISE: &str = r#"a time such as 37s or 00:37, or an event such as {"event": "committed", "nth": 2}"#;
        let word = |word: &str| match word {
            "start" => Some(Self::Start),
            "end" => Some(Self::End),
            time => time.parse().ok().map(Self::Time),
        };
        json::preset_or::<D, Self, EventForm>(deserializer, &["start", "end"], OTHERWISE, word)
    }
}
