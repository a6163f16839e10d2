//! Tracks whether the client has seen a call's result. If it has, an identical request is a new write. If it has not,
//! that request may be a retry.
//!
//! Writing a reply does not prove that the client read it. For example, the guard writes a result at 4.999 s, and
//! [`Coordinator::note_reply_written`] marks it as seen. But the client times out at 5 s, drops the reply and sends a
//! cancellation. [`Coordinator::cancel`] then finds the reply's [`ReplyReceipt`], which says what the client would have
//! learned, and marks the result as not seen again.
//!
//! A request's *deadline* is the time at which its client presumably times out.
//!
//! "Not seen" must survive a power loss, or a retry could pass for a new write. Losing "seen" only makes the guard more
//! cautious, so that needs only to survive a process crash.

use super::{CancellationReason, Coordinator, PendingRequest, ReplyReceipt};
use crate::guard::record::{CallId, FINISHED_CALL_RETENTION, RecordChange, State, Timestamp};
use crate::guard::store::{Durability, JournalStore, JournalUpdate, RecordSelector};

/// How many ended requests are remembered, in case a cancellation follows.
const ENDED_REQUESTS_MAX: usize = 256;
/// The deadline of a request whose client has disconnected. It is always in the past, so the request is treated like
/// one that has timed out.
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
        // A reply before the deadline counts as read. By default a late one does too, as the deadline is only a guess.
        if at < receipt.client_deadline || self.settings.assumes_late_replies_are_read {
            let updates = receipt.updates_if_delivered(self.settings.client, at);
            self.commit_or_queue(store, Durability::SurvivesProcessCrash, updates);
        }
        self.remember_ended_request(EndedRequest::Answered { receipt, replied_at: at });
    }

    /// Records that the client did not learn what the receipt describes.
    pub(in crate::guard) fn note_reply_lost(&mut self, store: &mut impl JournalStore, receipt: &ReplyReceipt) {
        self.commit_or_queue(store, Durability::SurvivesPowerLoss, receipt.update_if_discarded());
    }

    /// Takes a cancellation, and returns whether the coordinator knows its request. Afterwards,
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
            match self.take_ended_request(request_id) {
                None => return false,
                // Only a request's first cancellation counts.
                Some(EndedRequest::Cancelled { .. }) => {}
                Some(EndedRequest::Answered { receipt, replied_at }) => {
                    if must_mark_result_unseen(reason, &receipt, replied_at, now) {
                        self.note_reply_lost(store, &receipt);
                    }
                }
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
        // The binding names the call that the request waits for. Without one, there is no call to update.
        let Some(binding) = cancelled.binding else { return Vec::new() };
        let call = binding.send_id.call;
        if self.is_awaited(call, now) {
            // Another request still waits for the call. Record only that the client has given up on this request.
            return vec![binding.gave_up_update()];
        }

        // Nobody waits any more. The server gets a time limit, after which the call's outcome becomes unknown.
        let give_up = binding.gave_up_update_with_overdue_at(self.settings.response_overdue_at(now));
        if may_be_timeout(reason, cancelled.client_deadline, now) {
            // The call runs on, so that a retry can get its result.
            return vec![give_up];
        }

        // The cancellation is not a timeout, so assume that a person has pressed the client's Stop button. The update
        // names this request's *send*, its message to the server, so that it cannot end a later send of the call.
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
        if self.is_awaited(call, now) {
            return false;
        }
        let selector = RecordSelector::Call(call);
        // Every transaction first commits the updates in `uncommitted_backlog`, which may need to survive a power loss.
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

    /// Records that the client has left, and drops the requests that are not bound to a call.
    ///
    /// A bound request still gets its reply, in case the client is still reading. If that reply can be written, it is
    /// treated like any reply after the deadline: by default, its result counts as seen.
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
                updates.push(binding.gave_up_update_with_overdue_at(self.settings.response_overdue_at(now)));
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

/// Decides on a cancellation that arrives after the reply was written.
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
        // The reason, such as "timed out" or the Python SDK's "caller cancelled", shows that the reply was dropped.
        // That holds even if "caller cancelled" stands for a Stop rather than a timeout.
        CancellationReason::TimeoutOrBrokenConnection | CancellationReason::CallerGotNoResult => true,
        // A reason such as "AbortError" proves nothing, because some clients send it even after reading the reply. But
        // after the deadline, the client may have timed out.
        CancellationReason::Other => may_be_timeout(reason, receipt.client_deadline, now),
    }
}

/// Some clients give the same reason for a timeout as for a Stop, so any cancellation after the deadline may be a
/// timeout.
fn may_be_timeout(reason: CancellationReason, deadline: Timestamp, now: Timestamp) -> bool {
    reason == CancellationReason::TimeoutOrBrokenConnection || now >= deadline
}
