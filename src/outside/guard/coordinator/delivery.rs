//! Tracks whether the client has seen a call's result. If it has, an identical request is a new write. If it has not,
//! that request may be a retry.
//!
//! Writing a reply does not prove that the client read it. For example, the guard writes a result at 4.999 s, and
//! [`Coordinator::note_reply_written`] marks it as seen. But the client times out at 5 s, drops the reply and sends a
//! cancellation. [`Coordinator::cancel`] then finds the reply's [`ReplyReceipt`], which says what the client would have
//! learned, and marks the result as not seen again.
//!
//! A request is *pending* until it is answered or cancelled. Its *binding* names the call whose result it waits for.
//! Its *deadline* is the time at which its client presumably times out. That time is only a guess, so by default even a
//! result that is written after the deadline counts as seen.
//!
//! Each update of the journal has a [`Durability`]. "Not seen" must survive a power loss, or a retry could pass for a
//! new write. "Seen" can use a cheaper commit, because losing it only makes the guard more cautious.
//!
//! This file also handles a client that stops waiting before the reply. After a timeout or a disconnection, the call
//! runs on, so that a retry can get its result. If a person presses Stop, the call is normally cancelled at the server
//! too.

use super::{CancellationReason, Coordinator, PendingRequest, ReplyReceipt};
use crate::guard::record::{CallId, FINISHED_CALL_RETENTION, RecordChange, State, Timestamp};
use crate::guard::store::{Durability, JournalStore, JournalUpdate, RecordSelector};

/// How many ended requests are remembered, in case a cancellation follows.
const ENDED_REQUESTS_MAX: usize = 256;
/// The deadline of a request whose client has disconnected. It is always in the past.
const DISCONNECTED_DEADLINE: Timestamp = 0;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum EndedRequest {
    Answered { receipt: ReplyReceipt, replied_at: Timestamp },
    Cancelled { id: String },
}

impl EndedRequest {
    fn id(&self) -> &str {
        match self {
            Self::Answered { receipt, .. } => &receipt.request_id,
            Self::Cancelled { id } => id,
        }
    }
}

impl<Message: Clone> Coordinator<Message> {
    /// Records that a reply was written to the client. `at` is the time at which the writing began.
    pub(in crate::guard) fn note_reply_written(
        &mut self,
        store: &mut impl JournalStore,
        receipt: ReplyReceipt,
        at: Timestamp,
    ) {
        let counts_as_read = at < receipt.client_deadline || self.settings.assumes_late_replies_are_read;
        if counts_as_read {
            let updates = receipt.updates_if_delivered(self.settings.client, at);
            self.commit_or_queue(store, Durability::SurvivesProcessCrash, updates);
        }
        self.remember_ended_request(EndedRequest::Answered { receipt, replied_at: at });
    }

    /// Records that the client did not learn what the receipt describes.
    pub(in crate::guard) fn note_reply_lost(&mut self, store: &mut impl JournalStore, receipt: &ReplyReceipt) {
        self.commit_or_queue(store, Durability::SurvivesPowerLoss, receipt.update_if_discarded());
    }

    /// Handles a cancellation, and returns whether the coordinator knows its request. Afterwards,
    /// [`Self::is_stopped_by_person`] says whether to cancel the call at the server too.
    pub(in crate::guard) fn cancel(
        &mut self,
        store: &mut impl JournalStore,
        request_id: &str,
        reason: CancellationReason,
        now: Timestamp,
    ) -> bool {
        if let Some(index) = self.pending.iter().position(|pending| pending.request_id == request_id) {
            let pending = self.pending.remove(index);
            let updates = self.cancellation_updates(&pending, reason, now);
            self.commit_or_queue(store, Durability::SurvivesPowerLoss, updates);
        } else {
            let Some(ended) = self.take_ended_request(request_id) else { return false };
            // Only a request's first cancellation counts, so an already cancelled request needs no update.
            if let EndedRequest::Answered { receipt, replied_at } = ended
                && must_mark_result_unseen(reason, &receipt, replied_at, now)
            {
                self.note_reply_lost(store, &receipt);
            }
        }
        self.remember_ended_request(EndedRequest::Cancelled { id: request_id.to_owned() });
        true
    }

    /// The journal updates for a request that was cancelled before its reply, and has left `self.pending`.
    fn cancellation_updates(
        &self,
        cancelled: &PendingRequest<Message>,
        reason: CancellationReason,
        now: Timestamp,
    ) -> Vec<JournalUpdate> {
        let Some(binding) = cancelled.binding else { return Vec::new() };
        let call = binding.send_id.call;
        if self.is_awaited(call, now) {
            // Another request still waits for the call, so even a Stop must not end it. Record only that the client has
            // given up on this request.
            return vec![binding.gave_up_update()];
        }

        // Nobody waits any more. The server gets a deadline, after which the call's outcome becomes unknown.
        let response_overdue_at = self.settings.response_overdue_at(now);
        let give_up = binding.gave_up_update_with_deadline(response_overdue_at);
        if may_be_timeout(reason, cancelled.client_deadline, now) {
            // The call runs on, so that a retry can get its result.
            return vec![give_up];
        }

        // The cancellation is not a timeout, so assume that a person has pressed the client's Stop button. If the call
        // has since been sent again, `send_number` no longer matches, and the journal ignores the Stop.
        let stop = RecordChange::StopPressed {
            process: self.settings.client.process,
            send_number: binding.send_id.send_number,
        };
        vec![JournalUpdate::for_call(call, stop), give_up]
    }

