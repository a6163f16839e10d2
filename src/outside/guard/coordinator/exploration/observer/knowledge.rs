//! The guard's model checker, a test with simulated clients, must judge whether the guard was right to send a request.
//! That depends on what the client knew, which this file works out from the replies.
//!
//! A *write* is one execution of the tool.
//!
//! For example, a client asks for an email, which is write 0. If it reads "sent", write 0 is among its `successes`, and
//! the same request again means a second email. If it times out, write 0 is among its `unknown_outcomes`. The guard
//! must then answer the next request with the result, or with a *warning*: an error that says "write 0 may have taken
//! effect".
//!
//! Each client has its own guard, number 0 or 1. The two may differ in their working *directory*, as for two projects,
//! or in their *environment* variables, as for two databases.
//!
//! Sets of writes are bit masks: `a & b` is the intersection, and `a & !b` the difference.

use super::{ALL_WRITES, NO_WRITES, Observer, Request, Response, Writes, only};
use crate::guard::coordinator::Answer;

/// What a client knows about the writes.
#[derive(Clone, Copy, Default, Hash)]
pub(super) struct Knowledge {
    /// The writes whose operation the client has seen succeed.
    pub(super) successes: Writes,
    /// The writes that ended in an ordinary error, such as "no such folder". [`Self::after_late_reply`] explains why a
    /// success that came too late is also put here.
    pub(super) errors: Writes,
    /// The writes that the client has a reason to retry, such as a timeout.
    pub(super) unknown_outcomes: Writes,
    /// The writes that a warning has named.
    pub(super) warnings: Writes,
    /// The part of `warnings` for which the warned request had the same arguments as the write.
    pub(super) repeat_warnings: Writes,
}

impl Knowledge {
    /// What a client has learned from a request on which it gives up. `self` is what the guard's reply said, and is
    /// empty if there was no reply yet.
    ///
    /// The client drops any result. But a warning still counts as read: the guard wrote it before the timeout, and
    /// promises nothing to a client that gives up just as a warning arrives.
    pub(super) const fn after_giving_up(self, unknown_outcomes: Writes) -> Self {
        Self { successes: NO_WRITES, errors: NO_WRITES, unknown_outcomes, ..self }
    }

    /// What a client is taken to have learned once a `reply` follows its timeout. `self` is what it had learned from
    /// the request before that reply. For example:
    ///
    /// 1. The client times out, without telling the guard.
    /// 2. The guard replies "sent", and cannot tell whether anyone reads that.
    /// 3. As a compromise, it promises to warn an identical retry, but not a reworded one.
    ///
    /// The guard makes the same promise after an ordinary error, so the success goes into `errors`.
    ///
    /// A late warning does not count as read. The guard knows that the timeout has passed, and must warn again.
    pub(super) fn after_late_reply(self, reply: Self) -> Self {
        Self {
            errors: reply.errors | reply.successes,
            unknown_outcomes: self.unknown_outcomes | reply.unknown_outcomes,
            ..Self::default()
        }
    }
}

impl Observer {
    /// What the client of `guard` is taken to know. A guard records whether a result was delivered, but not to whom, so
    /// its promises treat an outcome that one client knows as known to both. It does record who was warned.
    pub(super) fn knowledge(&self, guard: usize) -> Knowledge {
        let mut known = Knowledge::default();
        for Request { learned, guard: other, .. } in &self.requests {
            known.successes |= learned.successes;
            known.errors |= learned.errors;
            known.unknown_outcomes |= learned.unknown_outcomes;

            let shared = self.writes_with_shared_warnings(*other, guard);
            known.warnings |= learned.warnings & shared;
            known.repeat_warnings |= learned.repeat_warnings & shared;
        }
        known
    }

    /// The writes for which a warning from `warning_guard` also counts for the client of `guard`. Clients have no ID,
    /// so a warning counts if the two could be one client that has restarted its guard.
    fn writes_with_shared_warnings(&self, warning_guard: usize, guard: usize) -> Writes {
        if self.directory(warning_guard) != self.directory(guard) {
            return NO_WRITES;
        }
        if self.environment(warning_guard) == self.environment(guard) {
            return ALL_WRITES;
        }
        // This client has environment A, say, and the warning was given in environment B.
        //
        // - The write was made in A. The client has evidently kept its variables, so the warning went to someone else,
        //   and does not count.
        // - The write was not made in A. All the requests may come from one client that changes a variable at each
        //   start. That client must be able to get through, so the warning counts.
        self.writes_in_other_environment(guard)
    }

    /// What a client learns if it reads this answer to its request. `Err` describes a broken promise.
    pub(super) fn knowledge_from_reply(&self, request: usize, answer: &Answer) -> Result<Knowledge, &'static str> {
        // An identical write has the same arguments, directory and environment as the request.
        let identical = self.writes_identical_to(request);
        let mut learned = Knowledge::default();
        match answer {
            // The server's response to this request, to a running call that it waited for, or to a finished call.
            Answer::Response(text) | Answer::Joined(_, text) | Answer::Replay(_, Some(text)) => {
                // The simulated server puts the number of the write into each response.
                let (response, write) = Response::parse(text);
                if only(write) & identical == NO_WRITES {
                    return Err("a client got the result of another operation");
                }
                match response {
                    Response::Success => learned.successes = identical,
                    // With `--strict`, even an ordinary error leaves the outcome unknown.
                    Response::OrdinaryError if !self.promised.policy.is_strict => learned.errors = only(write),
                    _ => learned.unknown_outcomes = only(write),
                }
            }
            // The guard says that the call took effect, as a person confirmed.
            Answer::Replay(label, None) => learned.successes = self.writes_of_call(label.call),
            // The request was not sent. It got a warning about these earlier calls.
            Answer::Withheld(obstacles) => {
                let repeated = self.writes_with_arguments(self.requests[request].arguments);
                for obstacle in obstacles {
                    let writes = self.writes_of_call(obstacle.earlier.record.id);
                    learned.warnings |= writes;
                    learned.repeat_warnings |= writes & repeated;
                }
            }
            Answer::NoResponse(_) | Answer::Refused(_) | Answer::Expired | Answer::Unavailable(_) => {
                learned.unknown_outcomes = identical;
            }
        }
        Ok(learned)
    }
}
