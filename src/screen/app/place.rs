//! A *place* is one open screen, with its state, its runs and its clock. [`super::places`] has the stack of them.

use std::sync::Arc;

use retryscope_core::model::Time;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::sim::TooManyEvents;
use retryscope_core::trace::Trace;

use super::Screen;
use super::playhead::Playhead;
use crate::keys::Action;
use crate::lesson::state::LessonState;
use crate::lesson::status::SummaryCursor;
use crate::runs::grid::{Cell, Grid};
use crate::screens::compare::state::Compare;
use crate::screens::editor::state::Edit;
use crate::screens::reply::ScreenReply;
use crate::screens::run::state::{CodeSubject, RunState};
use crate::screens::summary;
use crate::screens::what_if::state::WhatIf;
use crate::screens::why::state::Why;

#[derive(Debug)]
pub(super) struct Place {
    pub(super) state: ScreenState,
    origin: PlaceOrigin,
    pub(super) grid: Grid,
    pub(super) playhead: Playhead,
    run_state: RunState,
    /// Cleared above a lesson page that hides the [future](super::App::shows_future), such as a question.
    pub(super) shows_future: bool,
    /// The row on which "What if" opens over this place: the one that was selected last.
    pub(super) what_if_row: usize,
    has_moved_summary_cursor: bool,
}

/// The parts of a place that loading a page replaces.
#[derive(Clone, Debug)]
pub(super) struct PageContents {
    grid: Grid,
    playhead: Playhead,
    run_state: RunState,
    what_if_row: usize,
    has_moved_summary_cursor: bool,
}

/// A [`Screen`], with that screen's own state. State that outlives a place is a field of the app.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "only a few places are open at once")]
pub(super) enum ScreenState {
    /// `comparison` is set if the page shows several runs side by side.
    LessonPage {
        comparison: Option<Compare>,
    },
    Run,
    Summary,
    Incidents,
    Why(Why),
    WhatIf(WhatIf),
    Compare(Compare),
    Search,
    Editor(Edit),
    Levels,
    /// The editor holds the level's scenario, with the player's changes.
    Game(Edit),
    Fix(Edit),
    Advice,
}

/// How a place was opened, which can change what the keys do there, and what happens when it closes.
#[derive(Debug)]
pub(super) enum PlaceOrigin {
    Ordinary,
    /// Opened to explore a lesson page, by a digit, `f` or the menu. `PgDn` and `PgUp` return to the page.
    ExploredPage,
    /// Opened by a question on the "What if" screen. Esc returns to the unchanged run.
    WhatIfQuestion,
    /// Opened by an edit of the run. Esc discards the edit, after a confirmation.
    Edit,
    /// Opened to play a run, such as the run with a fix. A player in a workshop seat can only watch it.
    Replay,
    /// Opened by a step past the end of a run, which leads to the summary. `←` returns to the run.
    EndOfRun,
    /// An optional chapter, opened for a question from the audience. Closing it turns the lesson back to `return_page`.
    PreparedAnswer {
        return_page: usize,
    },
    /// Opened for a quiz, which replaces the lesson in `App::lesson_or_quiz`. Closing it puts the lesson back.
    Quiz {
        suspended_lesson: Box<LessonState>,
    },
}

impl PlaceOrigin {
    pub(super) const fn is_explored_page(&self) -> bool {
        matches!(self, Self::ExploredPage)
    }

    pub(super) const fn is_prepared_answer(&self) -> bool {
        matches!(self, Self::PreparedAnswer { .. })
    }

    pub(super) const fn is_quiz(&self) -> bool {
        matches!(self, Self::Quiz { .. })
    }
}

impl Place {
    pub(super) fn new(state: ScreenState, grid: Grid, clock_time: Time) -> Self {
        Self {
            state,
            origin: PlaceOrigin::Ordinary,
            grid,
            playhead: Playhead::at(clock_time),
            run_state: RunState::default(),
            shows_future: true,
            what_if_row: 0,
            has_moved_summary_cursor: false,
        }
    }

    pub(super) fn opened_by(self, origin: PlaceOrigin) -> Self {
        Self { origin, ..self }
    }

    pub(super) const fn screen(&self) -> Screen {
        match self.state {
            ScreenState::LessonPage { .. } => Screen::LessonPage,
            ScreenState::Run => Screen::Run,
            ScreenState::Summary => Screen::Summary,
            ScreenState::Incidents => Screen::Incidents,
            ScreenState::Why(_) => Screen::Why,
            ScreenState::WhatIf(_) => Screen::WhatIf,
            ScreenState::Compare(_) => Screen::Compare,
            ScreenState::Search => Screen::Search,
            ScreenState::Editor(_) => Screen::Editor,
            ScreenState::Levels => Screen::Levels,
            ScreenState::Game(_) => Screen::Game,
            ScreenState::Fix(_) => Screen::Fix,
            ScreenState::Advice => Screen::Advice,
        }
    }

