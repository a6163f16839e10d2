//! Opening and closing screens and runs, and the history that Esc unwinds.

use retryscope_core::internal::spec::RunSpec;

use super::{App, HistoryEntry, Mode, Overlay, Screen, Undo};
use crate::keys::Action;
use crate::model::{SimDuration, Time};
use crate::runs::clock;
use crate::runs::grid::Grid;

impl App {
    pub(super) fn open_overlay(&mut self, overlay: Overlay) {
        self.pause_for_overlay();
        self.overlay = Some(overlay);
    }

    pub(super) fn pause_for_overlay(&mut self) {
        // An answer's playback is only suspended. Stopping it would show the explanation at the wrong time.
        if !self.is_playing_answer() {
            self.player.pause();
        }
    }

    /// Opens a screen about the current run. If that leaves a lesson page, Esc will return to it.
    pub(super) fn open_over_page(&mut self, screen: Screen, open: fn(&mut Self)) {
        if self.lesson().is_some() {
            self.leave();
            self.navigation.history.push(HistoryEntry { over_page: true, ..self.before(screen) });
        }
        open(self);
    }

    /// Leaves the lesson, and keeps the run or the summary of its page on screen.
    pub(super) fn explore_page(&mut self) {
        self.leave();
        self.talk.mode = Mode::Left;
        // The title page shows the end of a run, where there is nothing left to step through.
        if self.talk.lesson.is_title_page() {
            self.step(Time::ZERO);
        }
    }

    /// The screen that closing returns to: the run, or the challenge that edits it.
    pub(super) fn home(&self) -> Screen {
        let is_its_run = self.edit().is_some_and(|edit| edit.spec() == self.spec());
        if is_its_run && self.is_challenged() { Screen::Edit } else { Screen::Run }
    }

    /// Opens or closes a screen. If it is in the history, this also restores the run that was open then.
    pub(super) fn toggle(&mut self, screen: Screen) {
        let over_page = self.lesson().is_some();
        self.leave();
        if over_page {
            self.navigation.history.push(HistoryEntry { over_page, ..self.before(screen) });
            self.screen = screen;
        } else if let Some(index) = self.navigation.history.iter().rposition(|before| before.screen == screen) {
            self.navigation.history.truncate(index + 1);
            self.go_back();
        } else if self.screen == screen {
            self.close_screen();
        } else {
            self.screen = screen;
        }
        self.update_advice();
    }

    /// Opens a run from a list. Esc returns to the list and the previous run.
    pub(super) fn open_from_here(&mut self, run: &RunSpec) {
        let mut before = self.before(self.screen);
        match self.grid.cell_of(run) {
            Some(cell) if self.grid.has_own_contract() => self.choose(cell),
            _ => self.open_grid(Grid::sharing(run)),
        }
        if self.screen == Screen::Advice {
            // The questionnaire keeps its counterexample as the current run.
            before.grid = self.grid.clone();
        }
        self.navigation.history.push(before);
        self.navigation.opened_from = None;
        self.step(Time::ZERO);
        self.screen = Screen::Run;
    }

    pub(super) fn before(&self, screen: Screen) -> HistoryEntry {
        let grid = self.grid.clone();
        let what_if = self.analysis.what_if.clone();
        HistoryEntry {
            over_page: false,
            undoes: Undo::Screen,
            screen,
            what_if,
            question_list: self.screens.question_list.clone(),
            opened_from: self.navigation.opened_from,
            grid,
            at: self.at,
            future: self.future,
            clock_before_jump: self.navigation.clock_before_jump,
        }
    }

    /// Restores the last history entry, if there is one.
    pub(super) fn go_back(&mut self) {
        if self.navigation.history.last().is_some_and(|before| before.over_page) {
            return self.resume();
        }
        let Some(entry) = self.navigation.history.pop() else { return };

        let screen = entry.screen;
        // The list's selection identifies the open challenge, so none may stay open behind the list.
        if screen == Screen::Challenges {
            self.close_challenge();
        }
        self.grid = entry.grid;
        self.screen = screen;
        self.future = entry.future;
        self.navigation.clock_before_jump = entry.clock_before_jump;
        self.navigation.opened_from = entry.opened_from;
        self.analysis.what_if = entry.what_if;
        self.screens.question_list = entry.question_list;
        self.step(entry.at.min(self.end_on_screen()));
        if screen == Screen::Why {
            self.open_why();
        }
    }

    /// Returns to the run screen. The clock snaps back to a stop of this run, as it may be at another run's event.
    pub(super) fn close_analysis(&mut self) {
        self.player.pause();
        if matches!(self.screen, Screen::Why | Screen::WhatIf | Screen::Compare) {
            let at =
                self.navigation.clock_before_jump.take().filter(|_| self.at >= self.end_on_screen()).unwrap_or(self.at);
            self.screen = Screen::Run;
            self.at = clock::stop_before(&[self.trace()], at.min(self.end_of_run()) + SimDuration::ms(1));
        }
    }

    /// Whether the screen that `action` opens is already open.
    pub(crate) fn is_on_screen_of(&self, action: Action) -> bool {
        if self.lesson().is_some() {
            let is_summary = action == Action::Summary && self.is_on_final_pane() && !self.talk.lesson.is_advanced();
            return is_summary || (action == Action::Lesson && self.talk.suspended_lesson.is_none());
        }
        let opened_by = match self.screen {
            Screen::Run => Action::PickRun,
            Screen::Edit if self.is_challenged() => return false,
            Screen::Edit => Action::Edit,
            Screen::Summary => Action::Summary,
            Screen::Cases => Action::Cases,
            Screen::Why => Action::Why,
            Screen::WhatIf => Action::WhatIf,
            Screen::Compare => Action::Compare,
            Screen::Evidence => Action::Explore,
            Screen::Challenges => Action::Challenges,
            Screen::Advice => Action::Advise,
        };
        action == opened_by
    }
}
