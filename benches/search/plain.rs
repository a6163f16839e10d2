//! A straightforward baseline simulator for the 16 runs: a heap of boxed events, string keys and a map as the
//! store.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap};

use retryscope::model::fault::{MessageDelivery, RequestDelivery};
use retryscope::model::strategy::{KeySource, OnExhausted, Reaction, Verify};
use retryscope::model::{Scenario, key};
use retryscope::sim::simulate;
use retryscope::trace::Report;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum EventKind {
    Request { call: u32, key: Option<String> },
    Answer { call: u32 },
    Lookup { number: u32 },
    Finding { number: u32, found: bool },
    Timeout { call: u32 },
    Pause { attempt: u32 },
}

#[derive(Clone, Debug)]
struct Charge {
    _id: String,
    _customer: String,
    _key: Option<String>,
}

/// Returns the number of charges and the report.
pub(super) fn run(scenario: &Scenario) -> (usize, String) {
    let mut world = World {
        scenario,
        due: BinaryHeap::new(),
        sent: 0,
        ledger: Vec::new(),
        stored: HashMap::new(),
        attempt: 0,
        waits_for: None,
        looks: 0,
        report: None,
    };
    world.attempt(0);
    while let Some(Reverse((at, _, _, what))) = world.due.pop() {
        world.handle(at, *what);
    }
    (world.ledger.len(), world.report.unwrap_or_default())
}

type Due = (u64, bool, u64, Box<EventKind>);

struct World<'a> {
    scenario: &'a Scenario,
    /// Ordered by time, then messages before timers, then scheduling order.
    due: BinaryHeap<Reverse<Due>>,
    sent: u64,
    ledger: Vec<Charge>,
    stored: HashMap<String, usize>,
    attempt: u32,
    waits_for: Option<u32>,
    looks: u32,
    report: Option<String>,
}

impl World<'_> {
    fn push(&mut self, at: u64, timer: bool, what: EventKind) {
        self.sent += 1;
        self.due.push(Reverse((at, timer, self.sent, Box::new(what))));
    }

    fn attempt(&mut self, now: u64) {
        self.attempt += 1;
        let call = self.attempt;
        let strategy = &self.scenario.strategy;
        let task = &self.scenario.task;
        let key = match strategy.key {
            KeySource::PerAttempt => Some(format!("{}-retry{call}", task.id)),
            KeySource::PerIntent => Some(key::intent_key(&task.id, &task.tool, &task.args.to_value())),
            _ => None,
        };
        let latency = self.scenario.network.latency.as_ms();
        self.waits_for = Some(call);
        self.push(now + strategy.timeout.as_ms(), true, EventKind::Timeout { call });
        let request = EventKind::Request { call, key };
        match self.scenario.fault.of_call(call).0 {
            RequestDelivery::Once(MessageDelivery::Delayed(delay)) => self.push(now + delay.as_ms(), false, request),
            RequestDelivery::Copied { copies, apart } => {
                for n in 0..u64::from(copies.get()) {
                    self.push(now + latency + n * apart.as_ms(), false, request.clone());
                }
            }
            _ => self.push(now + latency, false, request),
        }
    }

    fn handle(&mut self, at: u64, what: EventKind) {
        let latency = self.scenario.network.latency.as_ms();
        let strategy = &self.scenario.strategy;
        match what {
            EventKind::Request { call, key } => {
                let known = key.as_ref().and_then(|key| self.stored.get(key)).is_some();
                if !known {
                    let id = format!("ch_{}", self.ledger.len() + 1);
                    if let Some(key) = &key {
                        self.stored.insert(key.clone(), self.ledger.len());
                    }
                    let customer = self.scenario.task.args.customer().map_or_default(|customer| customer.to_string());
                    self.ledger.push(Charge { _id: id, _customer: customer, _key: key });
                }
                if self.scenario.fault.of_call(call).1 == MessageDelivery::Delivered {
                    self.push(at + latency, false, EventKind::Answer { call });
                }
            }
            EventKind::Answer { call } if self.waits_for == Some(call) => self.end("completed"),
            EventKind::Timeout { call } if self.waits_for == Some(call) => {
                self.waits_for = None;
                match strategy.on_timeout {
                    Reaction::Retry => {
                        let attempt = self.attempt;
                        self.push(at + strategy.backoff.first.as_ms(), true, EventKind::Pause { attempt });
                    }
                    _ => self.end("failed"),
                }
            }
            EventKind::Pause { .. } if strategy.verify == Verify::LookAlike => {
                self.looks += 1;
                self.push(at + latency, false, EventKind::Lookup { number: self.looks });
            }
            EventKind::Lookup { number } => {
                let found = !self.ledger.is_empty();
                self.push(at + latency, false, EventKind::Finding { number, found });
            }
            EventKind::Finding { found: true, .. } => self.end("completed"),
            EventKind::Pause { .. } | EventKind::Finding { .. } => self.retry_or_fail(at),
            EventKind::Answer { .. } | EventKind::Timeout { .. } => {}
        }
    }

    fn retry_or_fail(&mut self, at: u64) {
        let strategy = &self.scenario.strategy;
        if self.attempt < strategy.max_attempts.get() {
            self.attempt(at);
        } else {
            self.end(if strategy.on_exhausted == OnExhausted::Escalate { "unknown: escalate" } else { "failed" });
        }
    }

    fn end(&mut self, report: &str) {
        self.waits_for = None;
        self.report = Some(report.to_owned());
    }
}

/// Checks that both simulators agree on all 16 runs.
pub(super) fn agrees() {
    for scenario in Scenario::presets() {
        let tally = simulate(&scenario).expect("few events").tally();
        let report = tally.report().map_or_default(|(_, report)| Report::to_string(&report));
        assert_eq!(run(&scenario), (tally.charges as usize, report), "{:?}", scenario.fault.name);
    }
}
