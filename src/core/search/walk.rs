//! The walk over every fault plan within bounds: depth first, by one decision more.
//!
//! Decisions are taken in the order of simulated time: what strikes a message, when it is sent; when a late one lands, when
//! it lands. A decision changes nothing of the run before it, so every plan whose messages are all sent is come by exactly
//! once, as the run unfolds, and no plan is built for a call that is never made. While the landing of a late message is not
//! yet decided it is under way beyond the horizon, and the plan is not counted. An outage is two decisions: it begins as a
//! message arrives, and ends after one has; in between nothing could tell another edge from it.
//!
//! A pause that a strategy leaves to chance is no fault, but it is decided, too, as it begins: it lasts as long as either end
//! of any stretch over which the run keeps its shape. Until then nothing after it is looked at.

use crate::model::fault::{Call, FaultPlan, MessageDelivery, Outage, Pause};
use crate::model::{Participants, Span, Time};
use crate::sim::{DrawnPause, Simulator};
use crate::trace::{Event, Message, MessageId, Payload, Recorder, Tally, What};

use super::bounds::{Bounds, Delays, FaultKind};
use super::instants::{Stretch, Sweep, add_end_of_pause};

/// Later than any run: where the landing of a late message is not yet decided.
const BEYOND: Span = Span::ms(1 << 45);

/// A message that a fault can strike: a call, or a lookup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place {
    pub(super) of_lookup: bool,
    /// Counted from 1 in sending order.
    pub(super) number: u32,
}

impl Place {
    /// What a message of the client is, or a copy of it.
    const fn of(message: &Message) -> Option<Self> {
        match message.payload {
            Payload::Request { call: number, .. } => Some(Self { of_lookup: false, number }),
            Payload::Lookup { number, .. } => Some(Self { of_lookup: true, number }),
            _ => None,
        }
    }

    /// The message of the client that leaves in an event; a copy is the network's.
    pub(super) fn sent(event: &Event) -> Option<Self> {
        match &event.what {
            What::Sent(Message { payload: Payload::Request { copy_of: Some(_), .. }, .. }) => None,
            What::Sent(message) => Self::of(message),
            _ => None,
        }
    }
}

#[derive(Clone, Copy, Debug, Default)]
enum Last {
    #[default]
    Nothing,
    Sent(Place),
    /// When the late message of this place lands.
    Landed(Place, Time),
    /// When the service goes down, or is up again. Of what is at one instant, this is decided last.
    Outage(Time),
}

/// A plan under way, from which the walk goes on; at first an empty one.
#[derive(Clone, Debug, Default)]
pub(super) struct Node {
    pub(super) plan: FaultPlan,
    /// The late messages of which it is not decided yet when they land.
    late: Vec<(Place, FaultKind)>,
    last: Last,
    /// Messages that were sent at the instant of the last landing, whether or not that had landed.
    sent_anyway: Vec<Place>,
    /// With which event the last pause began that was decided, and when: what comes up to then is settled.
    paused: Option<(usize, Time)>,
}

/// What a plan under way comes to.
#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    /// When a late message lands, or an outage or a pause ends, is not yet decided: the plan does not count.
    Open,
    /// Each fault changes the run.
    Distinct(Tally),
    /// It comes to the same run without one of its faults.
    Idle,
    /// Its run has too many events, or too many instants at which its order changes.
    TooLong,
}

impl Node {
    /// What it goes on with once something has landed, or the service has gone down or come up.
    fn after(&self, last: Last, at: Time, events: &[Event]) -> Self {
        let sent_anyway = events.iter().filter(|event| event.at == at).filter_map(Place::sent).collect();
        Self { last, sent_anyway, ..self.clone() }
    }

    /// The first instant that is not settled, as far as pauses go.
    fn from(&self) -> Time {
        self.paused.map_or(Time::ZERO, |(_, at)| at + Span::ms(1))
    }

    /// Whether the service is down, and it is not decided yet when it is up again.
    fn is_down(&self) -> bool {
        self.plan.outages.iter().any(|outage| outage.until == BEYOND)
    }
}

