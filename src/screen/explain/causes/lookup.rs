//! Why a lookup did not prevent a retry.
//!
//! Before it retries, an agent may look for its effect in the ledger. That lookup can give no result, or a result that
//! misses the effect: a lookup at 33 s finds nothing if request 1 takes 90 s to arrive.

use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{Event, EventKind, Message, Payload};

use super::{ACTIONS_SEARCHED, Cause, RunHistory, StageAnchor};

/// Why a lookup gave no result.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LookupFailure {
    Impossible,
    ServiceDown,
    TimedOut,
    Error,
}

/// Why a lookup did not find an effect.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LookupMiss {
    NoResult(LookupFailure),
    /// The ledger was read while the request was in flight.
    BeforeArrival,
    /// The ledger was read while the service was working on the request.
    BeforeEffect,
    /// The effect existed, but the lookup read data that was this old.
    StaleData(SimDuration),
    /// The effect was visible, but it did not match the lookup's query.
    NoMatch,
}

/// The service's read of its ledger for a lookup.
struct LedgerRead {
    at: Time,
    /// How old the data was.
    lag: SimDuration,
}

impl LookupFailure {
    pub(super) const fn clause(self) -> &'static str {
        match self {
            Self::Impossible => "no lookup was possible",
            Self::ServiceDown => "the service was down for the lookup",
            Self::TimedOut => "the lookup timed out",
            Self::Error => "the lookup failed",
        }
    }
}

impl LookupMiss {
    /// `request` and `effect` are the names of the request and of the effect that it had.
    pub(super) fn clause(self, request: &str, effect: &str) -> String {
        match self {
            Self::NoResult(failure) => failure.clause().to_owned(),
            Self::BeforeArrival => format!("the lookup ran before {request} arrived"),
            Self::BeforeEffect => format!("the lookup ran before {request} had finished"),
            Self::StaleData(lag) => stale_data_clause(effect, lag),
            Self::NoMatch => format!("the lookup did not match {effect}"),
        }
    }
}

fn stale_data_clause(effect: &str, lag: SimDuration) -> String {
    format!("the lookup missed {effect} in stale data, {} old", lag.human())
}

impl RunHistory<'_> {
    /// The agent's last lookup up to `until` that missed an existing effect because it read old data.
    pub(super) fn stale_lookup_cause(self, agent: AgentId, effect: &Charge, until: Time) -> Option<Cause> {
        let actions = self.trace.service_actions(until).iter().rev().take(ACTIONS_SEARCHED);
        actions.filter_map(|action| action.event(self.trace)).find_map(|event| {
            let EventKind::Read { lookup, found: None, lag } = event.what else { return None };
            if event.agent != agent || !(effect.at..effect.at + lag).contains(&event.at) {
                return None;
            }
            let clause = stale_data_clause(&self.trace.effect_id(effect.id), lag);
            Some(Cause::new(event.at, StageAnchor::Service(lookup), &clause))
        })
    }

    /// Why the lookup that ended with this event gave no result. `None` if it gave one, or the event ends no lookup.
    pub(super) fn lookup_failure(self, end: &Event) -> Option<LookupFailure> {
        let (lookup, failure) = match end.what {
            EventKind::LookupTimedOut { lookup } => (lookup, LookupFailure::TimedOut),
            EventKind::LookupImpossible { .. } => return Some(LookupFailure::Impossible),
            EventKind::Arrived(id) => match self.trace.message(id).payload {
                Payload::LookupFailed { to } => (to, LookupFailure::Error),
                _ => return None,
            },
            _ => return None,
        };
        let has_arrived = self.trace.message(lookup).arrives_at().is_some_and(|at| at <= end.at);
        Some(if has_arrived && self.arrived_during_outage(lookup) { LookupFailure::ServiceDown } else { failure })
    }

    /// Why the lookup that ended with this event did not find `effect`.
    ///
    /// Suppose that a request arrives at 10 s and takes effect at 20 s, and that the read lag is 5 s:
    ///
    /// | The ledger is read | Result |
    /// |---|---|
    /// | Never, or its result does not reach the agent in time | `NoResult` |
    /// | At 8 s | `BeforeArrival` |
    /// | At 15 s | `BeforeEffect` |
    /// | At 22 s | `StaleData` |
    /// | At 30 s | `NoMatch` |
    pub(super) fn lookup_miss(self, end: &Event, effect: &Charge) -> LookupMiss {
        let result_message = end.what.message().map(|id| self.trace.message(id));
        let Some(read) = result_message.and_then(|result| self.ledger_read_for(result)) else {
            return LookupMiss::NoResult(self.lookup_failure(end).unwrap_or(LookupFailure::Error));
        };

        let arrival = effect.request.and_then(|request| self.trace.message(request).arrives_at());
        if arrival.is_some_and(|at| at > read.at) {
            LookupMiss::BeforeArrival
        } else if effect.at > read.at {
            LookupMiss::BeforeEffect
        } else if effect.at + read.lag > read.at {
            LookupMiss::StaleData(read.lag)
        } else {
            LookupMiss::NoMatch
        }
    }

    fn ledger_read_for(self, result: &Message) -> Option<LedgerRead> {
        let Payload::LookupResult { to: lookup_id, .. } = result.payload else { return None };
        let since_lookup = self.events_after(self.trace.message(lookup_id));
        since_lookup.take_while(|event| event.at <= result.sent_at).find_map(|event| match event.what {
            EventKind::Read { lookup, lag, .. } if lookup == lookup_id => Some(LedgerRead { at: event.at, lag }),
            _ => None,
        })
    }
}
