//! Which run a new screen shows, and at which time.
//!
//! A new screen usually starts on the *focused* run, the run that the user is looking at. For example, "Why" explains
//! the run under the cursor if it is opened from the summary.

use retryscope_core::challenge::game::Game;
use retryscope_core::model::Time;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::trace::Trace;
use retryscope_core::what_if::RunChange;

use super::place::{Place, PlaceOrigin, ScreenState};
use super::{App, Screen};
use crate::runs::grid::{Cell, Grid};

impl App {
    /// Builds a place with the run screen, whose current run is the focused run.
    pub(super) fn new_place_for_focused_run(&self) -> Place {
        if self.current_game().is_some_and(|game| !game.is_over()) {
            // The exception is a game in progress, whose run is unfinished. Use the runs of the previous screen.
            let previous_place = self.places.below_or_root();
            return Place::new(ScreenState::Run, previous_place.grid().clone(), Time::ZERO);
        }

        // The run of a finished game, or one from the list of incidents, is in no grid yet. Build a grid around it.
        if matches!(self.active_screen(), Screen::Game | Screen::Incidents) {
            let focused = self.focused_run();
            return Place::new(ScreenState::Run, Grid::with_presets_adapted_to(focused.spec()), focused.end());
        }

        // A cell has no run if its simulation has exceeded the event limit.
        let cell_with_run = self.cell_under_cursor().filter(|cell| self.grid().run(*cell).is_some());
        let mut grid = self.grid().clone();
        // Limit the clock to the end of the run. If it reads 90 s, and the run ends at 34 s, it moves to 34 s.
        let clock_time = match cell_with_run {
            Some(cell) => grid.select_cell(cell, self.clock_time()),
            None => self.clock_time().min(self.end_of_run()),
        };

        let mut place = Place::new(ScreenState::Run, grid, clock_time);
        // A pane beside the run can show the code of either the harness or the service. Keep the user's choice.
        place.set_code_subject(self.places.top().run_state().code_subject);
        place
    }

    /// | Screen | The focused run |
    /// |---|---|
    /// | The game | The run that the player is playing |
    /// | The list of incidents | The run of the selected incident |
    /// | The summary, or "Compare" | The run under the cursor |
    /// | Any other | The *current* run, `trace()`, which is the run of the grid that was opened last |
    pub(super) fn focused_run(&self) -> &Trace {
        let selected = match self.drawn_screen() {
            Screen::Game => self.current_game().map(Game::trace),
            Screen::Incidents => self.incidents.selected_run(),
            _ => self.cell_under_cursor().and_then(|cell| self.grid().run(cell)).map(|run| &**run),
        };
        selected.unwrap_or_else(|| self.trace())
    }

    /// `None` if the screen has no cursor on a cell of the grid.
    fn cell_under_cursor(&self) -> Option<Cell> {
        match self.active_screen() {
            Screen::Summary => Some(self.grid().cursor()),
            Screen::LessonPage if self.is_on_selectable_summary() => Some(self.grid().cursor()),
            Screen::Compare => {
                let comparison = self.compared_runs()?;
                let selected_row = &comparison.rows[comparison.row];
                selected_row.cell
            }
            _ => None,
        }
    }
}

// Opening a single run.
impl App {
    /// Opens a run from a list, such as the incidents, paused at its start. `state` is the screen that will show it.
    pub(super) fn open_run(&mut self, state: ScreenState, origin: PlaceOrigin, run: &RunSpec) {
        // Reuse the current grid if it has the run, unless the user has switched its contract. A grid that was switched
        // from contract A to B remembers A, so "reset the contract" would give A to a run that was opened with B.
        let grid = self.grid();
        let reusable_cell = if grid.is_contract_switched() { None } else { grid.cell_of(run) };

        self.push_place(Place::new(state, grid.clone(), Time::ZERO).opened_by(origin));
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

        // A run from the summary starts at 0 s, unless the user is resuming it. For example, the user leaves a run at
        // 30 s for the summary, and then opens the same run again. It continues at 30 s.
        let last_opened_cell = self.grid().chosen;
        let is_resuming = self.grid().cursor() == last_opened_cell && !self.is_current_run_over();
        let restarts = self.shows_summary() && !is_resuming;

        self.push_place(self.new_place_for_focused_run());
        if restarts {
            self.pause_at(Time::ZERO);
        }
    }

    /// Opens a screen on which the user can explore what the lesson page shows.
    ///
    /// | The page | The new screen shows |
    /// |---|---|
    /// | The title page | Its run, from the start |
    /// | Another page with a run | That run, at the same time |
    /// | A summary without a cursor | That summary |
    /// | A summary with a cursor, as on the talk's last page | The run under the cursor, from the start |
    pub(super) fn explore_page(&mut self) {
        let summary_has_cursor = self.is_on_selectable_summary();
        let opens_summary = self.shows_summary() && !summary_has_cursor;
        let restarts = self.lesson_or_quiz.is_title_page() || summary_has_cursor;

        let mut place = self.new_place_for_focused_run();
        if opens_summary {
            place.state = ScreenState::Summary;
        }
        self.push_place(place.opened_by(PlaceOrigin::ExploredPage));
        if restarts {
            self.pause_at(Time::ZERO);
        }
    }

    /// Shows the changed run in place of the "What if" screen, so that Esc returns to the unchanged run.
    pub(super) fn open_what_if_run(&mut self, change: &RunChange) {
        let changed_grid = self.grid().with_change(change);
        let place = Place::new(ScreenState::Run, changed_grid, Time::ZERO);
        self.replace_top(place.opened_by(PlaceOrigin::WhatIfQuestion));
    }
}
