//! The Search tab. It runs the current strategy under every combination of faults within the `bounds`, and looks for a
//! *forbidden* outcome, such as a duplicate.

use std::ops::RangeInclusive;
use std::sync::{Arc, OnceLock};

use retryscope_core::internal::assumption::Assumptions;
use retryscope_core::internal::spec::{HasSpec as _, RunSpec};
use retryscope_core::model::Scenario;
use retryscope_core::search::explore::{Exploration, Findings};
use retryscope_core::search::safety::{ExtraRuns, Failure};
use retryscope_core::search::{Bounds, Forbid};
use retryscope_core::trace::OutcomeKind;

use crate::keys::Direction;
use crate::keys::step::{StepDirection, clamped_step, wrapping_step};
use crate::runs::task::{AnyTask, Spawner, Task};

/// Search chunks between progress updates.
const CHUNKS: usize = 4;

/// The most calls selectable on screen. The command line allows more.
const CALLS_MAX: u32 = 9;
/// The most faults selectable on screen.
const FAULTS_MAX: u32 = 5;

/// The selectable sets of forbidden outcomes, with their labels.
pub const FORBIDDEN: [(&str, &[Forbid]); 5] = [
    ("a duplicate or a false \"completed\"", &Forbid::USUAL),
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
        "anything but exactly once",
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

/// A row of the tab's form.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Setting {
    #[default]
    Faults,
    Calls,
    Forbidden,
}

impl Setting {
    pub(crate) const ALL: [Self; 3] = [Self::Faults, Self::Calls, Self::Forbidden];
}

/// The parts of a complete check that [`Findings`] has no room for.
#[derive(Debug)]
pub(crate) struct Conclusion {
    /// The runs that are checked besides the fault combinations, such as one in which every attempt fails.
    pub(crate) extra_runs: ExtraRuns,
    pub(crate) failure: Option<Failure>,
    pub(crate) assumptions: Assumptions,
    /// The circumstances that could not be simulated, as clauses.
    pub(crate) left_out: Vec<String>,
}

#[derive(Debug, Default)]
pub struct Search {
    pub bounds: Bounds,
    /// An index into [`FORBIDDEN`].
    pub forbidden: usize,
    /// The findings; `None` if the search was refused as too large.
    pub task: Task<Option<Findings>>,
    pub(crate) selected: Setting,
    /// Set by the worker before it publishes the complete findings.
    conclusion: Arc<OnceLock<Conclusion>>,
    /// The inputs of the cached search.
    about: Option<(RunSpec, Bounds, usize)>,
}

impl Search {
    /// The label and the forbidden outcomes.
    pub const fn forbids(&self) -> (&'static str, &'static [Forbid]) {
        FORBIDDEN[self.forbidden]
    }

    /// Starts a search, unless its result is cached.
    pub(crate) fn open_spec(&mut self, spec: &RunSpec, spawner: &Spawner) {
        let about = Some((spec.clone(), self.bounds.clone(), self.forbidden));
        if self.about != about || self.task.is_due() {
            self.about = about;
            let spec = spec.clone();
            let bounds = self.bounds.clone();
            let (_, forbid) = self.forbids();
            self.conclusion = Arc::default();
            let conclusion = Arc::clone(&self.conclusion);
            self.task.start_with(spawner, None, move |publisher| {
                if !spec.is_affordable(&bounds) {
                    publisher.publish(None, (1, 1));
                    return;
                }
                let mut search = spec.exploration(bounds, forbid.to_vec());
                let publish =
                    |search: &Exploration<'_>| publisher.publish(Some(search.findings().clone()), search.progress());
                while search.advance(CHUNKS, || publisher.is_stopped()) && publish(&search) {}
                if search.is_done() {
                    conclusion.get_or_init(|| Conclusion {
                        extra_runs: search.extra_runs().clone(),
                        failure: search.failure(),
                        assumptions: Assumptions::of(&search),
                        left_out: spec.setup().left_out,
                    });
                }
                publish(&search);
            });
        }
    }

    pub(crate) fn restart_or_stop(&mut self) {
        if !self.task.stop() {
            self.task.renew();
        }
    }

    /// Up and down select a setting. Left and right change it.
    pub(crate) fn step(&mut self, direction: Direction) {
        match direction {
            Direction::Left | Direction::Right => self.change(self.selected, direction.way()),
            Direction::Up | Direction::Down => {
                self.selected = Setting::ALL[clamped_step(self.selected as usize, Setting::ALL.len(), direction.way())];
            }
        }
    }

    pub(crate) fn change(&mut self, setting: Setting, way: StepDirection) {
        match setting {
            Setting::Faults => self.bounds.faults = step_within(self.bounds.faults, 0..=FAULTS_MAX, way),
            Setting::Calls => self.bounds.calls = step_within(self.bounds.calls, 1..=CALLS_MAX, way),
            Setting::Forbidden => self.forbidden = wrapping_step(self.forbidden, FORBIDDEN.len(), way),
        }
    }

    /// The smallest counterexample, once the search is complete.
    pub fn counterexample(&self) -> Option<Scenario> {
        Some(self.failing_run()?.to_scenario())
    }

    pub(crate) fn failing_run(&self) -> Option<&RunSpec> {
        Some(self.conclusion()?.failure.as_ref()?.spec())
    }

    /// `None` until the search is complete.
    pub(crate) fn conclusion(&self) -> Option<&Conclusion> {
        if self.task.is_whole() { self.conclusion.get() } else { None }
    }
}

fn step_within(n: u32, range: RangeInclusive<u32>, way: StepDirection) -> u32 {
    let next = if way == StepDirection::Forward { n + 1 } else { n.saturating_sub(1) };
    next.clamp(*range.start(), *range.end())
}
