//! Descriptions of presets and settings, narration of rare events, and explanations of charges.

use std::fmt::Write as _;

use retryscope::model::by_name::Preset;
use retryscope::model::{Contract, Fault, Scenario, Strategy, Time};
use retryscope::sim::simulate;
use retryscope::trace::Trace;
use retryscope::trace::story::sentence;
use retryscope_screen::screens::why::state::Why;

/// Defaults to naive retry without a fault.
fn scenario(members: &str) -> Scenario {
    let strategy = if members.contains(r#""strategy""#) { "" } else { r#", "strategy": "naive-retry""# };
    let fault = if members.contains(r#""fault""#) { "" } else { r#", "fault": "none""# };
    let text = format!("{{{members}{strategy}{fault}}}");
    Scenario::from_json(&text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

fn run(members: &str) -> Trace {
    simulate(&scenario(members)).expect("below the cap")
}

/// Each row has scenario fields and a phrase that must appear or, with a leading `!`, must not.
fn each(rows: &[(&str, &str)], say: impl Fn(&str) -> String) {
    let mut wrong = String::new();
    for (members, expected) in rows {
        let said = say(members);
        let holds = match expected.strip_prefix('!') {
            Some(unsaid) => !said.contains(unsaid),
            None => said.contains(expected),
        };
        if !holds {
            writeln!(wrong, "{members}\n  should say {expected}\n  says {said}").unwrap();
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}

#[test]
fn presets_are_described() {
    let mut said = String::new();
    for Strategy { name, .. } in Strategy::plain_presets() {
        writeln!(said, "{name}: {}", Strategy::preset(name).unwrap().describe()).unwrap();
    }
    for fault in Fault::all() {
        writeln!(said, "{}: {}", fault.name, fault.plan.describe()).unwrap();
    }
    for contract in Contract::all() {
        let source = contract.source.as_ref().map_or("no source", |source| &*source.address);
        let by_key = if contract.reads.by_key { "; a charge is found by its key" } else { "" };
        writeln!(said, "{}: {}{by_key} ({source})", contract.name, contract.describe()).unwrap();
    }
    insta::assert_snapshot!(said);
}

#[test]
fn settings_are_described() {
    let contract = |members: &str| scenario(&format!(r#""contract": {{{members}}}"#)).contract;
    let contracts = [
        ("", "no key, or a new one, is a new charge"),
        ("", "!takes"),
        (r#""keys": "required""#, "a request without a key is refused"),
        (r#""processing": "10s""#, "a charge takes 10 s"),
        (r#""processing": "10s""#, "a retry of a request in progress gets a conflict"),
        (r#""recorded": "before""#, "!success"),
        (r#""recorded": "before", "unfinished": "success""#, "success even without"),
    ];
    each(&contracts, |members| contract(members).describe());
    let in_short = [
        ("", "!takes"),
        (r#""processing": "10s""#, "a charge takes 10 s"),
        (r#""recorded": "before""#, "the key is recorded before the charge."),
        (r#""recorded": "before", "unfinished": "success""#, "counts as a success even without it"),
    ];
    each(&in_short, |members| contract(members).brief());

    let faults = [
        (r#"{"call": 1}"#, "call 1: nothing goes wrong"),
        (r#"{"call": 2, "request": "lose"}"#, "call 2: the request is lost"),
        (r#"{"lookup": 2, "request": "lose"}"#, "lookup 2: the lookup is lost"),
        (r#"{"lookup": 1, "service": "error"}"#, "lookup 1: the read fails"),
        (r#"{"lookup": 1, "service": {"lag": "2m"}}"#, "lookup 1: the read is 2 min behind"),
        (r#"{"down": {"from": "1m", "until": "3m"}}"#, "the service is down from 60 s to 3 min and returns 503"),
        (r#"{"down": {"from": "1m", "until": "3m", "sees": "nothing"}}"#, "and does not respond"),
    ];
    each(&faults, |entry| scenario(&format!(r#""fault": [{entry}]"#)).fault.plan.describe());

    let strategies = [
        ("", "!no sooner"),
        (r#""maxAttempts": 1"#, "!Backoff"),
        (r#""maxAttempts": 1, "verify": "look-alike""#, "Backoff before verifying: 1 s."),
        (r#""verifyAfter": "5m""#, "It verifies no sooner than 5 min after an attempt starts."),
        (r#""backoff": {"first": "1s", "factor": 2}"#, "Backoff between attempts: 1 s, then ×2."),
        (
            r#""backoff": {"first": "1s", "factor": 2, "cap": "1m"}"#,
            "Backoff between attempts: 1 s, then ×2 up to 60 s.",
        ),
        (r#""transport": {"retries": 2, "timeout": "5s", "backoff": "1s", "repeatsKey": true}"#, "!only retries"),
        (
            r#""transport": {"retries": 2, "timeout": "5s", "backoff": "1s", "repeatsKey": true, "retryOn": ["reset"]}"#,
            "It only retries on: reset.",
        ),
        (
            r#""drift": {"fromAttempt": 2, "args": {"amountCents": 5000}, "keyFollows": false}"#,
            "The arguments change from attempt 2 on; the key stays the same.",
        ),
        (
            r#""crash": {"at": "1s", "resumeAfter": "9s", "key": "lost", "progress": "kept"}"#,
            "The agent crashes 1 s into the run and resumes 9 s later with its progress kept.",
        ),
    ];
    each(&strategies, |members| {
        let comma = if members.is_empty() { "" } else { ", " };
        scenario(&format!(r#""strategy": {{"key": "none"{comma}{members}}}"#)).strategy.describe()
    });

    let expected =
        scenario(r#""expect": {"outcome": "quiet-duplicate", "charges": 2, "tasks": {"task-42": 2}}"#).expect;
    assert_eq!(expected.unwrap().describe(), "quiet duplicate, charges: 2, charges of task-42: 2");
}

#[test]
fn risky_settings_are_warned_about() {
    const SAME: &str = r#""ledger": [{"customer": "acme", "amountCents": 4900}]"#;
    const OTHER: &str = r#""ledger": [{"customer": "acme", "amountCents": 4901}]"#;
    let contract = |key: &str, members: &str| {
        format!(r#""strategy": {{"key": "{key}", "verify": "none"}}, "contract": {{{members}}}"#)
    };
    let verifies = |how: &str, members: &str| {
        format!(r#""strategy": {{"key": "per-intent", "verify": "{how}"}}, "contract": {{{members}}}"#)
    };
    each(
        &[
            (
                &contract("per-intent", r#""keys": "ignored""#),
                "The strategy sends an idempotency key, but the service ignores it.",
            ),
            (&contract("none", r#""keys": "ignored""#), "!."),
            (
                &contract("per-intent", r#""keys": "refused""#),
                "The service refuses every request that has an idempotency key.",
            ),
            (&contract("none", r#""keys": "refused""#), "!."),
            (
                &contract("none", r#""keys": "required""#),
                "The service refuses every request without an idempotency key.",
            ),
            (&contract("per-intent", r#""keys": "required""#), "!."),
            (&verifies("look-alike", r#""reads": {"path": "none"}"#), "but the service has no lookup."),
            (
                &verifies("look-alike", r#""reads": {"path": "fails"}"#),
                "The strategy verifies, but every lookup fails.",
            ),
            (&verifies("none", r#""reads": {"path": "fails"}"#), "!."),
            (&verifies("by-key", r#""reads": {"byKey": false}"#), "finding a charge by its key: each lookup fails."),
            (&verifies("by-key", r#""reads": {"byKey": true}"#), "!."),
            (&verifies("look-alike", SAME), "looks like this task's, so verification mistakes it for the agent's own."),
            (&verifies("look-alike", OTHER), "!."),
            (&verifies("look-alike-since", SAME), "!."),
            // The existing charge does not match the second agent's task.
            (
                &format!(
                    r#""strategy": "naive-retry", "contract": {{{SAME}}}, "others": [{{"strategy": "verify-then-retry",
                        "task": {{"id": "b", "tool": "t", "args": {{"customer": "bo", "amountCents": 1}}}}}}]"#
                ),
                "!.",
            ),
            (r#""strategy": {"key": "none", "onTimeout": "completed"}"#, "a timeout does not prove success."),
            (
                r#""strategy": {"key": "none", "maxAttempts": 1,
                    "drift": {"fromAttempt": 2, "args": {"amountCents": 5000}, "keyFollows": false}}"#,
                "The arguments change on a later attempt, but only one attempt is allowed.",
            ),
            (r#""strategy": {"key": "none", "maxAttempts": 1}"#, "!."),
            // A warning names its agents, unless it applies to all of them.
            (
                r#""contract": {"keys": "required"}, "strategy": "naive-retry", "others": [{"strategy": "guard"}, {}]"#,
                "[agents 1, 3] The service refuses every request without an idempotency key.",
            ),
            (r#""contract": {"keys": "required"}, "strategy": "naive-retry", "others": [{}]"#, "!["),
            (
                r#""strategy": "naive-retry", "others": [{"strategy": {"name": "guard", "key": "none"}}]"#,
                "[agent 2] The strategy is called guard, but differs from the preset of that name.",
            ),
        ],
        |members| scenario(members).warnings().join("\n"),
    );
}

#[test]
fn rare_events_are_narrated() {
    const SLOW: &str = r#""strategy": {"key": "per-intent"}, "contract": {"processing": "1m", "lock": "10s"}"#;
    const CRASH: &str = r#""strategy": {"key": "per-intent"}, "fault": [{"call": 1, "service": "crash"}]"#;
    let crash = |contract: &str| format!(r#"{CRASH}, "contract": {{"recorded": "before", {contract}}}"#);
    let resumes = |key: &str, kept: &str| {
        let crash = format!(r#"{{"at": "1s", "resumeAfter": "1s", "key": "{kept}", "progress": "{kept}"}}"#);
        format!(r#""strategy": {{"key": "{key}", "crash": {crash}}}"#)
    };
    let late_read = |lag: &str| {
        format!(r#""strategy": "verify-then-retry", "fault": "lost-ack", "contract": {{"reads": {{"lag": "{lag}"}}}}"#)
    };
    each(
        &[
            // The request arrives at 2 s and takes a minute.
            (SLOW, "will finish at 01:02. The lock on its key expires at 00:12."),
            (&SLOW.replace("10s", "1m"), "!The lock on"),
            (&SLOW.replace("per-intent", "none"), "!The lock on"),
            (
                &crash(r#""lock": "1m""#),
                "The idempotency key is recorded, but the charge is not made. The key stays locked until 01:02.",
            ),
            (&crash(r#""lock": "1m", "processing": "5s""#), "The key stays locked until 01:02."),
            (&crash(r#""lock": "1m", "unfinished": "success""#), "!The key stays locked"),
            (&crash(r#""lock": "5s", "processing": "5s""#), "!The key stays locked"),
            (&crash(r#""unfinished": "success""#), "returns success, though no charge was made."),
            (&crash(r#""unfinished": "success""#), "succeeded, but no charge is named."),
            (&resumes("per-run", "kept"), "it still has its idempotency key and remembers its earlier attempts."),
            (&resumes("per-run", "lost"), "it has lost its idempotency key and starts over."),
            (&resumes("per-intent", "lost"), "it derives the same idempotency key and starts over."),
            (&resumes("after-first", "lost"), "The agent resumes: it starts over."),
            (&resumes("none", "kept"), "!backs off"),
            // The attempt ends before the resend is due.
            (
                r#""strategy": {"key": "none", "timeout": "5s",
                    "transport": {"retries": 1, "timeout": "4s", "backoff": "3s", "repeatsKey": true}}, "fault": "late-commit""#,
                "schedules a resend of request 1 for 00:07",
            ),
            // The lookup runs, but its result is reset.
            (
                r#""strategy": "verify-then-retry", "fault": [{"call": 1, "response": "lose"}, {"lookup": 1, "response": "reset"}]"#,
                "Lookup 1 fails with an error.\nThe agent learns that the lookup failed.",
            ),
            (
                r#""contract": {"processing": "40s"}, "fault": [{"call": 1, "response": "reset"}]"#,
                "Connection error 1 arrives, but the agent is no longer waiting for it.",
            ),
            // The lookup reads at 33 s.
            (&late_read("33s"), "as it was 33 s earlier (at 00:00) and finds no charge for acme and $49.00."),
            (&late_read("34s"), "as it was 34 s earlier and finds no charge for acme and $49.00."),
            // The second agent reads the ledger as of 17 s, which has a charge from before it started.
            (
                r#""strategy": {"key": "none", "verify": "look-alike-since", "timeout": "5s", "maxAttempts": 2},
                    "contract": {"reads": {"lag": "1s"}}, "fault": [{"call": 2, "request": "lose"}],
                    "others": [{"startsAt": "10s"}]"#,
                "(at 00:17) and finds no matching charge. ch_1 from 00:02 does not match",
            ),
            (
                r#""contract": {"ledger": [{"customer": "bo", "amountCents": 100}]}"#,
                "ch_1 is already in the ledger at the start: bo, $1.00.",
            ),
            (
                r#""fault": "lost-ack", "strategy": {"key": "none",
                    "drift": {"fromAttempt": 2, "args": {"amountCents": 5000}, "keyFollows": false}}"#,
                "The service charges acme $50.00 for request 2: ch_2. This is charge number 2.",
            ),
            (r#""others": [{"startsAt": "1m"}]"#, "[agent 2] Attempt 1 starts"),
            (r#""fault": "lost-ack""#, "ch_2. This is charge number 2."),
            (
                r#""fault": "lost-ack", "others": [{"startsAt": "2m", "task": {"id": "b", "tool": "t", "args": {}}}]"#,
                "ch_2. This is charge number 2 for task-42.",
            ),
            ("\"horizon\": \"1h\"", "!agent 1"),
            (r#""fault": "late-commit""#, "The agent sends request 1, which will take 90 s to arrive."),
            (
                r#""fault": [{"call": 1, "response": {"delay": "40s"}}]"#,
                "The service sends response 1, which will take 40 s to arrive.",
            ),
            (
                r#""fault": "lost-ack", "strategy": {"key": "none", "backoff": "0s"}"#,
                "The agent continues without a backoff.\nAttempt 2 starts",
            ),
        ],
        |members| {
            let trace = run(members);
            trace.events().iter().map(|event| sentence(&trace, event)).collect::<Vec<_>>().join("\n")
        },
    );
}

fn causes_at(trace: &Trace, at: Time) -> String {
    Why::new(trace, at).links.into_iter().map(|link| link.sentence).collect::<Vec<_>>().join("\n")
}

fn causes_of_last_charge(members: &str) -> String {
    let trace = run(members);
    causes_at(&trace, trace.end())
}

#[test]
fn explanations_do_not_reveal_the_future() {
    let trace = run(r#""strategy": "verify-then-retry", "fault": "late-commit""#);

    let early = causes_at(&trace, Time::from_ms(37_000));

    assert!(causes_at(&trace, trace.end()).contains("spot the repeat"));
    assert!(!early.contains("spot the repeat") && !early.contains("90 s"), "{early}");
}

#[test]
fn the_last_charge_is_explained() {
    const LOST: &str = r#"{"call": 1, "response": "lose"}"#;
    const SLOW: &str = r#""strategy": "verify-then-retry", "contract": {"processing": "45s"}"#;
    let forgets = |at: &str| {
        let crash = format!(r#"{{"at": "{at}", "resumeAfter": "30s", "key": "lost", "progress": "lost"}}"#);
        format!(r#""strategy": {{"key": "none", "maxAttempts": 1, "crash": {crash}}}, "fault": [{LOST}]"#)
    };
    let keyed = |contract: &str, fault: &str| {
        format!(r#""strategy": {{"key": "per-intent"}}, "contract": {{{contract}}}, "fault": {fault}"#)
    };
    let verifies =
        |fault: &str| format!(r#""strategy": {{"key": "none", "verify": "look-alike"}}, "fault": [{fault}]"#);
    each(
        &[
            (r#""fault": [{"call": 1, "request": "lose"}]"#, "Request 1 was lost"),
            (&keyed(r#""retention": "10s""#, r#""lost-ack""#), "The idempotency key had expired after 10 s"),
            (
                &keyed(r#""retention": "1h", "processing": "1m", "inProgress": "both-run""#, r#""none""#),
                "The service checked the key before the other request had finished",
            ),
            (
                &keyed(r#""recorded": "after""#, r#"[{"call": 1, "service": "crash"}]"#),
                "The service had crashed before it recorded the key",
            ),
            // The earlier charge with this key is another agent's, and a keyless charge follows it.
            (
                r#""strategy": {"key": "per-intent", "maxAttempts": 1}, "fault": [{"call": 1, "request": {"delay": "40s"}}],
                   "contract": {"retention": "30s"}, "others": [{}, {"startsAt": "1s", "strategy": "naive-retry"}]"#,
                "The idempotency key had expired after 30 s",
            ),
            (
                &verifies(&format!(r#"{LOST}, {{"lookup": 1, "service": "error"}}"#)),
                "The lookup failed, so the agent retried.",
            ),
            // Processing outlasts the timeout, so the lookup runs before the commit.
            (SLOW, "The service was still working on request 1 after 30 s"),
            (SLOW, "The lookup ran before request 1 had finished"),
            // The SDK's timeout is shorter than a round trip.
            (
                r#""strategy": {"key": "none", "timeout": "7s", "maxAttempts": 2,
                    "transport": {"retries": 3, "timeout": "3s", "backoff": "500ms", "repeatsKey": true}}, "fault": "none""#,
                "Response 2 was still in flight after 3 s, so the SDK timed out.",
            ),
            // A fault after the timeout is not a cause.
            (
                r#""strategy": {"key": "none", "timeout": "9s", "maxAttempts": 2}, "contract": {"processing": "15s"},
                   "fault": [{"call": 1, "service": "crash"}]"#,
                "!crashed",
            ),
            // The transport resends after a lost response.
            (r#""strategy": "sdk-retries", "fault": "lost-ack""#, "Response 1 was lost, so the SDK timed out."),
            (r#""fault": [{"call": 1, "request": "reset"}]"#, "The connection for request 1 was reset."),
            // The charge comes from a copy of the original, not from the resend.
            (
                r#""strategy": "sdk-retries", "fault": [{"call": 1, "request": {"copies": 2, "apart": "40s"}, "response": "lose"}]"#,
                "!The SDK",
            ),
            // The crash causes the retry, not the policy.
            (&forgets("40s"), "The agent crashed and forgot request 1, so it started over."),
            (&forgets("40s"), "!timed out"),
            (&forgets("5s"), "The agent crashed and forgot request 1"),
            (
                r#""strategy": {"key": "none", "crash": {"at": "5s", "resumeAfter": "1s", "key": "kept", "progress": "kept"}},
                   "fault": [{"call": 1, "request": {"delay": "40s"}}]"#,
                "The agent crashed while it waited for a response.",
            ),
            (
                &verifies(&format!(r#"{LOST}, {{"lookup": 1, "request": "lose"}}"#)),
                "The lookup timed out, so the agent retried.",
            ),
            (
                r#""strategy": {"key": "none", "maxAttempts": 4}, "fault": [{"call": 1, "response": "lose"},
                    {"call": 2, "response": "lose"}, {"call": 3, "response": "lose"}]"#,
                "Response 3 was lost",
            ),
            (
                r#""strategy": {"key": "none"}, "fault": [{"down": {"from": "1s", "until": "9s", "sees": "nothing"}}]"#,
                "The service was down when request 1 arrived",
            ),
            (r#""fault": "late-commit""#, "Request 1 took 90 s to arrive"),
            // The request arrives exactly at the timeout. Messages precede timers.
            (r#""fault": [{"call": 1, "request": {"delay": "30s"}}]"#, "Response 1 was still in flight after 30 s"),
            (
                r#""strategy": {"key": "none", "maxAttempts": 1}, "fault": [{"call": 1, "request": {"delay": "30s"}}]"#,
                "!to arrive",
            ),
            // The request arrives exactly at the retry.
            (
                r#""strategy": {"key": "none", "maxAttempts": 2},
                   "fault": [{"call": 1, "request": {"delay": "31s"}}, {"call": 2, "request": "lose"}]"#,
                "Request 1 took 31 s to arrive",
            ),
            // The only request in flight is another agent's.
            (
                &format!(
                    r#"{}, "others": [{{"strategy": "naive-retry", "task": {{"id": "b", "tool": "t", "args": {{}}}}}}]"#,
                    verifies(r#"{"call": 1, "request": "lose"}, {"call": 2, "request": {"delay": "36s"}}"#),
                ),
                "Request 1 of b took 36 s to arrive",
            ),
        ],
        causes_of_last_charge,
    );
}

#[test]
fn only_a_key_that_was_recorded_can_expire() {
    let under = |fault: &str| {
        let contract = r#"{"recorded": "after", "retention": "10s"}"#;
        format!(r#""strategy": {{"key": "per-intent"}}, "contract": {contract}, "fault": "{fault}""#)
    };
    each(
        &[
            (&under("service-crash"), "The service had crashed before it recorded the key"),
            (&under("lost-ack"), "The idempotency key had expired after 10 s"),
        ],
        causes_of_last_charge,
    );
}

#[test]
fn the_last_cause_says_why_the_service_missed_the_repeat() {
    let keyed = |key: &str, retention: &str| {
        let contract = format!(r#""contract": {{"retention": "{retention}"}}"#);
        format!(r#""fault": "lost-ack", "strategy": {{"key": "{key}"}}, {contract}"#)
    };
    each(
        &[
            (&keyed("none", "1h"), "Without a key, the service could not spot the repeat."),
            (&keyed("per-attempt", "1h"), "The retry had a new key, so the service could not spot the repeat."),
            (&keyed("per-intent", "10s"), "The idempotency key had expired after 10 s."),
            (&keyed("per-intent", "1h"), "!repeat"),
            (
                r#""fault": "lost-ack", "strategy": {"key": "per-attempt"}, "contract": {"keys": "ignored"}"#,
                "this service would not have honoured one",
            ),
            // Two tasks with one charge each.
            (r#""others": [{"startsAt": "1m", "task": {"id": "b", "tool": "t", "args": {}}}]"#, "!repeat"),
        ],
        causes_of_last_charge,
    );
}

#[test]
fn messages_are_labelled_by_attempt() {
    let labels = |fields: &str| {
        let trace = run(fields);
        trace.messages().map(|message| trace.message_label(message.id)).collect::<Vec<_>>().join("; ")
    };
    assert_eq!(
        labels(r#""strategy": "verify-then-retry", "fault": "late-commit""#),
        "request 1; lookup 1; lookup result 1; request 2; response 2; response 1"
    );
    assert_eq!(
        labels(r#""fault": [{"call": 1, "request": {"copies": 3, "apart": "1s"}}]"#),
        "request 1; request 1 (copy); request 1 (copy 2); response 1; response 1 (copy); response 1 (copy 2)"
    );
    assert_eq!(
        labels(
            r#""strategy": "sdk-retries", "fault": [{"call": 1, "request": "reset"}, {"call": 2, "request": "lose"}]"#
        ),
        "request 1; connection error 1; request 1 (resend); request 1 (resend 2); response 1 (resend 2)"
    );
    assert_eq!(labels(r#""others": [{}]"#), "request 1; request 1; response 1; response 1");
}

#[test]
fn a_lookup_is_not_said_to_miss_the_earlier_charge_of_another_customer() {
    let trace = run(r#""strategy": "verify-then-retry", "fault": "lost-request",
        "contract": {"ledger": [{"customer": "initech", "amountCents": 100}]}"#);
    let mut sentences = trace.events().iter().map(|event| sentence(&trace, event));
    let lookup = sentences.find(|text| text.starts_with("The lookup reads"));
    assert_eq!(lookup.as_deref(), Some("The lookup reads the ledger and finds no charge for acme and $49.00."));
}
