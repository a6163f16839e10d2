//! The output of `quiz compare`.
//!
//! ```text
//!           before   after  answered before  answered after
//! Timeouts    60 %    80 %               10              10
//! Total       60 %    80 %
//!
//! The share of wrong answers fell by 50 % (normalized gain).
//! ```

use std::fmt::Write as _;

use retryscope_core::model::text::width;
use retryscope_screen::lesson::quiz_score::{QuestionScore, compared_totals, percent, total_share};

use crate::cli::quiz_results::QuizResults;

const TOPIC_WIDTH_MIN: usize = 6;

/// One question of one quiz.
#[derive(Clone, Copy)]
struct Row<'a> {
    topic: &'a str,
    /// The number of people who answered.
    answered: u32,
    /// Such as 6 right of 10. If a person who took the quiz alone skipped the question, it is 0 of 1.
    score: QuestionScore,
}

pub(super) fn text(before: &QuizResults, after: &QuizResults) -> String {
    let mut text = String::new();
    for (name, results) in [("first", before), ("second", after)] {
        if results.unfinished {
            let answered = results.items.iter().filter(|item| item.answered > 0).count();
            let all = results.items.len();
            _ = writeln!(text, "The {name} quiz is unfinished, with answers to {answered} of its {all} questions.\n");
        }
    }

    let is_same_quiz = before.topics() == after.topics();
    let [before, after] = [before, after].map(rows);
    let all_rows = || before.iter().chain(&after);
    let topic_width = all_rows().map(|row| width(row.topic)).max().unwrap_or(0).max(TOPIC_WIDTH_MIN);

    let table = if is_same_quiz {
        side_by_side(&before, &after, topic_width)
    } else {
        separately(&before, &after, topic_width)
    };
    text.push_str(&table);
    let has_skipped_question = all_rows().any(|row| row.answered < row.score.of);
    if has_skipped_question {
        text.push_str("In a quiz that one person took alone, an unanswered question counts as wrong.\n");
    }
    text
}

fn rows(results: &QuizResults) -> Vec<Row<'_>> {
    let scored = results.items.iter().zip(results.scores());
    scored.map(|(item, score)| Row { topic: item.about.as_str(), answered: item.answered, score }).collect()
}

/// The results of two different sets of questions, each in its own table.
fn separately(before: &[Row<'_>], after: &[Row<'_>], topic_width: usize) -> String {
    let mut text = "These results come from different sets of questions, so they cannot be compared.\n".to_owned();
    for (heading, rows) in [("before", before), ("after", after)] {
        _ = writeln!(text, "\n{:topic_width$}  {heading:>6}  answered", "");
        for Row { topic, answered, score } in rows {
            _ = writeln!(text, "{topic:topic_width$}  {:>6}  {answered:>8}", percent(score.share()));
        }
        let total = total_share(rows.iter().map(|row| row.score));
        _ = writeln!(text, "{:topic_width$}  {:>6}", "Total", percent(total));
    }
    text
}

/// The share of right answers before and after, and how many people answered.
fn side_by_side(before: &[Row<'_>], after: &[Row<'_>], topic_width: usize) -> String {
    let mut text = format!("{:topic_width$}  before   after  answered before  answered after\n", "");
    let mut score_pairs = Vec::new();
    for first in before {
        let Some(second) = after.iter().find(|row| row.topic == first.topic) else { continue };
        _ = writeln!(
            text,
            "{:topic_width$}  {:>6}  {:>6}  {:>15}  {:>14}",
            first.topic,
            percent(first.score.share()),
            percent(second.score.share()),
            first.answered,
            second.answered
        );
        score_pairs.push([first.score, second.score]);
    }

    let [total_before, total_after] = compared_totals(&score_pairs);
    _ = writeln!(text, "{:topic_width$}  {:>6}  {:>6}", "Total", percent(total_before), percent(total_after));
    _ = writeln!(text, "\n{}", conclusion(total_before, total_after));

    let has_question_nobody_answered = score_pairs.iter().flatten().any(|score| score.of == 0);
    if total_before.is_some() && has_question_nobody_answered {
        text.push_str("The totals include only the questions that were answered both times.\n");
    }
    text
}

/// Compares two shares of right answers. A rise is given as Hake's normalized gain (doi.org/10.1119/1.18809): from 0.6
/// to 0.8 it is 50 %, because half of the wrong answers are gone.
fn conclusion(before: Option<f64>, after: Option<f64>) -> String {
    let rounds_to_same_percent = percent(before) == percent(after);
    let (Some(before), Some(after)) = (before, after) else {
        return "No question has answers in both quizzes.".to_owned();
    };
    if before >= 1.0 && after >= 1.0 {
        "Every answer was already correct the first time.".to_owned()
    } else if rounds_to_same_percent {
        "The score did not change.".to_owned()
    } else if after < before {
        "The score went down.".to_owned()
    } else {
        format!(
            "The share of wrong answers fell by {:.0} % (normalized gain).",
            (after - before) / (1.0 - before) * 100.0
        )
    }
}
