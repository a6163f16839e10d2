//! Depth-first enumeration of the fault plans within bounds.
//!
//! The plans form a tree, in which each child adds one *decision* to its parent:
//!
//! ```text
//! no fault
//! ├─ request 1 is lost
//! │  └─ and response 2 is lost
//! └─ request 1 is late                  not a complete plan yet, because the delay is undecided
//!    ├─ and arrives at 30 s             too late for its response to beat the 30 s timeout
//!    │  └─ and response 2 is lost       call 2 is the retry, which is sent at 31 s
//!    └─ and response 2 is lost          request 1 is still in flight
//!       └─ and request 1 arrives at 40 s
//! ```
//!
//! Decisions are made in the order of simulated time. Above, an arrival at 30 s is decided before the retry's fault,
//! and an arrival at 40 s after it. This order leaves only one path to each plan. It also ensures that no fault is
//! planned for a call that is never made.
//!
//! [`branches`] makes four kinds of decision, and [`frontier`] keeps them in order:
//!
//! - The fault of a [`Target`], such as call 2 or lookup 1.
//! - The arrival time of a late message.
//! - The start or the end of an outage.
//! - The length of a [pause](crate::model#terms), which does not count as a fault.

mod branches;
mod frontier;
mod target;

use std::ops::ControlFlow;

use self::frontier::Frontier;
pub(super) use self::target::Target;
use super::bounds::{Bounds, FaultKind};
use super::instants::Sweep as RangeSplitter;
use crate::model::fault::FaultPlan;
use crate::model::{Participants, SimDuration};
use crate::sim::{JitteredPause, Simulator};
use crate::trace::{Event, Recorder, Tally};

/// The placeholder for an undecided delay: about 1,100 years, which is longer than any run.
const UNDECIDED: SimDuration = SimDuration::ms(1 << 45);

/// Visits every distinct plan until `visit` breaks. Returns the number of plans skipped as `OverLimit`.
pub(super) fn every_plan_while(
    participants: &Participants<'_>,
    bounds: &Bounds,
    mut visit: impl FnMut(&FaultPlan, &Tally, &[Event]) -> ControlFlow<()>,
) -> u64 {
    let never_cancelled = || false;
    let mut walk = PlanWalk::new(participants, bounds, &never_cancelled);
    let mut stack = vec![PlanNode::default()];
    let mut skipped_plans = 0;
    while let Some((node, result)) = walk.visit_top_of(&mut stack) {
        match result {
            NodeResult::Distinct(tally) => {
                let flow = visit(&node.plan, &tally, &walk.node_events);
                if flow.is_break() {
                    break;
                }
            }
            NodeResult::OverLimit => skipped_plans += 1,
            NodeResult::Undecided | NodeResult::Redundant => {}
        }
    }
    skipped_plans
}

#[derive(Clone, Copy, Debug)]
pub(super) enum NodeResult {
    /// A delay, outage end or pause is undecided, so the plan is not counted.
    Undecided,
    /// Each fault changes the run.
    Distinct(Tally),
    /// Removing one of the faults gives the same run.
    Redundant,
    /// The run has too many events, or too many delays to try.
    OverLimit,
}

/// A late message or a pause has so many delays to try that only some of them became children.
struct TooManyDelays;

/// A partial plan. The root is empty.
#[derive(Clone, Debug, Default)]
pub(super) struct PlanNode {
    pub(super) plan: FaultPlan,
    /// Late messages whose delay is undecided. They stay in flight beyond the end of the run.
    undecided_delays: Vec<(Target, FaultKind)>,
    /// How far the run is decided. Children decide only what comes later.
    frontier: Frontier,
}

/// Simulates nodes and finds their children. The caller keeps the nodes that are still to be visited.
pub(super) struct PlanWalk<'a> {
    pub(super) participants: &'a Participants<'a>,
    bounds: &'a Bounds,
    simulator: Simulator,
    /// Finds the delays at which the order of events changes.
    range_splitter: RangeSplitter,
    /// The run of the node that was visited last.
    pub(super) node_events: Vec<Event>,
    /// A buffer for the same run with one fault removed.
    events_without_fault: Vec<Event>,
    /// Polled for cancellation within a visit, which can take thousands of runs.
    is_cancelled: &'a (dyn Fn() -> bool + Sync),
}

