//! At which beats were the questions, if a workshop's save file is too old to say?
//!
//! If a lesson was edited after the save, its questions are matched by their order. Given the old beats `[2, 5]`, the
//! votes for beat 2 go to the first question of the edited lesson, and those for beat 5 go to the second.
//!
//! The oldest format has no such list, so it is inferred from the votes. But if nobody voted on beat 2, that gives
//! `[5]`, and the second question's votes would go to the first. The list is therefore checked against the file's
//! *checkpoint*, which has the open page and says which answers were revealed.

use std::collections::BTreeSet;

use super::QuestionBeats;
use crate::lesson::state::LessonCheckpoint;
use crate::lesson::voting::beat_of_round;

impl QuestionBeats {
    /// Lists the questions that have votes. Votes are stored under a *round number* that encodes the beat. Votes in a
    /// quiz are ignored.
    pub fn of_rounds(round_numbers: impl Iterator<Item = u32>) -> Self {
        let beats: BTreeSet<usize> = round_numbers.filter_map(beat_of_round).map(|(beat, _)| beat).collect();
        Self(beats.into_iter().collect())
    }

    /// Whether a list from [`Self::of_rounds`] has every question that was asked before the checkpoint was saved.
    pub(crate) fn has_every_asked_question(&self, checkpoint: &LessonCheckpoint) -> bool {
        let Self(listed_beats) = self;
        if listed_beats.len() == checkpoint.question_count() {
            return true;
        }

        // Each beat has one page, and each answer adds a page. After one answer, a vote on beat 5 is on page 6.
        let revealed_count = checkpoint.revealed_question_count();
        let page_if_still_voting = listed_beats.last().map(|last_beat| last_beat + revealed_count);
        if page_if_still_voting == Some(checkpoint.page) {
            // Expect the open question as well as the revealed ones, so `[2, 5]` passes, and `[5]` fails.
            //
            // `[5]` could be complete: if beat 5 is the first question, page 6 is its answer. But rejecting the list is
            // safer than giving votes to the wrong question.
            listed_beats.len() == revealed_count + 1
        } else {
            // No listed question is being voted on, so expect only the revealed ones.
            listed_beats.len() == revealed_count
        }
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
