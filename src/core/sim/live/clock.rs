//! Advances the time of a run with real clients, and processes the events that fall due. A message *lands* when it
//! arrives. The *upstream* is a real service that replaces the mock one.

use std::collections::BTreeSet;

use super::{Live, NO_CALL, Outgoing, TaskName};
use crate::model::{AgentId, Time};
use crate::sim::queue::{LookupResult, ScheduledEvent, Step};
use crate::trace::{EventKind, MessageId, Notice, Response};

impl Live {
    /// The time of the next scheduled event.
    pub fn next_wake(&self) -> Option<Time> {
        self.state.queue.soonest().map(|due| due.at)
    }

    /// When the last request in flight, or the next redelivery, is due. `None` if none is pending.
    pub fn last_request_due(&self) -> Option<Time> {
        let next = self.state.queue.soonest()?;
        let due = self.journal.last_request_due;
        // When a lease ends, a queue delivers its request again. That copy is not sent yet, so `due` lacks it.
        let is_pending = next.at <= due || matches!(next.what, Step::LeaseEnds { .. });
        if is_pending { Some(due.max(next.at)) } else { None }
    }

    /// The next item for the caller to act on.
    pub fn take_outgoing(&mut self) -> Option<Outgoing> {
        self.outgoing.pop_front()
    }

    /// Processes all events up to and including `now`, and moves the clock there.
    pub fn advance(&mut self, now: Time) -> &mut Self {
        self.land(now);
        self.now = self.now.max(now);
        self
    }

    /// Ends the run, fast-forwarding through the events up to and including `horizon`.
    pub fn finish(&mut self, horizon: Time) {
        self.finish_with(horizon, |live| {
            // With the mock service, a task is missing if a call has asked for it and it has no charge.
            if live.upstream.is_none() {
                let calls = (1..).take(live.calls());
                let requested: BTreeSet<TaskName> = calls.flat_map(|call| live.names_of(call)).collect();
                live.mark_missing(requested.iter().filter(|name| !live.tasks.contains_key(name)).count());
            }
        });
    }

    /// Like [`Live::finish`], but `judge` decides which tasks are missing once the ledger is final.
    pub fn finish_with(&mut self, horizon: Time, judge: impl FnOnce(&mut Self)) {
        self.land(horizon);

        // After the horizon no message arrives, but work in progress still finishes.
        let mut never_landed = self.state.queue.drop_messages();
        while let Some(due) = self.state.queue.soonest().copied() {
            self.now = self.now.max(due.at);
            self.state.queue.drop_soonest();
            self.process(due);
            never_landed += self.state.queue.drop_messages();
        }
        if never_landed > 0 {
            self.now = self.now.max(horizon);
        }

        judge(self);
        self.record_event(AgentId(0), EventKind::Ended { never_landed });
    }

    /// Fast-forwards through the events up to and including `until`.
    pub fn land(&mut self, until: Time) {
        while let Some(due) = self.state.queue.soonest().copied().filter(|due| due.at <= until) {
            self.now = self.now.max(due.at);
            self.state.queue.drop_soonest();
            self.process(due);
        }
    }

    fn process(&mut self, due: ScheduledEvent) {
        match due.what {
            Step::Request(call) => self.on_request(call, due),
            Step::Again(call) | Step::Done(call) => self.serve(call, due),
            Step::Response { call, answer } => self.on_response(due.agent, due.message, call, answer),
            Step::Lookup(number) => self.on_lookup(number, due),
            Step::Finding { to, result } => self.on_lookup_result(due.agent, due.message, to, result),
            Step::LeaseEnds { call, .. } => self.step(call, |run| run.dispatch(due)),
            Step::PersonLooks => unreachable!("only a simulated harness asks a person"),
        }
    }

    fn on_request(&mut self, call: u32, due: ScheduledEvent) {
        self.outgoing.push_back(Outgoing::InHand { call });
        if self.faults.plan().outage(self.now).is_some() {
            self.faulted_calls.insert(call);
        }

        if self.upstream.is_some() {
            self.forward(due.agent, due.message, call);
        } else {
            self.serve(call, due);
        }

        if let Some(open) = self.open.get_mut(&call)
            && open.wants_progress
        {
            open.wants_progress = false;
            self.notify(call, Notice::Progress);
        }
    }

    fn on_response(&mut self, agent: AgentId, message: MessageId, call: u32, answer: Response) {
        self.step(call, |run| run.acknowledge(call, answer));

        let was_awaited = self.close(call, answer).is_some();
        if was_awaited {
            self.record_event(agent, EventKind::Arrived(message));
            self.outgoing.push_back(Outgoing::Answer { at: self.now, call, answer });
        } else {
            self.record_event(agent, EventKind::ArrivedToNobody(message));
        }
        self.emit_if_complete(call);
    }

    /// The simulator finds only the first match, but a real client gets a list. So this runs the client's query first,
    /// and the journal writes that result into the simulator's events.
    fn on_lookup(&mut self, number: u32, due: ScheduledEvent) {
        let mut visible = 0;
        self.step(NO_CALL, |run| visible = run.state.store.visible_count(run.now, run.lag_of(number)));

        let found = self.looking.get(&due.message).map(|open| self.found(&open.query, visible));
        self.journal.lookup_result = found.as_ref().map(|found| (found.first.first().copied(), found.count > 1));
        if let (Some(open), Some(found)) = (self.looking.get_mut(&due.message), found) {
            open.found = found;
        }

        self.step(NO_CALL, |run| run.dispatch(due));
        self.emit_if_lookup_lost(due.message);
    }

    fn on_lookup_result(&mut self, agent: AgentId, message: MessageId, to: MessageId, result: LookupResult) {
        let Some(open) = self.looking.remove(&to) else {
            return self.record_event(agent, EventKind::ArrivedToNobody(message));
        };
        self.record_event(agent, EventKind::Arrived(message));
        let found = match result {
            LookupResult::Saw(_) => Some(open.found),
            LookupResult::Failed => None,
        };
        self.outgoing.push_back(Outgoing::Found { at: self.now, lookup: to, found });
    }
}
