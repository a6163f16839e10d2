//! Narrates the lab's gateway faults and its broken response.
//!
//! A trace has no gateway. It shows such a fault as a lost response, followed by a server error or a reset for
//! the same request. The usual sentences for those two messages would contradict each other.

use retryscope_core::internal::names;
use retryscope_core::trace::story::{self, Actor};
use retryscope_core::trace::{Delivery, Event, EventKind, Message, MessageId, Payload, Response, Trace};

/// How many messages of other requests may lie between a lost response and the gateway's error.
const DISTANCE_MAX: usize = 256;

/// The party that an event is attributed to, and its sentence.
pub(super) fn narration(trace: &Trace, event: &Event) -> (Actor, String) {
    of_gateway(trace, event).unwrap_or_else(|| (story::who(trace, event), story::sentence(trace, event)))
}

/// Like [`narration`], but with the names that the screens give to messages.
pub(super) fn narration_for_people(trace: &Trace, event: &Event) -> (Actor, String) {
    of_gateway(trace, event).unwrap_or_else(|| (story::who(trace, event), names::named_sentence(trace, event)))
}

fn of_gateway(trace: &Trace, event: &Event) -> Option<(Actor, String)> {
    let error = match trace.scenario().fault.name.as_str() {
        "broken-response" => return of_broken_response(trace, event),
        // The lab gives a run this name if the user injected different faults.
        "several faults" => "a server error".to_owned(),
        name => format!("status {}", name.strip_prefix("gateway-")?.parse::<u16>().ok()?),
    };
    Some(match step(trace, event, is_error)? {
        Step::Lost { label } => {
            (Actor::Service, format!("The service sends {label}, but the gateway does not pass it on."))
        }
        Step::Replaced => (Actor::Wire, format!("The gateway responds with {error} instead.")),
        Step::Received { attempt } => (
            Actor::Agent,
            format!("Attempt {attempt} gets {error} from the gateway. The agent cannot tell whether it took effect."),
        ),
    })
}

fn of_broken_response(trace: &Trace, event: &Event) -> Option<(Actor, String)> {
    Some(match step(trace, event, is_reset)? {
        Step::Lost { label } => (Actor::Service, format!("The service sends {label}.")),
        Step::Replaced => (Actor::Wire, "The connection ends before the response does.".to_owned()),
        Step::Received { attempt } => (Actor::Agent, format!("Attempt {attempt} gets a broken response.")),
    })
}

/// An event's part in the replacement of a response.
enum Step {
    Lost { label: String },
    Replaced,
    Received { attempt: u32 },
}

fn step(trace: &Trace, event: &Event, is_substitute: fn(&Message) -> bool) -> Option<Step> {
    let message = trace.message(event.what.message()?);
    let Payload::Response { attempt, .. } = message.payload else { return None };
    let is_replaced = is_lost(message) && other_responses(trace, message).any(is_substitute);
    let is_replacement = is_substitute(message) && other_responses(trace, message).any(is_lost);
    match event.what {
        EventKind::Sent(_) if is_replaced => Some(Step::Lost { label: trace.message_label(message.id) }),
        EventKind::Sent(_) if is_replacement => Some(Step::Replaced),
        EventKind::Arrived(_) if is_replacement => Some(Step::Received { attempt }),
        _ => None,
    }
}

fn is_reset(message: &Message) -> bool {
    !is_lost(message) && matches!(message.payload, Payload::Response { answer: Response::Broken { .. }, .. })
}

fn is_lost(message: &Message) -> bool {
    message.delivery == Delivery::Lost
}

fn is_error(message: &Message) -> bool {
    !is_lost(message) && matches!(message.payload, Payload::Response { answer: Response::Error { .. }, .. })
}

const fn request_of(message: &Message) -> Option<MessageId> {
    if let Payload::Response { to, .. } = message.payload { Some(to) } else { None }
}

/// The nearby responses to the same request.
fn other_responses<'a>(trace: &'a Trace, response: &'a Message) -> impl Iterator<Item = &'a Message> {
    let index = response.id.index();
    let nearby = index.saturating_sub(DISTANCE_MAX)..trace.messages().len().min(index + DISTANCE_MAX);
    let nearby = nearby.filter_map(|index| Some(trace.message(MessageId::from_index(u32::try_from(index).ok()?))));
    nearby.filter(|other| other.id != response.id && request_of(other) == request_of(response))
}
