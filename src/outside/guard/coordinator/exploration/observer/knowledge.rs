//! The guard's model checker, a test with simulated clients, must judge whether the guard was right to send a request.
//! That depends on what the client knew, which this file works out from the replies.
//!
//! For example, a client asks for an email, which is write 0. If it reads "sent", write 0 is among its `successes`, and
//! the same request again means a second email. If it times out, write 0 is among its `unknown_outcomes`. The guard
//! must then answer the next request with the result, or with a *warning*: an error that says "write 0 may have taken
//! effect".
//!
//! Each client has its own guard, number 0 or 1. The two may differ in their working *directory*, as for two projects,
//! or in their *environment* variables, as for two databases.
//!
//! A *write* is one execution of the tool. Sets of writes are bit masks: `a & b` is the intersection, and `a & !b` the
//! difference.

use super::{ALL_WRITES, NO_WRITES, Observer, Request, Response, Writes, only};
use crate::guard::coordinator::Answer;

/// What a client knows about the writes.
#[derive(Clone, Copy, Default, Hash)]
pub(super) struct Knowledge {
    /// The writes whose operation the client has seen succeed.
    pub(super) successes: Writes,
    /// The writes that ended in an ordinary error, such as "no such folder". [`Self::after_late_reply`] counts a late
    /// success as one too.
    pub(super) errors: Writes,
    /// The writes that the client has a reason to retry, such as a timeout.
    pub(super) unknown_outcomes: Writes,
    /// The writes that a warning has named.
    pub(super) warnings: Writes,
    /// The part of `warnings` for which the warned request had the same arguments as the write.
    pub(super) repeat_warnings: Writes,
}

impl Knowledge {
    /// What is left of a request's reply, if any, once its client gives up. A warning still counts as read, because the
    /// guard promises nothing to a client that times out just as one arrives.
    pub(super) const fn after_giving_up(self, unknown_outcomes: Writes) -> Self {
        Self { successes: NO_WRITES, errors: NO_WRITES, unknown_outcomes, ..self }
    }

    /// What a request is taken to have learned from a reply that came too late:
    ///
    /// 1. The client times out, without telling the guard.
    /// 2. The guard replies "sent", and cannot tell whether anyone reads that.
    /// 3. As a compromise, it promises to warn an identical retry, but not a reworded one.
    ///
    /// The guard promises the same after an ordinary error, so the success goes into `errors`. A late warning does not
    /// count as read.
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
        // The warning was given in another environment. If a write is from this client's environment, the client has
        // kept its variables, so the warning went to someone else. For any other write, it may be a client that changes
        // a variable at each start. Such a client must get through, so the warning counts.
        self.writes_in_other_environment(guard)
    }

    /// What a client learns if it reads this answer to its request. `Err` describes a broken promise.
    pub(super) fn knowledge_from_reply(&self, request: usize, answer: &Answer) -> Result<Knowledge, &'static str> {
        // These have the same directory and environment as the request, besides the same arguments.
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
