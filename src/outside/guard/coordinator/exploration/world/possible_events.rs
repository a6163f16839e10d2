//! Lists the events that the model checker tries next: everything that a guard, a client, the clock, the server or a
//! person could do. A *flight* is a message to the server that has no response yet.

use super::{ARGUMENTS, CLIENT_TIMEOUT, Question, RESTART_ID_STEP, World};
use crate::guard::coordinator::Role;
use crate::guard::coordinator::exploration::Event;
use crate::guard::coordinator::exploration::observer::{Response, Status};
use crate::guard::record::Resolution;

const RESOLUTIONS: [Resolution; 2] = [Resolution::Applied, Resolution::NotApplied];

impl World {
    pub(in super::super) fn possible_events(&self) -> Vec<Event> {
        let requests = &self.observer.requests;
        // The guards and the arguments are interchangeable, so the first request is fixed.
        if requests.is_empty() {
            return vec![Event::Request { guard: 0, arguments: 0 }];
        }
        let pending = || self.guards.iter().flat_map(|guard| &guard.pending);
        let can_request = requests.len() < self.setup.requests;
        // A `Sender` has been sent already. Any other pending request may still be sent after a new decision.
        let may_send_waiting_request = pending().any(|pending| !pending.has_role(Role::Sender));

        let mut events = Vec::new();
        if let Some(Question { request, .. }) = self.question {
            events.extend(RESOLUTIONS.map(|resolution| Event::ResolveInForm { request, resolution }));
        }
        if !can_request && !may_send_waiting_request {
            // Nothing more can be sent, so no duplicate can arise. But if a request was resent under an earlier key,
            // the server replays an old success, which could still hide a lost write.
            let resends = (0..self.flights.len()).filter(|flight| self.flights[*flight].is_resend);
            events.extend(resends.map(|flight| Event::Respond { flight, response: Response::Success }));
            return events;
        }

        // What can happen to each guard.
        for guard in 0..self.setup.guards {
            if can_request {
                events.extend((0..ARGUMENTS.len()).map(|arguments| Event::Request { guard, arguments }));
            }
            if self.guards[guard].pending_count() > 0 {
                events.push(Event::Poll { guard });
            }
            let has_restarted = self.journal.live_processes[guard] >= RESTART_ID_STEP;
            if !has_restarted && requests.iter().any(|request| request.guard == guard) {
                events.push(Event::Crash { guard });
            }
        }

        // What the clients and the clock can do. `SilentTimeout` and `ReachWaitLimit` each happen at most once.
        for request in (0..requests.len()).filter(|request| requests[*request].status.can_be_cancelled()) {
            events.extend([Event::CancelOnTimeout { request }, Event::Stop { request }]);
        }
        if self.now < CLIENT_TIMEOUT && requests.iter().any(|request| request.status == Status::Waiting) {
            events.push(Event::SilentTimeout);
        }
        // A request without a binding has neither been sent nor joined another call, so it waits for a decision.
        if !self.has_reached_wait_limit && pending().any(|pending| pending.binding.is_none()) {
            events.push(Event::ReachWaitLimit);
        }

        // What the server can do. Its own timeout is either a result that only reads like one, or an error.
        let timeout = if self.setup.has_guessed_timeouts { Response::GuessedTimeout } else { Response::AmbiguousError };
        for flight in 0..self.flights.len() {
            let responses = [Response::Success, Response::Rejection, Response::OrdinaryError, timeout];
            events.extend(responses.map(|response| Event::Respond { flight, response }));
            events.push(Event::CrashWhileReplying { flight });
        }

        // What a person can do.
        for (index, write) in self.observer.writes.iter().enumerate() {
            if write.resolution.is_none() && self.journal.calls[&write.call].record.is_unresolved() {
                events.extend(RESOLUTIONS.map(|resolution| Event::Resolve { write: index, resolution }));
            }
        }
        events
    }
}