pub(super) struct Walk<'a> {
    pub(super) prepared: &'a Participants<'a>,
    bounds: &'a Bounds,
    simulator: Simulator,
    sweep: Sweep,
    /// The run of the last step.
    pub(super) events: Vec<Event>,
    other: Vec<Event>,
    /// Whether nobody wants to know any more. To find when a late message lands may take thousands of runs.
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
        prepared: &'a Participants<'a>,
        bounds: &'a Bounds,
        stopped: &'a (dyn Fn() -> bool + Sync),
    ) -> Self {
        let events = Vec::new();
        let other = Vec::new();
        let simulator = Simulator::default();
        let sweep = Sweep::default();
        Self { prepared, bounds, simulator, sweep, events, other, stopped }
    }

    /// Takes the last node that is to be done, and puts those that go on from it in its place, the first of them last.
    pub(super) fn next(&mut self, to_do: &mut Vec<Node>) -> Option<(Node, Step)> {
        let node = to_do.pop()?;
        let first = to_do.len();
        let step = self.step(&node, to_do);
        to_do[first..].reverse();
        Some((node, step))
    }

    /// Runs a node's plan, and gives the nodes that go on from it.
    pub(super) fn step(&mut self, node: &Node, children: &mut Vec<Node>) -> Step {
        self.events.clear();
        let seed = self.prepared.scenario.seed;
        if self.simulator.run_under(self.prepared, &node.plan, seed, &mut self.events).is_err() {
            return Step::TooLong;
        }
        let decided = node.plan.pauses.len();
        let pause = self.simulator.drawn().get(decided).copied().filter(|_| decided < self.bounds.pauses as usize);
        let until = pause.map_or(self.events.len(), |pause| pause.event as usize);
        let step = if pause.is_some() || node.is_down() || !node.late.is_empty() {
            Step::Open
        } else if self.every_fault_strikes(&node.plan) {
            Step::Distinct(Tally::of(&self.events))
        } else {
            Step::Idle
        };
        if node.plan.len() < self.bounds.faults as usize {
            self.inject(node, until, children);
            self.go_down(node, until, children);
        }
        let mut is_whole = self.land(node, until, children);
        self.come_up(node, until, children);
        if let Some(pause) = pause {
            is_whole &= self.pause(node, pause, children);
        }
        if is_whole { step } else { Step::TooLong }
    }

    /// Whether the run is another one without any of the plan's faults.
    fn every_fault_strikes(&mut self, plan: &FaultPlan) -> bool {
        let seed = self.prepared.scenario.seed;
        let calls = plan.calls.len();
        let lookups = plan.lookups.len();
        (0..plan.len()).all(|n| {
            let mut less = plan.clone();
            if n < calls {
                less.calls.remove(n);
            } else if n < calls + lookups {
                less.lookups.remove(n - calls);
            } else {
                less.outages.clear();
            }
            self.other.clear();
            let ran = self.simulator.run_under(self.prepared, &less, seed, &mut self.other);
            ran.is_err() || self.other != self.events
        })
    }

    /// One more message that a fault strikes, sent after the last decision and before that event.
    fn inject(&self, node: &Node, until: usize, children: &mut Vec<Node>) {
        let mut passed = !matches!(node.last, Last::Sent(_));
        let from = node.paused.map_or(0, |(event, _)| event);
        for event in &self.events[from..until] {
            let Some(place) = Place::sent(event) else { continue };
            match node.last {
                Last::Sent(last) if last == place => {
                    passed = true;
                    continue;
                }
                Last::Landed(_, at) | Last::Outage(at)
                    if event.at < at || (event.at == at && node.sent_anyway.contains(&place)) =>
                {
                    continue;
                }
                _ => {}
            }
            let is_struck = match place {
                Place { of_lookup: false, number } => node.plan.call(number).is_some(),
                Place { of_lookup: true, number } => node.plan.lookup(number).is_some(),
            };
            if !passed || is_struck || place.number > self.bounds.calls {
                continue;
            }
            for &kind in &self.bounds.kinds {
                if kind.is_of_lookup() == place.of_lookup {
                    self.strikes(node, place, kind, children);
                }
            }
        }
    }

    fn strikes(&self, node: &Node, place: Place, kind: FaultKind, children: &mut Vec<Node>) {
        let mut add = |delay: Span, late: bool| {
            let mut child = node.clone();
            set(&mut child.plan, place, kind, delay);
            child.late.extend(late.then_some((place, kind)));
            child.last = Last::Sent(place);
            child.sent_anyway.clear();
            children.push(child);
        };
        match &self.bounds.delays {
            _ if !kind.is_late() => add(Span::ZERO, false),
            Delays::Listed(delays) => delays.iter().for_each(|delay| add(*delay, false)),
            Delays::Critical => add(BEYOND, true),
        }
    }

    /// When messages arrive at the service at or after the last decision, up to that event, or are looked at again that it made
    /// wait; each instant once. Only then it matters whether the service is down.
    fn arrivals(&self, node: &Node, until: usize) -> Vec<Time> {
        let from = match node.last {
            Last::Nothing => Time::ZERO,
            Last::Sent(place) => sent_at(&self.events, place),
            Last::Landed(_, at) | Last::Outage(at) => at,
        };
        let from = from.max(node.from());
        let until = self.events.get(until).or(self.events.last()).map_or(Time::ZERO, |event| event.at);
        let mut places = Vec::new();
        let arrives = |event: &Event| {
            let (message, at) = match event.what {
                What::Sent(message) => {
                    places.push(Place::of(&message));
                    (message.id, message.arrives_at()?)
                }
                What::Held { request, until } => (request, until?),
                _ => return None,
            };
            let counts = places[message.index()]?.number <= self.bounds.calls;
            Some(at).filter(|at| counts && (from..=until).contains(at))
        };
        let mut all: Vec<Time> = self.events.iter().filter_map(arrives).collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    /// The service goes down as a message arrives; when it is up again is not yet decided.
    fn go_down(&self, node: &Node, until: usize, children: &mut Vec<Node>) {
        if self.bounds.outages.is_empty() || !node.plan.outages.is_empty() {
            return;
        }
        for at in self.arrivals(node, until) {
            for sees in &self.bounds.outages {
                let mut child = node.after(Last::Outage(at), at, &self.events);
                child.plan.outages = vec![Outage { from: at.since(Time::ZERO), until: BEYOND, sees: *sees }];
                children.push(child);
            }
        }
    }

    /// The service is up again after a message has arrived: until the next does, it makes no difference when.
    fn come_up(&self, node: &Node, until: usize, children: &mut Vec<Node>) {
        if !node.is_down() {
            return;
        }
        for at in self.arrivals(node, until) {
            let mut child = node.after(Last::Outage(at), at, &self.events);
            child.plan.outages[0].until = at.since(Time::ZERO) + Span::ms(1);
            children.push(child);
        }
    }

    /// A pause that is left to chance lasts as long as makes a difference. Whether all such lengths were found.
    fn pause(&mut self, node: &Node, pause: DrawnPause, children: &mut Vec<Node>) -> bool {
        let prepared = self.prepared;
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
                self.simulator.run_under(prepared, &lasting(at), prepared.scenario.seed, events).ok();
            }
            add_end_of_pause(events, at);
        };
        let range = (begins + pause.shortest, begins + pause.longest);
        let (stretches, is_whole) = self.sweep.stretches(prepared, &node.plan, range, run);
        for at in stretches.iter().flat_map(Stretch::ends) {
            let plan = lasting(at);
            let last = Last::Nothing;
            let paused = Some((event, begins));
            children.push(Node { plan, late: node.late.clone(), last, sent_anyway: Vec::new(), paused });
        }
        is_whole
    }

    /// One of the late messages lands, at or after the last decision and up to that event. Whether all of its instants were
    /// found.
    fn land(&mut self, node: &Node, until: usize, children: &mut Vec<Node>) -> bool {
        let prepared = self.prepared;
        let stopped = self.stopped;
        let events = &self.events;
        let scenario = prepared.scenario;
        let reported = events.iter().rev().find(|event| matches!(event.what, What::Reported(_)));
        let Some(horizon) = reported.map(|event| event.at + scenario.horizon) else { return true };
        let horizon = events.get(until).map_or(horizon, |event| event.at);
        let mut is_whole = true;
        for (n, &(place, kind)) in node.late.iter().enumerate() {
            let Some(base) = base_of(events, place, kind, scenario.network.latency) else { continue };
            let on_time = if kind == FaultKind::Copied { base } else { base + scenario.network.latency + Span::ms(1) };
            let from = match node.last {
                Last::Nothing => on_time,
                Last::Sent(sent) => on_time.max(sent_at(events, sent)),
                Last::Landed(other, at) if other < place => on_time.max(at),
                Last::Landed(_, at) | Last::Outage(at) => on_time.max(at + Span::ms(1)),
            };
            let from = from.max(node.from());
            let mut plan = node.plan.clone();
            let run = |at: Time, events: &mut Vec<Event>| {
                set(&mut plan, place, kind, at - base);
                // Where it has too many events, the first of them are compared.
                if !stopped() {
                    self.simulator.run_under(prepared, &plan, scenario.seed, events).ok();
                }
            };
            let (stretches, all) = self.sweep.stretches(prepared, &node.plan, (from, horizon), run);
            is_whole &= all;
            for at in stretches.iter().flat_map(Stretch::ends) {
                let mut child = node.after(Last::Landed(place, at), at, events);
                set(&mut child.plan, place, kind, at - base);
                child.late.remove(n);
                children.push(child);
            }
        }
        is_whole
    }
}

