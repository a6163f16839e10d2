//! Infers the beats of a lesson's questions, for a workshop's save file that is too old to list them.
//!
//! If a lesson was edited after the save, its questions are matched by their order. Given the old beats `[2, 5]`, the
//! votes for beat 2 go to the first question of the edited lesson, and those for beat 5 go to the second.
//!
//! The oldest format has no such list, so it is inferred from the votes. But if nobody voted on beat 2, that gives
//! `[5]`, and the second question's votes would go to the first. The list is therefore checked against the file's
//! *checkpoint*, which has the number of the page on screen, and says which answers were revealed.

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
    ///
    /// It compares the length of the list with the number of questions asked. Some examples:
    ///
    /// | Listed beats | Revealed answers | Is a further question open? | Asked | Result |
    /// |---|---|---|---|---|
    /// | `[2]` | 1 | No | 1 | `true` |
    /// | `[2, 5]` | 1 | Yes, at beat 5 | 2 | `true` |
    /// | `[5]` | 1 | Yes, at beat 5 | 2 | `false` |
    pub(crate) fn has_every_asked_question(&self, checkpoint: &LessonCheckpoint) -> bool {
        let Self(listed_beats) = self;
        let lists_every_question_of_lesson = listed_beats.len() == checkpoint.question_count();
        if lists_every_question_of_lesson {
            return true;
        }

        // An open question matters only if it has votes, and it is then the last in the list.
        let has_open_question = listed_beats.last().is_some_and(|beat| seems_to_be_open_question(*beat, checkpoint));
        let revealed_count = checkpoint.revealed_question_count();
        let asked_count = if has_open_question { revealed_count + 1 } else { revealed_count };
        listed_beats.len() == asked_count
    }
}

/// Guesses from the saved page number whether the room was still voting on the question at `beat`.
///
/// Each beat has one page, and each answer adds a page. So after one answer, an open question at beat 5 is on page 6.
///
/// The guess can be wrong: if beat 5 is the lesson's first question, page 6 is its answer. A good list is then
/// rejected, which is safer than giving votes to the wrong question.
fn seems_to_be_open_question(beat: usize, checkpoint: &LessonCheckpoint) -> bool {
    checkpoint.page == beat + checkpoint.revealed_question_count()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn checkpoint(page: usize, revealed: [bool; 2]) -> LessonCheckpoint {
        let polls = revealed
            .map(|revealed| json!({ "isClosed": revealed, "isSecondRound": false, "isShown": false, "hands": [] }));
        let saved = json!({
            "page": page, "showsAnswers": false, "hasReachedEnding": false, "isLocked": false, "polls": polls,
        });
        serde_json::from_value(saved).unwrap()
    }

    #[test]
    fn votes_on_every_question_match_on_every_page() {
        let voted = QuestionBeats(vec![2, 5]);
        for revealed in [[true, true], [true, false]] {
            for page in 0..9 {
                assert!(voted.has_every_asked_question(&checkpoint(page, revealed)), "{page} {revealed:?}");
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
