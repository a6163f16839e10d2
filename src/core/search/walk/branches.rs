//! The children of a node in [the tree of plans](super), for each kind of decision.
//!
//! The node's plan has just been simulated, and `node_events` holds that run. In it, a message with an undecided delay
//! never arrives. `next_pause` is the first [pause](crate::model#terms) whose length is still undecided.

use std::ops::RangeInclusive;

use super::frontier::{Frontier, PauseStart};
use super::{PlanNode, PlanWalk, Target, TooManyDelays, UNDECIDED};
use crate::model::fault::{Call as PauseNumber, FaultPlan, Outage, Pause};
use crate::model::{SimDuration, Time};
use crate::search::bounds::{Delays, FaultKind};
use crate::search::instants::{TimeRange, simulate_for_sweep};
use crate::sim::JitteredPause;
use crate::trace::{Event, EventKind};

impl PlanWalk<'_> {
    /// Adds a child for each fault on each target that is sent after the last decision.
    ///
    /// Stops at `next_pause`, because its length shifts every later event.
    ///
    /// Suppose that a node has decided "request 1 is lost", and its run shows one retry. That retry is the only later
    /// [`Target`], so each child gives one kind of fault to call 2.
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

    // ── Delays ───────────────────────────────────────────────────────────────────────────────────

    /// Adds a child for each arrival time to try, for each message whose delay is undecided.
    ///
    /// Only arrivals up to the start of `next_pause` are tried.
    ///
    /// Fails if a run has so many events that the search for its stretches reaches
    /// [`CROSSINGS_MAX`](crate::search::instants::CROSSINGS_MAX).
    ///
    /// The possible times are split into [stretches](crate::search#terms), and only the two ends of each stretch are
    /// tried. With several late messages, that covers every order of arrival, but not every combination of
    /// milliseconds.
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

    // ── Outages ──────────────────────────────────────────────────────────────────────────────────

    /// Adds children that start an outage at each arrival, unless the plan already has an outage. Its end is
    /// `UNDECIDED`, a time beyond the end of any run.
    ///
    /// All that matters is which messages the outage hits. So it starts just as one reaches the service, and ends 1 ms
    /// after the same or a later one. The start and the end are two decisions:
    ///
    /// ```text
    /// no fault                         request 1 arrives at 2 s
    /// └─ down from 2 s, for ever       the agent now retries, so requests arrive at 2 s and 33 s
    ///    ├─ down until 2.001 s         only request 1 is hit
    ///    └─ down until 33.001 s        both are hit
    /// ```
    pub(super) fn branch_on_outage_start(
        &self,
        node: &PlanNode,
        next_pause: Option<JitteredPause>,
        children: &mut Vec<PlanNode>,
    ) {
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
        // A response has no target. Message IDs count up in the order of sending, so `push` puts each message's target
        // at the index of its ID.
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

    // ── Pauses ───────────────────────────────────────────────────────────────────────────────────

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
    ///
    /// Suppose that a pause lasts up to 10 s, and the service forgets the key during that time. A short pause lets the
    /// retry arrive in time, and a long one does not.
    pub(super) fn branch_on_pause(
        &mut self,
        node: &PlanNode,
        pause: JitteredPause,
        children: &mut Vec<PlanNode>,
    ) -> Result<(), TooManyDelays> {
        let Self { participants, is_cancelled, .. } = *self;
        let event_index = pause.event_index as usize;
        let start = PauseStart { event_index, at: self.node_events[event_index].at };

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
            // The frontier is the pause's start, because a late message may arrive during the pause.
            frontier: Frontier::at_pause(start),
        }));
        if is_complete { Ok(()) } else { Err(TooManyDelays) }
    }
}

impl PlanNode {
    fn child_with_fault(&self, target: Target, kind: FaultKind, delay: SimDuration) -> Self {
        let mut child = self.child(self.frontier.after_fault(target));
        target.set_fault(&mut child.plan, kind, delay);
        child
    }

    /// This node's plan, with a length for its next pause.
    fn plan_with_pause(&self, length: SimDuration) -> FaultPlan {
        let mut plan = self.plan.clone();
        let number = u32::try_from(plan.pauses.len() + 1).unwrap_or(u32::MAX);
        plan.pauses.push(Pause { pause: PauseNumber::new(number), lasts: length });
        plan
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
        FaultKind::ResponseLate | FaultKind::LookupResultLate => events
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
