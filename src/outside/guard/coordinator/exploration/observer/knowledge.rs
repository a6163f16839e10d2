//! The guard's model checker, a test with simulated clients, must judge whether the guard was right to send a request.
//! That depends on what the client knew, which this file works out from the replies.
//!
//! The checker tells a *request*, which is a message from a client, from a *write*, which is one execution of the tool.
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
    /// The writes after which the guard promises to warn an identical retry, but not a reworded one:
    ///
    /// - The write ended in an ordinary error, such as "no such folder".
    /// - The write succeeded, but the reply came after the client's timeout. The guard cannot tell whether anyone read
    ///   that reply, so this promise is a compromise.
    pub(super) errors_or_late_successes: Writes,
    /// The writes that the client has a reason to retry, such as a timeout.
    pub(super) unknown_outcomes: Writes,
    /// The writes that a warning has named.
    pub(super) warned_about: Writes,
    /// The part of `warned_about` for which the warned request had the same arguments as the write.
    pub(super) warned_about_on_repeat: Writes,
}

impl Knowledge {
    /// What a client has learned from a request on which it gives up. `reply` is empty if the guard has not replied.
    ///
    /// The client drops any result. But a warning still counts as read: the guard wrote it before the timeout, and
    /// promises nothing to a client that gives up just as a warning arrives.
    pub(super) const fn after_giving_up(reply: Self, unknown_outcomes: Writes) -> Self {
        Self { successes: NO_WRITES, errors_or_late_successes: NO_WRITES, unknown_outcomes, ..reply }
    }

    /// What a client is taken to have learned if it times out without telling the guard, and a reply then follows.
    ///
    /// A late warning does not count as read. The guard knows that the timeout has passed, and must warn again.
    pub(super) fn after_late_reply(at_timeout: Self, reply: Self) -> Self {
        Self {
            errors_or_late_successes: reply.errors_or_late_successes | reply.successes,
            unknown_outcomes: at_timeout.unknown_outcomes | reply.unknown_outcomes,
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
            known.errors_or_late_successes |= learned.errors_or_late_successes;
            known.unknown_outcomes |= learned.unknown_outcomes;

            let shared = self.writes_with_shared_warnings(*other, guard);
            known.warned_about |= learned.warned_about & shared;
            known.warned_about_on_repeat |= learned.warned_about_on_repeat & shared;
        }
        known
    }

    /// The writes for which a warning from `warning_guard` also counts for the client of `guard`.
    ///
    /// A client that has been warned may send its request again, even after restarting its guard. But clients have no
    /// ID. So a warning counts whenever the warned client and this client could be the same.
    fn writes_with_shared_warnings(&self, warning_guard: usize, guard: usize) -> Writes {
        if self.directory(warning_guard) != self.directory(guard) {
            return NO_WRITES;
        }
        if self.environment(warning_guard) == self.environment(guard) {
            return ALL_WRITES;
        }
        // The environments differ, but some clients change a variable at each start. The write's environment decides:
        //
        // | Write in | Warning in | New request in | Explanation | The warning counts |
        // |---|---|---|---|---|
        // | A | B | A | This client stays in A, so B is another client. | No |
        // | A | B | C | One client may have started three times. | Yes |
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
                    // A success shows that the operation is done, whichever identical write did it. An error describes
                    // only its own write, as another write may still have taken effect.
                    Response::Success => learned.successes = identical,
                    // With `--strict`, even an ordinary error leaves the outcome unknown.
                    Response::OrdinaryError if !self.setup.safety.is_strict => {
                        learned.errors_or_late_successes = only(write);
                    }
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
                    learned.warned_about |= writes;
                    learned.warned_about_on_repeat |= writes & repeated;
                }
            }
            Answer::NoResponse(_) | Answer::Refused(_) | Answer::EndedElsewhereAndDeleted | Answer::Unavailable(_) => {
                learned.unknown_outcomes = identical;
            }
        }
        Ok(learned)
    }
}
