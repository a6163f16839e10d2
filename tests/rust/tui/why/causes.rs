//! The causes and the closing sentences, with the trace as the oracle.

use std::fmt::Write as _;

use insta::assert_snapshot;
use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::strategy::Strategy as _;
use regex_lite::Regex;
use retryscope::model::{Fault, Scenario, Strategy, gallery};
use retryscope::trace::{EventKind, Message, Payload, Response, Trace};
use retryscope::tui::app::App;
use retryscope::tui::view::caption_text;
use retryscope::tui::why::Why;
use retryscope_core::internal::spec::RunSpec;

use crate::support::generators::sensible;
use crate::tui::paint::{at_end, press_unchecked};
use crate::tui::sample::times_or;

fn causes(trace: &Trace) -> Vec<String> {
    Why::new(trace, trace.end()).links.into_iter().map(|link| link.sentence).collect()
}

#[test]
fn the_incidents_and_the_less_usual_runs() {
    let presets = [
        ("naive-retry", "error-after"),
        ("naive-retry", "service-crash"),
        ("resume-without-key", "lost-ack"),
        ("sdk-retries", "late-commit"),
        ("keyless-first-attempt", "lost-ack"),
        ("timeout-is-success", "lost-request"),
        ("escalate-at-once", "lost-ack"),
    ];
    let presets = presets.map(|(strategy, fault)| {
        let scenario = Scenario::new(Strategy::preset(strategy).unwrap(), Fault::preset(fault).unwrap());
        (format!("{strategy} under {fault}"), scenario)
    });
    let mut text = String::new();
    for (name, scenario) in gallery::cases().map(|(name, case)| (name.to_owned(), case)).chain(presets) {
        let app = at_end(&scenario);
        writeln!(text, "{name}\n  {}", caption_text(&app).1).unwrap();
        for (cause, number) in causes(app.trace()).iter().zip(1..) {
            writeln!(text, "  {number} {cause}").unwrap();
        }
    }
    assert_snapshot!("causes", text);
}

