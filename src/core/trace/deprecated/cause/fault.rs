//! Links that name the fault at the root of a chain.

use super::{Chain, LinkKind};
use crate::model::{SimDuration, Time};
use crate::trace::story::plain;
use crate::trace::world::Attempt;
use crate::trace::{EventKind, Message, Payload, Response};

impl<'a> Chain<'a> {
    pub(super) fn why_no_response(&self, attempt: &Attempt, at: Time) -> String {
        let Some(request) = self.requests_of(attempt).last() else { return String::new() };
        let label = |message: &Message| self.trace.message_label(message.id);
        match (request.arrives_at(), self.response_to(request)) {
            _ if self.trace.is_unseen(request.id) => String::new(),
            (None, _) => format!(": {} was lost", label(request)),
            (Some(arrives), _) if arrives > at => format!(": {} was still in flight", label(request)),
            (_, Some(answer)) if answer.sent_at > at => {
                format!(": the service had not yet responded to {}", label(request))
            }
            (_, Some(answer)) if answer.arrives_at().is_none() => {
                let charged = self.charge_of(request);
                let charged = charged.map_or_else(String::new, |charge| {
                    format!(", though {} was made", self.trace.effect_id(charge.id))
                });
                format!(": {} was lost{charged}", label(answer))
            }
            (_, Some(answer)) => format!(": {} was still in flight", label(answer)),
            (_, None) => format!(": the service did not respond to {}", label(request)),
        }
    }

    /// Adds the fault that left a request without a response when it was abandoned at `until`.
    pub(super) fn add_missing_response_cause(&mut self, request: &Message, until: Time) {
        // A response sent after the agent stopped waiting is not a cause.
        let answer = self.response_to(request).filter(|answer| answer.sent_at <= until);
        if self.add_network_fault(request)
            || answer.is_some_and(|answer| self.add_network_fault(answer))
            || self.add_service_fault(request, until)
        {
            return;
        }
        if answer.and_then(Message::arrives_at).is_none_or(|at| at > until) {
            let latency = self.trace.scenario().network.latency;
            let processing = self.trace.scenario().contract.processing;
            let works = match processing {
                SimDuration::ZERO => String::new(),
                works => format!(", {} takes {}", self.effect().one(), works.human()),
            };
            let latency = latency.human();
            let waits = until.since(request.sent_at).human();
            let sentence = format!(
                "The timeout is too short: the network takes {latency} each way{works}, and the agent waits {waits}."
            );
            self.link(request.sent_at, LinkKind::Fault, "No fault", sentence);
        }
    }

    /// Adds the service fault that hit a request by `until`. Returns whether there was one.
    fn add_service_fault(&mut self, message: &Message, until: Time) -> bool {
        let fault = self.agent_events(message.sent_at, until).find(|event| match event.what {
            EventKind::Failed { request, .. } | EventKind::ServiceCrashed { request, .. } => request == message.id,
            EventKind::Unheard { message: unheard } => unheard == message.id,
            _ => false,
        });
        if let Some(event) = fault {
            self.link(event.at, LinkKind::Fault, "The fault", plain(self.trace, event));
        }
        fault.is_some()
    }

    /// Adds the network fault that hit a message. Returns whether there was one.
    pub(super) fn add_network_fault(&mut self, message: &Message) -> bool {
        let Some(fault) = self.describe_network_fault(message) else { return false };
        let name = &self.trace.scenario().fault.name;
        self.link(
            message.sent_at,
            LinkKind::Fault,
            "The fault",
            format!("The network {fault}. This is the {name} fault."),
        );
        true
    }

    fn describe_network_fault(&self, message: &Message) -> Option<String> {
        let latency = self.trace.scenario().network.latency;
        let label = |id| self.trace.message_label(id);
        match (message.payload, message.arrives_at()) {
            (Payload::Request { copy_of: Some(first), .. }, copy) => {
                let behind = self.trace.message(first).arrives_at().zip(copy).map(|(first, copy)| copy.since(first));
                let behind = behind.unwrap_or_default().human();
                let within = self
                    .trace
                    .lease_of(message)
                    .map(|lease| format!(": no response came within the lease of {}", lease.human()));
                let within = within.unwrap_or_default();
                Some(format!("redelivers {}, {behind} after the original{within}", label(first)))
            }
            (Payload::Response { to, answer: Response::Broken { refused }, .. }, _) => {
                Some(format!("{} the connection for {}", if refused { "refuses" } else { "resets" }, label(to)))
            }
            // A lost request only has a reply if that is a connection error.
            (_, None) => self
                .response_to(message)
                .map_or(Some(format!("loses {}", label(message.id))), |broken| self.describe_network_fault(broken)),
            (_, Some(at)) if at - message.sent_at > latency && !self.trace.is_on_time(message) => {
                let took = (at - message.sent_at).human();
                let usual = latency.human();
                Some(format!("takes {took} to deliver {}, instead of {usual}", label(message.id)))
            }
            (_, Some(_)) => None,
        }
    }

    /// An attempt's requests in sending order, including resends but not copies.
    pub(super) fn requests_of(&self, of: &Attempt) -> impl Iterator<Item = &'a Message> + use<'a> {
        let agent = of.agent;
        let number = of.number;
        let until = of.ended.map_or(self.made_at, |(at, _)| at);
        let meanwhile = self.trace.sent_since(of.started_at).take_while(move |message| message.sent_at <= until);
        meanwhile.filter(move |message| {
            message.agent == agent
                && matches!(message.payload, Payload::Request { attempt, copy_of: None, .. } if attempt == number)
        })
    }

    /// The response to a request, if it was sent by the time of the charge.
    fn response_to(&self, request: &Message) -> Option<&'a Message> {
        let mut later = self.trace.sent_since(request.sent_at).take_while(|message| message.sent_at <= self.made_at);
        later.find(|message| message.answers() == Some(request.id))
    }
}
