//! The clock position (`at`) of a lesson's page, and how it resolves to a time in a run. For example,
//! `{"event": "committed", "nth": 2}` is the time of the second charge.

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::json;

use crate::model::by_name::schema;
use crate::model::number::WholeNumber;
use crate::model::{Time, json};
use crate::sim::EVENTS_MAX;
use crate::trace::event::any_event;
use crate::trace::steps::{self, StepKind};
use crate::trace::{Delivery, Event, EventKind, Message, Payload, Trace};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Moment {
    #[default]
    Start,
    End,
    Time(Time),
    Event(NthEvent),
}

impl Moment {
    /// The time in `trace`. Fails if the run ends earlier or has no such event.
    pub(super) fn time_in(self, trace: &Trace) -> Result<Time, String> {
        match self {
            Self::Start => Ok(Time::ZERO),
            Self::End => Ok(trace.end()),
            Self::Time(at) if at <= trace.end() => Ok(at),
            Self::Time(at) => {
                Err(format!("found {at}, allowed: from {} to {}, where the run ends", Time::ZERO, trace.end()))
            }
            Self::Event(event) => event.find(trace).map(|occurrence| occurrence.at),
        }
    }

    pub(super) const fn first(event: LessonEvent) -> Self {
        Self::Event(NthEvent { event, nth: default_nth() })
    }
}

impl<'de> Deserialize<'de> for Moment {
    /// `start`, `end`, a time, or `{"event": .., "nth": ..}`.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        const OTHER_FORMS: &str =
            r#"a time such as 37s or 00:37, or an event such as {"event": "committed", "nth": 2}"#;
        let parse_word = |word: &str| match word {
            "start" => Some(Self::Start),
            "end" => Some(Self::End),
            time => time.parse().ok().map(Self::Time),
        };
        json::preset_or::<D, Self, NthEvent>(deserializer, &["start", "end"], OTHER_FORMS, parse_word)
    }
}

schema!(Moment, |generator| {
    let offset = generator.subschema_for::<crate::model::SimDuration>();
    // An editor reports only the first alternative that a value fails, so its message covers them all.
    let message = "Expected start, end, a time such as 37s or 00:37, or an event.";
    let pattern = r"^[0-9]+(:[0-9]+){1,2}(\.[0-9]{3})?$";
    let clock = json!({ "type": "string", "pattern": pattern, "patternErrorMessage": message });
    let event = generator.subschema_for::<NthEvent>();
    schemars::json_schema!({ "anyOf": [clock, { "enum": ["start", "end"] }, offset, event] })
});

/// Which occurrence of an event, counted from 1.
type Nth = WholeNumber<1, EVENTS_MAX>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct NthEvent {
    /// The kind of event. `lesson check` lists those of the run if this one never happens.
    event: LessonEvent,
    /// Which event of that kind, counted from 1.
    #[serde(default = "default_nth")]
    nth: Nth,
}

const fn default_nth() -> Nth {
    Nth::new(1)
}

impl NthEvent {
    pub(super) fn find(self, trace: &Trace) -> Result<Occurrence, String> {
        let mut matching = occurrences(trace).filter(|occurrence| occurrence.kind == self.event);
        matching.nth(self.nth.get() as usize - 1).ok_or_else(|| no_such_event(trace, self.event, self.nth))
    }
}

impl From<NthEvent> for Moment {
    fn from(event: NthEvent) -> Self {
        Self::Event(event)
    }
}

/// An event as lesson files name it, such as `attempt-started`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(super) enum LessonEvent {
    /// The agent starts an attempt.
    AttemptStarted,
    /// A request leaves the agent.
    RequestSent,
    /// The network makes an extra copy of a request.
    RequestCopied,
    /// A request, or a copy of one, reaches the service.
    RequestArrived,
    /// The service makes an effect.
    Committed,
    /// The service recognizes a key and replays the stored response.
    Replayed,
    /// The service refuses a request.
    Refused,
    /// A response leaves the service.
    AnswerSent,
    /// A response reaches the agent while it is waiting.
    AnswerArrived,
    /// A message is sent that will never arrive.
    MessageLost,
    /// A response reaches the agent after it has stopped waiting.
    AnswerToNobody,
    /// The agent stops waiting for a response.
    TimedOut,
    /// The agent starts to wait before its next step.
    Paused,
    /// A lookup leaves the agent.
    LookupSent,
    /// The service reads the ledger for a lookup.
    LedgerRead,
    /// The agent learns what was in the ledger.
    LookupAnswered,
    /// The agent stops waiting for the result of a lookup.
    LookupTimedOut,
    /// The agent reports its outcome.
    Reported,
    /// The run ends.
    Ended,
    /// The harness answers a call from its memory, and sends nothing.
    CallSkipped,
    /// A person who has read the ledger resolves an unknown outcome.
    PersonDecides,
}

