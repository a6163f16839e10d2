//! Opens a single run over the current screen, and decides at which time its clock starts.
//!
//! The run comes from a list, from under a cursor, or from a lesson page. For example, Enter on "Compare" at 30 s
//! opens the selected run at 30 s, but a run from a list always opens at 0 s.
//!
//! The *focused* run is the run under the cursor, or the run on screen if there is no cursor.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Time;

use crate::app::{App, Place, PlaceOrigin, PlaceView};
use crate::runs::grid::Grid;

impl App {
    /// Opens a run from a list, paused at its start.
    pub(in crate::app) fn open_run(&mut self, view: PlaceView, run: &RunSpec) {
        // Reuse the current grid if it has the run. But do not reuse a grid that the user has switched to another
        // service contract: the key that resets the contract would restore the grid's original one, not the run's.
        let grid = self.grid();
        let reusable_cell = if grid.is_contract_switched() { None } else { grid.cell_of(run) };

        // The new place starts with a copy of the current grid. Select the run in that copy, or replace the copy.
        self.push_place(Place::new(view, grid.clone(), Time::ZERO));
        match reusable_cell {
            Some(cell) => self.switch_run_keeping_clock(cell),
            None => self.replace_grid_and_rewind(Grid::with_presets_adapted_to(run)),
        }
        self.pause_at(Time::ZERO);
    }

    /// Opens the run under the cursor of the "Compare" screen or the summary.
    pub(in crate::app) fn open_run_under_cursor(&mut self) {
        // A cell has no run if its simulation has exceeded the event limit.
        if self.cell_under_cursor().is_some_and(|cell| self.grid().run(cell).is_none()) {
            return self.report_too_many_events();
        }

        // "Compare" always keeps the time on the clock. The summary does so only to resume a run. For example, outside
        // a talk, the user leaves a run at 30 s for the summary, and opens the same run again. It continues at 30 s.
        let is_same_run_again = self.grid().cursor() == self.grid().chosen;
        let keeps_time = !self.shows_summary() || (is_same_run_again && self.clock_time() < self.end_of_run());

        self.push_place(self.new_place_for_focused_run(PlaceView::Run));
        if !keeps_time {
            self.pause_at(Time::ZERO);
        }
    }

    /// Opens a screen on which the user can explore what the lesson page shows. Esc on a page does this.
    ///
    /// | The page | The new screen shows |
    /// |---|---|
    /// | The title page | Its run, from the start |
    /// | Another page with a run | That run, at the same time |
    /// | A summary (the table of all runs) without a cursor | That summary |
    /// | A summary with a cursor | The run under the cursor, from the start |
    pub(in crate::app) fn explore_page(&mut self) {
        let summary_has_cursor = self.is_on_selectable_summary();
        let opens_summary = self.shows_summary() && !summary_has_cursor;
        let restarts = self.lesson_or_quiz.is_title_page() || summary_has_cursor;

        let place = self.new_place_for_focused_run(if opens_summary { PlaceView::Summary } else { PlaceView::Run });
        self.push_place(place.opened_by(PlaceOrigin::EscapeFromPage));
        if restarts {
            self.pause_at(Time::ZERO);
        }
    }
}
