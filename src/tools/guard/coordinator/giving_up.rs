//! A client stops waiting before the guard has replied. What becomes of its request, and of the call at the server?
//!
//! A request's *deadline* is the time at which its client is presumed to time out. Suppose that a request is
//! [bound](super::binding) to call 7, which is still sending an email:
//!
//! | The client | Its request | Call 7 |
//! |---|---|---|
//! | says nothing at the deadline | still gets a reply | runs on |
//! | disconnects, by closing the guard's input | still gets a reply | runs on, and can become overdue |
//! | cancels because of a timeout | is dropped | runs on, and can become overdue |
//! | cancels because a person has pressed Stop | is dropped | is normally cancelled at the server |
//!
//! A call runs on so that a retry can get its result. Once its response is *overdue*, the outcome counts as unknown,
//! and a retry normally needs a person's check.

use super::{CancellationReason, Coordinator, PendingRequest};
use crate::guard::record::{CallId, RecordChange, State, Timestamp};
use crate::guard::store::{Durability, JournalStore, JournalUpdate, RecordSelector};

/// The deadline of a request whose client has disconnected. It is always in the past.
const DISCONNECTED_DEADLINE: Timestamp = 0;

impl<Message: Clone> Coordinator<Message> {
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

    /// Records that the client has disconnected, and has presumably given up on all its requests.
    ///
    /// A request that waits for a call stays pending, and still gets its reply. The client may have closed only the
    /// guard's input, and still be reading its output. A request that is not yet bound to a call is dropped, so
    /// that no new write starts for a client that has left.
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
                updates.push(binding.gave_up_update_with_overdue_time(response_overdue_at));
            }
        }
        self.commit_or_queue(store, Durability::SurvivesPowerLoss, updates);
    }

    /// Records the cancellation of a request that has just been removed from `self.pending`.
    pub(super) fn note_cancelled_before_reply(
        &mut self,
        store: &mut impl JournalStore,
        cancelled: &PendingRequest<Message>,
        reason: CancellationReason,
        now: Timestamp,
    ) {
        let mut updates = self.cancellation_updates(cancelled, reason, now);
        if let Some(binding) = cancelled.binding {
            updates.extend(reason.update_if_from_sdk(&RecordSelector::Call(binding.send_id.call)));
        }
        self.commit_or_queue(store, Durability::SurvivesPowerLoss, updates);
    }

    fn cancellation_updates(
        &self,
        cancelled: &PendingRequest<Message>,
        reason: CancellationReason,
        now: Timestamp,
    ) -> Vec<JournalUpdate> {
        // A request that was neither sent nor joined to a call has no record to update.
        let Some(binding) = cancelled.binding else { return Vec::new() };
        let call = binding.send_id.call;
        if self.is_awaited(call, now) {
            // Another request still waits for the call, so neither stop it nor set a time at which it is overdue.
            return vec![binding.gave_up_update()];
        }

        let gave_up = binding.gave_up_update_with_overdue_time(self.settings.response_overdue_at(now));
        // Some clients give the same reason for a timeout as for a Stop. So after the deadline, assume a timeout.
        let may_be_timeout =
            reason == CancellationReason::TimeoutOrBrokenConnection || now >= cancelled.client_deadline;
        if may_be_timeout {
            return vec![gave_up];
        }

        // Assume that a person has pressed the client's Stop button. If the call has since been sent again,
        // `send_number` no longer matches, and the journal ignores the Stop.
        let stop = RecordChange::StopPressed {
            process: self.settings.client.process,
            send_number: binding.send_id.send_number,
        };
        vec![JournalUpdate::for_call(call, stop), gave_up]
    }

    /// Whether a request of this process waits for the call, and has not reached its timeout.
    fn is_awaited(&self, call: CallId, now: Timestamp) -> bool {
        self.pending.iter().any(|pending| pending.is_bound_to(call) && now < pending.client_deadline)
    }

    /// Whether to cancel a call that this process sent, because a person has stopped it, perhaps through another guard.
    pub(in crate::guard) fn should_cancel_at_server(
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
        match self.transaction(store, Durability::SurvivesPowerLoss, |journal| journal.find(&selector)) {
            Ok(record) => record.is_some_and(|record| record.state == State::Stopped),
            // A broken journal must not keep a person from stopping a call, so look among the uncommitted updates.
            Err(_) => self
                .uncommitted_backlog
                .iter()
                .any(|update| update.selector == selector && matches!(update.change, RecordChange::StopPressed { .. })),
        }
    }
}
