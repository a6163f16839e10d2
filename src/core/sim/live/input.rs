//! The inputs of a run with real clients: requests, disconnects, reports, warnings and the choice of faults.
//!
//! A call is *open* while its client waits for the response. An *armed* fault is one that was chosen during the run,
//! for the next call only. The run's `journal` holds its trace and its ledger.

use super::{Full, KEYS_MAX, Live, OpenCall, Outgoing, WARNINGS_MAX};
use crate::model::fault::CallFault;
use crate::model::task::Args;
use crate::model::{AgentId, Fault, Text, Time};
use crate::sim::queue::SentCall;
use crate::trace::{Delivery, EventKind, Message, MessageId, Notice, Observed, Payload, Report, Response};

/// A connection that broke after it was made. Unlike a refused one, it may have delivered its request.
const CONNECTION_BROKEN: Response = Response::Broken { refused: false };

impl Live {
    /// Whether the run has room for a request with this key.
    pub fn accepts(&self, key: Option<&str>) -> bool {
        if self.is_full() {
            return false;
        }
        // At the limit of keys, only a request with a new key is refused.
        self.keys() < KEYS_MAX || key.is_none_or(|key| self.interner.keys.contains_key(key))
    }

    /// Assigns the next call to a task. Without this, each customer is one task.
    pub fn assign_next_call(&mut self, task: usize) {
        // The list has one entry for each call, so first fill in the earlier calls that were not assigned.
        self.assigned_tasks.resize(self.calls(), None);
        self.assigned_tasks.push(Some(task));
    }

    /// Sets the number of tasks. With a limit of 1, a charge of a second customer counts as a duplicate of the first.
    pub const fn limit_tasks(&mut self, tasks: Option<usize>) {
        self.tasks_max = tasks;
    }

    /// Sends a request and returns its call number, from 1. With `wants_progress`, the client gets a progress
    /// notification when the request arrives.
    pub fn request(
        &mut self,
        agent: AgentId,
        key: Option<&str>,
        args: Args,
        wants_progress: bool,
    ) -> Result<u32, Full> {
        if !self.accepts(key) {
            return Err(Full);
        }

        let key = key.map(|text| self.interner.intern_key(text, &mut self.journal.trace));
        let args = self.interner.intern_args(args, &mut self.journal.trace);
        let call = u32::try_from(self.state.calls.len() + 1).unwrap_or(u32::MAX);
        self.attempts[agent.index()] += 1;
        let attempt = self.attempts[agent.index()];

        let fault_index = self.choose_fault(call);
        let sent = SentCall { attempt, call, key, args, fault_index };
        self.state.calls.push(sent);
        let request = MessageId::from_index(self.message_count);
        self.open_calls.insert(call, OpenCall { agent, attempt, request, wants_progress, lost_response: None });
        self.log_event(agent, EventKind::AttemptStarted { attempt, key, times_out_at: None });
        self.run_step(call, |run| run.send_request(agent, sent));
        // On a network without latency, the request arrives at once.
        self.process_until(self.now);
        Ok(call)
    }

    /// Decides which entry of the fault plan applies to a call. Returns its index, which is out of range if none does.
    fn choose_fault(&mut self, call: u32) -> u32 {
        let index = self.faults.choose_for_call(call, self.scenario.seed);
        // The trace lists the injected faults. An armed or a random fault joins that list only now.
        if let Some(injected_so_far) = self.faults.take_change() {
            self.journal.trace.set_fault(injected_so_far);
        }
        if let Some(entry) = self.faults.plan().call_at_index(index) {
            let injects_something = *entry != CallFault::none(entry.call);
            if injects_something {
                self.faulted_calls.insert(call);
            }
        }
        index
    }

    /// Records a cancellation, which undoes nothing. The disconnect is reported separately.
    pub fn cancel(&mut self, call: u32) {
        self.notify(call, Notice::Cancel);
    }

    /// Resends a lost response to a client that has reconnected. Returns whether there was one.
    pub fn resend_response(&mut self, call: u32) -> bool {
        let Some(OpenCall { agent, lost_response: Some(payload), .. }) = self.open_calls.get(&call).copied() else {
            return false;
        };
        let Payload::Response { answer, .. } = payload else { return false };
        self.close(call, answer);
        self.send_at_once(agent, payload);
        self.outgoing.push_back(Outgoing::Answer { at: self.now, call, answer });
        true
    }

