//! Opens a screen, by pushing a new place onto the stack or by returning to an open place.
//!
//! A new screen usually starts on the *focused* run, the run that the user is looking at. For example, "Why" explains
//! the run under the cursor if it is opened from the summary.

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

    /// The stack index of a place that already shows this screen about the same run.
    fn depth_of_reusable_place(&self, view: PlaceView, grid: &Grid) -> Option<usize> {
        // These screens have one state for the whole app. Others, such as "Why", can be open twice, about two runs.
        let is_same_for_any_run =
            matches!(view, PlaceView::Incidents | PlaceView::Levels | PlaceView::Search | PlaceView::Advice);
        let depth = self.places().rposition(|open| {
            open.view() == view && (is_same_for_any_run || open.grid.current_spec() == grid.current_spec())
        })?;

        // The list of levels must never be open twice. The user has already agreed to lose any edits above it.
        if view == PlaceView::Levels {
            return Some(depth);
        }
        // Reusing a place closes the places above it, which would lose their edits.
        if self.has_edits_above(depth) { None } else { Some(depth) }
    }

    /// Opens a screen, or closes it if it is on top.
    pub(super) fn toggle_view(&mut self, view: PlaceView) {
        if self.active_view() == view { self.close_screen() } else { self.open_view(view) }
    }

    /// Opens a run from a list, paused at its start.
    pub(super) fn open_run(&mut self, view: PlaceView, run: &RunSpec) {
        self.push_place(Place::new(view, self.grid().clone(), Time::ZERO));

        // Reuse the current grid if it has the run, and the user has not switched its contract. After such a switch,
        // the key "reset the contract" would lead to the old grid's contract instead of this run's.
        match self.grid().cell_of(run) {
            Some(cell) if !self.grid().is_contract_switched() => self.switch_run_keeping_clock(cell),
            _ => self.replace_grid_and_rewind(Grid::with_presets_adapted_to(run)),
        }
        self.pause_at(Time::ZERO);
    }

    /// Opens the run under the cursor of the "Compare" screen or the summary.
    pub(super) fn open_run_under_cursor(&mut self) {
        // A cell has no run if its simulation has exceeded the event limit.
        if self.cell_under_cursor().is_some_and(|cell| self.grid().run(cell).is_none()) {
            return self.report_too_many_events();
        }

        // The summary keeps the clock of the run that was open last. If the user left that run midway, at 30 s, it
        // reopens at 30 s. Any other run of the summary restarts. "Compare" never restarts a run.
        let last_opened_cell = self.grid().chosen;
        let was_left_midway = self.grid().cursor() == last_opened_cell && self.clock_time() < self.end_of_run();
        let restarts = self.shows_summary() && !was_left_midway;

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
        // These two pages show finished runs. Rewind the run, so that the user can step through it.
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
