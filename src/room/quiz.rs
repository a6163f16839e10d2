//! The numbers of a quiz's questions. Its questions look alike, so a phone shows "Question 3 of 6".

use retryscope_screen::internal::quiz_rounds;
use serde::Serialize;

use super::Room;
use crate::tui::lesson::LessonState;

/// Makes `room` number the questions of `lesson`, if that is a quiz.
pub fn number_questions(room: &Room, lesson: &LessonState) {
    room.ballot.lock().numbering = Numbering { rounds: quiz_rounds(lesson) };
}

/// The default numbers nothing.
#[derive(Debug, Default)]
pub(super) struct Numbering {
    /// The IDs of the two voting rounds of each question, in the order of the quiz.
    pub(super) rounds: Vec<[u32; 2]>,
}

/// The field `quiz` of a question or a result in `GET /question`.
#[derive(Serialize)]
pub(super) struct Position {
    /// Counted from 1.
    number: usize,
    of: usize,
}

impl Numbering {
    /// The position of the question that has this voting round.
    pub(super) fn position(&self, round: u32) -> Option<Position> {
        let index = self.rounds.iter().position(|rounds| rounds.contains(&round))?;
        Some(Position { number: index + 1, of: self.rounds.len() })
    }
}
