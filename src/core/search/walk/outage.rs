//! Chooses the times that a search tries for the start and the end of an *outage*, during which the service is down.
//!
//! If requests arrive at 1 s and 32 s, an outage can cover the first, the second, or both.
//!
//! The search is a tree. A [`Node`] is a partly decided list of faults, and each child adds the next decision in time.
//! `self.events` is the node's own run. Its children may decide what happens between its `frontier`, which marks its
//! latest decision, and event `end_index`, at which the next backoff of undecided length starts.

use super::{Node, Target, UNDECIDED, Walk};
use crate::model::fault::Outage;
use crate::model::{SimDuration, Time};
use crate::trace::EventKind;

impl Walk<'_> {
    /// Adds children that start an outage at each arrival, unless the plan already has an outage.
    pub(super) fn branch_on_outage_start(&self, node: &Node, end_index: usize, children: &mut Vec<Node>) {
        if self.bounds.outages.is_empty() || !node.plan.outages.is_empty() {
            return;
        }
        for at in self.arrivals_at_service(node, end_index) {
            // Each kind of outage is stated by what the client sees, such as a 503.
            for &response in &self.bounds.outages {
                let mut child = node.child(node.frontier.after_outage_change(at, &self.events));
                child.plan.outages = vec![Outage { from: at.since(Time::ZERO), until: UNDECIDED, sees: response }];
                children.push(child);
            }
        }
    }

    /// Adds children that end the outage just after each arrival.
    pub(super) fn branch_on_outage_end(&self, node: &Node, end_index: usize, children: &mut Vec<Node>) {
        if !node.has_unfinished_outage() {
            return;
        }
        for at in self.arrivals_at_service(node, end_index) {
            let mut child = node.child(node.frontier.after_outage_change(at, &self.events));
            child.plan.outages[0].until = at.since(Time::ZERO) + SimDuration::ms(1);
            children.push(child);
        }
    }

    /// The distinct times, from the last decision to event `end_index`, at which a message reaches the service or the
    /// service resumes a held request. An outage makes no difference at any other time.
    fn arrivals_at_service(&self, node: &Node, end_index: usize) -> Vec<Time> {
        let from = node.frontier.earliest_outage_change(&self.events);
        let until = self.events.get(end_index).or(self.events.last()).map_or(Time::ZERO, |event| event.at);

        // A `Target` is a numbered call or lookup, and only the first `bounds.calls` of each can get a fault.
        // Messages are numbered in sending order, so their IDs index this list. The service's own get `None`.
        let mut targets = Vec::new();
        let mut arrivals = Vec::new();
        for event in &self.events {
            let (message, arrival) = match event.what {
                EventKind::Sent(message) => {
                    targets.push(Target::of_message(&message));
                    (message.id, message.arrives_at())
                }
                EventKind::Held { request, until } => (request, until),
                _ => continue,
            };
            if let Some(at) = arrival
                && let Some(target) = targets[message.index()]
                && target.number() <= self.bounds.calls
                && (from..=until).contains(&at)
            {
                arrivals.push(at);
            }
        }
        arrivals.sort_unstable();
        arrivals.dedup();
        arrivals
    }
}
