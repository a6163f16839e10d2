//! Describes a workshop in a checkpoint, and resumes it from one.

use std::time::Duration;

use super::new_quiz;
use crate::app::{App, Origin, View};
use crate::lesson::state::LessonState;
use crate::lesson::workshop::{Activity, Checkpoint, Part, WorkshopQuiz};

/// The talk timer is stored in these steps, so that it does not change the checkpoint every second.
const TIMER_STEP_S: u64 = 10;

impl App {
    pub(super) fn checkpoint(&self) -> Checkpoint {
        let part = match (self.talk.lesson.workshop_quiz, self.activity()) {
            (Some(which), _) => Part::Quiz(which),
            (None, Activity::Levels) => Part::Levels,
            (None, _) => Part::Lesson,
        };

        // A prepared answer is a detour, so the talk resumes on the page below it.
        let mut lesson = self.main_lesson().checkpoint();
        for place in self.places() {
            if let Origin::Answer { page } = place.origin {
                lesson.page = page;
            }
        }

        Checkpoint {
            part,
            lesson,
            quizzes: WorkshopQuiz::BOTH.map(|which| self.workshop_quiz(which).map(LessonState::checkpoint)),
            has_seats: self.audience().is_some(),
            talked_s: u32::try_from(self.talk.time.as_secs() / TIMER_STEP_S * TIMER_STEP_S).unwrap_or(u32::MAX),
        }
    }

    /// Moves a workshop that has just been opened to a checkpoint, behind the join screen. Returns `None`, and changes
    /// nothing, if the checkpoint does not fit the lesson or the quizzes.
    pub(crate) fn resume_workshop(&mut self, checkpoint: &Checkpoint) -> Option<()> {
        let lesson = self.talk.lesson.clone().at_checkpoint(&checkpoint.lesson)?;
        let mut quizzes = Vec::new();
        for (which, stored) in WorkshopQuiz::BOTH.into_iter().zip(&checkpoint.quizzes) {
            if let Some(stored) = stored {
                quizzes.push(new_quiz(which).at_checkpoint(stored)?);
            }
        }

        self.talk.lesson = lesson;
        self.talk.time = Duration::from_secs(checkpoint.talked_s.into());
        self.show_page();
        for quiz in quizzes {
            self.keep_quiz(quiz);
        }
        if checkpoint.has_seats {
            self.open(View::Levels);
            self.sync_phones();
        }
        if checkpoint.part != Part::Levels {
            self.unwind_to(0);
            self.sync_phones();
        }
        if let Part::Quiz(which) = checkpoint.part {
            self.open_workshop_quiz(which);
            self.sync_phones();
        }
        Some(())
    }
}
