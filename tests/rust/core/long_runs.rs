//! The safety check of policies with very long runs. A skipped run prevents a pass, and hides no failure.

use retryscope::model::spec::RunSpec;
use retryscope::search::fix::NEVER;
use retryscope::search::{Bounds, Forbid};
use retryscope::trace::OutcomeKind;
use retryscope_core::advise::Advice;
use retryscope_core::challenge::Challenge;
use retryscope_core::report::advise as advice_report;
use serde_json::{Value, json};

use crate::core::search::estimate;
use crate::support::effort;

fn spec(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).unwrap()
}

/// A safe client and its second worker. With 1,000 attempts, a run in which they all fail has too many events.
fn two_workers(attempts: u32) -> Value {
    let strategy = json!({"key": "pinned", "maxAttempts": attempts, "onExhausted": "escalate"});
    json!({"strategy": strategy, "fault": "none", "others": [{"startsAt": "1s"}]})
}

#[test]
fn a_fix_with_a_skipped_run_solves_no_challenge() {
    let file = json!({"name": "Fix", "kind": "mend", "ask": "Fix it.", "faults": 1, "scenario": two_workers(1)});
    let challenge = Challenge::from_json(&file.to_string()).unwrap();
    let grade = |attempts| challenge.judge_fix_or_claim(&spec(&two_workers(attempts))).grade;

    assert!(grade(3).score.is_some());
    let skipped = grade(1000);
    assert_eq!(skipped.feedback, "Unknown: some runs had too many events. Allow fewer attempts.");
    assert_eq!(skipped.score, None);
}

#[test]
#[ignore = "slow: its runs have 1,000 attempts"]
fn advice_with_a_skipped_run_is_not_safe_and_narrows_the_search_for_ci() {
    for (attempts, is_complete) in [(3, true), (1000, false)] {
        let advice = Advice::judge(&spec(&two_workers(attempts)), &NEVER);
        assert_eq!(advice.simulate_example_failure(), None);
        assert_eq!(advice.is_safe(), is_complete);
        assert_eq!(advice.ci_search().unwrap().describe_omitted_faults().is_none(), is_complete);
    }
}

#[test]
#[ignore = "slow: its runs have 1,000 attempts"]
fn advice_blames_the_service_for_a_narrow_search_only_after_a_failure() {
    let caveat = |file: &Value| Advice::judge(&spec(file), &NEVER).ci_search()?.describe_omitted_faults();
    assert!(caveat(&two_workers(1000)).unwrap().contains("too many events"));

    let mut unlocked = two_workers(3);
    unlocked["contract"] = json!({"inProgress": "both-run"});
    assert!(caveat(&unlocked).unwrap().ends_with("need a change to the service."));
}

#[test]
fn a_skipped_crash_does_not_hide_the_crash_of_another_agent() {
    // This service answers every repeat with a 409, so agent 2 uses all its resends after a crash.
    let sdk = json!({"retries": 9, "timeout": "5s", "backoff": "1s", "repeatsKey": true});
    let second = json!({
        "startsAt": "10m",
        "task": {"id": "other", "tool": "create_charge", "args": {"customer": "globex", "amountCents": 1}},
        "strategy": {"key": "per-intent", "maxAttempts": 1000, "transport": sdk},
    });
    let run = spec(&json!({"strategy": {"key": "per-run"}, "fault": "none", "contract": "primer", "others": [second]}));

    let search = run.exploration(Bounds { calls: 1, faults: 1, ..Bounds::default() }, Forbid::USUAL.to_vec());
    assert!(search.coverage_gap().is_some());
    assert_eq!(search.extra_runs().after_crash(), Some(OutcomeKind::QuietDuplicate));
}

#[test]
fn a_skipped_exhaustion_does_not_hide_a_shorter_one() {
    // Losing every response takes too many events, but losing every request does not.
    let mut file = two_workers(800);
    file["strategy"]["onExhausted"] = json!("completed");
    let run = spec(&file);

    let search = run.exploration(Bounds::default(), Forbid::USUAL.to_vec());
    assert!(search.coverage_gap().is_some());
    assert_eq!(search.failure().unwrap().counterexample.kind, OutcomeKind::FalseSuccess);
}

#[test]
fn advice_is_not_safe_if_the_stated_fault_has_too_many_events() {
    // Only a 503 is retried, so every run of the check itself is short.
    let mut file = two_workers(1000);
    file["strategy"]["onTimeout"] = json!("escalate");
    file["strategy"]["onServerError"] = json!("escalate");
    assert!(Advice::judge(&spec(&file), &NEVER).is_safe());

    file["fault"] = json!([{"down": {"from": "0s", "until": "24h"}}]);
    assert!(spec(&file).simulate().is_err());
    assert!(!Advice::judge(&spec(&file), &NEVER).is_safe());
}

