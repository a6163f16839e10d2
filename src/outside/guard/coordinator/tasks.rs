//! Records what the client's own requests show about a call that returned a task handle.
//!
//! A *task* here is MCP's background job: the server returns its id (the handle), and the client polls for the result.

use super::{Content, Coordinator, Receipt, TaskEnd};
use crate::guard::record::{Change, Timestamp};
use crate::guard::store::{Durability, Store, Target, Update};

impl<M: Clone> Coordinator<M> {
    /// Records that the client asked about a task, which is still running. `lifetime` is in microseconds.
    pub(in crate::guard) fn poll_task(
        &mut self,
        store: &mut impl Store,
        task: String,
        lifetime: Option<i64>,
        now: Timestamp,
    ) {
        let process = self.settings.client.process;
        let change = Change::PollTask { process, deadline: now + self.settings.client_timeout, lifetime };
        self.record_unless_behind(store, Update::new(self.task(task), change));
    }

    /// Records that the client no longer waits for a task.
    pub(in crate::guard) fn abandon_task(&mut self, store: &mut impl Store, task: String, now: Timestamp) {
        let change = Change::GiveUp { attempt: None, overdue_at: self.settings.overdue_at(now) };
        self.record_once(store, Update::new(self.task(task), change));
    }

    /// Records that the client has cancelled a task. It need not ask about that task again.
    pub(in crate::guard) fn stop_task(&mut self, store: &mut impl Store, task: String) {
        self.record_once(store, Update::new(self.task(task), Change::StopTask));
    }

    /// Records the server's `response` that it does not know a task.
    pub(in crate::guard) fn lose_task(&mut self, store: &mut impl Store, task: String, response: String) {
        self.record_once(store, Update { target: self.task(task), change: Change::LoseTask, response: Some(response) });
    }

    /// Takes the end of a task. Returns the receipt for the reply to `request`, which asked about it.
    pub(in crate::guard) fn finish_task(
        &mut self,
        store: &mut impl Store,
        task: String,
        end: TaskEnd,
        request: String,
        arrived_at: Timestamp,
    ) -> Receipt {
        let target = self.task(task);
        let content = Content::Result { target: target.clone(), attempt: None, state: end.outcome.state() };
        let change = Change::Finish { send: None, outcome: end.outcome };
        self.record(store, Durability::ProcessCrash, [Update { target, change, response: Some(end.response) }]);
        Receipt { request, deadline: arrived_at + self.settings.client_timeout, content }
    }

    const fn task(&self, id: String) -> Target {
        Target::Task(id, self.settings.client)
    }

    /// A client that repeats a request must not grow the backlog while the journal fails.
    fn record_once(&mut self, store: &mut impl Store, update: Update) {
        let kind = |update: &Update| std::mem::discriminant(&update.change);
        if !self.backlog.iter().any(|queued| queued.target == update.target && kind(queued) == kind(&update)) {
            self.record(store, Durability::PowerLoss, [update]);
        }
    }
}
