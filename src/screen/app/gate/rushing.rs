//! Finds the key presses that would carry the user further than intended. The app ignores those presses.
//!
//! A speaker taps `→` three times a second to skip some pages, and reaches a question for the audience. One more tap
//! would reveal the answer, so that page turns only after a pause.

use super::source::CommandSource;
use crate::app::App;
use crate::app::command::Command;
use crate::keys::step::StepDirection::{Back, Forward};
use crate::keys::{Action, Context};

impl App {
    pub(super) fn rushes_past_question_or_run(&self, command: Command, source: CommandSource) -> bool {
        if source.follows_pause() {
            return false;
        }

        let is_held = source.is_fast_repeat();
        match command {
            Command::Perform(Action::PageForward | Action::Chapter(Forward)) => self.page_turn_needs_pause(),
            // Going back reveals no answer, but it would disturb an audience's vote.
            Command::Perform(Action::PageBack | Action::Chapter(Back)) => {
                self.page_turn_needs_pause() && self.has_voting_audience()
            }
            // A step past the end of a run opens another screen, so a held key stops there. Quick taps go on.
            Command::Perform(Action::StepClock(Forward) | Action::JumpToEvent(Forward)) => {
                is_held && self.is_at_end_of_run_screen()
            }
            // Likewise, a held key stops before it closes the screen and returns to the lesson.
            Command::ReturnToLesson => is_held,
            _ => false,
        }
    }

    fn page_turn_needs_pause(&self) -> bool {
        // Allow quick presses while the page's run is unfinished, so that the speaker can skip to the end of that run.
        if self.is_page_unfinished() {
            return false;
        }
        // Taking a quiz includes its questions and its results, but not the review of the answers that follows.
        let is_taking_workshop_quiz = self.is_on_workshop_quiz() && self.lesson_or_quiz.is_quiz_hiding_answers();
        self.awaits_votes_or_quiz_answer() || is_taking_workshop_quiz
    }

    /// Whether the user is on the screen of a single run, and its clock has reached the end.
    fn is_at_end_of_run_screen(&self) -> bool {
        self.active_key_context() == Context::Run && self.clock_time() >= self.end_of_run()
    }
}
