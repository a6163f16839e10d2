//! Depth-first enumeration of the fault plans within bounds. Each child adds one decision to its parent.
//!
//! For example, the root has no fault, a child makes request 1 late, and a child of that lets it arrive after the
//! retry.
//!
//! Decisions are made in simulated time order: a message's fault when it is sent, and a late message's delay when
//! it arrives. A decision never changes earlier events, so each plan is visited once and none is built for a call
//! that is never made. Until its delay is decided, a late message stays in flight beyond the end of the run, and the
//! plan is not counted.
//!
//! An outage takes two decisions, its start and its end. Both are tied to message arrivals, because nothing else
//! can observe them.
//!
//! A jittered backoff is a decision but not a fault. It is tried at both ends of each range with the same order of
//! events, before any later event is considered.

use std::ops::ControlFlow;

use crate::model::fault::{Call, FaultPlan, MessageDelivery, Outage, Pause};
use crate::model::{Participants, SimDuration, Time};
use crate::sim::{DrawnPause, Simulator};
use crate::trace::{Event, EventKind, Message, MessageId, Payload, Recorder, Tally};

use super::bounds::{Bounds, Delays, FaultKind};
use super::instants::{Sweep, TimeRange, add_end_of_pause};

/// The placeholder for an undecided delay: longer than any run.
const UNDECIDED: SimDuration = SimDuration::ms(1 << 45);

/// A call or lookup that a fault can be injected into.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Target {
    pub(super) of_lookup: bool,
    /// Counted from 1 in sending order.
    pub(super) number: u32,
}

impl Target {
    /// The target that a client message, or a copy of it, belongs to.
    const fn of(message: &Message) -> Option<Self> {
        match message.payload {
            Payload::Request { call: number, .. } => Some(Self { of_lookup: false, number }),
            Payload::Lookup { number, .. } => Some(Self { of_lookup: true, number }),
            _ => None,
        }
    }

    /// The target that the client sends in this event. Excludes copies made by the network.
    pub(super) fn sent(event: &Event) -> Option<Self> {
        match &event.what {
            EventKind::Sent(Message { payload: Payload::Request { copy_of: Some(_), .. }, .. }) => None,
            EventKind::Sent(message) => Self::of(message),
            _ => None,
        }
    }
}

/// The decision that a node adds to its parent. Its children decide only what comes later.
#[derive(Clone, Copy, Debug, Default)]
enum PlanDecision {
    #[default]
    Nothing,
    /// The fault of a message, chosen when it is sent.
    Sent(Target),
    /// A late message's arrival time.
    Landed(Target, Time),
    /// The start or end of an outage. Decided last among simultaneous decisions.
    Outage(Time),
}

/// A partial plan. The root is empty.
#[derive(Clone, Debug, Default)]
pub(super) struct Node {
    pub(super) plan: FaultPlan,
    /// Late messages whose delay is undecided.
    late: Vec<(Target, FaultKind)>,
    last: PlanDecision,
    /// Messages sent at the time of the last arrival, but not caused by it. They count as earlier than that decision,
    /// so no child gives them a fault.
    sent_anyway: Vec<Target>,
    /// The event index and start time of the last decided backoff. Everything before it is fixed.
    paused: Option<(usize, Time)>,
}

/// The result of simulating a node.
#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    /// A delay, outage end or backoff is undecided, so the plan is not counted.
    Open,
    /// Each fault changes the run.
    Distinct(Tally),
    /// Removing one of the faults gives the same run.
    Redundant,
    /// The run has too many events or critical delays.
    TooLong,
}

impl Node {
    /// A child node for a decision about an arrival or outage at time `at`.
    fn after(&self, last: PlanDecision, at: Time, events: &[Event]) -> Self {
        let sent_anyway = events.iter().filter(|event| event.at == at).filter_map(Target::sent).collect();
        Self { last, sent_anyway, ..self.clone() }
    }

    /// The earliest time after the start of the last decided backoff.
    fn undecided_from(&self) -> Time {
        self.paused.map_or(Time::ZERO, |(_, at)| at + SimDuration::ms(1))
    }

    /// The earliest time at which the late message of `target` may arrive without changing an earlier decision.
    fn earliest_arrival(&self, target: Target, events: &[Event]) -> Time {
        let after_last_decision = match self.last {
            PlanDecision::Nothing => Time::ZERO,
            PlanDecision::Sent(sent) => sent_at(events, sent),
            // Simultaneous arrivals are decided in the order of their targets, so that each plan is visited once.
            PlanDecision::Landed(other, at) if other < target => at,
            PlanDecision::Landed(_, at) | PlanDecision::Outage(at) => at + SimDuration::ms(1),
        };
        after_last_decision.max(self.undecided_from())
    }

