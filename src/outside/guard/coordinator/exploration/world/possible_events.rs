//! The guard's model checker is a test that tries every order of a few events. This file answers: what can happen next?
//!
//! For example, a client has made one *request*, and its guard has sent it on. That message is an *open send*
//! until the server responds. The server's execution of the tool is a *write*, and the entry in the guard's journal is
//! a *call*.
//!
//! Now a second request can arrive, the guard can crash, the client can give up, the server can respond in several
//! ways, or a person can declare whether the write took effect.

use super::{ARGUMENTS, CLIENT_TIMEOUT, Question, World};
use crate::guard::coordinator::PendingRequest;
use crate::guard::coordinator::exploration::Event;
use crate::guard::coordinator::exploration::observer::{RequestStatus, ResponseKind};
use crate::guard::record::Resolution;

const RESOLUTIONS: [Resolution; 2] = [Resolution::Applied, Resolution::NotApplied];

impl World {
    pub(in super::super) fn possible_events(&self) -> Vec<Event> {
        // The guards and the arguments are interchangeable, so the first request is fixed.
        if self.observer.requests.is_empty() {
            return vec![Event::Request { guard: 0, arguments_index: 0 }];
        }

        let mut events = Vec::new();
        // A guard is showing the user a form that asks "Did the earlier call take effect?".
        if let Some(Question { request, .. }) = self.question {
            events.extend(RESOLUTIONS.map(|resolution| Event::ResolveInForm { request, resolution }));
        }

        if self.can_make_request() || self.may_send_pending_request() {
            self.add_guard_events(&mut events);
            self.add_cancellations_and_timeouts(&mut events);
            self.add_responses(&mut events);
            self.add_resolve_commands(&mut events);
        } else {
            // The guards have nothing left to send, so no duplicate can arise. But a client can still be misled.
            self.add_replayed_successes(&mut events);
        }
        events
    }

    const fn can_make_request(&self) -> bool {
        self.observer.requests.len() < self.setup.requests_max
    }

    /// A request is *pending* until it is answered or cancelled. Unless it is in flight, it may yet be sent. For
    /// example, a retry that waits for an earlier call may be sent if that call turns out to have had no effect.
    fn may_send_pending_request(&self) -> bool {
        self.guards.iter().flat_map(|guard| &guard.pending).any(|request| !request.is_in_flight())
    }

    fn add_guard_events(&self, events: &mut Vec<Event>) {
        for guard in 0..self.setup.guard_count {
            if self.can_make_request() {
                events.extend((0..ARGUMENTS.len()).map(|arguments_index| Event::Request { guard, arguments_index }));
            }
            if self.guards[guard].pending_count() > 0 {
                // The guard reconsiders its waiting requests.
                events.push(Event::Poll { guard });
            }
            // To keep the search finite, only a guard that has never restarted gets `Event::Crash`.
            let has_had_request = self.observer.requests.iter().any(|request| request.guard == guard);
            if has_had_request && !self.has_restarted(guard) {
                events.push(Event::Crash { guard });
            }
        }
    }

    fn add_cancellations_and_timeouts(&self, events: &mut Vec<Event>) {
        let requests = &self.observer.requests;
        for request in (0..requests.len()).filter(|request| requests[*request].status.can_be_cancelled()) {
            // Either the client cancels the request at its timeout, or its user does so by pressing Stop.
            events.extend([Event::CancelOnTimeout { request }, Event::PersonStops { request }]);
        }

        // Every waiting client times out without telling its guard. This moves the clock past `CLIENT_TIMEOUT`, so it
        // happens at most once.
        if self.now < CLIENT_TIMEOUT && requests.iter().any(|request| request.status == RequestStatus::Waiting) {
            events.push(Event::SilentTimeout);
        }

        // A guard delays a possible retry for a few seconds, in case the earlier call ends. `ReachWaitLimit` moves the
        // clock to the end of that delay.
        let has_delayed_request = self.guards.iter().flat_map(|guard| &guard.pending).any(PendingRequest::is_delayed);
        if has_delayed_request && !self.has_reached_wait_limit {
            events.push(Event::ReachWaitLimit);
        }
    }

    fn add_responses(&self, events: &mut Vec<Event>) {
        // The server returns "Request timed out" either as an ordinary result or as an error.
        let timeout = if self.setup.returns_timeouts_as_results {
            ResponseKind::ReadsLikeTimeout
        } else {
            ResponseKind::AmbiguousError
        };
        for open_send in 0..self.open_sends.len() {
            let responses = [ResponseKind::Success, ResponseKind::Rejection, ResponseKind::OrdinaryError, timeout];
            events.extend(responses.map(|response| Event::Respond { open_send, response }));
            events.push(Event::CrashWhileReplying { open_send });
        }
    }

    /// A *resend* reuses an earlier write's idempotency key, so the server replays that write's success. After "light
    /// on" and "light off", a resent "light on" succeeds with the light still off, and the guard must not pass that on.
    /// Errors are not tried, because they would not make the client believe that the light is on.
    fn add_replayed_successes(&self, events: &mut Vec<Event>) {
        let resends = (0..self.open_sends.len()).filter(|index| self.open_sends[*index].is_resend);
        events.extend(resends.map(|open_send| Event::Respond { open_send, response: ResponseKind::Success }));
    }

    /// A person runs `guard resolve`, to say whether a write took effect.
    fn add_resolve_commands(&self, events: &mut Vec<Event>) {
        for (index, write) in self.observer.writes.iter().enumerate() {
            if write.resolution.is_none() && self.journal.calls[&write.call].record.is_unresolved() {
                events.extend(RESOLUTIONS.map(|resolution| Event::Resolve { write: index, resolution }));
            }
        }
    }
}
