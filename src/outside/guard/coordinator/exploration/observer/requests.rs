//! The guard's model checker is a test with simulated clients. This file follows each of their requests, and notes what
//! the client has learned from it about the *writes*, which are the executions of the tool.
//!
//! A request starts as `Waiting`:
//!
//! | Status | Event | New status | The client has learned |
//! |---|---|---|---|
//! | `Waiting` | The guard replies | `JustAnswered` | What the reply says |
//! | `Waiting` | The client cancels, a person presses Stop, or the guard crashes | `Done` | No outcome |
//! | `Waiting` | The client times out silently | `TimedOut` | No outcome |
//! | `JustAnswered` | The client cancels at its timeout | `Done` | No outcome, as it drops the reply |
//! | `JustAnswered` | A new request, a silent timeout, a Stop or a crash | `Done` | Still what the reply says |
//!
//! A write is *stale* once the guard may no longer answer a new request with that write's result.
//!
//! *Trouble* is an event, such as a timeout or a crash, after which the guard may ask a person to check a write.
//!
//! Sets of writes are bit masks, so `a & !b` is their difference.

use super::{Checked, Knowledge, NO_WRITES, Observer, Request, Status};
use crate::guard::coordinator::Answer;
use crate::guard::record::Timestamp;

impl Observer {
    pub(in super::super) fn make_request(&mut self, guard: usize, arguments: usize, made_at: Timestamp) {
        let known_when_made = self.knowledge(guard);
        self.mark_replies_read();
        self.requests.push(Request {
            guard,
            arguments,
            made_at,
            status: Status::Waiting,
            known_when_made,
            stale_when_made: self.stale,
            has_executed: false,
            learned: Knowledge::default(),
        });
    }

    /// The guard replies to the request at `index`. Fails if the reply breaks one of the guard's promises.
    pub(in super::super) fn reply(&mut self, index: usize, answer: &Answer) -> Checked {
        if answer.call_to_ask_about().is_some() {
            self.check_person_may_be_needed()?;
        }
        self.check_no_lost_write(index, answer)?;
        self.check_no_result_leaks(index, answer)?;
        // A warning can show a result, as in "Not sent, because call 7 succeeded". If the client calls again after
        // reading that, it wants a new write. The old result must not answer that request, so it becomes stale.
        self.stale |= self.results_shown_in_warning(index, answer);

        let conveyed = self.knowledge_from_reply(index, answer)?;
        let request = &mut self.requests[index];
        match request.status {
            Status::Waiting => {
                request.learned = conveyed;
                request.status = Status::JustAnswered;
            }
            // The guard cannot see a silent timeout. By default, it may assume that the client is still reading.
            Status::TimedOut if self.promised.trusts_late_replies => {
                request.learned = request.learned.after_late_reply(conveyed);
            }
            _ => {}
        }
        Ok(())
    }

    pub(in super::super) fn cancel_on_timeout(&mut self, request: usize) {
        self.has_had_trouble = true;
        self.leave_without_outcome(request);
        self.requests[request].status = Status::Done;
    }

    /// A person presses Stop. Unlike a timeout, that does not count as trouble.
    pub(in super::super) fn stop(&mut self, request: usize) {
        if self.requests[request].status == Status::Waiting {
            self.stopped_by_person |= self.writes_identical_to(request);
            self.leave_without_outcome(request);
        }
        self.requests[request].status = Status::Done;
    }

    pub(in super::super) fn time_out_all_silently(&mut self) {
        self.has_had_trouble = true;
        self.mark_replies_read();
        for index in 0..self.requests.len() {
            if self.requests[index].status == Status::Waiting {
                self.leave_without_outcome(index);
                self.requests[index].status = Status::TimedOut;
            }
        }
    }

    pub(in super::super) fn crash(&mut self, guard: usize) {
        self.has_had_trouble = true;
        for index in 0..self.requests.len() {
            if self.requests[index].guard != guard {
                continue;
            }
            if self.requests[index].status == Status::Waiting {
                self.leave_without_outcome(index);
            }
            self.requests[index].status = Status::Done;
        }
    }

    /// From now on, the replies so far count as read, and their requests cannot be cancelled.
    fn mark_replies_read(&mut self) {
        for request in self.requests.iter_mut().filter(|request| request.status == Status::JustAnswered) {
            request.status = Status::Done;
        }
    }

    /// The client stops waiting for a request, and drops its reply if there was one.
    fn leave_without_outcome(&mut self, index: usize) {
        // Any identical write may be this request's, except one that the client had already seen succeed.
        let unknown_outcomes = self.writes_identical_to(index) & !self.requests[index].known_when_made.successes;
        let request = &mut self.requests[index];
        request.learned = request.learned.after_giving_up(unknown_outcomes);
    }

    /// An optimisation, called once the clients have made all their requests. It erases facts that no check will read
    /// again, so that more states are equal, and the model checker has fewer to visit.
    pub(in super::super) fn forget_unneeded_knowledge(&mut self, unanswered_requests: &[usize]) {
        for (index, request) in self.requests.iter_mut().enumerate() {
            // Keep `errors`. The guard may still forward an unanswered request. `Observer::execute` then reads the
            // `errors` of all requests, to find the failures that the new write may fix.
            request.learned = Knowledge { errors: request.learned.errors, ..Knowledge::default() };
            if !unanswered_requests.contains(&index) {
                request.known_when_made = Knowledge::default();
                request.stale_when_made = NO_WRITES;
                request.has_executed = false;
            }
        }
    }
}
