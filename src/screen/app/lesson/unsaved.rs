//! Saving the results of a quiz, and the warning about answers that quitting would lose.
//!
//! Setting `save_request` asks the runtime to write the file, and the runtime reports back to `record_quiz_save`. A
//! quiz on its own is saved to the file `quiz_out`, if the user has named one. A workshop has two quizzes, which the
//! host saves with Ctrl-S.
//!
//! For example, a user with a `quiz_out` file presses `q` in the middle of a quiz:
//!
//! 1. Nothing is saved yet, so `quit_warning_about_answers` warns that a second `q` discards the answers.
//! 2. The same key press calls `save_abandoned_quiz`, and the runtime writes the partial results.
//! 3. `record_quiz_save` replaces the warning with "The answers so far are saved", or adds the error to it.

use crate::app::App;
use crate::lesson::state::{LessonState, PageKind};
use crate::lesson::workshop::WorkshopQuiz;
use crate::screens::reply::SaveRequest;

const QUIT_AFTER_SAVE: &str = "The results are saved. Press q again to quit.";
const QUIT_CLOSES_ROOM: &str = "Press q again to quit and close the room.";

impl App {
    /// Takes the runtime's confirmation or error message, tells the user, and keeps it for the results page.
    pub(crate) fn record_quiz_save(&mut self, outcome: Result<String, String>) {
        let has_no_file_to_save_to = outcome.as_ref().is_ok_and(String::is_empty);
        if has_no_file_to_save_to {
            return;
        }
        if outcome.is_ok() {
            self.lesson_or_quiz.mark_saved();
            if let Some(workshop) = &mut self.workshop {
                workshop.mark_closed_quizzes_saved();
            }
            self.sync_workshop();
        }

        let page_shows_outcome = !self.has_overlay_or_modal()
            && self.lesson_if_on_page().is_some_and(|lesson| lesson.page().kind == PageKind::Results);
        if self.is_asking_to_quit() {
            match &outcome {
                Ok(_) => self.show_hint("The answers so far are saved. Press q again to quit."),
                Err(problem) => self.show_problem(format!("Press q again to quit and discard all answers. {problem}")),
            }
        } else if self.workshop.is_some() && !page_shows_outcome {
            self.show_save_result(outcome.clone());
        }
        self.last_quiz_save = Some(outcome);
    }

    /// Saves a quiz that is abandoned before its results. It never replaces the saved results of a finished quiz.
    pub(in crate::app) fn save_abandoned_quiz(&mut self) {
        let quiz = &self.lesson_or_quiz;
        if self.analysis.quiz_out.is_some() && quiz.has_answers() && !quiz.is_saved_in_full() {
            self.save_request = Some(SaveRequest::Quiz);
        }
    }

    /// Ctrl-C quits without a warning, so it first saves a quiz on its own, or the quizzes of a workshop.
    pub(in crate::app) fn save_before_interrupt(&mut self) {
        self.save_abandoned_quiz();
        if self.has_unsaved_workshop_quiz() {
            self.save_request = Some(SaveRequest::Quiz);
        }
    }

    /// The outcome of the latest attempt to save. A confirmation is withheld while a workshop has unsaved votes.
    pub(crate) fn current_quiz_save(&self) -> Option<&Result<String, String>> {
        self.last_quiz_save.as_ref().filter(|outcome| outcome.is_err() || !self.has_unsaved_workshop_quiz())
    }

    fn has_unsaved_workshop_quiz(&self) -> bool {
        !self.unsaved_workshop_quizzes().is_empty()
    }

    pub(in crate::app) fn is_on_unsaved_quiz(&self) -> bool {
        self.is_on_workshop_quiz() && self.lesson_or_quiz.has_unsaved_results()
    }

    /// The request for confirmation, if quitting would disconnect the audience's phones or discard answers.
    pub(in crate::app) fn quit_warning_about_answers(&self) -> Option<&'static str> {
        if self.has_unsaved_workshop_quiz() {
            return Some("The quiz is not saved. Ctrl-S saves it, and q quits.");
        }
        if WorkshopQuiz::BOTH.into_iter().filter_map(|which| self.workshop_quiz(which)).any(LessonState::is_saved) {
            return Some(QUIT_AFTER_SAVE);
        }

        // A quiz on its own, which has been saved at least once.
        if self.lesson_or_quiz.is_saved() {
            if self.lesson_or_quiz.has_unsaved_results() {
                return Some("The latest answers are not saved. Press q again to quit.");
            }
            return self.has_anyone_joined().then_some(QUIT_AFTER_SAVE);
        }

        // A workshop keeps its answers and its page for the next start, so quitting discards nothing.
        let has_answers = self.has_answers_worth_keeping();
        if self.workshop.is_some() && (has_answers || self.is_mid_talk()) {
            return Some(QUIT_CLOSES_ROOM);
        }
        if has_answers {
            return Some("Press q again to quit and discard all answers.");
        }
        self.has_anyone_joined().then_some(QUIT_CLOSES_ROOM)
    }

    /// An audience's votes always matter. A single user's answers matter only in the middle of a quiz, or if there is a
    /// file for the results.
    fn has_answers_worth_keeping(&self) -> bool {
        let current = &self.lesson_or_quiz;
        let is_mid_quiz = current.hides_quiz_answers() && current.page().kind == PageKind::Question;
        let answers_matter = self.has_voting_audience() || is_mid_quiz || self.analysis.quiz_out.is_some();

        // If a quiz has interrupted the lesson, the lesson may have votes too.
        let lesson_has_audience = self.main_lesson().room;
        let lesson_has_votes = lesson_has_audience && self.main_lesson().has_answers();
        (answers_matter && current.has_answers()) || lesson_has_votes
    }

    fn has_anyone_joined(&self) -> bool {
        let has_voters = self.analysis.phones.as_ref().is_some_and(|phones| phones.ballot.joined() > 0);
        has_voters || self.seated_audience().is_some_and(|audience| audience.seat_count() > 0)
    }
}
