//! Notes when a client of the [model checker](super::super) makes a request, and when it stops waiting.
//!
//! Each [`Request`] holds what its client knew beforehand, `known_when_made`, and what the client has learned from the
//! reply or the lack of one, `knowledge_gained`.
//!
//! For example, a client asks for the email "Hello". Its request is `Waiting`, then `JustAnswered` while the reply is
//! on its way, and then `Done`. If the client times out instead, that has two consequences:
//!
//! - The write is [in doubt](super::no_silent_repeat). So the guard must not silently send a possible retry.
//! - There has been [trouble](super::no_trouble). So the guard is now allowed to delay requests, and to ask a person
//!   for help.

use super::{ClientKnowledge, Observer, Request, RequestStatus, Write, WriteSet};
use crate::guard::record::Timestamp;

impl Observer {
    /// Each client has its own guard, and `guard` is the index of both.
    pub(in super::super) fn make_request(&mut self, guard: usize, arguments_index: usize, made_at: Timestamp) {
        self.mark_replies_read();
        if self.setup.has_simultaneous_requests {
            self.copied_writes.extend(self.running_writes.filter(|write| self.has_arguments(write, arguments_index)));
        }

        let known_when_made = self.client_knowledge(guard);
        let is_parallel = |write| self.setup.has_simultaneous_requests && !self.is_same_server(write, guard);
        let parallel_writes = self.running_writes.filter(is_parallel);
        self.requests.push(Request {
            guard,
            arguments_index,
            made_at,
            status: RequestStatus::Waiting,
            known_when_made,
            // These writes must not answer this request.
            writes_already_outdated: self.outdated_writes,
            missed_writes: self.missed_writes,
            parallel_writes,
            has_executed: false,
            knowledge_gained: ClientKnowledge::default(),
        });
    }

    /// The client times out, and tells the guard. If the request is `JustAnswered`, the client drops the reply.
    pub(in super::super) fn cancel_on_timeout(&mut self, request: usize) {
        self.has_had_trouble = true;
        self.leave_without_outcome(request);
        self.requests[request].status = RequestStatus::Done;
    }

    /// A person presses the client's Stop button. If the request is `JustAnswered`, the client keeps the reply.
    ///
    /// A Stop does not count as trouble, so the guard must handle it without asking anyone for help.
    pub(in super::super) fn press_stop(&mut self, request: usize) {
        // An SDK's own cancellation proves that its caller got no result, even if the reply was on its way.
        if self.requests[request].status == RequestStatus::Waiting || self.setup.stops_through_sdk {
            // A stopped write may never get a result, so the guard may repeat it after a warning.
            let stopped = self.writes_identical_to(request);
            self.stopped_by_person.extend(stopped);
            if self.setup.stops_through_sdk && self.requests[request].has_executed {
                self.needs_other_call
                    .extend(stopped.filter(|write| {
                        self.running_writes.contains(write) && self.writes[write].resolution.is_none()
                    }));
            }
            self.leave_without_outcome(request);
        }
        self.requests[request].status = RequestStatus::Done;
    }

    /// Every waiting request becomes `TimedOut`. The guards are not told, so they may still reply.
    pub(in super::super) fn time_out_all_silently(&mut self) {
        self.has_had_trouble = true;
        self.mark_replies_read();
        for index in 0..self.requests.len() {
            if self.requests[index].status == RequestStatus::Waiting {
                self.leave_without_outcome(index);
                self.requests[index].status = RequestStatus::TimedOut;
            }
        }
    }

    /// A crash ends all the requests to this guard. If a request is `JustAnswered`, the client keeps the reply.
    pub(in super::super) fn crash(&mut self, guard: usize) {
        self.has_had_trouble = true;
        // A call is not unknown if the late response to its first write was a success.
        let has_succeeded = |call| self.writes_of_call(call).any(|write| self.succeeded_writes.contains(write));
        let is_lost = |write: usize| {
            let Write { guard: sender, call, .. } = self.writes[write];
            sender == guard && !self.stopped_by_person.contains(write) && !has_succeeded(call)
        };
        self.unknown_writes.extend(self.running_writes.filter(is_lost));
        if self.setup.has_two_servers {
            self.writes_of_dead_guards.extend(self.all_writes().filter(|write| self.writes[write].guard == guard));
        }

        for index in 0..self.requests.len() {
            if self.requests[index].guard != guard {
                continue;
            }
            if self.requests[index].status == RequestStatus::Waiting {
                self.leave_without_outcome(index);
            }
            self.requests[index].status = RequestStatus::Done;
        }
    }

    /// Time has moved on, so the clients have read all the replies that were on their way.
    pub(in super::super) fn mark_replies_read(&mut self) {
        for request in self.requests.iter_mut().filter(|request| request.status == RequestStatus::JustAnswered) {
            request.status = RequestStatus::Done;
        }
    }

    /// Notes that a request for these writes has ended without their outcome. That matters only to another server.
    pub(super) fn note_missed(&mut self, writes: WriteSet) {
        if !self.setup.has_two_servers {
            return;
        }
        self.missed_writes.extend(writes);
        for request in &mut self.requests {
            // A refused request is decided again if a person answers its form.
            if !request.has_executed || matches!(request.status, RequestStatus::Waiting | RequestStatus::TimedOut) {
                request.missed_writes.extend(writes);
            }
        }
    }

    /// The client stops waiting for a request, and drops any result that was on its way.
    fn leave_without_outcome(&mut self, index: usize) {
        let identical = self.writes_identical_to(index);
        self.note_missed(identical);

        let Request { known_when_made, knowledge_gained, .. } = &mut self.requests[index];
        // The client asked for the email "Hello", and any write of "Hello" may have served that request. All those
        // writes are now in doubt, except those for which the client had already read "sent".
        knowledge_gained.ever_in_doubt = identical.filter(|write| !known_when_made.successes.contains(write));

        // Take back any result, such as "sent" or "disk full". It was added to `knowledge_gained` when the guard
        // replied, but the client never read it. A warning stays, because the guard promises only to send one in time.
        knowledge_gained.successes = WriteSet::NONE;
        knowledge_gained.apparent_failures = WriteSet::NONE;
        knowledge_gained.unclear_errors = WriteSet::NONE;
    }
}
