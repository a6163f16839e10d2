//! Infers the fault of each call and lookup, so that a simulation reproduces the log.
//!
//! A call's fault has three parts: what happened to its request, at the service, and to its response. For example, a
//! call that took effect in time and still timed out has lost its response. A *lookup* is a read that checks on a call.
//! It is *stale* if it misses an effect that has already happened.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::contract::InProgress;
use retryscope_core::model::fault::{
    self, CallFault, Copies, LookupFault, LookupOutcome, MessageDelivery, RequestDelivery, ServiceOutcome,
};
use retryscope_core::model::{Fault, Scenario, SimDuration};
use retryscope_core::trace::{EventKind, Payload, Report};

use super::rounded;
use crate::import::finding::FindingKind;
use crate::import::input::time::{MILLISECOND_NS, SECOND_NS};
use crate::import::run::received_response;
use crate::import::task::{Call, Delivery, Evidence, Found, Outcome, Task, is_success};

/// Real latencies vary. A difference within this is no fault.
const JITTER: SimDuration = SimDuration::ms(50);

/// `baseline` gives the normal latency and processing time.
pub(super) fn of_calls(task: &Task, baseline: &Scenario) -> Vec<CallFault> {
    let may_be_duplicate =
        matches!(FindingKind::of(task), Some(FindingKind::Duplicate | FindingKind::PossibleDuplicate));
    let faults = task.calls.iter().enumerate().filter_map(|(index, call)| {
        let no_fault = CallFault::none(fault::Call::try_from(index as u64 + 1).ok()?);
        let view = CallView {
            task,
            call,
            next_sent_at: task.calls.get(index + 1).map(|next| next.sent_at),
            first: call.deliveries.first().filter(|first| !first.is_from_response),
            effect_at: call.deliveries.iter().find_map(|delivery| delivery.effects.first()).copied(),
            may_be_duplicate,
            baseline,
        };
        let fault =
            CallFault { request: view.request(), service: view.service(), response: view.response(), ..no_fault };
        (fault != no_fault).then_some(fault)
    });
    faults.collect()
}

/// If a read came after the effect, and the client still retried or gave up, that read is assumed to have been stale.
pub(super) fn of_lookups(task: &Task, baseline: &Scenario) -> Vec<LookupFault> {
    let first_effect = task.deliveries().flat_map(|delivery| &delivery.effects).min();
    let latency = baseline.network.latency.as_ms() * MILLISECOND_NS;
    let gave_up = task.reported().is_some_and(|status| status != Report::Completed);

    let mut faults = Vec::new();
    for (lookup, number) in task.lookups.iter().zip(1_u64..) {
        let Ok(number) = fault::Call::try_from(number) else { continue };
        let no_fault = LookupFault::none(number);
        match lookup.found {
            Found::Something => {}
            Found::Failed => faults.push(LookupFault { service: LookupOutcome::Error, ..no_fault }),
            Found::Lost => faults.push(LookupFault { request: MessageDelivery::Lost, ..no_fault }),
            Found::Unknown | Found::Nothing => {
                let carried_on = gave_up || task.calls.last().is_some_and(|call| call.sent_at >= lookup.at);
                let missed_effect =
                    task.is_timed && carried_on && first_effect.is_some_and(|at| *at <= lookup.at + latency);
                if !missed_effect {
                    continue;
                }
                // One more second, because the simulation's times differ.
                let lag = rounded((lookup.at + latency + SECOND_NS).saturating_sub(task.calls[0].sent_at));
                if lag > baseline.contract.reads.lag {
                    faults.push(LookupFault { service: LookupOutcome::Lag(lag), ..no_fault });
                }
            }
        }
    }
    faults.truncate(Fault::LONGEST_PLAN);
    faults
}

