//! Opens each screen, with the state that it needs.

use super::{App, Modal, Role, Screen};
use crate::keys::{Action, Tab};
use crate::model::Time;
use crate::runs::grid::{Cell, Sets};
use crate::screens::advice::state::AdviceState;
use crate::screens::challenges::state::Challenges;
use crate::screens::compare::state::{Compare, CompareBy};
use crate::screens::editor::state::Edit;
use crate::screens::what_if::state::QuestionList;
use crate::screens::why::state::Why;
use crate::trace::Snapshot;

impl App {
    pub(super) fn open_why(&mut self) {
        self.close_analysis();
        // Before the first duplicate, the whole run is explained.
        let at = if Snapshot::at(self.trace(), self.at).is_duplicate() { self.at } else { self.end_of_run() };
        self.analysis.why = Some(Why::new(self.trace(), at));
        self.screen = Screen::Why;
    }

    pub(super) fn open_compare(&mut self) {
        self.player.pause();
        self.compare(self.grid.chosen, CompareBy::Strategies);
        // At the start, there would be nothing to compare.
        if self.at == Time::ZERO {
            self.jump_to_end();
        }
    }

    /// Compares the runs in a cell's row or column. A clock at the end moves to the end of those runs.
    pub(super) fn compare(&mut self, cell: Cell, by: CompareBy) {
        let was_at_end = self.at >= self.end_on_screen();
        self.analysis.compare = Some(Compare::new(&self.grid, cell, by));
        self.screen = Screen::Compare;
        self.fit_clock(was_at_end);
    }

    /// Opens What if for the run that is selected in the summary, or else for the run on screen.
    pub(super) fn ask_what_if(&mut self) {
        if self.screen != Screen::Summary || (self.lesson().is_some() && !self.is_on_final_pane()) {
            return self.open_over_page(Screen::WhatIf, Self::open_what_if);
        }

        self.leave();
        self.open_selected_run();
        self.open_what_if();
        if let Some(list) = &mut self.screens.question_list {
            list.is_from_summary = true;
        }
    }

    pub(super) fn open_what_if(&mut self) {
        self.close_analysis();
        let task = &self.grid.base.task;
        let is_lessons_task = self.talk.lesson.begun && task.tool == self.talk.lesson.beat().scenario.task.tool;
        let rewording = self.talk.lesson.rewording().filter(|words| is_lessons_task && words.suits(task));
        self.screens.question_list = Some(QuestionList::new(&self.grid, rewording.as_ref()));
        self.analysis.what_if = None;
        self.screen = Screen::WhatIf;
        self.jump_to_end();
    }

    /// Opens the editor, keeping its state if the run has not changed.
    pub(super) fn open_edit(&mut self) {
        // A challenge that was left open must not judge these edits.
        self.close_challenge();
        self.close_analysis();
        if self.edit().is_none_or(|edit| edit.spec() != self.spec()) {
            self.analysis.edit = Some(Edit::of(self.spec(), ""));
        }
        self.player.pause();
        // At its start, a run shows nothing of what a setting changes.
        if self.at == Time::ZERO {
            self.set_clock(self.end_of_run());
        }
        self.screen = Screen::Edit;
    }

    pub fn show_challenges(&mut self, challenges: Challenges) {
        *self.analysis.challenges = challenges;
        self.screen = Screen::Challenges;
    }

    pub(super) fn toggle_challenges(&mut self) {
        self.close_challenge();
        // Everyone in a room plays the same challenges.
        if matches!(self.role, Role::Alone) {
            let task = self.own_task();
            self.analysis.challenges.adopt_task(&task);
        }
        self.toggle(Screen::Challenges);
    }

    /// Opens the selected challenge, with any unfinished work on it.
    pub(super) fn open_challenge(&mut self) {
        let challenges = &mut *self.analysis.challenges;
        let start = challenges.chosen_spec().start();
        let open_part = challenges.chosen().open_part();
        let draft = challenges.take_draft();
        self.open_from_here(&start);
        self.set_clock(self.trace().end());
        self.analysis.edit = Some(Edit::of(&start, open_part));
        self.screen = Screen::Edit;
        self.analysis.challenges.start(&self.spawner);
        if draft.is_some() {
            self.analysis.edit = draft;
            self.show_edited();
        }
        if self.challenges().game().is_some() {
            self.analysis.challenges.grade_game();
        }
    }

    pub(super) fn close_challenge(&mut self) {
        if !self.is_challenged() {
            return;
        }
        if let Some(edit) = self.analysis.edit.take() {
            self.analysis.challenges.keep_draft(edit);
        }
        self.analysis.challenges.close();
        self.screen = Screen::Challenges;
    }

    pub(super) fn open_explore(&mut self, tab: Tab) {
        if !self.is_on_screen_of(Action::Explore) {
            self.toggle(Screen::Evidence);
        }
        self.evidence.turn_to(tab);
    }

    /// Prefills the answers again if a different run has been opened.
    pub(super) fn update_advice(&mut self) {
        let run = self.spec();
        if self.screen == Screen::Advice && !self.advising().is_some_and(|advising| advising.is_about_run(run)) {
            self.analysis.advising = Some(AdviceState::of(run));
        }
    }

    /// Opens the summary of these strategies and faults.
    pub fn show_matrix(&mut self, sets: Sets) {
        self.leave();
        self.show_sets(sets);
        self.screen = Screen::Summary;
    }

    /// Opens the current run with its selectors, from any screen.
    pub(super) fn open_exploration(&mut self) {
        if self.is_in_menu_quiz() {
            self.return_to_lesson();
        }
        if self.lesson().is_some() {
            self.explore_page();
        }
        self.close_challenge();
        self.close_analysis();
        self.screen = Screen::Run;
    }

    pub(super) fn open_modal(&mut self, modal: Modal) {
        self.pause_for_overlay();
        self.navigation.modal = Some(modal);
    }
}
