//! Finds the *focused* run, the one that the user is looking at. Screens such as "Why" open on that run.
//!
//! Usually the grid's current run, `trace()`, is focused. On a screen with a cursor, such as the summary, the run under
//! the cursor is focused instead. The game and the list of incidents have runs of their own.

use retryscope_core::internal::challenge::Game;
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::Time;
use retryscope_core::trace::Trace;

use crate::app::{App, Place, PlaceView};
use crate::runs::grid::{Cell, Grid};

impl App {
    pub(in crate::app) fn focused_run(&self) -> &Trace {
        // `drawn_view()` equals `active_view()`, except on a lesson page, where it names the page's picture.
        let selected = match self.drawn_view() {
            PlaceView::Game => self.current_game().map(Game::trace),
            PlaceView::Incidents => self.incidents_screen().selected_run(),
            _ => self.cell_under_cursor().and_then(|cell| self.grid().run(cell)).map(|run| &**run),
        };
        selected.unwrap_or_else(|| self.trace())
    }

    /// `None` if the screen has no cursor on a cell of the grid.
    pub(super) fn cell_under_cursor(&self) -> Option<Cell> {
        match self.active_view() {
            PlaceView::Summary => Some(self.grid().cursor()),
            // A lesson page can show the summary too, with or without a cursor.
            PlaceView::LessonPage if self.is_on_selectable_summary() => Some(self.grid().cursor()),
            PlaceView::Compare => {
                let comparison = self.compared_runs()?;
                let selected_row = &comparison.rows[comparison.row];
                selected_row.cell
            }
            _ => None,
        }
    }

    /// A new place whose current run is the focused run, except during an unfinished game.
    pub(super) fn new_place_for_focused_run(&self, view: PlaceView) -> Place {
        if self.current_game().is_some_and(|game| !game.is_over()) {
            // A game in progress has no finished run, so use the runs of the screen from which it was opened.
            let previous_place = self.place_below().unwrap_or(&self.place);
            return Place::new(view, previous_place.grid.clone(), Time::ZERO);
        }
        let focused = self.focused_run();
        // The run of a finished game or of an incident is in no grid yet, so build a grid around it.
        if matches!(self.active_view(), PlaceView::Game | PlaceView::Incidents) {
            return Place::new(view, Grid::with_presets_adapted_to(focused.spec()), focused.end());
        }

        let mut place = Place::new(view, self.grid().clone(), self.clock_time().min(self.end_of_run()));
        if let Some(cell) = self.cell_under_cursor().filter(|cell| self.grid().run(*cell).is_some()) {
            // Make the run under the cursor the current run. The clock may have to move: if it reads 90 s and that run
            // ends at 34 s, `select_cell` returns 34 s.
            place.clock_time = place.grid.select_cell(cell, self.clock_time());
        }
        // A pane beside the run can show the code of either the harness or the service. Keep the user's choice.
        place.run.code_subject = self.place.run.code_subject;
        place
    }
}
