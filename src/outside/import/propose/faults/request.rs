//! Infers what the network did to a call's request, so that a simulation reproduces the log.
//!
//! For example, a call timed out after 30 s. If the service logged its effect at 90 s, the request was delayed. If the
//! service's log has no arrival, the request was lost. The log's times are nanoseconds.

use retryscope_core::model::contract::InProgress;
use retryscope_core::model::fault::{Copies, MessageDelivery, RequestDelivery};
use retryscope_core::model::{Scenario, SimDuration};

use super::{CallEvidence, ServiceLog};
use crate::import::input::time::MILLISECOND_NS;
use crate::import::propose::rounded_duration;
use crate::import::task::CallOutcome;

impl CallEvidence<'_> {
    pub(super) fn request_fate(&self) -> RequestDelivery {
        let call = self.call;
        let Some(first) = self.logged_arrival else { return self.fate_without_logged_arrival() };
        // The request arrived, but the connection was reset, and there was no effect. A simulated arrival would cause
        // an effect. So the reset is simulated before the arrival.
        if self.is_known_to_have_no_effect() && call.outcome() == Some(CallOutcome::ConnectionReset) {
            return RequestDelivery::Once(MessageDelivery::Reset);
        }

        // Several arrivals are simulated as evenly spaced copies.
        if let [_, .., last] = call.deliveries.as_slice() {
            let gap_count = call.deliveries.len() as u64 - 1;
            let apart = rounded_duration(last.arrived_at.saturating_sub(first.arrived_at) / gap_count);
            return RequestDelivery::Copied { copies: Copies::nearest(call.deliveries.len()), apart };
        }

        let delay = match (self.effect_at, call.timed_out_at()) {
            (Some(effect_at), Some(timed_out_at)) if effect_at > timed_out_at => self.delay_for_late_effect(effect_at),
            _ => self.unusual_latency(first.arrived_at.saturating_sub(call.sent_at)),
        };
        RequestDelivery::Once(delay.map_or(MessageDelivery::Delivered, MessageDelivery::Delayed))
    }

    fn fate_without_logged_arrival(&self) -> RequestDelivery {
        if self.call.outcome() == Some(CallOutcome::NotSent) {
            return RequestDelivery::Refused;
        }
        // Without a usable log from the service, nothing shows that the request was lost.
        if self.service_log == ServiceLog::Unusable {
            return RequestDelivery::Once(MessageDelivery::Delivered);
        }
        // Unless a response came back, the request is simulated as failing on its way.
        RequestDelivery::Once(match self.call.outcome() {
            Some(CallOutcome::ConnectionReset) => MessageDelivery::Reset,
            Some(CallOutcome::TimedOut) | None => MessageDelivery::Lost,
            Some(_) => MessageDelivery::Delivered,
        })
    }

    /// The request delay that puts the effect at `effect_at`. `None` if the normal latency is enough.
    ///
    /// To the client, an effect after its timeout looks like a slow request, whatever the real cause.
    fn delay_for_late_effect(&self, effect_at: u64) -> Option<SimDuration> {
        let contract = &self.scenario_without_faults.contract;
        // If the effect came 90 s after the call was sent, and processing takes 2 s, the request travelled for 88 s.
        let processing_ns = contract.processing.as_ms() * MILLISECOND_NS;
        let delay = rounded_duration(effect_at.saturating_sub(self.call.sent_at + processing_ns));

        // `BothRun` means that the service runs two requests with one key, if they are in progress at the same time.
        // To reproduce such a duplicate, this request must arrive before the service has finished the retry.
        // If the retry is processed from 31 s to 33 s, the 88 s are therefore cut to 32 s.
        let must_overlap_retry = self.next_sent_at.is_some() && contract.in_progress == InProgress::BothRun;
        let delay = if must_overlap_retry { delay.min(self.time_until_retry_is_half_processed()) } else { delay };
        (delay > self.scenario_without_faults.network.latency).then_some(delay)
    }

    /// Measured in the simulation, from the sending of this call.
    fn time_until_retry_is_half_processed(&self) -> SimDuration {
        let Scenario { strategy, network, contract, .. } = self.scenario_without_faults;
        let until_retry_arrives = strategy.timeout + strategy.backoff.first + network.latency;
        until_retry_arrives + SimDuration::ms(contract.processing.as_ms() / 2)
    }
}
