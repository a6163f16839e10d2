//! Tests each duration at the value where the result changes, and one millisecond either side.
//!
//! Expected values are derived from the rules, not copied from a run: messages precede timers, ties go in scheduling
//! order, and entries expire exactly at their limit. Defaults: 2 s latency, 30 s timeout, 1 s backoff, three attempts.

use retryscope::model::Scenario;
use retryscope::sim::alternatives::alternatives;
use retryscope::sim::simulate;
use retryscope::trace::{EventKind, Message, Payload};

/// The number of charges, and the status and time of the first agent's last report.
fn result_of(scenario: &str) -> String {
    let scenario = Scenario::from_json(scenario).unwrap_or_else(|error| panic!("{error}\n{scenario}"));
    let trace = simulate(&scenario).expect("below the cap");
    let reports = trace.events().iter().rev().filter(|event| event.agent.index() == 0);
    let mut reports = reports.filter_map(|event| match event.what {
        EventKind::Reported(report) => Some(format!("{report} at {}", event.at.as_ms())),
        _ => None,
    });
    format!("{} charged, {}", trace.ledger().len(), reports.next().unwrap_or_default())
}

/// A description, scenario fields with the placeholder `T`, the boundary value, and the results below, at and above it.
type Row = (&'static str, &'static str, u64, [&'static str; 3]);

const ROWS: [Row; 30] = [
    (
        "strategy.timeout: the response arrives at 4 s",
        r#""strategy": {"key": "none", "timeout": "Tms"}, "fault": "none""#,
        4_000,
        ["3 charged, failed at 13997", "1 charged, completed at 4000", "1 charged, completed at 4000"],
    ),
    (
        "strategy.backoff: a lookup meets a request that takes 90 s",
        r#""strategy": {"key": "none", "verify": "look-alike", "backoff": "Tms"}, "fault": "late-commit""#,
        58_000,
        ["2 charged, completed at 95999", "1 charged, completed at 92000", "1 charged, completed at 92001"],
    ),
    (
        "strategy.backoff.cap: the third pause would be 4 s",
        r#""strategy": {"key": "none", "maxAttempts": 4, "backoff": {"first": "1s", "factor": 2, "cap": "Tms"}},
           "fault": {"name": "own", "plan": [{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"},
                              {"call": 3, "response": "lose"}, {"call": 4, "response": "lose"}]}"#,
        4_000,
        ["4 charged, failed at 126999", "4 charged, failed at 127000", "4 charged, failed at 127000"],
    ),
    (
        "strategy.maxAttempts: the third is answered",
        r#""strategy": {"key": "none", "maxAttempts": T},
           "fault": {"name": "own", "plan": [{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}]}"#,
        2,
        ["1 charged, failed at 30000", "2 charged, failed at 61000", "3 charged, completed at 66000"],
    ),
    (
        "strategy.verifyAfter: the lookup meets a request that takes 90 s",
        r#""strategy": {"key": "none", "verify": "look-alike", "verifyAfter": "Tms"}, "fault": "late-commit""#,
        88_000,
        ["2 charged, completed at 95999", "1 charged, completed at 92000", "1 charged, completed at 92001"],
    ),
    (
        "strategy.verifyKnowsLag: after the pause it waits out the lag",
        r#""strategy": {"key": "none", "verify": "look-alike", "verifyKnowsLag": true}, "fault": "lost-ack",
           "contract": {"reads": {"lag": "Tms"}}"#,
        31_000,
        ["1 charged, completed at 65999", "1 charged, completed at 66000", "1 charged, completed at 66001"],
    ),
    (
        "strategy.verify look-alike-since: another agent's charge of 2 s",
        r#""strategy": {"key": "none"}, "fault": {"name": "own", "plan": [{"call": 2, "request": "lose"}]},
           "others": [{"startsAt": "Tms", "strategy": {"key": "none", "verify": "look-alike-since"}}]"#,
        2_000,
        ["1 charged, completed at 4000", "1 charged, completed at 4000", "2 charged, completed at 4000"],
    ),
    (
        "strategy.drift.fromAttempt: the client remembers what another agent did, and not what is now asked for",
        r#""strategy": {"key": "none", "memo": "by-arguments",
                         "drift": {"fromAttempt": T, "args": {"amountCents": 1}, "keyFollows": false}},
           "fault": {"name": "own", "plan": [{"call": 1, "response": "reset"}]}, "others": [{}]"#,
        3,
        ["3 charged, completed at 9000", "2 charged, completed at 5000", "2 charged, completed at 5000"],
    ),
    (
        "strategy.transport.timeout: the response arrives at 4 s",
        r#""strategy": {"key": "none", "transport": {"retries": 1, "timeout": "Tms", "backoff": "1s", "repeatsKey": true}},
           "fault": "none""#,
        4_000,
        ["6 charged, failed at 28994", "1 charged, completed at 4000", "1 charged, completed at 4000"],
    ),
    (
        "strategy.transport.backoff: the attempt itself is over at 30 s",
        r#""strategy": {"key": "none", "transport": {"retries": 1, "timeout": "10s", "backoff": "Tms", "repeatsKey": true}},
           "fault": "lost-ack""#,
        20_000,
        ["3 charged, completed at 35000", "2 charged, completed at 35000", "2 charged, completed at 35000"],
    ),
    (
        "strategy.crash.at: the response arrives at 4 s",
        r#""strategy": {"key": "none", "crash": {"at": "Tms", "resumeAfter": "10s", "key": "kept", "progress": "kept"}},
           "fault": "none""#,
        4_000,
        ["2 charged, completed at 17999", "1 charged, completed at 4000", "1 charged, completed at 4000"],
    ),
    (
        "strategy.crash.resumeAfter: the lookup meets a request that takes 90 s",
        r#""strategy": {"key": "none", "verify": "look-alike",
                         "crash": {"at": "1s", "resumeAfter": "Tms", "key": "kept", "progress": "kept"}},
           "fault": "late-commit""#,
        87_000,
        ["2 charged, completed at 95999", "1 charged, completed at 92000", "1 charged, completed at 92001"],
    ),
    (
        "contract.retention: the repeat comes 31 s after the first",
        r#""strategy": {"key": "per-intent"}, "fault": "lost-ack", "contract": {"retention": "Tms"}"#,
        31_000,
        ["2 charged, completed at 35000", "2 charged, completed at 35000", "1 charged, completed at 35000"],
    ),
    (
        "contract.retention: what takes the place of a key without a charge is young; its copy comes 5 s later",
        r#""strategy": {"key": "per-intent"}, "contract": {"recorded": "before", "retention": "Tms"},
           "fault": [{"call": 1, "service": "crash"}, {"call": 2, "request": {"copies": 2, "apart": "5s"}}]"#,
        5_000,
        ["2 charged, completed at 35000", "2 charged, completed at 35000", "1 charged, completed at 35000"],
    ),
    (
        "contract.lock: a crash has left a key without a charge, and the repeat comes 31 s after it",
        r#""strategy": {"key": "per-intent"}, "contract": {"recorded": "before", "lock": "Tms"},
           "fault": [{"call": 1, "service": "crash"}]"#,
        31_000,
        ["1 charged, completed at 35000", "1 charged, completed at 35000", "1 charged, completed at 40000"],
    ),
    (
        "contract.lock: the repeat comes 31 s after the first, which takes a minute",
        r#""strategy": {"key": "per-intent"}, "fault": "none", "contract": {"processing": "1m", "lock": "Tms"}"#,
        31_000,
        ["2 charged, completed at 66000", "2 charged, completed at 66000", "2 charged, failed at 66000"],
    ),
    (
        "contract.lock: a repeat that waits looks again when the first is done, or no longer keeps it out",
        r#""strategy": {"key": "per-intent"}, "fault": "none",
           "contract": {"processing": "1m", "inProgress": "wait", "lock": "Tms"}"#,
        60_000,
        ["2 charged, completed at 66000", "1 charged, completed at 66000", "1 charged, completed at 66000"],
    ),
    (
        "contract.processing: the lookup reads at 33 s",
        r#""strategy": {"key": "none", "verify": "look-alike"}, "fault": "none", "contract": {"processing": "Tms"}"#,
        31_000,
        ["1 charged, completed at 35000", "1 charged, completed at 35000", "2 charged, completed at 70000"],
    ),
    (
        "contract.processing: a copy comes 4 s behind, as the first is done",
        r#""strategy": {"key": "per-intent"}, "contract": {"processing": "Tms"},
           "fault": {"name": "own", "plan": [{"call": 1, "request": {"copies": 2, "apart": "4s"}}]}"#,
        4_000,
        ["1 charged, completed at 7999", "1 charged, completed at 8000", "1 charged, completed at 13000"],
    ),
    (
        "contract.processing: a lookup that left before the work began reads as it is done",
        r#""strategy": {"key": "none", "verify": "look-alike", "maxAttempts": 1, "timeout": "4s", "backoff": "0s"},
           "fault": {"name": "own", "plan": [{"call": 1, "request": {"delay": "5s"}}]}, "contract": {"processing": "Tms"}"#,
        1_000,
        ["1 charged, completed at 8000", "1 charged, completed at 8000", "1 charged, failed at 8000"],
    ),
    (
        "contract.reads.lag: the lookup reads 31 s after the charge",
        r#""strategy": {"key": "none", "verify": "look-alike"}, "fault": "lost-ack", "contract": {"reads": {"lag": "Tms"}}"#,
        31_000,
        ["1 charged, completed at 35000", "1 charged, completed at 35000", "2 charged, completed at 39000"],
    ),
    (
        "network.latency: there and back in the 30 s of an attempt",
        r#""strategy": {"key": "none"}, "fault": "none", "network": {"latency": "Tms"}"#,
        15_000,
        ["1 charged, completed at 29998", "1 charged, completed at 30000", "3 charged, failed at 92000"],
    ),
    (
        "horizon: the late request lands 55 s after the report",
        r#""strategy": {"key": "none"}, "fault": "late-commit", "horizon": "Tms""#,
        55_000,
        ["1 charged, completed at 35000", "2 charged, completed at 35000", "2 charged, completed at 35000"],
    ),
    (
        "fault: a request's delay, and the way back, in the 30 s of an attempt",
        r#""strategy": {"key": "none"}, "fault": {"name": "own", "plan": [{"call": 1, "request": {"delay": "Tms"}}]}"#,
        28_000,
        ["1 charged, completed at 29999", "1 charged, completed at 30000", "2 charged, completed at 35000"],
    ),
    (
        "fault: what a lookup found, in the 30 s that it waits",
        r#""strategy": {"key": "none", "verify": "look-alike"},
           "fault": {"name": "own", "plan": [{"call": 1, "response": "lose"}, {"lookup": 1, "response": {"delay": "Tms"}}]}"#,
        28_000,
        ["1 charged, completed at 60999", "1 charged, completed at 61000", "2 charged, completed at 65000"],
    ),
    (
        "fault: a lookup reads what stood there so long before, 31 s after the charge",
        r#""strategy": {"key": "none", "verify": "look-alike"},
           "fault": {"name": "own", "plan": [{"call": 1, "response": "lose"}, {"lookup": 1, "service": {"lag": "Tms"}}]}"#,
        31_000,
        ["1 charged, completed at 35000", "1 charged, completed at 35000", "2 charged, completed at 39000"],
    ),
    (
        "fault: a lease ends 2 s after the request came, when its answer is back",
        r#""strategy": {"key": "none"}, "fault": {"name": "own", "plan": [{"call": 1, "request": {"lease": "Tms", "deliveries": 2}}]}"#,
        2_000,
        ["2 charged, completed at 4000", "1 charged, completed at 4000", "1 charged, completed at 4000"],
    ),
    (
        "fault: a rate limit asks in whole seconds",
        r#""strategy": {"key": "none"},
           "fault": {"name": "own", "plan": [{"call": 1, "service": {"rate-limited": {"retryAfter": "Tms"}}}]}"#,
        20_000,
        ["1 charged, completed at 28000", "1 charged, completed at 28000", "1 charged, completed at 29000"],
    ),
    (
        "fault: an outage begins as the first request comes",
        r#""strategy": {"key": "none"}, "fault": {"name": "own", "plan": [{"down": {"from": "Tms", "until": "1m"}}]}"#,
        2_000,
        ["0 charged, failed at 14000", "0 charged, failed at 14000", "1 charged, completed at 4000"],
    ),
    (
        "fault: an outage ends as the first request comes",
        r#""strategy": {"key": "none"}, "fault": {"name": "own", "plan": [{"down": {"from": "0s", "until": "Tms"}}]}"#,
        2_000,
        ["1 charged, completed at 4000", "1 charged, completed at 4000", "1 charged, completed at 9000"],
    ),
];

#[test]
fn results_change_exactly_at_each_boundary() {
    let mut wrong = Vec::new();
    for (field, members, at, expected) in ROWS {
        let with = |value: u64| {
            format!("{{{}}}", members.replace("Tms", &format!("{value}ms")).replace('T', &value.to_string()))
        };
        let found = [at - 1, at, at + 1].map(|value| result_of(&with(value)));
        if found != expected {
            wrong.push(format!("{field}\n  found   {found:?}\n  allowed {expected:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn an_orphaned_key_is_only_replaced_by_a_request_with_that_key() {
    // The second attempt charges. Its response is lost, and the third attempt is deduplicated.
    let left = r#""strategy": {"key": "per-intent"}, "fault": [{"call": 1, "service": "crash"}, {"call": 2, "response": "lose"}]"#;
    let contract = r#""contract": {"recorded": "before", "inProgress": "both-run"}"#;
    assert_eq!(result_of(&format!("{{{left}, {contract}}}")), "1 charged, completed at 66000");
    // A charge for another task leaves the orphaned key in place.
    let other =
        r#""others": [{"startsAt": "5s", "task": {"id": "b", "tool": "create_charge", "args": {"customer": "b"}}}]"#;
    let contract = r#""contract": {"recorded": "before"}"#;
    assert_eq!(result_of(&format!("{{{left}, {contract}, {other}}}")), "1 charged, failed at 40000");
}

/// A field with the placeholder `LIST`, an item with the placeholder `N`, and the maximum length.
const LISTS: [(&str, &str, usize); 3] = [
    (r#""fault": [LIST]"#, r#"{"call": N, "response": "lose"}"#, 100),
    (r#""others": [LIST]"#, r#"{"startsAt": "Ns"}"#, 7),
    (r#""contract": {"ledger": [LIST]}"#, r#"{"customer": "acme", "amountCents": N}"#, 100),
];

/// A field with the placeholder `T`, and its maximum in milliseconds.
const SPANS: [(&str, u64); 2] = [
    (r#""fault": [{"call": 1, "service": {"rate-limited": {"retryAfter": "Tms"}}}]"#, 18 * 3_600_000),
    (r#""fault": [{"call": 1, "request": {"delay": {"from": "Tms", "to": "2h"}}}]"#, 2 * 3_600_000),
];

#[test]
fn limits_are_inclusive() {
    let taken = |members: &str| {
        let fault = if members.contains(r#""fault""#) { "" } else { r#", "fault": "none""# };
        Scenario::from_json(&format!(r#"{{{members}, "strategy": "naive-retry"{fault}}}"#)).is_ok()
    };
    for (members, one, most) in LISTS {
        let of = |count: usize| {
            let all: Vec<String> = (1..=count).map(|n| one.replace('N', &n.to_string())).collect();
            members.replace("LIST", &all.join(", "))
        };
        assert_eq!([most, most + 1].map(|count| taken(&of(count))), [true, false], "{members}");
    }
    for (members, most) in SPANS {
        assert_eq!(
            [most, most + 1].map(|ms| taken(&members.replace('T', &ms.to_string()))),
            [true, false],
            "{members}"
        );
    }
    let text = r#"{"strategy": "naive-retry", "fault": "none"}"#;
    let long = |bytes: usize| Scenario::from_json(&(text.to_owned() + &" ".repeat(bytes - text.len()))).is_ok();
    assert_eq!([1 << 20, (1 << 20) + 1].map(long), [true, false]);
}

#[test]
fn a_run_may_have_ten_thousand_events_and_not_one_more() {
    // Every attempt times out: 1,000 attempts of 8 events, 400 copies of 5 events, and the end. Losing a response saves
    // one event.
    let run = |lost: &str| {
        let copied: Vec<String> =
            (1..=5).map(|call| format!(r#"{{"call": {call}, "request": {{"copies": 81, "apart": "1s"}}}}"#)).collect();
        let text = format!(
            r#"{{"strategy": {{"key": "none", "maxAttempts": 1000}}, "network": {{"latency": "40s"}},
                 "fault": [{}{lost}]}}"#,
            copied.join(", ")
        );
        simulate(&Scenario::from_json(&text).unwrap()).ok()
    };
    let trace = run(r#", {"call": 6, "response": "lose"}"#).unwrap();
    assert_eq!(trace.events().len(), 10_000);
    assert_eq!(run(""), None);
    // At the limit, an alternative that adds a copy cannot be simulated.
    let request = |message: &&Message| matches!(message.payload, Payload::Request { call: 1_000, .. });
    let said = alternatives(&trace, trace.messages().find(request).unwrap().id).unwrap_err().to_string();
    assert!(said.starts_with("Cannot show alternatives for this message: "), "{said}");
}
