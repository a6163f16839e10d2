//! The guard's model checker, a test with simulated clients, must judge whether the guard was right to send a request.
//! That depends on what the guard may assume that its client knows. This file works that out from the replies.
//!
//! A *request* is one message from a client, and a *write* is one execution of the tool. A *call* is an entry in
//! the guard's journal, and usually has one write.
//!
//! For example, a client asks for the email "Hello", which is write 0:
//!
//! | The client then | Write 0 is added to |
//! |---|---|
//! | reads "sent" | `successes` |
//! | reads "no such contact" | `apparent_failures` |
//! | times out | `ever_in_doubt` |
//! | times out, but "sent" still arrives | `ever_in_doubt` and `apparent_failures` |
//! | asks for "Hi", and gets the warning "Not sent, because write 0 may have taken effect" | `warned_about` |
//! | asks for "Hello" again, and gets that warning | `warned_about` and `warned_with_same_arguments` |
//!
//! Each client has its own guard, number 0 or 1. The two may differ in their working *directory*, as for two projects,
//! or in their *environment* variables, as for two databases. Both guards record their replies in one shared journal.

use super::{Observer, ResponseKind, WriteSet};
use crate::guard::coordinator::ReplyContent;

#[derive(Clone, Copy, Default, Hash)]
pub(super) struct ClientKnowledge {
    /// The writes whose operation the client has seen succeed.
    pub(super) successes: WriteSet,
    /// The writes that have returned a result, but may look like failures to the model. The result is either an
    /// ordinary error, or a success that came so late that the model may have seen only a timeout.
    pub(super) apparent_failures: WriteSet,
    /// The writes for which the client was ever left without an outcome, as by a timeout. A write stays in this set
    /// even if a later reply adds it to another.
    pub(super) ever_in_doubt: WriteSet,
    /// The writes that a warning has named.
    pub(super) warned_about: WriteSet,
    /// The writes that a warning has named in reply to a request with the same arguments as the write.
    pub(super) warned_with_same_arguments: WriteSet,
}

impl Observer {
    /// What the client of `guard` is taken to know, from the replies to both clients so far.
    pub(super) fn knowledge(&self, guard: usize) -> ClientKnowledge {
        let mut known = ClientKnowledge::default();
        for request in &self.requests {
            // Each request holds what its client learned from the reply, or from a timeout.
            let knowledge_gained = request.knowledge_gained;
            // The journal says that a result was delivered, but not to whom. So an outcome counts for both clients.
            known.successes.extend(knowledge_gained.successes);
            known.apparent_failures.extend(knowledge_gained.apparent_failures);
            known.ever_in_doubt.extend(knowledge_gained.ever_in_doubt);

            // A warning counts only for a client that may have got it.
            let warning_guard = request.guard;
            let does_warning_apply = |write| self.may_be_warned_client(guard, warning_guard, write);
            known.warned_about.extend(knowledge_gained.warned_about.filter(does_warning_apply));
            known
                .warned_with_same_arguments
                .extend(knowledge_gained.warned_with_same_arguments.filter(does_warning_apply));
        }
        known
    }

    /// Whether the client of `guard` may be the one that `warning_guard` has warned about `write`. Clients have no ID,
    /// so this is a guess from their directories and environments.
    fn may_be_warned_client(&self, guard: usize, warning_guard: usize, write: usize) -> bool {
        if self.directory(warning_guard) != self.directory(guard) {
            return false;
        }

        let environment_at_write = self.writes[write].environment;
        let environment_at_warning = self.environment(warning_guard);
        let environment_now = self.environment(guard);
        if environment_now == environment_at_write {
            // The write had `DB=staging`, and so has this client. A warning under `DB=production` was someone else's.
            environment_at_warning == environment_now
        } else {
            // Some clients change a variable at each restart. They write with `PID=1`, are warned with `PID=2`, and
            // ask again with `PID=3`. This may be such a client, so a warning in any environment counts.
            true
        }
    }

    /// What a client learns if it reads this answer to its request. `Err` describes a bug in the guard.
    pub(super) fn knowledge_from_reply(
        &self,
        request: usize,
        answer: &ReplyContent,
    ) -> Result<ClientKnowledge, &'static str> {
        // An identical write has the same arguments, directory and environment as the request.
        let identical = self.writes_identical_to(request);
        let mut learned = ClientKnowledge::default();
        match answer {
            // The client gets a response of the server, either a new one or one that the guard has reused.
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
                    // Any other response, such as "timed out", leaves the write in doubt.
                    _ => learned.ever_in_doubt = WriteSet::only(write),
                }
            }
            // The guard has no response to replay, and reports that a person has confirmed the effect.
            ReplyContent::Replay(label, None) => learned.successes = self.writes_of_call(label.call),
            // A warning names the earlier calls that have blocked the request.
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
            ReplyContent::NoResponse(_)
            | ReplyContent::RefusedUntilResolved(_)
            | ReplyContent::EndedElsewhereAndDeleted
            | ReplyContent::JournalUnavailable(_) => {
                learned.ever_in_doubt = identical;
            }
        }
        Ok(learned)
    }
}
