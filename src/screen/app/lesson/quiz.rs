//! Opens a quiz over the lesson. This serves both the menu's quiz and the two quizzes of a workshop.
//!
//! A quiz has the same type as the lesson, and replaces it in `App::lesson_or_quiz`. The lesson waits in the quiz's
//! place. Closing that place puts the lesson back.

use retryscope_core::internal::lesson::quiz_about;

use crate::app::{App, PlaceOrigin};
use crate::lesson::state::LessonState;

impl App {
    pub(in crate::app) fn open_quiz(&mut self) {
        self.close_quiz();
        self.push_quiz(LessonState::quiz_of_talk(quiz_about(&self.task_for_exercises())));
    }

    pub(in crate::app) fn push_quiz(&mut self, quiz: LessonState) {
        let suspended_lesson = Box::new(std::mem::replace(&mut self.lesson_or_quiz, quiz));
        self.open_lesson_screen(PlaceOrigin::Quiz { suspended_lesson });
    }

    /// Closes the quiz, if one is open, and every place above it.
    pub(in crate::app) fn close_quiz(&mut self) {
        self.close_screens_above(self.depth_below(PlaceOrigin::is_quiz));
    }

    /// The lesson that a quiz has replaced.
    fn suspended_lesson(&self) -> Option<&LessonState> {
        self.places().find_map(|place| match &place.origin {
            PlaceOrigin::Quiz { suspended_lesson } => Some(&**suspended_lesson),
            _ => None,
        })
    }

    /// The lesson itself, even while a quiz is open.
    pub(crate) fn main_lesson(&self) -> &LessonState {
        self.suspended_lesson().unwrap_or(&self.lesson_or_quiz)
    }

    pub(crate) fn is_quiz_open_over_lesson(&self) -> bool {
        self.suspended_lesson().is_some()
    }
}
