//! Refuses the actions that have nothing to act on in a page of the lesson or of a quiz, such as `←` on the first page.

use crate::app::App;
use crate::keys::Action::{self, Chapter, CountHand, Nth, PageBack, PageForward, Replay, StepClock, SwitchVotingRound};
use crate::keys::step::StepDirection;
use crate::lesson::state::LessonState;

impl App {
    /// The message to show, or `None` if the action may run.
    pub(super) fn refusal_on_page(&self, lesson: &LessonState, action: Action) -> Option<&'static str> {
        match action {
            PageForward if self.is_forward_key_at_end(lesson) => Some("This is the last page."),
            Chapter(StepDirection::Forward) if is_in_last_chapter(lesson) => Some("This is the last chapter."),

            // A page may pause its run for the speaker at a *stop*. `←` can rewind to there, even on the first page.
            PageBack if self.back_key_rewinds_to_stop() => None,
            PageBack | Chapter(StepDirection::Back) if lesson.is_first_page() => Some("This is the first page."),

            Replay if !self.can_page_play() => Some("This page has no run to play."),
            StepClock(_) if self.slide().is_some() => Some("This page has no clock."),

            SwitchVotingRound | CountHand(_) if !self.has_voting_audience() => Some("Press v to start counting hands."),
            // A digit picks an option of a question. A user who has seen the right answer cannot pick again.
            Nth(_) if lesson.is_answer_final() => Some("Already revealed. Press Home twice to start over."),
            _ => None,
        }
    }

    /// Whether `→` has nothing left to do.
    fn is_forward_key_at_end(&self, lesson: &LessonState) -> bool {
        // `→` can still finish the page's run.
        if self.is_page_unfinished() {
            return false;
        }
        // While a quiz hides its answers, its last page is the score, and `→` leads on from there. It starts the review
        // of the answers, except in a workshop's first quiz, where it opens the lesson.
        if lesson.is_quiz_hiding_answers() {
            return false;
        }
        lesson.next_index().is_none()
    }
}

fn is_in_last_chapter(state: &LessonState) -> bool {
    state.beat().chapter + 1 == state.lesson.chapters.len()
}
