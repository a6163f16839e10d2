//! Resumes a saved workshop after its lesson has been edited, so that the pages have moved. The save file has the votes
//! and a *checkpoint*, which holds the open page and the state of each question. Pages and beats count from 0.
//!
//! The questions are still the same, so they serve as landmarks. For example, a workshop was saved at its third
//! question on page 15, and an earlier page is then deleted. It resumes on page 14, where that question now is.
//!
//! A question has two *rounds* of voting, before and after a discussion. Votes are stored under a *round number*, which
//! is `2 * beat` for the first round, and one more for the second. If a question moves from beat 5 to beat 4, its
//! rounds 10 and 11 therefore become 8 and 9.
//!
//! The oldest format of save file does not list the questions' beats, so they are recovered from the round numbers of
//! its votes. Votes for beats 2 and 5 give the list `[2, 5]`. That list is trusted only if it misses no asked question.

use std::collections::BTreeSet;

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

    /// A round's new number after the questions have moved from `self` to `new_beats`. `None` if either list lacks
    /// the round's question.
    ///
    /// For example, the questions move from `[2, 5]` to `[2, 4]`. The first round of beat 5 becomes that of beat 4.
    pub fn moved_round(&self, old_number: u32, new_beats: &Self) -> Option<u32> {
        // The rounds of a quiz belong to no beat of the lesson, and keep their numbers.
        let Some((old_beat, round)) = beat_of_round(old_number) else { return Some(old_number) };
        let question_index = self.0.binary_search(&old_beat).ok()?;
        let new_beat = *new_beats.0.get(question_index)?;
        // The round belongs to the lesson itself.
        let quiz = None;
        Some(round_number(quiz, new_beat, round))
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

// Recovering the beats from the oldest format of save file.
impl QuestionBeats {
    /// Lists the questions that have votes, given the round numbers of those votes. Votes in a quiz are ignored.
    pub fn of_rounds(round_numbers: impl Iterator<Item = u32>) -> Self {
        let beats: BTreeSet<usize> = round_numbers.filter_map(beat_of_round).map(|(beat, _)| beat).collect();
        Self(beats.into_iter().collect())
    }

    /// Whether a list from [`Self::of_rounds`] has every question that was asked before the checkpoint was saved.
    ///
    /// Such a list lacks any question on which nobody voted. If the questions are at beats 2 and 5 but the list is
    /// `[5]`, beat 5 would be mistaken for the first question.
    pub(crate) fn has_every_asked_question(&self, checkpoint: &LessonCheckpoint) -> bool {
        let listed_count = self.0.len();
        if listed_count == checkpoint.question_count() {
            return true;
        }

        // Between votes, the list must have one entry for each revealed answer. During a vote, it needs one more.
        let revealed_count = checkpoint.revealed_question_count();
        let required_count = if self.may_have_been_mid_vote(checkpoint) { revealed_count + 1 } else { revealed_count };
        listed_count == required_count
    }

    /// Whether the saved page could be that of the vote on the last listed question.
    ///
    /// This can be uncertain. Suppose that the list is `[2]`, one answer is revealed, and the saved page is 3:
    ///
    /// - Beat 2 may be the first question. Page 3 is then its answer, and the vote is over.
    /// - Beat 2 may be the second question, if nobody voted on the first. Page 3 is then its vote.
    ///
    /// The result here is `true`, so the list is rejected. That is safer than giving votes to the wrong question.
    fn may_have_been_mid_vote(&self, checkpoint: &LessonCheckpoint) -> bool {
        let Some(last_listed_beat) = self.0.last() else { return false };
        let earlier_answer_pages = checkpoint.revealed_question_count();
        let page_during_vote = last_listed_beat + earlier_answer_pages;
        checkpoint.page == page_during_vote
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn checkpoint(page: usize, closed: [bool; 2]) -> LessonCheckpoint {
        let polls =
            closed.map(|closed| json!({ "isClosed": closed, "isSecondRound": false, "isShown": false, "hands": [] }));
        let saved = json!({
            "page": page, "showsAnswers": false, "hasReachedEnding": false, "isLocked": false, "polls": polls,
        });
        serde_json::from_value(saved).unwrap()
    }

    #[test]
    fn votes_on_every_question_match_on_every_page() {
        let voted = QuestionBeats(vec![2, 5]);
        for closed in [[true, true], [true, false]] {
            for page in 0..9 {
                assert!(voted.has_every_asked_question(&checkpoint(page, closed)), "{page} {closed:?}");
            }
        }
    }

    #[test]
    fn votes_that_could_belong_to_either_question_do_not_match() {
        // One answer is revealed, and the saved page is 3. There are two explanations:
        // - Beat 2 is the first question, and page 3 is its answer.
        // - Beat 2 is the second question, on page 3. The first question is not listed, because nobody voted on it.
        assert!(!QuestionBeats(vec![2]).has_every_asked_question(&checkpoint(3, [true, false])));
    }
}
