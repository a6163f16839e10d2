//! Tells whether an existing grid of runs can be reused in place of a new one.
//!
//! A grid has a column for each strategy and a row for each fault. It lists the *presets*, which are built in, and then
//! any custom strategy or fault from the user's own scenario.
//!
//! When a speaker presses `s`, the app needs the talk's 16 runs, with all presets unchanged. A grid may be
//! open already, but the speaker may have changed its contract or its timeout. Building a new grid to compare with
//! would simulate every cell, so this module compares only the inputs.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Scenario;

use super::column::Column;
use super::column_list::list_columns;
use super::{Grid, Sets};

impl Grid {
    /// Whether `Self::around_spec_sharing_nothing(spec)` would have the same runs as this grid.
    pub(crate) fn matches_grid_around(&self, spec: &RunSpec) -> bool {
        let has_standard_presets = self.sets == Sets::default();
        // A new grid has only simulated runs, and none that was recorded from a real client.
        !self.has_recorded_run()
            && has_standard_presets
            && self.circumstances() == spec.circumstances()
            && self.has_keys_and_timeouts_for(spec)
            && self.has_cell_for(spec.base_scenario())
            && !self.has_custom_cells_besides(spec.base_scenario())
    }

    /// Whether each column has the kind of key and the timeout that a new grid around `spec` would give it.
    ///
    /// For example, if the user edits their scenario's timeout, the preset columns take that timeout too. A new grid
    /// would give the presets their default timeouts.
    fn has_keys_and_timeouts_for(&self, spec: &RunSpec) -> bool {
        // A new grid has no columns from earlier edits, and does not override the timeout of the presets.
        let columns_from_edits = [];
        let timeout_override = None;
        let expected = list_columns(
            &self.sets,
            &columns_from_edits,
            &Column::of_spec(spec),
            self.has_rewording(),
            timeout_override,
        );

        let has_same_keys = expected.iter().map(|column| &column.key).eq(&self.details.column_keys);
        let has_same_timeouts =
            expected.iter().zip(&self.strategies).all(|(column, actual)| column.strategy.timeout == actual.timeout);
        has_same_keys && has_same_timeouts
    }

    /// Whether one of the cells is exactly `scenario`. A cell takes its strategy from its column, its fault from its
    /// row, and all other settings from `self.base`.
    fn has_cell_for(&self, scenario: &Scenario) -> bool {
        let Scenario { strategy, fault, .. } = scenario;
        if !self.strategies.contains(strategy) || !self.faults.contains(fault) {
            return false;
        }
        // The column and the row exist. Their cell may still differ in another setting, such as the contract.
        let cell = Scenario { strategy: strategy.clone(), fault: fault.clone(), ..self.base.clone() };
        cell == *scenario
    }

    /// Whether this grid has a custom column or row that a grid around `scenario` would lack. Custom columns and rows
    /// come from `self.own`, which holds the user's scenario as opened and as last edited.
    fn has_custom_cells_besides(&self, scenario: &Scenario) -> bool {
        let presets = &self.sets;
        self.own.iter().any(|own| {
            let adds_column = own.strategy != scenario.strategy && !presets.strategies.contains(&own.strategy);
            let adds_row = own.fault != scenario.fault && !presets.faults.contains(&own.fault);
            adds_column || adds_row
        })
    }
}
