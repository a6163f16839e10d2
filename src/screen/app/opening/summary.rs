//! Opens the summary when the user presses `s`, and chooses the grid that it shows.
//!
//! Usually the summary copies the grid of the screen on which `s` was pressed. But suppose that a speaker leaves the
//! lesson, tries another service contract, and then presses `s`. The audience should see the talk's 16 runs, so the
//! lesson supplies the grid.
//!
//! If the wanted summary is already open lower in the stack, the app goes back to it instead of opening a second one.

use retryscope_core::internal::spec::RunSpec;

use crate::app::{App, Place, PlaceOrigin, PlaceView};
use crate::runs::grid::{Cell, Grid, Sets};

impl App {
    /// Opens the summary, with its cursor on the run that the user was looking at.
    pub(in crate::app) fn open_summary(&mut self, origin: PlaceOrigin) {
        // A game keeps its run outside its screen's grid, so that grid cannot simply be copied.
        let is_in_game = self.active_view() == PlaceView::Game;
        let previous_grid =
            if is_in_game { self.new_place_for_focused_run(PlaceView::Summary).grid } else { self.grid().clone() };
        let talk_spec = self.spec_of_talk_summary();

        // Going back closes every place above the summary, which would discard any edits in those places.
        if let Some(depth) = self.depth_of_open_summary(talk_spec.as_ref(), &previous_grid)
            && !self.has_edits_above(depth)
        {
            self.close_screens_above(depth);
        } else {
            let grid = match &talk_spec {
                Some(spec) => Grid::with_unchanged_presets(spec),
                None => previous_grid.clone(),
            };
            self.push_place(Place::new(PlaceView::Summary, grid, self.clock_time()).opened_by(origin));
            self.clamp_clock_to_run();
        }

        let cell_of_previous_run = previous_grid.chosen_cell_in(self.grid());
        self.move_summary_cursor_to(cell_of_previous_run);
    }

    /// The talk's 16 runs are this spec with each strategy and each fault. It comes from the lesson's summary page.
    /// `None` outside a talk, or if the lesson has no such page.
    fn spec_of_talk_summary(&self) -> Option<RunSpec> {
        // The lesson was the program's first screen, or the user has opened it since and is on one of its pages.
        let is_talk = self.started_with_lesson() || self.is_on_lesson_page();
        if is_talk { self.main_lesson().summary_run() } else { None }
    }

    /// The stack index of the topmost summary that has the talk's runs or, without a `talk_spec`, the user's current
    /// run.
    fn depth_of_open_summary(&self, talk_spec: Option<&RunSpec>, previous_grid: &Grid) -> Option<usize> {
        for (depth, place) in self.places().enumerate().rev() {
            if place.view() != PlaceView::Summary {
                continue;
            }
            let has_wanted_runs = match talk_spec {
                Some(spec) => place.grid.matches_fresh_grid_for(spec),
                None => place.grid.cell_of(previous_grid.current_spec()).is_some(),
            };
            if has_wanted_runs {
                return Some(depth);
            }
        }

        // The lesson also counts as an open summary if it is on its summary page.
        if self.lesson_or_quiz.is_on_last_summary_of_talk() { self.depth_of(PlaceView::LessonPage) } else { None }
    }

    /// Highlights a cell of the summary on screen, without opening its run.
    pub(in crate::app) const fn move_summary_cursor_to(&mut self, cell: Cell) {
        self.place.grid.set_cursor(cell);
    }

    /// Makes the summary of these strategies and faults the first screen. "Matrix" is the released name.
    pub fn show_matrix(&mut self, sets: Sets) {
        self.reset_stack_to(PlaceView::Summary);
        self.switch_strategy_and_fault_sets(sets);
    }
}
