//! The names of questions and answers for `advise --answer`.
//!
//! The IDs appear in JSON output, so they cannot change. An unclear one has an alias, which help and errors show
//! instead. For example, `above=nobody` is shown as `restarts=manual`, and both are accepted.

use retryscope_core::advise::questionnaire::{RETENTION, retention_answer};
use retryscope_core::advise::{Answer, Question};
use retryscope_core::model::json::quote;

const NOT_SURE: &str = "not-sure";

/// A question's ID, and its alias.
const QUESTION_ALIASES: &[(&str, &str)] = &[
    (RETENTION, "retention"),
    ("running", "concurrent"),
    ("looks", "verify"),
    ("tries", "attempts"),
    ("waits", "timeout"),
    ("above", "restarts"),
];

/// A question's ID, an answer's ID, and that answer's alias.
const ANSWER_ALIASES: &[(&str, &str, &str)] = &[
    // This answer reads "30 minutes, or not sure".
    (RETENTION, "30m", NOT_SURE),
    ("repeat", "answer", "replay"),
    ("running", "waits", "wait"),
    ("running", "both", "both-run"),
    ("lookup", "alike", "by-arguments"),
    ("lookup", "old", "stale"),
    ("looks", "alike", "by-arguments"),
    ("tries", "once", "1-then-fail"),
    ("tries", "once-asks", "1-then-escalate"),
    ("tries", "three", "3-then-fail"),
    ("tries", "three-asks", "3-then-escalate"),
    ("tries", "five", "5-then-fail"),
    ("tries", "five-asks", "5-then-escalate"),
    ("waits", "sdk-key", "sdk-retries-with-key"),
    ("waits", "sdk-no-key", "sdk-retries-without-key"),
    ("above", "nobody", "manual"),
    ("above", "restart", "state-lost"),
    ("above", "resume", "state-saved"),
];

pub(super) fn question_name(question: &Question) -> &str {
    QUESTION_ALIASES.iter().find(|(id, _)| *id == question.id).map_or(&question.id, |(_, alias)| alias)
}

pub(super) fn answer_name<'a>(question: &Question, answer: &'a Answer) -> &'a str {
    let row = ANSWER_ALIASES.iter().find(|(question_id, id, _)| *question_id == question.id && *id == answer.id);
    row.map_or(&answer.id, |(.., alias)| alias)
}

/// The answers to a question, as help and errors list them.
pub(super) fn list_answer_names(question: &Question) -> Vec<&str> {
    if question.id == RETENTION {
        return vec!["a time such as 5m, 24h or 30d", "forever", NOT_SURE];
    }
    question.answers.iter().map(|answer| answer_name(question, answer)).collect()
}

/// Reads `QUESTION=ANSWER`, each given by its ID or its alias.
pub(super) fn parse<'a>(questions: &'a [Question], argument: &str) -> Result<(&'a Question, Answer), String> {
    let (name, value) = argument.split_once('=').unwrap_or((argument, ""));
    let Some(question) = questions.iter().find(|question| question.id == name || question_name(question) == name)
    else {
        let allowed = questions.iter().map(question_name).collect::<Vec<_>>().join(", ");
        return Err(format!("--answer: found {}, allowed: {allowed}, as QUESTION=ANSWER", quote(name)));
    };

    // Any time is a valid retention. Try that first, so that `30m` is a stated time, and not the guess with that ID.
    if question.id == RETENTION
        && let Ok(answer) = retention_answer(value)
    {
        return Ok((question, answer));
    }
    let listed = question.answers.iter().find(|answer| answer.id == value || answer_name(question, answer) == value);
    if let Some(answer) = listed {
        return Ok((question, answer.clone()));
    }

    let limit = if question.id == RETENTION { " (a time is at most 366d)" } else { "" };
    Err(format!("--answer {name}: found {}, allowed: {}{limit}", quote(value), list_answer_names(question).join(", ")))
}

#[cfg(test)]
mod tests {
    use retryscope_core::advise::questionnaire::all_questions;

    use super::*;

    #[test]
    fn an_alias_and_its_id_select_the_same_answer() {
        let all = all_questions();
        let mut aliases = 0;
        for question in &all {
            aliases += usize::from(question_name(question) != question.id);
            for answer in &question.answers {
                aliases += usize::from(answer_name(question, answer) != answer.id);
                for name in [&question.id, question_name(question)] {
                    for value in [&answer.id, answer_name(question, answer)] {
                        let (asked, parsed) = parse(&all, &format!("{name}={value}")).unwrap();
                        assert_eq!((&asked.id, &parsed.id), (&question.id, &answer.id), "{name}={value}");
                    }
                }
            }
        }
        assert_eq!(aliases, QUESTION_ALIASES.len() + ANSWER_ALIASES.len(), "an alias names no question or answer");
    }
}
