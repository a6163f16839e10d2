//! Describes the host's position in a [`Checkpoint`], and resumes or discards a saved workshop.

use std::time::Duration;

use super::role::WorkshopRole;
use super::workshop::restored_quizzes;
use super::{App, Screen};
use crate::lesson::state::LessonState;
use crate::lesson::workshop::{Checkpoint, Part, WorkshopQuiz};

/// The talk timer is stored in these steps, so that it does not change the checkpoint every second.
const TIMER_STEP_S: u64 = 10;

impl App {
    pub(super) fn checkpoint(&self) -> Checkpoint {
        // If the speaker has opened a prepared answer to an audience's question, resume on the page that they left.
        let mut lesson = self.main_lesson().checkpoint();
        lesson.page = self.page_index_of_talk();

        let rounded_seconds = self.talk.elapsed.as_secs() / TIMER_STEP_S * TIMER_STEP_S;
        Checkpoint {
            part: self.current_part(),
            lesson,
            quizzes: WorkshopQuiz::BOTH.map(|which| self.workshop_quiz(which).map(LessonState::checkpoint)),
            has_seats: self.role.is_host(),
            talked_s: u32::try_from(rounded_seconds).unwrap_or(u32::MAX),
        }
    }

    /// Whether a workshop has resumed, and the host has not yet closed the join screen.
    pub(super) fn has_workshop_just_resumed(&self) -> bool {
        self.workshop.as_ref().is_some_and(|workshop| workshop.join_notice.has_resumed)
    }

    /// Discards the workshop that has resumed. The join screen stays open.
    pub(super) fn discard_workshop(&mut self) {
        self.close_screens_above_root();
        // The app hosts no seats until the levels are shown again.
        self.role = WorkshopRole::Alone;
        self.lesson_or_quiz.restart();
        self.lesson_or_quiz.locked = false;
        self.talk.elapsed = Duration::ZERO;
        self.load_page_at_end();
        if let Some(phones) = &mut self.phones {
            // Close the vote now, so that no phone can vote after `start_afresh` below has cleared the votes.
            phones.close_vote(&mut self.lesson_or_quiz);
        }

        let Some(workshop) = &mut self.workshop else { return };
        workshop.start_afresh();
    }

    /// Moves a workshop that has just been opened to a checkpoint, behind the join screen. Returns `false`, and changes
    /// nothing, if the checkpoint does not fit the lesson or the quizzes.
    ///
    /// If the program ends on page 15, the next start resumes there. The join screen says so, and offers to start
    /// afresh.
    pub fn resume_workshop(&mut self, checkpoint: &Checkpoint) -> bool {
        let Some(lesson) = self.lesson_or_quiz.clone().restored_from(&checkpoint.lesson) else { return false };
        let Some(quizzes) = restored_quizzes(checkpoint, &self.first_quiz()) else { return false };

        self.lesson_or_quiz = lesson;
        self.talk.elapsed = Duration::from_secs(checkpoint.talked_s.into());
        self.load_page_at_end();
        for quiz in quizzes {
            self.keep_closed_quiz(quiz);
        }

        // The server opens the players' seats only once the levels have been shown. So retrace the host's path: to the
        // levels, back to the lesson, and into a quiz. `sync_phones` tells the server of each move.
        if checkpoint.has_seats {
            self.open_place(Screen::Levels);
            self.sync_phones();
        }
        if checkpoint.part != Part::Levels {
            self.close_screens_above_root();
            self.sync_phones();
        }
        if let Part::Quiz(which) = checkpoint.part {
            self.open_workshop_quiz(which);
            self.sync_phones();
        }
        true
    }

    /// Where the workshop is, such as `page 15 of the lesson`.
    pub fn workshop_position(&self) -> String {
        self.current_part().describe_position(&self.lesson_or_quiz)
    }
}
