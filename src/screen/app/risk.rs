//! What a command could give away or discard. The app asks before it runs such a command.
//!
//! For example, Esc on an edited run shows "Press Esc again to leave and discard your edits."

mod hidden_answer;

use super::command::Command;
use super::{App, PlaceOrigin};
use crate::keys::Action;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Risk {
    /// The command leaves a question that is still unanswered, or shows more about its run.
    RevealsRightAnswer,
    /// The command leaves a workshop's quiz. The quiz keeps its votes.
    LeavesQuiz,
    /// The command leads from a quiz's results back to its questions.
    ReopensVote,
    /// The command closes a quiz that is not part of a workshop. Such a quiz loses its votes.
    DiscardsQuiz,
    DiscardsEdits,
    DiscardsWorkshop,
    ClearsVotes,
    /// Autoplay restarts the lesson after its last page, which clears the votes.
    AutoplayClearsVotes,
    /// The command quits the program. The text is the warning to show.
    Quits(&'static str),
}

impl Risk {
    /// `again` tells the user how to confirm, such as `Press Esc again`.
    pub(super) fn confirmation_prompt(self, again: &str) -> String {
        match self {
            Self::RevealsRightAnswer => format!("That may show the answer. {again} to go on."),
            Self::LeavesQuiz => format!("{again} to leave the quiz."),
            Self::ReopensVote => format!("The room has seen its score. {again} to reopen the vote."),
            Self::DiscardsQuiz => format!("{again} to leave the quiz and discard its answers."),
            Self::DiscardsEdits => format!("{again} to leave and discard your edits."),
            Self::DiscardsWorkshop => format!("{again} to discard all votes and solved levels. Esc keeps them."),
            Self::ClearsVotes => format!("{again} to clear all answers."),
            Self::AutoplayClearsVotes => format!("Autoplay clears the votes at the end. {again} to start it."),
            Self::Quits(warning) => warning.to_owned(),
        }
    }
}

impl App {
    pub(super) fn risk_to_confirm(&self, command: Command) -> Option<Risk> {
        match command {
            Command::Perform(Action::Quit) => return self.quit_warning().map(Risk::Quits),
            Command::RestartLesson => return Some(Risk::ClearsVotes),
            Command::DiscardWorkshop => return Some(Risk::DiscardsWorkshop),
            _ => {}
        }

        // A place's *depth* is its index in the stack of open screens. The command closes every place above `depth`.
        let depth = self.top_depth_after(command);
        if self.has_edits_above(depth) {
            return Some(Risk::DiscardsEdits);
        }
        if self.places().skip(depth + 1).any(|place| place.origin.is_quiz()) {
            return self.risk_of_closing_quiz(command);
        }

        let lesson = self.lesson_on_screen()?;
        if command.action() == Some(Action::Autoplay) && self.has_voting_audience() && lesson.has_any_vote() {
            return Some(Risk::AutoplayClearsVotes);
        }
        self.risk_to_hidden_answer(lesson, command)
    }

    fn risk_of_closing_quiz(&self, command: Command) -> Option<Risk> {
        let quiz = &self.lesson_or_quiz;
        let is_part_of_workshop = quiz.workshop_quiz.is_some();
        if !is_part_of_workshop {
            // A quiz hides the right answers during its questions and its results page, and then shows them one by one.
            // After the last answer, the votes can go without a warning.
            let has_answers_left_to_show = quiz.is_quiz_hiding_answers() || !quiz.is_at_end();
            return (quiz.has_any_vote() && has_answers_left_to_show).then_some(Risk::DiscardsQuiz);
        }

        // A workshop's quiz keeps its votes, so ask only if leaving may be an accident.
        let may_be_accident = match command {
            // A choice from the menu is deliberate.
            Command::OpenTarget(_) => false,
            // Esc may come from a presenter's remote control, which has no key that reopens the quiz.
            Command::Perform(Action::Close) => true,
            _ => quiz.has_open_question(),
        };
        may_be_accident.then_some(Risk::LeavesQuiz)
    }

    /// The request for confirmation, if quitting would lose answers or edits, or end a talk.
    fn quit_warning(&self) -> Option<&'static str> {
        if let Some(warning) = self.quit_warning_about_answers() {
            Some(warning)
        } else if self.has_edits() {
            Some("Press q again to quit and close the edited run.")
        } else if self.is_autoplaying() {
            // The pages turn by themselves, so no speaker can lose their place.
            None
        } else if self.is_mid_talk() {
            Some("Press q again to quit and lose your place in the lesson.")
        } else {
            self.is_presenting().then_some("Press q again to quit.")
        }
    }

    pub(super) fn has_edits(&self) -> bool {
        self.places().any(|place| matches!(place.origin, PlaceOrigin::Edit))
    }
}
