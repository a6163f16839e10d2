//! Opens a single run over the current screen, and decides at which time its clock starts.
//!
//! The run comes from a list, from under a cursor, or from a lesson page. For example, Enter on "Compare" at 30 s
//! opens the selected run at 30 s, but a run from a list always opens at 0 s.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Time;

use crate::app::{App, Place, PlaceOrigin, PlaceView};
use crate::runs::grid::Grid;

impl App {
    /// Opens a run from a list, such as the incidents, paused at its start. `view` is the screen that will show it.
    pub(in crate::app) fn open_run(&mut self, view: PlaceView, run: &RunSpec) {
        // Reuse the current grid if it has the run, unless the user has switched its contract. A grid that was switched
        // from contract A to B remembers A, so "reset the contract" would give A to a run that was opened with B.
        let grid = self.grid();
        let reusable_cell = if grid.is_contract_switched() { None } else { grid.cell_of(run) };

        // The new place starts at 0 s, with a copy of the current grid. Either select the run in that copy, or build a
        // new grid around the run.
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

        // A run from the summary starts at 0 s, unless the user is resuming it. For example, the user leaves a run at
        // 30 s for the summary, and then opens the same run again. It continues at 30 s.
        let last_opened_cell = self.grid().chosen;
        let is_resuming = self.grid().cursor() == last_opened_cell && self.clock_time() < self.end_of_run();
        let restarts = self.shows_summary() && !is_resuming;

        // The *focused* run is the run under the cursor. Its new place inherits the time on the clock.
        self.push_place(self.new_place_for_focused_run(PlaceView::Run));
        if restarts {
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
    /// | A summary with a cursor, as on the talk's last page | The run under the cursor, from the start |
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
