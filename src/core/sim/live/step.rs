//! Lends the simulated network and service to a run with real clients, one *step* at a time.
//!
//! A step sends its events to the [`Journal`], which here is the recorder that keeps the trace and the ledger. For
//! example, call 2 reaches the service:
//!
//! 1. The journal is told the call and its task, so that it can label a charge.
//! 2. The service makes a charge, and the network loses the response. The journal notes that in `step_losses`.
//! 3. [`Outgoing::Lost`] tells the lab, which holds the client's connection, that no response will come.

use super::{Journal, Live, Outgoing};
use crate::model::{Participants, TaskId};
use crate::sim::Run;

impl Live {
    /// Runs one step of `call`. `action` performs it on a temporary [`Run`], which has the network and the service.
    pub(super) fn run_step<T>(&mut self, call: u32, action: impl FnOnce(&mut Run<'_, Journal>) -> T) -> T {
        // If this step makes a charge, it joins the task of the charge that it repeats. Any other charge starts a task,
        // unless the run has reached the limit from `limit_tasks`.
        let task = self.task_to_charge(call);
        self.run_step_for_task(call, task, action)
    }

    /// Like `run_step`, but any charge in this step belongs to `task`.
    pub(super) fn run_step_for_task<T>(
        &mut self,
        call: u32,
        task: TaskId,
        action: impl FnOnce(&mut Run<'_, Journal>) -> T,
    ) -> T {
        #[expect(clippy::disallowed_methods, reason = "it omits circumstances and pinned keys, but this run has none")]
        let participants = Participants::new(&self.scenario);
        let charges_before = self.charges().len();
        self.journal.begin_step(call, task);

        let fault_plan = self.faults.simulator_plan();
        // This table tells the service which calls have equal or similar arguments.
        let args_classes = &self.interner.args_classes;
        let seed = self.scenario.seed;
        let mut run = Run::new(&participants, args_classes, fault_plan, seed, &mut self.simulator, &mut self.journal);

        // Each step has a new `Run`, so carry over the time and the numbering of messages.
        run.now = self.now;
        run.message_count = self.message_count;
        let result = action(&mut run);
        self.message_count = run.message_count;

        // If this step made a charge, a later retry of the call must find the same task.
        if self.charges().len() > charges_before {
            self.remember_charged_task(call, task);
        }

        self.announce_if_call_lost(call);
        result
    }

    /// After a step, tells the lab if a client waits in vain. For example, the step has lost the response, and no
    /// copy of the request is in flight. The lost response is kept in case the client reconnects.
    fn announce_if_call_lost(&mut self, call: u32) {
        let Some(open) = self.open_calls.get_mut(&call) else { return };
        if let Some(lost_in_this_step) = self.journal.step_losses.response {
            open.lost_response = Some(lost_in_this_step);
        }
        // Whether the step lost the request or a response, a copy in flight can still bring a response.
        if self.journal.step_losses.has_lost_message && !self.is_in_flight(call) {
            self.outgoing.push_back(Outgoing::Lost { call });
        }
    }
}
