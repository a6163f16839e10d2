//! The circumstances of a grid, which every one of its runs meets.
//!
//! A grid keeps its strategies, faults and contract *plain* (without circumstances), and adds the circumstances to
//! each run. So "naive retry" is still the first column after "the agent restarts", and the pinned key
//! restarts too.
//!
//! A *question* is a change that the user has picked on the What if screen.

use retryscope_core::internal::circumstance::Circumstance;
use retryscope_core::internal::spec::{HasSpec as _, Parts, RunSpec, found_in};
use retryscope_core::internal::what_if::RunChange;
use retryscope_core::model::{Scenario, SimDuration};

use super::{Cell, Grid, Sets};

#[derive(Clone, Debug, Default)]
pub(super) struct Circumstances {
    /// Those of the run from which the grid was made, and then those of the questions that were asked about it.
    listed: Vec<Circumstance>,
    /// Those that a scenario writes as settings of its strategy: a `crash`, or a reworded retry. That strategy has them
    /// already, so only the other strategies need them added.
    stated: Vec<Circumstance>,
    /// Whether a question was asked.
    has_question: bool,
    /// The timeout of the user's own strategy, which the presets take. A lesson's comparisons have none.
    pub(super) timeout: Option<SimDuration>,
}

impl Circumstances {
    pub(super) fn of(spec: &RunSpec) -> Self {
        Self { listed: spec.circumstances().to_vec(), ..Self::default() }
    }

    /// Like [`Self::of`], and the presets take the strategy's timeout.
    pub(super) fn with_timeout_of(spec: &RunSpec) -> Self {
        Self { timeout: Some(spec.plain().strategy.timeout), ..Self::of(spec) }
    }

    /// Like [`Self::with_timeout_of`], and a restart or a rewording in the strategy happens to the other strategies
    /// too.
    pub(super) fn sharing(spec: &RunSpec) -> Self {
        Self { stated: found_in(spec.plain()), ..Self::with_timeout_of(spec) }
    }

    /// In the order in which they were added.
    pub(super) fn all(&self) -> impl Iterator<Item = &Circumstance> {
        let is_listed = |stated: &Circumstance| self.listed.iter().any(|listed| listed.kind() == stated.kind());
        // A stated rewording changes only retries, but a shared one would also change the first call after a new start.
        let has_new_start = self.stated.iter().chain(&self.listed).any(starts_anew);
        let is_unfair = move |stated: &Circumstance| has_new_start && matches!(stated, Circumstance::Rewording(_));
        self.stated.iter().filter(move |stated| !is_listed(stated) && !is_unfair(stated)).chain(&self.listed)
    }

    /// Whether they leave every run as it is.
    pub(super) fn is_empty(&self) -> bool {
        !self.has_question && self.all().next().is_none()
    }

    pub(super) fn has_rewording(&self) -> bool {
        self.all().any(|circumstance| matches!(circumstance, Circumstance::Rewording(_)))
    }

    /// Gives a run these circumstances, except those that its strategy already has as a setting.
    pub(super) fn add_to(&self, parts: &mut Parts) {
        let own = if self.stated.is_empty() { Vec::new() } else { found_in(&parts.plain) };
        let is_own = |one: &&Circumstance| !self.listed.contains(one) && own.iter().any(|own| is_same_event(own, one));
        parts.circumstances = self.all().filter(|circumstance| !is_own(circumstance)).cloned().collect();
        if self.has_question {
            // The expectation describes the run before the question.
            parts.plain.expect = None;
        }
    }
}

/// Whether the operation gets another first attempt.
const fn starts_anew(circumstance: &Circumstance) -> bool {
    matches!(circumstance, Circumstance::Restart { .. } | Circumstance::SecondWorker(_) | Circumstance::TurnRepeats(_))
}

/// A strategy that states the same crash has its own way to resume from it.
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
    pub(crate) fn sharing(own: &RunSpec) -> Self {
        Self::of(own, Sets::default(), [own.clone(), own.clone()], Circumstances::sharing(own))
    }

    /// This grid with the restart or the rewording of its current strategy in force for all, if it states one.
    pub(crate) fn with_stated_circumstances(&self) -> Option<Self> {
        let own = self.plain(self.chosen);
        let stated = found_in(own.plain());
        if self.seen.is_some() || !self.circumstances.stated.is_empty() || stated.is_empty() {
            return None;
        }
        let circumstances = Circumstances { stated, ..self.circumstances.clone() };
        Some(Self::of(&own, self.sets.clone(), self.own_specs(), circumstances))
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

    /// The current run without its circumstances, and the circumstances, after a change.
    fn changed(&self, change: &RunChange) -> (RunSpec, Circumstances) {
        let plain = self.plain(self.chosen);
        let mut circumstances = Circumstances { has_question: true, ..self.circumstances.clone() };
        match change {
            RunChange::Fault(fault) => (plain.under(fault.clone()), circumstances),
            RunChange::Circumstance(added) => {
                circumstances.listed.retain(|listed| listed.kind() != added.kind());
                circumstances.listed.push(added.clone());
                (plain, circumstances)
            }
        }
    }

    /// The current run after a change. This simulates none of the other runs.
    pub(crate) fn run_after(&self, change: &RunChange) -> RunSpec {
        let (plain, circumstances) = self.changed(change);
        self.in_circumstances(&plain, self.chosen, &circumstances)
    }

    /// This grid after a change to its current run.
    pub(crate) fn after(&self, change: &RunChange) -> Self {
        let (plain, circumstances) = self.changed(change);
        let mut own = self.own_specs();
        if let RunChange::Fault(fault) = change {
            let [_, edited] = &mut own;
            *edited = edited.under(fault.clone());
        }
        Self::of(&plain, self.sets.clone(), own, circumstances)
    }

    /// The cell that has exactly this run.
    pub(crate) fn cell_of(&self, spec: &RunSpec) -> Option<Cell> {
        let Scenario { fault, .. } = spec.plain();
        self.cells().filter(|cell| self.faults[cell.fault] == *fault).find(|cell| self.spec(*cell) == *spec)
    }

    pub(crate) fn open_spec(&self) -> &RunSpec {
        self.open().spec()
    }
}
