//! The words of an answer agree with its run. The facts come from the ledger and the events, and not from the tally.

use proptest::prelude::*;
use retryscope::model::{AgentId, SimDuration};
use retryscope::trace::{EventKind, Message, Payload, Report, Response, Trace};
use retryscope_core::what_if::WhatIfQuestion;
use retryscope_screen::app::App;

use super::questions::answer;
use super::select;
use crate::support::generators::{any_spec, times_or};
use crate::tui::paint::{SIZE, open_file, open_spec, paint, press, text};

/// The words after the glyph in the selected row.
fn phrase(app: &App, size: (u16, u16)) -> String {
    let shown = text(&paint(app, size));
    let row = shown.lines().find_map(|line| line.trim_start().strip_prefix('▸')).expect("a selection");
    let row = row.split('│').next().expect("a row");
    let task = &app.trace().scenario().task;
    let mut questions = WhatIfQuestion::ALL.iter().flat_map(|question| question.clauses(task));
    let (_, outcome) = questions.find_map(|question| row.split_once(question)).expect("a question");
    outcome.trim_start_matches(|c: char| !c.is_ascii_alphanumeric()).trim_end().to_owned()
}

/// The number of effects of each operation.
pub(crate) fn counts(run: &Trace) -> Vec<usize> {
    let made = || run.ledger().iter().filter(|effect| effect.request.is_some());
    let count = |id| made().filter(|effect| run.task_of(effect.agent).id == id).count();
    run.scenario().tasks().iter().map(|task| count(task.id.clone())).collect()
}

fn effects_of_operation(run: &Trace, agent: AgentId) -> usize {
    let index = run.scenario().tasks().iter().position(|task| task.id == run.task_of(agent).id);
    counts(run)[index.expect("a task")]
}

fn last_report(run: &Trace, agent: AgentId) -> Option<Report> {
    let mut own = run.events().iter().rev().filter(|event| event.agent == agent);
    own.find_map(|event| if let EventKind::Reported(report) = event.what { Some(report) } else { None })
}

fn has_failed(run: &Trace, agent: AgentId) -> bool {
    matches!(last_report(run, agent), Some(Report::Failed | Report::FailedBecause(_)))
}

fn asks_person(run: &Trace) -> bool {
    run.agents().any(|agent| last_report(run, agent) == Some(Report::UnknownEscalate))
}

pub(crate) fn has_completed(run: &Trace) -> bool {
    run.agents().all(|agent| last_report(run, agent) == Some(Report::Completed))
}

pub(crate) fn requests(run: &Trace) -> impl Iterator<Item = &Message> {
    run.messages().filter(|message| matches!(message.payload, Payload::Request { .. }))
}

pub(crate) fn has_event(run: &Trace, is_wanted: impl Fn(EventKind) -> bool) -> bool {
    run.events().iter().any(|event| is_wanted(event.what))
}

/// Whether the phrase of a row is true of the changed run. A phrase that is not listed here fails.
fn is_phrase_true(phrase: &str, run: &Trace) -> bool {
    let counts = counts(run);
    if let Some(outcome) = phrase.strip_suffix(", by luck") {
        return counts.iter().all(|count| *count == 1) && is_phrase_true(outcome, run);
    }

    let duplicates: usize = counts.iter().map(|count| count.saturating_sub(1)).sum();
    let missing = counts.iter().filter(|count| **count == 0).count();
    let fails_with =
        |effects| run.agents().any(|agent| has_failed(run, agent) && effects_of_operation(run, agent) == effects);

    if duplicates > 0 && missing > 0 {
        let each: String = counts.iter().map(usize::to_string).collect::<Vec<_>>().join("/");
        return phrase == format!("{duplicates} extra, {missing} missing")
            || phrase.replace(' ', "").starts_with(&each);
    }

    let (number, words) = match phrase.split_once(' ').and_then(|(first, rest)| Some((first.parse().ok()?, rest))) {
        Some((number, rest)) => (number, rest.trim_start_matches("charges").trim_start_matches("charge").trim()),
        None => (0, phrase),
    };
    match words {
        "" => counts == [number] && (number > 1 || has_completed(run)),
        "each" => counts.len() > 1 && counts.iter().all(|count| *count == number) && has_completed(run),
        "too many" => counts.len() > 1 && duplicates == number,
        "missing" => missing == number && duplicates == 0,
        "asks a person" => asks_person(run) && duplicates == 0,
        "a false failure" => fails_with(1) && duplicates == 0,
        "an honest failure" => fails_with(0) && duplicates == 0,
        "not final yet" => has_event(run, |event| matches!(event, EventKind::Ended { never_landed: 1.. })),
        "not as intended" => run.ledger().iter().any(|effect| *run.args_of(effect) != run.task_of(effect.agent).args),
        "not fully shown" => !run.spec().unsimulated_circumstances().is_empty(),
        _ => false,
    }
}

