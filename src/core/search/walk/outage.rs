//! Chooses the start and the end of each *outage* that `explore` tries. An outage is a period in which the service is
//! down.
//!
//! All that matters is which messages the outage hits. So it starts just as one reaches the service, and ends 1 ms
//! after the same or a later one. The search is a tree in which each child [`PlanNode`] adds one decision to its
//! parent's plan, and moves its `frontier` to the time of that decision. The start and the end are two decisions:
//!
//! ```text
//! no fault                         request 1 arrives at 2 s
//! └─ down from 2 s, for ever       the agent now retries, so requests arrive at 2 s and 33 s
//!    ├─ down until 2.001 s         only request 1 is hit
//!    └─ down until 33.001 s        both are hit
//! ```
//!
//! Other decisions add a fault, or fix the length of a *pause*, which is a backoff with jitter. `next_pause` is the
//! first pause whose length is still undecided.
//!
//! The search simulates a node's plan before it calls these methods, and `self.node_events` holds that run.

use std::ops::RangeInclusive;

use super::{PlanNode, PlanWalk, Target, UNDECIDED};
use crate::model::fault::Outage;
use crate::model::{SimDuration, Time};
use crate::sim::JitteredPause;
use crate::trace::EventKind;

impl PlanWalk<'_> {
    /// Adds children that start an outage at each arrival, unless the plan already has an outage. Its end is
    /// `UNDECIDED`, a time beyond the end of any run.
    pub(super) fn branch_on_outage_start(
        &self,
        node: &PlanNode,
        next_pause: Option<JitteredPause>,
        children: &mut Vec<PlanNode>,
    ) {
        // What the client can see during an outage, such as a 503.
        let outage_responses = &self.bounds.outages;
        if outage_responses.is_empty() || !node.plan.outages.is_empty() {
            return;
        }
        for at in self.arrivals_at_service(&self.period_to_decide(node, next_pause)) {
            for &response in outage_responses {
                let mut child = node.child(node.frontier.after_outage_change(at, &self.node_events));
                child.plan.outages = vec![Outage { from: at.since(Time::ZERO), until: UNDECIDED, sees: response }];
                children.push(child);
            }
        }
    }

    /// Adds children that end the outage just after each arrival.
    pub(super) fn branch_on_outage_end(
        &self,
        node: &PlanNode,
        next_pause: Option<JitteredPause>,
        children: &mut Vec<PlanNode>,
    ) {
        if !node.has_unfinished_outage() {
            return;
        }
        for at in self.arrivals_at_service(&self.period_to_decide(node, next_pause)) {
            let mut child = node.child(node.frontier.after_outage_change(at, &self.node_events));
            // A plan has at most one outage.
            child.plan.outages[0].until = at.since(Time::ZERO) + SimDuration::ms(1);
            children.push(child);
        }
    }

    /// The period in which a child of `node` may start or end the outage.
    fn period_to_decide(&self, node: &PlanNode, next_pause: Option<JitteredPause>) -> RangeInclusive<Time> {
        // The period starts at the node's last decision. Going back in time would reach the same plan a second time.
        let start = node.frontier.earliest_outage_change(&self.node_events);

        // The period ends at the next pause, because later arrival times are unknown until that pause has a length. If
        // there is no such pause, the period ends with the run.
        let start_of_pause = next_pause.and_then(|pause| self.node_events.get(pause.event_index as usize));
        let end = start_of_pause.or(self.node_events.last()).map_or(Time::ZERO, |event| event.at);
        start..=end
    }

    /// The distinct times at which a message reaches the service, or the service resumes a request that had to wait.
    /// Only times in `period` count, and only the calls and lookups that the bounds allow to have a fault.
    fn arrivals_at_service(&self, period: &RangeInclusive<Time>) -> Vec<Time> {
        // A *target* is a call or a lookup with its number, such as call 2. A response has none. Message IDs count up
        // in the order of sending, so `push` puts each message's target at the index of its ID.
        let mut target_by_message_id: Vec<Option<Target>> = Vec::new();
        let mut arrivals = Vec::new();
        for event in &self.node_events {
            // `arrival` is `None` if the message never arrives, or if the waiting request has no time to resume.
            let (message, arrival) = match event.what {
                EventKind::Sent(message) => {
                    target_by_message_id.push(Target::of_message(&message));
                    (message.id, message.arrives_at())
                }
                EventKind::Held { request, until: resumes_at } => (request, resumes_at),
                _ => continue,
            };
            // The search injects faults only into the first `bounds.calls` calls and lookups.
            if let Some(at) = arrival
                && let Some(target) = target_by_message_id[message.index()]
                && target.number() <= self.bounds.calls
                && period.contains(&at)
            {
                arrivals.push(at);
            }
        }
        arrivals.sort_unstable();
        arrivals.dedup();
        arrivals
    }
}
