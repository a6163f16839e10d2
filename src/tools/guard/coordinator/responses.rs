//! The server has responded to a [send](crate::guard). Which of the client's requests get that response?
//!
//! For example, request 1 was sent as call 7, so it is the *sender*. An identical request 2 has only *joined* that
//! call, and waits for it. When the server responds "email sent", the guard records that, and replies to both requests.
//!
//! The response to a resend [can mislead even its own sender](super::binding). So each waiting request has a
//! [`CallBinding`], which names the send that it waits for, and says whether it may *share* the call's result.

use super::{CallBinding, Coordinator, PendingRequest, ProxyAction, ReplyContent, RequestRole, SendId};
use crate::guard::decision::ResultSharing;
use crate::guard::record::{MessageNumber, RecordChange, SendOutcome, State, Timestamp};
use crate::guard::store::{Durability, JournalStore, JournalUpdate};
use crate::guard::tool_kind::ToolKind;

/// What the end of a send means for a request that has no reply yet.
enum NextStep {
    KeepWaiting,
    Reply,
    /// The request must not get this response. [`Coordinator::reconsider_waiting_requests`] will decide on it afresh,
    /// and normally warns its client of a possible duplicate.
    DecideAgain,
}

impl<Message: Clone> Coordinator<Message> {
    /// Records the end of a [`ProxyAction::Send`], and returns the replies to the requests that waited for it, even if
    /// the journal fails. `response` is `None` if there will be none, for example because the server has exited.
    pub(in crate::guard) fn finish_send(
        &mut self,
        store: &mut impl JournalStore,
        send_id: SendId,
        tool_kind: ToolKind,
        outcome: SendOutcome,
        response: Option<&str>,
        now: Timestamp,
    ) -> Vec<ProxyAction<Message>> {
        // A build often says no more than "Build failed", and the model then tries other arguments.
        let is_ordinary_error = tool_kind == ToolKind::Reads && outcome == SendOutcome::VagueError;
        let outcome = if is_ordinary_error { SendOutcome::Failed } else { outcome };
        let state = outcome.state();
        let requests_to_answer = self.end_waits(send_id, state, response);

        // If no client waits, the journal has the only copy of the result, so that copy must survive a power loss. If a
        // client is about to get the result, a faster commit will do.
        let is_awaited = requests_to_answer.iter().any(|pending| now < pending.client_deadline);
        let durability = if is_awaited { Durability::SurvivesProcessCrash } else { Durability::SurvivesPowerLoss };
        let send_number = MessageNumber::Exactly(send_id.send_number);
        // A protected tool's name still counts here. Otherwise its lookup would release a repeat that the default withholds.
        let tool_kind = (tool_kind != ToolKind::Protected).then_some(tool_kind);
        let change = RecordChange::SendEnded { send_number, outcome, tool_kind };
        let update = JournalUpdate::for_call(send_id.call, change);
        self.commit_or_queue(store, durability, [JournalUpdate { response: response.map(str::to_owned), ..update }]);

        let mut replies = Vec::new();
        for pending in requests_to_answer {
            // `end_waits` returns only requests that have a binding.
            let Some(binding) = pending.binding else { continue };
            let answer = match response {
                Some(response) if binding.role == RequestRole::Sender => {
                    ReplyContent::ServerResponse(response.to_owned())
                }
                Some(response) => ReplyContent::JoinedCallResponse(binding.call_label(), response.to_owned()),
                None => ReplyContent::NoResponse { label: binding.call_label(), why_unreadable: None },
            };
            replies.push(pending.into_reply(answer, binding.what_client_learns(state)));
        }
        replies
    }

    /// Applies the [`NextStep`] of every pending request. Removes and returns those that get their reply now.
    fn end_waits(&mut self, send_id: SendId, state: State, response: Option<&str>) -> Vec<PendingRequest<Message>> {
        let mut requests_to_answer = Vec::new();
        for mut pending in std::mem::take(&mut self.pending) {
            match next_step(pending.binding, send_id, state, response) {
                NextStep::KeepWaiting => self.pending.push(pending),
                NextStep::Reply => requests_to_answer.push(pending),
                NextStep::DecideAgain => {
                    pending.stop_waiting_for_own_send();
                    self.pending.push(pending);
                }
            }
        }
        requests_to_answer
    }
}

/// `binding` names the send that the request waits for, if any. `state` says how `ended_send` has ended.
fn next_step(binding: Option<CallBinding>, ended_send: SendId, state: State, response: Option<&str>) -> NextStep {
    let Some(binding) = binding else { return NextStep::KeepWaiting };

    // The success of any send settles the whole call. But an error from send 1 does not end a wait for send 2.
    let has_call_succeeded = binding.send_id.call == ended_send.call && state.is_success();
    let is_wait_over = binding.send_id == ended_send || has_call_succeeded;
    if !is_wait_over {
        return NextStep::KeepWaiting;
    }
    // "No response will come" claims no success, so it cannot mislead a request, even if sharing is denied.
    if response.is_none() {
        return NextStep::Reply;
    }

    // The success belongs to the first request, unless that request turns out to be lost.
    if binding.is_copy() && state.may_be_success() {
        return NextStep::DecideAgain;
    }

    match binding.sharing {
        ResultSharing::Allowed => NextStep::Reply,
        // A success could mislead this request. It may only learn that its own send has failed.
        ResultSharing::Denied => {
            let has_own_send_failed = binding.role == RequestRole::Sender && !state.may_be_success();
            if has_own_send_failed { NextStep::Reply } else { NextStep::DecideAgain }
        }
    }
}

impl<Message> PendingRequest<Message> {
    /// Ends the role `Sender`. The guard takes that role to mean "still waiting for the server", and would otherwise
    /// never decide on this request again.
    fn stop_waiting_for_own_send(&mut self) {
        if let Some(binding) = &mut self.binding
            && binding.role == RequestRole::Sender
        {
            binding.role = RequestRole::ResentWithoutUsableResponse;
        }
    }
}
