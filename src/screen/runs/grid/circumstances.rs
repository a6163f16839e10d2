//! The circumstances of a grid, which apply to every one of its runs.
//!
//! A grid stores them apart from its strategies, and adds them to each run. So after "the agent restarts", the columns
//! keep their names, and the agent restarts in all of them. A circumstance has one of two sources:
//!
//! - A *listed* one is in the list of circumstances of the user's run, or was picked on the What if screen.
//! - A *stated* one is a setting of the user's strategy: a crash, or a reworded retry. For a fair comparison, the grid
//!   makes the same thing happen to the other strategies.
//!
//! A `RunSpec` is the complete input of a run, `Parts` is its editable form, and `plain` is the scenario inside both.

use retryscope_core::internal::circumstance::Circumstance;
use retryscope_core::internal::spec::{HasSpec as _, Parts, RunSpec, found_in};
use retryscope_core::internal::what_if::RunChange;
use retryscope_core::model::{Scenario, SimDuration};

use super::{Cell, Grid, Sets};

#[derive(Clone, Debug, Default)]
pub(super) struct Circumstances {
    listed: Vec<Circumstance>,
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

    /// Like [`Self::of`], and the presets take the strategy's timeout.
    pub(super) fn with_timeout_of(spec: &RunSpec) -> Self {
        Self { timeout: Some(spec.plain().strategy.timeout), ..Self::of(spec) }
    }

    /// Like [`Self::with_timeout_of`], with the stated circumstances too.
    pub(super) fn shared_from(spec: &RunSpec) -> Self {
        Self { stated: found_in(spec.plain()), ..Self::with_timeout_of(spec) }
    }

    /// The circumstances in force: the stated ones, and then the listed ones.
    pub(super) fn all(&self) -> impl Iterator<Item = &Circumstance> {
        self.stated.iter().filter(|stated| self.should_share(stated)).chain(&self.listed)
    }

    /// Whether a stated circumstance should happen to the other strategies too.
    fn should_share(&self, stated: &Circumstance) -> bool {
        let is_overridden = self.listed.iter().any(|listed| listed.kind() == stated.kind());
        if is_overridden {
            return false;
        }

        // As a strategy's setting, a rewording changes only retries. As a circumstance, it also changes the first call
        // after a new start, such as a restart. The other strategies would then face a harder test than the user's.
        let has_new_start = self.stated.iter().chain(&self.listed).any(starts_anew);
        let is_unfair = has_new_start && matches!(stated, Circumstance::Rewording(_));
        !is_unfair
    }

    /// Whether they leave every run as it is.
    pub(super) fn is_empty(&self) -> bool {
        !self.has_what_if_change && self.all().next().is_none()
    }

    pub(super) fn has_rewording(&self) -> bool {
        self.all().any(|circumstance| matches!(circumstance, Circumstance::Rewording(_)))
    }

    /// Gives a run these circumstances. A stated one is left out if the run's strategy already has it as a setting.
    pub(super) fn add_to(&self, parts: &mut Parts) {
        let in_strategy = if self.stated.is_empty() { Vec::new() } else { found_in(&parts.plain) };
        let needed = self.all().filter(|circumstance| {
            self.listed.contains(circumstance) || !in_strategy.iter().any(|own| is_same_event(own, circumstance))
        });
        parts.circumstances = needed.cloned().collect();

        if self.has_what_if_change {
            // A file's `expect` says how the original run ends, which may no longer be true.
            parts.plain.expect = None;
        }
    }
}

/// Whether the operation gets another first attempt.
const fn starts_anew(circumstance: &Circumstance) -> bool {
    matches!(circumstance, Circumstance::Restart { .. } | Circumstance::SecondWorker(_) | Circumstance::TurnRepeats(_))
}

/// Whether both describe the same event. Two crashes need only the same timing, because each strategy has its own way
/// to resume.
fn is_same_event(own: &Circumstance, shared: &Circumstance) -> bool {
    match (own, shared) {
        (Circumstance::Restart { crash: own, .. }, Circumstance::Restart { crash: shared, .. }) => {
            (own.at, own.resume_after) == (shared.at, shared.resume_after)
        }
        _ => own == shared,
    }
}

impl Grid {
    /// The standard grid around `own`. A restart or a rewording in its strategy happens to the other strategies too.
    pub(crate) fn with_shared_circumstances(own: &RunSpec) -> Self {
        Self::build(own, Sets::default(), [own.clone(), own.clone()], Circumstances::shared_from(own))
    }

    /// This grid with the current strategy's stated circumstances applied to all strategies. `None` if there is nothing
    /// to change.
    pub(crate) fn with_stated_circumstances(&self) -> Option<Self> {
        let own = self.spec_without_circumstances(self.chosen);
        let stated = found_in(own.plain());
        let has_recorded_run = self.seen.is_some();
        let is_already_shared = !self.circumstances.stated.is_empty();
        if has_recorded_run || is_already_shared || stated.is_empty() {
            return None;
        }
        let circumstances = Circumstances { stated, ..self.circumstances.clone() };
        Some(Self::build(&own, self.sets.clone(), self.own_specs(), circumstances))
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
            RunChange::Fault(fault) => (spec.under(fault.clone()), circumstances),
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
        let mut own = self.own_specs();
        if let RunChange::Fault(fault) = change {
            // The fault of the user's edited scenario always has a row, so storing the new fault there keeps its row.
            let [_opened, edited] = &mut own;
            *edited = edited.under(fault.clone());
        }
        Self::build(&spec, self.sets.clone(), own, circumstances)
    }

    /// The cell that has exactly this run.
    pub(crate) fn cell_of(&self, spec: &RunSpec) -> Option<Cell> {
        let Scenario { fault, .. } = spec.plain();
        self.cells().filter(|cell| self.faults[cell.fault] == *fault).find(|cell| self.spec(*cell) == *spec)
    }

    /// The spec of the current run.
    pub(crate) fn current_spec(&self) -> &RunSpec {
        self.open().spec()
    }
}
