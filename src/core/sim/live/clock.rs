//! Advances the time of a run with real clients, and processes the events that fall due.
//!
//! For example, a client's call is *open* until its response *lands* (arrives) at 00:04. Advancing to that time closes
//! the call, and queues an [`Outgoing::Answer`] for the caller of [`Live::take_outgoing`] to send to the client.
//!
//! | Falls due | The caller gets |
//! |---|---|
//! | A request reaches the service. | `InHand` |
//! | A response reaches a client that still waits. | `Answer` |
//! | A lookup's result reaches a client that still waits. | `Found` |
//!
//! The service is a real one if `upstream` is set, and otherwise the simulator's mock. `run_step(call, …)` lends the
//! simulator to a closure, and attributes any charge to that call. A lookup belongs to no call, so it passes `NO_CALL`.

use std::collections::BTreeSet;

use super::journal::LookupSummary;
use super::{Found, Live, NO_CALL, Outgoing, TaskName};
use crate::model::{AgentId, Time};
use crate::sim::queue::{LookupResult, Scheduled, ScheduledEvent};
use crate::trace::{EventKind, MessageId, Notice, Response};

impl Live {
    /// The time of the next scheduled event.
    pub fn next_wake(&self) -> Option<Time> {
        self.state.queue.soonest().map(|due| due.at)
    }

    /// When the last request in flight, or the next redelivery, is due. `None` if none is pending.
    pub fn last_request_due(&self) -> Option<Time> {
        let next = self.state.queue.soonest()?;
        let last_arrival = self.journal.last_request_due;
        // A request in flight is in the queue, so the next event cannot be later than its arrival.
        if next.at <= last_arrival {
            return Some(last_arrival);
        }
        // Every request that was sent has arrived. But when a lease ends, a message broker sends its request again.
        if matches!(next.what, Scheduled::LeaseEnds { .. }) { Some(next.at) } else { None }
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
                let requested: BTreeSet<TaskName> = calls.flat_map(|call| live.task_names(call)).collect();
                let uncharged = requested.iter().filter(|name| !live.charged_tasks.contains_key(name));
                live.mark_missing(uncharged.count());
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
            // The finished work may have sent a response, which is too late as well.
            never_landed += self.state.queue.drop_messages();
        }
        // The run has waited for those messages in vain, so it lasts at least until the horizon.
        if never_landed > 0 {
            self.now = self.now.max(horizon);
        }

        judge(self);
        self.log_event(AgentId(0), EventKind::Ended { never_landed });
    }

    /// Fast-forwards through the events up to and including `until`. Unlike [`Live::advance`], this leaves the clock at
    /// the last event.
    pub fn land(&mut self, until: Time) {
        while let Some(due) = self.state.queue.soonest().copied().filter(|due| due.at <= until) {
            self.now = self.now.max(due.at);
            self.state.queue.drop_soonest();
            self.process(due);
        }
    }

    fn process(&mut self, due: ScheduledEvent) {
        match due.what {
            Scheduled::Request(call) => self.on_request(call, due),
            Scheduled::HoldEnds(call) | Scheduled::ProcessingEnds(call) => self.serve(call, due),
            Scheduled::Response { call, answer } => self.on_response(due.agent, due.message, call, answer),
            Scheduled::Lookup(number) => self.on_lookup(number, due),
            Scheduled::LookupResult { to, result } => self.on_lookup_result(due.agent, due.message, to, result),
            Scheduled::LeaseEnds { call, .. } => self.run_step(call, |run| run.dispatch(due)),
            Scheduled::PersonLooks => unreachable!("only a simulated harness asks a person"),
        }
    }

    /// Announces that a request has reached the service: the real `upstream` if there is one, and else the mock.
    fn on_request(&mut self, call: u32, due: ScheduledEvent) {
        self.outgoing.push_back(Outgoing::InHand { call });
        // An outage is planned by time, so only the arrival shows whether it hits this call.
        if self.faults.plan().outage(self.now).is_some() {
            self.faulted_calls.insert(call);
        }

        if self.upstream.is_some() {
            self.forward(due.agent, due.message, call);
        } else {
            self.serve(call, due);
        }

        // A client that asked for a progress notification gets only one, even if a copy of its request arrives too.
        if let Some(open) = self.open_calls.get_mut(&call)
            && open.wants_progress
        {
            open.wants_progress = false;
            self.notify(call, Notice::Progress);
        }
    }

    fn on_response(&mut self, agent: AgentId, message: MessageId, call: u32, answer: Response) {
        // If a message broker sent the request, the response stops its redelivery.
        self.run_step(call, |run| run.acknowledge(call, answer));

        let was_awaited = self.close(call, answer).is_some();
        if was_awaited {
            self.log_event(agent, EventKind::Arrived(message));
            self.outgoing.push_back(Outgoing::Answer { at: self.now, call, answer });
        } else {
            self.log_event(agent, EventKind::ArrivedToNobody(message));
        }
        self.emit_if_complete(call);
    }

    /// The simulator finds only the first match, but a real client gets a list. So this runs the client's query first,
    /// and the journal writes that result into the simulator's events.
    fn on_lookup(&mut self, number: u32, due: ScheduledEvent) {
        // A lookup that lags by 5 s sees only the charges that are at least 5 s old.
        let visible_charges =
            self.run_step(NO_CALL, |run| run.state.store.visible_count(run.now, run.lookup_lag(number)));

        // If the client has disconnected, its query is gone, and the simulator's own result stays.
        self.journal.latest_lookup = None;
        if let Some(mut open) = self.open_lookups.remove(&due.message) {
            open.found = self.run_query(&open.query, visible_charges);
            let Found { count, first: matches } = &open.found;
            let first_match = matches.first().copied();
            self.journal.latest_lookup = Some(LookupSummary { first_match, has_more: *count > 1 });
            self.open_lookups.insert(due.message, open);
        }

        self.run_step(NO_CALL, |run| run.dispatch(due));
        self.emit_if_lookup_lost(due.message);
    }

    fn on_lookup_result(&mut self, agent: AgentId, message: MessageId, lookup: MessageId, result: LookupResult) {
        let Some(open) = self.open_lookups.remove(&lookup) else {
            return self.log_event(agent, EventKind::ArrivedToNobody(message));
        };
        self.log_event(agent, EventKind::Arrived(message));
        let found = match result {
            LookupResult::Saw(_) => Some(open.found),
            LookupResult::Failed => None,
        };
        self.outgoing.push_back(Outgoing::Found { at: self.now, lookup, found });
    }
}
