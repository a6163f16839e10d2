//! Infers what the network did to a call's response, so that a simulation reproduces the log.
//!
//! The response is blamed for a failure that neither the request nor the service explains. For example, a call that
//! took effect at 1 s, and still timed out at 30 s, has lost its response.

use retryscope_core::model::fault::{MessageDelivery, RequestDelivery, ServiceOutcome};

use super::CallEvidence;
use crate::import::run::received_response;
use crate::import::task::{CallOutcome, is_success};

impl CallEvidence<'_> {
    /// `Delivered` means that the response needs no fault, which is also the case if none was sent.
    pub(super) fn response_fate(&self, request: RequestDelivery, service: ServiceOutcome) -> MessageDelivery {
        // A response that arrived, even after the timeout, can only have been delayed.
        if let Some(travel_ns) = self.response_travel_ns() {
            return self.unusual_latency(travel_ns).map_or(MessageDelivery::Delivered, MessageDelivery::Delayed);
        }
        let Some(end) = self.call.end else { return self.response_fate_without_logged_end() };

        match end.outcome {
            CallOutcome::TimedOut => {
                let is_explained = request == RequestDelivery::Once(MessageDelivery::Lost)
                    || service == ServiceOutcome::Crash
                    || self.is_request_delayed_past(end.at);
                if is_explained { MessageDelivery::Delivered } else { MessageDelivery::Lost }
            }
            CallOutcome::ConnectionReset => {
                let is_explained = request == RequestDelivery::Once(MessageDelivery::Reset);
                if is_explained { MessageDelivery::Delivered } else { MessageDelivery::Reset }
            }
            _ => MessageDelivery::Delivered,
        }
    }

    /// `None` unless the service logged the call, and the client received a status rather than a connection error.
    fn response_travel_ns(&self) -> Option<u64> {
        let received = received_response(self.call).filter(|received| received.outcome.status().is_some())?;
        let delivery = self.logged_arrival?;
        let sent_at = delivery.responded_at.or(self.effect_at).unwrap_or(delivery.arrived_at);
        Some(received.at.saturating_sub(sent_at))
    }

    /// A request that arrived or took effect after the timeout is simulated as delayed.
    fn is_request_delayed_past(&self, timed_out_at: u64) -> bool {
        // Several arrivals are simulated as copies without a delay.
        if self.call.deliveries.len() > 1 {
            return false;
        }
        let service_acted_at = self.effect_at.or(self.logged_arrival.map(|delivery| delivery.arrived_at));
        service_acted_at.is_some_and(|at| at > timed_out_at)
    }

    /// The log does not say how the call ended. But a client that had received a success would not have retried.
    fn response_fate_without_logged_end(&self) -> MessageDelivery {
        let was_retried = self.next_sent_at.is_some();
        let is_lost = match self.logged_arrival {
            Some(delivery) => delivery.is_response_lost || (was_retried && delivery.status.is_some_and(is_success)),
            // The service logged no arrival. If the call is assumed to have taken effect, a lost response explains the
            // retry.
            None => was_retried && self.must_assume_effect(),
        };
        if is_lost { MessageDelivery::Lost } else { MessageDelivery::Delivered }
    }
}
