//! Builds the *spec* of a cell: the complete input of its run.
//!
//! A [`Grid`] has a column for each strategy, and a row for each fault. The cell "pinned key, lost-ack" is the grid's
//! `base` scenario with that column's strategy and key, that row's fault, and the circumstances of the whole grid.
//!
//! A spec is never changed in place: `spec.with(|parts| …)` returns a changed copy.

use retryscope_core::internal::spec::{KeySource, Policy, RunSpec};
use retryscope_core::model::{Scenario, Strategy};

use super::circumstances::Circumstances;
use super::column::ColumnKey;
use super::{Cell, Grid};

/// The user's scenario, as opened and as last edited.
#[derive(Clone, Debug)]
pub(super) struct OwnSpecs {
    pub(super) opened: RunSpec,
    pub(super) edited: RunSpec,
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
            // The preset `pinned-key` does not treat an argument as material if the model rewords it. The circumstances
            // may have added a rewording, so let `pin_key` recompute the list of material arguments.
            if self.column_keys.get(cell.strategy) == Some(&ColumnKey::PinnedKeyPreset) {
                parts.pin_key();
            }
        })
    }

    pub(super) fn spec_without_circumstances(&self, cell: Cell) -> RunSpec {
        let strategy = &self.strategies[cell.strategy];

        // A column gives the strategy and the key of the first agent. A scenario can add other agents with keys of
        // their own. Start from the spec that has those keys, and replace everything else.
        self.cell_spec_template.with(|parts| {
            // `..self.base.clone()` would also copy the base's strategy, which may be large.
            let Scenario { name, task, contract, network, horizon, seed, others, about, expect, .. } = &self.base;
            parts.base_scenario = Scenario {
                strategy: strategy.clone(),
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

            match self.column_keys.get(cell.strategy) {
                Some(ColumnKey::PinnedKeyPreset) => parts.pin_key(),
                Some(ColumnKey::Source(source)) if agrees_with(source, strategy) => parts.set_key(source.clone()),
                // `strategies` is public, so a user of the library can change or add a strategy after the grid was
                // built. The column's key is then outdated or missing. Derive the key from the strategy instead.
                Some(ColumnKey::Source(_)) | None => parts.set_key(Policy::of(strategy.clone()).key),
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

    /// The specs of the user's scenario. They include any change that a user of the library has made to the public
    /// field `own` since the specs were stored.
    pub(super) fn own_specs(&self) -> OwnSpecs {
        let [opened, edited] = &self.own;
        OwnSpecs {
            opened: self.own_with_keys.opened.with(|parts| parts.base_scenario = opened.clone()),
            edited: self.own_with_keys.edited.with(|parts| parts.base_scenario = edited.clone()),
        }
    }

    /// Replaces the opened version of the user's scenario, after its file was reloaded. The edited version stays.
    pub(crate) fn set_scenario_from_file(&mut self, reloaded: RunSpec) {
        let [opened, _edited] = &mut self.own;
        *opened = reloaded.base_scenario().clone();
        self.own_with_keys.opened = reloaded;
    }
}

/// Whether `source` makes the kind of key that the strategy asks for, such as a new key per attempt.
fn agrees_with(source: &KeySource, strategy: &Strategy) -> bool {
    source.to_key_policy() == strategy.key
}
