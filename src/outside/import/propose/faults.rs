//! Infers the fault of each call, so that a simulation reproduces the log.
//!
//! A call's fault has three parts: what happened to its request, at the service, and to its response. For example, a
//! call that took effect in time and still timed out has lost its response.
//!
//! The fault also depends on how much was logged. Suppose that a call timed out, and no arrival was logged:
//!
//! | The import has | Conclusion |
//! |---|---|
//! | The logs of both the client and the service | The request was lost, or else the service would have logged it. |
//! | Only the client's log | The request may have arrived, so the response is assumed to be lost. |
//!
//! The log's times are nanoseconds.

mod lookups;

use retryscope_core::model::contract::InProgress;
use retryscope_core::model::fault::{self, CallFault, Copies, MessageDelivery, RequestDelivery, ServiceOutcome};
use retryscope_core::model::{Scenario, SimDuration};

pub(super) use self::lookups::{add_stale_lookups, lookup_faults};
use super::rounded_duration;
use crate::import::finding::FindingKind;
use crate::import::input::time::MILLISECOND_NS;
use crate::import::run::received_response;
use crate::import::task::{Call, CallOutcome, Delivery, EffectVisibility, Task, is_success};

/// Real latencies vary. A difference within this is not a fault.
const JITTER: SimDuration = SimDuration::ms(50);

/// The faults of those calls that had one. The scenario gives the normal latency and processing time.
pub(super) fn call_faults(task: &Task, scenario_without_faults: &Scenario) -> Vec<CallFault> {
    let may_be_duplicate =
        matches!(FindingKind::of(task), Some(FindingKind::Duplicate | FindingKind::PossibleDuplicate));
    let faults = task.calls.iter().enumerate().filter_map(|(index, call)| {
        let call_number = fault::Call::try_from(index as u64 + 1).ok()?;
        let no_fault = CallFault::none(call_number);
        let evidence = CallEvidence {
            task,
            call,
            next_sent_at: task.calls.get(index + 1).map(|next| next.sent_at),
            logged_arrival: call.deliveries.first().filter(|first| !first.is_synthetic),
            effect_at: call.deliveries.iter().find_map(|delivery| delivery.effect_times.first()).copied(),
            may_be_duplicate,
            scenario_without_faults,
        };
        let fault = CallFault {
            request: evidence.request_fate(),
            service: evidence.service_outcome(),
            response: evidence.response_fate(),
            ..no_fault
        };
        (fault != no_fault).then_some(fault)
    });
    faults.collect()
}

/// One call, with the facts about its task that its fault depends on.
struct CallEvidence<'a> {
    task: &'a Task,
    call: &'a Call,
    next_sent_at: Option<u64>,
    /// The call's first arrival in the service's own log. A *synthetic* delivery does not count, because the import
    /// made it up from the client's response.
    logged_arrival: Option<&'a Delivery>,
    effect_at: Option<u64>,
    may_be_duplicate: bool,
    scenario_without_faults: &'a Scenario,
}

