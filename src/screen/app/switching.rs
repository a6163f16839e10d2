//! Switches the runs on screen: to another cell, contract or grid.
//!
//! A *cell* is one run of a grid. Each place has its own grid, and `self.place` is the top place.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::{Contract, Time};
use retryscope_core::sim::TooManyEvents;

use super::App;
use crate::explain::wording;
use crate::keys::step::{StepDirection, wrapping_step};
use crate::runs::grid::{Cell, Grid, Sets};
use crate::screens::run::state::{CodeSubject, RunState};

impl App {
    /// Pauses playback, and keeps the clock as close to its time as the new run allows. For example, a switch at 90 s
    /// to a run that ends at 34 s moves the clock to 34 s.
    pub(super) fn switch_run_keeping_clock(&mut self, cell: Cell) {
        self.player.pause();
        // A cell has no run if its simulation exceeds the event limit.
        if self.place.grid.run(cell).is_none() {
            return self.report_too_many_events();
        }
        // The code pane follows what the user changes: the harness for a strategy, and the service for a contract.
        if cell.strategy != self.place.grid.chosen.strategy {
            self.place.run.code_subject = CodeSubject::Harness;
        }
        let clamped_time = self.place.grid.select_cell(cell, self.clock_time());
        self.place.clock_time = clamped_time;
    }

    /// The new run plays if the previous run was playing.
    pub(super) fn switch_run_and_rewind(&mut self, cell: Cell) {
        let was_playing = self.player.playing;
        self.switch_run_keeping_clock(cell);
        // The switch fails if the run has too many events.
        if self.grid().chosen != cell {
            return;
        }
        self.pause_at(Time::ZERO);
        if was_playing {
            self.start_or_resume_playback();
        }
    }

    pub(super) fn report_too_many_events(&mut self) {
        self.show_problem(run_not_shown_message(TooManyEvents));
    }

    /// Like [`Self::try_replace_grid_and_rewind`], but shows any error to the user.
    pub(super) fn replace_grid_and_rewind(&mut self, grid: Grid) {
        if self.try_replace_grid_and_rewind(grid).is_err() {
            self.report_too_many_events();
        }
    }

    /// Like [`Self::replace_grid`], but also resets the clock and the state of the run screen.
    pub(super) fn try_replace_grid_and_rewind(&mut self, grid: Grid) -> Result<(), TooManyEvents> {
        self.place.run = RunState::default();
        self.replace_grid(grid)?;
        self.place.clock_time = Time::ZERO;
        Ok(())
    }

    /// Replaces the grid, keeping the clock and any run that was recorded from a real client.
    pub(super) fn replace_grid(&mut self, mut grid: Grid) -> Result<(), TooManyEvents> {
        // The new grid knows whether the recorded run is selected, but gets that run only from `inherit_recorded_run`.
        let selects_recorded_run = grid.shows_seen;
        // A recorded run needs no simulation, so it cannot exceed the event limit.
        if !selects_recorded_run && grid.run(grid.chosen).is_none() {
            return Err(TooManyEvents);
        }

        grid.inherit_recorded_run(&self.place.grid);
        self.place.grid = grid;
        self.clamp_clock_to_run();
        Ok(())
    }

    pub(super) fn cycle_contract(&mut self, way: StepDirection) {
        let contracts = self.place.grid.contracts();
        let next = wrapping_step(self.place.grid.contract_index(), contracts.len(), way);
        self.switch_contract(contracts[next].clone());
    }

    /// Switches every run to another contract, keeping the clock.
    pub(super) fn switch_contract(&mut self, contract: Contract) {
        if let Err(error) =
            self.replace_grid(self.place.grid.with_contract_and_sets(contract, self.place.grid.sets.clone()))
        {
            self.show_problem(format!("This contract cannot be shown: {error}."));
            return;
        }
        self.place.run.code_subject = CodeSubject::Service;
        self.player.pause();

        let number = self.place.grid.contract_index() + 1;
        let count = self.place.grid.contracts().len();
        let contract = &self.place.grid.base.contract;
        // The summary already describes the contract, so it needs no message.
        if !self.shows_summary() {
            let promise = self.trace().scenario().task.effect().substitute_nouns(&contract.brief());
            self.show_in_caption(format!(
                "Service {number} of {count}, {}: {promise}",
                wording::service_name(contract)
            ));
        }
    }

    /// Switches the grid to other sets of strategies and faults, such as every preset instead of the usual four.
    pub(super) fn switch_strategy_and_fault_sets(&mut self, sets: Sets) {
        // This cannot fail: every set includes the current run.
        _ = self.replace_grid(self.place.grid.with_contract_and_sets(self.place.grid.base.contract.clone(), sets));
    }

    /// Makes `spec` the current run, and rebuilds the other runs of the grid to match.
    pub(super) fn replace_current_run(&mut self, spec: &RunSpec) -> Result<(), TooManyEvents> {
        self.replace_grid(self.place.grid.around_edited_spec(spec))
    }
}

pub(super) fn run_not_shown_message(error: TooManyEvents) -> String {
    format!("This run cannot be shown: {error}.")
}
