//! Refuses the actions that have nothing to act on in a page of the lesson or of a quiz, such as `←` on the first page.

use crate::app::App;
use crate::keys::Action::{self, Chapter, CountHand, Nth, PageBack, PageForward, Replay, StepClock, SwitchVotingRound};
use crate::keys::step::StepDirection;
use crate::lesson::state::LessonState;

impl App {
    /// The message to show, or `None` if the action may run.
    pub(super) fn refusal_on_page(&self, lesson: &LessonState, action: Action) -> Option<&'static str> {
        match action {
            // Before they turn a page, `→` finishes the page's run, and `←` may rewind it to a *stop*, a planned pause.
            // Both are allowed even if there is no page to turn to.
            PageForward if self.is_page_unfinished() => None,
            PageBack if self.back_key_rewinds_to_stop() => None,

            Replay if !self.can_page_play() => Some("This page has no run to play."),
            StepClock(_) if self.slide().is_some() => Some("This page has no clock."),
            // On the last page of a quiz, `→` still works. It goes on to the answers, or to the lesson.
            PageForward if lesson.next_index().is_none() && !lesson.is_quiz_hiding_answers() => {
                Some("This is the last page.")
            }
            Chapter(StepDirection::Forward) if lesson.beat().chapter + 1 == lesson.lesson.chapters.len() => {
                Some("This is the last chapter.")
            }
            PageBack | Chapter(StepDirection::Back) if lesson.is_first_page() => Some("This is the first page."),
            SwitchVotingRound | CountHand(_) if !self.has_voting_audience() => Some("Press v to start counting hands."),
            Nth(_) if lesson.is_answer_final() => Some("Already revealed. Press Home twice to start over."),
            _ => None,
        }
    }
}