/// Whether the original run is as a question supposes, so that "already true" is the right answer.
fn has_premise(question: WhatIfQuestion, run: &Trace) -> bool {
    let scenario = run.scenario();
    // A connection that fails is reported to the agent, but that is no response.
    let is_from_service = |message: &Message| {
        matches!(
            message.payload,
            Payload::LookupResult { .. }
                | Payload::Response {
                    answer: Response::Success { .. } | Response::Refused(_) | Response::Error { .. },
                    ..
                }
        )
    };
    match question {
        WhatIfQuestion::Restart => has_event(run, |event| matches!(event, EventKind::HarnessCrashed { .. })),
        WhatIfQuestion::IgnoredKeys => !scenario.contract.stores_keys(),
        WhatIfQuestion::SlowService => {
            scenario.contract.processing >= scenario.strategy.timeout || is_set(run, "slow-service")
        }
        WhatIfQuestion::Rewording => is_set(run, "model-rewords") || scenario.strategy.drift.is_some(),
        WhatIfQuestion::KeyExpiry => scenario.contract.stores_keys() && scenario.contract.retention.limit().is_some(),
        WhatIfQuestion::SecondOperation => scenario.tasks().len() > 1,
        WhatIfQuestion::SecondWorker => run.agents().skip(1).any(|agent| run.task_of(agent).id == scenario.task.id),
        WhatIfQuestion::ErrorAfterEffect => {
            has_event(run, |event| matches!(event, EventKind::Failed { .. })) || is_set(run, "error-after-effect")
        }
        WhatIfQuestion::LongerTimeout => scenario.strategy.timeout == SimDuration::MAX,
        WhatIfQuestion::NoRetry => scenario.strategy.max_attempts.get() == 1,
        WhatIfQuestion::NoResponses => {
            !run.messages().any(|message| is_from_service(message) && message.arrives_at().is_some())
        }
        WhatIfQuestion::LostRequest => requests(run).next().is_none_or(|first| first.arrives_at().is_none()),
    }
}

fn is_set(run: &Trace, circumstance: &str) -> bool {
    run.spec().circumstances().iter().any(|one| one.kind().name() == circumstance)
}

fn number_before(text: &str, words: &str) -> Option<usize> {
    match text.split_once(words)?.0.rsplit(' ').next()? {
        "no" => Some(0),
        number => number.parse().ok(),
    }
}

/// The first claim of a headline that is false.
fn false_claim(headline: &str, original: &Trace, run: &Trace) -> Option<&'static str> {
    let result = headline.rsplit_once("500, ").map_or(headline, |(_, result)| result);
    let total = |run| counts(run).iter().sum::<usize>();
    let says = |words| result.contains(words);

    let extra: usize = counts(run).iter().map(|count| count.saturating_sub(1)).sum();
    let undone = counts(run).iter().filter(|count| **count == 0).count();
    if extra > 0 && undone > 0 {
        let stated = [" charge", " missing"].map(|words| number_before(result, words));
        return if says("too many") && stated == [Some(extra), Some(undone)] { None } else { Some("both errors") };
    }

    let missing = number_before(result, " of the ");
    let earlier = result.split_once("instead of ").and_then(|(_, rest)| rest.split([',', '.']).next()?.parse().ok());

    let claims = [
        ("the count", missing.is_some() || number_before(result, " charge").is_none_or(|count| count == total(run))),
        ("the missing", missing.is_none_or(|missing| missing == counts(run).iter().filter(|it| **it == 0).count())),
        ("the operations", number_before(result, " operations").is_none_or(|count| count == counts(run).len())),
        ("instead of", earlier.is_none_or(|earlier: usize| earlier == total(original) && earlier != total(run))),
        ("still", !says("still") || counts(run) == counts(original)),
        ("unknown", !says("\"unknown\"") || asks_person(run)),
        ("still unknown", !says("still reports \"unknown\"") || asks_person(original)),
        ("failed", !says("\"failed\"") || run.agents().any(|agent| has_failed(run, agent))),
        ("completed", !says("\"completed\"") || has_completed(run)),
        ("a count alone", says("reports") || !(says("there ") || says(" end with ")) || has_completed(run)),
        ("luck", !says("by luck") || (has_completed(run) && counts(run).iter().all(|count| *count == 1))),
    ];
    claims.into_iter().find(|(_, is_true)| !is_true).map(|(claim, _)| claim)
}

