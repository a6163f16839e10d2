//! Opens a single run over the current screen, and decides at which time its clock starts.
//!
//! The run comes from a list, from under a cursor, or from a lesson page. For example, Enter on "Compare" at 30 s
//! opens the selected run at 30 s, but a run from a list always opens at 0 s.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Time;

use crate::app::{App, Place, PlaceOrigin, PlaceView};
use crate::runs::grid::Grid;

impl App {
    /// Opens a run from a list, paused at its start.
    pub(in crate::app) fn open_run(&mut self, view: PlaceView, run: &RunSpec) {
        // Reuse the current grid if it has the run, unless the user has switched its service contract. Without that
        // exception, this could happen:
        // 1. The grid starts with a service that honours keys, and `p` switches it to one that ignores them.
        // 2. The user opens a listed run whose service also ignores keys, so the grid is reused.
        // 3. `0` resets the grid's contract. The service now honours keys, which it never did in the listed run.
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

        let restarts = self.shows_summary() && !self.is_cursor_on_current_run_before_its_end();
        // The *focused* run is the one that the user is looking at. Its new place keeps the time on the clock.
        self.push_place(self.new_place_for_focused_run(PlaceView::Run));
        if restarts {
            self.pause_at(Time::ZERO);
        }
    }

    /// Such a run continues instead of restarting. For example, if the summary took over a run's grid and clock at
    /// 30 s, reopening that run continues at 30 s.
    fn is_cursor_on_current_run_before_its_end(&self) -> bool {
        let current_run = self.grid().chosen;
        self.grid().cursor() == current_run && self.clock_time() < self.end_of_run()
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
