//! What does a client learn from one reply? The [model checker](super::super) needs this to judge whether the guard may
//! send the client's next request.
//!
//! For example, a client asks for the email "Hello", which is write 0:
//!
//! | The client then | Write 0 is added to |
//! |---|---|
//! | reads "sent" | `successes` |
//! | reads "no such contact" | `apparent_failures` |
//! | reads the error "timed out" | `ever_in_doubt` |
//! | asks for "Hi", and gets the warning "Not sent, because write 0 may have taken effect" | `warned_about` |
//! | asks for "Hello" again, and gets that warning | `warned_about` and `warned_with_same_arguments` |

use super::{Observer, ResponseKind, WriteSet};
use crate::guard::coordinator::ReplyContent;

#[derive(Clone, Copy, Default, Hash)]
pub(super) struct ClientKnowledge {
    /// The writes whose operation the client has seen succeed.
    pub(super) successes: WriteSet,
    /// The writes that have returned an ordinary error, or a success after the client's timeout. Both may look like
    /// failures to the model, which may have seen only that timeout. `Request::learn_from_late_reply` adds those
    /// successes.
    pub(super) apparent_failures: WriteSet,
    /// The writes for which the client was ever left without an outcome, as by a timeout. A write stays in this set
    /// even if a later reply adds it to another.
    pub(super) ever_in_doubt: WriteSet,
    /// The writes whose error the client has read, although that error may hide a timeout.
    pub(super) unclear_errors: WriteSet,
    /// The writes that a warning has named.
    pub(super) warned_about: WriteSet,
    /// The writes that a warning has named in reply to a request with the same arguments as the write.
    pub(super) warned_with_same_arguments: WriteSet,
}

