//! What happens when a real client's request reaches the service, and when the response reaches the client.
//!
//! The run does no I/O. It queues [`Outgoing`] items for the server that holds the clients' connections.
//! A *call* is one request with any copies of it, and is *open* while its client waits for the response.

use super::{Live, Outgoing};
use crate::model::AgentId;
use crate::sim::queue::ScheduledEvent;
use crate::trace::{EventKind, MessageId, Notice, Response};

impl Live {
    /// Passes a request that has arrived to the real service (`upstream`), or else to the mock.
    pub(super) fn on_request(&mut self, call: u32, arrival: ScheduledEvent) {
        // Tell the server that the service has the request, so that it can send its client a progress notification.
        self.outgoing.push_back(Outgoing::InHand { call });
        // An outage is planned by time, so only the arrival shows whether it hits this call.
        if self.faults.simulator_plan().outage(self.now).is_some() {
            self.faulted_calls.insert(call);
        }

        if self.upstream.is_some() {
            self.forward(arrival.agent, arrival.message, call);
        } else {
            self.serve(call, arrival);
        }

        // A client that asked for a progress notification gets only one, even if a copy of its request arrives too.
        if let Some(open) = self.open_calls.get_mut(&call)
            && open.wants_progress
        {
            open.wants_progress = false;
            self.log_notice(call, Notice::Progress);
        }
    }

    pub(super) fn on_response(&mut self, agent: AgentId, message: MessageId, call: u32, answer: Response) {
        // Under some faults, the network delivers a request again and again until a response acknowledges it.
        self.run_step(call, |simulator| simulator.acknowledge(call, answer));

        let was_awaited = self.close_call(call, answer).is_some();
        if was_awaited {
            self.log_event(agent, EventKind::Arrived(message));
            self.outgoing.push_back(Outgoing::Answer { at: self.now, call, answer });
        } else {
            self.log_event(agent, EventKind::ArrivedToNobody(message));
        }
        // A server that proxies a real service may have to forward a late copy, so it needs to know when none is left.
        self.announce_if_call_over(call);
    }
}
