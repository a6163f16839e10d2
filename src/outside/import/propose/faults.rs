//! Infers the fault of each call, so that a simulation reproduces the log.
//!
//! A fault has three parts, and a failure is blamed on the earliest part that fits the log:
//!
//! | The client saw | The service's log shows | Request | Service | Response |
//! |---|---|---|---|---|
//! | A timeout | No arrival | Lost | | |
//! | A timeout | An arrival that surely had no effect | | Crash | |
//! | A timeout | An effect in time, or there is no such log | | | Lost |
//! | A reset | No arrival, or one that surely had no effect | Reset | | |
//! | A reset | An arrival that may have had an effect | | | Reset |
//! | A 5xx | An effect, or one is assumed to explain a suspected duplicate | | Error after the effect | |
//! | A 503 | No effect | | Unavailable | |
//! | Another 5xx | No effect | | Error before the effect | |
//! | A 429 | Anything | | Rate limited | |

mod lookups;
mod request;
mod response;

use retryscope_core::model::fault::{self, CallFault, ServiceOutcome};
use retryscope_core::model::{Scenario, SimDuration};

pub(super) use self::lookups::{add_stale_lookups, lookup_faults};
use super::rounded_duration;
use crate::evidence::Source;
use crate::import::finding::FindingKind;
use crate::import::task::{Call, Delivery, EffectVisibility, Task};

/// Real latencies vary. A difference within this is not a fault.
const JITTER: SimDuration = SimDuration::ms(50);

/// The faults of those calls that had one. The scenario gives the normal latency and processing time.
pub(super) fn call_faults(task: &Task, scenario_without_faults: &Scenario) -> Vec<CallFault> {
    let may_be_duplicate =
        matches!(FindingKind::of(task), Some(FindingKind::Duplicate | FindingKind::PossibleDuplicate));
    let service_log = ServiceLog::of(task);
    let faults = task.calls.iter().enumerate().filter_map(|(index, call)| {
        let call_number = fault::Call::try_from(index as u64 + 1).ok()?;
        let no_fault = CallFault::none(call_number);
        let evidence = CallEvidence {
            task,
            call,
            next_sent_at: task.calls.get(index + 1).map(|next| next.sent_at),
            logged_arrival: call.deliveries.first().filter(|first| !first.is_synthetic),
            effect_at: call.deliveries.iter().find_map(|delivery| delivery.effect_times.first()).copied(),
            service_log,
            may_be_duplicate,
            scenario_without_faults,
        };

        let request = evidence.request_fate();
        let service = evidence.service_outcome();
        let response = evidence.response_fate(request, service);
        let fault = CallFault { request, service, response, ..no_fault };
        (fault != no_fault).then_some(fault)
    });
    faults.collect()
}

/// What can be concluded if the service's log lacks something.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ServiceLog {
    /// It shows arrivals and effects, such as database writes. So a call without a logged effect surely had none.
    ShowsEffects,
    /// A call without a logged arrival did not arrive, but one that arrived may have had an unlogged effect.
    ShowsArrivals,
    /// It is missing, or does not show whether the task had any effect. So its gaps prove nothing.
    Unusable,
}

impl ServiceLog {
    fn of(task: &Task) -> Self {
        // If the service logged nothing, the import may make up *synthetic* deliveries from the client's responses.
        if task.deliveries().any(|delivery| delivery.is_synthetic) {
            return Self::Unusable;
        }
        match task.effect_visibility {
            EffectVisibility::Conclusive(Source::Observed) => Self::ShowsEffects,
            // The deliveries are real, so the service logged arrivals. Their effects are inferred or partly unknown.
            EffectVisibility::Conclusive(Source::Inferred) | EffectVisibility::AtLeastOne => Self::ShowsArrivals,
            EffectVisibility::Unknown => Self::Unusable,
        }
    }
}

/// One call, with the facts about its task that its fault depends on. Times are nanoseconds.
struct CallEvidence<'a> {
    task: &'a Task,
    call: &'a Call,
    next_sent_at: Option<u64>,
    /// The call's first arrival in the service's own log.
    logged_arrival: Option<&'a Delivery>,
    effect_at: Option<u64>,
    service_log: ServiceLog,
    may_be_duplicate: bool,
    scenario_without_faults: &'a Scenario,
}

impl CallEvidence<'_> {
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

    fn is_known_to_have_no_effect(&self) -> bool {
        self.service_log == ServiceLog::ShowsEffects && self.effect_at.is_none()
    }

    /// Whether to assume an effect that the log cannot show, so that the simulation reproduces the suspected duplicate.
    fn must_assume_effect(&self) -> bool {
        self.may_be_duplicate && self.service_log == ServiceLog::Unusable && self.call.is_ambiguous()
    }

    /// A message's travel time, if it is far from the normal latency. If 100 ms is normal, that is over 250 ms or under
    /// 25 ms. A fast message also becomes `Delayed`, because that fault replaces the latency instead of adding to it.
    fn unusual_latency(&self, travel_ns: u64) -> Option<SimDuration> {
        let normal = self.scenario_without_faults.network.latency;
        let latency = rounded_duration(travel_ns);
        let is_much_slower = latency > normal + normal + JITTER;
        if is_much_slower {
            return Some(latency);
        }
        let is_much_faster = normal > latency + latency + JITTER;
        is_much_faster.then_some(latency)
    }
}