/// Makes each simulated lookup stale that would otherwise end the task before the log's last attempt.
///
/// [`of_lookups`] needs the time of the effect, which a client's log does not have.
pub(super) fn add_stale_lookups(task: &Task, scenario: &mut Scenario) {
    if task.lookups.is_empty() || task.lookups.iter().any(|lookup| lookup.found == Found::Something) {
        return;
    }
    for _ in 0..Fault::LONGEST_PLAN {
        let Some(stale) = premature_lookup(scenario, task.attempts().len()) else { return };
        let lookups = &mut scenario.fault.plan.lookups;
        match lookups.binary_search_by_key(&stale.lookup, |fault| fault.lookup) {
            Ok(index) => lookups[index] = stale,
            Err(index) if lookups.len() < Fault::LONGEST_PLAN => lookups.insert(index, stale),
            Err(_) => return,
        }
    }
}

/// The fault that hides the effect from the first lookup that finds it, if the simulation then lacks an attempt.
fn premature_lookup(scenario: &Scenario, logged_attempts: usize) -> Option<LookupFault> {
    let trace = RunSpec::of(scenario.clone()).simulate().ok()?;
    let attempts = trace.events().iter().filter(|event| matches!(event.what, EventKind::AttemptStarted { .. }));
    if attempts.count() >= logged_attempts {
        return None;
    }

    trace.events().iter().find_map(|event| {
        let EventKind::Read { lookup, found: Some(_), .. } = event.what else { return None };
        let Payload::Lookup { number, .. } = trace.message(lookup).payload else { return None };
        // The read goes back to before the run began.
        let lag = SimDuration::secs(event.at.as_ms() / 1_000 + 1).min(SimDuration::MAX);
        let no_fault = LookupFault::none(fault::Call::try_from(u64::from(number)).ok()?);
        Some(LookupFault { service: LookupOutcome::Lag(lag), ..no_fault })
    })
}

/// One call, with the facts about its task that its fault depends on.
struct CallView<'a> {
    task: &'a Task,
    call: &'a Call,
    next_sent_at: Option<u64>,
    /// The call's first delivery in the service's log.
    first: Option<&'a Delivery>,
    effect_at: Option<u64>,
    /// Whether the task is a duplicate or a possible duplicate.
    may_be_duplicate: bool,
    baseline: &'a Scenario,
}

