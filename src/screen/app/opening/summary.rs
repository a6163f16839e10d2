//! Opens the summary, which shows a *grid* of runs: every strategy under every fault.
//!
//! During a talk, the summary has the talk's own grid, whatever the speaker has explored since. Otherwise it has the
//! grid of the current screen. If the stack of open screens (`places`) already has that summary, the app returns there.

use retryscope_core::internal::spec::RunSpec;

use crate::app::{App, Origin, Place, View};
use crate::runs::grid::{Cell, Grid, Sets};

impl App {
    /// Opens the summary, with its cursor on the current run.
    pub(in crate::app) fn open_summary(&mut self, origin: Origin) {
        let is_talk = self.started_with_lesson() || self.is_on_page();
        // The grid of the talk's summary is built around this run.
        let talk_run = if is_talk { self.main_lesson().summary_run() } else { None };
        // A game keeps its run outside its screen's grid.
        let current = if self.view() == View::Game {
            self.place_for_focused_run(View::Summary).grid
        } else {
            self.grid().clone()
        };

        if let Some(depth) = self.depth_of_summary(talk_run.as_ref(), &current)
            && !self.has_edits_above(depth)
        {
            self.unwind_to(depth);
        } else {
            let grid = match &talk_run {
                Some(run) => Grid::around_spec(run),
                None => current.clone(),
            };
            self.push(Place::new(View::Summary, grid, self.clock_time()).opened_by(origin));
            self.clamp_clock_to_run();
        }
        self.move_summary_cursor_to(current.chosen_cell_in(self.grid()));
    }

    /// The current run stays the same until the user opens the cell.
    pub(in crate::app) const fn move_summary_cursor_to(&mut self, cell: Cell) {
        self.place.grid.choice = cell;
    }

    /// The depth of a summary that is open already, with the talk's runs or, outside a talk, with the current run.
    /// The lesson's last summary counts if there is no other.
    fn depth_of_summary(&self, talk_run: Option<&RunSpec>, current: &Grid) -> Option<usize> {
        for (depth, place) in self.places().enumerate().rev() {
            if place.view() != View::Summary {
                continue;
            }
            let has_wanted_runs = match talk_run {
                Some(run) => place.grid.has_runs_around(run),
                None => place.grid.cell_of(current.current_spec()).is_some(),
            };
            if has_wanted_runs {
                return Some(depth);
            }
        }
        if self.lesson_or_quiz.is_on_main_summary() { self.depth_of(View::Page) } else { None }
    }

    /// Makes the summary of these strategies and faults the first screen.
    pub fn show_matrix(&mut self, sets: Sets) {
        self.start_at(View::Summary);
        self.show_sets(sets);
    }
}
