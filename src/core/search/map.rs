//! Maps: what a scenario comes to over any two of its numbers, and over the space of policies.
//!
//! A map is worked out in pieces ([`Map::advance`]), so that a screen can show how far it is, stop,
//! and never block a key.

use super::explore::Counts;
use crate::model::contract::Retention;
use crate::model::fault::{Call, CallFault, Copies, MessageDelivery, RequestDelivery};
use crate::model::number::WholeNumber;
use crate::model::strategy::{Attempts, Backoff, KeyPolicy, Verify};
use crate::model::{Participants, Scenario, Span, Text};
use crate::sim::Simulator;
use crate::trace::Kind;

/// A number of a scenario that can be turned.
#[derive(Clone, Copy, Debug)]
pub struct Parameter {
    /// A short name, for where the title has no room.
    pub name: &'static str,
    pub title: &'static str,
    /// What it can be, both ends included; spans are in milliseconds.
    pub range: (u64, u64),
    /// Whether it is a span in milliseconds, and not a count.
    pub is_span: bool,
    get: fn(&Scenario) -> Option<u64>,
    set: fn(&mut Scenario, u64),
}

impl PartialEq for Parameter {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for Parameter {}

const LONGEST: u64 = Span::MAX.as_ms();
const TWO: Copies = Copies::new(2);

/// A span that stands in the scenario as it is.
macro_rules! span {
    ($name:literal, $title:literal, $($field:ident).+) => {
        Parameter::span($name, $title, |s| Some(s.$($field).+.as_ms()), |s, ms| s.$($field).+ = Span::ms(ms))
    };
}

/// All parameters: the client's, the network's, the service's, the run's.
pub const PARAMETERS: [Parameter; 14] = [
    Parameter { range: (1, LONGEST), ..span!("timeout", "client timeout", strategy.timeout) },
    Parameter::span(
        "lateness",
        "commit lateness",
        |s| match s.fault.of_call(1).0 {
            RequestDelivery::Once(message) => arrives_after(message, s),
            _ => None,
        },
        |s, ms| first_call(s).request = RequestDelivery::Once(MessageDelivery::Delayed(Span::ms(ms))),
    ),
    Parameter::span(
        "answer-lateness",
        "answer lateness",
        |s| arrives_after(s.fault.of_call(1).1, s),
        |s, ms| first_call(s).response = MessageDelivery::Delayed(Span::ms(ms)),
    ),
    Parameter::span(
        "copy-apart",
        "copy behind by",
        |s| match s.fault.of_call(1).0 {
            RequestDelivery::Copied { copies: TWO, apart } => Some(apart.as_ms()),
            _ => None,
        },
        |s, ms| first_call(s).request = RequestDelivery::Copied { copies: TWO, apart: Span::ms(ms) },
    ),
    span!("latency", "latency", network.latency),
    Parameter::count(
        "attempts",
        "attempts",
        (1, 1_000),
        |s| Some(s.strategy.max_attempts.get().into()),
        |s, n| s.strategy.max_attempts = Attempts::try_from(n).unwrap_or(s.strategy.max_attempts),
    ),
    Parameter::span(
        "backoff",
        "backoff",
        // One that is longer than its cap is as long as that.
        |s| Some(s.strategy.backoff.first.min(s.strategy.backoff.cap).as_ms()),
        |s, ms| {
            let cap = s.strategy.backoff.cap.max(Span::ms(ms));
            s.strategy.backoff = Backoff { first: Span::ms(ms), cap, ..s.strategy.backoff };
        },
    ),
    span!("verify-after", "wait before the verify", strategy.verify_after),
    Parameter::count(
        "resends",
        "transport retries",
        (0, 100),
        |s| s.strategy.transport.as_ref().map(|transport| transport.retries.get().into()),
        |s, n| {
            if let (Some(transport), Ok(n)) = (&mut s.strategy.transport, WholeNumber::try_from(n)) {
                transport.retries = n;
            }
        },
    ),
    Parameter::span(
        "retention",
        "keys kept for",
        |s| s.contract.retention.limit().map(Span::as_ms),
        |s, ms| s.contract.retention = Retention::For(Span::ms(ms)),
    ),
    span!("processing", "processing time", contract.processing),
    span!("read-lag", "read lag", contract.reads.lag),
    span!("horizon", "horizon", horizon),
    Parameter::count(
        "seed",
        "seed",
        (0, u32::MAX as u64),
        |s| Some(s.seed.into()),
        |s, n| s.seed = u32::try_from(n).unwrap_or(s.seed),
    ),
];

impl Parameter {
    const fn span(
        name: &'static str,
        title: &'static str,
        get: fn(&Scenario) -> Option<u64>,
        set: fn(&mut Scenario, u64),
    ) -> Self {
        Self { name, title, range: (0, LONGEST), is_span: true, get, set }
    }

