//! Recognises the questions of a lesson after its file has been edited, so that each keeps its own votes.
//!
//! A question is identified by its *wording*: its words, and those of its options in their order. If either version of
//! the lesson has a wording more than once, the run tells those questions apart. Among the questions that are then left
//! over, one counts as *reworded* if its run, options and right answer are unchanged, and no other fits. For example:
//!
//! | Before the edit | After it | Match |
//! |---|---|---|
//! | "How many?" | "How many?", on another page and with another run | Yes |
//! | "How mnay?" | "How many?" | Yes, as reworded |
//! | "How mnay?" | "How many?", with another option, right answer or run | No |
//! | "How many?" under `lost-ack` and under `redelivery` | The same two, swapped | Each by its run |
//! | "How many?" twice under `lost-ack` | One of them | No, because it could be either |

use retryscope_core::model::joiner::escape_joiners;
use retryscope_core::model::key::fingerprint;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::LessonState;
use super::edited::wording_of;

/// Each field is a hash, because a workshop saves it with every vote, and a run can be large.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuestionIdentity {
    wording: String,
    run: String,
    /// The question's place, its moment, its premise and its answer. They only show that it has not been edited.
    context: String,
    /// The options, and which of them is right. Version 0.1.10 did not save this, so its questions are never reworded.
    choices: Option<String>,
}

impl QuestionIdentity {
    /// The identity of each question of `lesson`, in order.
    pub fn all_of(lesson: &LessonState) -> Vec<Self> {
        let mut identities = Vec::new();
        for (index, beat) in lesson.lesson.beats.iter().enumerate() {
            let Some(question) = &beat.question else { continue };
            let options: Vec<_> = question.options.iter().map(|option| &option.text).collect();
            let feedback: Vec<_> = question.options.iter().map(|option| &option.why).collect();
            let headline = &beat.staging.answer.headline;
            let answer = json!([question.right, feedback, headline, question.reveal_say]);
            identities.push(Self {
                wording: wording_hash(&question.ask, &options),
                run: hash(json!(beat.run)),
                context: hash(json!([index, beat.title, beat.at, beat.say, answer])),
                choices: Some(hash(json!([options, question.right]))),
            });
        }
        identities
    }

    /// The question's [`wording_hash`].
    pub fn wording(&self) -> &str {
        &self.wording
    }

    /// Whether both versions of a lesson have the same wordings, in any order.
    pub fn are_all_in_both(old: &[Self], new: &[Self]) -> bool {
        let has_same_count =
            |question: &Self| question.same_wording_in(old).count() == question.same_wording_in(new).count();
        old.len() == new.len() && old.iter().all(has_same_count)
    }

    /// Whether a question is worded alike in both versions of a lesson.
    pub fn is_any_in_both(old: &[Self], new: &[Self]) -> bool {
        old.iter().any(|question| question.same_wording_in(new).next().is_some())
    }

    /// For each question of `old`, its index in `new`. `None` if it was changed or removed, or cannot be told apart.
    pub fn matches(old: &[Self], new: &[Self]) -> Vec<Option<usize>> {
        let is_unedited = old.len() == new.len() && old.iter().zip(new).all(|(old, new)| old.is_unedited_in(new));
        if is_unedited {
            return (0..old.len()).map(Some).collect();
        }

        let mut matches: Vec<_> = old.iter().map(|question| question.index_by_wording(old, new)).collect();
        let old_left_over: Vec<usize> = (0..old.len()).filter(|index| matches[*index].is_none()).collect();
        let new_left_over: Vec<usize> = (0..new.len()).filter(|index| !matches.contains(&Some(*index))).collect();
        for index in &old_left_over {
            let question = &old[*index];
            let old_indices = question.same_run_and_choices_in(old, &old_left_over);
            let new_indices = question.same_run_and_choices_in(new, &new_left_over);
            // With the same wording, it is one of the twins that their runs could not tell apart.
            matches[*index] =
                only_match(&old_indices, &new_indices).filter(|new_index| new[*new_index].wording != question.wording);
        }
        matches
    }

    /// `choices` may be missing, and adds nothing here: the wording has the options, and the context has the answer.
    fn is_unedited_in(&self, new: &Self) -> bool {
        self.wording == new.wording && self.run == new.run && self.context == new.context
    }

    fn index_by_wording(&self, old: &[Self], new: &[Self]) -> Option<usize> {
        let mut old_indices: Vec<usize> = self.same_wording_in(old).collect();
        let mut new_indices: Vec<usize> = self.same_wording_in(new).collect();
        if old_indices.len() > 1 || new_indices.len() > 1 {
            old_indices.retain(|index| old[*index].run == self.run);
            new_indices.retain(|index| new[*index].run == self.run);
        }
        only_match(&old_indices, &new_indices)
    }

    /// Those of the `indices` at which `questions` has this run, these options and this right answer.
    fn same_run_and_choices_in(&self, questions: &[Self], indices: &[usize]) -> Vec<usize> {
        let fits = |other: &Self| other.run == self.run && other.choices == self.choices;
        indices.iter().copied().filter(|index| fits(&questions[*index])).collect()
    }

    /// The indices of the `questions` that have this wording.
    fn same_wording_in(&self, questions: &[Self]) -> impl Iterator<Item = usize> {
        (0..questions.len()).filter(|index| questions[*index].wording == self.wording)
    }
}

/// A hash of a question's words and those of its options.
pub fn wording_hash(ask: &str, options: &[impl Serialize]) -> String {
    hash(json!([ask, options]))
}

fn hash(value: Value) -> String {
    fingerprint(with_escaped_joiners(value).to_string().as_bytes())
}

/// Applies [`escape_joiners`] to every string that is a `Text`.
fn with_escaped_joiners(value: Value) -> Value {
    /// The fields of a run that hold a tool's arguments or their names, which are never sanitised.
    const RAW_FIELDS: [&str; 5] = ["args", "ledger", "first", "retry", "material"];

    match value {
        Value::String(text) => escape_joiners(&text).into(),
        Value::Array(items) => items.into_iter().map(with_escaped_joiners).collect(),
        Value::Object(mut fields) => {
            for (_, field) in fields.iter_mut().filter(|(name, _)| !RAW_FIELDS.contains(&name.as_str())) {
                *field = with_escaped_joiners(field.take());
            }
            fields.into()
        }
        other => other,
    }
}

/// The new index, if exactly one question fits in each version of the lesson.
const fn only_match(old_indices: &[usize], new_indices: &[usize]) -> Option<usize> {
    match (old_indices, new_indices) {
        ([_], [index]) => Some(*index),
        _ => None,
    }
}

impl LessonState {
    /// The words of each question and of its options, which identify a saved workshop.
    pub fn question_wordings(&self) -> Value {
        let wordings = self.questions_with_polls().map(|(_, question, _)| json!(wording_of(question)));
        with_escaped_joiners(wordings.collect())
    }
}
