//! Depth-first enumeration of the fault plans within bounds. A *plan* says which calls get which faults.
//!
//! The plans form a tree, in which each child adds one *decision* to its parent:
//!
//! ```text
//! no fault
//! ├─ request 1 is lost
//! │  └─ and response 2 is lost
//! └─ request 1 is late                  not counted, because its delay is undecided
//!    ├─ and arrives before the retry
//!    └─ and arrives after the retry
//! ```
//!
//! Here, a *call* is one request with its response, and an *outage* is a period in which the service is down.
//!
//! | Decision | Is made when | Children |
//! |---|---|---|
//! | The fault of a *target*, such as call 2 or lookup 1 | the client sends it | one per request or response fault |
//! | A late message's delay | the message arrives | both ends of each range of delays with the same order of events |
//! | The start or the end of an outage | a message reaches the service | one for each such time |
//! | The length of a *pause*, which is a backoff with jitter | the pause starts | as for a late message |
//!
//! Decisions are made in the order of simulated time, and never change earlier events. So each plan is visited once,
//! and none is built for a call that is never made. A pause does not count as a fault.
//!
//! For example, the plan "request 1 is late, and response 2 is lost" is reached along one of two paths. If the retry
//! is sent at 00:31, they are:
//!
//! | Request 1 arrives at | First decision | Second | Third |
//! |---|---|---|---|
//! | 00:20 | Request 1 is late. | It arrives at 00:20. | Response 2 is lost, if there still is a call 2. |
//! | 00:40 | Request 1 is late. | Response 2 is lost. | Request 1 arrives at 00:40. |

mod target;

use std::ops::ControlFlow;

pub(super) use self::target::Target;
use super::bounds::{Bounds, Delays, FaultKind};
use super::instants::{Sweep, TimeRange, add_end_of_pause};
use crate::model::fault::{Call, FaultPlan, Outage, Pause};
use crate::model::{Participants, SimDuration, Time};
use crate::sim::{JitteredPause, Simulator};
use crate::trace::{Event, EventKind, MessageId, Recorder, Tally};

/// The placeholder for an undecided delay: about 1,100 years, which is longer than any run.
const UNDECIDED: SimDuration = SimDuration::ms(1 << 45);

/// Visits every distinct plan until `visit` breaks. Returns the number of plans skipped for too many events.
pub(super) fn every_plan_while(
    participants: &Participants<'_>,
    bounds: &Bounds,
    mut visit: impl FnMut(&FaultPlan, &Tally, &[Event]) -> ControlFlow<()>,
) -> u64 {
    let never_cancelled = || false;
    let mut walk = Walk::new(participants, bounds, &never_cancelled);
    let mut stack = vec![Node::default()];
    let mut too_long = 0;
    while let Some((node, step)) = walk.next(&mut stack) {
        match step {
            Step::Distinct(tally) => {
                let flow = visit(&node.plan, &tally, &walk.events);
                if flow.is_break() {
                    break;
                }
            }
            Step::TooLong => too_long += 1,
            Step::Undecided | Step::Redundant => {}
        }
    }
    too_long
}

/// The result of simulating a node.
#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    /// A delay, outage end or pause is undecided, so the plan is not counted.
    Undecided,
    /// Each fault changes the run.
    Distinct(Tally),
    /// Removing one of the faults gives the same run.
    Redundant,
    /// The run has too many events, or too many delays to try.
    TooLong,
}

/// The decision that a node adds to its parent. Its children decide only what comes later.
#[derive(Clone, Copy, Debug)]
enum Decision {
    /// The fault of a call or lookup.
    Fault(Target),
    /// The arrival time of that call's or lookup's late message.
    Arrival(Target, Time),
    /// The start or end of an outage. Decided last among simultaneous decisions.
    Outage(Time),
}

#[derive(Clone, Copy, Debug)]
struct PauseStart {
    event_index: usize,
    at: Time,
}

/// A partial plan. The root is empty.
#[derive(Clone, Debug, Default)]
pub(super) struct Node {
    pub(super) plan: FaultPlan,
    /// Late messages whose delay is undecided. They stay in flight beyond the end of the run.
    undecided_delays: Vec<(Target, FaultKind)>,
    /// The last pause whose length is decided. Everything before it is fixed.
    last_pause: Option<PauseStart>,
    /// The last decision since `last_pause`, or since the start of the run.
    last_decision: Option<Decision>,
    /// Breaks ties with the last arrival or outage. Suppose that request 1 was decided to arrive at 00:31, when the
    /// client sends request 2 anyway. Request 2 is listed here, and counts as earlier, so no child gives it a fault.
    /// Another branch visits that plan, by choosing the fault first and the arrival second.
    tied_earlier_targets: Vec<Target>,
}

