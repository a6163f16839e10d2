//! Tells whether an existing grid of runs can be reused in place of a new one.
//!
//! When a speaker presses `s`, the app needs the talk's 16 runs: `Grid::around_spec(spec)`, which varies the strategy
//! (columns) and the fault (rows) of the talk's spec. A summary may be open already, but the speaker may have changed
//! its contract or its timeout. Building a grid to compare with would simulate every cell, so this compares the inputs.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Scenario;

use super::column::Column;
use super::column_list::list_columns;
use super::{Grid, Sets};

impl Grid {
    /// Whether `Self::around_spec(spec)` would have the same runs as this grid.
    pub(crate) fn matches_grid_around(&self, spec: &RunSpec) -> bool {
        let has_standard_presets = self.sets == Sets::default();
        !self.has_recorded_run()
            && has_standard_presets
            && self.circumstances() == spec.circumstances()
            && self.has_keys_and_timeouts_for(spec)
            && self.has_cell_for(spec.base_scenario())
            && !self.has_custom_cells_besides(spec.base_scenario())
    }

    /// Two grids with the same presets can still differ. After an edit, for example, the presets take the new timeout.
    fn has_keys_and_timeouts_for(&self, spec: &RunSpec) -> bool {
        // A new grid has had no edits.
        let own_columns = [];
        let preset_timeout = None;
        let expected =
            list_columns(&self.sets, &own_columns, &Column::of_spec(spec), self.has_rewording(), preset_timeout);

        let has_same_keys = expected.iter().map(|column| &column.key).eq(&self.details.column_keys);
        let has_same_timeouts =
            expected.iter().zip(&self.strategies).all(|(column, actual)| column.strategy.timeout == actual.timeout);
        has_same_keys && has_same_timeouts
    }

    /// A cell is the grid's `base` scenario, with the strategy of its column and the fault of its row.
    fn has_cell_for(&self, scenario: &Scenario) -> bool {
        let Scenario { strategy, fault, .. } = scenario;
        let cell = Scenario { strategy: strategy.clone(), fault: fault.clone(), ..self.base.clone() };
        let has_same_shared_settings = cell == *scenario;
        has_same_shared_settings && self.strategies.contains(strategy) && self.faults.contains(fault)
    }

    /// Whether the user's own scenarios have added a column or a row that a grid around `scenario` would lack.
    fn has_custom_cells_besides(&self, scenario: &Scenario) -> bool {
        let presets = &self.sets;
        self.own.iter().any(|own| {
            let adds_column = own.strategy != scenario.strategy && !presets.strategies.contains(&own.strategy);
            let adds_row = own.fault != scenario.fault && !presets.faults.contains(&own.fault);
            adds_column || adds_row
        })
    }
}
