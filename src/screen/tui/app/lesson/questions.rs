//! The list of the advanced chapters, which the built-in lesson uses for questions from the audience.

use crate::tui::app::{App, Modal, StatusMessage};
use crate::tui::keymap::Action;

impl App {
    pub(in crate::tui::app) fn open_questions(&mut self) {
        self.pause_for_overlay();
        self.modal = Some(Modal::Questions { selected: 0 });
    }

    pub(in crate::tui::app) fn act_in_questions(&mut self, mut selected: usize, action: Action) {
        let chapters = self.lesson.advanced_chapters();
        match action {
            Action::Nth(index) if index >= chapters.len() => {
                let message = format!("There is no {} here: the last is {}.", index + 1, chapters.len());
                self.told = Some(StatusMessage::Elsewhere(message));
            }
            Action::Nth(index) => self.open_question(chapters.start + index),
            Action::Open | Action::PageForward => self.open_question(chapters.start + selected),
            Action::Chapter(_) => {
                self.modal = None;
                self.lesson.chapter_forward();
                self.show_page();
            }
            _ if action.move_selection(&mut selected, chapters.len()) => {
                self.modal = Some(Modal::Questions { selected });
            }
            Action::Close | Action::PageBack | Action::Summary | Action::Lesson => self.modal = None,
            Action::Help | Action::Theme | Action::Blank | Action::Notes | Action::Big => self.act(action),
            _ => {
                self.modal = None;
                self.act(action);
            }
        }
    }

    fn open_question(&mut self, chapter: usize) {
        self.modal = None;
        self.open_chapter(chapter);
    }
}
