//! Opens each place, with its runs and the state that it needs.
//!
//! The *subject* is the run that the user is looking at. Why, What if, Compare and Advice open on that run.
//!
//! A *place* is an entry in the stack of open screens: a `View`, which names the screen, a clock, and a *grid* of runs,
//! with every strategy under every fault. In a grid, `chosen` is the current run, and `choice` is the summary's cursor.

use retryscope_core::internal::challenge::Game;
use retryscope_core::internal::spec::{HasSpec as _, RunSpec};
use retryscope_core::model::Time;
use retryscope_core::trace::{Snapshot, Trace};

use super::{App, Modal, Origin, Overlay, Place, Role, View};
use crate::runs::grid::{Cell, Grid, Sets};
use crate::screens::advice::state::AdviceState;
use crate::screens::challenges::state::Challenges;
use crate::screens::compare::state::{Compare, CompareBy};
use crate::screens::editor::state::Edit;
use crate::screens::what_if::state::QuestionList;
use crate::screens::why::state::Why;

impl App {
    /// The run that the top place is about: the selected one in a table or a list, and the played one in a game.
    pub(super) fn subject_run(&self) -> &Trace {
        let selected = match self.drawn_view() {
            View::Game => self.current_game().map(Game::trace),
            View::Incidents => self.analysis.cases.selected_run(),
            _ => self.selected_cell().and_then(|cell| self.grid().run(cell)).map(|run| &**run),
        };
        selected.unwrap_or_else(|| self.trace())
    }

    /// The cell under the cursor, on the screens that have one.
    fn selected_cell(&self) -> Option<Cell> {
        match self.view() {
            View::Summary => Some(self.grid().choice),
            View::Page if self.is_on_selectable_summary() => Some(self.grid().choice),
            View::Compare => self.compared_runs().and_then(|runs| runs.rows[runs.row].cell),
            _ => None,
        }
    }

    /// A place that shows the subject in another view.
    fn place_about_subject(&self, view: View) -> Place {
        if self.current_game().is_some_and(|game| !game.is_over()) {
            // An unfinished game has no run to show yet.
            return Place::new(view, self.place_below().unwrap_or(&self.place).grid.clone(), Time::ZERO);
        }
        let subject = self.subject_run();
        // A game or an incident keeps its run outside the place's grid, so that run needs a grid of its own.
        if matches!(self.view(), View::Game | View::Incidents) {
            return Place::new(view, Grid::with_shared_circumstances(subject.spec()), subject.end());
        }

        let mut place = Place::new(view, self.grid().clone(), self.clock_time().min(self.end_of_run()));
        if let Some(cell) = self.selected_cell().filter(|cell| self.grid().run(*cell).is_some()) {
            place.at = place.grid.select_cell(cell, self.clock_time());
        }
        place.run.code_subject = self.place.run.code_subject;
        place
    }

    /// Opens a view of the subject, or returns to that view if it is open already.
    pub(super) fn open_view(&mut self, view: View) {
        let place = match view {
            View::Incidents | View::Levels => Place::new(view, self.grid().clone(), self.clock_time()),
            _ => self.place_about_subject(view),
        };

        if let Some(depth) = self.depth_of_reusable_place(view, &place.grid) {
            return self.unwind_to(depth);
        }
        self.push(place);
        self.prepare_screen_state();
    }

    /// The depth of an open place with this view of the grid's current run, unless returning there discards edits.
    fn depth_of_reusable_place(&self, view: View, grid: &Grid) -> Option<usize> {
        // These screens have one state for the whole app. Others, such as Why, can be open twice, about two runs.
        let is_same_for_any_run = matches!(view, View::Incidents | View::Levels | View::Search | View::Advice);
        let depth = self.places().rposition(|open| {
            open.view() == view && (is_same_for_any_run || open.grid.current_spec() == grid.current_spec())
        })?;
        // The list of levels is never opened twice, so going there does discard edits, after a confirmation.
        let may_discard_edits = view == View::Levels;
        (may_discard_edits || !self.has_edits_above(depth)).then_some(depth)
    }

