//! Opens the chapter that a speaker picks from a list, and decides where the speaker goes afterwards.
//!
//! For a chapter of the main lesson, the lesson simply jumps there. But the lesson also has advanced chapters, which
//! are *prepared answers* to likely questions. Suppose that, on page 5, someone asks "Does my SDK retry?". The speaker
//! picks that answer, and it opens over page 5, on the stack of open screens. There are three ways to leave it:
//!
//! | The speaker presses | And then sees |
//! |---|---|
//! | `→` on the answer's last page, or `←` on its first | Page 5 again |
//! | `s` or End | The summary of all runs |
//! | Another key that jumps, such as Home | The target of the jump, such as page 1 |

use crate::app::{App, Origin};
use crate::keys::Action;

/// Where the speaker goes after a prepared answer.
enum Destination {
    PreviousScreen,
    Summary,
    Page(usize),
}

impl App {
    pub(in crate::app) fn open_chapter(&mut self, chapter: usize) {
        // Close the list of chapters, and then any quiz or earlier answer.
        self.modal = None;
        self.unwind_to(self.depth_without_quiz_or_prepared_answer());

        if self.lesson_or_quiz.advanced_chapters().contains(&chapter) {
            self.push_page(Origin::PreparedAnswer { return_page: self.lesson_or_quiz.page_index() });
        } else {
            self.return_to_lesson();
        }
        self.lesson_or_quiz.open_chapter(chapter);
        self.load_page_at_end();
    }

    /// Called after `action` has turned the page. Closes a prepared answer if the new page is outside it.
    pub(super) fn close_prepared_answer_if_exited(&mut self, action: Action) {
        let is_in_main_chapters = !self.lesson_or_quiz.is_advanced();
        let has_left_answer = self.place.origin.is_prepared_answer() && is_in_main_chapters;
        if !has_left_answer {
            return;
        }

        // Decide first, because closing the answer turns the lesson back to its `return_page`.
        let destination = self.destination_after_answer(action);
        self.pop();
        match destination {
            Destination::PreviousScreen => {}
            Destination::Summary => {
                if !self.shows_summary() {
                    self.open_summary(Origin::Ordinary);
                }
            }
            Destination::Page(page) => {
                self.return_to_lesson();
                self.lesson_or_quiz.open_page(page);
                self.load_page_at_end();
            }
        }
    }

    fn destination_after_answer(&self, action: Action) -> Destination {
        if matches!(action, Action::Summary | Action::End) {
            return Destination::Summary;
        }

        // When the speaker pages off either end of an answer, the lesson lands on the page to which `s` and End jump.
        // Those two keys were handled above, so landing there is the sign that the speaker has paged off the answer.
        let lesson = &self.lesson_or_quiz;
        let has_paged_off_answer = lesson.is_on_summary_jump_target();
        if has_paged_off_answer { Destination::PreviousScreen } else { Destination::Page(lesson.page_index()) }
    }
}
