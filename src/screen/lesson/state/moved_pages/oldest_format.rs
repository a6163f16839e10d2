//! At which beats were the questions, if a workshop's save file does not say?
//!
//! The oldest format has only the votes, and a *checkpoint* with the open page and the state of each question. Votes
//! are stored under a *round number*, from which the beat follows. Votes for beats 2 and 5 give the list `[2, 5]`.
//!
//! Such a list lacks any question on which nobody voted. In the list `[5]`, beat 5 would be mistaken for the first
//! question, so the list has to be checked against the checkpoint.

use std::collections::BTreeSet;

use super::QuestionBeats;
use crate::lesson::state::LessonCheckpoint;
use crate::lesson::voting::beat_of_round;

impl QuestionBeats {
    /// Lists the questions that have votes, given the round numbers of those votes. Votes in a quiz are ignored.
    pub fn of_rounds(round_numbers: impl Iterator<Item = u32>) -> Self {
        let beats: BTreeSet<usize> = round_numbers.filter_map(beat_of_round).map(|(beat, _)| beat).collect();
        Self(beats.into_iter().collect())
    }

    /// Whether a list from [`Self::of_rounds`] has every question that was asked before the checkpoint was saved.
    /// For example, in a lesson with three questions:
    ///
    /// | List | Revealed answers | Saved page | Questions asked | Accepted |
    /// |---|---|---|---|---|
    /// | `[2, 5]` | 2 | 9 | 2 | Yes |
    /// | `[5]` | 2 | 9 | 2 | No |
    /// | `[2, 5]` | 1 | 6 | 2, because page 6 is the vote on beat 5 | Yes |
    /// | `[2]` | 1 | 3 | Perhaps 2, because page 3 is the vote on beat 2 if an unlisted question came first | No |
    ///
    /// The last list may be complete, but rejecting it is safer than giving votes to the wrong question.
    pub(crate) fn has_every_asked_question(&self, checkpoint: &LessonCheckpoint) -> bool {
        let Self(listed_beats) = self;
        if listed_beats.len() == checkpoint.question_count() {
            return true;
        }

        // Each beat has one page, and each answer adds a page. So a vote is on the page `beat + revealed_count`.
        let revealed_count = checkpoint.revealed_question_count();
        let may_be_mid_vote = listed_beats.last().is_some_and(|beat| checkpoint.page == beat + revealed_count);
        let asked_count = if may_be_mid_vote { revealed_count + 1 } else { revealed_count };
        listed_beats.len() == asked_count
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
