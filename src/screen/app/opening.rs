//! Opens a screen. The open screens form a stack of places, and each place has its own grid of runs. Opening a screen
//! either pushes a new place, or returns to a place that already shows that screen.
//!
//! A new screen usually starts on the *focused* run, the run that the user is looking at. For example, "Why" explains
//! the run under the cursor if it is opened from the summary.
//!
//! A grid remembers two cells. `chosen` is its *current run*, and `cursor()` is the cell that the summary highlights.

mod focus;
mod levels;
mod preparation;
mod shortcuts;
mod summary;

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Time;

use super::{App, Place, PlaceOrigin, PlaceView};
use crate::runs::grid::Grid;

impl App {
    /// Opens the screen that `view` names, or returns to that screen if it is open already.
    pub(super) fn open_view(&mut self, view: PlaceView) {
        let new_place = match view {
            // Every place needs a grid. These two lists are not about the focused run, so any grid will do.
            PlaceView::Incidents | PlaceView::Levels => Place::new(view, self.grid().clone(), self.clock_time()),
            _ => self.new_place_for_focused_run(view),
        };

        // The new place is not needed if an open one shows the same thing.
        if let Some(depth) = self.depth_of_reusable_place(view, &new_place.grid) {
            return self.close_screens_above(depth);
        }
        self.push_place(new_place);
        self.prepare_screen_state();
    }

    /// The stack index of an open place to return to, instead of opening `view` on the current run of `grid`.
    fn depth_of_reusable_place(&self, view: PlaceView, grid: &Grid) -> Option<usize> {
        // These screens are reused whichever run they were opened from. Others, such as "Why", must show the same run.
        let is_same_for_any_run =
            matches!(view, PlaceView::Incidents | PlaceView::Levels | PlaceView::Search | PlaceView::Advice);
        let depth = self.places().rposition(|open| {
            open.view() == view && (is_same_for_any_run || open.grid.current_spec() == grid.current_spec())
        })?;

        // The list of levels must never be open twice.
        if view == PlaceView::Levels {
            return Some(depth);
        }
        // Returning to a place closes the places above it. If that would discard the user's edits of a run, open a
        // second copy of the screen instead.
        if self.has_edits_above(depth) { None } else { Some(depth) }
    }

    /// Opens a screen, or closes it if it is on top.
    pub(super) fn toggle_view(&mut self, view: PlaceView) {
        if self.active_view() == view { self.close_screen() } else { self.open_view(view) }
    }

    /// Opens a run from a list, paused at its start.
    pub(super) fn open_run(&mut self, view: PlaceView, run: &RunSpec) {
        // Reuse the current grid if it has the run. But a grid remembers the service contract that it started with,
        // so that the user can go back to it. After a switch of contract, it would remember the wrong one for `run`.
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
    pub(super) fn open_run_under_cursor(&mut self) {
        // A cell has no run if its simulation has exceeded the event limit.
        if self.cell_under_cursor().is_some_and(|cell| self.grid().run(cell).is_none()) {
            return self.report_too_many_events();
        }

        // A run from "Compare" keeps the time on the clock. A run from the summary opens at its start, unless it was
        // left midway: a user who leaves a run at 30 s, and opens it again, continues at 30 s.
        let cell_of_current_run = self.grid().chosen;
        let is_same_run_again = self.grid().cursor() == cell_of_current_run;
        let was_left_midway = is_same_run_again && self.clock_time() < self.end_of_run();
        let restarts = self.shows_summary() && !was_left_midway;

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
    /// | A summary with a cursor | The run under the cursor, from the start |
    pub(super) fn explore_page(&mut self) {
        let summary_has_cursor = self.is_on_selectable_summary();
        let opens_summary = self.shows_summary() && !summary_has_cursor;
        let restarts = self.lesson_or_quiz.is_title_page() || summary_has_cursor;

        let place = self.new_place_for_focused_run(if opens_summary { PlaceView::Summary } else { PlaceView::Run });
        self.push_place(place.opened_by(PlaceOrigin::EscapeFromPage));
        if restarts {
            self.pause_at(Time::ZERO);
        }
    }

    /// Makes this screen the only open one, with the current runs.
    pub(super) fn reset_stack_to(&mut self, view: PlaceView) {
        let root = Place::new(view, self.grid().clone(), self.clock_time());
        self.close_screens_above(0);
        self.replace_top(root);
    }
}
