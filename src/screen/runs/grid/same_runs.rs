//! Tells whether an existing grid of runs can be reused in place of a new one.
//!
//! A grid has a column for each strategy and a row for each fault. A *fresh* grid for a spec has the four preset
//! strategies and faults, unchanged. If the spec's strategy or fault is not among those, it adds a column or a row.
//!
//! When a speaker presses `s`, the app needs a fresh grid, to show the talk's 16 runs. A grid may be open already, but
//! the speaker may have changed its contract or its timeout. Building a fresh grid to compare with would simulate
//! every cell, so this module compares only the inputs.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Scenario;

use super::column::StrategyColumn;
use super::column_list::list_columns;
use super::{Grid, Sets};

impl Grid {
    /// Whether this grid has the same runs as a fresh grid for `spec`.
    pub(crate) fn matches_fresh_grid_for(&self, spec: &RunSpec) -> bool {
        let has_standard_presets = self.sets == Sets::default();
        // A fresh grid has only simulated runs, and none that was recorded from a real client.
        !self.has_recorded_run()
            && has_standard_presets
            && self.circumstances() == spec.circumstances()
            && self.has_keys_and_timeouts_for(spec)
            && self.has_cell_for(spec.base_scenario())
            && !self.has_custom_cells_besides(spec.base_scenario())
    }

    /// Whether each column has the same kind of key and the same timeout as in a fresh grid.
    ///
    /// For example, editing the timeout to 10 s changes the presets of the open grid too. In a fresh grid, the presets
    /// always wait 30 s.
    fn has_keys_and_timeouts_for(&self, spec: &RunSpec) -> bool {
        let columns_from_edits = [];
        let timeout_override = None;
        // If the model rewords its retries, a grid also gets a column with a hashed key, to show that key failing.
        let model_rewords = self.has_rewording();
        let fresh_columns = list_columns(
            &self.sets,
            &columns_from_edits,
            &StrategyColumn::of_spec(spec),
            model_rewords,
            timeout_override,
        );

        let has_same_keys = fresh_columns.iter().map(|column| &column.key).eq(&self.column_keys);
        let has_same_timeouts = fresh_columns
            .iter()
            .zip(&self.strategies)
            .all(|(column, actual)| column.strategy.timeout == actual.timeout);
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

    /// Whether the user's scenario adds a column or a row that a fresh grid for `wanted` would lack.
    fn has_custom_cells_besides(&self, wanted: &Scenario) -> bool {
        let presets = &self.sets;
        let user_scenarios = &self.own;
        user_scenarios.iter().any(|Scenario { strategy, fault, .. }| {
            let adds_column = *strategy != wanted.strategy && !presets.strategies.contains(strategy);
            let adds_row = *fault != wanted.fault && !presets.faults.contains(fault);
            adds_column || adds_row
        })
    }
}