impl CallView<'_> {
    fn had_no_effect(&self) -> bool {
        self.task.evidence == Evidence::Observed && self.effect_at.is_none()
    }

    fn is_service_unobserved(&self) -> bool {
        self.task.evidence == Evidence::Unobserved || self.task.deliveries().any(|delivery| delivery.is_from_response)
    }

    /// Whether the call had an effect that the log does not show, if the suspected duplicate is real.
    fn is_suspected_of_effect(&self) -> bool {
        self.may_be_duplicate && self.is_service_unobserved() && self.call.is_ambiguous()
    }

    fn service(&self) -> ServiceOutcome {
        // The status that the client received counts, even if a gateway sent it.
        match self.call.status().or(self.first.and_then(|first| first.status)) {
            Some(500..=599) if self.effect_at.is_some() || self.is_suspected_of_effect() => ServiceOutcome::ErrorAfter,
            Some(503) => ServiceOutcome::Unavailable,
            Some(500..=599) => ServiceOutcome::ErrorBefore,
            Some(429) => {
                // `Retry-After` is in whole seconds.
                let delay = self.task.backoff_after(self.call, self.next_sent_at).map_or(SimDuration::ZERO, rounded);
                let retry_after = SimDuration::secs(delay.as_ms() / 1_000).min(ServiceOutcome::RETRY_AFTER_MAX);
                ServiceOutcome::RateLimited { retry_after }
            }
            // The request arrived, but the service neither acted nor responded.
            None if self.first.is_some() && self.had_no_effect() && self.call.timed_out_at().is_some() => {
                ServiceOutcome::Crash
            }
            _ => ServiceOutcome::Works,
        }
    }

    fn request(&self) -> RequestDelivery {
        let call = self.call;
        // A reset without an effect is simulated on the request, even if the service logged an arrival.
        let was_cut_off = self.had_no_effect() && call.outcome() == Some(Outcome::Reset);
        let first = match (self.first, call.outcome()) {
            (Some(first), _) if !was_cut_off => first,
            (_, Some(Outcome::NotSent)) => return RequestDelivery::Refused,
            // Without the service's log, nothing shows that the request was lost.
            _ if self.is_service_unobserved() => return RequestDelivery::Once(MessageDelivery::Delivered),
            (_, Some(Outcome::Reset)) => return RequestDelivery::Once(MessageDelivery::Reset),
            (_, Some(Outcome::TimedOut) | None) => return RequestDelivery::Once(MessageDelivery::Lost),
            (_, Some(_)) => return RequestDelivery::Once(MessageDelivery::Delivered),
        };

        if let [_, between @ .., last] = call.deliveries.as_slice() {
            let apart = rounded(last.arrived_at.saturating_sub(first.arrived_at) / (between.len() as u64 + 1));
            return RequestDelivery::Copied { copies: Copies::nearest(call.deliveries.len()), apart };
        }
        let delay = match self.effect_at.filter(|effect| call.timed_out_at().is_some_and(|at| *effect > at)) {
            Some(effect_at) => self.delay_until(effect_at),
            None => self.unusual_latency(first.arrived_at.saturating_sub(call.sent_at)),
        };
        RequestDelivery::Once(delay.map_or(MessageDelivery::Delivered, MessageDelivery::Delayed))
    }

    /// To the client, an effect after its timeout looks like a slow request, whatever the cause.
    fn delay_until(&self, effect_at: u64) -> Option<SimDuration> {
        let latency = self.baseline.network.latency;
        let processing = self.baseline.contract.processing;
        let strategy = &self.baseline.strategy;
        let delay = rounded(effect_at.saturating_sub(self.call.sent_at + processing.as_ms() * MILLISECOND_NS));

        // Simulated requests all take equally long, so two only race if the first arrives in the middle of the next.
        let middle_of_next =
            strategy.timeout + strategy.backoff.first + latency + SimDuration::ms(processing.as_ms() / 2);
        let must_race = self.next_sent_at.is_some() && self.baseline.contract.in_progress == InProgress::BothRun;
        let delay = if must_race { delay.min(middle_of_next) } else { delay };
        (delay > latency).then_some(delay)
    }

    fn response(&self) -> MessageDelivery {
        let acted_at = self.effect_at.or(self.first.map(|first| first.arrived_at));
        let may_have_arrived = acted_at.is_some() || self.is_service_unobserved();
        let received = received_response(self.call).filter(|received| received.outcome.status().is_some());
        if let Some((received, first)) = received.zip(self.first) {
            let sent_at = first.responded_at.or(acted_at).unwrap_or(received.at);
            let delay = self.unusual_latency(received.at.saturating_sub(sent_at));
            return delay.map_or(MessageDelivery::Delivered, MessageDelivery::Delayed);
        }

        let is_lost = match (self.call.end, self.first) {
            (Some(end), _) if end.outcome == Outcome::Reset && may_have_arrived && !self.had_no_effect() => {
                return MessageDelivery::Reset;
            }
            (Some(end), _) if end.outcome == Outcome::TimedOut => {
                // A copy arrives in time, however slow the original was.
                let was_in_time = self.call.deliveries.len() > 1 || acted_at.is_none_or(|at| at <= end.at);
                may_have_arrived && was_in_time && self.service() != ServiceOutcome::Crash
            }
            // A client that had received the success would not have called again.
            (None, Some(first)) => {
                first.is_response_lost || (self.next_sent_at.is_some() && first.status.is_some_and(is_success))
            }
            (None, None) => self.next_sent_at.is_some() && self.is_suspected_of_effect(),
            _ => false,
        };
        if is_lost { MessageDelivery::Lost } else { MessageDelivery::Delivered }
    }

    /// `None` if the latency is between half and twice the normal one, give or take `JITTER`.
    fn unusual_latency(&self, ns: u64) -> Option<SimDuration> {
        let normal = self.baseline.network.latency;
        let latency = rounded(ns);
        (latency > normal + normal + JITTER || normal > latency + latency + JITTER).then_some(latency)
    }
}
