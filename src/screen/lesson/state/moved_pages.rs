//! Finds the page and the votes of a saved workshop in a lesson whose pages have moved since.
//!
//! The questions are still the same, so they serve as landmarks. For example, a workshop was saved at its third
//! question on page 15, and an earlier page is then deleted. It resumes on page 14, because page 15 now shows the
//! answer.
//!
//! A question has two *rounds* of voting, before and after a discussion. The votes are stored under their round's ID,
//! which [`round_number`] computes from the question's position in the lesson. If the question moves, its rounds
//! therefore get new IDs.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{LessonCheckpoint, LessonState};
use crate::lesson::voting::{beat_of_round, round_number};

/// The index of each question among the *beats*, the entries of a lesson file.
///
/// A beat normally has one page, but a question has a second page for its answer. For example, questions at beats 2 and
/// 5 are at the page indices 2 and 6, because the first answer lies between them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuestionBeats(pub Vec<usize>);

impl QuestionBeats {
    pub fn of(lesson: &LessonState) -> Self {
        let beats = &lesson.lesson.beats;
        Self((0..beats.len()).filter(|beat| beats[*beat].question.is_some()).collect())
    }

    /// Recovers the questions' positions from the round IDs of saved votes. This is for the oldest format of save file,
    /// which does not list the positions. Votes in a quiz are ignored.
    pub fn of_rounds(round_ids: impl Iterator<Item = u32>) -> Self {
        let beats: BTreeSet<usize> = round_ids.filter_map(beat_of_round).map(|(beat, _)| beat).collect();
        Self(beats.into_iter().collect())
    }

    /// A round's new ID after the questions have moved from `self` to `new_beats`. `None` if either list lacks the
    /// round's question.
    pub fn moved_round(&self, round_id: u32, new_beats: &Self) -> Option<u32> {
        // The rounds of a quiz belong to no beat of the lesson, and keep their IDs.
        let Some((old_beat, first_or_second)) = beat_of_round(round_id) else { return Some(round_id) };
        let question_index = self.0.binary_search(&old_beat).ok()?;
        let new_beat = *new_beats.0.get(question_index)?;
        let quiz = None;
        Some(round_number(quiz, new_beat, first_or_second))
    }

    /// The index of each question's page. Every earlier question adds the page of its answer.
    fn pages(&self) -> impl Iterator<Item = usize> {
        self.0.iter().enumerate().map(|(earlier_answers, beat)| beat.saturating_add(earlier_answers))
    }
}

impl LessonCheckpoint {
    /// Moves the saved page to its place in the edited `lesson`. `saved` has the questions' positions before the edit.
    pub(crate) fn follow_moved_pages(&mut self, saved: &QuestionBeats, lesson: &LessonState) {
        let current = QuestionBeats::of(lesson);

        // Keep the distance from the latest question, or from the first page if no question had been reached.
        let reached_questions = saved.pages().zip(current.pages()).take_while(|(old_page, _)| *old_page <= self.page);
        let (old_landmark, new_landmark) = reached_questions.last().unwrap_or((0, 0));
        let moved_page = new_landmark.saturating_add(self.page - old_landmark);

        // Do not resume beyond a question whose answer is still hidden. Also stay within the *main* lesson, which ends
        // before the optional advanced chapters.
        let last_main_page = lesson.main_page_count() - 1;
        let first_unrevealed_question_page = current.pages().nth(self.revealed_questions()).unwrap_or(last_main_page);
        self.page = moved_page.min(first_unrevealed_question_page).min(last_main_page);
    }

    /// Whether `questions` lists exactly as many questions as the talk had reached when it was saved.
    ///
    /// [`QuestionBeats::of_rounds`] misses any question on which nobody voted. Such an incomplete list would give the
    /// wrong landmarks.
    pub(crate) fn matches_asked_questions(&self, questions: &QuestionBeats) -> bool {
        let QuestionBeats(beats) = questions;
        let revealed = self.revealed_questions();

        // The talk may have been saved on a question whose answer was still hidden. For example, the beats are [2, 5],
        // and one answer was revealed. That answer adds a page, so the open question is on page 5 + 1 = 6. If the talk
        // was saved on page 6, the list must have the revealed question and the open one.
        let open_question_page = beats.last().map(|beat| beat + revealed);
        if open_question_page == Some(self.page) {
            return beats.len() == revealed + 1;
        }

        // On any other page, the list must have just the revealed questions.
        beats.len() == revealed
    }
}
