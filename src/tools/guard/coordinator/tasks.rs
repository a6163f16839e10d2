//! Records the progress of [tasks](crate::guard), as the client polls or cancels them.
//!
//! If the journal cannot be written, the updates wait in the [backlog](super::backlog).

use std::mem::discriminant;

use super::{BackgroundTaskEnd, ClientLearns, Coordinator, ReplyReceipt};
use crate::guard::record::{MessageNumber, RecordChange, Timestamp};
use crate::guard::store::{Durability, JournalStore, JournalUpdate, RecordSelector};

impl<Message: Clone> Coordinator<Message> {
    /// Records that the client asked about a task, which is still running. `lifetime_micros` is how long the server
    /// says that it keeps the task.
    pub(in crate::guard) fn note_task_polled(
        &mut self,
        store: &mut impl JournalStore,
        task_id: String,
        lifetime_micros: Option<i64>,
        now: Timestamp,
    ) {
        let process = self.settings.client.process;
        // A poll shows that the client still waits, so postpone the time at which the client is presumed to give up.
        let client_deadline = now + self.settings.client_timeout_micros;
        let change = RecordChange::BackgroundTaskPolled { process, client_deadline, lifetime_micros };
        // Polls are frequent, and would flood the backlog. If this update is dropped, the deadline is not extended.
        // The guard may then think that the client has given up, and take its next call for a possible retry.
        self.commit_or_drop_if_backlogged(store, JournalUpdate::new(self.task_selector(task_id), change));
    }

    /// Records that the client no longer waits for a task.
    pub(in crate::guard) fn note_task_abandoned(
        &mut self,
        store: &mut impl JournalStore,
        task_id: String,
        now: Timestamp,
    ) {
        // If the task has no result by `response_overdue_at`, the call's outcome becomes unknown.
        let change = RecordChange::ClientGaveUp {
            request_number: MessageNumber::Latest,
            response_overdue_at: self.settings.response_overdue_at(now),
        };
        self.commit_or_queue_once(store, JournalUpdate::new(self.task_selector(task_id), change));
    }

    /// Records that the client has cancelled a task. The call ends at once, because the client may never poll again.
    pub(in crate::guard) fn note_task_cancelled(&mut self, store: &mut impl JournalStore, task_id: String) {
        let update = JournalUpdate::new(self.task_selector(task_id), RecordChange::BackgroundTaskCancelled);
        self.commit_or_queue_once(store, update);
    }

    /// Records the server's `response` that it does not know a task.
    pub(in crate::guard) fn note_server_forgot_task(
        &mut self,
        store: &mut impl JournalStore,
        task_id: String,
        response: String,
    ) {
        let update = JournalUpdate {
            selector: self.task_selector(task_id),
            change: RecordChange::ServerForgotTask,
            response: Some(response),
        };
        self.commit_or_queue_once(store, update);
    }

    /// Records the end of a task. `request_id` and `arrived_at` describe the client's request that asked about it. Pass
    /// the returned receipt to [`Self::note_reply_written`] once the reply to that request is written.
    pub(in crate::guard) fn finish_task(
        &mut self,
        store: &mut impl JournalStore,
        task_id: String,
        end: BackgroundTaskEnd,
        request_id: String,
        arrived_at: Timestamp,
    ) -> ReplyReceipt {
        let selector = self.task_selector(task_id);
        let client_learns = ClientLearns::CallResult {
            selector: selector.clone(),
            request_number: MessageNumber::Latest,
            state: end.outcome.state(),
        };
        let change =
            RecordChange::SendEnded { send_number: MessageNumber::Latest, outcome: end.outcome, tool_kind: None };
        let update = JournalUpdate { selector, change, response: Some(end.response) };
        // There is no need to wait for the disk, because the client is about to get this result. If a power loss erased
        // the update, the call's outcome would count as unknown, which cannot cause a duplicate.
        self.commit_or_queue(store, Durability::SurvivesProcessCrash, [update]);
        let client_deadline = arrived_at + self.settings.client_timeout_micros;
        ReplyReceipt { request_id, client_deadline, early_deadline: None, client_learns }
    }

    const fn task_selector(&self, task_id: String) -> RecordSelector {
        RecordSelector::BackgroundTask { task_id, client: self.settings.client }
    }

    /// Skips the update if the backlog has one of the same kind for the same task. Otherwise a client that repeats a
    /// request could grow the backlog without limit.
    fn commit_or_queue_once(&mut self, store: &mut impl JournalStore, update: JournalUpdate) {
        let kind = discriminant(&update.change);
        let mut queued_for_task = self.uncommitted_backlog.iter().filter(|queued| queued.selector == update.selector);
        if !queued_for_task.any(|queued| discriminant(&queued.change) == kind) {
            self.commit_or_queue(store, Durability::SurvivesPowerLoss, [update]);
        }
    }
}
