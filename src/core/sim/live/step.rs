//! Uses the simulated network and service in a run with real clients.
//!
//! Real clients decide when to send, so the simulator cannot run from start to end. It runs in *steps*. A step is one
//! action, such as sending a request or handling its arrival. Its events go to the [`LiveRecorder`], which keeps the
//! trace and the ledger. For example, in this step call 2 reaches the service:
//!
//! 1. The recorder is told the call and its task, so that it can label a charge.
//! 2. The service makes a charge, and the network loses the response. The recorder notes that in `step_losses`.
//! 3. [`Outgoing::Lost`] tells the lab, which holds the client's connection, that no response will come.

use super::{Live, LiveRecorder, Outgoing};
use crate::model::{Participants, TaskId};
use crate::sim::Run;

impl Live {
    /// Runs one step of `call`. `action` performs it on a temporary [`Run`], which has the network and the service.
    pub(super) fn run_step<T>(&mut self, call: u32, action: impl FnOnce(&mut Run<'_, LiveRecorder>) -> T) -> T {
        // A charge that repeats an earlier charge belongs to the same task. Otherwise, it normally starts a new task.
        let task = self.task_to_charge(call);
        self.run_step_for_task(call, task, action)
    }

    /// Like `run_step`, but any charge in this step belongs to `task`.
    pub(super) fn run_step_for_task<T>(
        &mut self,
        call: u32,
        task: TaskId,
        action: impl FnOnce(&mut Run<'_, LiveRecorder>) -> T,
    ) -> T {
        #[expect(clippy::disallowed_methods, reason = "a live run has no spec, so its scenario is its whole input")]
        let participants = Participants::new(&self.scenario);
        let charges_before = self.charges().len();
        self.recorder.begin_step(call, task);

        let fault_plan = self.faults.simulator_plan();
        // This table tells the service which calls have equal or similar arguments.
        let args_classes = &self.interner.args_classes;
        let seed = self.scenario.seed;
        let mut run = Run::new(&participants, args_classes, fault_plan, seed, &mut self.simulator, &mut self.recorder);

        // Each step has a new `Run`, so carry over the time and the numbering of messages.
        run.now = self.now;
        run.message_count = self.message_count;
        let result = action(&mut run);
        self.message_count = run.message_count;

        // If this step made a charge, a later retry of the call must find the same task.
        if self.charges().len() > charges_before {
            self.remember_charged_task(call, task);
        }

        self.keep_lost_response(call);
        self.announce_if_call_lost(call);
        result
    }

    /// Keeps a response that the step has lost, so that it can be resent if the client reconnects.
    fn keep_lost_response(&mut self, call: u32) {
        if let Some(open) = self.open_calls.get_mut(&call)
            && let Some(response) = self.recorder.step_losses.response
        {
            open.lost_response = Some(response);
        }
    }

    /// Tells the lab if a client waits in vain: the step has lost a message of its call, and no other message in
    /// flight, such as a copy of the request, can still bring a response.
    fn announce_if_call_lost(&mut self, call: u32) {
        let is_client_waiting = self.open_calls.contains_key(&call);
        if is_client_waiting && self.recorder.step_losses.has_lost_message && !self.is_in_flight(call) {
            self.outgoing.push_back(Outgoing::Lost { call });
        }
    }
}
