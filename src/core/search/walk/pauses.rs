//! Which lengths should `explore` try for a *pause*, which is a backoff with jitter?
//!
//! Suppose that a pause lasts up to 10 s, and the service forgets the key during that time. A short pause lets the
//! retry arrive in time, and a long one does not. So the lengths are split into *stretches* with one order of events
//! each, and only the shortest and the longest length of each stretch are tried.
//!
//! The search is a tree in which each child [`PlanNode`] adds one decision to its parent's plan. The parent has just
//! been simulated, and `node_events` holds that run.

use super::frontier::{Frontier, PauseStart};
use super::{PlanNode, PlanWalk, TooManyDelays};
use crate::model::fault::{Call as PauseNumber, FaultPlan, Pause};
use crate::model::{SimDuration, Time};
use crate::search::instants::{TimeRange, simulate_for_sweep};
use crate::sim::JitteredPause;
use crate::trace::Event;

impl PlanWalk<'_> {
    /// The first pause of the last run whose length is still random, if the bounds allow another pause to be decided.
    pub(super) fn next_pause_to_decide(&self, node: &PlanNode) -> Option<JitteredPause> {
        let decided = node.plan.pauses.len();
        if decided < self.bounds.pauses as usize {
            self.simulator.jittered_pauses().get(decided).copied()
        } else {
            None
        }
    }

    /// Splits the lengths of `pause` into stretches, and adds children for the shortest and the longest of each.
    pub(super) fn branch_on_pause(
        &mut self,
        node: &PlanNode,
        pause: JitteredPause,
        children: &mut Vec<PlanNode>,
    ) -> Result<(), TooManyDelays> {
        let Self { participants, is_cancelled, .. } = *self;
        let event_index = pause.event_index as usize;
        let start = PauseStart { event_index, at: self.node_events[event_index].at };

        // The splitter finds the stretches by simulating several lengths, and comparing their `trial_events`.
        let earliest_and_latest_end = (start.at + pause.shortest, start.at + pause.longest);
        let simulate_pause = |end: Time, trial_events: &mut Vec<Event>| {
            // After a cancellation, leave the events empty, so that the splitter finishes at once.
            if !is_cancelled() {
                let plan = node.plan_with_pause(end - start.at);
                simulate_for_sweep(&mut self.simulator, participants, &plan, trial_events);
            }
        };
        let (stretches, is_complete) =
            self.range_splitter.stretches(participants, &node.plan, earliest_and_latest_end, simulate_pause);

        children.extend(stretches.iter().flat_map(TimeRange::endpoints).map(|end| PlanNode {
            plan: node.plan_with_pause(end - start.at),
            undecided_delays: node.undecided_delays.clone(),
            // The *frontier* is the time from which further decisions are made. It is the pause's start, because a late
            // message may arrive during the pause.
            frontier: Frontier::at_pause(start),
        }));
        if is_complete { Ok(()) } else { Err(TooManyDelays) }
    }
}

impl PlanNode {
    /// This node's plan, with a length for its next pause.
    fn plan_with_pause(&self, length: SimDuration) -> FaultPlan {
        let mut plan = self.plan.clone();
        let number = u32::try_from(plan.pauses.len() + 1).unwrap_or(u32::MAX);
        plan.pauses.push(Pause { pause: PauseNumber::new(number), lasts: length });
        plan
    }
}
