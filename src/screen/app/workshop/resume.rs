//! Describes a workshop in a checkpoint, resumes it from one, and starts it afresh.

use std::time::Duration;

use super::new_quiz;
use crate::app::{App, Origin, Role, View};
use crate::lesson::state::{LessonState, PageKind};
use crate::lesson::workshop::{Activity, Checkpoint, JoinNotice, Part, WorkshopQuiz};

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
        // Seats open when the levels are first shown, so visit the levels even if the host was elsewhere.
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

    /// Where the workshop is, such as `page 15 of the lesson`.
    pub(crate) fn workshop_position(&self) -> String {
        let lesson = &self.talk.lesson;
        let (page, _) = lesson.progress();
        let quiz = match self.checkpoint().part {
            Part::Lesson => return format!("page {page} of the lesson"),
            Part::Levels => return "the levels".to_owned(),
            Part::Quiz(WorkshopQuiz::Before) => "the first quiz",
            Part::Quiz(WorkshopQuiz::After) => "the second quiz",
        };
        match lesson.page().kind {
            PageKind::Question => format!("question {page} of {quiz}"),
            PageKind::Answer => format!("the answers of {quiz}"),
            PageKind::Results | PageKind::Text => format!("the results of {quiz}"),
        }
    }

    /// Whether a workshop has resumed, and the host has not gone on from its first screen.
    pub(in crate::app) fn has_just_resumed(&self) -> bool {
        self.workshop.as_ref().is_some_and(|workshop| workshop.notice.has_resumed)
    }

    /// Discards the workshop that has resumed. The join screen stays open.
    pub(in crate::app) fn start_afresh(&mut self) {
        self.unwind_to(0);
        self.role = Role::Alone;
        self.talk.lesson.restart();
        self.talk.lesson.locked = false;
        self.talk.time = Duration::ZERO;
        self.show_page();
        if let Some(phones) = &mut self.analysis.phones {
            // The open question closes first, so that no vote arrives after the others have been cleared.
            let is_shown = false;
            phones.sync(&mut self.talk.lesson, is_shown);
        }

        let Some(workshop) = &mut self.workshop else { return };
        workshop.server.start_afresh();
        workshop.closed_quizzes = [None, None];
        workshop.earlier_quiz = None;
        workshop.notice =
            JoinNotice { has_resumed: false, sentences: vec!["The workshop has started afresh.".to_owned()] };
    }
}
