//! Opens screens.
//!
//! The open screens, or *places*, form a stack. A place has a `PlaceView`, which names the screen, a clock, and a *grid* of
//! runs: every strategy under every fault. One cell of the grid holds the *current* run.
//!
//! A new place usually starts on the run that the user is looking at, the *focused* run. On most screens, that is the
//! current run. But the summary and "Compare" also have a cursor, and there the run under the cursor is focused.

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
    /// Opens a view of the focused run, or returns to that view if it is open already.
    pub(super) fn open_view(&mut self, view: PlaceView) {
        let place = match view {
            // Every place needs a grid. These two lists are not about the focused run, so any grid will do.
            PlaceView::Incidents | PlaceView::Levels => Place::new(view, self.grid().clone(), self.clock_time()),
            _ => self.new_place_for_focused_run(view),
        };

        if let Some(depth) = self.depth_of_reusable_place(view, &place.grid) {
            return self.close_screens_above(depth);
        }
        self.push_place(place);
        self.prepare_screen_state();
    }

    /// Finds an open place that already shows the current run of `grid` in this view, and returns its index in the
    /// stack.
    ///
    /// Returning to a place closes every place above it. If the user has edited the scenario in one of those places,
    /// the edits would be lost, so the place is usually not reused.
    fn depth_of_reusable_place(&self, view: PlaceView, grid: &Grid) -> Option<usize> {
        // These screens have one state for the whole app. Others, such as "Why", can be open twice, about two runs.
        let is_same_for_any_run =
            matches!(view, PlaceView::Incidents | PlaceView::Levels | PlaceView::Search | PlaceView::Advice);
        let depth = self.places().rposition(|open| {
            open.view() == view && (is_same_for_any_run || open.grid.current_spec() == grid.current_spec())
        })?;
        // The list of levels must never be open twice, so it is reused even if edits are lost. The user has already
        // confirmed that loss.
        let may_discard_edits = view == PlaceView::Levels;
        (may_discard_edits || !self.has_edits_above(depth)).then_some(depth)
    }

    /// Opens a view, or closes it if it is on top.
    pub(super) fn toggle_view(&mut self, view: PlaceView) {
        if self.active_view() == view { self.close_screen() } else { self.open_view(view) }
    }

    /// Opens a run from a list, paused at its start.
    pub(super) fn open_run(&mut self, view: PlaceView, run: &RunSpec) {
        // The new place starts with a copy of the current grid.
        self.push_place(Place::new(view, self.grid().clone(), Time::ZERO));
        match self.grid().cell_of(run) {
            Some(cell) if !self.grid().is_contract_switched() => self.switch_run_keeping_clock(cell),
            // The copy lacks the run, or the user has switched it to another contract. Build a new grid, in which
            // every strategy gets this run's timeout, crash and rewording.
            _ => self.replace_grid_and_rewind(Grid::with_presets_adapted_to(run)),
        }
        // Whichever way the run was found, show it from its start.
        self.pause_at(Time::ZERO);
    }

    /// Opens the run under the cursor of the "Compare" screen or the summary.
    pub(super) fn open_run_under_cursor(&mut self) {
        // A run from the summary starts at zero, unless the user returns to the run that they left midway.
        let current_cell = self.grid().chosen;
        let is_cursor_on_current_run = self.grid().cursor() == current_cell;
        let was_left_midway = is_cursor_on_current_run && self.clock_time() < self.end_of_run();
        let restarts = self.shows_summary() && !was_left_midway;

        // A cell has no run if its simulation has exceeded the event limit.
        if self.cell_under_cursor().is_some_and(|cell| self.grid().run(cell).is_none()) {
            return self.report_too_many_events();
        }
        self.push_place(self.new_place_for_focused_run(PlaceView::Run));
        if restarts {
            self.pause_at(Time::ZERO);
        }
    }

    /// Opens what the lesson page shows as a screen of its own:
    ///
    /// | The page shows | The new screen shows |
    /// |---|---|
    /// | A run | The same run |
    /// | A summary without a cursor | The summary |
    /// | A summary with a cursor | The run under the cursor |
    pub(super) fn open_page_as_screen(&mut self) {
        let summary_has_cursor = self.is_on_selectable_summary();
        let opens_summary = self.shows_summary() && !summary_has_cursor;
        // The title page and a summary show runs at their end, where the user would have nothing left to step through.
        let restarts = self.lesson_or_quiz.is_title_page() || summary_has_cursor;

        let place = self.new_place_for_focused_run(if opens_summary { PlaceView::Summary } else { PlaceView::Run });
        self.push_place(place.opened_by(PlaceOrigin::EscapeFromPage));
        if restarts {
            self.pause_at(Time::ZERO);
        }
    }

    /// Makes a view the only open screen, with the current runs.
    pub(super) fn reset_stack_to(&mut self, view: PlaceView) {
        let root = Place::new(view, self.grid().clone(), self.clock_time());
        self.close_screens_above(0);
        self.replace_top(root);
    }
}
