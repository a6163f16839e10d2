//! The circumstances of a grid, which apply to every one of its runs.
//!
//! A grid has a column for each strategy and a row for each fault. It stores the circumstances separately, and adds
//! them to each run. For example, "the agent restarts" can get into a grid in two ways:
//!
//! - It is *listed*: the user's run has it as a circumstance, or the user picks it on the What if screen.
//! - It is *stated*: the user's strategy has a `crash` setting. For a fair comparison, the grid *shares* it, so that
//!   the other strategies crash too. A setting that rewords retries is shared in the same way.
//!
//! | Stated | Listed | The other strategies get |
//! |---|---|---|
//! | A crash | Nothing | The stated crash |
//! | A crash | Another crash | Only the listed crash, which overrides one of the same kind |
//! | A rewording | Nothing | The stated rewording |
//! | A rewording | A crash | Only the crash: see [`Circumstances::should_share`] |
//!
//! A `RunSpec` is the complete input of a run, and `Parts` is its editable form.

use retryscope_core::internal::circumstance::Circumstance;
use retryscope_core::internal::spec::{HasSpec as _, Parts, RunSpec, circumstances_stated_in};
use retryscope_core::internal::what_if::RunChange;
use retryscope_core::model::{Scenario, SimDuration};

use super::{Cell, Grid, Sets};

#[derive(Clone, Debug, Default)]
pub(super) struct Circumstances {
    listed: Vec<Circumstance>,
    /// The candidates for sharing. It is empty in a grid that does not share, even if the user's strategy states some.
    stated: Vec<Circumstance>,
    /// Whether the user has picked a change on the What if screen. That may be a fault, which `listed` does not show.
    has_what_if_change: bool,
    /// The timeout of the user's strategy, which the preset strategies take too. With `None`, they keep their own.
    pub(super) timeout: Option<SimDuration>,
}

impl Circumstances {
    /// Only the listed circumstances of `spec`.
    pub(super) fn of(spec: &RunSpec) -> Self {
        Self { listed: spec.circumstances().to_vec(), ..Self::default() }
    }

    /// The listed circumstances of `spec`, and its timeout.
    pub(super) fn with_timeout_of(spec: &RunSpec) -> Self {
        Self { timeout: Some(spec.base_scenario().strategy.timeout), ..Self::of(spec) }
    }

    /// The listed and the stated circumstances of `spec`, and its timeout.
    pub(super) fn shared_from(spec: &RunSpec) -> Self {
        Self { stated: circumstances_stated_in(spec.base_scenario()), ..Self::with_timeout_of(spec) }
    }

    /// The circumstances in force: the shared ones, and then the listed ones.
    pub(super) fn all(&self) -> impl Iterator<Item = &Circumstance> {
        self.shared().chain(&self.listed)
    }

    fn shared(&self) -> impl Iterator<Item = &Circumstance> {
        self.stated.iter().filter(|stated| self.should_share(stated))
    }

    /// Whether a stated circumstance should happen to the other strategies too.
    fn should_share(&self, stated: &Circumstance) -> bool {
        let is_overridden = self.listed.iter().any(|listed| listed.kind() == stated.kind());
        if is_overridden {
            return false;
        }

        // As a strategy's setting, a rewording changes only retries. As a circumstance, it also changes a later first
        // attempt, as after a restart. The user's strategy would then start over with the original words, and the
        // others with new words, which is a harder test.
        let has_another_first_attempt = self.stated.iter().chain(&self.listed).any(causes_another_first_attempt);
        let is_unfair = has_another_first_attempt && matches!(stated, Circumstance::Rewording(_));
        !is_unfair
    }

    /// Whether [`Self::add_to`] has nothing to do. `timeout` does not count, because the columns already have it.
    pub(super) fn is_empty(&self) -> bool {
        !self.has_what_if_change && self.all().next().is_none()
    }

    pub(super) fn has_rewording(&self) -> bool {
        self.all().any(|circumstance| matches!(circumstance, Circumstance::Rewording(_)))
    }

    /// Gives a run these circumstances. A strategy that has the shared crash or rewording does not get it twice.
    pub(super) fn add_to(&self, parts: &mut Parts) {
        let mut shared: Vec<Circumstance> = self.shared().cloned().collect();
        if !shared.is_empty() {
            for already_stated in circumstances_stated_in(&parts.base_scenario) {
                shared.retain(|circumstance| !is_same_event(&already_stated, circumstance));
            }
        }
        parts.circumstances = shared;
        parts.circumstances.extend_from_slice(&self.listed);

        if self.has_what_if_change {
            // A file's `expect` says how the original run ends, which may no longer be true.
            parts.base_scenario.expect = None;
        }
    }
}

