//! Narration for screens: a headline for an instant, and a sentence for an event.
//!
//! Several events often share an instant. For example, at 00:02 under `lost-ack`, request 1 arrives, the service
//! charges, and the response is lost. The headline tells of the charge and the loss, and leaves out the arrival.

use super::vocabulary::{DefaultVocabulary, Vocabulary};
use super::{narrate_attempt_start, sentence_without_agent, with_agent_prefix};
use crate::model::Time;
use crate::model::text::capital;
use crate::trace::names::{self, NO_CONNECTION, RefusalKind};
use crate::trace::{Delivery, Event, EventKind, Message, Payload, Refusal, Response, Trace};

/// Narrates the most important event at an instant.
pub fn headline(trace: &Trace, at: Time) -> String {
    headline_in(trace, at, &DefaultVocabulary)
}

/// Like [`headline`], with a screen's own names for agents and keys.
pub fn headline_in(trace: &Trace, at: Time, vocabulary: &impl Vocabulary) -> String {
    let events = trace.events_at(at);
    let Some(main_event) = events.iter().max_by_key(|event| importance(event)) else {
        return "Nothing new happens.".to_owned();
    };
    let mut text = sentence_in(trace, main_event, vocabulary);

    // Also mention the first lost message, for example beside the charge that it would have confirmed.
    let lost =
        events.iter().find(|event| matches!(event.what, EventKind::Sent(Message { delivery: Delivery::Lost, .. })));
    if let Some(lost) = lost
        && lost != main_event
    {
        text.push(' ');
        text.push_str(&with_agent_prefix(trace, lost, sentence_without_agent(trace, lost), vocabulary));
    }
    text
}

/// Ranks simultaneous events. The highest becomes the headline.
const fn importance(event: &Event) -> u8 {
    match event.what {
        EventKind::Ended { .. } => 0,
        EventKind::Paused { .. } | EventKind::ChargeExisted { .. } => 1,
        EventKind::Arrived(_) => 2,
        EventKind::Sent(_) => 3,
        EventKind::AttemptStarted { .. } => 4,
        EventKind::ArrivedToNobody(_) => 5,
        EventKind::TimedOut { .. }
        | EventKind::LookupTimedOut { .. }
        | EventKind::Began { .. }
        | EventKind::Resending { .. }
        | EventKind::LookupImpossible { .. } => 6,
        EventKind::Read { .. }
        | EventKind::ReadFailed { .. }
        | EventKind::Held { .. }
        | EventKind::DroppedInOutage { .. } => 7,
        EventKind::Replayed { .. } | EventKind::Refused { .. } | EventKind::Failed { .. } | EventKind::FoundInCache => {
            8
        }
        EventKind::HarnessCrashed { .. }
        | EventKind::HarnessResumed { .. }
        | EventKind::ServiceCrashed { .. }
        | EventKind::Reported(_) => 9,
        EventKind::Committed { .. } => 10,
    }
}

/// Narrates an event with the names that screens use: "conflict" for a 409, "unavailable" for a 503, and "no
/// connection" for a refused connection.
///
/// [`sentence`](super::sentence) calls all three "refused". Its text is part of the JSON output, and so cannot change.
pub fn screen_sentence(trace: &Trace, event: &Event) -> String {
    sentence_in(trace, event, &DefaultVocabulary)
}

fn sentence_in(trace: &Trace, event: &Event, vocabulary: &impl Vocabulary) -> String {
    let text = match event.what {
        EventKind::AttemptStarted { attempt, key, times_out_at } => {
            narrate_attempt_start(trace, attempt, key, times_out_at.map(|until| until.since(event.at)), vocabulary)
        }
        _ => specific_refusal_sentence(trace, event).unwrap_or_else(|| sentence_without_agent(trace, event)),
    };
    with_agent_prefix(trace, event, text, vocabulary)
}

/// The sentence for a refusal that has a more specific name on screen. `None` for any other event.
fn specific_refusal_sentence(trace: &Trace, event: &Event) -> Option<String> {
    let message = trace.message(event.what.message()?);
    // If the message is a response, the sentence names its request.
    let request_id = message.answers().unwrap_or(message.id);
    let label = trace.message_label(request_id);
    // The transport may retry a failed request without telling the agent.
    let receiver =
        if trace.strategy_of(message.agent).transport.is_some() { "The transport layer" } else { "The agent" };

    let text = match (event.what, message.payload) {
        (EventKind::Refused { refusal, .. }, _) if has_specific_name(refusal) => {
            format!("The service answers {label} with \"{}\": {refusal}.", names::of_refusal(refusal).long)
        }
        (EventKind::Arrived(_), Payload::Response { answer: Response::Refused(refusal), .. })
            if has_specific_name(refusal) =>
        {
            format!("{receiver} learns that {}.", names::refusal_clause(refusal, &label))
        }
        (EventKind::Sent(_), Payload::Response { answer: Response::Broken { refused: true }, .. }) => {
            format!("{} gets {}.", capital(&label), NO_CONNECTION.long)
        }
        (EventKind::Arrived(_), Payload::Response { answer: Response::Broken { refused: true }, .. }) => {
            format!("{receiver} learns that {label} got {}.", NO_CONNECTION.long)
        }
        _ => return None,
    };
    Some(text)
}

/// Whether the screen calls a refusal something other than "refused", such as "conflict".
fn has_specific_name(refusal: Refusal) -> bool {
    RefusalKind::of(refusal) != RefusalKind::InvalidRequest
}
