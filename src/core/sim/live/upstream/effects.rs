//! Adds the effects of a real service, the upstream, to the ledger, and finds the charge that a response names.
//!
//! For example, call 1 creates an order under the key `a`, which becomes the first charge of its task. Call 2 is a
//! retry under the same key. The upstream replays its response, so the trace shows a replay of that charge.

use crate::model::{AgentId, TaskId};
use crate::sim::live::Live;
use crate::trace::{ChargeId, MessageId};

impl Live {
    /// Records an effect of a forwarded request.
    ///
    /// If the effect `already_existed`, the request has only revealed it. For example, the service
    /// replays its response to a key from before the run.
    pub fn commit_upstream(&mut self, request: MessageId, call: u32, already_existed: bool) {
        // A task gets its id at its first effect. By default, later calls with the same key or arguments join it.
        let task = self.task_to_charge(call);
        self.commit_to_task(request, call, task, already_existed);
    }

    /// Records a further effect of a bulk request, as a task of its own so that it does not count as a duplicate.
    pub fn commit_upstream_item(&mut self, request: MessageId, call: u32) {
        let already_existed = false;
        self.commit_to_task(request, call, self.task_of_unrelated_charge(), already_existed);
    }

    fn commit_to_task(&mut self, request: MessageId, call: u32, task: TaskId, already_existed: bool) {
        let sent = self.sent_call(call);
        // The simulator's `commit` knows only new charges. So the recorder, which writes the trace, adds this flag to
        // the event. Every upstream commit sets the flag afresh.
        self.recorder.is_earlier_charge = already_existed;
        self.run_step_for_task(call, task, |step| step.commit(AgentId::default(), request, sent));

        // Remember the new charge, so that a response or a later replay can name it.
        if let Some(entry) = self.recorder.ledger.last() {
            self.upstream_charges.insert((entry.task, entry.key), entry.charge);
        }
    }

    /// The latest charge that has both the task and the key of this call.
    pub(super) fn latest_charge_of_task_and_key(&self, call: u32) -> Option<ChargeId> {
        let task = self.charged_task_of(call)?;
        self.upstream_charges.get(&(task, self.sent_call(call).key)).copied()
    }
}
