//! Names and entry points from earlier releases, re-exported at their original paths.
#![allow(deprecated, reason = "these items refer to each other")]

pub(super) mod cause;
pub(super) mod predicate;
mod renamed;

use std::ops::Deref;
use std::sync::LazyLock;

use super::world::Gap;
use super::{Event, OutcomeKind, Report, Snapshot, Tally, Trace, Verdict};
use crate::model::{Scenario, Time};

// `use Alias::Variant` does not work through a type alias, so the enums are re-exported under their old names. The
// drawback is that rustc gives no deprecation warning for a re-export.
pub use super::cause::LinkKind as Kind;
pub use super::event::{Delivery as Fate, EventKind as What, Response as Answer};
pub use super::story::Actor as Who;
pub use super::timeline::ActionSubject as Done;
pub use super::world::Activity as Doing;
pub use parting::{Parting, first_parting, parting};

/// The earlier name of [`divergence`](mod@super::divergence).
#[deprecated(note = "use `trace::divergence`")]
pub mod parting {
    use crate::trace::{Divergence, Trace, divergence, first_divergence};

    /// The earlier name of [`Divergence`].
    #[deprecated(note = "renamed to `Divergence`")]
    pub type Parting = Divergence;

    /// The earlier name of [`divergence()`].
    #[deprecated(note = "renamed to `divergence`")]
    pub fn parting(one: &Trace, other: &Trace) -> Option<Divergence> {
        divergence(one, other)
    }

    /// The earlier name of [`first_divergence`].
    #[deprecated(note = "renamed to `first_divergence`")]
    pub fn first_parting<'a>(traces: impl IntoIterator<Item = &'a Trace>) -> Option<(usize, Divergence)> {
        first_divergence(traces)
    }
}

/// The earlier name of [`IdlePeriods`](super::idle::IdlePeriods).
#[deprecated(note = "renamed to `IdlePeriods`")]
pub type Idle = super::idle::IdlePeriods;

/// The earlier name of [`AgentResult`](super::judgement::AgentResult).
#[deprecated(note = "renamed to `AgentResult`")]
pub type OfAgent<'a> = super::judgement::AgentResult<'a>;

/// The earlier name of [`TaskResult`](super::judgement::TaskResult).
#[deprecated(note = "renamed to `TaskResult`")]
pub type OfTask<'a> = super::judgement::TaskResult<'a>;

/// The earlier name of [`Action`](super::timeline::Action).
#[deprecated(note = "renamed to `Action`")]
pub type Act = super::timeline::Action;

/// The earlier name of [`LedgerStatus`](super::timeline::LedgerStatus).
#[deprecated(note = "renamed to `LedgerStatus`")]
pub type Books = super::timeline::LedgerStatus;

/// The earlier name of [`InFlight`](super::world::InFlight).
#[deprecated(note = "renamed to `InFlight`")]
pub type OnWire = super::world::InFlight;

/// The result for the first agent and its task.
#[deprecated(note = "use `Trace::verdict` and `Trace::worst`")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The number of charges for the task.
    pub charges: u32,
    /// The time and status of the agent's report.
    pub report: Option<(Time, Report)>,
}

impl Outcome {
    /// The verdict for the task.
    pub const fn verdict(&self) -> Verdict {
        Verdict::of(self.charges)
    }

    /// The verdict combined with the report.
    pub fn kind(&self) -> OutcomeKind {
        OutcomeKind::of(self.verdict(), self.report.map(|(_, report)| report))
    }

    /// Whether this is a duplicate that was reported as completed.
    pub fn is_quiet(&self) -> bool {
        self.kind() == OutcomeKind::QuietDuplicate
    }
}

impl Tally {
    /// The result for the first agent and its task.
    #[deprecated(note = "use `verdict` and `report`")]
    pub fn outcome(&self) -> Outcome {
        Outcome { charges: u32::from(self.by_task[0]), report: self.report() }
    }
}

/// Keeps `Tally::of(&trace)` compiling now that [`Tally::of`] takes events. Prefer [`Trace::events`].
impl Deref for Trace {
    type Target = [Event];

    fn deref(&self) -> &[Event] {
        self.events()
    }
}

impl Trace {
    /// The events after `after`, up to and including `until`.
    #[deprecated(note = "use `during`")]
    pub fn between(&self, after: Option<Time>, until: Time) -> &[Event] {
        let events = self.during(Time::ZERO, until);
        let Some(after) = after else { return events };
        &events[events.partition_point(|event| event.at <= after)..]
    }
}

/// A trace without events. Any scenario will do.
static EMPTY: LazyLock<Trace> = LazyLock::new(|| Trace::new(Scenario::presets().next().expect("a preset").into()));

impl<'a> Snapshot<'a> {
    /// The state before the first event of any run.
    #[deprecated(note = "use `Snapshot::at`")]
    pub fn before() -> Self {
        Self::at(&EMPTY, Time::ZERO)
    }

    /// Advances by `event`, which must be the next event of `trace`.
    #[deprecated(note = "use `Snapshot::at`")]
    pub fn apply(&mut self, trace: &'a Trace, event: &Event) {
        *self = Self::after_events(trace, self.event_count + 1, event.at);
    }

    /// The worst disagreement between any agent's belief and the ledger.
    #[deprecated(note = "use `gap_of`")]
    pub fn gap(&self) -> Gap {
        self.attempts().map(|attempt| self.gap_of(attempt.agent)).max().unwrap_or(Gap::None)
    }
}

impl Gap {
    /// The periods in which an agent's belief disagrees with the ledger, as `(start, end, gap)`.
    #[deprecated(note = "use `Trace::ledger_statuses`")]
    pub fn stretches(trace: &Trace) -> Vec<(Time, Time, Self)> {
        let mut stretches = Vec::new();
        let mut start = Time::ZERO;
        let mut gap = Self::None;
        for &(at, status) in trace.ledger_statuses(trace.end()) {
            if status.gap != gap {
                stretches.push((start, at, gap));
                start = at;
                gap = status.gap;
            }
        }
        stretches.push((start, trace.end(), gap));
        stretches.retain(|(_, _, gap)| *gap != Self::None);
        stretches
    }
}