    /// Opens a view, or closes it if it is on top.
    pub(super) fn toggle_view(&mut self, view: View) {
        if self.view() == view { self.pop() } else { self.open_view(view) }
    }

    /// Computes the state that the top place's screen needs for its run, such as the causes that Why lists.
    pub(super) fn prepare_screen_state(&mut self) {
        match self.view() {
            View::Why => {
                // Why explains the run up to the clock. If there is no duplicate by then, it explains the whole run.
                let is_duplicate = Snapshot::at(self.trace(), self.clock_time()).is_duplicate();
                let at = if is_duplicate { self.clock_time() } else { self.end_of_run() };
                self.analysis.why = Some(Why::new(self.trace(), at));
            }
            View::WhatIf => self.prepare_what_if(),
            View::Compare => self.prepare_comparison(CompareBy::Strategies),
            View::Editor => self.prepare_editor(),
            View::Advice => self.prepare_advice(),
            // The levels are retold about the user's task, but not in a room with seats, where all play the same ones.
            View::Levels if matches!(self.role, Role::Alone) => {
                let task = self.task_for_exercises();
                self.analysis.challenges.adopt_task(&task);
            }
            _ => {}
        }
        // At its start, a run shows no difference between two strategies or settings.
        if matches!(self.view(), View::Compare | View::Editor) && self.clock_time() == Time::ZERO {
            self.pause_at(self.end_on_screen());
        }
    }

    /// Compares the runs in the current row or column. A clock at the end moves to the end of those runs.
    pub(super) fn prepare_comparison(&mut self, by: CompareBy) {
        let was_at_end = self.clock_time() >= self.end_of_run();
        self.analysis.compare = Some(Compare::new(self.grid(), self.grid().chosen, by));
        self.fit_clock(was_at_end);
    }

    fn prepare_what_if(&mut self) {
        let task = &self.grid().base.task;
        // The lesson's reworded retry changes arguments of its own tool, so it cannot be used for another tool.
        let is_lessons_task = self.lesson_or_quiz.begun && task.tool == self.lesson_or_quiz.beat().scenario.task.tool;
        let rewording = self.lesson_or_quiz.rewording().filter(|words| is_lessons_task && words.applies_to(task));
        self.place.questions = Some(QuestionList::new(self.grid(), rewording.as_ref()));
        self.analysis.what_if = None;
        self.pause_at(self.end_on_screen());
    }

    /// The editor keeps its state if the run has not changed.
    pub(super) fn prepare_editor(&mut self) {
        if self.editor_state().is_none_or(|edit| edit.spec() != self.spec()) {
            // The empty JSON pointer makes the whole scenario editable.
            self.analysis.edit = Some(Edit::from_spec(self.spec(), ""));
        }
    }

    /// Advice keeps its answers if it is reopened on the same run, or on the run that those answers produced.
    fn prepare_advice(&mut self) {
        let run = self.spec().clone();
        let is_same_run = self.screens.advice_run.as_ref() == Some(&run);
        let keeps_answers = self.advice_state().is_some_and(|answers| is_same_run || answers.is_about_run(&run));
        if !keeps_answers {
            self.analysis.advising = Some(AdviceState::of(&run));
        }
        self.screens.advice_run = Some(run);
    }

    /// Opens a run from a list, at its start. The current grid is kept if it has that run, and the user has not
    /// switched the service's contract.
    pub(super) fn open_run(&mut self, view: View, run: &RunSpec) {
        self.push(Place::new(view, self.grid().clone(), Time::ZERO));
        match self.grid().cell_of(run) {
            Some(cell) if self.grid().has_own_contract() => self.switch_run_keeping_clock(cell),
            _ => self.open_grid(Grid::with_shared_circumstances(run)),
        }
        self.pause_at(Time::ZERO);
    }

    /// Opens the run that is selected in Compare or the summary. From a summary it restarts, unless it was left midway.
    pub(super) fn open_selected_run(&mut self) {
        let is_cursor_on_other_run = self.grid().choice != self.grid().chosen;
        let restarts =
            self.drawn_view() == View::Summary && (is_cursor_on_other_run || self.clock_time() >= self.end_of_run());
        // A cell has no run if its simulation has exceeded the event limit.
        if self.selected_cell().is_some_and(|cell| self.grid().run(cell).is_none()) {
            return self.report_too_many_events();
        }
        self.push(self.place_about_subject(View::Run));
        if restarts {
            self.pause_at(Time::ZERO);
        }
    }

