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
    /// A run can have several agents, and a column gives only the first agent's key. This spec is kept for the keys of
    /// the other agents.
    template: RunSpec,
    own_specs: OwnSpecs,
    /// How each column makes its key.
    pub(super) column_keys: Vec<ColumnKey>,
}

/// The user's scenario, as opened and as last edited.
#[derive(Clone, Debug)]
pub(super) struct OwnSpecs {
    pub(super) opened: RunSpec,
    pub(super) edited: RunSpec,
}

impl SpecDetails {
    pub(super) fn new(spec: &RunSpec, own_specs: OwnSpecs, column_keys: Vec<ColumnKey>) -> Self {
        // A strategy's `drift` (the arguments that a retry changes) may be large. Each cell replaces the strategy
        // anyway, so drop it to make the copies cheap.
        let template = spec.with(|parts| parts.base_scenario.strategy.drift = None);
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
            // The options of a pinned key list the material arguments. For the preset `pinned-key`, that list leaves
            // out any argument that the model rewords. The circumstances may have added a rewording, so pin the key
            // again to update the list.
            if self.details.column_keys.get(cell.strategy) == Some(&ColumnKey::PinnedPreset) {
                parts.pin_key();
            }
        })
    }

    pub(super) fn spec_without_circumstances(&self, cell: Cell) -> RunSpec {
        // Everything in the template is replaced, except the keys of the other agents.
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
                Some(ColumnKey::SameInEveryRun(key)) if key.to_key_policy() == parts.base_scenario.strategy.key => {
                    parts.set_key(key.clone());
                }
                // A user of the library has changed `strategies`, so the stored key is outdated or missing.
                Some(ColumnKey::SameInEveryRun(_)) | None => {
                    parts.set_policy(Policy::of(parts.base_scenario.strategy.clone()));
                }
            }
        })
    }

    /// A column's strategy, and the source of its key.
    pub(crate) fn policy(&self, column: usize) -> Policy {
        // Any row will do, so take that of the cell which the user has chosen.
        let cell = Cell { strategy: column, fault: self.chosen.fault };
        self.spec_without_circumstances(cell).policy()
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
    pub(crate) fn set_scenario_from_file(&mut self, reloaded: RunSpec) {
        let [opened, _edited] = &mut self.own;
        *opened = reloaded.base_scenario().clone();
        self.details.own_specs.opened = reloaded;
    }
}
