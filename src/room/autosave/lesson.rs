//! Identifies the lesson of a saved workshop. At the next start, that tells whether the workshop has the same
//! questions as the open lesson, and whether their pages have moved.

use retryscope_screen::internal::{QuestionBeats, question_wordings};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest as _, Sha256};

use crate::tui::lesson::LessonState;

#[derive(Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub(super) enum SavedLesson {
    Outline(LessonOutline),
    /// Version 0.1.5 saved only a hash of the lesson, which later versions cannot recompute.
    FirstFormat(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct LessonOutline {
    /// A hash of the questions, their options and `--short`. So a host can correct any other text, and resume.
    #[serde(rename = "id")]
    pub(super) questions_hash: String,
    pub(super) is_short: bool,
    /// If this or `question_beats` changes, pages have moved.
    #[serde(rename = "beats")]
    beat_count: usize,
    /// The indices of the beats that have a question.
    pub(super) question_beats: QuestionBeats,
}

impl LessonOutline {
    pub(super) fn of(lesson: &LessonState, is_short: bool) -> Self {
        let digest = Sha256::digest(json!([is_short, question_wordings(lesson)]).to_string());
        let hash = u64::from_be_bytes(digest[..8].try_into().expect("the slice has 8 bytes"));

        Self {
            questions_hash: format!("{hash:016x}"),
            is_short,
            beat_count: lesson.lesson.beats.len(),
            question_beats: QuestionBeats::of(lesson),
        }
    }
}
