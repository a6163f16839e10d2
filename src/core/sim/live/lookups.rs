//! A real client's *lookup*, which asks the mock service for charges, such as all those of the customer `acme`.
//!
//! The lookup crosses the simulated network, reads the ledger on arrival, and sends its result back. It stays in
//! `open_lookups` while its client waits.

use super::journal::LookupSummary;
use super::{Found, Full, LIST_MAX, Live, NO_CALL, Newest, OpenLookup, Outgoing, Query};
use crate::model::AgentId;
use crate::sim::queue::{LookupResult, ScheduledEvent};
use crate::trace::{EventKind, MessageId, Payload};

impl Live {
    /// Sends a lookup and returns its message id.
    pub fn look(&mut self, agent: AgentId, query: &Query) -> Result<MessageId, Full> {
        if self.is_full() {
            return Err(Full);
        }
        // The simulator knows keys and customers by number. The interner translates the client's names.
        let interned_query = self.interner.lookup_for(query);
        let attempt = self.attempts[agent.index()];
        // `step` gives access to the simulated network and service. Only writes have call numbers, hence `NO_CALL`.
        let lookup = self.run_step(NO_CALL, |step| step.send_lookup(agent, attempt, interned_query));
        self.open_lookups.insert(lookup, OpenLookup { agent, query: query.clone(), found: Found::default() });
        // The lookup may be lost on its way to the service.
        self.announce_if_lookup_lost(lookup);
        self.process_until(self.now);
        Ok(lookup)
    }

    /// Answers a lookup that has reached the service. The fault plan knows it by `lookup_number`, as in "lookup 2
    /// lags".
    pub(super) fn on_lookup(&mut self, lookup_number: u32, arrival: ScheduledEvent) {
        // A lookup that lags by 5 s sees only the charges that are at least 5 s old.
        let visible_count =
            self.run_step(NO_CALL, |step| step.state.store.visible_count(step.now, step.lookup_lag(lookup_number)));
        let summary = self.save_matches(arrival.message, visible_count);

        // The simulator finds only the oldest match, whereas the client gets a list. The trace must show what the
        // client gets. So first give the summary to the journal, which writes the trace. During `dispatch`, the journal
        // then records that summary in place of the simulator's result.
        self.journal.client_lookup_result = summary;
        self.run_step(NO_CALL, |step| step.dispatch(arrival));
        // The lookup has arrived, but its result may be lost.
        self.announce_if_lookup_lost(arrival.message);
    }

    /// Runs a lookup's query, and saves the matches until the result arrives. `None` if the client has disconnected.
    fn save_matches(&mut self, lookup: MessageId, visible_count: u32) -> Option<LookupSummary> {
        let found = self.run_query(&self.open_lookups.get(&lookup)?.query, visible_count);
        let Found { count, first: first_page } = &found;
        let summary = LookupSummary { first_match: first_page.first().copied(), has_several_matches: *count > 1 };
        self.open_lookups.get_mut(&lookup)?.found = found;
        Some(summary)
    }

    /// Runs a query against the first `visible_count` charges.
    fn run_query(&self, query: &Query, visible_count: u32) -> Found {
        let interned_query = self.interner.lookup_for(query);
        let mut matches: Vec<_> =
            self.simulator.store.matching_charges(&self.interner.args_classes, visible_count, interned_query).collect();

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

    /// The journal's `step_losses` covers only the latest `run_step`. So call this right after the lookup's step.
    fn announce_if_lookup_lost(&mut self, lookup: MessageId) {
        if self.journal.step_losses.has_lost_message && self.open_lookups.contains_key(&lookup) {
            self.outgoing.push_back(Outgoing::LookupLost { lookup });
        }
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
