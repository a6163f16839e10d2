//! How the user ended the program.

use super::App;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Exit {
    Quit,
    /// By Ctrl-C, which may have asked to save the results of a quiz.
    Interrupt {
        saves: bool,
    },
}

impl App {
    /// Whether the user has quit, and every result was saved or knowingly discarded. A signal is not quitting.
    pub(crate) fn has_ended_for_good(&self) -> bool {
        match self.exit {
            Some(Exit::Quit) => true,
            Some(Exit::Interrupt { .. }) => self.unsaved_quizzes().is_empty(),
            None => false,
        }
    }

    /// The confirmation or the error of the save that Ctrl-C has caused. No screen has shown it.
    pub(crate) fn save_at_interrupt(&self) -> Option<&Result<String, String>> {
        if self.exit == Some(Exit::Interrupt { saves: true }) { self.talk.save_outcome.as_ref() } else { None }
    }
}
