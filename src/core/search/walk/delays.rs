//! Chooses the lengths that a search tries for a late message's delay, and for a *pause*, which is a jittered backoff.
//!
//! Trying every millisecond is needless. `sweep.stretches` splits the possible times into *stretches* that give the
//! same order of events, such as arrivals before the retry and arrivals after it. Only their ends are tried.
//!
//! The search is a tree. A [`Node`] is a partly decided list of faults, and each child adds the next decision in time.
//! `self.events` is the node's own run, and its children may decide what happens before event `end_index`.

use super::frontier::{Frontier, PauseStart};
use super::{Node, Target, Walk};
use crate::model::fault::{Call, FaultPlan, Pause};
use crate::model::{SimDuration, Time};
use crate::search::bounds::FaultKind;
use crate::search::instants::{TimeRange, add_end_of_pause};
use crate::sim::JitteredPause;
use crate::trace::{Event, EventKind};

impl Walk<'_> {
    /// Adds a child for each arrival time of a late message at which the order of events changes, from the last
    /// decision to event `end_index`. Returns whether all were found.
    pub(super) fn branch_on_late_arrivals(&mut self, node: &Node, end_index: usize, children: &mut Vec<Node>) -> bool {
        let Self { participants, is_cancelled, .. } = *self;
        let events = &self.events;
        let scenario = participants.scenario;
        let latency = scenario.network.latency;
        let Some(last_report) = events.iter().rfind(|event| matches!(event.what, EventKind::Reported(_))) else {
            return true;
        };
        let end = match events.get(end_index) {
            Some(start_of_next_pause) => start_of_next_pause.at,
            // The `horizon` is the time for which a run still awaits late messages after the last report.
            None => last_report.at + scenario.horizon,
        };

        let mut is_complete = true;
        for (index, &(target, kind)) in node.undecided_delays.iter().enumerate() {
            let Some(start) = start_of_delay(events, target, kind, latency) else { continue };
            // A copy may arrive with its original. Any other message is late only if it exceeds the latency.
            let late_from = if kind == FaultKind::Copied { start } else { start + latency + SimDuration::ms(1) };
            let earliest = late_from.max(node.frontier.earliest_arrival(target, events));
            // Suppose that a person waits 1 h before deciding. The last report then comes after that hour, so a request
            // could arrive later still, however long the wait. With a person, the horizon limits the delay itself.
            let latest = if participants.can_person_decide() { end.min(start + scenario.horizon) } else { end };

            let mut plan = node.plan.clone();
            let (stretches, found_all) =
                self.sweep.stretches(participants, &node.plan, (earliest, latest), |at, run| {
                    target.set_fault(&mut plan, kind, at - start);
                    if !is_cancelled() {
                        // If the run exceeds the event limit, the events up to that limit are compared.
                        self.simulator.run_under(participants, &plan, scenario.seed, run).ok();
                    }
                });
            is_complete &= found_all;

            for at in stretches.iter().flat_map(TimeRange::ends) {
                let mut child = node.child(node.frontier.after_arrival(target, at, events));
                target.set_fault(&mut child.plan, kind, at - start);
                child.undecided_delays.remove(index);
                children.push(child);
            }
        }
        is_complete
    }

    /// Adds a child for each length of `pause` at which the order of events changes. Returns whether all were found.
    pub(super) fn branch_on_pause(&mut self, node: &Node, pause: JitteredPause, children: &mut Vec<Node>) -> bool {
        let Self { participants, is_cancelled, .. } = *self;
        let event_index = pause.event_index as usize;
        let start = PauseStart { event_index, at: self.events[event_index].at };

        let possible_ends = (start.at + pause.shortest, start.at + pause.longest);
        let (stretches, is_complete) = self.sweep.stretches(participants, &node.plan, possible_ends, |end, events| {
            if !is_cancelled() {
                let plan = node.plan_with_pause(end - start.at);
                self.simulator.run_under(participants, &plan, participants.scenario.seed, events).ok();
            }
            // If `Retry-After` outlasts the pause, no event marks its end, so the sweep needs a dummy event.
            add_end_of_pause(events, end);
        });

        children.extend(stretches.iter().flat_map(TimeRange::ends).map(|end| Node {
            plan: node.plan_with_pause(end - start.at),
            undecided_delays: node.undecided_delays.clone(),
            frontier: Frontier::at_pause(start),
        }));
        is_complete
    }
}

impl Node {
    /// This node's plan, with a length for its next pause.
    fn plan_with_pause(&self, length: SimDuration) -> FaultPlan {
        let mut plan = self.plan.clone();
        let number = u32::try_from(plan.pauses.len() + 1).unwrap_or(u32::MAX);
        plan.pauses.push(Pause { pause: Call::new(number), lasts: length });
        plan
    }
}

/// The time from which a late message's delay is measured; `None` if it is never sent.
fn start_of_delay(events: &[Event], target: Target, kind: FaultKind, latency: SimDuration) -> Option<Time> {
    let (sent_at, id) = target.find_sending(events)?;
    match kind {
        // A copy's delay counts from the arrival of its original.
        FaultKind::Copied => Some(sent_at + latency),
        // The late message is the service's answer: a call's response, or a lookup's finding.
        FaultKind::ResponseLate | FaultKind::FindingLate => events
            .iter()
            .find(|event| matches!(event.what, EventKind::Sent(message) if message.answers() == Some(id)))
            .map(|event| event.at),
        _ => Some(sent_at),
    }
}
