//! Remembers the quiz results that were last saved to a file, to tell whether any answers are still unsaved.

use serde::{Deserialize, Serialize};

use super::LessonState;
use crate::lesson::quiz_score::QuestionScore;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SavedResults {
    scores: Vec<QuestionScore>,
    /// Whether the quiz had not reached its results page.
    is_partial: bool,
}

impl LessonState {
    fn results_to_save(&self) -> SavedResults {
        SavedResults { scores: self.answer_counts(), is_partial: !self.is_quiz_finished() }
    }

    /// Notes that a file now holds the results. It does nothing unless this is a quiz with answers.
    pub(crate) fn mark_saved(&mut self) {
        if self.is_quiz_in_any_phase() && self.has_any_vote() {
            self.saved_results = Some(self.results_to_save());
        }
    }

    /// Whether any results have been saved. There may be newer ones.
    pub(crate) const fn was_ever_saved(&self) -> bool {
        self.saved_results.is_some()
    }

    /// Whether results have been saved after the last question.
    pub(crate) fn has_saved_finished_results(&self) -> bool {
        self.saved_results.as_ref().is_some_and(|saved| !saved.is_partial)
    }

    /// Whether the quiz has results that differ from the saved ones. A file that was saved during the quiz is marked as
    /// partial, so the finished quiz is unsaved even if its scores are the same.
    pub(crate) fn has_unsaved_results(&self) -> bool {
        let results = self.results_to_save();
        let has_scored_answers = results.scores.iter().any(|score| score.of > 0);
        has_scored_answers && self.saved_results.as_ref() != Some(&results)
    }
}
