//! Validates a lesson's multiple-choice question, and resolves its [answer page](crate::lesson).
//!
//! For example, a question is asked at the first timeout of a run, and its answer page plays that run on to the end. An
//! answer page can also have a separate `run`, a second run to compare with (`versus`), and a [`stop`](super::stop).
//!
//! [`guessable_answers`] then looks at all questions together, for right answers that their length or position betrays.

use std::collections::BTreeMap;

use super::stop::PlayingPage;
use super::{Resolver, RunIndex};
use crate::lesson::form::{Question, ScreenName};
use crate::lesson::{BeatStaging, Choice, ResolvedBeat, ResolvedQuestion, limits};
use crate::model::Time;
use crate::model::number::counted;
use crate::model::text::width;

const OPTION_COUNT_RANGE: std::ops::RangeInclusive<usize> = 2..=4;

/// With fewer questions than this, a pattern may be a coincidence.
const QUESTIONS_MIN: usize = 4;

/// The question is invalid, and its error is in [`Resolver::errors`].
pub(super) struct ErrorReported;

impl Resolver {
    /// The checks that do not need the question's run.
    pub(super) fn check_question(&mut self, question_path: &str, question: &Question) {
        self.check_text(format!("{question_path}.ask"), &question.ask, limits::ASK);
        match &question.reveal.say {
            Some(say) => self.check_sentences(&format!("{question_path}.reveal"), say, limits::SAY),
            None if question.reveal.headline.is_some() => {}
            None => self
                .error(format!("{question_path}.reveal.say"), "missing field; a page needs a headline or a sentence"),
        }
        self.check_options(&format!("{question_path}.options"), &question.options);
    }

    fn check_options(&mut self, path: &str, options: &[Choice]) {
        if !OPTION_COUNT_RANGE.contains(&options.len()) {
            self.error(path, format!("found {}, allowed: 2 to 4 options", counted(options.len(), "option")));
        }
        match options.iter().filter(|option| option.right).count() {
            1 => {}
            0 => self.error(path, "found no right answer, allowed: one option with \"right\": true"),
            n => self.error(path, format!("found {n} right answers, allowed: one")),
        }

        for (n, option) in options.iter().enumerate().take(*OPTION_COUNT_RANGE.end()) {
            self.check_text(format!("{path}[{n}].text"), &option.text, limits::OPTION);
            self.check_text(format!("{path}[{n}].why"), &option.why, limits::WHY);
            if let Some(first) =
                options[..n].iter().position(|other| normalised(&other.text) == normalised(&option.text))
            {
                let message = format!("found a duplicate of option {}, allowed: distinct options", first + 1);
                self.error(format!("{path}[{n}].text"), message);
            }
        }
    }

    /// Finds the run that the answer page plays, and the time at which it ends. Also sets `staging.answer.stop`.
    /// `asked_at` is `None` if the question's own time was invalid.
    pub(super) fn resolve_question(
        &mut self,
        beat_path: &str,
        question: Question,
        question_run: RunIndex,
        asked_at: Option<Time>,
        staging: &mut BeatStaging,
    ) -> Result<ResolvedQuestion, ErrorReported> {
        let Question { ask, options, reveal } = question;
        let path = format!("{beat_path}.question.reveal");

        let separate_run = reveal.run.as_ref().map(|run| self.add_stated_run(&path, run));
        let run = separate_run.unwrap_or(question_run);
        self.check_versus_run(&path, reveal.versus.as_ref(), run);

        // The answer must not turn the clock back. A separate run has its own clock, so any time is valid there.
        let answer_ends_at = self.resolve_time(format!("{path}.at"), reveal.at, run).ok_or(ErrorReported)?;
        if separate_run.is_none()
            && let Some(asked_at) = asked_at
            && answer_ends_at < asked_at
        {
            let message = format!("found {answer_ends_at}, allowed: not before the question, which is at {asked_at}");
            self.error(format!("{path}.at"), message);
        }

        if let Some(stop) = &reveal.stop {
            let page = PlayingPage { screen: ScreenName::Run, staging: &staging.answer, run, end: answer_ends_at };
            staging.answer.stop = self.resolve_stop(&path, stop, page);
        }

        Ok(ResolvedQuestion {
            // If no option is right, `check_options` reports the error.
            right: options.iter().position(|option| option.right).ok_or(ErrorReported)?,
            ask,
            options,
            reveal_run: separate_run.map(|run| self.runs[run].spec.clone()),
            reveal_at: answer_ends_at,
            reveal_say: reveal.say.unwrap_or_default(),
        })
    }
}

/// The text in lower case, with single spaces.
fn normalised(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase()
}

/// One warning for each pattern that more than half of the right answers follow.
pub(in crate::lesson) fn guessable_answers(beats: &[ResolvedBeat]) -> Vec<String> {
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
