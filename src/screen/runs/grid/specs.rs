//! Builds the *spec* of a cell: the complete input of its run.
//!
//! A spec is a `Scenario` plus the circumstances and a hashed or pinned key. For example,
//! the cell "pinned key, lost-ack" is the grid's base scenario with that column's strategy and key, that row's fault,
//! and the circumstances of the whole grid. `spec.with(|parts| …)` returns a changed copy.
//!
//! The grid's public fields are released, and their types cannot hold a whole spec. [`SpecDetails`] keeps the rest:
//!
//! | Public field | Holds | Is completed by |
//! |---|---|---|
//! | `base` | The scenario that all cells share | `details.template` |
//! | `own` | The user's scenario, as opened and as last edited | `details.own_specs` |
//! | `strategies` | The strategy of each column | `details.column_keys` |
//!
//! A user of the library can change a public field at any time. If it then disagrees with the details, the public field
//! wins.

use retryscope_core::internal::spec::{Policy, RunSpec};
use retryscope_core::model::Scenario;

use super::circumstances::Circumstances;
use super::column::ColumnKey;
use super::{Cell, Grid};

#[derive(Clone, Debug)]
pub(super) struct SpecDetails {
    /// Each cell's spec starts as a copy of this. If the run has several agents, the copy supplies the keys of all but
    /// the first agent. The cell's column supplies the first agent's key.
    template: RunSpec,
    own_specs: OwnSpecs,
    /// How each column makes its key. Most columns have a `Fixed` way, which is the same in every run. The preset
    /// `pinned-key` has `PinnedPreset` instead, because each run decides which of its arguments are material.
    pub(super) column_keys: Vec<ColumnKey>,
}

/// The user's scenario, as opened and as last edited.
#[derive(Clone, Debug)]
pub(super) struct OwnSpecs {
    pub(super) opened: RunSpec,
    pub(super) edited: RunSpec,
}

impl SpecDetails {
    pub(super) fn new(selected: &RunSpec, own_specs: OwnSpecs, column_keys: Vec<ColumnKey>) -> Self {
        // A strategy's `drift` (the arguments that a retry changes) may be large. Each cell replaces the strategy
        // anyway, so drop it to make the copies cheap.
        let template = selected.with(|parts| parts.base_scenario.strategy.drift = None);
        Self { template, own_specs, column_keys }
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
            // The circumstances may make the model reword an argument, such as the subject of an e-mail. That argument
            // must then not be material. `pin_key` works out the material arguments again.
            if self.details.column_keys.get(cell.strategy) == Some(&ColumnKey::PinnedPreset) {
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
                Some(ColumnKey::PinnedPreset) => parts.pin_key(),
                Some(ColumnKey::Fixed(key)) if key.to_key_policy() == parts.base_scenario.strategy.key => {
                    parts.set_key(key.clone());
                }
                // A user of the library has changed `strategies`, so the stored key is outdated or missing.
                Some(ColumnKey::Fixed(_)) | None => parts.set_policy(Policy::of(parts.base_scenario.strategy.clone())),
            }
        })
    }

    /// A column's strategy, and the source of its key.
    pub(crate) fn policy(&self, strategy: usize) -> Policy {
        let any_cell_in_column = Cell { strategy, ..self.chosen };
        self.spec_without_circumstances(any_cell_in_column).policy()
    }

    /// The cell that has exactly this run.
    pub(crate) fn cell_of(&self, spec: &RunSpec) -> Option<Cell> {
        let Scenario { fault, .. } = spec.base_scenario();
        self.cells().filter(|cell| self.faults[cell.fault] == *fault).find(|cell| self.spec(*cell) == *spec)
    }

    /// Combines the scenarios in the public field `own` with their stored keys and circumstances.
    pub(super) fn own_specs(&self) -> OwnSpecs {
        let [opened, edited] = &self.own;
        OwnSpecs {
            opened: self.details.own_specs.opened.with(|parts| parts.base_scenario = opened.clone()),
            edited: self.details.own_specs.edited.with(|parts| parts.base_scenario = edited.clone()),
        }
    }

    /// Replaces the opened version of the user's scenario, after its file was reloaded. The edited version stays.
    pub(crate) fn replace_opened_scenario(&mut self, reloaded: RunSpec) {
        let [opened, _edited] = &mut self.own;
        *opened = reloaded.base_scenario().clone();
        self.details.own_specs.opened = reloaded;
    }
}
