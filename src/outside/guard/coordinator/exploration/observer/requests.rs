//! The guard's model checker is a test with simulated clients. This file follows each of their requests, and notes what
//! the client learns from it. The checker later uses those notes to judge the guard's decisions.
//!
//! For example, a client asks for an email. Its request is `Waiting`, then `JustAnswered` while the reply is on its
//! way, and then `Done`. If the client gives up without telling the guard, the request is `TimedOut`, and any reply to
//! it is *late*.
//!
//! A *write* is one execution of the tool. [`ClientKnowledge`] consists of sets of writes, which can overlap:
//!
//! | If the client | The write is added to |
//! |---|---|
//! | reads "sent" | `successes` |
//! | reads "no such contact" | `apparent_failures` |
//! | gets a warning about the write | `warned_about` |
//! | times out | `ever_in_doubt` |
//!
//! This file also notes any *trouble*, such as a timeout or a crash. The guard may normally ask a person to check a
//! write only after such trouble.

use super::{ClientKnowledge, Observer, PromiseResult, Request, RequestStatus, WriteSet};
use crate::guard::coordinator::ReplyContent;
use crate::guard::record::Timestamp;

impl Observer {
    /// Each client has its own guard, and `guard` is the index of both.
    pub(in super::super) fn make_request(&mut self, guard: usize, arguments_index: usize, made_at: Timestamp) {
        let known_when_made = self.knowledge(guard);
        self.mark_replies_read();
        self.requests.push(Request {
            guard,
            arguments_index,
            made_at,
            status: RequestStatus::Waiting,
            known_when_made,
            writes_already_outdated: self.outdated_writes,
            has_executed: false,
            knowledge_gained: ClientKnowledge::default(),
        });
    }

    /// The guard replies to the request at `index`. Fails if the reply breaks one of the guard's promises.
    pub(in super::super) fn reply(&mut self, index: usize, answer: &ReplyContent) -> PromiseResult {
        let asks_person = answer.call_to_ask_about().is_some();
        if asks_person {
            self.check_asking_person_is_justified()?;
        }
        self.check_no_lost_write(index, answer)?;
        self.check_no_result_from_other_environment(index, answer)?;

        // A warning can quote an earlier result, such as "sent". A client that reads it and still asks again wants a
        // second email, so that result is now *outdated*: the guard must no longer reuse it.
        self.outdated_writes.extend(self.results_quoted_in_warning(index, answer));

        let conveyed = self.knowledge_from_reply(index, answer)?;
        let request = &mut self.requests[index];
        match request.status {
            RequestStatus::Waiting => {
                request.knowledge_gained = conveyed;
                request.status = RequestStatus::JustAnswered;
            }
            // By default, the guard does not know the client's real timeout, and may assume that a late result is read.
            RequestStatus::TimedOut if self.setup.assumes_late_replies_are_read => {
                request.learn_from_late_reply(conveyed);
            }
            // The reply counts as unread.
            _ => {}
        }
        Ok(())
    }

    /// The client times out, and tells the guard. If the request is `JustAnswered`, the client drops the reply.
    pub(in super::super) fn cancel_on_timeout(&mut self, request: usize) {
        self.has_had_trouble = true;
        self.leave_without_outcome(request);
        self.requests[request].status = RequestStatus::Done;
    }

    /// A person presses the client's Stop button. Unlike a timeout, that does not count as trouble. If the request is
    /// `JustAnswered`, the client keeps the reply.
    pub(in super::super) fn press_stop(&mut self, request: usize) {
        if self.requests[request].status == RequestStatus::Waiting {
            self.stopped_by_person.extend(self.writes_identical_to(request));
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
    fn mark_replies_read(&mut self) {
        for request in self.requests.iter_mut().filter(|request| request.status == RequestStatus::JustAnswered) {
            request.status = RequestStatus::Done;
        }
    }

    /// The client stops waiting for a request, and drops any result that was on its way.
    fn leave_without_outcome(&mut self, index: usize) {
        let identical = self.writes_identical_to(index);
        let Request { known_when_made, knowledge_gained, .. } = &mut self.requests[index];
        // The client asked for the email "Hello", and any write of "Hello" may have served that request. All those
        // writes are now in doubt, except those for which the client had already read "sent".
        knowledge_gained.ever_in_doubt = identical.filter(|write| !known_when_made.successes.contains(write));

        // Erase the result, but keep `warned_about`. A warning that was sent in time counts even if the client drops
        // it, because the guard cannot make a client read it.
        knowledge_gained.successes = WriteSet::NONE;
        knowledge_gained.apparent_failures = WriteSet::NONE;
    }

    /// An optimisation, called once the clients have made all their requests. It erases facts that no check will read
    /// again, so that more states are equal, and the model checker has fewer to visit.
    pub(in super::super) fn forget_unneeded_knowledge(&mut self, unanswered_requests: &[usize]) {
        for (index, request) in self.requests.iter_mut().enumerate() {
            // The failures are still needed. Suppose that "write file" has failed. A waiting "create folder" may yet
            // fix the cause, and a repeat of "write file" then needs no warning.
            request.knowledge_gained = ClientKnowledge {
                apparent_failures: request.knowledge_gained.apparent_failures,
                ..ClientKnowledge::default()
            };

            // These fields serve only to judge how the guard answers this request.
            let is_settled = !unanswered_requests.contains(&index);
            if is_settled {
                request.known_when_made = ClientKnowledge::default();
                request.writes_already_outdated = WriteSet::NONE;
                request.has_executed = false;
            }
        }
    }
}

impl Request {
    /// Notes a reply that came after the client's timeout.
    fn learn_from_late_reply(&mut self, reply: ClientKnowledge) {
        // The reply does not erase the timeout, which the client may already have reported to its model.
        let mut ever_in_doubt = self.knowledge_gained.ever_in_doubt;
        ever_in_doubt.extend(reply.ever_in_doubt);

        // Even a late "sent" may look like a failure, because the model may have seen only the timeout.
        let mut apparent_failures = reply.apparent_failures;
        apparent_failures.extend(reply.successes);

        // A late warning does not count, so `warned_about` stays empty. If the client missed that warning, its next
        // retry would be a silent duplicate, so the guard must warn again.
        self.knowledge_gained = ClientKnowledge { apparent_failures, ever_in_doubt, ..ClientKnowledge::default() };
    }
}