#[test]
fn the_closing_sentence_counts_the_deliveries() {
    for (copies, times) in [(2, "twice"), (3, "three times"), (100, "a total of 100 times")] {
        let fault = format!(r#"[{{"call": 1, "request": {{"copies": {copies}, "apart": "1s"}}}}]"#);
        let app = at_end(&Scenario::from_json(&format!(r#"{{"strategy": "naive-retry", "fault": {fault}}}"#)).unwrap());
        assert!(caption_text(&app).1.starts_with(&format!("The network delivered request 1 {times}.")));
    }
}

#[test]
fn the_closing_sentence_explains_every_duplicate() {
    let lost = r#"{"call": 1, "response": "lose"}"#;
    let late = |call, delay| format!(r#"{{"call": {call}, "request": {{"delay": "{delay}"}}}}"#);
    for (fault, closing) in [
        (
            format!(r#"{lost}, {{"call": 2, "response": "lose"}}"#),
            "Response 1 was lost, so the agent retried, and the same happened again.",
        ),
        (
            format!(r#"{lost}, {{"call": 2, "request": {{"copies": 2, "apart": "1s"}}}}"#),
            "Response 1 was lost, so the agent retried; also, the network delivered request 2 twice.",
        ),
        (
            format!("{}, {}", late(1, "80s"), late(2, "70s")),
            "Request 1 took 80 s to arrive, so the agent retried; also, request 2 took 70 s",
        ),
    ] {
        let app =
            at_end(&Scenario::from_json(&format!(r#"{{"strategy": "naive-retry", "fault": [{fault}]}}"#)).unwrap());
        assert_eq!(app.trace().ledger().len(), 3);
        assert!(caption_text(&app).1.starts_with(closing), "{}", caption_text(&app).1);
    }
}

fn run_of(file: &str) -> Trace {
    RunSpec::from_json(file).unwrap().simulate().unwrap()
}

#[test]
fn an_operation_id_stays_as_it_was_written() {
    let run = run_of(
        r#"{"task": {"id": "invoice-7", "tool": "create_charge", "args": {"customer": "acme", "amountCents": 4900}},
            "strategy": "naive-retry", "fault": "lost-ack", "whatIf": ["second-operation"]}"#,
    );
    assert_eq!(causes(&run)[0], "Response 1 of invoice-7 was lost, so the agent for invoice-7 timed out.");
}

#[test]
fn a_step_of_the_harness_is_in_the_past_tense_like_the_other_causes() {
    let run = run_of(r#"{"strategy": {"key": "pinned", "keyLifetime": "0s"}, "fault": "lost-ack"}"#);
    let causes = causes(&run).join(" ");
    assert!(causes.contains("The harness found that") && causes.contains("and blocked the repeat."), "{causes}");
}

#[test]
fn a_service_that_ignores_keys_is_the_only_cause_only_if_the_requests_had_one_key() {
    for (key, cause) in [
        ("none", "The requests had no key, and this service would not have honoured one."),
        ("per-attempt", "The requests had no key in common, and this service would not have honoured one."),
        ("pinned", "This service does not honour keys, so it could not spot the repeat."),
    ] {
        let run =
            run_of(&format!(r#"{{"strategy": {{"key": "{key}"}}, "fault": "lost-ack", "whatIf": ["keys-ignored"]}}"#));
        assert_eq!(causes(&run).last().unwrap(), cause);
    }
}

#[test]
fn a_repeated_turn_is_neither_a_crash_nor_a_restart() {
    let per_run = r#"{"strategy": {"key": "per-run"}, "fault": "none", "whatIf": ["turn-repeats"]}"#;
    let pinned = r#"{"strategy": {"key": "pinned", "maxAttempts": 1}, "fault": "lost-ack",
        "whatIf": ["turn-repeats", "key-expires"]}"#;
    for file in [per_run, pinned] {
        let causes = causes(&run_of(file)).join(" ");
        assert!(causes.contains(" turn") && !causes.contains("crash") && !causes.contains("restart"), "{causes}");
    }
}

#[test]
fn the_key_lifetime_is_blamed_only_if_the_key_had_expired() {
    for (contract, is_blamed) in [
        (r#"{"retention": "20s"}"#, true),
        (r#"{"retention": "1h", "inProgress": "both-run", "processing": "45s"}"#, false),
    ] {
        let run =
            run_of(&format!(r#"{{"strategy": {{"key": "pinned"}}, "fault": "lost-ack", "contract": {contract}}}"#));
        let causes = causes(&run).join(" ");
        assert!(run.ledger().len() > 1);
        assert_eq!(causes.contains("trusted the service to remember the key"), is_blamed, "{causes}");
    }
}

#[test]
fn of_two_workers_the_one_whose_request_was_late_is_explained() {
    let run = run_of(r#"{"strategy": {"key": "pinned"}, "fault": "late-commit", "whatIf": ["second-worker"]}"#);
    let expected = [
        "Agent 1's request 1 took 90 s to arrive, so agent 1 timed out.",
        "The service recognised the key, so there is no second charge.",
    ];
    assert_eq!(causes(&run), expected);
}

/// Checks the sentence that names the request of the last duplicate, and returns the caption without it.
fn without_last_effect(trace: &Trace, caption: &str) -> String {
    let Some(duplicate) = trace.ledger().iter().rfind(|charge| charge.nth > 1) else { return caption.to_owned() };
    let (before, sentence) = caption.rsplit_once(". ").expect("two sentences");
    let request = trace.message_label(duplicate.request.expect("a request"));
    let result = if duplicate.nth == 2 { "made a second charge." } else { "made another charge." };
    assert!(sentence.to_lowercase().contains(&format!("{request} ")) && sentence.ends_with(result), "{caption}");
    assert!(!sentence.contains("Without an idempotency key") || duplicate.key.is_none(), "{caption}");
    let mut others = trace.ledger().iter().filter(|charge| charge.nth == 1);
    assert!(!sentence.contains("different key") || others.any(|other| other.key != duplicate.key), "{caption}");
    format!("{before}.")
}

/// Checks each claim of a sentence against the events.
fn assert_supported(trace: &Trace, sentence: &str) {
    let lower = sentence.to_lowercase();
    let has = |is_it: &dyn Fn(EventKind) -> bool| trace.events().iter().any(|event| is_it(event.what));
    let named = |message: &&Message| {
        let name = trace.message_label(message.id);
        let operations: BTreeSet<&str> = trace.agents().map(|agent| &*trace.task_of(agent).id).collect();
        let name = match trace.agents().len() {
            1 => name,
            agents if agents == operations.len() => format!("{name} of {}", trace.task_of(message.agent).id),
            _ => format!("{}'s {name}", message.agent),
        };
        lower.match_indices(&name).any(|(at, _)| {
            let rest = &lower[at + name.len()..];
            !rest.starts_with(" (") && !rest.starts_with(|c: char| c.is_ascii_digit())
        })
    };
    let mut messages = trace.messages().filter(named);
    let claims: [(&str, bool); 9] = [
        (" was lost,", trace.messages().filter(named).any(|message| message.arrives_at().is_none())),
        ("crashed and forgot", has(&|what| matches!(what, EventKind::HarnessResumed { progress_kept: false, .. }))),
        ("the service crashed", has(&|what| matches!(what, EventKind::ServiceCrashed { .. }))),
        ("the lookup", has(&|what| matches!(what, EventKind::Sent(Message { payload: Payload::Lookup { .. }, .. })))),
        ("in stale data", has(&|what| matches!(what, EventKind::Read { found: None, lag, .. } if !lag.is_zero()))),
        ("the sdk", has(&|what| matches!(what, EventKind::Resending { .. }))),
        ("recognised the key", has(&|what| matches!(what, EventKind::Replayed { .. }))),
        ("without a key", trace.ledger().iter().any(|charge| charge.nth > 1 && charge.key.is_none())),
        (
            "returned an error",
            trace
                .messages()
                .any(|message| matches!(message.payload, Payload::Response { answer: Response::Error { .. }, .. })),
        ),
    ];
    for (claim, is_true) in claims {
        assert!(is_true || !lower.contains(claim), "{sentence}");
    }
    if let Some(found) = Regex::new(r"delivered .* (twice|\w+ times)").unwrap().captures(&lower) {
        let original = messages.next().expect(sentence);
        let is_delivery = |message: &Message| {
            message.id == original.id
                || matches!(message.payload, Payload::Request { copy_of, .. } if copy_of == Some(original.id))
        };
        let arrivals = trace.events().iter().filter(|event| match event.what {
            EventKind::Arrived(id) => is_delivery(trace.message(id)),
            EventKind::Unheard { message } => {
                is_delivery(trace.message(message)) && !has(&|what| what == EventKind::Arrived(message))
            }
            _ => false,
        });
        let words = ["twice", "three", "four", "five", "six", "seven", "eight", "nine", "ten"];
        let count = found[1].trim_end_matches(" times");
        let count =
            words.iter().position(|word| *word == count).map_or_else(|| count.parse().unwrap(), |index| index + 2);
        assert_eq!(arrivals.count(), count, "{sentence}");
    }
}

/// A repeat by one agent that forgot the first request in a crash must be blamed on that crash.
fn assert_crash_is_named(app: &App) {
    let trace = app.trace();
    let [first, second] = trace.ledger() else { return };
    let requests: Vec<_> =
        trace.messages().filter(|message| matches!(message.payload, Payload::Request { .. })).collect();
    let ([one, other], true) = (&requests[..], first.agent == second.agent && second.nth == 2) else { return };
    let between = trace.during(one.sent_at, other.sent_at).iter().filter(|event| event.agent == first.agent);
    let mut between = between
        .skip_while(|event| event.what != EventKind::Sent(**one))
        .take_while(|event| event.what != EventKind::Sent(**other));
    if between.any(|event| matches!(event.what, EventKind::HarnessResumed { progress_kept: false, .. }))
        && matches!(other.payload, Payload::Request { copy_of: None, .. })
    {
        assert!(caption_text(app).1.contains("crashed"), "{}", caption_text(app).1);
    }
}

proptest! {
    #![proptest_config(times_or(1_000, 50))]

    #[test]
    fn the_causes_are_few_in_order_and_true(scenario in sensible().boxed()) {
        let mut app = at_end(&scenario);
        let trace = app.trace();
        let why = Why::new(trace, trace.end());
        let closing = without_last_effect(trace, &caption_text(&app).1);
        prop_assert!(why.links.len() <= 4 && why.links.is_sorted_by_key(|link| link.at), "{:#?}", why.links);
        for sentence in why.links.iter().map(|link| &*link.sentence).chain(closing.split_inclusive(". ").flat_map(|sentence| sentence.split("; also, "))) {
            assert_supported(trace, sentence);
        }
        if trace.ledger().iter().any(|charge| charge.nth > 1) {
            prop_assert!(why.links.len() >= 2, "a duplicate needs a repeat, and a reason why it ran");
            let names_key = ["Without an idempotency key", "had different keys, so"].iter().any(|words| caption_text(&app).1.contains(words));
            prop_assert!(names_key || closing.ends_with(&why.links[why.links.len() - 1].sentence), "{closing}");
        }
        assert_crash_is_named(&app);
        if why.wrong.is_some() {
            press_unchecked(&mut app, "w Enter");
            let fixed = app.trace();
            prop_assert!(fixed.worst().is_honest(), "{:?} after {:?}", fixed.worst(), why.said);
        }
    }
}
