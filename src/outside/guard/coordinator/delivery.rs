//! Tracks what reached the client: replies, cancellations, timeouts and disconnection.
//!
//! A *receipt* says what the client learns from a reply. A *Stop* is a cancellation by a person, as opposed to a
//! timeout.

use super::{Content, Coordinator, Pending, Reason, Receipt};
use crate::guard::record::{BRIEF_RETENTION, CallId, Change, State, Timestamp};
use crate::guard::store::{Durability, Store, Target, Update};

/// How many ended requests are remembered, in case a cancellation follows.
const RECEIPTS_MAX: usize = 256;

impl<M: Clone> Coordinator<M> {
    /// Records that a reply was written, starting at `at`.
    pub(in crate::guard) fn confirm(&mut self, store: &mut impl Store, receipt: Receipt, at: Timestamp) {
        if at < receipt.deadline || self.settings.trusts_late_replies {
            self.record(store, Durability::ProcessCrash, receipt.delivery(self.settings.client, at));
        }
        self.remember(receipt, at);
    }

    /// Records that the client did not learn what the receipt describes.
    pub(in crate::guard) fn retract(&mut self, store: &mut impl Store, receipt: &Receipt) {
        self.record(store, Durability::PowerLoss, receipt.loss());
    }

    /// Takes a cancellation. Returns whether it names a guarded request. [`Self::is_stopped`] says whether to pass it
    /// on.
    pub(in crate::guard) fn cancel(
        &mut self,
        store: &mut impl Store,
        request: &str,
        reason: Reason,
        now: Timestamp,
    ) -> bool {
        let may_be_timeout = |deadline| reason == Reason::Timeout || now >= deadline;
        if let Some(index) = self.pending.iter().position(|pending| pending.id == request) {
            let pending = self.pending.remove(index);
            let updates = self.give_up(&pending, !may_be_timeout(pending.deadline), now);
            self.record(store, Durability::PowerLoss, updates);
        } else {
            let Some((receipt, at)) = self.take_receipt(request) else { return false };
            // The cancellation crossed the reply, which the client then ignores.
            let is_lost = reason == Reason::NoResult || may_be_timeout(receipt.deadline);
            if is_lost && now < at + BRIEF_RETENTION {
                self.retract(store, &receipt);
            }
        }
        // Only a request's first cancellation counts.
        self.remember(Receipt { request: request.to_owned(), deadline: 0, content: Content::Nothing }, 0);
        true
    }

    /// The updates for a request that has left `self.pending`. The call goes on while another request waits for it.
    fn give_up(&self, pending: &Pending<M>, is_stop: bool, now: Timestamp) -> Vec<Update> {
        let Some(binding) = pending.binding else { return Vec::new() };
        let call = binding.ticket.call;
        if self.is_awaited(call, now) {
            return vec![binding.leave()];
        }

        let departure = binding.give_up(self.settings.overdue_at(now));
        if !is_stop {
            return vec![departure];
        }
        let stop = Change::Stop { process: self.settings.client.process, send: binding.ticket.send };
        vec![Update::of_call(call, stop), departure]
    }

    /// Whether a request of this process waits for the call, and has not reached its timeout.
    fn is_awaited(&self, call: CallId, now: Timestamp) -> bool {
        self.pending.iter().any(|pending| pending.is_bound_to(call) && now < pending.deadline)
    }

    /// Whether a person has stopped a call that this process sent, here or in another process.
    pub(in crate::guard) fn is_stopped(&mut self, store: &mut impl Store, call: CallId, now: Timestamp) -> bool {
        if self.is_awaited(call, now) {
            return false;
        }
        let target = Target::Call(call);
        let found = self.transaction(store, Durability::PowerLoss, |table| table.find(&target));
        let is_stop = |update: &Update| update.target == target && matches!(update.change, Change::Stop { .. });
        match found {
            Ok(record) => record.is_some_and(|record| record.state == State::Stopped),
            // A broken journal must not keep a person from stopping a call.
            Err(_) => self.backlog.iter().any(is_stop),
        }
    }

    /// Forgets the reply to an earlier request, if the client uses its id again.
    pub(in crate::guard) fn reuse_id(&mut self, request: &str) {
        self.take_receipt(request);
    }

    fn remember(&mut self, receipt: Receipt, at: Timestamp) {
        if self.receipts.len() == RECEIPTS_MAX {
            self.receipts.pop_front();
        }
        self.receipts.push_back((receipt, at));
    }

    fn take_receipt(&mut self, request: &str) -> Option<(Receipt, Timestamp)> {
        let index = self.receipts.iter().position(|(receipt, _)| receipt.request == request)?;
        self.receipts.remove(index)
    }

    /// Gives up on every request. Those that were sent still get their reply, in case the client reads on.
    pub(in crate::guard) fn disconnect(&mut self, store: &mut impl Store, now: Timestamp) {
        self.pending.retain(|pending| pending.binding.is_some());
        let mut updates = Vec::new();
        // A deadline of 0 marks a request whose client is already known to have left.
        for pending in self.pending.iter_mut().filter(|pending| pending.deadline != 0) {
            pending.deadline = 0;
            pending.is_past_deadline = true;
            updates.extend(pending.binding.map(|binding| binding.give_up(self.settings.overdue_at(now))));
        }
        self.record(store, Durability::PowerLoss, updates);
    }

    /// Records, once for each request that has reached its deadline, that the client may have given up.
    pub(super) fn pass_deadlines(&mut self, store: &mut impl Store, now: Timestamp) {
        let mut updates = Vec::new();
        for pending in self.pending.iter_mut().filter(|pending| !pending.is_past_deadline && pending.deadline <= now) {
            pending.is_past_deadline = true;
            updates.extend(pending.binding.map(|binding| Update::of_call(binding.ticket.call, Change::PassDeadline)));
        }
        self.record(store, Durability::PowerLoss, updates);
    }
}
