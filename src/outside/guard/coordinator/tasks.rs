//! Records what the client's own requests show about a call that returned a task handle.
//!
//! A *task* here is MCP's background job: the server returns its id (the handle), and the client polls for the result.
//! While the journal of calls (`store`) fails, updates are queued in a *backlog*, except for polls, which are safe to
//! drop.

use std::mem::discriminant;

use super::{ClientLearns, Coordinator, Receipt, TaskEnd};
use crate::guard::record::{Change, Timestamp};
use crate::guard::store::{Durability, Store, Target, Update};

impl<M: Clone> Coordinator<M> {
    /// Records that the client asked about a task, which is still running. `lifetime_micros` is how long the server
    /// says that it keeps the task.
    pub(in crate::guard) fn note_task_polled(
        &mut self,
        store: &mut impl Store,
        task_id: String,
        lifetime_micros: Option<i64>,
        now: Timestamp,
    ) {
        let process = self.settings.client.process;
        let change = Change::TaskPolled { process, deadline: now + self.settings.client_timeout, lifetime_micros };
        self.commit_unless_backlogged(store, Update::new(self.task_target(task_id), change));
    }

    /// Records that the client no longer waits for a task.
    pub(in crate::guard) fn note_task_abandoned(&mut self, store: &mut impl Store, task_id: String, now: Timestamp) {
        let change = Change::ClientGaveUp { attempt: None, overdue_at: self.settings.overdue_at(now) };
        self.commit_or_queue_once(store, Update::new(self.task_target(task_id), change));
    }

    /// Records that the client has cancelled a task. The call ends at once, because the client may never poll again.
    pub(in crate::guard) fn note_task_stopped(&mut self, store: &mut impl Store, task_id: String) {
        self.commit_or_queue_once(store, Update::new(self.task_target(task_id), Change::TaskCancelled));
    }

    /// Records the server's `response` that it does not know a task.
    pub(in crate::guard) fn note_task_lost(&mut self, store: &mut impl Store, task_id: String, response: String) {
        let update = Update { target: self.task_target(task_id), change: Change::TaskLost, response: Some(response) };
        self.commit_or_queue_once(store, update);
    }

    /// Records the end of a task. `request_id` and `arrived_at` describe the client's request that asked about it. Pass
    /// the returned receipt to [`Self::note_reply_written`] once the reply to that request is written.
    pub(in crate::guard) fn finish_task(
        &mut self,
        store: &mut impl Store,
        task_id: String,
        end: TaskEnd,
        request_id: String,
        arrived_at: Timestamp,
    ) -> Receipt {
        let target = self.task_target(task_id);
        // `None` means the call's latest request from the client (`attempt`), or message to the server (`send`).
        let client_learns = ClientLearns::Result { target: target.clone(), attempt: None, state: end.outcome.state() };
        let change = Change::SendEnded { send: None, outcome: end.outcome };
        let update = Update { target, change, response: Some(end.response) };
        // The client is about to get this result. A power loss would only make the call unknown, which is safe.
        self.commit_or_queue(store, Durability::SurvivesProcessCrash, [update]);
        Receipt { request_id, deadline: arrived_at + self.settings.client_timeout, client_learns }
    }

    const fn task_target(&self, id: String) -> Target {
        Target::BackgroundTask(id, self.settings.client)
    }

    /// Skips the update if the backlog has one of the same kind for the same task. Otherwise a client that repeats a
    /// request could grow the backlog without limit.
    fn commit_or_queue_once(&mut self, store: &mut impl Store, update: Update) {
        let kind = discriminant(&update.change);
        if !self.backlog.iter().any(|queued| queued.target == update.target && discriminant(&queued.change) == kind) {
            self.commit_or_queue(store, Durability::SurvivesPowerLoss, [update]);
        }
    }
}
