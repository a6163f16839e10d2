//! The warning after a first `q`, if quitting would lose answers or disconnect the audience's phones.
//!
//! A *results file* is the report of a quiz's scores. It is separate from the state that a workshop stores
//! automatically in order to resume. So a workshop never loses its votes, but its host may still lack that report.

use crate::app::App;
use crate::lesson::state::{LessonState, PageKind};
use crate::lesson::workshop::WorkshopQuiz;

const QUIT_AFTER_SAVE: &str = "The results are saved. Press q again to quit.";
const QUIT_CLOSES_ROOM: &str = "Press q again to quit and close the room.";

impl App {
    /// `None` if neither answers nor connected phones call for a warning.
    pub(in crate::app) fn quit_warning_about_answers(&self) -> Option<&'static str> {
        if let Some(warning) = self.warning_about_workshop_results() {
            return Some(warning);
        }
        let has_results_file = self.lesson_or_quiz.was_ever_saved();
        if has_results_file { self.warning_with_results_file() } else { self.warning_without_results_file() }
    }

    /// `None` outside a workshop, and until one of its two quizzes has results.
    fn warning_about_workshop_results(&self) -> Option<&'static str> {
        if self.has_unsaved_workshop_quiz() {
            return Some("The quiz is not saved. Ctrl-S saves it, and q quits.");
        }
        // Even with everything saved, quitting disconnects the phones, so it still takes a second press.
        let mut quizzes = WorkshopQuiz::BOTH.into_iter().filter_map(|which| self.workshop_quiz(which));
        quizzes.any(LessonState::was_ever_saved).then_some(QUIT_AFTER_SAVE)
    }

    fn warning_with_results_file(&self) -> Option<&'static str> {
        if self.lesson_or_quiz.has_unsaved_results() {
            return Some("The latest answers are not saved. Press q again to quit.");
        }
        self.has_anyone_joined().then_some(QUIT_AFTER_SAVE)
    }

    fn warning_without_results_file(&self) -> Option<&'static str> {
        let has_answers = self.has_answers_worth_keeping();
        let can_resume = self.workshop.is_some();
        if can_resume && (has_answers || self.is_mid_talk()) {
            return Some(QUIT_CLOSES_ROOM);
        }
        if has_answers {
            return Some("Press q again to quit and discard all answers.");
        }
        self.has_anyone_joined().then_some(QUIT_CLOSES_ROOM)
    }

    /// An audience's votes always matter. A single user's answers matter only in the middle of a quiz, or if `--out`
    /// names a results file.
    fn has_answers_worth_keeping(&self) -> bool {
        let current = &self.lesson_or_quiz;
        let is_mid_quiz = current.is_taking_quiz() && current.page().kind == PageKind::Question;
        let has_out_option = self.analysis.quiz_out.is_some();
        let answers_matter = self.has_voting_audience() || is_mid_quiz || has_out_option;

        // If `current` is a quiz, `main_lesson()` is the lesson that it has interrupted, which may have votes too.
        let lesson_has_audience = self.main_lesson().room;
        let lesson_has_votes = lesson_has_audience && self.main_lesson().has_answers();
        (answers_matter && current.has_answers()) || lesson_has_votes
    }

    fn has_anyone_joined(&self) -> bool {
        let has_voters = self.analysis.phones.as_ref().is_some_and(|phones| phones.ballot.joined() > 0);
        has_voters || self.seated_audience().is_some_and(|audience| audience.seat_count() > 0)
    }
}
