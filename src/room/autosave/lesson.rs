//! Identifies the lesson of a saved workshop, so that the next start can tell whether the open lesson is the same one.
//!
//! Two lessons are the same if they agree in `--short`, and have one of the two kinds of [`LessonMatch`]. So a host can
//! either correct any text or move the file, and resume.

use std::path::Path;

use retryscope_core::model::joiner::escape_joiners;
use retryscope_core::model::key::fingerprint;
use retryscope_screen::lesson::state::{LessonEdit, LessonState, QuestionBeats, QuestionIdentity};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest as _, Sha256};

/// Stands for the path of the built-in lesson, whose questions an upgrade may edit. No hash looks like it.
const BUILT_IN: &str = "built-in";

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
    /// A hash of the questions, their options and `--short`.
    #[serde(rename = "id")]
    pub(super) questions_hash: String,
    pub(super) is_short: bool,
    #[serde(rename = "beats")]
    beat_count: usize,
    /// The indices of the beats that have a question.
    question_beats: QuestionBeats,
    /// `None` in the second format, which therefore resumes only with the same questions in the same order.
    identity: Option<LessonIdentity>,
}

/// The facts by which a lesson is recognised after its questions were edited.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct LessonIdentity {
    /// A hash of the file's canonical path, or [`BUILT_IN`]. `None` for a lesson from a pipe.
    path_hash: Option<String>,
    title_hash: String,
    questions: Vec<QuestionIdentity>,
}

/// Why a saved workshop belongs to the open lesson, with the stronger reason last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum LessonMatch {
    /// It has the same path, and its title or one of its questions is unchanged. A workshop in the first format, of
    /// which only the shape is known, ranks the same.
    Partial,
    AllQuestions,
}

impl LessonOutline {
    /// `file` is `None` for the built-in lesson.
    pub(super) fn of(lesson: &LessonState, file: Option<&Path>, is_short: bool) -> Self {
        let digest = Sha256::digest(json!([is_short, lesson.question_wordings()]).to_string());
        let hash = u64::from_be_bytes(digest[..8].try_into().expect("the slice has 8 bytes"));

        Self {
            questions_hash: format!("{hash:016x}"),
            is_short,
            beat_count: lesson.lesson.beats.len(),
            question_beats: QuestionBeats::of(lesson),
            identity: Some(LessonIdentity {
                path_hash: file.map_or_else(|| Some(BUILT_IN.to_owned()), path_hash),
                title_hash: fingerprint(escape_joiners(&lesson.lesson.title).as_bytes()),
                questions: QuestionIdentity::all_of(lesson),
            }),
        }
    }

    /// `None` if this saved lesson is another one than `open`.
    pub(super) fn match_with(&self, open: &Self) -> Option<LessonMatch> {
        if self.questions_hash == open.questions_hash {
            return Some(LessonMatch::AllQuestions);
        }
        if self.is_short != open.is_short {
            return None;
        }
        let (old, new) = (self.identity.as_ref()?, open.identity.as_ref()?);
        if QuestionIdentity::are_all_in_both(&old.questions, &new.questions) {
            return Some(LessonMatch::AllQuestions);
        }

        let has_same_path = old.path_hash.is_some() && old.path_hash == new.path_hash;
        let is_related =
            old.title_hash == new.title_hash || QuestionIdentity::is_any_in_both(&old.questions, &new.questions);
        (has_same_path && is_related).then_some(LessonMatch::Partial)
    }

    /// How this saved lesson has become `lesson`, which [matches](Self::match_with) it.
    pub(super) fn edit_into<'a>(&self, lesson: &'a LessonState) -> LessonEdit<'a> {
        let matches = match &self.identity {
            Some(old) => QuestionIdentity::matches(&old.questions, &QuestionIdentity::all_of(lesson)),
            None => matches_by_order(lesson),
        };
        LessonEdit { lesson, old_beat_count: Some(self.beat_count), old_beats: self.question_beats.clone(), matches }
    }
}

impl SavedLesson {
    /// The index and the wording of each saved question that `edit` has matched with other words.
    pub(super) fn reworded_questions(&self, edit: &LessonEdit<'_>) -> Vec<(usize, &str)> {
        let Self::Outline(LessonOutline { identity: Some(old), .. }) = self else { return Vec::new() };
        let new_questions = QuestionIdentity::all_of(edit.lesson);

        let mut reworded = Vec::new();
        for (index, (question, new_index)) in old.questions.iter().zip(&edit.matches).enumerate() {
            if new_index.is_some_and(|new_index| new_questions[new_index].wording() != question.wording()) {
                reworded.push((index, question.wording()));
            }
        }
        reworded
    }
}

/// Matches each saved question with the one at the same position among the questions of `lesson`.
pub(super) fn matches_by_order(lesson: &LessonState) -> Vec<Option<usize>> {
    (0..QuestionBeats::of(lesson).0.len()).map(Some).collect()
}

fn path_hash(file: &Path) -> Option<String> {
    let is_standard_input = file.as_os_str() == "-";
    if is_standard_input || !file.is_file() {
        return None;
    }
    Some(fingerprint(file.canonicalize().ok()?.as_os_str().as_encoded_bytes()))
}
