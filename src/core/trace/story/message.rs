//! Narrates messages being sent and arriving, as in "The agent sends request 1." and "Request 1 reaches the service."
//!
//! A message's delivery is known when it is sent, so that sentence also tells of a delay or a loss.

use crate::model::text::capital;
use crate::model::{Effect, Time};
use crate::trace::{Delivery, Event, Message, MessageId, Notice, Payload, Response, Trace};

pub(super) fn narrate_send(trace: &Trace, message: &Message, event: &Event) -> String {
    let effect = trace.task_of(event.agent).effect();
    let noun = &effect.noun;
    let id = message.id;
    let label = trace.message_label(id);
    let delay = delay_suffix(trace, message);
    let is_partly_observed = trace.is_unseen(id);
    if is_partly_observed {
        return narrate_partly_observed(message, &label);
    }

    match (message.payload, message.delivery) {
        (Payload::Request { copy_of: Some(original), .. }, Delivery::Arrives(arrives_at)) => {
            narrate_copy(trace, message, original, event.at, arrives_at)
        }
        (Payload::Request { .. }, Delivery::Arrives(_)) if trace.is_resend(id) => {
            format!("The transport layer sends {label}{delay}.")
        }
        (Payload::Request { .. }, Delivery::Arrives(_)) => format!("The agent sends {label}{delay}."),
        (Payload::Request { .. }, Delivery::Lost) => format!("{} is sent, but never arrives.", capital(&label)),
        (Payload::Response { to, answer: Response::Broken { refused: true }, .. }, _) => {
            format!("The connection for {} is refused.", trace.message_label(to))
        }
        (Payload::Response { to, answer: Response::Broken { refused: false }, .. }, _) => {
            format!("The connection for {} is reset.", trace.message_label(to))
        }
        (Payload::Response { .. } | Payload::LookupResult { .. }, Delivery::Arrives(_)) => {
            format!("The service sends {label}{delay}.")
        }
        (Payload::Response { .. } | Payload::LookupResult { .. } | Payload::LookupFailed { .. }, Delivery::Lost) => {
            format!("{} is lost. The agent will never see it.", capital(&label))
        }
        (Payload::Notice { attempt, notice: Notice::Progress, .. }, _) => {
            format!("The service sends a progress notification for request {attempt}.")
        }
        (Payload::Notice { attempt, notice: Notice::Cancel, .. }, _) => {
            format!(
                "The agent cancels attempt {attempt}. It cannot know whether the {noun} was already {}.",
                effect.made()
            )
        }
        (Payload::Lookup { attempt, .. }, delivery) => {
            let purpose = match attempt {
                0 => format!("Before its first attempt, the agent looks for the {noun}"),
                _ => format!("The agent checks whether attempt {attempt} {} the {noun}", effect.made()),
            };
            let result = if delivery == Delivery::Lost {
                format!("{label} is lost")
            } else {
                format!("it sends {label}{delay}")
            };
            format!("{purpose}: {result}.")
        }
        // A server error or a connection error.
        (Payload::LookupFailed { to }, Delivery::Arrives(_)) => {
            format!("{} fails with an error{delay}.", capital(&trace.message_label(to)))
        }
    }
}

/// For example, "The network duplicates request 1: the copy is 2 s behind." A message queue can also send a copy, if no
/// response comes within its [lease](crate::model#terms).
fn narrate_copy(trace: &Trace, copy: &Message, original: MessageId, sent_at: Time, arrives_at: Time) -> String {
    let original_label = trace.message_label(original);
    if let Some(lease) = trace.lease_of(copy) {
        let lease = lease.human();
        return format!(
            "No response to {original_label} came within its lease of {lease}, so the queue redelivers it."
        );
    }
    let behind = match trace.message(original).arrives_at() {
        Some(original_arrives_at) => arrives_at.since(original_arrives_at),
        None => arrives_at - sent_at,
    };
    format!("The network duplicates {original_label}: the copy is {} behind.", behind.human())
}

/// Narrates a message that was observed at one end only.
fn narrate_partly_observed(message: &Message, label: &str) -> String {
    match (message.payload, message.arrives_at()) {
        (Payload::Request { .. } | Payload::Lookup { .. }, _) => {
            format!("The agent sends {label}. The service's side was not observed.")
        }
        (Payload::Response { .. }, Some(_)) => {
            format!("{} is on its way. The time it was sent was not observed.", capital(label))
        }
        (Payload::Response { .. }, None) => format!("The service sends {label}. Its arrival was not observed."),
        (Payload::Notice { .. } | Payload::LookupResult { .. } | Payload::LookupFailed { .. }, _) => {
            format!("{} was observed at one end only.", capital(label))
        }
    }
}

/// A suffix for a delayed message, such as `, which will take 90 s to arrive`.
fn delay_suffix(trace: &Trace, message: &Message) -> String {
    match message.arrives_at() {
        Some(at) if !trace.is_on_time(message) => {
            format!(", which will take {} to arrive", (at - message.sent_at).human())
        }
        _ => String::new(),
    }
}

pub(super) fn narrate_arrival(trace: &Trace, id: MessageId, effect: &Effect) -> String {
    let message = trace.message(id);
    let label = capital(&trace.message_label(id));
    // The transport may retry a failed request, so a sentence then blames "request 1" and not "attempt 1".
    let has_transport = trace.strategy_of(message.agent).transport.is_some();
    let what_failed =
        |attempt, request| if has_transport { trace.message_label(request) } else { format!("attempt {attempt}") };

    match message.payload {
        Payload::Request { .. } | Payload::Lookup { .. } => format!("{label} reaches the service."),
        Payload::Notice { attempt, notice: Notice::Progress, .. } => {
            format!("The agent learns that request {attempt} is in progress.")
        }
        Payload::Notice { attempt, notice: Notice::Cancel, .. } => {
            format!("The cancellation of attempt {attempt} reaches the service, which undoes nothing.")
        }
        Payload::Response { attempt, answer: Response::Success { charge, .. }, .. } => {
            let success = match charge {
                Some(charge) => format!("attempt {attempt} succeeded with {}", trace.effect_id(charge)),
                // Only the client's end was observed, so the charge is merely unknown.
                None if trace.is_unseen(id) => format!("attempt {attempt} succeeded"),
                None => format!("attempt {attempt} succeeded, but no {} is named", effect.noun),
            };
            format!("{label} reaches the agent: {success}.")
        }
        Payload::Response { attempt, to, answer: Response::Refused(refusal), .. } => {
            format!("{label} reaches the agent: {} was refused ({refusal}).", what_failed(attempt, to))
        }
        Payload::Response { attempt, to, answer: Response::Error { .. }, .. } => format!(
            "{label} reaches the agent: {} got a server error. It may still have taken effect.",
            what_failed(attempt, to)
        ),
        Payload::Response { attempt, to, answer: Response::Broken { refused }, .. } => {
            let receiver = if has_transport { "The transport layer" } else { "The agent" };
            let how = if refused { "was refused." } else { "was reset. It cannot tell whether it took effect." };
            format!("{receiver} learns that the connection for {} {how}", what_failed(attempt, to))
        }
        Payload::LookupFailed { .. } => "The agent learns that the lookup failed.".to_owned(),
        Payload::LookupResult { found: Some(charge), more, .. } => {
            let more = if more { ", and that it is not the only one" } else { "" };
            format!("The agent learns that {} is in the ledger{more}.", trace.effect_id(charge))
        }
        Payload::LookupResult { found: None, .. } => {
            format!("The agent learns that the lookup found no {}.", effect.noun)
        }
    }
}
