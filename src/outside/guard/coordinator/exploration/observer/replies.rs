//! The guard's model checker is a test with simulated clients. This file checks each reply of a guard, and notes what
//! the client learns from it. That knowledge decides whether the guard may send the client's next request.
//!
//! For example, a client asks for the email "Hello". The tool runs, which is a *write*, and the guard replies "sent":
//!
//! | Arrival of the reply | The client's knowledge | The normal answer to a second "Hello" |
//! |---|---|---|
//! | In time | The write has succeeded. | A new email |
//! | After the timeout, but read | The write has succeeded, but the model may not know. | A warning |
//! | After the timeout, and unread | The outcome is in doubt. | The first write's result |

use super::{ClientKnowledge, Observer, PromiseResult, Request, RequestStatus};
use crate::guard::coordinator::ReplyContent;

impl Observer {
    /// The guard replies to the request at `index`. Fails if the reply breaks one of the guard's promises.
    pub(in super::super) fn reply(&mut self, index: usize, answer: &ReplyContent) -> PromiseResult {
        let asks_person = answer.call_to_ask_about().is_some();
        if asks_person {
            self.check_asking_person_is_justified()?;
        }
        self.check_no_lost_write(index, answer)?;
        self.check_no_result_from_other_environment(index, answer)?;

        // A warning can quote an earlier result, such as "sent". A client that reads it and still asks again wants a
        // second email. The guard must stop reusing the result as soon as it quotes it, even if the warning goes
        // unread.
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
            // The reply is unread. After a timeout, the client keeps the doubt that was noted when it timed out.
            RequestStatus::TimedOut | RequestStatus::JustAnswered | RequestStatus::Done => {}
        }
        Ok(())
    }
}

impl Request {
    /// The client reads a reply after its timeout. By then, it may already have reported that timeout to its model.
    fn learn_from_late_reply(&mut self, reply: ClientKnowledge) {
        // The timeout has left the write in doubt, and that fact stays on record.
        let mut ever_in_doubt = self.knowledge_gained.ever_in_doubt;
        ever_in_doubt.extend(reply.ever_in_doubt);

        // To a model that has seen only the timeout, even a write that returned "sent" looks like a failure.
        let mut errors_and_late_successes = reply.errors_and_late_successes;
        errors_and_late_successes.extend(reply.successes);

        // A late warning is dropped. If the model missed it, the next retry would be a silent duplicate, so the guard
        // must warn again.
        self.knowledge_gained =
            ClientKnowledge { errors_and_late_successes, ever_in_doubt, ..ClientKnowledge::default() };
    }
}