    /// Sends a notification about an open call.
    pub(super) fn notify(&mut self, call: u32, notice: Notice) {
        if let Some(OpenCall { agent, attempt, .. }) = self.open_calls.get(&call).copied() {
            self.send_at_once(agent, Payload::Notice { attempt, call, notice });
        }
    }

    /// Sends a message without latency.
    pub(super) fn send_at_once(&mut self, agent: AgentId, payload: Payload) {
        let id = MessageId::from_index(self.message_count);
        self.message_count += 1;
        let message = Message { id, agent, sent_at: self.now, delivery: Delivery::Arrives(self.now), payload };
        self.log_event(agent, EventKind::Sent(message));
        self.log_event(agent, EventKind::Arrived(id));
    }

    /// Ends the wait for a call, whose client has seen `answer`. Returns `None` if the call is not open.
    pub(super) fn close(&mut self, call: u32, answer: Response) -> Option<OpenCall> {
        let open = self.open_calls.remove(&call)?;
        self.remember_ending(call, answer);
        Some(open)
    }

    /// Records a client disconnect, which the trace shows as a timeout.
    pub fn hang_up(&mut self, call: u32) {
        if let Some(OpenCall { agent, attempt, .. }) = self.close(call, CONNECTION_BROKEN) {
            self.log_event(agent, EventKind::TimedOut { attempt });
        }
        self.tell_proxy_if_call_over(call);
    }

    /// Resets a call's connection.
    pub fn reset_connection(&mut self, call: u32) {
        self.replace_lost_response(call, CONNECTION_BROKEN);
    }

    /// Ends a call with `answer`, because the service's own response will never arrive.
    pub(crate) fn replace_lost_response(&mut self, call: u32, answer: Response) {
        let Some(OpenCall { agent, attempt, request, .. }) = self.close(call, answer) else { return };
        self.send_at_once(agent, Payload::Response { to: request, attempt, call, answer });
        self.outgoing.push_back(Outgoing::Answer { at: self.now, call, answer });
    }

    /// Adds a warning to the trace, unless it is there already or the trace has too many.
    pub fn warn(&mut self, warning: &str) {
        let warning = Text::new(warning);
        if let Some(Observed { notes, .. }) = self.trace().observed()
            && (notes.len() >= WARNINGS_MAX || notes.contains(&warning))
        {
            return;
        }
        self.journal.trace.amend(|observed| observed.notes.push(warning));
    }

    /// Marks the ledger as incomplete. The verdict is then unknown, unless a duplicate was seen.
    pub fn mark_unknown(&mut self) {
        self.journal.trace.amend(|observed| observed.ledger_known = false);
    }

    /// Records how many tasks never took effect. Call it once, after the last charge.
    pub fn mark_missing(&mut self, missing: usize) {
        let tasks = self.journal.charges_per_task.len() + missing;
        // With a single task, the empty ledger shows already that it is missing.
        if missing > 0 && tasks > 1 {
            self.warn(&format!("{missing} of {tasks} tasks never took effect."));
            self.journal.charges_per_task.resize(tasks, 0);
            self.journal.trace.amend(|observed| observed.tasks_missing = missing);
        }
    }

    /// Records the client's reported status.
    pub fn report(&mut self, agent: AgentId, report: Report) {
        self.log_event(agent, EventKind::Reported(report));
    }

    /// Applies the first entry of `fault` to the next call.
    pub fn arm(&mut self, fault: Fault) {
        self.faults.armed = Some(fault);
    }

    /// Applies none of the scenario's faults until [`Live::restart_faults`]. Call it before the first request.
    pub fn suspend_faults(&mut self) {
        self.faults.suspend();
    }

    /// Applies the scenario's faults again, with the next call as their call 1 and the present as their time 0.
    pub fn restart_faults(&mut self) {
        let calls = u32::try_from(self.calls()).unwrap_or(u32::MAX);
        self.faults.restart(&self.scenario.fault.plan.outages, calls, self.now.since(Time::ZERO));
    }

    /// Cancels an armed fault.
    pub fn disarm(&mut self) {
        self.faults.armed = None;
    }

    /// Whether an armed fault is still waiting for its call.
    pub fn is_armed(&self) -> bool {
        self.faults.armed.as_ref().is_some_and(|fault| !fault.plan.is_empty())
    }

    /// Carries over the fault that is armed in `other`.
    #[must_use]
    pub fn armed_as(mut self, other: &Self) -> Self {
        self.faults.armed.clone_from(&other.faults.armed);
        self
    }
}
