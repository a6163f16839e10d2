//! The record of which results of a quiz are in a file.

use serde::{Deserialize, Serialize};

use super::{LessonState, PageKind};
use crate::lesson::quiz_score::{QuestionScore, question_scores};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SavedResults {
    scores: Vec<QuestionScore>,
    /// Whether the quiz had not reached its results page.
    is_partial: bool,
}

impl LessonState {
    /// Whether a quiz has reached its results. It stays finished if the host turns back from them.
    pub(crate) fn is_quiz_finished(&self) -> bool {
        self.page().kind != PageKind::Question || self.polls.iter().all(|poll| poll.is_closed)
    }

    /// The score of each question of a quiz.
    pub(crate) fn quiz_scores(&self) -> Vec<QuestionScore> {
        question_scores(self.results(), self.is_quiz_finished())
    }

    fn results_to_save(&self) -> SavedResults {
        SavedResults { scores: self.results(), is_partial: !self.is_quiz_finished() }
    }

    /// Notes that a file now holds the results. It does nothing unless this is a quiz with answers.
    pub(crate) fn mark_saved(&mut self) {
        if self.has_results_page() && self.has_answers() {
            self.saved = Some(self.results_to_save());
        }
    }

    /// Whether any results have been saved. There may be newer ones.
    pub(crate) const fn is_saved(&self) -> bool {
        self.saved.is_some()
    }

    /// Whether results have been saved after the last question.
    pub(crate) fn is_saved_in_full(&self) -> bool {
        self.saved.as_ref().is_some_and(|saved| !saved.is_partial)
    }

    /// Whether there are answers that count, and that no file holds. A file that was saved during the quiz is marked as
    /// partial, so the finished quiz is unsaved even if its scores are the same.
    pub(crate) fn has_unsaved_results(&self) -> bool {
        let results = self.results_to_save();
        results.scores.iter().any(|score| score.of > 0) && self.saved.as_ref() != Some(&results)
    }
}
