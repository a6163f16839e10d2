//! Under which number does the voting server keep a question's votes?
//!
//! A question has two [rounds](crate::lesson#terms), 0 and 1. The *round number* is 2 × beat + round, so the question
//! at beat 3 has the numbers 6 and 7.
//!
//! A workshop's two quizzes share a server with its lesson, so each adds an offset. For a lesson, or a quiz outside a
//! workshop, `workshop_quiz` is `None`.

use crate::lesson::state::{FIRST_ROUND, LessonState, SECOND_ROUND};
use crate::lesson::workshop::{CorrectAnswer, WorkshopQuiz, round_numbers_of};

pub(in crate::lesson) fn round_number(workshop_quiz: Option<WorkshopQuiz>, beat: usize, round: usize) -> u32 {
    let offset = round_numbers_of(workshop_quiz).start;
    offset.saturating_add(u32::try_from(beat.saturating_mul(2).saturating_add(round)).unwrap_or(u32::MAX))
}

/// The beat and the round of a [`round_number`], such as `(3, 1)` for 7. `None` if it belongs to a workshop's quiz.
pub(in crate::lesson) fn beat_of_round(number: u32) -> Option<(usize, usize)> {
    round_numbers_of(None).contains(&number).then_some((number as usize / 2, number as usize % 2))
}

pub(super) fn both_round_numbers(lesson: &LessonState, beat: usize) -> [u32; 2] {
    [FIRST_ROUND, SECOND_ROUND].map(|round| round_number(lesson.workshop_quiz, beat, round))
}

/// The right vote in the first round of each question of a quiz.
pub(crate) fn correct_answers(quiz: &LessonState) -> Vec<CorrectAnswer> {
    let mut votes = Vec::new();
    for ([first_round_number, _], (_, question, poll)) in
        quiz.quiz_rounds().into_iter().zip(quiz.questions_with_polls())
    {
        // In an unfinished quiz, a question without answers may never have been asked.
        let was_asked = quiz.is_quiz_finished() || !poll.is_unanswered();
        if was_asked {
            votes.push(CorrectAnswer { round: first_round_number, option: question.right });
        }
    }
    votes
}

impl LessonState {
    /// Both round numbers of each question of a quiz, in a workshop or not. Empty for any other lesson.
    pub fn quiz_rounds(&self) -> Vec<[u32; 2]> {
        if !self.is_quiz_in_any_phase() {
            return Vec::new();
        }
        let asked = self.lesson.beats.iter().enumerate().filter(|(_, beat)| beat.question.is_some());
        asked.map(|(beat, _)| both_round_numbers(self, beat)).collect()
    }
}
