//! Lists what can happen next in the [model checker](super::super).
//!
//! For example, a client has asked for "light on", and its guard has passed that request to the server:
//!
//! | Who acts next | Possible events |
//! |---|---|
//! | The client | It makes a second request, or gives up on the first. |
//! | The guard | It reconsiders its unanswered requests, or crashes. |
//! | The server | It responds to the open send. |
//! | A person | They say whether the write took effect. |

use super::{ARGUMENTS, CLIENT_TIMEOUT, Question, RequestIndex, World};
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

        if self.can_make_request() || self.may_send_unanswered_request() {
            self.add_requests_and_guard_events(&mut events);
            self.add_cancellations_and_timeouts(&mut events);
            self.add_responses(&mut events);
            self.add_resolve_commands(&mut events);
        } else {
            // The guards have nothing left to send, so no duplicate can arise. But a success that the server replays
            // can still mislead a client.
            self.add_replayed_successes(&mut events);
        }
        events
    }

    const fn can_make_request(&self) -> bool {
        self.observer.requests.len() < self.setup.requests_max
    }

    /// A retry that the guard has not sent may yet be sent, as when the earlier write turns out to have had no effect.
    fn may_send_unanswered_request(&self) -> bool {
        self.unanswered_requests().any(|request| !request.is_in_flight())
    }

    /// The requests to which a guard still owes a reply, even if their clients have silently timed out.
    fn unanswered_requests(&self) -> impl Iterator<Item = &PendingRequest<RequestIndex>> {
        self.guards.iter().flat_map(|guard| &guard.pending)
    }

    fn add_requests_and_guard_events(&self, events: &mut Vec<Event>) {
        for guard in 0..self.setup.guard_count {
            if self.can_make_request() {
                events.extend((0..ARGUMENTS.len()).map(|arguments_index| Event::Request { guard, arguments_index }));
            }
            if self.guards[guard].pending_count() > 0 {
                events.push(Event::ReconsiderRequests { guard });
            }
            if self.can_read {
                events.push(Event::Read { guard });
            }
            // To keep the search finite, only a guard that has never restarted gets `Event::Crash`. A guard without any
            // request has nothing to lose in a crash.
            let has_had_request = self.observer.requests.iter().any(|request| request.guard == guard);
            if has_had_request && !self.has_restarted(guard) {
                events.push(Event::Crash { guard });
            }
        }
    }

    fn add_cancellations_and_timeouts(&self, events: &mut Vec<Event>) {
        let requests = &self.observer.requests;
        for request in (0..requests.len()).filter(|request| requests[*request].status.can_be_cancelled()) {
            events.extend([Event::CancelOnTimeout { request }, Event::PersonStops { request }]);
        }

        // Every waiting client times out without telling its guard. This moves the clock past `CLIENT_TIMEOUT`, so it
        // happens at most once.
        if self.now < CLIENT_TIMEOUT && requests.iter().any(|request| request.status == RequestStatus::Waiting) {
            events.push(Event::SilentTimeout);
        }

        if self.can_pass_early_timeout && !self.open_sends.is_empty() {
            events.push(Event::PassEarlyTimeout);
        }

        // A guard delays its decision on a possible retry for a few seconds, in case the earlier write ends.
        // `ReachWaitLimit` moves the clock to the end of that delay.
        let has_delayed_request = self.unanswered_requests().any(PendingRequest::is_delayed);
        if has_delayed_request && !self.has_reached_wait_limit {
            events.push(Event::ReachWaitLimit);
        }
    }

    fn add_responses(&self, events: &mut Vec<Event>) {
        for open_send in 0..self.open_sends.len() {
            let responses = [
                ResponseKind::Success,
                ResponseKind::Rejection,
                ResponseKind::OrdinaryError,
                self.setup.timeout_response,
            ];
            events.extend(responses.map(|response| Event::Respond { open_send, response }));
            // The guard records a success, and crashes before it replies. This uses up a send, so it needs no limit.
            events.push(Event::CrashWhileReplying { open_send });
        }
    }

    /// With `--trust-keys`, a replayed success [can be misleading](crate::guard::coordinator::binding), and the guard
    /// must then not pass it on.
    ///
    /// Errors are not tried, because they would not make the client believe that its write took effect.
    fn add_replayed_successes(&self, events: &mut Vec<Event>) {
        let resends = (0..self.open_sends.len()).filter(|index| self.open_sends[*index].is_resend);
        events.extend(resends.map(|open_send| Event::Respond { open_send, response: ResponseKind::Success }));
    }

    /// A person runs `guard resolve`, to say whether a write took effect.
    fn add_resolve_commands(&self, events: &mut Vec<Event>) {
        for (index, write) in self.observer.writes.iter().enumerate() {
            let is_listed = self.journal.calls.get(&write.call).is_some_and(|stored| stored.record.is_unresolved());
            if write.resolution.is_none() && is_listed {
                events.extend(RESOLUTIONS.map(|resolution| Event::Resolve { write: index, resolution }));
            }
        }
    }
}