#[test]
fn advice_abridges_only_faults_that_repeat() {
    let describe = |file: &Value| Advice::judge(&spec(file), &NEVER).simulate_example_failure().unwrap().describe();
    let stated = json!({
        "strategy": {"key": "pinned", "maxAttempts": 9, "onExhausted": "escalate"},
        "contract": {"retention": "24h"},
        "horizon": "48h",
        "fault": [
            {"call": 1, "request": "lose"},
            {"call": 2, "request": "reset"},
            {"call": 3, "request": "lose"},
            {"call": 4, "request": {"copies": 2, "apart": "25h"}},
        ],
    });
    let description = describe(&stated);
    assert!(
        description.ends_with("the third request is lost; the fourth request arrives twice, 25 h apart"),
        "{description}"
    );

    let gives_up = json!({"strategy": {"key": "per-intent", "maxAttempts": 9}, "fault": "none"});
    assert_eq!(describe(&gives_up), "all 9 responses are lost");

    let strategy = json!({"key": "per-intent", "maxAttempts": 9, "verify": "by-key"});
    let looks_up = describe(&json!({"strategy": strategy, "contract": "limbo-keys-everywhere", "fault": "none"}));
    assert!(looks_up.contains("the same up to call 9"), "{looks_up}");
}

#[test]
fn the_size_of_advice_includes_the_time_for_requests_to_overlap() {
    // The search gives this service 2 s of work, during which over 600 attempts can time out.
    for (attempts, is_affordable) in [(3, true), (1000, false)] {
        let run = spec(&json!({
            "strategy": {"key": "per-intent", "maxAttempts": attempts, "timeout": "3ms", "backoff": "0s"},
            "fault": "none",
            "network": {"latency": "1ms"},
            "contract": {"inProgress": "both-run"},
        }));
        assert_eq!(Advice::is_affordable(&run), is_affordable);
    }
}

#[test]
fn the_size_of_a_search_with_one_fault_includes_its_pauses() {
    // This service replays a stored error, so one fault makes every attempt fail.
    let jittered = |attempts: u32| {
        let backoff = json!({"first": "9s", "jitter": "full"});
        let strategy = json!({"key": "per-intent", "maxAttempts": attempts, "backoff": backoff});
        spec(&json!({"strategy": strategy, "fault": "none", "contract": "stripe-v1"}))
    };
    let bounds = |pauses| Bounds { faults: 1, pauses, ..Bounds::default() };

    let plans = jittered(10).exploration(bounds(8), Vec::new()).finish().plans();
    assert!(estimate(jittered(10).settings(), &bounds(8)) >= plans);
    assert!(jittered(10).is_affordable(&bounds(16)));
    assert!(jittered(1000).is_affordable(&bounds(4)));
    assert!(!jittered(1000).is_affordable(&bounds(16)));
}

#[test]
fn the_size_of_a_search_includes_the_pauses_of_a_run_without_faults() {
    let slow_service = |timeout: &str| {
        let backoff = json!({"first": "9s", "jitter": "full"});
        let strategy = json!({"key": "per-intent", "maxAttempts": 17, "timeout": timeout, "backoff": backoff});
        spec(&json!({"strategy": strategy, "fault": "none", "contract": {"processing": "60s"}}))
    };
    let bounds = |faults, pauses| Bounds { faults, pauses, ..Bounds::default() };

    // Each pause has about 30 lengths that matter, so 4 pauses give over 700,000 plans even without a fault.
    let impatient = slow_service("1s");
    assert!(!impatient.is_affordable(&bounds(0, 8)));
    assert!(estimate(impatient.settings(), &bounds(0, 8)) > Bounds::PLANS_MAX);
    assert!(impatient.is_affordable(&bounds(0, 4)));
    assert!(impatient.is_affordable(&bounds(1, 1)));
    assert!(slow_service("90s").is_affordable(&bounds(1, 4)));
    assert!(slow_service("90s").is_affordable(&bounds(0, 16)));
}

#[test]
fn the_title_of_markdown_advice_agrees_with_its_verdict() {
    let keyless = json!({"strategy": {"key": "none"}, "fault": "none"});
    let cases = [(two_workers(3), "safe"), (two_workers(1000), "it is unknown"), (keyless, "retries can charge")];
    for (file, verdict) in effort::sampled(cases, 2) {
        let advice = Advice::judge(&spec(&file), &NEVER);
        let markdown = advice_report::markdown(&advice, "retries.json");
        let title = markdown.lines().next().unwrap();
        assert!(title.contains(&format!(": {verdict}")), "{title}");
    }
}
