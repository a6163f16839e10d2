//! Chooses the task that the lesson and the exercises talk about.
//!
//! If the user starts the program with a scenario about e-mails, the lesson, the quiz and the challenges talk about
//! e-mails instead of charges. Once the lesson has begun, its task no longer changes.

use retryscope_core::lesson::{Lesson, Talk};
use retryscope_core::model::Task;

use crate::app::App;
use crate::lesson::state::LessonState;

impl App {
    /// Adapts whichever is open, the lesson or a quiz.
    pub(in crate::app) fn adapt_lesson_to_startup_task(&mut self) {
        if !self.lesson_or_quiz.begun
            && let Some(task) = self.startup_task().cloned()
        {
            self.lesson_or_quiz.adopt_task(&task);
        }
    }

    /// The task for the quiz and the challenges: the startup task until the lesson begins, and otherwise the lesson's.
    pub(in crate::app) fn task_for_exercises(&self) -> Task {
        let LessonState { lesson, begun, .. } = self.main_lesson();
        let task = match self.startup_task() {
            Some(startup_task) if !begun => startup_task,
            _ => task_of_first_page(lesson),
        };

        // Any task other than `Task::default()` makes the exercises rewrite their text. The built-in lesson's task is
        // the default charge with another ID, which is no reason for a rewrite.
        let is_built_in = task == task_of_first_page(&Talk::built_in().lesson);
        if is_built_in { Task::default() } else { task.clone() }
    }

    /// The task of the scenario on the program's first screen. `None` if the program was started with a run observed
    /// from a real client, instead of a scenario.
    fn startup_task(&self) -> Option<&Task> {
        let first_screen = self.place_at(0);
        let scenario = &first_screen.grid.base;
        if self.has_observed_run() { None } else { Some(&scenario.task) }
    }
}

fn task_of_first_page(lesson: &Lesson) -> &Task {
    &lesson.beats[0].scenario.task
}
