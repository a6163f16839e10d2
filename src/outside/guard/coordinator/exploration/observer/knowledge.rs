//! What does a client learn from one reply? The guard's model checker, a test with simulated clients, needs this to
//! judge whether the guard may send the client's next request.
//!
//! A *write* is one execution of the tool. For example, a client asks for the email "Hello", which is write 0:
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