impl<'a> PlanWalk<'a> {
    pub(super) fn new(
        participants: &'a Participants<'a>,
        bounds: &'a Bounds,
        is_cancelled: &'a (dyn Fn() -> bool + Sync),
    ) -> Self {
        Self {
            participants,
            bounds,
            simulator: Simulator::default(),
            range_splitter: RangeSplitter::default(),
            node_events: Vec::new(),
            events_without_fault: Vec::new(),
            is_cancelled,
        }
    }

    /// Pops and simulates a node, then pushes its children with the first on top.
    pub(super) fn visit_top_of(&mut self, stack: &mut Vec<PlanNode>) -> Option<(PlanNode, NodeResult)> {
        let node = stack.pop()?;
        let first_child = stack.len();
        let result = self.visit(&node, stack);
        stack[first_child..].reverse();
        Some((node, result))
    }

    /// Simulates a node, and appends a child for each decision that can come next.
    pub(super) fn visit(&mut self, node: &PlanNode, children: &mut Vec<PlanNode>) -> NodeResult {
        self.node_events.clear();
        let seed = self.participants.scenario.seed;
        if self.simulator.run_under(self.participants, &node.plan, seed, &mut self.node_events).is_err() {
            return NodeResult::OverLimit;
        }

        // The length of a pause shifts every later event, so all other decisions stop at the next undecided pause.
        let next_pause = self.next_pause_to_decide(node);
        let result = self.classify(node, next_pause);

        // Only these two decisions add a fault. The others choose a time, so the limit on faults does not stop them.
        let fault_count = node.plan.len();
        if fault_count < self.bounds.faults as usize {
            self.branch_on_faults(node, next_pause, children);
            self.branch_on_outage_start(node, next_pause, children);
        }
        let arrivals_result = self.branch_on_late_arrivals(node, next_pause, children);
        self.branch_on_outage_end(node, next_pause, children);
        let pause_result = match next_pause {
            Some(pause) => self.branch_on_pause(node, pause, children),
            None => Ok(()),
        };

        match arrivals_result.and(pause_result) {
            Ok(()) => result,
            // Only an `Undecided` node has delays to try, so this never replaces the result of a complete plan.
            Err(TooManyDelays) => NodeResult::OverLimit,
        }
    }

    /// Whether the search should count the node's plan, which has just been simulated.
    fn classify(&mut self, node: &PlanNode, undecided_pause: Option<JitteredPause>) -> NodeResult {
        if undecided_pause.is_some() || node.has_unfinished_outage() || !node.undecided_delays.is_empty() {
            NodeResult::Undecided
        } else if self.every_fault_matters(&node.plan) {
            NodeResult::Distinct(Tally::of(&self.node_events))
        } else {
            NodeResult::Redundant
        }
    }

    /// Whether removing any one fault changes the run.
    fn every_fault_matters(&mut self, plan: &FaultPlan) -> bool {
        let seed = self.participants.scenario.seed;
        // The index runs through the faults of calls, then those of lookups, and then the outage.
        let call_faults = plan.calls.len();
        let lookup_faults = plan.lookups.len();
        let fault_count = plan.len();
        (0..fault_count).all(|index| {
            let mut reduced = plan.clone();
            if index < call_faults {
                reduced.calls.remove(index);
            } else if index < call_faults + lookup_faults {
                reduced.lookups.remove(index - call_faults);
            } else {
                // A plan of this search has at most one outage.
                reduced.outages.clear();
            }
            self.events_without_fault.clear();
            let result = self.simulator.run_under(self.participants, &reduced, seed, &mut self.events_without_fault);
            // If the run has too many events without the fault, it differs too.
            result.is_err() || self.events_without_fault != self.node_events
        })
    }
}

impl PlanNode {
    fn child(&self, frontier: Frontier) -> Self {
        Self { plan: self.plan.clone(), undecided_delays: self.undecided_delays.clone(), frontier }
    }

    /// Whether an outage has started and its end is undecided.
    fn has_unfinished_outage(&self) -> bool {
        self.plan.outages.iter().any(|outage| outage.until == UNDECIDED)
    }
}

impl Recorder for Vec<Event> {
    #[inline]
    fn record(&mut self, event: Event) {
        self.push(event);
    }
}
