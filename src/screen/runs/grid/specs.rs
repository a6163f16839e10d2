//! Builds the spec of a cell.
//!
//! A [`Grid`] has a column for each strategy, and a row for each fault. A cell's spec has three parts:
//!
//! | Part | Comes from |
//! |---|---|
//! | The scenario | The grid's `base` scenario, with the column's strategy and the row's fault |
//! | How each agent makes its key | The column for the first agent, and `spec_for_other_agents` for any other agent |
//! | The circumstances, such as a restart | The grid. They are the same for every cell. |

use retryscope_core::internal::spec::{KeySource, Policy, RunSpec};
use retryscope_core::model::{Scenario, Strategy};

use super::circumstances::GridCircumstances;
use super::column::ColumnKey;
use super::{Cell, Grid};

impl Grid {
    pub(crate) fn spec(&self, cell: Cell) -> RunSpec {
        self.in_circumstances(&self.spec_without_circumstances(cell), cell, &self.circumstances)
    }

    pub(super) fn spec_without_circumstances(&self, cell: Cell) -> RunSpec {
        let strategy = &self.strategies[cell.strategy];

        // A spec stores the keys outside its scenario, so the other agents keep their keys.
        self.spec_for_other_agents.edited(|parts| {
            parts.base_scenario = self.base_scenario_of(cell);
            parts.circumstances.clear();

            match self.column_keys.get(cell.strategy) {
                // The built-in strategy `pinned-key` has no fixed list of material arguments. `pin_key` works out the
                // list for this run.
                Some(ColumnKey::PinnedKeyPreset) => parts.pin_key(),
                // Every other column has one key source for all its runs, even if that source is a pinned key.
                Some(ColumnKey::Source(source)) if agrees_with(source, strategy) => {
                    parts.set_key_source(source.clone());
                }
                // `strategies` is public, so a user of the library can change or add a strategy after the grid was
                // built. The column's key is then outdated or missing. Derive the key from the strategy instead.
                Some(ColumnKey::Source(_)) | None => parts.set_key_source(Policy::from_strategy(strategy.clone()).key),
            }
        })
    }

    fn base_scenario_of(&self, cell: Cell) -> Scenario {
        // `..self.base.clone()` would also copy the base's strategy, which may be large.
        let Scenario { name, task, contract, network, horizon, seed, others, about, expect, .. } = &self.base;
        Scenario {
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
        }
    }

    /// Adds `circumstances` to a spec that has the strategy of `cell`.
    pub(super) fn in_circumstances(&self, spec: &RunSpec, cell: Cell, circumstances: &GridCircumstances) -> RunSpec {
        if circumstances.changes_nothing() {
            return spec.clone();
        }
        spec.edited(|parts| {
            circumstances.add_to(parts);
            // Work out the material arguments again, because a circumstance can change that list. For example, if the
            // model now rewords an e-mail's subject, the subject is no longer material.
            if self.column_keys.get(cell.strategy) == Some(&ColumnKey::PinnedKeyPreset) {
                parts.pin_key();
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
}

/// The specs of the user's own scenario, as opened and as last edited.
#[derive(Clone, Debug)]
pub(super) struct OwnSpecs {
    pub(super) opened: RunSpec,
    pub(super) edited: RunSpec,
}

// The grid stores the user's scenario twice. The public field `own` is released, and can hold only `Scenario`s. The
// private field `own_specs` holds the whole specs.
impl Grid {
    /// The whole specs. Their scenarios come from `own`, because a user of the library may have changed that field.
    pub(super) fn own_specs(&self) -> OwnSpecs {
        let [opened, edited] = &self.own;
        OwnSpecs {
            opened: self.own_specs.opened.edited(|parts| parts.base_scenario = opened.clone()),
            edited: self.own_specs.edited.edited(|parts| parts.base_scenario = edited.clone()),
        }
    }

    /// Replaces the opened version of the user's scenario, after its file was reloaded. The edited version stays.
    pub(crate) fn set_scenario_from_file(&mut self, reloaded: RunSpec) {
        let [opened, _edited] = &mut self.own;
        *opened = reloaded.base_scenario().clone();
        self.own_specs.opened = reloaded;
    }
}

/// Whether `source` makes the kind of key that the strategy asks for, such as a new key per attempt.
fn agrees_with(source: &KeySource, strategy: &Strategy) -> bool {
    source.to_key_policy() == strategy.key
}