    /// Whether an outage has started and its end is undecided.
    fn is_down(&self) -> bool {
        self.plan.outages.iter().any(|outage| outage.until == UNDECIDED)
    }
}

pub(super) struct Walk<'a> {
    pub(super) participants: &'a Participants<'a>,
    bounds: &'a Bounds,
    simulator: Simulator,
    sweep: Sweep,
    /// The run of the last step.
    pub(super) events: Vec<Event>,
    /// A buffer for the same run with one fault removed.
    other: Vec<Event>,
    /// Polled for cancellation within a step, which can take thousands of runs.
    stopped: &'a (dyn Fn() -> bool + Sync),
}

impl Recorder for Vec<Event> {
    #[inline]
    fn record(&mut self, event: Event) {
        self.push(event);
    }
}

impl<'a> Walk<'a> {
    pub(super) fn new(
        participants: &'a Participants<'a>,
        bounds: &'a Bounds,
        stopped: &'a (dyn Fn() -> bool + Sync),
    ) -> Self {
        let events = Vec::new();
        let other = Vec::new();
        let simulator = Simulator::default();
        let sweep = Sweep::default();
        Self { participants, bounds, simulator, sweep, events, other, stopped }
    }

    /// Pops and simulates a node, then pushes its children with the first on top.
    pub(super) fn next(&mut self, stack: &mut Vec<Node>) -> Option<(Node, Step)> {
        let node = stack.pop()?;
        let first = stack.len();
        let step = self.step(&node, stack);
        stack[first..].reverse();
        Some((node, step))
    }

    /// Simulates a node and appends its children.
    pub(super) fn step(&mut self, node: &Node, children: &mut Vec<Node>) -> Step {
        self.events.clear();
        let seed = self.participants.scenario.seed;
        if self.simulator.run_under(self.participants, &node.plan, seed, &mut self.events).is_err() {
            return Step::TooLong;
        }

        // The next undecided backoff moves every later event, so the children decide only what happens before it.
        let decided = node.plan.pauses.len();
        let pause =
            if decided < self.bounds.pauses as usize { self.simulator.drawn().get(decided).copied() } else { None };
        let until = pause.map_or(self.events.len(), |pause| pause.event as usize);
        let step = if pause.is_some() || node.is_down() || !node.late.is_empty() {
            Step::Open
        } else if self.every_fault_matters(&node.plan) {
            Step::Distinct(Tally::of(&self.events))
        } else {
            Step::Redundant
        };

        if node.plan.len() < self.bounds.faults as usize {
            self.inject(node, until, children);
            self.start_outage(node, until, children);
        }
        let mut is_complete = self.land(node, until, children);
        self.end_outage(node, until, children);
        if let Some(pause) = pause {
            is_complete &= self.pause(node, pause, children);
        }
        if is_complete { step } else { Step::TooLong }
    }

    /// Whether removing any one fault changes the run.
    fn every_fault_matters(&mut self, plan: &FaultPlan) -> bool {
        let seed = self.participants.scenario.seed;
        let calls = plan.calls.len();
        let lookups = plan.lookups.len();
        (0..plan.len()).all(|n| {
            let mut less = plan.clone();
            if n < calls {
                less.calls.remove(n);
            } else if n < calls + lookups {
                less.lookups.remove(n - calls);
            } else {
                // A plan of this search has at most one outage.
                less.outages.clear();
            }
            self.other.clear();
            let ran = self.simulator.run_under(self.participants, &less, seed, &mut self.other);
            // If the run has too many events without the fault, it differs too.
            ran.is_err() || self.other != self.events
        })
    }

    /// Adds a child for each fault on each message sent after the last decision and before event `until`.
    fn inject(&self, node: &Node, until: usize, children: &mut Vec<Node>) {
        // If the last decision was a message's fault, skip every message up to and including that one.
        let mut passed = !matches!(node.last, PlanDecision::Sent(_));
        let from = node.paused.map_or(0, |(event, _)| event);
        for event in &self.events[from..until] {
            let Some(target) = Target::sent(event) else { continue };
            match node.last {
                PlanDecision::Sent(last) if last == target => {
                    passed = true;
                    continue;
                }
                PlanDecision::Landed(_, at) | PlanDecision::Outage(at)
                    if event.at < at || (event.at == at && node.sent_anyway.contains(&target)) =>
                {
                    continue;
                }
                _ => {}
            }
            let has_fault = match target {
                Target { of_lookup: false, number } => node.plan.call(number).is_some(),
                Target { of_lookup: true, number } => node.plan.lookup(number).is_some(),
            };
            if !passed || has_fault || target.number > self.bounds.calls {
                continue;
            }
            for &kind in &self.bounds.kinds {
                if kind.is_of_lookup() == target.of_lookup {
                    self.add_fault(node, target, kind, children);
                }
            }
        }
    }

