//! The search tab: bounded exhaustive search of the current run's policy.

use std::ops::RangeInclusive;

use super::work::{AnyTask, Task};
use crate::model::Scenario;
use crate::search::explore::{Exploration, Findings, is_affordable};
use crate::search::{Bounds, Forbid};
use crate::trace::OutcomeKind;
use crate::tui::choice::{StepDirection, wrapping_step};
use crate::tui::keys::Action;

/// Search chunks between progress updates.
const CHUNKS: usize = 4;

/// The most calls selectable on screen. The command line allows more.
const CALLS_MAX: u32 = 9;
/// The most faults selectable on screen.
const FAULTS_MAX: u32 = 5;

/// The selectable sets of forbidden outcomes, with their labels.
pub const FORBIDDEN: [(&str, &[Forbid]); 5] = [
    ("a duplicate, or a false success", &Forbid::USUAL),
    ("a duplicate", &[Forbid::Duplicate]),
    ("a missing charge", &[Forbid::Missing]),
    (
        "a false report",
        &[
            Forbid::Kind(OutcomeKind::FalseFailure),
            Forbid::Kind(OutcomeKind::FalseSuccess),
            Forbid::Kind(OutcomeKind::QuietDuplicate),
        ],
    ),
    (
        "anything but right",
        &[
            Forbid::Kind(OutcomeKind::HonestUnknown),
            Forbid::Kind(OutcomeKind::HonestFailure),
            Forbid::Kind(OutcomeKind::FalseFailure),
            Forbid::Kind(OutcomeKind::LoudDuplicate),
            Forbid::Kind(OutcomeKind::FalseSuccess),
            Forbid::Kind(OutcomeKind::QuietDuplicate),
        ],
    ),
];

#[derive(Debug, Default)]
pub struct Search {
    pub bounds: Bounds,
    /// An index into [`FORBIDDEN`].
    pub forbidden: usize,
    /// The findings; `None` if the search was refused as too large.
    pub task: Task<Option<Findings>>,
    /// The inputs of the cached search.
    about: Option<(Scenario, Bounds, usize)>,
}

impl Search {
    /// The label and the forbidden outcomes.
    pub const fn forbids(&self) -> (&'static str, &'static [Forbid]) {
        FORBIDDEN[self.forbidden]
    }

    /// Starts a search, unless its result is cached.
    pub fn open(&mut self, scenario: &Scenario) {
        let about = Some((scenario.clone(), self.bounds.clone(), self.forbidden));
        if self.about != about || self.task.is_due() {
            self.about = about;
            let scenario = scenario.clone();
            let bounds = self.bounds.clone();
            let (_, forbid) = self.forbids();
            self.task.start(None, move |publisher| {
                if !is_affordable(&scenario, &bounds) {
                    publisher.publish(None, (1, 1));
                    return;
                }
                let mut search = Exploration::new(&scenario, bounds, forbid.to_vec());
                let publish =
                    |search: &Exploration<'_>| publisher.publish(Some(search.findings().clone()), search.progress());
                while search.advance(CHUNKS, || publisher.is_stopped()) && publish(&search) {}
                publish(&search);
            });
        }
    }

    /// Handles the tab's own actions. Returns whether this was one.
    pub fn act(&mut self, action: Action) -> bool {
        match action {
            Action::Play if self.task.stop() => {}
            Action::Play => self.task.renew(),
            Action::Calls(way) => self.bounds.calls = step_within(self.bounds.calls, 1..=CALLS_MAX, way),
            Action::Faults(way) => self.bounds.faults = step_within(self.bounds.faults, 0..=FAULTS_MAX, way),
            Action::Fault(way) => self.forbidden = wrapping_step(self.forbidden, FORBIDDEN.len(), way),
            _ => return false,
        }
        true
    }

    /// The smallest counterexample, once the search is complete.
    pub fn counterexample(&self) -> Option<Scenario> {
        if !self.task.is_whole() {
            return None;
        }
        let found = self.task.latest.as_ref()?.as_ref()?;
        Some(found.smallest.as_ref()?.scenario(&self.about.as_ref()?.0))
    }
}

fn step_within(n: u32, range: RangeInclusive<u32>, way: StepDirection) -> u32 {
    let next = if way == StepDirection::Forward { n + 1 } else { n.saturating_sub(1) };
    next.clamp(*range.start(), *range.end())
}
