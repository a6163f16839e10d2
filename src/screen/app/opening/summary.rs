//! Opens the summary when the user presses `s`, and chooses the grid that it shows.
//!
//! Usually the summary copies the grid of the screen on which `s` was pressed. But suppose that a speaker leaves the
//! lesson, tries another service contract, and then presses `s`. The audience should see the talk's 16 runs, so the
//! lesson supplies the grid.
//!
//! If the wanted summary is already open lower in the stack, the app goes back to it instead of opening a second one.

use retryscope_core::internal::spec::{HasSpec as _, RunSpec};

use crate::app::{App, Place, PlaceOrigin, PlaceView};
use crate::runs::grid::{Cell, Grid, Sets};

impl App {
    /// Opens the summary, with its cursor on the run that the user was looking at. `origin` says how the user got here.
    pub(in crate::app) fn open_summary(&mut self, origin: PlaceOrigin) {
        let source_grid = self.grid_of_open_screen();
        let talk_spec = self.spec_of_talk_summary();

        // Go back to an open summary, unless that would close a screen on which the user has edited a run.
        if let Some(depth) = self.depth_of_open_summary(talk_spec.as_ref(), &source_grid)
            && !self.has_edits_above(depth)
        {
            self.close_screens_above(depth);
        } else {
            let grid = match &talk_spec {
                // Build the talk's 16 runs afresh.
                Some(spec) => Grid::with_unchanged_presets(spec),
                None => source_grid.clone(),
            };
            self.push_place(Place::new(PlaceView::Summary, grid, self.clock_time()).opened_by(origin));
            self.clamp_clock_to_run();
        }

        // The two grids may differ, so look up the user's strategy and fault in the summary's grid.
        let summary_grid = self.grid();
        let cell = source_grid.chosen_cell_in(summary_grid);
        self.move_summary_cursor_to(cell);
    }

    /// A copy of the runs of the screen on which `s` was pressed.
    fn grid_of_open_screen(&self) -> Grid {
        if self.active_view() == PlaceView::Game { self.grid_for_game() } else { self.grid().clone() }
    }

    /// A game's run belongs to no grid, so this builds one around it. But a game in progress has no complete run yet,
    /// and uses the grid of the previous screen.
    fn grid_for_game(&self) -> Grid {
        let is_in_progress = self.current_game().is_some_and(|game| !game.is_over());
        if is_in_progress {
            let previous_place = self.place_below().unwrap_or(&self.place);
            return previous_place.grid.clone();
        }
        Grid::with_presets_adapted_to(self.focused_run().spec())
    }

    /// The spec from which the talk's 16 runs are made, by varying its strategy and its fault. `None` outside a talk,
    /// or if the lesson has no page with a summary.
    fn spec_of_talk_summary(&self) -> Option<RunSpec> {
        // The lesson was the program's first screen, or the user has opened it since and is on one of its pages.
        let is_talk = self.started_with_lesson() || self.is_on_lesson_page();
        if is_talk { self.main_lesson().summary_run() } else { None }
    }

    /// The index in the stack of an open summary to go back to, which is either a summary screen or a lesson page.
    fn depth_of_open_summary(&self, talk_spec: Option<&RunSpec>, source_grid: &Grid) -> Option<usize> {
        for (depth, place) in self.places().enumerate().rev() {
            if place.view() != PlaceView::Summary {
                continue;
            }
            let has_wanted_runs = match talk_spec {
                // In a talk, the screen must have exactly the talk's 16 runs.
                Some(spec) => place.grid.matches_fresh_grid_for(spec),
                // Otherwise, it only needs the run that the user was looking at.
                None => place.grid.cell_of(source_grid.current_spec()).is_some(),
            };
            if has_wanted_runs {
                return Some(depth);
            }
        }

        // The summary that closes the talk has a cursor, so that page can serve as the summary screen. The summaries on
        // earlier pages have no cursor.
        let is_on_closing_summary = self.lesson_or_quiz.is_on_last_summary_of_main_lesson();
        if is_on_closing_summary { self.depth_of(PlaceView::LessonPage) } else { None }
    }

    /// Highlights a cell of the summary on screen, without opening its run.
    pub(in crate::app) const fn move_summary_cursor_to(&mut self, cell: Cell) {
        self.place.grid.set_cursor(cell);
    }

    /// Makes the summary the only open screen. `sets` says which strategies and faults it lists. "Matrix" is the
    /// summary's released name.
    pub fn show_matrix(&mut self, sets: Sets) {
        self.reset_stack_to(PlaceView::Summary);
        self.switch_strategy_and_fault_sets(sets);
    }
}
