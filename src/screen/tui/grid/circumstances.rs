//! The circumstances of a grid, which every one of its runs meets.
//!
//! A grid keeps its strategies, faults and contract *plain*, without the circumstances, and applies those to each run.
//! So "naive retry" is still the first column after "the agent restarts", and the pinned key restarts too.

use std::mem::discriminant;

use retryscope_core::internal::circumstance::{self, Change, Circumstance, Rewording, hashed_key, is_hashed};

use super::{Cell, Grid, Sets};
use crate::lesson::Staging;
use crate::model::{Scenario, Strategy};
use crate::trace::Trace;
use crate::tui::key_kind::rewords;

/// The circumstances in force, in the order in which they were added.
#[derive(Clone, Debug, Default)]
pub(in crate::tui) struct Circumstances {
    list: Vec<Circumstance>,
    /// The model's words, if it rewords its retry.
    staging: Staging,
}

impl Circumstances {
    /// Those that a scenario states as part of its strategy.
    pub(in crate::tui) fn found_in(scenario: &Scenario) -> Self {
        let stated = circumstance::found_in(scenario);
        // They must describe the scenario, and not change it.
        stated.into_iter().filter(|one| holds(one, scenario)).collect()
    }

    /// These and one more, which replaces an earlier one of its kind.
    pub(in crate::tui) fn and(&self, added: Circumstance) -> Self {
        let others = self.list.iter().filter(|other| discriminant(*other) != discriminant(&added));
        others.cloned().collect::<Vec<_>>().into_iter().chain([added]).collect()
    }

    pub(in crate::tui) fn list(&self) -> &[Circumstance] {
        &self.list
    }

    pub(in crate::tui) fn has_rewording(&self) -> bool {
        self.list.iter().any(|one| matches!(one, Circumstance::Rewording(_)))
    }

    pub(super) fn apply(&self, plain: Scenario) -> Scenario {
        if self.list.is_empty() { plain } else { circumstance::apply(&plain, &self.list) }
    }

    /// The model's rows for a run, if they are true of it. Otherwise, the stage shows the arguments that were sent.
    pub(in crate::tui) fn staging(&self, run: &Scenario) -> Option<&Staging> {
        let (first, reworded) = self.staging.model.first().zip(self.staging.model.last())?;
        // The rows are cut, so they can hide a late difference, which the arguments themselves show.
        let are_arguments_clearer = rewords(&run.strategy) && (first == reworded || Rewording::found_in(run).is_none());
        // After a restart, the model starts again with its first words.
        (!are_arguments_clearer && run.strategy.crash.is_none()).then_some(&self.staging)
    }

    /// Whether a strategy can be shown truthfully. The simulated hash tells two operations apart, unlike a real one.
    pub(super) fn admit(&self, strategy: &Strategy) -> bool {
        !is_hashed(strategy) || !self.list.iter().any(|one| matches!(one, Circumstance::SecondOperation(_)))
    }

    /// The hashed key, which only a rewording tells from the pinned key.
    pub(super) fn added_strategy(&self) -> Option<Strategy> {
        self.has_rewording().then(hashed_key).filter(|hashed| self.admit(hashed))
    }

    /// Those that are true of `run`, and those that its strategy states.
    fn true_of(&self, run: &Scenario) -> Self {
        let mut list: Vec<Circumstance> = self.list.iter().filter(|one| holds(one, run)).cloned().collect();
        for stated in Self::found_in(run).list {
            if list.iter().all(|known| discriminant(known) != discriminant(&stated)) {
                list.push(stated);
            }
        }
        list.into_iter().collect()
    }
}

/// Whether the run is in this circumstance already.
fn holds(circumstance: &Circumstance, run: &Scenario) -> bool {
    circumstance::apply(run, std::slice::from_ref(circumstance)) == *run
}

impl FromIterator<Circumstance> for Circumstances {
    fn from_iter<I: IntoIterator<Item = Circumstance>>(circumstances: I) -> Self {
        let list: Vec<Circumstance> = circumstances.into_iter().collect();
        let mut staging = Staging::default();
        for circumstance in &list {
            if let Circumstance::Rewording(rewording) = circumstance {
                staging.model = rewording.model_rows();
            }
        }
        Self { list, staging }
    }
}

impl Grid {
    /// The standard grid around `own`, in these circumstances.
    pub(in crate::tui) fn in_circumstances(own: Scenario, circumstances: Circumstances) -> Self {
        Self::of(own.clone(), Sets::default(), [own.clone(), own], circumstances)
    }

