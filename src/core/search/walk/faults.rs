//! Which fault can `explore` add to a plan next?
//!
//! The search is a tree in which each child [`PlanNode`] adds one decision to its parent's plan, in the order of
//! simulated time. Suppose that a node has decided "request 1 is lost", and its run, `node_events`, shows one retry.
//! That retry is the only later [`Target`] (a call or a lookup), so each child gives one kind of fault to call 2.

use super::{PlanNode, PlanWalk, Target, UNDECIDED};
use crate::model::SimDuration;
use crate::search::bounds::{Delays, FaultKind};
use crate::sim::JitteredPause;

impl PlanWalk<'_> {
    /// Adds a child for each fault on each target that is sent after the last decision.
    ///
    /// Stops at `next_pause`, a backoff whose length is undecided, because that length shifts every later event.
    pub(super) fn branch_on_faults(
        &self,
        node: &PlanNode,
        next_pause: Option<JitteredPause>,
        children: &mut Vec<PlanNode>,
    ) {
        let end_index = next_pause.map_or(self.node_events.len(), |pause| pause.event_index as usize);
        for target in node.frontier.later_targets(&self.node_events[..end_index]) {
            if target.has_fault_in(&node.plan) || target.number() > self.bounds.calls {
                continue;
            }

            for &kind in &self.bounds.kinds {
                if kind.is_of_lookup() == target.is_lookup() {
                    self.add_children_with_fault(node, target, kind, children);
                }
            }
        }
    }

    fn add_children_with_fault(&self, node: &PlanNode, target: Target, kind: FaultKind, children: &mut Vec<PlanNode>) {
        if !kind.is_late() {
            children.push(node.child_with_fault(target, kind, SimDuration::ZERO));
            return;
        }
        match &self.bounds.delays {
            Delays::Listed(delays) => {
                children.extend(delays.iter().map(|delay| node.child_with_fault(target, kind, *delay)));
            }
            // Every delay that changes the order of events is to be tried. Those delays depend on later faults, so
            // `branch_on_late_arrivals` chooses them afterwards.
            Delays::Critical => {
                let mut child = node.child_with_fault(target, kind, UNDECIDED);
                child.undecided_delays.push((target, kind));
                children.push(child);
            }
        }
    }
}

impl PlanNode {
    fn child_with_fault(&self, target: Target, kind: FaultKind, delay: SimDuration) -> Self {
        let mut child = self.child(self.frontier.after_fault(target));
        target.set_fault(&mut child.plan, kind, delay);
        child
    }
}