/// Simulates nodes and finds their children. The caller keeps the nodes that are still to be visited.
pub(super) struct Walk<'a> {
    pub(super) participants: &'a Participants<'a>,
    bounds: &'a Bounds,
    simulator: Simulator,
    /// Splits a span of time into `stretches` that give the same order of events, such as arrivals before the retry
    /// and arrivals after it. It finds them by calling a closure that simulates the run for a given time.
    sweep: Sweep,
    /// The run of the last step.
    pub(super) events: Vec<Event>,
    /// A buffer for the same run with one fault removed.
    events_without_fault: Vec<Event>,
    /// Polled for cancellation within a step, which can take thousands of runs.
    is_cancelled: &'a (dyn Fn() -> bool + Sync),
}

impl<'a> Walk<'a> {
    pub(super) fn new(
        participants: &'a Participants<'a>,
        bounds: &'a Bounds,
        is_cancelled: &'a (dyn Fn() -> bool + Sync),
    ) -> Self {
        Self {
            participants,
            bounds,
            simulator: Simulator::default(),
            sweep: Sweep::default(),
            events: Vec::new(),
            events_without_fault: Vec::new(),
            is_cancelled,
        }
    }

    /// Pops and simulates a node, then pushes its children with the first on top.
    pub(super) fn next(&mut self, stack: &mut Vec<Node>) -> Option<(Node, Step)> {
        let node = stack.pop()?;
        let first_child = stack.len();
        let step = self.step(&node, stack);
        stack[first_child..].reverse();
        Some((node, step))
    }

    /// Simulates a node, and appends a child for each decision that can come next.
    pub(super) fn step(&mut self, node: &Node, children: &mut Vec<Node>) -> Step {
        self.events.clear();
        let seed = self.participants.scenario.seed;
        if self.simulator.run_under(self.participants, &node.plan, seed, &mut self.events).is_err() {
            return Step::TooLong;
        }

        // The next undecided pause moves every later event, so the children decide only what happens before it.
        let pause = self.next_pause_to_decide(node);
        let end_index = pause.map_or(self.events.len(), |pause| pause.event_index as usize);
        let step = if pause.is_some() || node.has_unfinished_outage() || !node.undecided_delays.is_empty() {
            Step::Undecided
        } else if self.every_fault_matters(&node.plan) {
            Step::Distinct(Tally::of(&self.events))
        } else {
            Step::Redundant
        };

        if node.plan.len() < self.bounds.faults as usize {
            self.branch_on_faults(node, end_index, children);
            self.branch_on_outage_start(node, end_index, children);
        }
        let mut is_complete = self.branch_on_late_arrivals(node, end_index, children);
        self.branch_on_outage_end(node, end_index, children);
        if let Some(pause) = pause {
            is_complete &= self.branch_on_pause(node, pause, children);
        }
        if is_complete { step } else { Step::TooLong }
    }

    /// The first pause of the last run whose length is still random, if the bounds allow another pause to be decided.
    fn next_pause_to_decide(&self, node: &Node) -> Option<JitteredPause> {
        let decided = node.plan.pauses.len();
        if decided < self.bounds.pauses as usize {
            self.simulator.jittered_pauses().get(decided).copied()
        } else {
            None
        }
    }

    /// Whether removing any one fault changes the run.
    fn every_fault_matters(&mut self, plan: &FaultPlan) -> bool {
        let seed = self.participants.scenario.seed;
        // The index runs through the faults of calls, then those of lookups, and then the outage.
        let call_faults = plan.calls.len();
        let lookup_faults = plan.lookups.len();
        (0..plan.len()).all(|index| {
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
            result.is_err() || self.events_without_fault != self.events
        })
    }

    /// Adds a child for each fault on each message that is sent after the last decision and before event `end_index`.
    fn branch_on_faults(&self, node: &Node, end_index: usize, children: &mut Vec<Node>) {
        let start_index = node.last_pause.map_or(0, |pause| pause.event_index);
        // Faults are decided in sending order: after a fault on call 2, a child may add one to call 3, but not call 1.
        let mut is_past_last_fault = false;
        for event in &self.events[start_index..end_index] {
            let Some(target) = Target::sent_in(event) else { continue };
            let follows_last_decision = match node.last_decision {
                None => true,
                Some(Decision::Fault(faulty)) if faulty == target => {
                    is_past_last_fault = true;
                    continue;
                }
                Some(Decision::Fault(_)) => is_past_last_fault,
                Some(Decision::Arrival(_, at) | Decision::Outage(at)) => {
                    event.at > at || (event.at == at && !node.tied_earlier_targets.contains(&target))
                }
            };
            if !follows_last_decision || target.has_fault_in(&node.plan) || target.number() > self.bounds.calls {
                continue;
            }

            for &kind in &self.bounds.kinds {
                if kind.is_of_lookup() == target.is_lookup() {
                    self.add_children_with_fault(node, target, kind, children);
                }
            }
        }
    }