    /// Does nothing unless the place is a lesson page or the Compare screen. Only a page can be without a comparison.
    pub(super) fn set_comparison(&mut self, new: Option<Compare>) {
        match (&mut self.state, new) {
            (ScreenState::LessonPage { comparison }, new) => *comparison = new,
            (ScreenState::Compare(comparison), Some(new)) => *comparison = new,
            _ => {}
        }
    }

    pub(super) const fn origin(&self) -> &PlaceOrigin {
        &self.origin
    }

    pub(super) fn into_state_and_origin(self) -> (ScreenState, PlaceOrigin) {
        (self.state, self.origin)
    }

    pub(super) fn page_contents(&self) -> PageContents {
        PageContents {
            grid: self.grid.clone(),
            playhead: self.playhead.clone(),
            run_state: self.run_state.clone(),
            what_if_row: self.what_if_row,
            has_moved_summary_cursor: self.has_moved_summary_cursor,
        }
    }

    pub(super) fn restore_page_contents(&mut self, contents: PageContents) {
        self.grid = contents.grid;
        self.playhead = contents.playhead;
        self.run_state = contents.run_state;
        self.what_if_row = contents.what_if_row;
        self.has_moved_summary_cursor = contents.has_moved_summary_cursor;
    }
}

// The runs.
impl Place {
    /// A run for each strategy and fault, one of which is the current run.
    pub(super) const fn grid(&self) -> &Grid {
        &self.grid
    }

    /// Keeps any run that was recorded from a real client.
    pub(super) fn replace_grid(&mut self, mut grid: Grid) -> Result<(), TooManyEvents> {
        // The new grid knows whether the recorded run is selected, but gets that run only from `inherit_recorded_run`.
        let selects_recorded_run = grid.shows_seen;
        // A recorded run needs no simulation, so it cannot exceed the event limit.
        if !selects_recorded_run && grid.run(grid.chosen).is_none() {
            return Err(TooManyEvents);
        }

        grid.inherit_recorded_run(&self.grid);
        self.grid = grid;
        Ok(())
    }

    /// Makes another run the current one, and keeps the clock as close to its time as that run allows.
    pub(super) fn select_cell(&mut self, cell: Cell) {
        if cell.strategy != self.grid.chosen.strategy {
            self.set_code_subject(CodeSubject::Harness);
        }
        let clamped_time = self.grid.select_cell(cell, self.playhead.clock_time());
        self.playhead.set_clock_keeping_playback(clamped_time);
    }

    /// Sets the clock. If the user now picks another strategy or fault, that run opens at this time too.
    pub(super) fn jump_all_runs_to(&mut self, at: Time) {
        self.playhead.jump_clock_to(at);
        self.grid.set_requested_time(at);
    }

    /// A lesson page is exempt, because it must keep the runs that its text describes.
    pub(super) fn share_crash_and_rewording(&mut self) {
        if self.screen() != Screen::LessonPage
            && let Some(grid) = self.grid.with_shared_crash_and_rewording()
        {
            self.grid = grid;
        }
    }

    /// Keeps the file's version of the scenario, so that the user can still pick it after later edits.
    pub(super) fn remember_scenario_file(&mut self, spec: RunSpec) {
        self.grid.set_scenario_from_file(spec);
    }

    pub(super) fn inherit_recorded_run(&mut self, previous: &Self) {
        self.grid.inherit_recorded_run(&previous.grid);
    }

    /// Does nothing if there is no such run.
    pub(super) const fn select_recorded_run(&mut self) {
        self.grid.shows_seen = self.grid.has_recorded_run();
    }

    pub(super) fn recorded_run_mut(&mut self) -> Option<&mut Trace> {
        self.grid.seen.as_mut().map(Arc::make_mut)
    }
}

// The run screen.
impl Place {
    pub(super) const fn run_state(&self) -> &RunState {
        &self.run_state
    }

    pub(super) fn reset_run_state(&mut self, state: RunState) {
        self.run_state = state;
    }

    pub(super) const fn set_code_subject(&mut self, subject: CodeSubject) {
        self.run_state.code_subject = subject;
    }

    pub(super) const fn toggle_code(&mut self) {
        self.run_state.shows_code = !self.run_state.shows_code;
    }

    pub(super) const fn hide_code(&mut self) {
        self.run_state.shows_code = false;
    }
}

// The summary.
impl Place {
    pub(super) fn summary_cursor(&self) -> SummaryCursor {
        SummaryCursor {
            cell: self.grid.cursor(),
            columns: self.grid.strategies.len(),
            rows: self.grid.faults.len(),
            has_moved: self.has_moved_summary_cursor,
        }
    }

    pub(super) fn start_summary_cursor_in(&mut self, column: usize) {
        self.has_moved_summary_cursor = false;
        self.grid.move_cursor_to_column(column);
    }

    /// Highlights a cell without opening its run. This does not count as a move by the user.
    pub(super) const fn put_summary_cursor_on(&mut self, cell: Cell) {
        self.grid.set_cursor(cell);
    }

    pub(super) fn act_on_summary(&mut self, action: Action) -> ScreenReply {
        let cursor_before = self.grid.cursor();
        let reply = summary::actions::act(&mut self.grid, action);
        self.has_moved_summary_cursor |= self.grid.cursor() != cursor_before;
        reply
    }
}
