//! Recognises the questions of a lesson after its file has been edited, so that each keeps its own votes.
//!
//! A question is identified by its *wording*: its words, and those of its options in their order. If either version of
//! the lesson has a wording more than once, the run tells those questions apart. For example:
//!
//! | Before the edit | After it | Match |
//! |---|---|---|
//! | "How many?" | "How many?", on another page and with another run | Yes |
//! | "How mnay?" | "How many?" | No |
//! | "How many?" under `lost-ack` and under `redelivery` | The same two, swapped | Each by its run |
//! | "How many?" twice under `lost-ack` | One of them | No, because it could be either |

use retryscope_core::model::key::fingerprint;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::LessonState;

/// Each field is a hash, because a workshop saves it with every vote, and a run can be large.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuestionIdentity {
    wording: String,
    run: String,
    /// The question's place, its moment, its premise and its answer. They only show that it has not been edited.
    context: String,
}

impl QuestionIdentity {
    /// The identity of each question of `lesson`, in order.
    pub fn all_of(lesson: &LessonState) -> Vec<Self> {
        let hash = |value: Value| fingerprint(value.to_string().as_bytes());
        let mut identities = Vec::new();
        for (index, beat) in lesson.lesson.beats.iter().enumerate() {
            let Some(question) = &beat.question else { continue };
            let options: Vec<_> = question.options.iter().map(|option| &option.text).collect();
            let feedback: Vec<_> = question.options.iter().map(|option| &option.why).collect();
            let headline = lesson.beat_stagings.get(index).map(|staging| &staging.answer.headline);
            let answer = json!([question.right, feedback, headline, question.reveal_say]);
            identities.push(Self {
                wording: hash(json!([question.ask, options])),
                run: hash(json!(lesson.run_of_beat(index))),
                context: hash(json!([index, beat.title, beat.at, beat.say, answer])),
            });
        }
        identities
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
        if old == new {
            return (0..old.len()).map(Some).collect();
        }
        old.iter().map(|question| question.index_after_edit(old, new)).collect()
    }

    fn index_after_edit(&self, old: &[Self], new: &[Self]) -> Option<usize> {
        let mut old_indices: Vec<usize> = self.same_wording_in(old).collect();
        let mut new_indices: Vec<usize> = self.same_wording_in(new).collect();
        if old_indices.len() > 1 || new_indices.len() > 1 {
            old_indices.retain(|index| old[*index].run == self.run);
            new_indices.retain(|index| new[*index].run == self.run);
        }
        match (&old_indices[..], &new_indices[..]) {
            ([_], [index]) => Some(*index),
            _ => None,
        }
    }

    /// The indices of the `questions` that have this wording.
    fn same_wording_in(&self, questions: &[Self]) -> impl Iterator<Item = usize> {
        (0..questions.len()).filter(|index| questions[*index].wording == self.wording)
    }
}
