//! What a command could give away or discard. The app asks before it runs such a command.
//!
//! For example, Esc on an edited run shows "Press Esc again to leave and discard your edits."
//!
//! A quiz has three phases: the audience votes on every question, a results page shows the score, and only then are the
//! right answers shown.

use super::command::Command;
use super::gate::ConfirmationTiming;
use super::{App, PlaceOrigin};
use crate::keys::Action;
use crate::keys::step::StepDirection::{Back, Forward};
use crate::lesson::state::{LessonState, PageKind};
use crate::screens::reply::NavigationTarget;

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

        // The command closes every place above this depth.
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
        let hides_right_answer = lesson.is_taking_quiz() || (self.has_voting_audience() && lesson.has_open_question());
        if hides_right_answer { self.risk_to_hidden_answer(lesson, command) } else { None }
    }

    /// | The quiz | Closed by | Asks first |
    /// |---|---|---|
    /// | Standalone | Any command | If it has votes, and right answers that are still to be shown |
    /// | In a workshop | A choice from the menu | Never |
    /// | In a workshop | Esc | Always |
    /// | In a workshop | Another command | If it is on an open question |
    fn risk_of_closing_quiz(&self, command: Command) -> Option<Risk> {
        let quiz = &self.lesson_or_quiz;
        if quiz.workshop_quiz.is_none() {
            let has_answers_left_to_show = quiz.is_taking_quiz() || !quiz.is_at_end();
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

    /// The risk of a command while the right answer is still hidden.
    fn risk_to_hidden_answer(&self, lesson: &LessonState, command: Command) -> Option<Risk> {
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
        let is_on_results = lesson.page().kind == PageKind::Results;
        let goes_back = matches!(action, Action::PageBack | Action::Chapter(Back));
        if goes_back && is_on_results && self.has_voting_audience() {
            return Some(Risk::ReopensVote);
        }

        let are_notes_shown = self.notes;
        let is_safe = match action {
            // Turning the page is how the speaker reveals the answer on purpose.
            // A quiz opens over the question, and returns to it afterwards.
            Action::PageForward | Action::PageBack | Action::Quiz | Action::QuizBefore | Action::QuizAfter => true,
            // In a lesson, a jump may land after the answer. A quiz has no answer pages to land on yet.
            Action::Chapter(Forward | Back) | Action::FirstPage | Action::End => lesson.is_taking_quiz(),
            // The key that opens the lesson is safe if the lesson is already open.
            Action::Lesson => self.is_on_screen_of(action),
            // This action toggles the speaker's note, which may state the answer. Hiding the note is safe.
            Action::Notes => are_notes_shown || lesson.presenter_note().is_none(),
            _ => action.keeps_answer_hidden(),
        };
        if is_safe { None } else { Some(Risk::RevealsRightAnswer) }
    }

    /// How the user must press the key again in order to confirm:
    ///
    /// | Timing | A held key confirms | A quick double press confirms | A press after a pause confirms |
    /// |---|---|---|---|
    /// | `AfterPause` | no | no | yes |
    /// | `DoublePressOrPause` | no | yes | yes |
    /// | `AnyPress` | yes | yes | yes |
    pub(super) fn confirmation_for(&self, risk: Risk) -> ConfirmationTiming {
        let disturbs_vote = matches!(risk, Risk::RevealsRightAnswer | Risk::LeavesQuiz | Risk::ReopensVote);
        if disturbs_vote && self.has_voting_audience() {
            // The pause gives the speaker time to read the prompt.
            return ConfirmationTiming::AfterPause;
        }

        let may_lose_work = matches!(risk, Risk::DiscardsQuiz | Risk::DiscardsEdits) || self.has_edits();
        if may_lose_work || self.has_voting_audience() {
            return ConfirmationTiming::DoublePressOrPause;
        }
        ConfirmationTiming::AnyPress
    }

    /// The request for confirmation, if quitting would lose answers or edits, or end a talk.
    fn quit_warning(&self) -> Option<&'static str> {
        if let Some(warning) = self.quit_warning_about_answers() {
            Some(warning)
        } else if self.has_edits() {
            Some("Press q again to quit and close the edited run.")
        } else if self.is_autoplaying() {
            None
        } else if self.is_mid_talk() {
            Some("Press q again to quit and lose your place in the lesson.")
        } else {
            self.is_presenting().then_some("Press q again to quit.")
        }
    }

    fn has_edits(&self) -> bool {
        self.places().any(|place| matches!(place.origin, PlaceOrigin::Edit))
    }
}
