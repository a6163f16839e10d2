//! The server has responded to a message from the guard, a *send*. Which of the client's requests get that response?
//!
//! For example, request 1 was sent as call 7, and an identical request 2 waits for the same call. When the server
//! responds "email sent", the guard records that in the journal, and replies to both requests.

use super::{CallBinding, Coordinator, PendingRequest, ProxyAction, ReplyContent, RequestRole, SendId};
use crate::guard::decision::ResultSharing;
use crate::guard::record::{MessageNumber, RecordChange, SendOutcome, State, Timestamp};
use crate::guard::store::{Durability, JournalStore, JournalUpdate};

impl<Message: Clone> Coordinator<Message> {
    /// Records the end of a [`ProxyAction::Send`], and returns the replies to the requests that waited for it, even if
    /// the journal fails. `response` is `None` if there will be none, for example because the server has exited.
    pub(in crate::guard) fn finish_send(
        &mut self,
        store: &mut impl JournalStore,
        send_id: SendId,
        outcome: SendOutcome,
        response: Option<&str>,
        now: Timestamp,
    ) -> Vec<ProxyAction<Message>> {
        let state = outcome.state();
        let requests_to_answer = self.take_requests_to_answer(send_id, state, response);

        // If no client waits, the journal has the only copy of the result, so it must survive a power loss.
        let is_awaited = requests_to_answer.iter().any(|pending| now < pending.client_deadline);
        let durability = if is_awaited { Durability::SurvivesProcessCrash } else { Durability::SurvivesPowerLoss };
        let change = RecordChange::SendEnded { send_number: MessageNumber::Exactly(send_id.send_number), outcome };
        let update = JournalUpdate::for_call(send_id.call, change);
        self.commit_or_queue(store, durability, [JournalUpdate { response: response.map(str::to_owned), ..update }]);

        let mut replies = Vec::new();
        for pending in requests_to_answer {
            let Some(binding) = pending.binding else { continue };
            let answer = match response {
                Some(response) if binding.role == RequestRole::Sender => {
                    ReplyContent::ServerResponse(response.to_owned())
                }
                Some(response) => ReplyContent::JoinedCallResponse(binding.call_label(), response.to_owned()),
                None => ReplyContent::NoResponse(binding.call_label()),
            };
            replies.push(pending.into_reply(answer, binding.what_client_learns(state)));
        }
        replies
    }

    /// A send has ended in `state`. Removes and returns the requests that get their reply now.
    fn take_requests_to_answer(
        &mut self,
        send_id: SendId,
        state: State,
        response: Option<&str>,
    ) -> Vec<PendingRequest<Message>> {
        let gets_reply = |pending: &mut PendingRequest<Message>| {
            pending.binding.is_some_and(|binding| next_step(binding, send_id, state, response) == NextStep::Reply)
        };
        let requests_to_answer = self.pending.extract_if(.., gets_reply).collect();

        // A `Sender` counts as in flight, and would never get its new decision.
        for binding in self.pending.iter_mut().filter_map(|pending| pending.binding.as_mut()) {
            if binding.role == RequestRole::Sender
                && next_step(*binding, send_id, state, response) == NextStep::DecideAgain
            {
                binding.role = RequestRole::ResentWithoutUsableResponse;
            }
        }
        requests_to_answer
    }
}

#[derive(PartialEq, Eq)]
enum NextStep {
    KeepWaiting,
    Reply,
    /// The request stays pending for [`Coordinator::reconsider_waiting_requests`], which normally gives it a warning.
    DecideAgain,
}

/// What becomes of a waiting request once `ended_send` has ended in `state`. `binding` says what the request waits for.
fn next_step(binding: CallBinding, ended_send: SendId, state: State, response: Option<&str>) -> NextStep {
    // With `--trust-keys`, a retry is resent under the first idempotency key, so a call can have several sends. The
    // success of any send settles the call, but an error from send 1 does not end a wait for send 2.
    let has_call_succeeded = binding.send_id.call == ended_send.call && state.is_success();
    let is_wait_over = binding.send_id == ended_send || has_call_succeeded;
    if !is_wait_over {
        return NextStep::KeepWaiting;
    }
    // Any request may be told that no response will come.
    if response.is_none() {
        return NextStep::Reply;
    }

    match binding.sharing {
        ResultSharing::Allowed => NextStep::Reply,
        // For example, `set_light(on)` timed out, `set_light(off)` followed, and this request resent the first call.
        // It may receive an error from its own send, but never a success. The server may only have replayed that
        // success, with the light still off.
        ResultSharing::Denied => {
            let has_own_send_failed = binding.role == RequestRole::Sender && !state.may_be_success();
            if has_own_send_failed { NextStep::Reply } else { NextStep::DecideAgain }
        }
    }
}
