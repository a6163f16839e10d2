//! Numbers the questions of a quiz. They look alike, so a phone shows "Question 3 of 6" to tell them apart.

use retryscope_screen::lesson::state::LessonState;
use serde::Serialize;

use super::Room;

/// Makes `room` number the questions of `lesson`, if that is a quiz.
pub fn number_questions(room: &Room, lesson: &LessonState) {
    room.state.lock().quiz_numbering = QuizNumbering { rounds: lesson.quiz_rounds() };
}

/// Finds the number of a question from the ID of a voting round. It is empty unless a quiz is open.
#[derive(Debug, Default)]
pub(super) struct QuizNumbering {
    /// The IDs of each question's rounds, in the quiz's order. There are two, because the host may call a second vote.
    pub(super) rounds: Vec<[u32; 2]>,
}

/// The field `quiz` of a question or a result in `GET /question`.
#[derive(Serialize)]
pub(super) struct Position {
    /// Counted from 1.
    number: usize,
    /// The number of questions in the quiz.
    of: usize,
}

impl QuizNumbering {
    /// The position of the question that has this voting round.
    pub(super) fn position(&self, round: u32) -> Option<Position> {
        let index = self.rounds.iter().position(|rounds| rounds.contains(&round))?;
        Some(Position { number: index + 1, of: self.rounds.len() })
    }
}
