//! Resumes a saved workshop after its lesson has been edited, so that the pages have moved. The save file has the votes
//! and a [checkpoint](super::checkpoint). Pages and beats count from 0.
//!
//! The questions are still the same, so they serve as landmarks. For example, a workshop was saved at its third
//! question on page 15, and an earlier page is then deleted. It resumes on page 14, where that question now is.

mod oldest_format;

use serde::{Deserialize, Serialize};

use super::{LessonCheckpoint, LessonState};
use crate::lesson::voting::{beat_of_round, round_number};

/// The index of each question among the lesson's beats.
///
/// A beat normally has one page, but a question has a second page for its answer. For example, questions at beats 2 and
/// 5 are on pages 2 and 6, because the first answer lies between them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuestionBeats(pub Vec<usize>);

impl QuestionBeats {
    pub fn of(lesson: &LessonState) -> Self {
        let beats = &lesson.lesson.beats;
        Self((0..beats.len()).filter(|beat| beats[*beat].question.is_some()).collect())
    }

    /// The number under which a round's votes belong after the questions have moved from `self` to `new_beats`. `None`
    /// if either list lacks the round's question.
    ///
    /// For example, if the questions move from `[2, 5]` to `[2, 4]`, the round numbers 10 and 11 become 8 and 9.
    pub fn moved_round(&self, old_number: u32, new_beats: &Self) -> Option<u32> {
        // The rounds of a quiz belong to no beat of the lesson, and keep their numbers.
        let Some((old_beat, first_or_second)) = beat_of_round(old_number) else { return Some(old_number) };
        let question_index = self.0.binary_search(&old_beat).ok()?;
        let new_beat = *new_beats.0.get(question_index)?;
        let workshop_quiz = None;
        Some(round_number(workshop_quiz, new_beat, first_or_second))
    }

    /// The page of each question. Every earlier question adds the page of its answer.
    fn pages(&self) -> impl Iterator<Item = usize> {
        self.0.iter().enumerate().map(|(earlier_answers, beat)| beat.saturating_add(earlier_answers))
    }
}

impl LessonCheckpoint {
    /// Moves the saved page to its place in the edited `lesson`. `saved` has the questions' beats before the edit.
    pub(crate) fn follow_moved_pages(&mut self, saved: &QuestionBeats, lesson: &LessonState) {
        let current = QuestionBeats::of(lesson);

        // The saved page moves as far as its landmark, the last question that the talk had reached. If that question
        // has moved from page 15 to 14, a checkpoint on page 17 moves to 16. Without a landmark, the page stays.
        let old_and_new_pages = saved.pages().zip(current.pages());
        let reached_questions = old_and_new_pages.take_while(|(old_page, _)| *old_page <= self.page);
        let (old_landmark, new_landmark) = reached_questions.last().unwrap_or((0, 0));
        let moved_page = new_landmark.saturating_add(self.page - old_landmark);

        // If pages after the landmark were deleted, `moved_page` may be too far on. Stop at the first question whose
        // answer is still hidden, or at the end of the *main* lesson, before the optional chapters.
        let last_main_page = lesson.main_page_count() - 1;
        let first_unrevealed_question_page =
            current.pages().nth(self.revealed_question_count()).unwrap_or(last_main_page);
        self.page = moved_page.min(first_unrevealed_question_page).min(last_main_page);
    }
}
