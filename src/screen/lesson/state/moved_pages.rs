//! Resumes a saved workshop after its lesson has been edited. The save file has the votes and a
//! [checkpoint](super::checkpoint). Pages and beats count from 0.
//!
//! The [unchanged questions](super::question_identity) keep their votes, and serve as landmarks. For example, a
//! workshop was saved at its third question on page 15, and an earlier page is then deleted. It resumes on page 14,
//! where that question now is.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{FIRST_ROUND, LessonCheckpoint, LessonState, PageKind, SECOND_ROUND};
use crate::lesson::voting::{beat_of_round, round_number};
use crate::lesson::workshop::Checkpoint;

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

    /// The page of each question. Every earlier question adds the page of its answer.
    fn pages(&self) -> impl Iterator<Item = usize> {
        self.0.iter().enumerate().map(|(earlier_answers, beat)| beat.saturating_add(earlier_answers))
    }

    /// Lists the questions that have votes. Votes are stored under a *round number* that encodes the beat. Votes in a
    /// quiz are ignored.
    ///
    /// If a lesson was edited after the save, its questions are matched by their order. Given the old beats `[2, 5]`,
    /// the votes for beat 2 go to the first question of the edited lesson, and those for beat 5 go to the second.
    ///
    /// The oldest save files have no such list, so it is inferred from the votes. But if nobody voted on beat 2, that
    /// gives `[5]`, and the second question's votes would go to the first. The list is therefore checked against the
    /// file's checkpoint.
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

/// How the open lesson differs from the one with which a workshop was saved.
#[derive(Debug)]
pub struct LessonEdit<'a> {
    pub lesson: &'a LessonState,
    /// The number of beats before the edit. `None` if the save file does not say.
    pub old_beat_count: Option<usize>,
    /// Where the questions were before the edit.
    pub old_beats: QuestionBeats,
    /// For each question before the edit, its index among the questions of `lesson`, if it is still there.
    pub matches: Vec<Option<usize>>,
}

/// Where a saved workshop has the votes on one of its questions.
#[derive(Clone, Copy, Debug)]
pub struct SavedQuestion {
    /// The numbers under which its phone votes were saved.
    pub rounds: [u32; 2],
    /// The raised hands that the host had counted.
    pub hands: usize,
}

impl LessonEdit<'_> {
    /// The number under which a round's votes belong after the edit. `None` if the lesson lacks the round's question.
    ///
    /// For example, if a question moves from beat 5 to beat 4, the round numbers 10 and 11 become 8 and 9.
    pub fn moved_round(&self, old_number: u32) -> Option<u32> {
        // The rounds of a quiz belong to no beat of the lesson, and keep their numbers.
        let Some((old_beat, first_or_second)) = beat_of_round(old_number) else { return Some(old_number) };
        let old_index = self.old_beats.0.binary_search(&old_beat).ok()?;
        let new_index = (*self.matches.get(old_index)?)?;
        let new_beat = *QuestionBeats::of(self.lesson).0.get(new_index)?;
        let workshop_quiz = None;
        Some(round_number(workshop_quiz, new_beat, first_or_second))
    }

    /// The question that had this index before the edit.
    pub fn saved_question(&self, index: usize, saved: &Checkpoint) -> Option<SavedQuestion> {
        let beat = *self.old_beats.0.get(index)?;
        let workshop_quiz = None;
        let rounds = [FIRST_ROUND, SECOND_ROUND].map(|round| round_number(workshop_quiz, beat, round));
        Some(SavedQuestion { rounds, hands: saved.lesson.hands_on_question(index) })
    }

    /// The questions that the edited lesson no longer has.
    pub fn dropped_questions(&self, saved: &Checkpoint) -> Vec<SavedQuestion> {
        let indices = (0..self.matches.len()).filter(|index| self.matches[*index].is_none());
        indices.filter_map(|index| self.saved_question(index, saved)).collect()
    }

    /// The host's position in the edited lesson. `None` if `saved` does not fit the lesson before the edit.
    pub fn moved_checkpoint(&self, saved: &Checkpoint) -> Option<Checkpoint> {
        let mut lesson = saved.lesson.with_matched_polls(&self.matches, self.lesson)?;
        if self.may_have_moved(saved.lesson.page) {
            // If pages after the landmark were deleted, the page may be too far on. Stop at the first question whose
            // answer is still hidden, or at the end of the *main* lesson, before the optional chapters.
            let last_main_page = self.lesson.main_page_count() - 1;
            let first_unrevealed = QuestionBeats::of(self.lesson).pages().nth(lesson.revealed_question_count());
            let limit = first_unrevealed.unwrap_or(last_main_page).min(last_main_page);
            lesson.page = self.page_by_landmark(saved.lesson.page).min(limit);
        }
        if self.is_other_answer(saved.lesson.page, lesson.page) {
            lesson.page -= 1;
        }
        Some(Checkpoint { lesson, ..saved.clone() })
    }

    /// A question that is only reworded moves no page. If every question is where it was, the pages that were added or
    /// removed come after the last answer, as a new prepared answer does. They move no page up to that answer.
    fn may_have_moved(&self, old_page: usize) -> bool {
        let has_reordered_questions =
            self.matches.iter().enumerate().any(|(old, new)| new.is_some_and(|new| new != old));
        if has_reordered_questions || self.old_beats != QuestionBeats::of(self.lesson) {
            return true;
        }

        let Some(old_beat_count) = self.old_beat_count else { return true };
        let keeps_every_question = self.matches.iter().all(Option::is_some);
        let is_up_to_last_answer = self.old_beats.pages().last().is_some_and(|question| old_page <= question + 1);
        old_beat_count != self.lesson.lesson.beats.len() && !(keeps_every_question && is_up_to_last_answer)
    }

    /// A page moves as far as its landmark, the last unchanged question up to it. If that question has moved from page
    /// 15 to 14, page 17 moves to 16. Without a landmark, the page stays.
    fn page_by_landmark(&self, old_page: usize) -> usize {
        let reached_questions = self.pages_of_unchanged_questions().take_while(|(old, _)| *old <= old_page);
        let (old_landmark, new_landmark) = reached_questions.last().unwrap_or((0, 0));
        new_landmark.saturating_add(old_page - old_landmark)
    }

    /// Whether `new_page` is an answer, and not the one that was on `old_page`. The room may never have seen it, even
    /// if its question is closed, because a jump to the next chapter closes the questions that it skips.
    fn is_other_answer(&self, old_page: usize, new_page: usize) -> bool {
        let is_answer = self.lesson.pages.get(new_page).is_some_and(|page| page.kind == PageKind::Answer);
        let mut answers = self.pages_of_unchanged_questions().map(|(old, new)| (old.saturating_add(1), new + 1));
        is_answer && !answers.any(|pages| pages == (old_page, new_page))
    }

    /// The page of each unchanged question before the edit, and after it.
    fn pages_of_unchanged_questions(&self) -> impl Iterator<Item = (usize, usize)> {
        let new_pages: Vec<usize> = QuestionBeats::of(self.lesson).pages().collect();
        let old_pages = self.old_beats.pages().zip(&self.matches);
        old_pages.filter_map(move |(old_page, new_index)| Some((old_page, *new_pages.get((*new_index)?)?)))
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
