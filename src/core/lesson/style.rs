//! Detects questions whose right answers can be guessed from their length or position.

use std::collections::BTreeMap;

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

    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for pattern in questions.into_iter().flat_map(patterns_of_right_answer) {
        *counts.entry(pattern).or_default() += 1;
    }
    counts
        .into_iter()
        .filter(|(_, count)| count * 2 > total)
        .map(|(pattern, count)| {
            format!("the right answer is {pattern} in {count} of {total} questions, so it is easy to guess")
        })
        .collect()
}

/// What sets the right answer apart, such as "option 2" and "the longest".
fn patterns_of_right_answer(question: &ResolvedQuestion) -> Vec<String> {
    let right_width = width(&question.options[question.right].text);
    let wrong_options: Vec<_> = question.options.iter().filter(|option| !option.right).collect();

    let mut patterns = vec![format!("option {}", question.right + 1)];
    if wrong_options.iter().all(|wrong| right_width > width(&wrong.text)) {
        patterns.push("the longest".to_owned());
    }
    if wrong_options.iter().all(|wrong| right_width < width(&wrong.text)) {
        patterns.push("the shortest".to_owned());
    }
    patterns
}
