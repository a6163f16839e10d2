//! The causes and the closing sentences, with the trace as the oracle.

use std::fmt::Write as _;

use insta::assert_snapshot;
use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::strategy::Strategy as _;
use regex_lite::Regex;
use retryscope::model::fault::{MessageDelivery, RequestDelivery, ServiceOutcome};
use retryscope::model::spec::RunSpec;
use retryscope::model::{Fault, Scenario, Strategy, gallery};
use retryscope::search::assumption::{self, AssumptionKind};
use retryscope::trace::{EventKind, Message, Payload, Refusal, Response, Trace};
use retryscope_screen::app::App;
use retryscope_screen::screens::why::state::Why;

use super::generated::{finished_run, wrong_runs};
use crate::support::effort;
use crate::support::generators::{sensible, times_or};
use crate::tui::paint::{at_end, press_unchecked};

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
        writeln!(text, "{name}\n  {}", app.caption_text().1).unwrap();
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
        assert!(app.caption_text().1.starts_with(&format!("The network delivered request 1 {times}.")));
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
        assert!(app.caption_text().1.starts_with(closing), "{}", app.caption_text().1);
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

#[test]
fn the_charge_of_a_second_operation_is_not_denied() {
    let run = run_of(r#"{"strategy": "pinned-key", "fault": "lost-ack", "whatIf": ["second-operation"]}"#);

    let causes = causes(&run).join(" ");

    assert!(causes.contains("The service recognised the key, so there is no duplicate."), "{causes}");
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
            EventKind::DroppedInOutage { message } => {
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
        assert!(app.caption_text().1.contains("crashed"), "{}", app.caption_text().1);
    }
}

proptest! {
    #![proptest_config(times_or(1_000, 50))]

    #[test]
    fn the_causes_are_few_in_order_and_true(scenario in sensible().boxed()) {
        let mut app = at_end(&scenario);
        let trace = app.trace();
        let why = Why::new(trace, trace.end());
        let closing = without_last_effect(trace, &app.caption_text().1);
        prop_assert!(why.links.len() <= 4 && why.links.is_sorted_by_key(|link| link.at), "{:#?}", why.links);
        for sentence in why.links.iter().map(|link| &*link.sentence).chain(closing.split_inclusive(". ").flat_map(|sentence| sentence.split("; also, "))) {
            assert_supported(trace, sentence);
        }
        if trace.ledger().iter().any(|charge| charge.nth > 1) {
            prop_assert!(why.links.len() >= 2, "a duplicate needs a repeat, and a reason why it ran");
            let names_key = ["Without an idempotency key", "had different keys, so"].iter().any(|words| app.caption_text().1.contains(words));
            prop_assert!(names_key || closing.ends_with(&why.links[why.links.len() - 1].sentence), "{closing}");
        }
        assert_crash_is_named(&app);
        if why.wrong.is_some() {
            press_unchecked(&mut app, "w Enter");
            let fixed = app.trace();
            prop_assert!(fixed.worst().is_honest(), "{:?} after {:?}", fixed.worst(), why.fix_text);
        }
    }
}

#[test]
fn a_fault_before_a_repeated_turn_is_a_cause_only_if_the_duplicate_needs_it() {
    for (strategy, what_if, is_cause) in [
        (r#""verify-then-retry""#, r#"["turn-repeats"]"#, false),
        (r#"{"key": "per-run"}"#, r#"["turn-repeats"]"#, false),
        // With its response, the record would have answered the repeated turn.
        (r#"{"key": "pinned", "maxAttempts": 1}"#, r#"["turn-repeats", "key-expires"]"#, true),
    ] {
        let run = run_of(&format!(r#"{{"strategy": {strategy}, "fault": "lost-ack", "whatIf": {what_if}}}"#));

        let causes = causes(&run).join(" ");
        let caption = finished_run(run.spec()).caption_text().1;

        assert_eq!(causes.contains("Response 1 was lost"), is_cause, "{causes}");
        assert!(!causes.contains("retried") && !caption.contains("retried"), "{causes}\n{caption}");
    }
}

#[test]
fn a_retry_that_was_replayed_is_skipped_for_the_one_that_charged() {
    let run = run_of(
        r#"{"strategy": {"key": "per-intent"}, "contract": {"retention": "40s"},
            "fault": [{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}]}"#,
    );

    let causes = causes(&run);

    assert_eq!(
        causes[..2],
        ["Response 1 was lost, so the agent timed out.", "Response 2 was lost, so the agent retried."]
    );
}

/// The request that the agent sent, for a delivery that may be a copy.
fn as_sent<'a>(run: &'a Trace, delivery: &'a Message) -> &'a Message {
    match delivery.payload {
        Payload::Request { copy_of: Some(original), .. } => run.message(original),
        _ => delivery,
    }
}

fn sent_requests(run: &Trace) -> impl Iterator<Item = &Message> {
    run.messages().filter(|message| matches!(message.payload, Payload::Request { copy_of: None, .. }))
}

fn duplicate_count(run: &Trace) -> usize {
    run.ledger().iter().filter(|charge| charge.nth > 1).count()
}

/// Whether the run has fewer duplicates once one part of a request's fault is removed.
fn fault_adds_duplicate(run: &Trace, request: &Message) -> bool {
    let Payload::Request { call, .. } = request.payload else { panic!("not a request") };
    (0..4).any(|part| {
        let changed = run.spec().with_circumstances_inlined().edited(|scenario| {
            let plan = &mut scenario.fault.plan;
            match (part, plan.calls.iter_mut().find(|fault| fault.call.get() == call)) {
                (0, Some(fault)) => fault.request = RequestDelivery::default(),
                (1, Some(fault)) => fault.service = ServiceOutcome::default(),
                (2, Some(fault)) => fault.response = MessageDelivery::default(),
                _ => plan.outages.clear(),
            }
        });
        duplicate_count(&changed.simulate().unwrap()) < duplicate_count(run)
    })
}

fn was_recognised(run: &Trace, request: &Message) -> bool {
    let has_effect = run
        .ledger()
        .iter()
        .filter_map(|charge| charge.request)
        .any(|id| as_sent(run, run.message(id)).id == request.id);
    !has_effect
        && run.events().iter().any(|event| match event.what {
            EventKind::Replayed { request: id, .. }
            | EventKind::Refused { request: id, refusal: Refusal::InProgress | Refusal::AlreadyUsed, .. } => {
                id == request.id
            }
            _ => false,
        })
}

#[test]
fn every_duplicate_has_only_causes_that_led_to_it() {
    let obstacle =
        Regex::new(r"(?i)(request|response) (\d+)( was lost| took | was reset| but returned| arrived\.)").unwrap();
    let mut faults_before_fresh_start = 0;
    let runs = wrong_runs().filter(|run| duplicate_count(run) > 0 && run.agents().len() == 1);
    for run in runs.take(effort::either(1_500, 40)) {
        let why = Why::new(&run, run.end());
        let context = format!("{:#?}\n{}", why.links, serde_json::json!(run.spec()));
        let requests: Vec<&Message> = sent_requests(&run).collect();
        let effects = run.ledger().iter().filter_map(|charge| charge.request);
        let last_with_effect =
            effects.map(|id| as_sent(&run, run.message(id))).max_by_key(|request| request.id).unwrap();
        // A restart or a repeated turn starts the agent again, whatever became of its earlier requests.
        let fresh_starts = run.events().iter().filter(|event| {
            matches!(event.what, EventKind::HarnessResumed { progress_kept: false, .. })
                && event.at <= last_with_effect.sent_at
        });
        let fresh_start = fresh_starts.map(|event| event.at).max().filter(|_| duplicate_count(&run) == 1);

        assert!(why.links.len() >= 2, "{context}");
        for link in &why.links {
            if let Some(found) = obstacle.captures(&link.sentence).filter(|_| !link.sentence.contains("looked before"))
            {
                let label = format!("request {}", &found[2]);
                let Some(request) = requests.iter().find(|request| run.message_label(request.id) == label) else {
                    continue;
                };
                let is_on_the_way =
                    request.id < last_with_effect.id && fresh_start.is_none_or(|at| request.sent_at >= at);
                assert!(is_on_the_way || fault_adds_duplicate(&run, request), "{context}");
                faults_before_fresh_start += usize::from(!is_on_the_way);
            }
            if link.sentence.ends_with("retried.")
                || link.sentence.contains("sent the request again")
                || link.sentence.ends_with("and resent.")
            {
                let retry = requests.iter().find(|request| request.sent_at >= link.at).expect(&context);
                assert!(!was_recognised(&run, retry), "{context}");
            }
        }
    }
    assert!(faults_before_fresh_start > 0 || !effort::is_thorough(), "no run needs its fault before a restart");
}

#[test]
fn a_witness_that_blames_a_retry_has_two_requests_that_took_effect() {
    let mut checked = 0;
    for run in wrong_runs().take(effort::count(400)) {
        let assumptions = assumption::of(run.spec());
        let blames_retry = assumptions.iter().filter(|assumption| assumption.kind == AssumptionKind::NoHiddenEffect);
        for witness in blames_retry.filter_map(assumption::Assumption::breaking_run) {
            let trace = witness.simulate().unwrap();

            let effects = trace.ledger().iter().filter_map(|charge| charge.request);
            let requests: BTreeSet<_> = effects.map(|id| as_sent(&trace, trace.message(id)).id).collect();

            assert!(requests.len() >= 2, "{}", serde_json::json!(witness));
            checked += 1;
        }
    }
    assert!(checked > 0);
}
