//! Has the client seen a call's result? If it has, an identical request is a new write. If it has not, that request may
//! be a retry.
//!
//! Writing a reply does not prove that the client read it. For example:
//!
//! 1. At 4.999 s, the guard writes a result. [`Coordinator::note_reply_written`] marks it as seen, and keeps the
//!    reply's [`ReplyReceipt`].
//! 2. At 5 s, the client times out, drops the reply and sends a cancellation.
//! 3. [`Coordinator::cancel`] finds the receipt, and marks the result as not seen again.

use super::{CancellationReason, Coordinator, ReplyReceipt};
use crate::guard::record::{FINISHED_CALL_RETENTION, Timestamp};
use crate::guard::store::{Durability, JournalStore};

/// How many ended requests are remembered, in case a cancellation follows.
const ENDED_REQUESTS_MAX: usize = 256;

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
        // The deadline is only a guess at the client's timeout, so by default even a later reply counts as read.
        let counts_as_read = at < receipt.client_deadline || self.settings.assumes_late_replies_are_read;
        if counts_as_read {
            let updates = receipt.updates_if_delivered(self.settings.client, at);
            // Do not wait for the disk. If a power loss erases the mark "seen", the guard only becomes more cautious.
            self.commit_or_queue(store, Durability::SurvivesProcessCrash, updates);
        }
        self.remember_ended_request(EndedRequest::Answered { receipt, replied_at: at });
    }

    /// Records that the client did not learn what the receipt describes.
    pub(in crate::guard) fn note_reply_lost(&mut self, store: &mut impl JournalStore, receipt: &ReplyReceipt) {
        // Wait for the disk. If a power loss left the result marked as seen, a retry could pass for a new write.
        self.commit_or_queue(store, Durability::SurvivesPowerLoss, receipt.update_if_discarded());
    }

    /// Handles a cancellation, and returns whether the coordinator knows its request. Afterwards,
    /// [`Self::should_cancel_at_server`] says whether to cancel the call at the server too.
    pub(in crate::guard) fn cancel(
        &mut self,
        store: &mut impl JournalStore,
        request_id: &str,
        reason: CancellationReason,
        now: Timestamp,
    ) -> bool {
        if let Some(index) = self.pending.iter().position(|pending| pending.request_id == request_id) {
            let pending = self.pending.remove(index);
            self.note_cancelled_before_reply(store, &pending, reason, now);
        } else {
            let Some(ended) = self.take_ended_request(request_id) else { return false };
            // Only a request's first cancellation counts, so an already cancelled request needs no update.
            if let EndedRequest::Answered { receipt, replied_at } = ended
                && must_mark_result_unseen(reason, &receipt, replied_at, now)
                && let Some(discarded) = receipt.update_if_discarded()
            {
                let by_sdk = reason.update_if_from_sdk(&discarded.selector);
                self.commit_or_queue(store, Durability::SurvivesPowerLoss, [discarded].into_iter().chain(by_sdk));
            }
        }
        self.remember_ended_request(EndedRequest::Cancelled { id: request_id.to_owned() });
        true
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
}

/// A client has cancelled a request whose reply was already written. Returns whether to record that the client has
/// dropped that reply.
#[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
fn must_mark_result_unseen(
    reason: CancellationReason,
    receipt: &ReplyReceipt,
    replied_at: Timestamp,
    now: Timestamp,
) -> bool {
    // The journal may have deleted the call by now, so there may be nothing left to mark.
    if now >= replied_at + FINISHED_CALL_RETENTION {
        return false;
    }
    match reason {
        // A client sends "timed out" or "caller cancelled" only if it has not used the reply.
        CancellationReason::TimeoutOrBrokenConnection | CancellationReason::CallerGotNoResult => true,
        // The C# SDK gives no reason even for a timeout. If the reply counted as read, its retry would be sent.
        CancellationReason::NoReason => true,
        // Some clients send "AbortError" even after reading the reply. Count the reply as dropped only if the client
        // may have timed out by now.
        CancellationReason::Other => now >= receipt.client_deadline,
    }
}
