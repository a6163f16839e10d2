//! How the user ended the program.

use super::App;
use crate::lesson::workshop::WorkshopQuiz;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Exit {
    Quit,
    /// By Ctrl-C, which may have asked to save the results of a quiz.
    Interrupt {
        saves_quiz: bool,
    },
}

impl App {
    /// Whether the host has quit after a workshop's second quiz, with all results saved. A signal is not quitting.
    pub(crate) fn has_ended_for_good(&self) -> bool {
        let Some(quiz) = self.workshop_quiz(WorkshopQuiz::After) else { return false };
        self.exit.is_some()
            && quiz.is_quiz_finished()
            && quiz.is_saved_in_full()
            && self.unsaved_workshop_quizzes().is_empty()
    }

    /// The confirmation or the error of the save that Ctrl-C has caused. No screen has shown it.
    pub(crate) fn save_at_interrupt(&self) -> Option<&Result<String, String>> {
        if self.exit == Some(Exit::Interrupt { saves_quiz: true }) { self.last_quiz_save.as_ref() } else { None }
    }
}
