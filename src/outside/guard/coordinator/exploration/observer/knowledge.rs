//! What the model checker's clients have learned from their replies. The guard's promises depend on it: a client that
//! has seen a success may send the same request again, but one that has timed out must first get the result or a
//! warning.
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
    /// The writes that ended in an ordinary error or a late reply. Their reworded retry is outside the promises.
    pub(super) errors: Writes,
    /// The writes that the client has a reason to retry, such as a timeout.
    pub(super) unknown_outcomes: Writes,
    /// The writes that a warning has named.
    pub(super) warnings: Writes,
    /// The part of `warnings` for which the warned request had the same arguments as the write.
    pub(super) repeat_warnings: Writes,
}

impl Observer {
    /// What the client of `guard` is taken to know. All clients share their knowledge, except for warnings.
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

    /// The writes for which a warning from `warning_guard` also counts for the client of `guard`.
    fn writes_with_shared_warnings(&self, warning_guard: usize, guard: usize) -> Writes {
        if self.directory(warning_guard) != self.directory(guard) {
            NO_WRITES
        } else if self.environment(warning_guard) == self.environment(guard) {
            ALL_WRITES
        } else {
            // The client needs its own warning about a write in its own environment.
            self.foreign_writes(guard)
        }
    }

    pub(super) fn knowledge_from_reply(&self, request: usize, answer: &Answer) -> Result<Knowledge, &'static str> {
        let matching = self.matching_writes(request);
        let mut learned = Knowledge::default();
        match answer {
            Answer::Response(text) | Answer::Joined(_, text) | Answer::Replay(_, Some(text)) => {
                let (response, write) = Response::parse(text);
                if only(write) & matching == NO_WRITES {
                    return Err("a client got the result of another operation");
                }
                match response {
                    Response::Success => learned.successes = matching,
                    // With `--strict`, even an ordinary error leaves the outcome unknown.
                    Response::OrdinaryError if !self.promised.policy.is_strict => learned.errors = only(write),
                    _ => learned.unknown_outcomes = only(write),
                }
            }
            // The guard says that the call took effect, as a person confirmed.
            Answer::Replay(citation, None) => learned.successes = self.writes_of_call(citation.call),
            // The request was not sent. It got a warning about these earlier calls.
            Answer::Withheld(obstacles) => {
                let repeated = self.writes_where(|write| write.arguments == self.requests[request].arguments);
                for obstacle in obstacles {
                    let writes = self.writes_of_call(obstacle.earlier.record.id);
                    learned.warnings |= writes;
                    learned.repeat_warnings |= writes & repeated;
                }
            }
            _ => learned.unknown_outcomes = matching,
        }
        Ok(learned)
    }
}
