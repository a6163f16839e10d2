//! Puts together the spec of one cell of a [`Grid`].
//!
//! For example, the cell for `hashed-key` under `lost-ack` takes its strategy and its hashed key from the column, and
//! its fault from the row. Everything else is the same in all cells: the rest of the `base` scenario, the keys of any
//! other agents, and the circumstances.
//!
//! The grid's `column_keys` supply each column's exact key, which a strategy alone cannot describe.

use retryscope_core::internal::spec::{KeySource, Policy, RunSpec, SpecParts};
use retryscope_core::model::{Scenario, Strategy};

use super::circumstances::GridCircumstances;
use super::column::ColumnKey;
use super::{Cell, Grid};

/// The spec that each cell starts from. A cell keeps only the keys of any further agents, such as a second worker, and
/// replaces everything else.
#[derive(Clone, Debug)]
pub(super) struct SpecTemplate(RunSpec);

impl SpecTemplate {
    pub(super) fn of(spec: &RunSpec) -> Self {
        // Every cell clones the template, so drop the drift, which can hold long arguments.
        Self(spec.edited(|parts| parts.base_scenario.strategy.drift = None))
    }
}

impl Grid {
    pub(crate) fn spec(&self, cell: Cell) -> RunSpec {
        self.in_circumstances(&self.spec_without_circumstances(cell), cell.strategy, &self.circumstances)
    }

    pub(super) fn spec_without_circumstances(&self, cell: Cell) -> RunSpec {
        let SpecTemplate(template) = &self.spec_template;
        template.edited(|parts| {
            parts.base_scenario = self.base_scenario_of(cell);
            parts.circumstances.clear();
            self.set_key_of_column(cell.strategy, parts);
        })
    }

    /// Sets the first agent's key source in `parts`, which is a spec that is being edited.
    fn set_key_of_column(&self, column: usize, parts: &mut SpecParts) {
        let strategy = &self.strategies[column];
        match self.column_keys.get(column) {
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

    /// Adds `circumstances` to `spec`, which is a run in `column`.
    pub(super) fn in_circumstances(&self, spec: &RunSpec, column: usize, circumstances: &GridCircumstances) -> RunSpec {
        if circumstances.changes_nothing() {
            return spec.clone();
        }
        spec.edited(|parts| {
            circumstances.add_to(parts);
            // Pin the key again, because the circumstances can change which arguments are material. For example, an
            // e-mail's `subject` stops being material if the model only rewords it.
            if self.column_keys.get(column) == Some(&ColumnKey::PinnedKeyPreset) {
                parts.pin_key();
            }
        })
    }

    /// The cell that has exactly this run.
    pub(crate) fn cell_of(&self, spec: &RunSpec) -> Option<Cell> {
        let Scenario { fault, .. } = spec.base_scenario();
        self.cells().filter(|cell| self.faults[cell.fault] == *fault).find(|cell| self.spec(*cell) == *spec)
    }
}

/// Whether `source` makes the kind of key that the strategy asks for, such as a new key per attempt.
fn makes_key_for(source: &KeySource, strategy: &Strategy) -> bool {
    source.to_key_policy() == strategy.key
}
