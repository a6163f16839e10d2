//! Could a command give away a right answer that is still hidden?
//!
//! For example, while an audience votes on a question, `End` would jump past the answer, so the app asks first.
//!
//! A lesson shows each answer on the page after its question. A quiz hides all its answers until the user has gone
//! through every question, and past the results page with the score.

use super::Risk;
use crate::app::App;
use crate::app::command::Command;
use crate::keys::Action;
use crate::keys::step::StepDirection::{Back, Forward};
use crate::lesson::state::{LessonState, PageKind};
use crate::screens::reply::NavigationTarget;

impl App {
    pub(super) fn risk_to_hidden_answer(&self, lesson: &LessonState, command: Command) -> Option<Risk> {
        let is_answer_secret =
            lesson.is_quiz_hiding_answers() || (self.has_voting_audience() && lesson.has_open_question());
        if !is_answer_secret {
            return None;
        }

        match command {
            Command::Perform(action) | Command::OpenTarget(NavigationTarget::Screen(action)) => {
                self.risk_of_action_to_hidden_answer(lesson, action)
            }
            Command::OpenTarget(_) | Command::OpenRun(_) => Some(Risk::RevealsRightAnswer),
            _ => None,
        }
    }

    /// An action counts as risky unless it is listed as safe, so a new action cannot reveal the answer by oversight.
    fn risk_of_action_to_hidden_answer(&self, lesson: &LessonState, action: Action) -> Option<Risk> {
        // Going back from a quiz's results has another risk: it would reopen the last vote.
        let is_on_results = lesson.page().kind == PageKind::Results;
        let goes_back = matches!(action, Action::PageBack | Action::Chapter(Back));
        if goes_back && is_on_results && self.has_voting_audience() {
            return Some(Risk::ReopensVote);
        }

        let are_notes_shown = self.notes;
        let is_safe = match action {
            // Turning the page is how the speaker reveals the answer on purpose.
            // Starting a quiz leaves the lesson on this question.
            Action::PageForward | Action::PageBack | Action::Quiz | Action::QuizBefore | Action::QuizAfter => true,
            // In a lesson, a jump may land after the answer. A quiz has no answer pages to land on yet.
            Action::Chapter(Forward | Back) | Action::FirstPage | Action::End => lesson.is_quiz_hiding_answers(),
            // The key that opens the lesson is safe if the lesson is already open.
            Action::Lesson => self.is_on_screen_of(action),
            // This action toggles the speaker's note, which may state the answer. Hiding the note is safe.
            Action::Notes => are_notes_shown || lesson.presenter_note().is_none(),
            _ => action.keeps_answer_hidden(),
        };
        if is_safe { None } else { Some(Risk::RevealsRightAnswer) }
    }
}