    fn add_fault(&self, node: &Node, target: Target, kind: FaultKind, children: &mut Vec<Node>) {
        let child_with = |delay: SimDuration| {
            let mut child = node.clone();
            set(&mut child.plan, target, kind, delay);
            child.last = PlanDecision::Sent(target);
            child.sent_anyway.clear();
            child
        };
        if !kind.is_late() {
            children.push(child_with(SimDuration::ZERO));
            return;
        }
        match &self.bounds.delays {
            Delays::Listed(delays) => children.extend(delays.iter().copied().map(child_with)),
            Delays::Critical => {
                let mut child = child_with(UNDECIDED);
                child.late.push((target, kind));
                children.push(child);
            }
        }
    }

    /// The distinct times at which an outage is observable, from the last decision to event `until`: a message
    /// arrives, or the service resumes a held request.
    fn arrivals(&self, node: &Node, until: usize) -> Vec<Time> {
        let from = match node.last {
            PlanDecision::Nothing => Time::ZERO,
            PlanDecision::Sent(target) => sent_at(&self.events, target),
            PlanDecision::Landed(_, at) | PlanDecision::Outage(at) => at,
        };
        let from = from.max(node.undecided_from());
        let until = self.events.get(until).or(self.events.last()).map_or(Time::ZERO, |event| event.at);

        let mut target_of_message = Vec::new();
        let mut all = Vec::new();
        for event in &self.events {
            let (message, arrival) = match event.what {
                EventKind::Sent(message) => {
                    target_of_message.push(Target::of(&message));
                    (message.id, message.arrives_at())
                }
                EventKind::Held { request, until } => (request, until),
                _ => continue,
            };
            if let Some(at) = arrival
                && let Some(target) = target_of_message[message.index()]
                && target.number <= self.bounds.calls
                && (from..=until).contains(&at)
            {
                all.push(at);
            }
        }
        all.sort_unstable();
        all.dedup();
        all
    }

    /// Adds children that start an outage at each arrival.
    fn start_outage(&self, node: &Node, until: usize, children: &mut Vec<Node>) {
        if self.bounds.outages.is_empty() || !node.plan.outages.is_empty() {
            return;
        }
        for at in self.arrivals(node, until) {
            for sees in &self.bounds.outages {
                let mut child = node.after(PlanDecision::Outage(at), at, &self.events);
                child.plan.outages = vec![Outage { from: at.since(Time::ZERO), until: UNDECIDED, sees: *sees }];
                children.push(child);
            }
        }
    }

    /// Adds children that end the outage just after each arrival.
    fn end_outage(&self, node: &Node, until: usize, children: &mut Vec<Node>) {
        if !node.is_down() {
            return;
        }
        for at in self.arrivals(node, until) {
            let mut child = node.after(PlanDecision::Outage(at), at, &self.events);
            child.plan.outages[0].until = at.since(Time::ZERO) + SimDuration::ms(1);
            children.push(child);
        }
    }

    /// Adds a child for each significant length of a jittered backoff. Returns whether all were found.
    fn pause(&mut self, node: &Node, pause: DrawnPause, children: &mut Vec<Node>) -> bool {
        let participants = self.participants;
        let stopped = self.stopped;
        let event = pause.event as usize;
        let begins = self.events[event].at;
        let lasting = |at: Time| {
            let mut plan = node.plan.clone();
            let number = u32::try_from(plan.pauses.len() + 1).unwrap_or(u32::MAX);
            plan.pauses.push(Pause { pause: Call::new(number), lasts: at - begins });
            plan
        };
        let run = |at: Time, events: &mut Vec<Event>| {
            if !stopped() {
                self.simulator.run_under(participants, &lasting(at), participants.scenario.seed, events).ok();
            }
            add_end_of_pause(events, at);
        };
        let range = (begins + pause.shortest, begins + pause.longest);
        let (stretches, is_complete) = self.sweep.stretches(participants, &node.plan, range, run);
        for at in stretches.iter().flat_map(TimeRange::ends) {
            let plan = lasting(at);
            let last = PlanDecision::Nothing;
            let paused = Some((event, begins));
            children.push(Node { plan, late: node.late.clone(), last, sent_anyway: Vec::new(), paused });
        }
        is_complete
    }