/// Whether the request that an answer says "looks new" is the one that takes effect after the key has expired.
fn is_expiry_in_order(answer: &str, run: &Trace) -> bool {
    let Some(last) = run.ledger().iter().rfind(|effect| effect.agent == AgentId::default()) else { return true };
    let Some(Payload::Request { attempt, .. }) = last.request.map(|id| run.message(id).payload) else { return true };
    let has_expired = || {
        let retention = run.scenario().contract.retention.limit().expect("a retention");
        let first = requests(run).filter_map(Message::arrives_at).min().expect("a request");
        first + retention <= last.at
    };

    if answer.contains("so the retry looks new") {
        return attempt > 1 && has_expired();
    }
    if answer.contains("so the late request 1 looks new") {
        return attempt == 1 && has_expired();
    }
    !answer.contains("before the retry")
}

/// Checks the row and the headline of the selected question.
pub(crate) fn assert_answer_agrees(app: &App, question: WhatIfQuestion) {
    const SIZE: (u16, u16) = (140, 18);
    let phrase = phrase(app, SIZE);
    let answer = answer(app, SIZE);
    match app.visible_runs()[..] {
        [original, changed] => {
            let headline = &answer[answer.find("If ").expect("a headline")..];
            let headline = headline.split_inclusive(". ").next().expect("a sentence");
            // The checks know only the noun of the built-in task.
            let noun = &*changed.scenario().task.effect().noun;
            assert!(is_phrase_true(&phrase.replace(noun, "charge"), changed), "{phrase}: {answer}");
            assert_eq!(false_claim(&headline.replace(noun, "charge"), original, changed), None, "{answer}");
            assert!(is_expiry_in_order(&format!("{phrase} {answer}"), changed), "{answer}");
        }
        [original] if phrase == "already true" => assert!(has_premise(question, original), "{answer}"),
        [original] if phrase == "no retry to reword" => {
            let has_first_arguments = |sent: &Message| match sent.payload {
                Payload::Request { args, .. } => *original.args(args) == original.task_of(sent.agent).args,
                _ => true,
            };
            assert!(has_premise(question, original) && requests(original).all(has_first_arguments), "{answer}");
        }
        [original] if phrase == "no key is stored" => assert!(!original.scenario().contract.stores_keys()),
        _ => assert!(["cannot be shown", "depends on the key"].contains(&&*phrase), "{phrase}"),
    }
}

proptest! {
    #![proptest_config(times_or(400, 2))]

    #[test]
    fn every_answer_agrees_with_its_run(spec in any_spec()) {
        let mut app = open_spec(&spec);
        press(&mut app, "x");
        for question in WhatIfQuestion::ALL {
            assert_answer_agrees(&app, *question);
            press(&mut app, "↓");
        }
    }
}

#[test]
fn another_amount_is_no_rewording() {
    let file = |args| {
        let drift = format!(r#"{{"fromAttempt": 2, "args": {args}, "keyFollows": false}}"#);
        format!(
            r#"{{"fault": "lost-ack", "strategy": {{"key": "per-intent", "onRefused": "escalate", "drift": {drift}}}}}"#
        )
    };
    for (args, expected, reason) in [
        (r#"{"amountCents": 9900}"#, "asks a person", "changes its arguments anyway"),
        (r#"{"description": "Bill for March"}"#, "already true", "already assumes"),
    ] {
        let mut app = open_file(&file(args));
        select(&mut app, 4);
        assert_eq!(phrase(&app, SIZE), expected);
        assert!(answer(&app, SIZE).contains(reason), "{}", answer(&app, SIZE));
    }
}

#[test]
fn a_long_noun_gives_way_to_a_phrase_without_it() {
    let mut app = open_file(
        r#"{"strategy": "naive-retry", "fault": "lost-ack", "task": {"id": "order-7", "tool": "label", "args": {"to": "Ann"},
        "effect": {"noun": "shipping label order", "plural": "shipping label orders", "verb": "places", "done": "placed"}}}"#,
    );
    for (number, expected) in [(1, "twice"), (3, "3 times"), (6, "1 too many"), (12, "by luck")] {
        select(&mut app, number);
        assert_eq!(phrase(&app, SIZE), expected);
        press(&mut app, "Esc");
    }
}
