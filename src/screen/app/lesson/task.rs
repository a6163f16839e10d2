//! Chooses the task that the lesson and the exercises talk about.
//!
//! If the user opens a scenario about e-mails, the lesson talks about e-mails instead of charges. That scenario belongs
//! to the screen on which the program started, `place_at(0)`. An *observed* run, which was recorded from a real client,
//! does not count.

use retryscope_core::lesson::{Lesson, Talk};
use retryscope_core::model::Task;

use crate::app::App;

impl App {
    /// Gives the lesson the user's task. A lesson that has begun keeps its own.
    pub(in crate::app) fn adapt_lesson_to_task(&mut self) {
        if !self.lesson_or_quiz.begun && !self.has_observed_run() {
            let task = self.place_at(0).grid.base.task.clone();
            self.lesson_or_quiz.adopt_task(&task);
        }
    }

    /// The task for the quiz and the challenges: that of the lesson's first page or, until the lesson has begun, that
    /// of the user's own scenario.
    pub(in crate::app) fn task_for_exercises(&self) -> Task {
        let lesson = self.main_lesson();
        let first_grid = &self.place_at(0).grid;
        let started_with_observed_run = first_grid.seen.is_some();
        let task =
            if lesson.begun || started_with_observed_run { first_task(&lesson.lesson) } else { &first_grid.base.task };

        // The exercises are reworded for a custom task. The built-in lesson's task differs from the default only in its
        // ID, so treat it as the default.
        if task == first_task(&Talk::built_in().lesson) { Task::default() } else { task.clone() }
    }
}

fn first_task(lesson: &Lesson) -> &Task {
    &lesson.beats[0].scenario.task
}