    fn add_children_with_fault(&self, node: &Node, target: Target, kind: FaultKind, children: &mut Vec<Node>) {
        if !kind.is_late() {
            children.push(node.child_with_fault(target, kind, SimDuration::ZERO));
            return;
        }
        match &self.bounds.delays {
            Delays::Listed(delays) => {
                children.extend(delays.iter().map(|delay| node.child_with_fault(target, kind, *delay)));
            }
            // The delays that matter depend on later faults, so `branch_on_late_arrivals` chooses them afterwards.
            Delays::Critical => {
                let mut child = node.child_with_fault(target, kind, UNDECIDED);
                child.undecided_delays.push((target, kind));
                children.push(child);
            }
        }
    }

    /// Adds a child for each arrival time of a late message at which the order of events changes, from the last
    /// decision to event `end_index`. Returns whether all were found.
    fn branch_on_late_arrivals(&mut self, node: &Node, end_index: usize, children: &mut Vec<Node>) -> bool {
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
            let earliest = late_from.max(node.earliest_arrival(target, events));
            // A person who waits before deciding postpones the last report, so a message could outlast any wait. With
            // a person, the horizon therefore limits the delay itself.
            let latest = if participants.has_person() { end.min(start + scenario.horizon) } else { end };

            let mut plan = node.plan.clone();
            let (ranges, found_all) = self.sweep.stretches(participants, &node.plan, (earliest, latest), |at, run| {
                target.set_fault(&mut plan, kind, at - start);
                if !is_cancelled() {
                    // If the run exceeds the event limit, the events up to that limit are compared.
                    self.simulator.run_under(participants, &plan, scenario.seed, run).ok();
                }
            });
            is_complete &= found_all;

            for at in ranges.iter().flat_map(TimeRange::ends) {
                let mut child = node.child_at(at, Decision::Arrival(target, at), events);
                target.set_fault(&mut child.plan, kind, at - start);
                child.undecided_delays.remove(index);
                children.push(child);
            }
        }
        is_complete
    }

    /// Adds children that start an outage at each arrival, unless the plan already has an outage.
    fn branch_on_outage_start(&self, node: &Node, end_index: usize, children: &mut Vec<Node>) {
        if self.bounds.outages.is_empty() || !node.plan.outages.is_empty() {
            return;
        }
        for at in self.arrivals_at_service(node, end_index) {
            for &response in &self.bounds.outages {
                let mut child = node.child_at(at, Decision::Outage(at), &self.events);
                child.plan.outages = vec![Outage { from: at.since(Time::ZERO), until: UNDECIDED, sees: response }];
                children.push(child);
            }
        }
    }

    /// Adds children that end the outage just after each arrival.
    fn branch_on_outage_end(&self, node: &Node, end_index: usize, children: &mut Vec<Node>) {
        if !node.has_unfinished_outage() {
            return;
        }
        for at in self.arrivals_at_service(node, end_index) {
            let mut child = node.child_at(at, Decision::Outage(at), &self.events);
            child.plan.outages[0].until = at.since(Time::ZERO) + SimDuration::ms(1);
            children.push(child);
        }
    }

    /// The distinct times, from the last decision to event `end_index`, at which a message reaches the service or the
    /// service resumes a held request. An outage makes no difference at any other time.
    fn arrivals_at_service(&self, node: &Node, end_index: usize) -> Vec<Time> {
        let last_decision_at = match node.last_decision {
            None => Time::ZERO,
            Some(Decision::Fault(target)) => sent_at(&self.events, target),
            Some(Decision::Arrival(_, at) | Decision::Outage(at)) => at,
        };
        let from = last_decision_at.max(node.after_last_pause_start());
        let until = self.events.get(end_index).or(self.events.last()).map_or(Time::ZERO, |event| event.at);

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

    /// Adds a child for each length of `pause` at which the order of events changes. Returns whether all were found.
    fn branch_on_pause(&mut self, node: &Node, pause: JitteredPause, children: &mut Vec<Node>) -> bool {
        let Self { participants, is_cancelled, .. } = *self;
        let event_index = pause.event_index as usize;
        let start = PauseStart { event_index, at: self.events[event_index].at };

        let possible_ends = (start.at + pause.shortest, start.at + pause.longest);
        let (ranges, is_complete) = self.sweep.stretches(participants, &node.plan, possible_ends, |end, events| {
            if !is_cancelled() {
                let plan = node.plan_with_pause(end - start.at);
                self.simulator.run_under(participants, &plan, participants.scenario.seed, events).ok();
            }
            // If `Retry-After` outlasts the pause, no event marks its end, so the sweep needs a dummy event.
            add_end_of_pause(events, end);
        });

        children.extend(ranges.iter().flat_map(TimeRange::ends).map(|end| Node {
            plan: node.plan_with_pause(end - start.at),
            undecided_delays: node.undecided_delays.clone(),
            last_pause: Some(start),
            last_decision: None,
            tied_earlier_targets: Vec::new(),
        }));
        is_complete
    }
}

