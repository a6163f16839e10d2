//! The record of which results of a quiz are in a file.

use serde::{Deserialize, Serialize};

use super::{LessonState, PageKind};
use crate::lesson::quiz_score::QuestionScore;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SavedResults {
    scores: Vec<QuestionScore>,
    /// Whether the quiz had not reached its results page.
    is_partial: bool,
}

impl LessonState {
    /// Notes that a file now holds the results. It does nothing unless this is a quiz with answers.
    pub(crate) fn mark_saved(&mut self) {
        if self.has_results_page() && self.has_answers() {
            self.saved =
                Some(SavedResults { scores: self.results(), is_partial: self.page().kind == PageKind::Question });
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

    /// Whether there are answers that count, and that no file holds.
    pub(crate) fn has_unsaved_results(&self) -> bool {
        let results = self.results();
        results.iter().any(|score| score.of > 0) && self.saved.as_ref().is_none_or(|saved| saved.scores != results)
    }
}
