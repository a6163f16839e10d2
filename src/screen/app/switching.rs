//! Switches the runs on screen: to another cell, contract or grid, or to the edited run.
//!
//! A *grid* holds every strategy under every fault, and a *cell* is one of those runs. Each *place*, an entry in the
//! stack of open screens, has its own grid. `grid.seen` is a run that was recorded from a real client, if there is one.

use retryscope_core::model::{Contract, Time};
use retryscope_core::sim::TooManyEvents;

use super::{App, Origin, Place, View};
use crate::explain::wording;
use crate::keys::step::{StepDirection, wrapping_step};
use crate::runs::grid::{Cell, Grid, Sets};
use crate::screens::reply::SaveRequest;
use crate::screens::run::state::{CodeSubject, RunState};

impl App {
    /// Switches to a cell's run, keeping the clock.
    pub(super) fn select_run(&mut self, cell: Cell) {
        self.player.pause();
        if self.place.grid.run(cell).is_none() {
            return self.report_too_many_events();
        }
        // The code pane follows what the user changes: the harness for a strategy, and the service for a contract.
        if cell.strategy != self.place.grid.chosen.strategy {
            self.place.run.code_subject = CodeSubject::Harness;
        }
        self.place.at = self.place.grid.select_cell(cell, self.place.at);
    }

    /// Switches to a cell's run at its start. It plays if the previous run was playing.
    pub(super) fn switch_run(&mut self, cell: Cell) {
        let was_playing = self.player.playing;
        self.select_run(cell);
        // The switch fails if the run has too many events.
        if self.grid().chosen != cell {
            return;
        }
        self.pause_at(Time::ZERO);
        if was_playing {
            self.play_on();
        }
    }

    pub(super) fn report_too_many_events(&mut self) {
        self.show_problem(format!("This run cannot be shown: {TooManyEvents}."));
    }

    /// Replaces the grid, and resets the clock and the state of the run screen.
    pub(super) fn open_grid(&mut self, grid: Grid) {
        self.place.run = RunState::default();
        match self.replace_grid(grid) {
            Ok(()) => self.place.at = Time::ZERO,
            Err(TooManyEvents) => self.report_too_many_events(),
        }
    }

    /// Replaces the grid, keeping the clock and any recorded run.
    pub(super) fn replace_grid(&mut self, mut grid: Grid) -> Result<(), TooManyEvents> {
        if !grid.shows_seen {
            grid.run(grid.chosen).ok_or(TooManyEvents)?;
        }
        grid.seen = self.place.grid.seen.take();
        self.place.grid = grid;
        self.set_clock(self.place.at);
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
        // The summary describes the contract itself.
        if self.drawn_view() != View::Summary {
            let promise = self.trace().scenario().task.effect().substitute_nouns(&contract.brief());
            self.show_news(format!("Service {number} of {count}, {}: {promise}", wording::service(contract)));
        }
    }

    /// Switches the grid to other sets of strategies and faults, such as every preset instead of the usual four.
    pub(super) fn show_sets(&mut self, sets: Sets) {
        // This cannot fail: every set includes the current run.
        _ = self.replace_grid(self.place.grid.with_contract_and_sets(self.place.grid.base.contract.clone(), sets));
    }

    /// Runs the edited scenario, keeping the clock. An edit that exceeds the event limit is undone.
    pub(super) fn show_edited(&mut self) {
        let Some(spec) = self.editor_state().map(|edit| edit.spec().clone()) else { return };
        let was_at_end = self.place.at >= self.end_of_run();
        if let Err(error) = self.replace_grid(self.place.grid.around_edited_spec(&spec)) {
            if let Some(edit) = &mut self.analysis.edit {
                edit.undo();
                edit.refused = Some(format!("{error}."));
            }
            return;
        }

        // In a level of the game, every edit is graded.
        if self.is_in_level() {
            let has_new_progress = self.analysis.challenges.grade_run(self.place.grid.current_run());
            if has_new_progress {
                self.save_request = Some(SaveRequest::Progress);
            }
            self.set_clock(self.trace().end());
            return;
        }

        if was_at_end {
            self.set_clock(self.end_of_run());
        }
        // These screens are about the run from before the edit. Find the place from which they were opened.
        let source_depth = self.places().rposition(|place| {
            !matches!(place.view(), View::Editor | View::Why | View::WhatIf | View::Search | View::Advice)
        });
        self.put_current_run_below_top(source_depth.unwrap_or(0), Origin::Edit);
    }

    /// Makes Esc lead to the current run, which has been edited or reloaded. The places between `depth` and the top
    /// close. With `depth` 0, the stack `Run, Why, Editor` becomes `edited Run, Editor`, and `Summary, Editor` becomes
    /// `Summary, edited Run, Editor`.
    pub(super) fn put_current_run_below_top(&mut self, depth: usize, origin: Origin) {
        if self.depth() == 0 {
            return;
        }
        let run = Place::new(View::Run, self.grid().clone(), self.clock_time()).opened_by(origin);
        let top = Place::new(self.view(), self.grid().clone(), self.clock_time());

        // Closing places can reset the editor's state, so set that aside meanwhile.
        let edit = self.analysis.edit.take();
        self.unwind_to(depth);
        if self.view() == View::Run {
            self.replace_top(run);
        } else {
            self.push(run);
        }
        if top.view() != View::Run {
            self.push(top);
        }
        self.analysis.edit = edit;
    }

    /// Whether going back to this depth would discard an edited run.
    pub(super) fn has_edits_above(&self, depth: usize) -> bool {
        self.places().skip(depth + 1).any(|place| matches!(place.origin, Origin::Edit))
    }
}
