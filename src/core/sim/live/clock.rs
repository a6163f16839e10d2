//! Advances the time of a run with real clients, and processes the events that fall due.
//!
//! For example, a request that is sent at 00:00 takes 2 s, so its arrival waits in the simulator's queue. The caller,
//! such as the lab, sleeps until `next_wake`, which is 00:02, and calls `advance`. That processes the arrival. The
//! caller then reads from `take_outgoing` what it has to do, such as sending a response to a client.
//!
//! Real clients decide when to send, so the simulator cannot run from start to end. It runs in *steps*. A step is one
//! action, such as sending a request or handling its arrival. Its events go to the [`LiveRecorder`], which keeps the
//! trace and the ledger. [`recorder`](super::recorder) has an example.

use super::{LiveRecorder, LiveSimulator, Outgoing};
use crate::model::{AgentId, Participants, TaskId, Time};
use crate::sim::Run;
use crate::sim::queue::ScheduledAction;
use crate::trace::EventKind;

impl LiveSimulator {
    /// The time of the next scheduled event.
    pub fn next_wake(&self) -> Option<Time> {
        self.simulator.queue.soonest().map(|due| due.at)
    }

    /// The next item for the caller to act on.
    pub fn take_outgoing(&mut self) -> Option<Outgoing> {
        self.outgoing.pop_front()
    }

    /// Processes all events up to and including `now`, and moves the clock there.
    pub fn advance(&mut self, now: Time) -> &mut Self {
        self.process_until(now);
        self.now = self.now.max(now);
        self
    }

    /// Ends the run, fast-forwarding through the events up to and including `horizon`.
    pub fn finish(&mut self, horizon: Time) {
        self.finish_with(horizon, Self::mark_uncharged_tasks_missing);
    }

    /// Like [`LiveSimulator::finish`], but `judge` decides which tasks never took effect, once the ledger is final.
    pub fn finish_with(&mut self, horizon: Time, judge: impl FnOnce(&mut Self)) {
        self.process_until(horizon);

        // After the horizon no message arrives, but work in progress still finishes.
        let mut dropped_messages = self.simulator.queue.drop_messages();
        while !self.simulator.queue.is_empty() {
            self.process_next();
            // The finished work may have sent a response, which is too late as well.
            dropped_messages += self.simulator.queue.drop_messages();
        }
        // The run has waited for those messages in vain, so it lasts at least until the horizon.
        if dropped_messages > 0 {
            self.now = self.now.max(horizon);
        }

        judge(self);
        // Every event names an agent. An event of the whole run names the first.
        self.log_event(AgentId(0), EventKind::Ended { never_landed: dropped_messages });
    }

    /// Delivers the messages that are due by `until`, for a caller that will not wait for them in real time. Unlike
    /// [`LiveSimulator::advance`], this leaves the clock at the last event.
    pub fn land(&mut self, until: Time) {
        self.process_until(until);
    }

    /// When the last request in flight will arrive. If no request is in flight, this is the time of an imminent
    /// redelivery, or else `None`.
    ///
    /// The caller asks this before it ends the run, because a late request can still charge.
    pub fn last_request_due(&self) -> Option<Time> {
        let next_event = self.simulator.queue.soonest()?;

        // The last arrival is still queued, unless it is earlier than the head of the queue.
        let is_request_in_flight = self.recorder.last_scheduled_request_arrival >= next_event.at;
        if is_request_in_flight {
            return Some(self.recorder.last_scheduled_request_arrival);
        }

        // The end of a lease redelivers the request. Only a lease that ends next counts, because an earlier event could
        // still bring the response.
        match next_event.what {
            ScheduledAction::LeaseEnds { .. } => Some(next_event.at),
            _ => None,
        }
    }

    pub(super) fn process_until(&mut self, until: Time) {
        while self.next_wake().is_some_and(|at| at <= until) {
            self.process_next();
        }
    }

    /// Moves the clock to the earliest event of the queue, and hands that event to its handler.
    fn process_next(&mut self) {
        let Some(due) = self.simulator.queue.soonest().copied() else { return };
        self.simulator.queue.drop_soonest();
        self.now = self.now.max(due.at);

        match due.what {
            ScheduledAction::Request { call } => self.on_request(call, due),
            // The mock service continues a request that had to wait for another, or that took time to process.
            ScheduledAction::KeyWaitEnds { call } | ScheduledAction::ProcessingEnds { call } => self.serve(call, due),
            ScheduledAction::Response { call, answer } => self.on_response(due.agent, due.message, call, answer),
            ScheduledAction::Lookup { number } => self.on_lookup(number, due),
            ScheduledAction::LookupResult { to, result } => self.on_lookup_result(due.agent, due.message, to, result),
            // A redelivery involves no client, so the simulator handles it alone.
            ScheduledAction::LeaseEnds { call, .. } => self.run_step(call, |simulator| simulator.dispatch(due)),
            ScheduledAction::PersonChecksLedger => unreachable!("only a simulated harness asks a person"),
        }
    }

    // ── Steps ────────────────────────────────────────────────────────────────────────────────────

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
        let participants = Participants::of_bare_scenario(&self.scenario);
        let charges_before = self.charges().len();
        self.recorder.begin_step(call, task);

        let fault_plan = self.faults.simulator_plan();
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
