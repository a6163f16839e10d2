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

use crate::app::{App, PlaceOrigin};
use crate::keys::Action;

impl App {
    pub(in crate::app) fn open_chapter(&mut self, chapter: usize) {
        // Close the list of chapters, and then any quiz or earlier answer.
        self.modal = None;
        self.close_screens_above(self.depth_without_quiz_or_prepared_answer());

        if self.lesson_or_quiz.advanced_chapters().contains(&chapter) {
            self.open_lesson_screen(PlaceOrigin::PreparedAnswer { return_page: self.lesson_or_quiz.page_index() });
        } else {
            self.return_to_lesson();
        }
        self.lesson_or_quiz.open_chapter(chapter);
        self.load_page_at_end();
    }

    /// Closes a prepared answer if `action` has just turned the lesson to a page of the main chapters.
    pub(super) fn close_prepared_answer_if_exited(&mut self, action: Action) {
        let lesson = &self.lesson_or_quiz;
        let has_left_answer = self.place.origin.is_prepared_answer() && !lesson.is_advanced();
        if !has_left_answer {
            return;
        }

        // Closing the answer turns back to the page that the speaker came from, so first note where the key has led.
        let reached_page = lesson.page_index();
        let has_reached_closing_page = lesson.is_on_closing_page();
        self.close_screen();

        // `s` or End: show the summary.
        if matches!(action, Action::Summary | Action::End) {
            if !self.shows_summary() {
                self.open_summary(PlaceOrigin::Ordinary);
            }
            return;
        }

        // `→` or `←`: the lesson itself does not know where the speaker came from. Past either end of an answer, it
        // turns to the talk's closing page. The speaker did not ask for that page, so ignore the turn.
        if has_reached_closing_page {
            return;
        }

        // Another jump, such as Home: show the page that the speaker asked for.
        self.return_to_lesson();
        self.lesson_or_quiz.open_page(reached_page);
        self.load_page_at_end();
    }
}