impl Observer {
    /// What a client learns if it reads this reply to its request. `Err` describes a bug in the guard.
    pub(super) fn knowledge_from_reply(
        &self,
        request: usize,
        reply: &ReplyContent,
    ) -> Result<ClientKnowledge, &'static str> {
        // An identical write has the same arguments, working directory and environment variables as the request.
        let identical = self.writes_identical_to(request);
        let mut learned = ClientKnowledge::default();
        match reply {
            ReplyContent::ServerResponse(text)
            | ReplyContent::JoinedCallResponse(_, text)
            | ReplyContent::Replay(_, Some(text)) => {
                // The simulated server puts the number of the write into each response.
                let (response, write) = ResponseKind::parse(text);
                if !identical.contains(write) {
                    return Err("a client got the result of another operation");
                }
                match response {
                    // "Sent" tells the client that "Hello" has gone out, which settles all its attempts at that email.
                    ResponseKind::Success => learned.successes = identical,
                    // "No such contact" describes only this write. `--strict` accepts no error as a clear outcome.
                    ResponseKind::OrdinaryError if !self.setup.safety.is_strict => {
                        learned.apparent_failures = WriteSet::only(write);
                    }
                    ResponseKind::ReadsLikeTimeout | ResponseKind::HiddenCause | ResponseKind::VagueError => {
                        learned.ever_in_doubt = WriteSet::only(write);
                        learned.unclear_errors = WriteSet::only(write);
                    }
                    // Any other response, such as "timed out", leaves the write in doubt.
                    _ => learned.ever_in_doubt = WriteSet::only(write),
                }
            }
            // The guard has no response to replay, and reports that a person has confirmed the effect.
            ReplyContent::Replay(label, None) => learned.successes = self.writes_of_call(label.call),
            // A warning names the journal's calls that have blocked the request. A call usually has one write.
            ReplyContent::WithheldWithWarning(blocking_calls) => {
                let arguments_index = self.requests[request].arguments_index;
                for blocking in blocking_calls {
                    let writes = self.writes_of_call(blocking.earlier.record.id);
                    learned.warned_about.extend(writes);
                    let repeated = writes.filter(|write| self.has_arguments(write, arguments_index));
                    learned.warned_with_same_arguments.extend(repeated);
                }
            }
            // These errors come from the guard itself, and do not say whether any write took effect.
            ReplyContent::NoResponse { .. }
            | ReplyContent::RefusedUntilResolved(_)
            | ReplyContent::EndedElsewhereAndDeleted
            | ReplyContent::JournalUnavailable(_) => {
                learned.ever_in_doubt = identical;
            }
        }
        Ok(learned)
    }

    /// What the client of `guard` is taken to know, from the replies to both clients so far.
    ///
    /// The guards share a journal:
    ///
    /// - The journal does not say who got a result. If the client in `/shop` reads "sent", the client in `/blog` is
    ///   taken to know that result too.
    /// - The journal does store the working directory of a warning. If the client in `/shop` gets a warning, the client
    ///   in `/blog` still needs its own.
    /// - Within one directory, a guard tells clients apart by their environment variables. That is only a guess,
    ///   because a real client may get new variables whenever it restarts.
    pub(super) fn client_knowledge(&self, guard: usize) -> ClientKnowledge {
        let mut known = ClientKnowledge::default();
        for request in &self.requests {
            // Each request holds what its client learned from the reply, or from a timeout.
            let knowledge_gained = request.knowledge_gained;
            // A success, a failure or a missing outcome counts for both clients.
            known.successes.extend(knowledge_gained.successes);
            known.apparent_failures.extend(knowledge_gained.apparent_failures);
            known.ever_in_doubt.extend(knowledge_gained.ever_in_doubt);
            known.unclear_errors.extend(knowledge_gained.unclear_errors);

            // A warning always counts for the client that got it, and sometimes for the other client.
            let warning_guard = request.guard;
            let counts_for_this_client = |write| self.does_warning_count(guard, warning_guard, write);
            known.warned_about.extend(knowledge_gained.warned_about.filter(counts_for_this_client));
            known
                .warned_with_same_arguments
                .extend(knowledge_gained.warned_with_same_arguments.filter(counts_for_this_client));
        }
        known
    }

    /// Whether a warning about `write`, which `warning_guard` gave, counts for the client of `guard`.
    ///
    /// Suppose that the write was made with `SESSION=x`, and that both clients are in one directory:
    ///
    /// | The warned client has | This client has | Does the warning count? |
    /// |---|---|---|
    /// | `x` | `x` | Yes, as they look like one client. |
    /// | `y` | `y` | Yes, for the same reason. |
    /// | `x` | `y` | Yes, as this may be the warned client after a restart. |
    /// | `y` | `x` | No. This client has kept its value since the write, so someone else was warned. |
    fn does_warning_count(&self, guard: usize, warning_guard: usize, write: usize) -> bool {
        if self.directory(warning_guard) != self.directory(guard) {
            return false;
        }
        if self.environment(warning_guard) == self.environment(guard) {
            return true;
        }

        let has_kept_environment_since_write = self.is_same_environment(write, guard);
        !has_kept_environment_since_write
    }

    /// Speeds up the search. The checker skips a state that it has already visited, so erasing facts that no check will
    /// read again leaves fewer states to visit.
    ///
    /// For example, whether a client has had a warning matters only for its next request. If no request will follow,
    /// the states with and without that warning can count as one.
    pub(in crate::guard::coordinator::exploration) fn forget_unneeded_knowledge(
        &mut self,
        unanswered_requests: &[usize],
    ) {
        for (index, request) in self.requests.iter_mut().enumerate() {
            // Each request has its own copy of what its client knew, so what a reply has taught is no longer needed.
            // The exception is the failures. If a waiting request is sent, `run_tool` looks up which of them it may
            // fix, as "create folder" may fix a failed "write file".
            request.knowledge_gained = ClientKnowledge {
                apparent_failures: request.knowledge_gained.apparent_failures,
                ..ClientKnowledge::default()
            };

            // These fields serve only to judge how the guard answers this request.
            let is_settled = !unanswered_requests.contains(&index);
            if is_settled {
                request.known_when_made = ClientKnowledge::default();
                request.writes_already_outdated = WriteSet::NONE;
                request.missed_writes = WriteSet::NONE;
                request.parallel_writes = WriteSet::NONE;
                request.has_executed = false;
            }
        }
    }
}
