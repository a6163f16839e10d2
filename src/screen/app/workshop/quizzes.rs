//! Opens, keeps and saves the two quizzes of a workshop, one before the lesson and one after it.
//!
//! A quiz is a `LessonState`. While it is open, it is in `App::lesson_or_quiz`. When the host leaves it, it moves to
//! `Workshop::closed_quizzes` with its page and its votes, so that the host can continue it later.

use crossterm::event::KeyEvent;
use retryscope_core::lesson::{Talk, quizzes};

use super::Workshop;
use crate::app::App;
use crate::keys::{self, Action, Context};
use crate::lesson::state::LessonState;
use crate::lesson::workshop::WorkshopQuiz;
use crate::screens::reply::SaveRequest;

impl App {
    /// Opens a quiz where the host left it.
    pub(in crate::app) fn open_workshop_quiz(&mut self, which: WorkshopQuiz) {
        self.close_quiz();
        let Some(workshop) = &mut self.workshop else { return };
        let quiz = workshop.closed_quizzes[which as usize].take().unwrap_or_else(|| new_quiz(which));
        self.push_quiz(quiz);
    }

    /// Keeps a quiz that has just been closed, if it belongs to the workshop.
    pub(in crate::app) fn keep_closed_quiz(&mut self, mut quiz: LessonState) {
        let (Some(workshop), Some(which)) = (&mut self.workshop, quiz.workshop_quiz) else { return };
        if let Some(phones) = &mut self.analysis.phones {
            phones.close_vote(&mut quiz);
        }
        workshop.closed_quizzes[which as usize] = Some(quiz);
    }

    /// A quiz of the workshop, if it has ever been opened.
    pub(in crate::app) fn workshop_quiz(&self, which: WorkshopQuiz) -> Option<&LessonState> {
        if self.lesson_or_quiz.workshop_quiz == Some(which) {
            return Some(&self.lesson_or_quiz);
        }
        self.workshop.as_ref()?.closed_quizzes[which as usize].as_ref()
    }

    /// Whether a quiz of the workshop is open, and no other screen has been opened from it.
    pub(in crate::app) fn is_on_workshop_quiz(&self) -> bool {
        self.lesson_on_screen().is_some_and(|lesson| lesson.workshop_quiz.is_some())
    }

    /// The quizzes that have unsaved answers.
    pub(crate) fn unsaved_workshop_quizzes(&self) -> Vec<(WorkshopQuiz, &LessonState)> {
        let opened = WorkshopQuiz::BOTH.into_iter().filter_map(|which| Some((which, self.workshop_quiz(which)?)));
        opened.filter(|(_, quiz)| quiz.has_unsaved_results()).collect()
    }

    /// Whether this is the key that saves the results of the quizzes, Ctrl-S. The key table binds it in the menu, but
    /// it also works in a quiz, and while the program asks whether to quit.
    pub(in crate::app) fn is_save_results_key(&self, key: &KeyEvent) -> bool {
        let is_offered =
            self.is_asking_to_quit() || self.is_on_workshop_quiz() || self.active_key_context() == Context::Menu;
        self.workshop.is_some() && is_offered && keys::action(Context::Menu, key) == Some(Action::Save)
    }

    pub(in crate::app) fn save_results(&mut self) {
        // An overlay, such as the help, would hide the message about the save.
        self.overlay = None;
        match self.reason_not_to_save() {
            Some(reason) => self.show_in_key_bar(reason),
            None => self.save_request = Some(SaveRequest::Quiz),
        }
    }

    pub(in crate::app) fn reason_not_to_save(&self) -> Option<&'static str> {
        self.unsaved_workshop_quizzes().is_empty().then_some("There are no new results of a room's quiz to save.")
    }
}

pub(super) fn new_quiz(which: WorkshopQuiz) -> LessonState {
    let questions = Talk::from_json(quizzes()[which as usize]).expect("the built-in quiz is valid");
    LessonState::of_workshop(questions, which)
}

impl Workshop {
    pub(in crate::app) fn mark_closed_quizzes_saved(&mut self) {
        self.closed_quizzes.iter_mut().flatten().for_each(LessonState::mark_saved);
    }
}