impl CallEvidence<'_> {
    /// Whether the log shows the task's effects directly, for example as database writes, and has none for this call.
    fn is_known_to_have_no_effect(&self) -> bool {
        self.task.effect_visibility == EffectVisibility::Observed && self.effect_at.is_none()
    }

    fn lacks_service_log(&self) -> bool {
        // A log from which no effects could be counted is treated as having only the client's side.
        if self.task.effect_visibility == EffectVisibility::Unobserved {
            return true;
        }
        // The import makes up synthetic deliveries only if the service logged none.
        self.task.deliveries().any(|delivery| delivery.is_synthetic)
    }

    /// Whether to assume an effect that the log cannot show, so that the simulation reproduces the suspected duplicate.
    fn must_assume_effect(&self) -> bool {
        self.may_be_duplicate && self.lacks_service_log() && self.call.is_ambiguous()
    }

    fn service_outcome(&self) -> ServiceOutcome {
        // The two logs may disagree, as when a gateway sends 504 and the service sends 201. The client's status wins.
        match self.call.status().or(self.logged_arrival.and_then(|first| first.status)) {
            // A server error comes either after the effect or before it.
            Some(500..=599) if self.effect_at.is_some() || self.must_assume_effect() => ServiceOutcome::ErrorAfter,
            Some(503) => ServiceOutcome::Unavailable,
            Some(500..=599) => ServiceOutcome::ErrorBefore,
            Some(429) => {
                // The client is assumed to have waited as long as `Retry-After` said, which is in whole seconds.
                let delay =
                    self.task.backoff_after(self.call, self.next_sent_at).map_or(SimDuration::ZERO, rounded_duration);
                let retry_after = SimDuration::secs(delay.as_ms() / 1_000).min(ServiceOutcome::RETRY_AFTER_MAX);
                ServiceOutcome::RateLimited { retry_after }
            }
            None if self.arrived_but_was_dropped() => ServiceOutcome::Crash,
            _ => ServiceOutcome::Works,
        }
    }

    /// Whether the request arrived, but had no effect and timed out.
    fn arrived_but_was_dropped(&self) -> bool {
        self.logged_arrival.is_some() && self.is_known_to_have_no_effect() && self.call.timed_out_at().is_some()
    }

    fn request_fate(&self) -> RequestDelivery {
        let call = self.call;
        let Some(first) = self.logged_arrival else { return self.fate_without_logged_arrival() };
        // The request arrived, but the connection was reset, and there was no effect. A simulated arrival would cause
        // an effect. So this call is treated as if no arrival had been logged.
        if self.is_known_to_have_no_effect() && call.outcome() == Some(CallOutcome::ConnectionReset) {
            return self.fate_without_logged_arrival();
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
        // Without the service's log, nothing shows that the request was lost.
        if self.lacks_service_log() {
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

    fn response_fate(&self) -> MessageDelivery {
        // If both sides logged the exchange, the response can only have been delayed, and not lost.
        // `received_response` is whatever reached the client, even after its timeout. That includes connection errors,
        // which are excluded here because they have no status.
        if let Some(received) = received_response(self.call)
            && received.outcome.status().is_some()
            && let Some(delivery) = self.logged_arrival
        {
            let response_sent_at = delivery.responded_at.or(self.effect_at).unwrap_or(delivery.arrived_at);
            let delay = self.unusual_latency(received.at.saturating_sub(response_sent_at));
            return delay.map_or(MessageDelivery::Delivered, MessageDelivery::Delayed);
        }

        let may_have_taken_effect = self.may_have_arrived() && !self.is_known_to_have_no_effect();
        if self.call.outcome() == Some(CallOutcome::ConnectionReset) && may_have_taken_effect {
            return MessageDelivery::Reset;
        }
        if self.is_response_lost() { MessageDelivery::Lost } else { MessageDelivery::Delivered }
    }

    fn may_have_arrived(&self) -> bool {
        self.effect_at.is_some() || self.logged_arrival.is_some() || self.lacks_service_log()
    }

    /// Whether a fault of the request or of the service already accounts for the call's timeout.
    fn has_other_cause_of_timeout(&self, timed_out_at: u64) -> bool {
        let was_request_lost = !self.may_have_arrived();
        if was_request_lost || self.service_outcome() == ServiceOutcome::Crash {
            return true;
        }

        // Several arrivals are simulated as copies without a delay, so only a lost response can cause the timeout.
        if self.call.deliveries.len() > 1 {
            return false;
        }
        // A request that arrived or took effect after the timeout is simulated as delayed, which explains the timeout.
        let service_acted_at = self.effect_at.or(self.logged_arrival.map(|delivery| delivery.arrived_at));
        service_acted_at.is_some_and(|at| at > timed_out_at)
    }

    fn is_response_lost(&self) -> bool {
        if let Some(timed_out_at) = self.call.timed_out_at() {
            return !self.has_other_cause_of_timeout(timed_out_at);
        }
        if self.call.end.is_some() {
            return false;
        }

        // The log does not say how the call ended. But a client that had received a success would not have retried.
        let was_retried = self.next_sent_at.is_some();
        match self.logged_arrival {
            Some(delivery) => delivery.is_response_lost || (was_retried && delivery.status.is_some_and(is_success)),
            None => was_retried && self.must_assume_effect(),
        }
    }

    /// The travel time to put in `Delayed`. It replaces the normal latency, so it can also make a message faster.
    /// `None` if the latency is between half and twice the normal one, give or take `JITTER`.
    fn unusual_latency(&self, ns: u64) -> Option<SimDuration> {
        let normal = self.scenario_without_faults.network.latency;
        let latency = rounded_duration(ns);
        let is_much_slower = latency > normal + normal + JITTER;
        if is_much_slower {
            return Some(latency);
        }
        let is_much_faster = normal > latency + latency + JITTER;
        is_much_faster.then_some(latency)
    }
}
