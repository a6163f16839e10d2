//! Detects questions whose right answers can be guessed from their length or position.

use std::cmp::Ordering;

use super::{ResolvedBeat, ResolvedQuestion};
use crate::model::text::width;

/// With fewer questions than this, a pattern may be a coincidence.
const QUESTIONS_MIN: usize = 4;

/// One warning for each pattern that more than half of the right answers follow.
pub(super) fn guessable_answers(beats: &[ResolvedBeat]) -> Vec<String> {
    let questions: Vec<&ResolvedQuestion> = beats.iter().filter_map(|beat| beat.question.as_ref()).collect();
    let total = questions.len();
    if total < QUESTIONS_MIN {
        return Vec::new();
    }
    let mut patterns: Vec<String> = questions.into_iter().flat_map(patterns).collect();
    patterns.sort();
    let frequent = patterns.chunk_by(PartialEq::eq).filter(|same| same.len() * 2 > total);
    let warning = |same: &[String]| {
        format!("the right answer is {} in {} of {total} questions, so it is easy to guess", same[0], same.len())
    };
    frequent.map(warning).collect()
}

fn patterns(question: &ResolvedQuestion) -> Vec<String> {
    let right_width = width(&question.options[question.right].text);
    let mut patterns = vec![format!("option {}", question.right + 1)];
    for (name, ordering) in [("the longest", Ordering::Greater), ("the shortest", Ordering::Less)] {
        let mut wrong = question.options.iter().filter(|option| !option.right);
        if wrong.all(|option| right_width.cmp(&width(&option.text)) == ordering) {
            patterns.push(name.to_owned());
        }
    }
    patterns
}