    const fn count(
        name: &'static str,
        title: &'static str,
        range: (u64, u64),
        get: fn(&Scenario) -> Option<u64>,
        set: fn(&mut Scenario, u64),
    ) -> Self {
        Self { name, title, range, is_span: false, get, set }
    }

    pub fn named(name: &str) -> Option<Self> {
        PARAMETERS.into_iter().find(|parameter| parameter.name == name)
    }

    /// What it stands at; spans in milliseconds. None where no number of it gives this scenario: another fault strikes the
    /// first call, which turning it would take away, or there is nothing that it is a number of.
    pub fn get(&self, scenario: &Scenario) -> Option<u64> {
        (self.get)(scenario)
    }

    /// Turns it, as far as its range allows.
    pub fn set(&self, scenario: &mut Scenario, to: u64) {
        (self.set)(scenario, to.clamp(self.range.0, self.range.1));
    }

    pub fn human(&self, value: u64) -> String {
        if self.is_span { Span::ms(value).human() } else { value.to_string() }
    }
}

/// How long after it was sent a message arrives; none where that is no fixed time.
const fn arrives_after(message: MessageDelivery, scenario: &Scenario) -> Option<u64> {
    match message {
        MessageDelivery::Delivered => Some(scenario.network.latency.as_ms()),
        MessageDelivery::Delayed(delay) => Some(delay.as_ms()),
        _ => None,
    }
}

fn first_call(scenario: &mut Scenario) -> &mut CallFault {
    scenario.fault.plan.call_mut(Call::new(1))
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Axis {
    pub parameter: Parameter,
    /// To which values, in the order in which they stand.
    pub values: Vec<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cell {
    /// The worst outcome of any agent.
    pub kind: Kind,
    pub charges: u32,
}

/// A map, as far as it is worked out: a row for each value of `y`, in it a cell for each value of `x`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Map {
    pub base: Scenario,
    pub x: Axis,
    pub y: Axis,
    /// Row by row; none where a run has too many events.
    pub cells: Vec<Option<Cell>>,
    /// How many of them came to what.
    pub counts: Counts,
}

impl Map {
    pub fn new(base: Scenario, x: Axis, y: Axis) -> Self {
        Self { base, x, y, cells: Vec::new(), counts: Counts::default() }
    }

    /// Works out so many more cells. Whether there are more.
    pub fn advance(&mut self, cells: usize) -> bool {
        let columns = self.x.values.len();
        let first = self.cells.len();
        let end = (first + cells).min(columns * self.y.values.len());
        let mut simulator = Simulator::default();
        let mut scenario = self.base.clone();
        for n in first..end {
            if n == first || n.is_multiple_of(columns) {
                // Anew for each row: the largest of some numbers holds others up.
                scenario.clone_from(&self.base);
                self.y.parameter.set(&mut scenario, self.y.values[n / columns]);
            }
            self.x.parameter.set(&mut scenario, self.x.values[n % columns]);
            let prepared = Participants::new(&scenario);
            let counted = simulator.count_under(&prepared, &scenario.fault.plan, scenario.seed);
            let cell = counted.ok().map(|tally| Cell { kind: tally.worst(&prepared), charges: tally.charges });
            if let Some(cell) = cell {
                self.counts.add(cell.kind);
            }
            self.cells.push(cell);
        }
        !self.is_done()
    }

    pub fn finish(mut self) -> Self {
        self.advance(usize::MAX / 2);
        self
    }

    pub const fn is_done(&self) -> bool {
        self.progress().0 == self.progress().1
    }

    /// How many cells are worked out, and of how many.
    pub const fn progress(&self) -> (usize, usize) {
        (self.cells.len(), self.x.values.len() * self.y.values.len())
    }

    /// A cell; none where it is not worked out, or its run has too many events.
    pub fn cell(&self, column: usize, row: usize) -> Option<Cell> {
        if column >= self.x.values.len() {
            return None;
        }
        self.cells.get(row * self.x.values.len() + column).copied().flatten()
    }

    /// The run that a cell stands for, named by its two numbers.
    pub fn scenario(&self, column: usize, row: usize) -> Scenario {
        let mut scenario = Scenario { expect: None, about: None, ..self.base.clone() };
        self.y.parameter.set(&mut scenario, self.y.values[row]);
        self.x.parameter.set(&mut scenario, self.x.values[column]);
        let at = |axis: &Axis, n: usize| format!("{} {}", axis.parameter.title, axis.parameter.human(axis.values[n]));
        scenario.name = Text::new(&format!("{}, {}", at(&self.x, column), at(&self.y, row)));
        scenario
    }
}

pub const KEYS: [KeyPolicy; 5] =
    [KeyPolicy::None, KeyPolicy::PerAttempt, KeyPolicy::AfterFirst, KeyPolicy::PerRun, KeyPolicy::PerIntent];

pub const VERIFIES: [Verify; 4] = [Verify::None, Verify::LookAlike, Verify::LookAlikeSince, Verify::ByKey];