    /// This grid with the restart or the rewording of its current strategy in force for all, if it states one.
    pub(in crate::tui) fn with_stated_circumstances(&self) -> Option<Self> {
        let own = self.plain(self.chosen);
        let stated = Circumstances::found_in(&own);
        let is_new = self.seen.is_none() && self.circumstances.list.is_empty() && !stated.list.is_empty();
        is_new.then(|| Self::of(own, self.sets.clone(), self.own.clone(), stated))
    }

    pub(in crate::tui) const fn circumstances(&self) -> &Circumstances {
        &self.circumstances
    }

    /// A cell's scenario without the circumstances.
    pub(in crate::tui) fn plain(&self, cell: Cell) -> Scenario {
        Scenario {
            strategy: self.strategies[cell.strategy].clone(),
            fault: self.faults[cell.fault].clone(),
            ..self.base.clone()
        }
    }

    /// The current run without its circumstances, and the circumstances, after a change.
    fn changed(&self, change: &Change) -> (Scenario, Circumstances) {
        let plain = self.plain(self.chosen);
        match change {
            Change::Circumstance(added) => (plain, self.circumstances.and(added.clone())),
            Change::Fault(fault) => (Scenario { fault: fault.clone(), ..plain }, self.circumstances.clone()),
        }
    }

    /// The current run and its circumstances after a change. This simulates none of the other runs.
    pub(in crate::tui) fn run_after(&self, change: &Change) -> (Scenario, Circumstances) {
        let (plain, circumstances) = self.changed(change);
        (circumstances.apply(plain), circumstances)
    }

    /// This grid after a change to its current run.
    pub(in crate::tui) fn after(&self, change: &Change) -> Self {
        let (plain, circumstances) = self.changed(change);
        let mut own = self.own.clone();
        if let Change::Fault(fault) = change {
            own[1].fault = fault.clone();
        }
        Self::of(plain, self.sets.clone(), own, circumstances)
    }

    /// The standard grid around a variation of the current run. It keeps the circumstances that are still true.
    pub(in crate::tui) fn around_variation(&self, run: &Scenario) -> Self {
        let (plain, circumstances) = self.separate_exactly(run);
        Self::in_circumstances(plain, circumstances)
    }

    /// Like [`Self::separate`], but the parts always give exactly `run` again.
    pub(super) fn separate_exactly(&self, run: &Scenario) -> (Scenario, Circumstances) {
        let (plain, circumstances) = self.separate(run);
        if circumstances.apply(plain.clone()) == *run {
            return (plain, circumstances);
        }
        let is_unchanged = circumstances.apply(run.clone()) == *run;
        (run.clone(), if is_unchanged { circumstances } else { Circumstances::default() })
    }

    /// The fix for the current run in the grid's own terms: as the pinned key's column, if it has that one's settings.
    pub(in crate::tui) fn as_listed(&self, fixed: Scenario) -> Scenario {
        if self.circumstances.list.is_empty() {
            return fixed;
        }
        let (plain, circumstances) = self.separate(&fixed);
        circumstances.apply(plain)
    }

    /// Separates a variation of the current run into a plain scenario and the circumstances that are still true.
    fn separate(&self, run: &Scenario) -> (Scenario, Circumstances) {
        let circumstances = self.circumstances.true_of(run);
        let mut plain = run.clone();
        if self.circumstances.list.is_empty() {
            return (plain, circumstances);
        }

        let before = self.plain(self.chosen);
        let current = self.scenario(self.chosen);
        let becomes_own = |strategy: &&Strategy| {
            let changed = circumstances.apply(Scenario { strategy: (*strategy).clone(), ..before.clone() }).strategy;
            Strategy { name: run.strategy.name.clone(), ..changed } == run.strategy
        };
        if let Some(strategy) = self.strategies.iter().find(becomes_own) {
            plain.strategy = strategy.clone();
        }
        if run.fault == current.fault {
            plain.fault = before.fault;
        }
        if run.contract == current.contract {
            plain.contract = before.contract;
        }
        if run.others.len() == current.others.len() && before.others.iter().all(|other| other.strategy.is_none()) {
            plain.task = if run.task == current.task { before.task } else { plain.task };
            plain.others = before.others;
        }
        (plain, circumstances)
    }

    /// The warnings about one of the grid's runs, if the circumstances have changed it. The screen names those, so the
    /// warnings are only about the settings that the user chose.
    pub(in crate::tui) fn warnings_without_circumstances(&self, run: &Trace) -> Option<Vec<String>> {
        if self.circumstances.list.is_empty() {
            return None;
        }
        let is_own = |cell: &Cell| {
            let simulated = self.runs[self.index(*cell)].get().and_then(Option::as_deref);
            simulated.is_some_and(|own| std::ptr::eq(own, run))
        };
        let plain = self.plain(self.cells().find(is_own).unwrap_or(self.chosen));
        (plain != *run.scenario()).then(|| plain.warnings())
    }
}