impl Node {
    /// A child for a decision about an arrival or an outage at time `at`. `events` is the run of this node.
    fn child_at(&self, at: Time, decision: Decision, events: &[Event]) -> Self {
        let tied_earlier_targets = events.iter().filter(|event| event.at == at).filter_map(Target::sent_in).collect();
        Self { last_decision: Some(decision), tied_earlier_targets, ..self.clone() }
    }

    fn child_with_fault(&self, target: Target, kind: FaultKind, delay: SimDuration) -> Self {
        let mut child = self.clone();
        target.set_fault(&mut child.plan, kind, delay);
        child.last_decision = Some(Decision::Fault(target));
        child.tied_earlier_targets.clear();
        child
    }

    /// This node's plan, with a length for its next pause.
    fn plan_with_pause(&self, length: SimDuration) -> FaultPlan {
        let mut plan = self.plan.clone();
        let number = u32::try_from(plan.pauses.len() + 1).unwrap_or(u32::MAX);
        plan.pauses.push(Pause { pause: Call::new(number), lasts: length });
        plan
    }

    /// The first millisecond that is still open to decisions. The ancestors of this node have covered the time up to
    /// and including the start of the last decided pause.
    fn after_last_pause_start(&self) -> Time {
        self.last_pause.map_or(Time::ZERO, |pause| pause.at + SimDuration::ms(1))
    }

    /// The earliest time at which the late message of `target` may arrive without changing an earlier decision.
    fn earliest_arrival(&self, target: Target, events: &[Event]) -> Time {
        let after_last_decision = match self.last_decision {
            None => Time::ZERO,
            Some(Decision::Fault(faulty)) => sent_at(events, faulty),
            // Simultaneous arrivals are decided in the order of their targets, so that each plan is visited once. If
            // request 1 arrives at 00:40, request 2 may too. If request 2 was decided first, request 1 must come later.
            Some(Decision::Arrival(other, at)) if other < target => at,
            Some(Decision::Arrival(_, at) | Decision::Outage(at)) => at + SimDuration::ms(1),
        };
        after_last_decision.max(self.after_last_pause_start())
    }

    /// Whether an outage has started and its end is undecided.
    fn has_unfinished_outage(&self) -> bool {
        self.plan.outages.iter().any(|outage| outage.until == UNDECIDED)
    }
}

/// The time from which a late message's delay is measured; `None` if it is never sent.
fn start_of_delay(events: &[Event], target: Target, kind: FaultKind, latency: SimDuration) -> Option<Time> {
    let (sent_at, id) = find_sending(events, target)?;
    match kind {
        // A copy's delay counts from the arrival of its original.
        FaultKind::Copied => Some(sent_at + latency),
        // The late message is the service's answer to the call or lookup.
        FaultKind::ResponseLate | FaultKind::FindingLate => events
            .iter()
            .find(|event| matches!(event.what, EventKind::Sent(message) if message.answers() == Some(id)))
            .map(|event| event.at),
        _ => Some(sent_at),
    }
}

fn find_sending(events: &[Event], target: Target) -> Option<(Time, MessageId)> {
    let event = events.iter().find(|event| Target::sent_in(event) == Some(target))?;
    Some((event.at, event.what.message()?))
}

fn sent_at(events: &[Event], target: Target) -> Time {
    find_sending(events, target).map_or(Time::ZERO, |(at, _)| at)
}

impl Recorder for Vec<Event> {
    #[inline]
    fn record(&mut self, event: Event) {
        self.push(event);
    }
}