const fn causes_another_first_attempt(circumstance: &Circumstance) -> bool {
    matches!(circumstance, Circumstance::Restart { .. } | Circumstance::SecondWorker(_) | Circumstance::TurnRepeats(_))
}

/// Whether both describe the same event. Two crashes need only the same timing, because each strategy has its own way
/// to resume.
fn is_same_event(one: &Circumstance, other: &Circumstance) -> bool {
    match (one, other) {
        (Circumstance::Restart { crash: one, .. }, Circumstance::Restart { crash: other, .. }) => {
            (one.at, one.resume_after) == (other.at, other.resume_after)
        }
        _ => one == other,
    }
}

impl Grid {
    /// The standard grid with the user's run selected, and its stated circumstances shared.
    pub(crate) fn with_shared_circumstances(spec: &RunSpec) -> Self {
        // A grid keeps the user's run both as opened and as last edited. So far, the two are the same.
        let opened_and_edited = [spec.clone(), spec.clone()];
        Self::build(spec, Sets::default(), opened_and_edited, Circumstances::shared_from(spec))
    }

    /// This grid with the current strategy's stated circumstances applied to all strategies. `None` if there is nothing
    /// to change.
    pub(crate) fn with_stated_circumstances(&self) -> Option<Self> {
        let spec = self.spec_without_circumstances(self.chosen);
        let stated = circumstances_stated_in(spec.base_scenario());
        let has_recorded_run = self.seen.is_some();
        let is_already_shared = !self.circumstances.stated.is_empty();
        if has_recorded_run || is_already_shared || stated.is_empty() {
            return None;
        }
        let circumstances = Circumstances { stated, ..self.circumstances.clone() };
        Some(Self::build(&spec, self.sets.clone(), self.own_specs(), circumstances))
    }

    /// The circumstances in force, in the order in which they were added.
    pub(crate) fn circumstances(&self) -> Vec<Circumstance> {
        self.circumstances.all().cloned().collect()
    }

    pub(crate) fn has_circumstances(&self) -> bool {
        self.circumstances.all().next().is_some()
    }

    pub(crate) fn has_rewording(&self) -> bool {
        self.circumstances.has_rewording()
    }

    /// Applies a What if change. A fault changes the current run's spec, and a circumstance changes the grid's list.
    /// The two are returned apart, so the spec has no circumstances yet.
    fn inputs_after(&self, change: &RunChange) -> (RunSpec, Circumstances) {
        let spec = self.spec_without_circumstances(self.chosen);
        let mut circumstances = Circumstances { has_what_if_change: true, ..self.circumstances.clone() };
        match change {
            RunChange::Fault(fault) => (spec.with_fault(fault.clone()), circumstances),
            RunChange::Circumstance(added) => {
                circumstances.listed.retain(|listed| listed.kind() != added.kind());
                circumstances.listed.push(added.clone());
                (spec, circumstances)
            }
        }
    }

    /// The current run after a change. This simulates none of the other runs.
    pub(crate) fn run_after(&self, change: &RunChange) -> RunSpec {
        let (spec, circumstances) = self.inputs_after(change);
        self.in_circumstances(&spec, self.chosen, &circumstances)
    }

    /// This grid after a change to its current run.
    pub(crate) fn after(&self, change: &RunChange) -> Self {
        let (spec, circumstances) = self.inputs_after(change);
        let [opened, mut edited] = self.own_specs();
        if let RunChange::Fault(fault) = change {
            // A grid always has a row for the edited run's fault, so the new fault stays selectable from now on.
            edited = edited.with_fault(fault.clone());
        }
        Self::build(&spec, self.sets.clone(), [opened, edited], circumstances)
    }

    /// The cell that has exactly this run.
    pub(crate) fn cell_of(&self, spec: &RunSpec) -> Option<Cell> {
        let Scenario { fault, .. } = spec.base_scenario();
        self.cells().filter(|cell| self.faults[cell.fault] == *fault).find(|cell| self.spec(*cell) == *spec)
    }

    pub(crate) fn current_spec(&self) -> &RunSpec {
        self.current_run().spec()
    }
}
