//! Tracks whether a workshop has gone on after its second quiz.
//!
//! A workshop normally ends with that quiz, and the next start is then a fresh one, for the next group. But the host may
//! open the levels or the lesson afterwards. Once someone votes or solves a level there, a restart has to resume.

use retryscope_screen::lesson::workshop::QuizProgress;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum Ending {
    #[default]
    NotReached,
    /// The second quiz has been past its last answer, even if the host has turned back since.
    Reached,
    /// Someone has voted or solved a level since.
    Continued,
}

impl Ending {
    /// Follows the second quiz. If the host clears that quiz, the workshop has to reach its end again.
    pub(super) const fn follow(&mut self, second_quiz: QuizProgress) {
        match (*self, second_quiz) {
            (_, QuizProgress::BeforeAnswers) => *self = Self::NotReached,
            (Self::NotReached, QuizProgress::AtEnd) => *self = Self::Reached,
            _ => {}
        }
    }

    /// Notes that someone has voted, by phone or by hand, or has solved a level.
    pub(super) fn note_participation(&mut self) {
        if *self == Self::Reached {
            *self = Self::Continued;
        }
    }
}
