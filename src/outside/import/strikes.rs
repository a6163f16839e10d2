//! What went wrong with each call, so that a simulation comes to what was seen.

use super::moment::tidy;
use super::observed::heard;
use super::task::{Call, Effects, End, Found, Look, Served, Task, is_success};
use crate::model::contract::InProgress;
use crate::model::fault::{
    self, CallFault, Copies, LookupFault, LookupOutcome, MessageDelivery, RequestDelivery, ServiceOutcome,
};
use crate::model::{Fault, Scenario, Span};

/// Messages that were seen never take quite the same. What is within this is no fault.
const JITTER: Span = Span::ms(50);

/// What struck the calls, in their order. `usual`: how long messages and the service take where nothing does.
pub(super) fn strikes(task: &Task, usual: &Scenario) -> Vec<CallFault> {
    let nexts = task.calls.iter().skip(1).map(|next| Some(next.sent)).chain([None]);
    let strikes = task.calls.iter().zip(nexts).zip(1_u64..).filter_map(|((call, next), n)| {
        let none = CallFault::none(fault::Call::try_from(n).ok()?);
        let done = call.served.iter().find_map(|served| served.effects.first()).copied();
        let one = Struck { task, call, next, first: call.served.first(), done, usual };
        let strike = CallFault { request: one.request(), service: one.service(), response: one.response(), ..none };
        Some(strike).filter(|strike| *strike != none)
    });
    strikes.collect()
}

/// What struck the reads, as far as it is known. Who went on as if nothing was done is taken to have read what was there
/// before its first call.
pub(super) fn strikes_of_reads(task: &Task, usual: &Scenario) -> Vec<LookupFault> {
    let effects = task.calls.iter().flat_map(|call| &call.served).flat_map(|served| &served.effects);
    let first = effects.min();
    let latency = usual.network.latency.as_ms() * 1_000_000;
    let stood = |look: &Look| first.is_some_and(|at| *at <= look.at + latency);
    let struck = task.reads.iter().zip(1_u64..).filter_map(|(look, n)| {
        let none = LookupFault::none(fault::Call::try_from(n).ok()?);
        match look.found {
            Found::Failed => Some(LookupFault { service: LookupOutcome::Error, ..none }),
            Found::Lost => Some(LookupFault { request: MessageDelivery::Lost, ..none }),
            Found::Unknown | Found::Nothing if stood(look) && task.went_on_after(look) => {
                // A second more, since the simulation takes other times.
                let since = tidy((look.at + latency + 1_000_000_000).saturating_sub(task.calls[0].sent));
                let lag = Some(since).filter(|since| *since > usual.contract.reads.lag);
                lag.map(|lag| LookupFault { service: LookupOutcome::Lag(lag), ..none })
            }
            Found::Unknown | Found::Something | Found::Nothing => None,
        }
    });
    struck.take(Fault::LONGEST_PLAN).collect()
}

struct Struck<'a> {
    task: &'a Task,
    call: &'a Call,
    /// When the next was sent.
    next: Option<u64>,
    /// What the service did for it when it came first.
    first: Option<&'a Served>,
    /// When it took effect.
    done: Option<u64>,
    usual: &'a Scenario,
}

impl Struck<'_> {
    /// Whether it is known that it had no effect.
    fn was_in_vain(&self) -> bool {
        self.task.effects == Effects::Seen && self.done.is_none()
    }

    fn service(&self) -> ServiceOutcome {
        // What the client heard counts, whoever said it.
        match self.call.status().or(self.first.and_then(|first| first.status)) {
            Some(500..=599) if self.done.is_some() => ServiceOutcome::ErrorAfter,
            Some(503) => ServiceOutcome::Unavailable,
            Some(500..=599) => ServiceOutcome::ErrorBefore,
            Some(429) => {
                // It is asked for in whole seconds.
                let pause = self.task.pause(self.call, self.next).map_or(Span::ZERO, tidy);
                let retry_after = Span::secs(pause.as_ms() / 1_000).min(ServiceOutcome::RETRY_AFTER_MAX);
                ServiceOutcome::RateLimited { retry_after }
            }
            None if self.first.is_some() && self.was_in_vain() && self.call.gave_up().is_some() => {
                ServiceOutcome::Crash
            }
            _ => ServiceOutcome::Works,
        }
    }

    fn request(&self) -> RequestDelivery {
        let call = self.call;
        let latency = self.usual.network.latency;
        let once = RequestDelivery::Once;
        let Some(first) = self.first.filter(|_| !(self.was_in_vain() && call.broke())) else {
            return once(match call.end {
                // Of a service that was not seen, nobody knows that it was not reached.
                _ if self.task.effects == Effects::NotSeen => MessageDelivery::Delivered,
                Some((_, End::Answered(_))) => MessageDelivery::Delivered,
                Some((_, End::Broke)) => MessageDelivery::Reset,
                Some((_, End::TimedOut)) | None => MessageDelivery::Lost,
            });
        };
        if let [_, rest @ .., last] = call.served.as_slice() {
            let apart = tidy(last.from.saturating_sub(first.from) / (rest.len() as u64 + 1));
            return RequestDelivery::Copied { copies: Copies::nearest(call.served.len()), apart };
        }
        let way = match self.done.filter(|done| call.gave_up().is_some_and(|at| *done > at)) {
            // Whatever held it up, the client could not tell it from a long way.
            Some(done) => {
                let work = self.usual.contract.processing;
                let policy = &self.usual.strategy;
                let way = tidy(done.saturating_sub(call.sent + work.as_ms() * 1_000_000));
                // The simulated service works as long on one as on the other: both are in work only where the first comes in
                // the midst of the next.
                let midst = policy.timeout + policy.backoff.first + latency + Span::ms(work.as_ms() / 2);
                let meets = self.next.is_some() && self.usual.contract.in_progress == InProgress::BothRun;
                Some(if meets { way.min(midst) } else { way }).filter(|way| *way > latency)
            }
            None => self.odd(first.from.saturating_sub(call.sent)),
        };
        once(way.map_or(MessageDelivery::Delivered, MessageDelivery::Delayed))
    }

    fn response(&self) -> MessageDelivery {
        let acted = self.done.or(self.first.map(|first| first.from));
        let was_reached = acted.is_some() || self.task.effects == Effects::NotSeen;
        if let (Some((_, at, Some(_))), Some(first)) = (heard(self.call), self.first) {
            let back = self.odd(at.saturating_sub(first.to.or(acted).unwrap_or(at)));
            return back.map_or(MessageDelivery::Delivered, MessageDelivery::Delayed);
        }
        match (&self.call.end, self.first) {
            (Some((_, End::Broke)), _) if was_reached && !self.was_in_vain() => MessageDelivery::Reset,
            (Some((at, End::TimedOut)), _)
                // A copy comes in time, however long the first was on its way.
                if was_reached
                    && (self.call.served.len() > 1 || acted.is_none_or(|acted| acted <= *at))
                    && self.service() != ServiceOutcome::Crash =>
            {
                MessageDelivery::Lost
            }
            // Nobody calls again who heard of a success.
            (None, Some(first)) if first.lost || (self.next.is_some() && first.status.is_some_and(is_success)) => {
                MessageDelivery::Lost
            }
            _ => MessageDelivery::Delivered,
        }
    }

    /// How long a message took, where that is out of the ordinary.
    fn odd(&self, took: u64) -> Option<Span> {
        let usual = self.usual.network.latency;
        Some(tidy(took)).filter(|took| *took > usual + usual + JITTER || usual > *took + *took + JITTER)
    }
}
