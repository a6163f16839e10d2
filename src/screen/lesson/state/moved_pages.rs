//! Finds the page and the votes of a saved workshop in a lesson whose pages have moved since.
//!
//! The questions are still the same, so they serve as landmarks. For example, a workshop was saved at its third
//! question on page 15, and an earlier page is then deleted. It resumes on page 14, because page 15 now shows the
//! answer.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{LessonCheckpoint, LessonState};
use crate::lesson::voting::{beat_of_round, round_number};

/// The index of each question among the *beats*, the entries of a lesson file. A beat with a question has two pages,
/// and any other has one. So the questions at beats 2 and 5 are at the page indices 2 and 6.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuestionBeats(pub Vec<usize>);

impl QuestionBeats {
    pub fn of(lesson: &LessonState) -> Self {
        let beats = &lesson.lesson.beats;
        Self((0..beats.len()).filter(|beat| beats[*beat].question.is_some()).collect())
    }

    /// The lesson's questions that have any of these voting rounds.
    pub fn of_rounds(numbers: impl Iterator<Item = u32>) -> Self {
        let beats: BTreeSet<usize> = numbers.filter_map(beat_of_round).map(|(beat, _)| beat).collect();
        Self(beats.into_iter().collect())
    }

    /// The number of a voting round after its question has moved. `None` if no question had that round.
    pub fn moved_round(&self, number: u32, moved: &Self) -> Option<u32> {
        // The rounds of a quiz stay as they are.
        let Some((beat, round)) = beat_of_round(number) else { return Some(number) };
        let question = self.0.binary_search(&beat).ok()?;
        Some(round_number(None, *moved.0.get(question)?, round))
    }

    /// The index of each question's page. Every earlier question adds the page of its answer.
    fn pages(&self) -> impl Iterator<Item = usize> {
        self.0.iter().enumerate().map(|(earlier, beat)| beat.saturating_add(earlier))
    }
}

impl LessonCheckpoint {
    /// Keeps the page at its distance from the latest question, but passes no question whose answer is still hidden.
    pub(crate) fn follow_moved_pages(&mut self, saved: &QuestionBeats, lesson: &LessonState) {
        let current = QuestionBeats::of(lesson);
        let reached = saved.pages().zip(current.pages()).take_while(|(was, _)| *was <= self.page);
        let (was, is) = reached.last().unwrap_or((0, 0));
        let page = is.saturating_add(self.page - was);

        let last_main_page = lesson.advanced_from.unwrap_or(lesson.pages.len()) - 1;
        let first_hidden = current.pages().nth(self.revealed_questions()).unwrap_or(last_main_page);
        self.page = page.min(first_hidden).min(last_main_page);
    }

    /// Whether these are all the questions up to the open page, as far as the revealed answers tell.
    pub(crate) fn has_reached_exactly(&self, questions: &QuestionBeats) -> bool {
        let revealed = self.revealed_questions();
        // The open page may be a question that is not revealed yet. Its index is its beat plus one for each earlier
        // answer.
        let is_on_last = questions.0.last().is_some_and(|beat| beat + revealed == self.page);
        questions.0.len() == revealed + usize::from(is_on_last)
    }
}
