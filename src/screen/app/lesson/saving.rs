//! Saves the results of a quiz when the user quits, and reports how any save has gone.
//!
//! The app does no I/O. It sets `save_request`, and the runtime writes the file and reports back to `record_quiz_save`.
//!
//! | Quiz | Is saved to | When |
//! |---|---|---|
//! | Standalone | The file that `--out` names, if any | On its results page, and at `q` or Ctrl-C |
//! | The two of a workshop | A new file each, such as `quiz-after.json` | At Ctrl-S or Ctrl-C |

use crate::app::App;
use crate::lesson::state::PageKind;
use crate::screens::reply::SaveRequest;

// Requesting a save.
impl App {
    /// Saves the answers of a standalone quiz so far, because the user is quitting.
    ///
    /// A user can finish a quiz, which saves its results, and then restart the quiz and quit midway. Nothing is saved
    /// in that case, so that the partial answers do not replace the complete results.
    pub(in crate::app) fn save_abandoned_quiz(&mut self) {
        let quiz = &self.lesson_or_quiz;
        if self.has_results_path() && quiz.has_any_vote() && !quiz.has_saved_finished_results() {
            self.save_request = Some(SaveRequest::Quiz);
        }
    }

    /// Ctrl-C quits without a warning, so it first saves a standalone quiz, or the quizzes of a workshop.
    pub(in crate::app) fn save_before_interrupt(&mut self) {
        self.save_abandoned_quiz();
        if self.has_unsaved_workshop_quiz() {
            self.save_request = Some(SaveRequest::Quiz);
        }
    }

    pub(super) fn has_unsaved_workshop_quiz(&self) -> bool {
        !self.unsaved_workshop_quizzes().is_empty()
    }

    pub(in crate::app) fn is_on_unsaved_workshop_quiz(&self) -> bool {
        self.is_on_workshop_quiz() && self.lesson_or_quiz.has_unsaved_results()
    }
}

// Reporting the result.
impl App {
    /// Takes the runtime's confirmation or error message, tells the user, and keeps it for the results page.
    pub(crate) fn record_quiz_save(&mut self, save_result: Result<String, String>) {
        // A standalone quiz requests a save on its results page even without `--out`. The confirmation is then empty.
        let was_nothing_written = save_result.as_ref().is_ok_and(String::is_empty);
        if was_nothing_written {
            return;
        }

        if save_result.is_ok() {
            self.mark_quizzes_saved();
        }
        self.announce_quiz_save(&save_result);
        self.last_quiz_save = Some(save_result);
    }

    fn mark_quizzes_saved(&mut self) {
        self.lesson_or_quiz.mark_saved();
        // In a workshop, one save covers both quizzes, including a quiz that the host has already closed.
        if let Some(workshop) = &mut self.workshop {
            workshop.mark_closed_quizzes_saved();
        }
        // A workshop stores its state in order to resume. Update that state, now that the quizzes count as saved.
        self.sync_workshop();
    }

    fn announce_quiz_save(&mut self, save_result: &Result<String, String>) {
        // The first `q` has warned that quitting discards the answers. That stays true only if the save has failed.
        if self.is_asking_to_quit() {
            match save_result {
                Ok(_) => self.show_in_key_bar("The answers so far are saved. Press q again to quit."),
                Err(problem) => self.show_problem(format!("Press q again to quit and discard all answers. {problem}")),
            }
            return;
        }

        // A results page shows the message itself, but a workshop's host can also save elsewhere, such as in the menu.
        let is_results_page_visible =
            !self.has_popup() && self.lesson_on_screen().is_some_and(|lesson| lesson.page().kind == PageKind::Results);
        if self.workshop.is_some() && !is_results_page_visible {
            self.show_save_result(save_result.clone());
        }
    }

    /// The result of the latest attempt to save. `None` if there was no attempt, or if its confirmation is out of date.
    pub(crate) fn current_quiz_save(&self) -> Option<&Result<String, String>> {
        match self.last_quiz_save.as_ref()? {
            // The workshop has received more votes since the save.
            Ok(_) if self.has_unsaved_workshop_quiz() => None,
            save_result => Some(save_result),
        }
    }
}