    /// Adds a child for each arrival time of a late message at which the order of events changes, from the last
    /// decision to event `until`. Returns whether all were found.
    fn land(&mut self, node: &Node, until: usize, children: &mut Vec<Node>) -> bool {
        let participants = self.participants;
        let stopped = self.stopped;
        let events = &self.events;
        let scenario = participants.scenario;
        let latency = scenario.network.latency;
        let Some(last_report) = events.iter().rfind(|event| matches!(event.what, EventKind::Reported(_))) else {
            return true;
        };
        let end = events.get(until).map_or(last_report.at + scenario.horizon, |event| event.at);

        let mut is_complete = true;
        for (n, &(target, kind)) in node.late.iter().enumerate() {
            let Some(base) = base_of(events, target, kind, latency) else { continue };
            // A copy may arrive with its original. Any other message is late only if it exceeds the latency.
            let late_from = if kind == FaultKind::Copied { base } else { base + latency + SimDuration::ms(1) };
            let from = late_from.max(node.earliest_arrival(target, events));
            // A message can usually arrive up to `horizon` after the last report. A person's wait postpones that
            // report, so no wait would be long enough. With a person, `horizon` therefore limits the delay itself.
            let horizon = if participants.has_person() { end.min(base + scenario.horizon) } else { end };

            let mut plan = node.plan.clone();
            let run = |at: Time, events: &mut Vec<Event>| {
                set(&mut plan, target, kind, at - base);
                // If the run exceeds the event limit, its prefix is compared.
                if !stopped() {
                    self.simulator.run_under(participants, &plan, scenario.seed, events).ok();
                }
            };
            let (stretches, all) = self.sweep.stretches(participants, &node.plan, (from, horizon), run);
            is_complete &= all;

            for at in stretches.iter().flat_map(TimeRange::ends) {
                let mut child = node.after(PlanDecision::Landed(target, at), at, events);
                set(&mut child.plan, target, kind, at - base);
                child.late.remove(n);
                children.push(child);
            }
        }
        is_complete
    }
}

/// The time from which a late message's delay is measured; `None` if it is never sent.
fn base_of(events: &[Event], target: Target, kind: FaultKind, latency: SimDuration) -> Option<Time> {
    let (sent, id) = sent(events, target)?;
    match kind {
        // A copy's delay counts from the arrival of its original.
        FaultKind::Copied => Some(sent + latency),
        FaultKind::ResponseLate | FaultKind::FindingLate => {
            let answers =
                |event: &&Event| matches!(event.what, EventKind::Sent(message) if message.answers() == Some(id));
            events.iter().find(answers).map(|event| event.at)
        }
        _ => Some(sent),
    }
}

fn sent(events: &[Event], target: Target) -> Option<(Time, MessageId)> {
    let event = events.iter().find(|event| Target::sent(event) == Some(target))?;
    Some((event.at, event.what.message()?))
}

fn sent_at(events: &[Event], target: Target) -> Time {
    sent(events, target).map_or(Time::ZERO, |(at, _)| at)
}

/// Replaces the target's fault. `delay` applies to a late message or a copy.
pub(super) fn set(plan: &mut FaultPlan, target: Target, kind: FaultKind, delay: SimDuration) {
    put(plan, target, kind, MessageDelivery::Delayed(delay), delay);
}

/// Like [`set`], with any delivery for a late message.
pub(super) fn put(plan: &mut FaultPlan, target: Target, kind: FaultKind, late: MessageDelivery, apart: SimDuration) {
    let n = Call::new(target.number);
    if target.of_lookup {
        *plan.lookup_mut(n) = kind.of_lookup(n, late);
    } else {
        *plan.call_mut(n) = kind.of_call(n, late, apart);
    }
}

/// Visits every distinct plan until `visit` breaks. Returns the number of plans skipped for too many events.
pub(super) fn every_plan_while(
    participants: &Participants<'_>,
    bounds: &Bounds,
    mut visit: impl FnMut(&FaultPlan, &Tally, &[Event]) -> ControlFlow<()>,
) -> u64 {
    let mut walk = Walk::new(participants, bounds, &|| false);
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
            Step::Open | Step::Redundant => {}
        }
    }
    too_long
}
