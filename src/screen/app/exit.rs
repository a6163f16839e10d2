//! How the user ended the program, for the code that cleans up afterwards.
//!
//! `App::exit` is set by `q` and by Ctrl-C, which a terminal in raw mode delivers as an ordinary key. It stays `None`
//! if a signal such as SIGTERM ends the program.

use super::App;
use crate::lesson::workshop::WorkshopQuiz;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Exit {
    Quit,
    /// Ctrl-C, which quits without confirmation.
    Interrupt {
        /// Whether a quiz's results are written to a file on the way out.
        saves_quiz: bool,
    },
}

impl App {
    /// Whether a workshop is over, so that the next start need not resume it.
    pub(crate) fn is_workshop_over(&self) -> bool {
        let Some(final_quiz) = self.workshop_quiz(WorkshopQuiz::After) else { return false };
        let was_ended_by_host = self.exit.is_some();
        let has_final_results = final_quiz.is_quiz_finished() && final_quiz.has_saved_finished_results();
        // Either quiz may have received more votes since those results were saved.
        let is_every_vote_saved = self.unsaved_workshop_quizzes().is_empty();
        was_ended_by_host && has_final_results && is_every_vote_saved
    }

    /// The confirmation or the error, if Ctrl-C has saved a quiz. The screen has closed by then, so the caller prints
    /// it.
    pub(crate) fn result_of_interrupt_save(&self) -> Option<&Result<String, String>> {
        if self.exit == Some(Exit::Interrupt { saves_quiz: true }) { self.last_quiz_save.as_ref() } else { None }
    }
}
