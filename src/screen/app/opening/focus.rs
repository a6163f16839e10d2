//! Finds the *focused* run, the one that the user is looking at. Screens such as "Why" open on that run.
//!
//! | Screen | The focused run |
//! |---|---|
//! | The game | The run that the player is playing |
//! | The list of incidents | The run of the selected incident |
//! | The summary, or "Compare" | The run under the cursor |
//! | Any other | The *current* run, `trace()`, which is the run of the grid that was opened last |

use retryscope_core::internal::challenge::Game;
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::Time;
use retryscope_core::trace::Trace;

use crate::app::{App, Place, PlaceView};
use crate::runs::grid::{Cell, Grid};

impl App {
    pub(in crate::app) fn focused_run(&self) -> &Trace {
        // `drawn_view` differs from `active_view` only on a lesson page, where it names the page's picture.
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
            // This lesson page shows the summary with a cursor.
            PlaceView::LessonPage if self.is_on_selectable_summary() => Some(self.grid().cursor()),
            PlaceView::Compare => {
                let comparison = self.compared_runs()?;
                let selected_row = &comparison.rows[comparison.row];
                selected_row.cell
            }
            _ => None,
        }
    }

    /// Builds the place for a screen that is about to open. The focused run becomes that place's current run.
    pub(super) fn new_place_for_focused_run(&self, view: PlaceView) -> Place {
        if self.current_game().is_some_and(|game| !game.is_over()) {
            // The exception is a game in progress, whose run is unfinished. Use the runs of the previous screen.
            let previous_place = self.place_below().unwrap_or(&self.place);
            return Place::new(view, previous_place.grid.clone(), Time::ZERO);
        }

        // The run of a finished game, or one from the list of incidents, is in no grid yet. Build a grid around it.
        if matches!(self.active_view(), PlaceView::Game | PlaceView::Incidents) {
            let focused = self.focused_run();
            return Place::new(view, Grid::with_presets_adapted_to(focused.spec()), focused.end());
        }

        // A cell has no run if its simulation has exceeded the event limit.
        let cell_with_run = self.cell_under_cursor().filter(|cell| self.grid().run(*cell).is_some());
        let mut grid = self.grid().clone();
        // Limit the clock to the end of the run. If it reads 90 s, and the run ends at 34 s, it moves to 34 s.
        let clock_time = match cell_with_run {
            // This makes the cell's run the current run, and returns the limited time.
            Some(cell) => grid.select_cell(cell, self.clock_time()),
            None => self.clock_time().min(self.end_of_run()),
        };

        let mut place = Place::new(view, grid, clock_time);
        // A pane beside the run can show the code of either the harness or the service. Keep the user's choice.
        place.run.code_subject = self.place.run.code_subject;
        place
    }
}
