//! Fills in the JSON of one event. Agents and messages are numbered from 1.
//!
//! Every event has `atMs`, `who`, `kind` and `text`. Its other fields depend on its kind, and are left out if null. For
//! example, sending the first request adds `"message": 1, "messageKind": "request", "attempt": 1`.

use retryscope_core::trace::event::{agent_event, service_event, wire_event};
use retryscope_core::trace::story::Actor;
use retryscope_core::trace::{Delivery, Event, EventKind, Message, MessageId, Notice, Payload, Trace};
use serde_json::{Value, json};

use super::{EventJson, key_text, merge_non_null};
use crate::report::gateway::narration;

impl EventJson {
    pub(super) fn of(trace: &Trace, event: &Event) -> Self {
        let (who, text) = narration(trace, event);
        // `World` is the actor of events that belong to no agent, such as the end of the run.
        let names_agent = trace.agents().len() > 1 && who != Actor::World;
        let agent = names_agent.then(|| event.agent.index() + 1);
        let kind = match event.what {
            // Only the sending or only the arrival of this message was observed.
            EventKind::Sent(message) if trace.is_unseen(message.id) => "unseen",
            EventKind::Sent(Message { delivery: Delivery::Lost, .. }) => "lost",
            // Every other kind is named after its variant.
            other => other.into(),
        };

        let message = event.what.message().map_or(Value::Null, |id| message_json(trace, id));
        // `until()` is the future time that the event schedules: an arrival, a deadline or the end of a wait.
        let until_field = if let EventKind::Sent(_) = event.what { "arrivesAtMs" } else { "untilMs" };
        let details =
            merge_non_null([message, fields_of_kind(trace, event.what), json!({ until_field: event.what.until() })]);
        Self { at_ms: event.at, who: who.word(), agent, kind, text, details }
    }
}

/// The fields specific to each kind of event.
fn fields_of_kind(trace: &Trace, kind: EventKind) -> Value {
    match kind {
        EventKind::AttemptStarted { attempt, key, .. } => json!({ "attempt": attempt, "key": key_text(trace, key) }),
        EventKind::Committed { charge, key, .. } => {
            json!({ "charge": charge.to_string(), "key": key_text(trace, key) })
        }
        EventKind::Stood { charge } => json!({ "charge": charge.to_string() }),
        EventKind::Replayed { charge, .. } => json!({ "charge": charge.map(|charge| charge.to_string()) }),
        EventKind::Refused { refusal, .. } => json!({ "refusal": refusal.to_string() }),
        // The service read its ledger for a lookup.
        EventKind::Read { found, lag, .. } => {
            let lag = (!lag.is_zero()).then(|| lag.as_ms());
            json!({ "charge": found.map(|charge| charge.to_string()), "lagMs": lag })
        }
        EventKind::TimedOut { attempt }
        | EventKind::NothingToRead { attempt }
        | EventKind::Resending { attempt, .. } => {
            json!({ "attempt": attempt })
        }
        EventKind::Reported(report) => json!({ "report": report.to_string() }),
        EventKind::Ended { never_landed: in_flight_count } => json!({ "neverLanded": in_flight_count }),
        // These macros match the remaining kinds, which have no fields of their own.
        wire_event!() | agent_event!() | service_event!() | EventKind::LookupTimedOut { .. } => Value::Null,
    }
}

/// A message's id and kind, and the id of the message it copies or responds to.
fn message_json(trace: &Trace, id: MessageId) -> Value {
    let (kind, attempt, related_id) = match trace.message(id).payload {
        Payload::Request { attempt, copy_of: Some(original), .. } => ("copy", Some(attempt), Some(original)),
        Payload::Request { attempt, .. } => ("request", Some(attempt), None),
        Payload::Response { to, attempt, .. } => ("response", Some(attempt), Some(to)),
        Payload::Notice { attempt, notice: Notice::Progress, .. } => ("progress", Some(attempt), None),
        Payload::Notice { attempt, notice: Notice::Cancel, .. } => ("cancel", Some(attempt), None),
        Payload::Lookup { attempt, .. } => ("lookup", Some(attempt), None),
        Payload::LookupFailed { to } => ("lookupFailed", None, Some(to)),
        Payload::Finding { to, .. } => ("finding", None, Some(to)),
    };
    let related_number = related_id.map(|related| related.index() + 1);
    json!({ "message": id.index() + 1, "messageKind": kind, "attempt": attempt, "ofMessage": related_number })
}
