//! Reduces an event to what can be seen when it happens, so that two runs can be compared.
//!
//! For example, two runs send a request at 00:00, and one of the requests will be lost. The two `Sent` events record
//! those different fates, but have the same observable form. The runs differ only at 00:02, when one request arrives.

use crate::model::{AgentId, SimDuration};
use crate::trace::{Delivery, Event, EventKind, Message, MessageId, Payload};

// These replace every message's id and delivery. Any fixed values would do.
const BLANK_ID: MessageId = MessageId::from_index(0);
const BLANK_DELIVERY: Delivery = Delivery::Lost;

/// What can be seen of an event when it happens. Every other detail has a fixed value, so that `==` ignores it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ObservableEvent {
    agent: AgentId,
    pub(super) kind: EventKind,
    /// The contents of the message, if the event is an arrival. The event itself has only the message's id.
    pub(super) arriving_payload: Option<Payload>,
}

impl ObservableEvent {
    /// The contents of the message that is sent or arrives.
    pub(super) const fn payload_mut(&mut self) -> Option<&mut Payload> {
        match &mut self.kind {
            EventKind::Sent(message) => Some(&mut message.payload),
            _ => self.arriving_payload.as_mut(),
        }
    }
}

/// The observable form of an event, or `None` if it has no observable effect.
pub(crate) fn observable(event: &Event, payload_of: impl Fn(MessageId) -> Payload) -> Option<ObservableEvent> {
    let mut kind = event.what;
    let mut arriving_payload = None;
    match &mut kind {
        // Nobody can notice a copy of a request before it arrives. A notification never has an effect.
        EventKind::Sent(Message {
            payload: Payload::Request { copy_of: Some(_), .. } | Payload::Notice { .. },
            ..
        })
        | EventKind::Ended { .. } => return None,
        EventKind::Arrived(id) if matches!(payload_of(*id), Payload::Notice { .. }) => return None,

        EventKind::Sent(message) => {
            // Nobody can tell yet whether or when it will arrive.
            message.delivery = BLANK_DELIVERY;
            message.payload = without_key_and_message_ids(message.payload);
        }
        EventKind::Arrived(id) | EventKind::ArrivedToNobody(id) | EventKind::Unheard { message: id } => {
            arriving_payload = Some(without_key_and_message_ids(payload_of(*id)));
        }

        // A key only becomes observable when the service acts on it, and a deadline when it passes.
        EventKind::AttemptStarted { key, times_out_at, .. } => {
            *key = None;
            *times_out_at = None;
        }
        EventKind::Committed { key, .. } => *key = None,
        EventKind::ServiceCrashed { key_recorded, .. } => *key_recorded = false,
        EventKind::HarnessResumed { key_kept, .. } => *key_kept = false,
        // The client cannot see how stale a read is.
        EventKind::Read { lag, .. } => *lag = SimDuration::ZERO,
        _ => {}
    }

    if let Some(id) = kind.message_mut() {
        *id = BLANK_ID;
    }
    Some(ObservableEvent { agent: event.agent, kind, arriving_payload })
}

fn without_key_and_message_ids(mut payload: Payload) -> Payload {
    match &mut payload {
        Payload::Request { copy_of, key, .. } => (*copy_of, *key) = (None, None),
        Payload::Response { to, .. } | Payload::Finding { to, .. } | Payload::LookupFailed { to } => *to = BLANK_ID,
        Payload::Lookup { .. } | Payload::Notice { .. } => {}
    }
    payload
}
