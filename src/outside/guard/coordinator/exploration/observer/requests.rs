//! The guard's model checker is a test with simulated clients. This file follows each of their requests, and notes what
//! the client has learned from it about the *writes*, which are the executions of the tool.
//!
//! There are up to two clients, each with its own guard. `guard` is the index of that pair. `arguments` is an index
//! too, and selects one of two sets of arguments.
//!
//! A request starts as `Waiting`. The guard's reply makes it `JustAnswered`: the reply is on its way, but the client
//! may still time out before reading it. Once a request is `Done`, what the client has learned from it is final.
//!
//! For example, a client asks for an email, and the guard replies "sent". If the client's next step is a new request,
//! it has read "sent". If its next step is to cancel at its timeout, it has dropped the reply, and knows no outcome.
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
            // The writes whose results are already too old to answer this request.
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
        // The reply may be a warning that shows a result, as in "Not sent, because call 7 succeeded". If the client
        // calls again after reading that, it wants a new write. So the old result becomes *stale*: the guard may no
        // longer answer a new request with it.
        self.stale |= self.results_shown_in_warning(index, answer);

        let conveyed = self.knowledge_from_reply(index, answer)?;
        let request = &mut self.requests[index];
        match request.status {
            Status::Waiting => {
                request.learned = conveyed;
                request.status = Status::JustAnswered;
            }
            // The reply is late, so the client may or may not read it. With `trusts_late_replies`, a result is noted as
            // a late result, and a warning counts as unread. Without that option, the whole reply counts as unread.
            Status::TimedOut if self.setup.trusts_late_replies => {
                request.learned = Knowledge::after_late_reply(request.learned, conveyed);
            }
            _ => {}
        }
        Ok(())
    }

    /// The client times out, and tells the guard. If the request is `JustAnswered`, the client drops the reply.
    pub(in super::super) fn cancel_on_timeout(&mut self, request: usize) {
        self.has_had_trouble = true;
        self.leave_without_outcome(request);
        self.requests[request].status = Status::Done;
    }

    /// A person presses the client's Stop button. Unlike a timeout, that does not count as trouble. If the request is
    /// `JustAnswered`, the client keeps the reply.
    pub(in super::super) fn stop(&mut self, request: usize) {
        if self.requests[request].status == Status::Waiting {
            self.stopped_by_person |= self.writes_identical_to(request);
            self.leave_without_outcome(request);
        }
        self.requests[request].status = Status::Done;
    }

    /// Every waiting request becomes `TimedOut`. The guards are not told, so they may still reply.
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

    /// A crash ends all the requests to this guard. If a request is `JustAnswered`, the client keeps the reply.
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

    /// Time has moved on, so the clients have read all the replies that were on their way.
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
        request.learned = Knowledge::after_giving_up(request.learned, unknown_outcomes);
    }

    /// An optimisation, called once the clients have made all their requests. It erases facts that no check will read
    /// again, so that more states are equal, and the model checker has fewer to visit.
    pub(in super::super) fn keep_knowledge_only_for(&mut self, unanswered_requests: &[usize]) {
        for (index, request) in self.requests.iter_mut().enumerate() {
            // The guard may still forward an unanswered request. `Observer::execute` then reads this one field of every
            // request, so the field must stay.
            request.learned = Knowledge {
                errors_or_late_successes: request.learned.errors_or_late_successes,
                ..Knowledge::default()
            };
            if !unanswered_requests.contains(&index) {
                request.known_when_made = Knowledge::default();
                request.stale_when_made = NO_WRITES;
                request.has_executed = false;
            }
        }
    }
}