    /// Whether a request of this process waits for the call, and has not reached its timeout.
    fn is_awaited(&self, call: CallId, now: Timestamp) -> bool {
        self.pending.iter().any(|pending| pending.is_bound_to(call) && now < pending.client_deadline)
    }

    /// Whether a person has stopped a call that this process sent. They may have done so through another guard.
    pub(in crate::guard) fn is_stopped_by_person(
        &mut self,
        store: &mut impl JournalStore,
        call: CallId,
        now: Timestamp,
    ) -> bool {
        // A request still wants the result, so the call must not be cancelled at the server.
        if self.is_awaited(call, now) {
            return false;
        }
        let selector = RecordSelector::Call(call);
        // Every transaction first retries any updates that failed earlier. The durability is for those updates.
        match self.transaction(store, Durability::SurvivesPowerLoss, |table| table.find(&selector)) {
            Ok(record) => record.is_some_and(|record| record.state == State::Stopped),
            // A broken journal must not keep a person from stopping a call, so look among the uncommitted updates.
            Err(_) => self
                .uncommitted_backlog
                .iter()
                .any(|update| update.selector == selector && matches!(update.change, RecordChange::StopPressed { .. })),
        }
    }

    /// Forgets an ended request, because the client has used its id again.
    pub(in crate::guard) fn forget_ended_request(&mut self, request_id: &str) {
        self.take_ended_request(request_id);
    }

    fn remember_ended_request(&mut self, request: EndedRequest) {
        if self.ended_requests.len() == ENDED_REQUESTS_MAX {
            self.ended_requests.pop_front();
        }
        self.ended_requests.push_back(request);
    }

    fn take_ended_request(&mut self, id: &str) -> Option<EndedRequest> {
        let index = self.ended_requests.iter().position(|request| request.id() == id)?;
        self.ended_requests.remove(index)
    }

    /// Records that the client has disconnected, and has presumably given up on all its requests.
    ///
    /// A request that waits for a call stays pending, and still gets its reply. The client may have closed only the
    /// guard's input, and still be reading its output. A request without a binding is dropped.
    pub(in crate::guard) fn note_client_disconnected(&mut self, store: &mut impl JournalStore, now: Timestamp) {
        self.pending.retain(|pending| pending.binding.is_some());
        let mut updates = Vec::new();
        for pending in &mut self.pending {
            let is_already_disconnected = pending.client_deadline == DISCONNECTED_DEADLINE;
            if is_already_disconnected {
                continue;
            }
            pending.client_deadline = DISCONNECTED_DEADLINE;
            // The update below says that the client has given up, so `note_passed_deadlines` has nothing to add.
            pending.is_deadline_handled = true;
            if let Some(binding) = pending.binding {
                let response_overdue_at = self.settings.response_overdue_at(now);
                updates.push(binding.gave_up_update_with_deadline(response_overdue_at));
            }
        }
        self.commit_or_queue(store, Durability::SurvivesPowerLoss, updates);
    }

    /// Records, once for each request that has reached its deadline, that the client may have given up. The request
    /// stays pending, and still gets its reply.
    pub(super) fn note_passed_deadlines(&mut self, store: &mut impl JournalStore, now: Timestamp) {
        let mut updates = Vec::new();
        for pending in &mut self.pending {
            if pending.is_deadline_handled || now < pending.client_deadline {
                continue;
            }
            pending.is_deadline_handled = true;
            if let Some(binding) = pending.binding {
                updates.push(JournalUpdate::for_call(binding.send_id.call, RecordChange::ClientDeadlinePassed));
            }
        }
        self.commit_or_queue(store, Durability::SurvivesPowerLoss, updates);
    }
}

/// Whether a cancellation may be due to a timeout. Any cancellation after the deadline may be, because some clients
/// give the same reason for a timeout as for their Stop button.
fn may_be_timeout(reason: CancellationReason, deadline: Timestamp, now: Timestamp) -> bool {
    reason == CancellationReason::TimeoutOrBrokenConnection || now >= deadline
}

/// A client has cancelled a request whose reply was already written. Returns whether to record that the client has
/// dropped that reply.
fn must_mark_result_unseen(
    reason: CancellationReason,
    receipt: &ReplyReceipt,
    replied_at: Timestamp,
    now: Timestamp,
) -> bool {
    // The journal may delete a call 10 s after its result was seen, so there may be nothing left to mark.
    if now >= replied_at + FINISHED_CALL_RETENTION {
        return false;
    }
    match reason {
        // A client sends "timed out" or "caller cancelled" only if it has not used the reply.
        CancellationReason::TimeoutOrBrokenConnection | CancellationReason::CallerGotNoResult => true,
        // Some clients send "AbortError" even after reading the reply. Count the reply as dropped only if the client
        // may have timed out by now.
        CancellationReason::Other => now >= receipt.client_deadline,
    }
}
