//! Says whether a talk is under way, so that the app can ask before it quits, for example.
//!
//! | The speaker is on | `is_mid_talk` | `is_presenting` |
//! |---|---|---|
//! | the first page | no | no |
//! | page 2 | yes | yes |
//! | the talk's last page | no | yes |
//!
//! A quiz may be open over the lesson, so these methods ask `main_lesson()`, which is the lesson below any quiz.

use crate::app::App;

impl App {
    /// Whether quitting would lose the speaker's place: the talk has left its first page, and is not over yet.
    pub(in crate::app) fn is_mid_talk(&self) -> bool {
        let lesson = self.main_lesson();
        // An *advanced* chapter answers a question from the audience. Even on its last page, the speaker is not done.
        let is_talk_over = lesson.is_at_end() && !lesson.is_advanced();
        self.was_lesson_ever_shown() && !lesson.is_first_page() && !is_talk_over
    }

    /// Whether an audience may be watching. This includes the talk's last page, which stays up for questions.
    pub(in crate::app) fn is_presenting(&self) -> bool {
        let has_left_first_page = !self.main_lesson().is_first_page();
        // A speaker can also open the talk's summary straight from the first page, with `s`.
        let shows_summary_of_talk = self.started_with_lesson() && self.shows_summary();
        self.was_lesson_ever_shown() && (has_left_first_page || shows_summary_of_talk)
    }

    /// Whether the talk timer runs. It starts when the first page is left.
    pub fn is_talk_timer_running(&self) -> bool {
        !self.main_lesson().is_first_page() || !self.talk.elapsed.is_zero()
    }

    /// Whether the user has opened the lesson, at startup or later.
    fn was_lesson_ever_shown(&self) -> bool {
        let lesson = self.main_lesson();
        // A program that was started with a quiz has no lesson, so `main_lesson()` returns the quiz.
        let has_only_a_quiz = lesson.is_quiz_in_any_phase();
        lesson.begun && !has_only_a_quiz
    }
}
