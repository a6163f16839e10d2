//! `explore` has decided to make a message late. Which delays should it try?
//!
//! Suppose that request 1 is late, and the client times out at 30 s. An arrival at 10 s gives the same order of events
//! as one at 20 s, but an arrival at 40 s does not. So the possible times are split into *stretches* with one order of
//! events each, and only the two ends of each stretch are tried. With several late messages, that covers every order of
//! arrival, but not every combination of milliseconds.
//!
//! The search visits a tree. A [`PlanNode`] is a partly decided plan, and each child adds one decision, such as
//! "request 1 arrives at 40 s". A node's `frontier` is the time of its latest decision. `node_events` holds the node's
//! own run, in which a message with an undecided delay never arrives.

use super::{PlanNode, PlanWalk, Target, TooManyDelays};
use crate::model::{SimDuration, Time};
use crate::search::bounds::FaultKind;
use crate::search::instants::{TimeRange, simulate_for_sweep};
use crate::sim::JitteredPause;
use crate::trace::{Event, EventKind};

impl PlanWalk<'_> {
    /// Adds a child for each arrival time to try, for each message whose delay is undecided.
    ///
    /// `next_pause` is the first backoff with jitter whose length is undecided. Only arrivals up to its start are
    /// tried.
    ///
    /// Fails if a run has so many events that the search for its stretches gives up, which it does after 20,000 steps.
    pub(super) fn branch_on_late_arrivals(
        &mut self,
        node: &PlanNode,
        next_pause: Option<JitteredPause>,
        children: &mut Vec<PlanNode>,
    ) -> Result<(), TooManyDelays> {
        let Self { participants, is_cancelled, .. } = *self;
        let events = &self.node_events;
        let latency = participants.scenario.network.latency;

        let mut found_all_stretches = true;
        // A `target` is a call or a lookup, and `kind` says which of its messages is late.
        for (index, &(target, kind)) in node.undecided_delays.iter().enumerate() {
            let Some(delay_start) = start_of_delay(events, target, kind, latency) else { continue };
            let Some(latest) = self.latest_arrival(delay_start, next_pause) else { continue };
            // Decisions are made in the order of simulated time, so that no plan is reached twice.
            let after_last_decision = node.frontier.earliest_arrival(target, events);
            let earliest = earliest_late_arrival(kind, delay_start, latency).max(after_last_decision);
            // No time is left to try here, as when the message is sent only after the undecided pause.
            if earliest > latest {
                continue;
            }

            // To find the stretches, `range_splitter` calls this with several arrival times, and compares the events.
            let mut trial_plan = node.plan.clone();
            let simulate_arrival = |at: Time, trial_events: &mut Vec<Event>| {
                target.set_fault(&mut trial_plan, kind, at - delay_start);
                // A cancelled search discards this node. Leaving the events empty makes the splitter finish at once.
                if !is_cancelled() {
                    simulate_for_sweep(&mut self.simulator, participants, &trial_plan, trial_events);
                }
            };
            let (stretches, is_complete) =
                self.range_splitter.stretches(participants, &node.plan, (earliest, latest), simulate_arrival);
            found_all_stretches &= is_complete;

            for at in stretches.iter().flat_map(TimeRange::endpoints) {
                let mut child = node.child(node.frontier.after_arrival(target, at, events));
                target.set_fault(&mut child.plan, kind, at - delay_start);
                child.undecided_delays.remove(index);
                children.push(child);
            }
        }
        if found_all_stretches { Ok(()) } else { Err(TooManyDelays) }
    }

    /// The last arrival time to try, or `None` if the run has no report.
    fn latest_arrival(&self, delay_start: Time, next_pause: Option<JitteredPause>) -> Option<Time> {
        let horizon = self.participants.scenario.horizon;
        let last_report = self.node_events.iter().rfind(|event| matches!(event.what, EventKind::Reported(_)))?;
        let latest = match next_pause {
            // Later events depend on the length of this pause, so stop at its start. Later arrivals are tried further
            // down the tree, once that length is decided.
            Some(pause) => self.node_events[pause.event_index as usize].at,
            // The run awaits late messages for one horizon after its last report.
            None => last_report.at + horizon,
        };

        // If a person decides unknown outcomes, no delay may be longer than the horizon.
        //
        // Suppose that the horizon is 1 h, and the person waits 2 h for late requests before looking in the ledger. The
        // last report is then at 2 h, so without this rule, arrivals up to 3 h would be tried. Some request would
        // always arrive after the person has looked, however long the wait.
        if self.participants.can_person_decide() {
            let longest_delay = horizon;
            return Some(latest.min(delay_start + longest_delay));
        }
        Some(latest)
    }
}

/// The time from which a delay is measured, which is normally when the late message is sent. `None` if it is never
/// sent.
fn start_of_delay(events: &[Event], target: Target, kind: FaultKind, latency: SimDuration) -> Option<Time> {
    let (sent_at, id) = target.find_sending(events)?;
    match kind {
        // A copy's delay counts from the arrival of its original.
        FaultKind::Copied => Some(sent_at + latency),
        // The late message is the service's answer: a call's response, or a lookup's result.
        FaultKind::ResponseLate | FaultKind::FindingLate => events
            .iter()
            .find(|event| matches!(event.what, EventKind::Sent(message) if message.answers() == Some(id)))
            .map(|event| event.at),
        _ => Some(sent_at),
    }
}

/// The first time at which an arrival counts as this kind of fault.
fn earliest_late_arrival(kind: FaultKind, delay_start: Time, latency: SimDuration) -> Time {
    if kind == FaultKind::Copied {
        // A copy's delay starts when the original request arrives, and the two may arrive together.
        delay_start
    } else {
        // With a latency of 2 s, a message sent at 10 s is late from 12.001 s on.
        delay_start + latency + SimDuration::ms(1)
    }
}
