//! The warning after a first `q`, if quitting would lose answers or disconnect the audience's phones.
//!
//! A *results file* is the report of a quiz's scores. A workshop also stores its votes automatically, in order to
//! resume. So a workshop never loses its votes, but its host may still lack the results file.
//!
//! The first row that applies decides:
//!
//! | Situation | The warning says |
//! |---|---|
//! | A workshop's quiz has unsaved results. | The quiz is not saved. |
//! | A workshop's quiz has been saved. | The results are saved. |
//! | Any other results file lacks the latest answers. | The latest answers are not saved. |
//! | Any other results file is current. | The results are saved. (Only if someone has joined.) |
//! | A workshop has answers, or is in the middle of its talk. | Quitting closes the room. |
//! | There are answers worth keeping. | Quitting discards them. |
//! | Someone has joined. | Quitting closes the room. |
//!
//! A quiz can open over the lesson. `lesson_or_quiz` is then the quiz, and `main_lesson()` is the lesson.

use crate::app::App;
use crate::lesson::state::{LessonState, PageKind};
use crate::lesson::workshop::WorkshopQuiz;

const QUIT_AFTER_SAVE: &str = "The results are saved. Press q again to quit.";
const QUIT_CLOSES_ROOM: &str = "Press q again to quit and close the room.";

impl App {
    /// `None` if neither answers nor connected phones call for a warning.
    pub(in crate::app) fn quit_warning_about_answers(&self) -> Option<&'static str> {
        if self.has_unsaved_workshop_quiz() {
            return Some("The quiz is not saved. Ctrl-S saves it, and q quits.");
        }
        // Quitting ends the workshop, so it takes a second press whether or not anyone has joined.
        let mut workshop_quizzes = WorkshopQuiz::BOTH.into_iter().filter_map(|which| self.workshop_quiz(which));
        if workshop_quizzes.any(LessonState::was_ever_saved) {
            return Some(QUIT_AFTER_SAVE);
        }

        if self.lesson_or_quiz.was_ever_saved() {
            if self.lesson_or_quiz.has_unsaved_results() {
                return Some("The latest answers are not saved. Press q again to quit.");
            }
            return self.has_anyone_joined().then_some(QUIT_AFTER_SAVE);
        }

        let has_answers_worth_keeping = self.has_answers_worth_keeping();
        // A workshop resumes with its answers at the next start, so warn only about the room.
        if self.workshop.is_some() && (has_answers_worth_keeping || self.is_mid_talk()) {
            return Some(QUIT_CLOSES_ROOM);
        }
        if has_answers_worth_keeping {
            return Some("Press q again to quit and discard all answers.");
        }
        self.has_anyone_joined().then_some(QUIT_CLOSES_ROOM)
    }

    /// An audience's votes always matter. A single user's answers matter only in the middle of a quiz, or if `--out`
    /// names a results file.
    fn has_answers_worth_keeping(&self) -> bool {
        let current = &self.lesson_or_quiz;
        let is_mid_quiz = current.is_quiz_hiding_answers() && current.page().kind == PageKind::Question;
        let answers_matter = current.has_voting_audience() || is_mid_quiz || self.has_results_path();

        // The lesson below an open quiz may have votes too.
        let lesson = self.main_lesson();
        let lesson_has_votes = lesson.has_voting_audience() && lesson.has_any_vote();
        (answers_matter && current.has_any_vote()) || lesson_has_votes
    }

    fn has_anyone_joined(&self) -> bool {
        let has_voters = self.phones().is_some_and(|phones| phones.ballot.joined() > 0);
        has_voters || self.seated_audience().is_some_and(|audience| audience.seat_count() > 0)
    }
}
