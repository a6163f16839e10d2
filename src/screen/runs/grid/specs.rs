//! A [`Grid`] stores only the parts of its specs. This file puts them together.
//!
//! A grid has a column for each strategy, and a row for each fault. A cell's spec has these parts:
//!
//! | Part | Comes from |
//! |---|---|
//! | The scenario | The grid's `base` scenario, with the column's strategy and the row's fault |
//! | The first agent's *key source*, which says how it makes its key | The column |
//! | The key sources of any other agents | The grid's `other_agents_keys`, a spec that is stored only for them |
//! | The circumstances, such as a restart | The grid. They are the same for every cell. |
//!
//! `spec.edited(|parts| …)` returns a copy of a spec, in which the closure has changed some parts.
//!
//! The end of the file has [`UserSpecs`], in which the grid keeps the user's own scenario.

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

        // Only the other agents' key sources are kept from this spec. Everything else is replaced.
        self.other_agents_keys.edited(|parts| {
            parts.base_scenario = self.base_scenario_of(cell);
            parts.circumstances.clear();

            match self.column_keys.get(cell.strategy) {
                // A pinned key's source lists the material arguments, which depend on the run. So the column
                // `pinned-key` stores no source, and `pin_key` makes one for this run.
                Some(ColumnKey::PinnedKeyPreset) => parts.pin_key(),
                // Every other column stores one key source for all its runs.
                Some(ColumnKey::Source(source)) if makes_key_for(source, strategy) => {
                    parts.set_key_source(source.clone());
                }
                // If the column's key does not suit the strategy, or is missing, derive a key from the strategy. This
                // happens if a user of the library changes the public `strategies` after the grid was built.
                Some(ColumnKey::Source(_)) | None => parts.set_key_source(Policy::from_strategy(strategy.clone()).key),
            }
        })
    }

    fn base_scenario_of(&self, cell: Cell) -> Scenario {
        // Clone the fields one by one, to avoid cloning the base's strategy, which can take much memory.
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

    /// Adds `circumstances` to `spec`. `cell` only says which column the spec belongs to.
    pub(super) fn in_circumstances(&self, spec: &RunSpec, cell: Cell, circumstances: &GridCircumstances) -> RunSpec {
        if circumstances.changes_nothing() {
            return spec.clone();
        }
        spec.edited(|parts| {
            circumstances.add_to(parts);
            // List the material arguments again, because the circumstances can change them. The task's free text is
            // never material, and another text stops being material if the model only rewords it.
            if self.column_keys.get(cell.strategy) == Some(&ColumnKey::PinnedKeyPreset) {
                parts.pin_key();
            }
        })
    }

    /// A column's strategy, and the source of its key.
    pub(crate) fn policy(&self, column: usize) -> Policy {
        // A spec needs a fault too, so take that of the run that is open.
        let cell = Cell { strategy: column, fault: self.chosen.fault };
        self.spec_without_circumstances(cell).policy()
    }

    /// The cell that has exactly this run.
    pub(crate) fn cell_of(&self, spec: &RunSpec) -> Option<Cell> {
        let Scenario { fault, .. } = spec.base_scenario();
        self.cells().filter(|cell| self.faults[cell.fault] == *fault).find(|cell| self.spec(*cell) == *spec)
    }
}

/// The scenario that the user gave to the program, as it was opened and after the latest edit.
///
/// The grid's `base` starts as a copy of that scenario, but changes if the user selects another contract, for example.
/// These specs keep the user's own settings available.
#[derive(Clone, Debug)]
pub(super) struct UserSpecs {
    pub(super) opened: RunSpec,
    pub(super) latest: RunSpec,
}

impl Grid {
    /// The user's specs, including any change that was made through the public API.
    ///
    /// The grid stores them twice: as plain scenarios in the public `Grid::own`, and as whole specs in the private
    /// `Grid::user_specs`. Code outside this crate can change only `Grid::own`, so the scenarios are taken from there.
    pub(super) fn current_user_specs(&self) -> UserSpecs {
        let [opened, latest] = &self.own;
        UserSpecs {
            opened: with_scenario(&self.user_specs.opened, opened),
            latest: with_scenario(&self.user_specs.latest, latest),
        }
    }

    /// Replaces the opened version of the user's scenario, after its file was reloaded. The latest edit stays.
    pub(crate) fn set_scenario_from_file(&mut self, reloaded: RunSpec) {
        // `own` and `user_specs` each hold a copy, so update both.
        let [opened, _latest] = &mut self.own;
        *opened = reloaded.base_scenario().clone();
        self.user_specs.opened = reloaded;
    }
}

fn with_scenario(spec: &RunSpec, scenario: &Scenario) -> RunSpec {
    spec.edited(|parts| parts.base_scenario = scenario.clone())
}

/// Whether `source` makes the kind of key that the strategy asks for, such as a new key per attempt.
fn makes_key_for(source: &KeySource, strategy: &Strategy) -> bool {
    source.to_key_policy() == strategy.key
}
