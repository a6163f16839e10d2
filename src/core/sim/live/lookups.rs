//! A real client's *lookup*, which asks the mock service for charges, such as all those of the customer `acme`.
//!
//! The lookup crosses the simulated network, reads the ledger on arrival, and sends its result back. It stays in
//! `open_lookups` while its client waits. For example, a lookup arrives at 00:02 and finds two charges. They are saved
//! with the open lookup, and the client gets them when the result arrives at 00:04.

use super::recorder::LookupSummary;
use super::{Found, Full, LIST_MAX, LiveRecorder, LiveSimulator, NO_CALL, Newest, OpenLookup, Outgoing, Query};
use crate::model::AgentId;
use crate::sim::Run;
use crate::sim::queue::{LookupResult, ScheduledEvent};
use crate::sim::service::lookup_lag;
use crate::trace::{EventKind, MessageId, Payload};

impl LiveSimulator {
    /// Sends a lookup and returns its message id.
    pub fn look(&mut self, agent: AgentId, query: &Query) -> Result<MessageId, Full> {
        if self.is_full() {
            return Err(Full);
        }
        let interned_query = self.interner.lookup_for(query);
        let attempt = self.attempts[agent.index()];

        let lookup = self.next_message_id();
        self.open_lookups.insert(lookup, OpenLookup { agent, query: query.clone(), found: Found::default() });
        self.run_lookup_step(lookup, |simulator| {
            simulator.send_lookup(agent, attempt, interned_query);
        });
        // On a network without latency, the lookup arrives at once.
        self.process_until(self.now);
        Ok(lookup)
    }

    /// Answers a lookup that has reached the service. The fault plan knows it by `lookup_number`, as in "lookup 2
    /// lags".
    pub(super) fn on_lookup(&mut self, lookup_number: u32, arrival: ScheduledEvent) {
        // A lookup that lags by 5 s sees only the charges that are at least 5 s old.
        let lag = lookup_lag(self.scenario.contract.reads.lag, self.faults.simulator_plan(), lookup_number);
        let visible_count = self.simulator.store.visible_count(self.now, lag);

        // The simulator cannot make the list that a client wants, so make it here, unless the client has disconnected.
        let lookup = arrival.message;
        let found = self.open_lookups.get(&lookup).map(|open| self.run_query(&open.query, visible_count));
        if let Some(found) = found {
            self.open_lookups.entry(lookup).and_modify(|open| open.found = found);
        }

        // The simulator decides whether the lookup fails, and whether and when its result arrives.
        self.run_lookup_step(lookup, |simulator| simulator.dispatch(arrival));
    }

    /// Lets the simulator send or answer a lookup, and queues `LookupLost` if the lookup or its result is lost.
    fn run_lookup_step(&mut self, lookup: MessageId, action: impl FnOnce(&mut Run<'_, LiveRecorder>)) {
        // Tell the recorder what the client will get, because the simulator itself finds only the oldest match. There
        // are no matches yet if the lookup is only being sent.
        self.recorder.client_lookup_result = self.open_lookups.get(&lookup).map(|open| {
            let Found { count, first: first_page } = &open.found;
            LookupSummary { first_match: first_page.first().copied(), has_several_matches: *count > 1 }
        });
        // Only a write request has a call number.
        self.run_step(NO_CALL, action);

        if self.recorder.step_losses.has_lost_message && self.open_lookups.contains_key(&lookup) {
            self.outgoing.push_back(Outgoing::LookupLost { lookup });
        }
    }

    /// Runs a query against the first `visible_count` charges.
    fn run_query(&self, query: &Query, visible_count: u32) -> Found {
        let interned_query = self.interner.lookup_for(query);
        let args_classes = &self.interner.args_classes;
        let mut matches: Vec<_> =
            self.simulator.store.matching_charges(args_classes, visible_count, interned_query).collect();

        if let Query::Newest(Newest { object: object_type, after, .. }) = query {
            // Pages go from newest to oldest, so the charges after the previous page have lower ids.
            if let Some(after) = after {
                matches.retain(|id| id < after);
            }
            // A page can be limited to one type of object, which a charge names in its `object` argument.
            matches.retain(|id| {
                let Some(charge) = self.charge_ref(*id) else { return false };
                object_type.is_none_or(|wanted| charge.args.map().get("object").is_some_and(|actual| actual == wanted))
            });
            matches.reverse();
        }
        Found { count: matches.len(), first: matches.into_iter().take(LIST_MAX).collect() }
    }

    /// Gives the saved matches to the client, if it still waits.
    pub(super) fn on_lookup_result(
        &mut self,
        agent: AgentId,
        message: MessageId,
        lookup: MessageId,
        result: LookupResult,
    ) {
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

    /// Records a client disconnect during a lookup.
    pub fn hang_up_lookup(&mut self, lookup: MessageId) {
        if let Some(OpenLookup { agent, .. }) = self.open_lookups.remove(&lookup) {
            self.log_event(agent, EventKind::LookupTimedOut { lookup });
        }
    }

    /// Resets a lookup's connection.
    pub fn reset_lookup_connection(&mut self, lookup: MessageId) {
        if let Some(OpenLookup { agent, .. }) = self.open_lookups.remove(&lookup) {
            self.log_instant_message(agent, Payload::LookupFailed { to: lookup });
        }
    }
}