/// What has to be added to a delay to get the landing of a late message; none where it is never sent.
fn base_of(events: &[Event], place: Place, kind: FaultKind, latency: Span) -> Option<Time> {
    let (sent, id) = sent(events, place)?;
    match kind {
        FaultKind::Copied => Some(sent + latency),
        FaultKind::ResponseLate | FaultKind::FindingLate => {
            let answers = |event: &&Event| matches!(event.what, What::Sent(message) if message.answers() == Some(id));
            events.iter().find(answers).map(|event| event.at)
        }
        _ => Some(sent),
    }
}

fn sent(events: &[Event], place: Place) -> Option<(Time, MessageId)> {
    let event = events.iter().find(|event| Place::sent(event) == Some(place))?;
    Some((event.at, event.what.message()?))
}

fn sent_at(events: &[Event], place: Place) -> Time {
    sent(events, place).map_or(Time::ZERO, |(at, _)| at)
}

/// Puts a kind into a plan, in place of what struck that message; what is late takes so long, and a copy is so far behind.
pub(super) fn set(plan: &mut FaultPlan, place: Place, kind: FaultKind, delay: Span) {
    put(plan, place, kind, MessageDelivery::Delayed(delay), delay);
}

/// The same, with what becomes of a late message.
pub(super) fn put(plan: &mut FaultPlan, place: Place, kind: FaultKind, late: MessageDelivery, apart: Span) {
    let n = Call::new(place.number);
    if place.of_lookup {
        *plan.lookup_mut(n) = kind.of_lookup(n, late);
    } else {
        *plan.call_mut(n) = kind.of_call(n, late, apart);
    }
}
