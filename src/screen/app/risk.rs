//! What a command could give away or discard. The gate asks before it runs such a command.
//!
//! For example, Esc on an edited run shows "Press Esc again to leave and discard your edits." A *place* is an entry in
//! the stack of open screens. `lesson.room` means that an audience votes, instead of a single user.

use super::command::Command;
use super::gate::Confirmation;
use super::{App, Origin};
use crate::keys::Action;
use crate::keys::step::StepDirection::{Back, Forward};
use crate::lesson::state::{LessonState, PageKind};
use crate::screens::reply::Target;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Risk {
    /// It takes an open question off the screen, or shows more about it.
    ShowsAnswer,
    /// It leaves a workshop's quiz, which keeps its votes.
    LeavesQuiz,
    /// It leads from a quiz's results back to its questions.
    ReopensVote,
    /// It closes a quiz outside a workshop, whose answers are kept nowhere else.
    DiscardsQuiz,
    DiscardsEdits,
    DiscardsWorkshop,
    ClearsAnswers,
    /// Autoplay restarts the lesson after its last page.
    Loops,
    /// It quits, and this is the warning.
    Quits(&'static str),
}

impl Risk {
    /// `again` tells the user how to confirm, such as `Press Esc again`.
    pub(super) fn question(self, again: &str) -> String {
        match self {
            Self::ShowsAnswer => format!("That may show the answer. {again} to go on."),
            Self::LeavesQuiz => format!("{again} to leave the quiz."),
            Self::ReopensVote => format!("The room has seen its score. {again} to reopen the vote."),
            Self::DiscardsQuiz => format!("{again} to leave the quiz and discard its answers."),
            Self::DiscardsEdits => format!("{again} to leave and discard your edits."),
            Self::DiscardsWorkshop => format!("{again} to discard all votes and solved levels. Esc keeps them."),
            Self::ClearsAnswers => format!("{again} to clear all answers."),
            Self::Loops => format!("Autoplay clears the votes at the end. {again} to start it."),
            Self::Quits(warning) => warning.to_owned(),
        }
    }
}

impl App {
    pub(super) fn risk(&self, command: Command) -> Option<Risk> {
        match command {
            Command::Act(Action::Quit) => return self.quit_warning().map(Risk::Quits),
            Command::Restart => return Some(Risk::ClearsAnswers),
            Command::StartAfresh => return Some(Risk::DiscardsWorkshop),
            _ => {}
        }

        let depth = self.depth_after(command);
        if self.has_edits_above(depth) {
            return Some(Risk::DiscardsEdits);
        }
        if self.places().skip(depth + 1).any(|place| matches!(place.origin, Origin::Quiz { .. })) {
            return self.risk_of_closing_quiz(command);
        }

        let lesson = self.lesson()?;
        if command.action() == Some(Action::Kiosk) && lesson.room && lesson.has_answers() {
            return Some(Risk::Loops);
        }
        let hides_answer = lesson.is_quiz() || (lesson.room && lesson.has_open_question());
        if hides_answer { self.risk_to_hidden_answer(lesson, command) } else { None }
    }

    fn risk_of_closing_quiz(&self, command: Command) -> Option<Risk> {
        let quiz = &self.talk.lesson;
        if quiz.workshop_quiz.is_none() {
            // `is_quiz` holds only while the answers are hidden, so this is the end of their review.
            let is_finished = !quiz.is_quiz() && quiz.is_at_end();
            return (quiz.has_answers() && !is_finished).then_some(Risk::DiscardsQuiz);
        }

        // A choice from the menu is no stray key. Esc may come from a clicker, which has no way back.
        let may_be_stray = match command {
            Command::Choose(_) => false,
            Command::Act(Action::Close) => true,
            _ => quiz.has_open_question(),
        };
        may_be_stray.then_some(Risk::LeavesQuiz)
    }

    /// A command counts as a way to the answer unless it is known not to be one, so that a new key is safe.
    fn risk_to_hidden_answer(&self, lesson: &LessonState, command: Command) -> Option<Risk> {
        let action = match command {
            Command::Act(action) | Command::Choose(Target::Screen(action)) => action,
            Command::Choose(_) | Command::OpenRun(_) => return Some(Risk::ShowsAnswer),
            _ => return None,
        };

        let is_on_results = lesson.page().kind == PageKind::Results;
        let is_safe = match action {
            Action::PageBack | Action::Chapter(Back) if is_on_results && lesson.room => return Some(Risk::ReopensVote),
            // A quiz only covers the question, and leads back to it.
            Action::PageForward | Action::PageBack | Action::Quiz | Action::QuizBefore | Action::QuizAfter => true,
            // These stay among the questions of a quiz.
            Action::Chapter(Forward | Back) | Action::FirstPage | Action::End => lesson.is_quiz(),
            Action::Lesson => self.is_on_screen_of(action),
            // The speaker's note may state the answer. Hiding it is safe, and so is a page without one.
            Action::Notes => self.notes || lesson.note().is_none(),
            _ => action.keeps_answer_hidden(),
        };
        (!is_safe).then_some(Risk::ShowsAnswer)
    }

    pub(super) fn confirmation_for(&self, risk: Risk) -> Confirmation {
        let has_room = self.talk.lesson.room;
        match risk {
            Risk::ShowsAnswer | Risk::LeavesQuiz | Risk::ReopensVote if has_room => Confirmation::AfterPause,
            Risk::DiscardsQuiz | Risk::DiscardsEdits => Confirmation::NotHeld,
            _ if has_room || self.has_edits() => Confirmation::NotHeld,
            _ => Confirmation::AnyPress,
        }
    }

    /// The request for confirmation, if quitting would lose answers or edits, or end a talk.
    fn quit_warning(&self) -> Option<&'static str> {
        if let Some(warning) = self.quit_warning_about_answers() {
            Some(warning)
        } else if self.has_edits() {
            Some("Press q again to quit and close the edited run.")
        } else if self.is_kiosk() {
            None
        } else if self.is_mid_talk() {
            Some("Press q again to quit and lose your place in the lesson.")
        } else {
            self.is_taking_questions().then_some("Press q again to quit.")
        }
    }

    fn has_edits(&self) -> bool {
        self.places().any(|place| matches!(place.origin, Origin::Edit))
    }
}