    /// Opens the run or the summary of the lesson page as a screen of its own. If the page's summary has a cursor, this
    /// opens the selected run.
    pub(super) fn explore_page(&mut self) {
        let opens_summary = self.drawn_view() == View::Summary && !self.is_on_selectable_summary();
        // These pages show the end of a run, where there is nothing left to step through.
        let restarts = self.lesson_or_quiz.is_title_page() || self.is_on_selectable_summary();
        let place = self.place_about_subject(if opens_summary { View::Summary } else { View::Run });
        self.push(place.opened_by(Origin::EscapeFromPage));
        if restarts {
            self.pause_at(Time::ZERO);
        }
    }

    /// Opens the summary, with the current run selected. During a talk, it always has the talk's own runs.
    pub(super) fn open_summary(&mut self, origin: Origin) {
        let is_talk = self.started_with_lesson() || self.is_on_page();
        // The grid of the talk's summary is built around this run.
        let talk_run = if is_talk { self.main_lesson().summary_run() } else { None };
        let current =
            if self.view() == View::Game { self.place_about_subject(View::Summary).grid } else { self.grid().clone() };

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
            self.set_clock(self.clock_time());
        }
        self.move_summary_cursor_to(current.chosen_cell_in(self.grid()));
    }

    /// The current run stays the same until the user opens the cell.
    pub(super) const fn move_summary_cursor_to(&mut self, cell: Cell) {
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
        if self.lesson_or_quiz.is_on_final_summary() { self.depth_of(View::Page) } else { None }
    }

    /// Makes the summary of these strategies and faults the first screen.
    pub fn show_matrix(&mut self, sets: Sets) {
        self.start_at(View::Summary);
        self.show_sets(sets);
    }

    /// Makes the list of challenges the first screen.
    pub fn show_challenges(&mut self, challenges: Challenges) {
        self.start_at(View::Levels);
        *self.analysis.challenges = challenges;
    }

    /// Makes a view the root, with the current runs.
    pub(super) fn start_at(&mut self, view: View) {
        let root = Place::new(view, self.grid().clone(), self.clock_time());
        self.unwind_to(0);
        self.replace_top(root);
    }

    /// Opens the selected challenge at its start. Then restores any unfinished edit (the *draft*) or game.
    pub(super) fn open_challenge(&mut self) {
        let challenges = &mut *self.analysis.challenges;
        let start = challenges.chosen_spec().start();
        let editable_part = challenges.selected_challenge().open_part();
        let draft = challenges.take_draft();

        self.open_run(self.view_of_challenge(), &start);
        self.set_clock(self.trace().end());
        self.analysis.edit = Some(Edit::from_spec(&start, editable_part));
        self.analysis.challenges.open_selected(&self.spawner);

        if draft.is_some() {
            self.analysis.edit = draft;
            self.show_edited();
        }
        if self.challenges().game().is_some() {
            self.analysis.challenges.grade_game();
        }
    }

    /// Keeps any unfinished work on the challenge whose place has been closed.
    pub(super) fn close_challenge(&mut self) {
        if let Some(edit) = self.analysis.edit.take() {
            self.analysis.challenges.keep_draft(edit);
        }
        self.analysis.challenges.close();
    }

    pub(super) fn open_overlay(&mut self, overlay: Overlay) {
        self.pause_for_overlay();
        self.overlay = Some(overlay);
    }

    pub(super) fn open_modal(&mut self, modal: Modal) {
        // A modal is the menu or the prepared answers. Both list the lesson's chapters, which depend on its task.
        self.adapt_lesson_to_task();
        self.pause_for_overlay();
        self.modal = Some(modal);
    }

    fn pause_for_overlay(&mut self) {
        // A page plays on once it is uncovered.
        if !self.is_on_page() {
            self.player.pause();
        }
    }
}
