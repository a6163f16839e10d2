//! Opens a chapter that the speaker has picked from a list.
//!
//! For a main chapter, the lesson simply jumps there. An advanced chapter is a *prepared answer* to a question from the
//! audience. It is pushed onto the stack of open screens, so that the speaker returns to the same screen afterwards.

use crate::app::{App, Origin};
use crate::keys::Action;

impl App {
    pub(in crate::app) fn open_chapter(&mut self, chapter: usize) {
        // Close the list, and any quiz or earlier answer.
        self.modal = None;
        self.unwind_to(self.depth_below(|origin| origin.is_quiz() || origin.is_prepared_answer()));
        if self.lesson_or_quiz.advanced_chapters().contains(&chapter) {
            self.push_page(Origin::PreparedAnswer { return_page: self.lesson_or_quiz.page_index() });
        } else {
            self.return_to_lesson();
        }
        self.lesson_or_quiz.open_chapter(chapter);
        self.show_page_at_its_end();
    }

    /// Called after `action` has turned the page. Closes a prepared answer if the new page is outside it.
    pub(super) fn close_prepared_answer_if_left(&mut self, action: Action) {
        let is_in_main_chapters = !self.lesson_or_quiz.is_advanced();
        let has_left_answer = self.place.origin.is_prepared_answer() && is_in_main_chapters;
        if !has_left_answer {
            return;
        }

        // Paging past the end of an answer always lands on the lesson's summary or last page. So any other page is
        // the target of a jump, as by Home.
        let has_jumped = !self.lesson_or_quiz.is_on_summary_or_last_page();
        let new_page = self.lesson_or_quiz.page_index();
        let asked_for_summary = matches!(action, Action::Summary | Action::End);

        // Return to the screen and the page from before the answer. Then go on to any target that the speaker named.
        self.pop();
        if has_jumped {
            self.return_to_lesson();
            self.lesson_or_quiz.open_page(new_page);
            self.show_page_at_its_end();
        } else if asked_for_summary && !self.shows_summary() {
            self.open_summary(Origin::Ordinary);
        }
    }
}
