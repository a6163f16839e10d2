//! The output of `quiz compare`.

use std::fmt::Write as _;

use retryscope_core::model::text::width;
use retryscope_screen::internal::{QuestionScore, compared_totals, percent, total_share};

use crate::cli::quiz_results::QuizResults;

/// One question of one quiz.
#[derive(Clone, Copy)]
struct Row<'a> {
    topic: &'a str,
    answered: u32,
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
    let columns = all_rows().map(|row| width(row.topic)).max().unwrap_or(0).max(6);

    let table =
        if is_same_quiz { side_by_side(&before, &after, columns) } else { separately(&before, &after, columns) };
    text.push_str(&table);
    if all_rows().any(|row| row.answered < row.score.of) {
        text.push_str("In a quiz that one person took alone, an unanswered question counts as wrong.\n");
    }
    text
}

fn rows(results: &QuizResults) -> Vec<Row<'_>> {
    let scored = results.items.iter().zip(results.scores());
    scored.map(|(item, score)| Row { topic: item.about.as_str(), answered: item.answered, score }).collect()
}

/// The results of two different sets of questions, each in its own table.
fn separately(before: &[Row<'_>], after: &[Row<'_>], columns: usize) -> String {
    let mut text = "These results come from different sets of questions, so they cannot be compared.\n".to_owned();
    for (heading, rows) in [("before", before), ("after", after)] {
        _ = writeln!(text, "\n{:columns$}  {heading:>6}  answered", "");
        for Row { topic, answered, score } in rows {
            _ = writeln!(text, "{topic:columns$}  {:>6}  {answered:>8}", percent(score.share()));
        }
        let total = total_share(rows.iter().map(|row| row.score));
        _ = writeln!(text, "{:columns$}  {:>6}", "Total", percent(total));
    }
    text
}

/// The share of right answers before and after, and how many people answered.
fn side_by_side(before: &[Row<'_>], after: &[Row<'_>], columns: usize) -> String {
    let mut text = format!("{:columns$}  before   after  answered before  answered after\n", "");
    let mut topics = Vec::new();
    for first in before {
        let Some(second) = after.iter().find(|row| row.topic == first.topic) else { continue };
        let [was, is] = [first, second].map(|row| percent(row.score.share()));
        let topic = first.topic;
        _ = writeln!(text, "{topic:columns$}  {was:>6}  {is:>6}  {:>15}  {:>14}", first.answered, second.answered);
        topics.push([first.score, second.score]);
    }

    let [was, is] = compared_totals(&topics);
    _ = writeln!(text, "{:columns$}  {:>6}  {:>6}\n\n{}", "Total", percent(was), percent(is), conclusion(was, is));
    if was.is_some() && topics.iter().flatten().any(|score| score.of == 0) {
        text.push_str("The totals include only the questions that were answered both times.\n");
    }
    text
}

/// Compares two shares of right answers. A rise is given as Hake's normalized gain (doi.org/10.1119/1.18809): from 0.6
/// to 0.8 it is 50 %, because half of the wrong answers are gone.
fn conclusion(was: Option<f64>, is: Option<f64>) -> String {
    let is_unchanged = percent(was) == percent(is);
    let (Some(was), Some(is)) = (was, is) else {
        return "No question has answers in both quizzes.".to_owned();
    };
    if was >= 1.0 && is >= 1.0 {
        "Every answer was already correct the first time.".to_owned()
    } else if is_unchanged {
        "The score did not change.".to_owned()
    } else if is < was {
        "The score went down.".to_owned()
    } else {
        format!("The share of wrong answers fell by {:.0} % (normalized gain).", (is - was) / (1.0 - was) * 100.0)
    }
}