impl LessonEvent {
    /// All names by which a lesson can refer to an event. A lost message counts as both sent and lost.
    fn all_names_for(trace: &Trace, event: &Event) -> impl Iterator<Item = Self> {
        let lost = match event.what {
            EventKind::Sent(Message { delivery: Delivery::Lost, .. }) => Some(Self::MessageLost),
            _ => None,
        };
        Self::main_name_for(trace, event).into_iter().chain(lost)
    }

    /// `None` for an event that lesson files have no name for.
    fn main_name_for(trace: &Trace, event: &Event) -> Option<Self> {
        match event.what {
            EventKind::Sent(message) => match message.payload {
                Payload::Request { copy_of: None, .. } => Some(Self::RequestSent),
                Payload::Request { copy_of: Some(_), .. } => Some(Self::RequestCopied),
                Payload::Response { .. } => Some(Self::AnswerSent),
                Payload::Lookup { .. } => Some(Self::LookupSent),
                Payload::LookupResult { .. } | Payload::LookupFailed { .. } | Payload::Notice { .. } => None,
            },
            EventKind::Arrived(id) => match trace.message(id).payload {
                Payload::Request { .. } => Some(Self::RequestArrived),
                Payload::Response { .. } => Some(Self::AnswerArrived),
                Payload::LookupResult { .. } | Payload::LookupFailed { .. } => Some(Self::LookupAnswered),
                Payload::Lookup { .. } | Payload::Notice { .. } => None,
            },
            EventKind::ArrivedToNobody(_) => Some(Self::AnswerToNobody),
            EventKind::Read { .. } => Some(Self::LedgerRead),
            EventKind::AttemptStarted { .. } => Some(Self::AttemptStarted),
            EventKind::Committed { .. } => Some(Self::Committed),
            EventKind::Replayed { .. } => Some(Self::Replayed),
            EventKind::Refused { .. } => Some(Self::Refused),
            EventKind::TimedOut { .. } => Some(Self::TimedOut),
            EventKind::LookupTimedOut { .. } => Some(Self::LookupTimedOut),
            EventKind::Paused { .. } => Some(Self::Paused),
            EventKind::Reported(_) => Some(Self::Reported),
            EventKind::FoundInCache => Some(Self::CallSkipped),
            EventKind::Ended { .. } => Some(Self::Ended),
            any_event!(
                ChargeExisted
                    | Began
                    | Held
                    | Failed
                    | ServiceCrashed
                    | DroppedInOutage
                    | ReadFailed
                    | LookupImpossible
            )
            | any_event!(Resending | HarnessCrashed | HarnessResumed) => None,
        }
    }
}

/// Something in a run that a lesson can name.
pub(super) struct Occurrence {
    kind: LessonEvent,
    pub(super) at: Time,
    /// How many of the trace's events precede it.
    pub(super) events_before: usize,
}

/// All occurrences in a run. Those of one kind are in time order, but the whole list is not.
fn occurrences(trace: &Trace) -> impl Iterator<Item = Occurrence> {
    let events = trace.events().iter().enumerate().flat_map(|(events_before, event)| {
        LessonEvent::all_names_for(trace, event).map(move |kind| Occurrence { kind, at: event.at, events_before })
    });

    // A person's decision is not among the events. The trace keeps it in a separate list of steps.
    let decisions = steps::all(trace).iter().filter(|step| matches!(step.kind, StepKind::PersonDecides { .. }));
    events.chain(decisions.map(|step| Occurrence {
        kind: LessonEvent::PersonDecides,
        at: step.at,
        events_before: step.events_before as usize,
    }))
}

/// The error message for an event that happens fewer than `nth` times.
fn no_such_event(trace: &Trace, kind: LessonEvent, nth: Nth) -> String {
    let name = json!(kind);
    let count = occurrences(trace).filter(|occurrence| occurrence.kind == kind).count();
    if count > 0 {
        return format!("found {name} number {nth}, allowed: 1 to {count}, as often as it happens in the run");
    }

    let mut kinds_in_run = Vec::new();
    for occurrence in occurrences(trace) {
        if !kinds_in_run.contains(&occurrence.kind) {
            kinds_in_run.push(occurrence.kind);
        }
    }
    let unquoted_names: Vec<String> = kinds_in_run.iter().map(|kind| json::unquoted_text(&json!(kind))).collect();
    format!("found {name}, which never happens in the run, allowed: {}", unquoted_names.join(", "))
}
