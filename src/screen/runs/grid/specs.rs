//! Puts together the spec of one cell of a [`Grid`].
//!
//! A cell takes its strategy from the column, and its fault from the row. The rest of the `base` scenario and the
//! circumstances are the same in all cells.

use retryscope_core::model::Scenario;
use retryscope_core::model::spec::RunSpec;

use super::circumstances::GridCircumstances;

use super::{Cell, Grid};

impl Grid {
    pub(crate) fn spec(&self, cell: Cell) -> RunSpec {
        self.in_circumstances(&self.spec_without_circumstances(cell), cell.strategy, &self.circumstances)
    }

    pub(super) fn spec_without_circumstances(&self, cell: Cell) -> RunSpec {
        let spec = RunSpec::from_scenario(self.base_scenario_of(cell));
        if self.pins_each_run[cell.strategy] { spec.edited(Scenario::pin_key) } else { spec }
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
            circumstances: Vec::new(),
            about: about.clone(),
            expect: expect.clone(),
        }
    }

    /// Adds `circumstances` to `spec`, which is a run in `column`.
    pub(super) fn in_circumstances(&self, spec: &RunSpec, column: usize, circumstances: &GridCircumstances) -> RunSpec {
        if circumstances.changes_nothing() {
            return spec.clone();
        }
        spec.edited(|scenario| {
            circumstances.add_to(scenario);
            // Pin the key again, because the circumstances can change which arguments are material. For example, an
            // e-mail's `subject` stops being material if the model only rewords it.
            if self.pins_each_run[column] {
                scenario.pin_key();
            }
        })
    }

    /// The cell that has exactly this run.
    pub(crate) fn cell_of(&self, spec: &RunSpec) -> Option<Cell> {
        let Scenario { fault, .. } = spec.base_scenario();
        self.cells().filter(|cell| self.faults[cell.fault] == *fault).find(|cell| self.spec(*cell) == *spec)
    }
}
