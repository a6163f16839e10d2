//! Carries out the replies of the screens.

use retryscope_core::internal::what_if::RunChange;

use super::{App, HistoryEntry, Layer, Modal, Screen, Undo};
use crate::keys::Action;
use crate::model::Time;
use crate::screens::reply::{Reply, Target};
use crate::stage::input::StatusMessage;

impl App {
    /// Gives an action to a layer, and carries out its reply. Returns whether the layer had a use for it.
    pub(super) fn act_in(&mut self, layer: Layer, action: Action) -> bool {
        let was_at_end = self.at >= self.end_on_screen();
        match self.reply_of(layer, action) {
            Reply::Ignored => return false,
            Reply::Handled => {}
            Reply::Close => {
                if self.overlay.take().is_none() {
                    self.escape();
                }
            }
            Reply::CloseAndPassOn => {
                if self.overlay.take().is_none() {
                    self.navigation.modal = None;
                }
                return false;
            }
            Reply::Go(target) => self.go(target),
            Reply::Open(run) => self.open_from_here(&run),
            Reply::Play(run) => {
                self.open_from_here(&run);
                self.play();
            }
            Reply::Choose(cell) => self.choose(cell),
            Reply::Show(sets) => self.show_sets(sets),
            Reply::Ask(change) => self.ask(&change),
            Reply::RunsChanged => self.fit_clock(was_at_end),
            Reply::Edited => self.show_edited(),
            Reply::Message(message) => self.told = Some(message),
            Reply::Save(request) => self.save = Some(request),
        }
        true
    }

    fn go(&mut self, target: Target) {
        match target {
            Target::Screen(action) => {
                // On its own screen, a shortcut would close it.
                if self.close_menu_for(action) && !self.is_on_screen_of(action) {
                    self.act(action);
                }
            }
            Target::ComparedRun(cell) => {
                self.screen = Screen::Run;
                self.navigation.clock_before_jump = None;
                match cell {
                    Some(cell) => self.choose(cell),
                    None => self.back_to_observed(),
                }
            }
            Target::SelectedRun => self.open_selected_run(),
            Target::Summary => self.show_summary(),
            Target::SelectedChallenge => self.open_challenge(),
            Target::NextChallenge => {
                self.toggle_challenges();
                if !self.challenges().is_all_solved() {
                    self.open_challenge();
                }
            }
            Target::Lesson => self.return_to_lesson(),
            Target::Chapter(chapter) => {
                if self.close_menu_for(Action::Lesson) {
                    self.open_chapter(chapter);
                }
            }
            Target::AudienceQuestions => self.open_modal(Modal::Questions { selected: 0 }),
            Target::Answer(chapter) => self.open_question(chapter),
            Target::AllAnswers => {
                self.open_question(self.talk.lesson.advanced_chapters().start);
                self.talk.lesson.continue_in_order();
            }
        }
    }

    /// Closes the menu, unless the action is unavailable. Returns whether it did.
    fn close_menu_for(&mut self, action: Action) -> bool {
        if let Some(reason) = self.refusal(action) {
            self.told = Some(StatusMessage::Elsewhere(reason.to_owned()));
            return false;
        }
        self.navigation.modal = None;
        true
    }

    /// Opens the run of a question of What if on the stage.
    fn ask(&mut self, change: &RunChange) {
        let grid = self.grid.after(change);
        self.close_analysis();
        self.remember_run_before_question();
        // This cannot fail: the list has simulated the run.
        _ = self.replace_run(grid);
        self.navigation.opened_from = None;
        self.step(Time::ZERO);
    }

    /// Makes Esc take the question back: to the lesson page on which it was asked, or else to the current run.
    fn remember_run_before_question(&mut self) {
        let page = self.navigation.history.last_mut().filter(|entry| entry.over_page && entry.screen == Screen::WhatIf);
        if let Some(page) = page {
            page.screen = Screen::Run;
            page.undoes = Undo::Question;
        } else {
            self.navigation.history.push(HistoryEntry { undoes: Undo::Question, ..self.before(self.home()) });
        }
    }
}
