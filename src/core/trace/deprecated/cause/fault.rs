//! Deprecated: finds the fault that led to a charge.
//!
//! A [`Chain`] explains one charge, and looks for no cause after its commit (`committed_at`). Its last link names the
//! fault: "The network loses response 1. This is the lost-ack fault."

use super::{Chain, Link, LinkKind};
use crate::model::{SimDuration, Time};
use crate::trace::story::sentence_without_agent;
use crate::trace::world::Attempt;
use crate::trace::{EventKind, Message, Payload, Response};

impl<'a> Chain<'a> {
    /// Why an attempt timed out, as a suffix such as `: request 1 was lost`. Empty if the trace does not show why.
    pub(super) fn why_no_response(&self, attempt: &Attempt, timed_out_at: Time) -> String {
        let Some(request) = self.requests_of(attempt).last() else { return String::new() };
        // In a run of real systems, only one end of the request may have been observed.
        if self.trace.is_unseen(request.id) {
            return String::new();
        }

        let request_label = self.trace.message_label(request.id);
        let Some(arrives_at) = request.arrives_at() else { return format!(": {request_label} was lost") };
        if arrives_at > timed_out_at {
            return format!(": {request_label} was still in flight");
        }
        let Some(response) = self.response_to(request) else {
            return format!(": the service did not respond to {request_label}");
        };
        if response.sent_at > timed_out_at {
            return format!(": the service had not yet responded to {request_label}");
        }

        let response_label = self.trace.message_label(response.id);
        if response.arrives_at().is_some() {
            return format!(": {response_label} was still in flight");
        }
        match self.charge_of(request) {
            Some(charge) => format!(": {response_label} was lost, though {} was made", self.trace.effect_id(charge.id)),
            None => format!(": {response_label} was lost"),
        }
    }

    /// Adds the fault that left a request without a response when it was abandoned. Without a fault, this blames the
    /// timeout, unless a response did arrive in time.
    pub(super) fn add_missing_response_cause(&mut self, request: &Message, abandoned_at: Time) {
        // A response sent after the agent stopped waiting is not a cause.
        let response = self.response_to(request).filter(|response| response.sent_at <= abandoned_at);
        let cause = self
            .network_fault(request)
            .or_else(|| response.and_then(|response| self.network_fault(response)))
            .or_else(|| self.service_fault(request, abandoned_at));
        if let Some(cause) = cause {
            self.links.push(cause);
            return;
        }

        let was_answered_in_time = response.and_then(Message::arrives_at).is_some_and(|at| at <= abandoned_at);
        if was_answered_in_time {
            return;
        }
        // Nothing failed, so the timeout itself is the cause.
        let processing = match self.trace.scenario().contract.processing {
            SimDuration::ZERO => String::new(),
            duration => format!(", {} takes {}", self.effect().noun_with_article(), duration.human()),
        };
        let latency = self.trace.scenario().network.latency.human();
        let wait = abandoned_at.since(request.sent_at).human();
        let sentence = format!(
            "The timeout is too short: the network takes {latency} each way{processing}, and the agent waits {wait}."
        );
        // This link takes the place of the fault, although none was injected.
        self.add_link(request.sent_at, LinkKind::Fault, "No fault", sentence);
    }

    /// The link for the service fault that hit a request by `until`, if any.
    fn service_fault(&self, message: &Message, until: Time) -> Option<Link> {
        let event = self.agent_events(message.sent_at, until).find(|event| match event.what {
            EventKind::Failed { request, .. } | EventKind::ServiceCrashed { request, .. } => request == message.id,
            EventKind::Unheard { message: unheard } => unheard == message.id,
            _ => false,
        })?;
        Some(fault_link(event.at, sentence_without_agent(self.trace, event)))
    }

    /// The link for the network fault that hit a message, if any.
    pub(super) fn network_fault(&self, message: &Message) -> Option<Link> {
        let fault = self.describe_network_fault(message)?;
        let name = &self.trace.scenario().fault.name;
        Some(fault_link(message.sent_at, format!("The network {fault}. This is the {name} fault.")))
    }

    /// The words after "The network", such as `loses response 1`.
    fn describe_network_fault(&self, message: &Message) -> Option<String> {
        if let Payload::Request { copy_of: Some(original), .. } = message.payload {
            return Some(self.describe_redelivery(self.trace.message(original), message));
        }
        if let Payload::Response { to, answer: Response::Broken { refused }, .. } = message.payload {
            let verb = if refused { "refuses" } else { "resets" };
            return Some(format!("{verb} the connection for {}", self.trace.message_label(to)));
        }

        let Some(arrives_at) = message.arrives_at() else {
            // The only response that a lost request can have is a connection error.
            return match self.response_to(message) {
                Some(connection_error) => self.describe_network_fault(connection_error),
                None => Some(format!("loses {}", self.trace.message_label(message.id))),
            };
        };
        let took = arrives_at - message.sent_at;
        let latency = self.trace.scenario().network.latency;
        // A real message may take a little longer than the latency, and still be on time.
        if took <= latency || self.trace.is_on_time(message) {
            return None;
        }
        let label = self.trace.message_label(message.id);
        Some(format!("takes {} to deliver {label}, instead of {}", took.human(), latency.human()))
    }

    fn describe_redelivery(&self, original: &Message, copy: &Message) -> String {
        let delay_after_original = match (original.arrives_at(), copy.arrives_at()) {
            (Some(original_at), Some(copy_at)) => copy_at.since(original_at),
            _ => SimDuration::ZERO,
        };
        let reason = match self.trace.lease_of(copy) {
            Some(lease) => format!(": no response came within the lease of {}", lease.human()),
            None => String::new(),
        };
        format!(
            "redelivers {}, {} after the original{reason}",
            self.trace.message_label(original.id),
            delay_after_original.human()
        )
    }

    /// An attempt's requests in sending order, including resends but not copies.
    pub(super) fn requests_of(&self, attempt: &Attempt) -> impl Iterator<Item = &'a Message> + use<'a> {
        let agent = attempt.agent;
        let number = attempt.number;
        let until = attempt.ended.map_or(self.committed_at, |(at, _)| at);
        let meanwhile = self.trace.sent_since(attempt.started_at).take_while(move |message| message.sent_at <= until);
        meanwhile.filter(move |message| {
            message.agent == agent
                && matches!(message.payload, Payload::Request { attempt: sent_in, copy_of: None, .. } if sent_in == number)
        })
    }

    /// The response to a request, if it was sent by the time of the charge.
    fn response_to(&self, request: &Message) -> Option<&'a Message> {
        let mut later =
            self.trace.sent_since(request.sent_at).take_while(|message| message.sent_at <= self.committed_at);
        later.find(|message| message.answers() == Some(request.id))
    }
}

fn fault_link(at: Time, sentence: String) -> Link {
    Link { at, kind: LinkKind::Fault, title: "The fault".to_owned(), sentence }
}
