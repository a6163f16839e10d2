//! Builds the *spec* of a cell: the complete input of its run.
//!
//! A spec is a `Scenario` plus the circumstances and a hashed or pinned key. For example,
//! the cell "pinned key, lost-ack" is the grid's base scenario with that column's strategy and key, that row's fault,
//! and the circumstances of the whole grid. `spec.with(|parts| …)` returns a changed copy.
//!
//! The grid's public fields are released, and their types cannot hold a whole spec, so [`SpecDetails`] keeps the rest.
//! A user of the library can change the public fields at any time. If the two disagree, the public field wins.

use retryscope_core::internal::spec::{Policy, RunSpec};
use retryscope_core::model::Scenario;

use super::circumstances::Circumstances;
use super::column::ColumnKey;
use super::{Cell, Grid};

#[derive(Clone, Debug)]
pub(super) struct SpecDetails {
    /// Each cell's spec starts as a copy of this, which supplies the keys of any further agents.
    template: RunSpec,
    own: OwnSpecs,
    pub(super) column_keys: Vec<ColumnKey>,
}

/// The user's scenario, as opened and as last edited.
#[derive(Clone, Debug)]
pub(super) struct OwnSpecs {
    pub(super) opened: RunSpec,
    pub(super) edited: RunSpec,
}

impl SpecDetails {
    pub(super) fn new(selected: &RunSpec, own: OwnSpecs, column_keys: Vec<ColumnKey>) -> Self {
        // A strategy's `drift` (the arguments that a retry changes) may be large. Each cell replaces the strategy
        // anyway, so drop it to make the copies cheap.
        let template = selected.with(|parts| parts.base_scenario.strategy.drift = None);
        Self { template, own, column_keys }
    }
}

impl Grid {
    /// A cell's run, in the circumstances that are in force.
    pub(crate) fn spec(&self, cell: Cell) -> RunSpec {
        self.in_circumstances(&self.spec_without_circumstances(cell), cell, &self.circumstances)
    }

    /// Adds `circumstances` to a spec that has the strategy of `cell`.
    pub(super) fn in_circumstances(&self, spec: &RunSpec, cell: Cell, circumstances: &Circumstances) -> RunSpec {
        if circumstances.changes_nothing() {
            return spec.clone();
        }
        spec.with(|parts| {
            circumstances.add_to(parts);
            // A rewording affects which arguments count as material, so the key must be pinned again.
            if self.details.column_keys.get(cell.strategy) == Some(&ColumnKey::Recipe) {
                parts.pin_key();
            }
        })
    }

    pub(super) fn spec_without_circumstances(&self, cell: Cell) -> RunSpec {
        self.details.template.with(|parts| {
            // `..self.base.clone()` would also copy the base's strategy, which may be large.
            let Scenario { name, task, contract, network, horizon, seed, others, about, expect, .. } = &self.base;
            parts.base_scenario = Scenario {
                strategy: self.strategies[cell.strategy].clone(),
                fault: self.faults[cell.fault].clone(),
                name: name.clone(),
                task: task.clone(),
                contract: contract.clone(),
                network: *network,
                horizon: *horizon,
                seed: *seed,
                others: others.clone(),
                about: about.clone(),
                expect: expect.clone(),
            };
            parts.circumstances.clear();

            match self.details.column_keys.get(cell.strategy) {
                Some(ColumnKey::Recipe) => parts.pin_key(),
                // Use the stored key only while it agrees with the public field `strategies`.
                Some(ColumnKey::Given(key)) if key.to_key_policy() == parts.base_scenario.strategy.key => {
                    parts.set_key(key.clone());
                }
                Some(ColumnKey::Given(_)) | None => parts.set_policy(Policy::of(parts.base_scenario.strategy.clone())),
            }
        })
    }

    /// A column's strategy, and the source of its key.
    pub(crate) fn policy(&self, strategy: usize) -> Policy {
        self.spec_without_circumstances(Cell { strategy, ..self.chosen }).policy()
    }

    /// The cell that has exactly this run.
    pub(crate) fn cell_of(&self, spec: &RunSpec) -> Option<Cell> {
        let Scenario { fault, .. } = spec.base_scenario();
        self.cells().filter(|cell| self.faults[cell.fault] == *fault).find(|cell| self.spec(*cell) == *spec)
    }

    pub(super) fn own_specs(&self) -> OwnSpecs {
        let [opened, edited] = &self.own;
        OwnSpecs {
            opened: self.details.own.opened.with(|parts| parts.base_scenario = opened.clone()),
            edited: self.details.own.edited.with(|parts| parts.base_scenario = edited.clone()),
        }
    }

    /// Makes a reloaded file the scenario as opened.
    pub(crate) fn replace_opened_scenario(&mut self, reloaded: RunSpec) {
        let [opened, _edited] = &mut self.own;
        *opened = reloaded.base_scenario().clone();
        self.details.own.opened = reloaded;
    }
}
