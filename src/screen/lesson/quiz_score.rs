//! How a quiz is scored, on its results page and by `quiz compare`.
//!
//! In a room, a question's score is the share of its votes that were right, so that people who arrive late do not lower
//! it. The total is the mean of those shares, so that a question with more votes does not weigh more. For example, 5 of
//! 10 and then 30 of 30 make 75 %.
//!
//! If one person finishes the quiz alone, skipped questions count as wrong.

use serde::{Deserialize, Serialize};

/// The result of one question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuestionScore {
    pub right: u32,
    /// The total, as in "5 of 10 right".
    pub of: u32,
}

impl QuestionScore {
    /// From 0 to 1, or `None` if the total is 0.
    pub fn share(self) -> Option<f64> {
        (self.of > 0).then(|| f64::from(self.right) / f64::from(self.of))
    }
}

/// Returns `answers` unchanged, unless one person has finished the quiz alone. Each question that they skipped then
/// counts as wrong: it scores 0 of 1 instead of 0 of 0.
///
/// In an unfinished quiz, a question without answers may never have been asked, so it does not count.
pub fn question_scores(answers: impl IntoIterator<Item = QuestionScore>, is_finished: bool) -> Vec<QuestionScore> {
    let mut scores: Vec<QuestionScore> = answers.into_iter().collect();
    let is_alone = scores.iter().map(|score| score.of).max() == Some(1);
    if is_alone && is_finished {
        for score in &mut scores {
            score.of = 1;
        }
    }
    scores
}

/// The mean share of right answers, from 0 to 1. Questions with a total of 0 are left out.
pub fn total_share(scores: impl IntoIterator<Item = QuestionScore>) -> Option<f64> {
    let shares = scores.into_iter().filter_map(QuestionScore::share);
    let (sum, count) = shares.fold((0.0, 0.0), |(sum, count), share| (sum + share, count + 1.0));
    (count > 0.0).then(|| sum / count)
}

/// The totals of two quizzes, from the scores before and after for each topic. Only topics that were answered both
/// times count, because totals over different questions would differ even if nobody had learnt anything.
pub fn compared_totals(topics: &[[QuestionScore; 2]]) -> [Option<f64>; 2] {
    let answered_twice = topics.iter().filter(|[before, after]| before.of > 0 && after.of > 0);
    let total_before = total_share(answered_twice.clone().map(|[before, _]| *before));
    let total_after = total_share(answered_twice.map(|[_, after]| *after));
    [total_before, total_after]
}

/// `75 %`, or a dash without a share.
pub fn percent(share: Option<f64>) -> String {
    share.map_or("-".to_owned(), |share| format!("{:.0} %", share * 100.0))
}
