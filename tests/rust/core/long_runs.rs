//! The safety check of policies with very long runs. A skipped run prevents a pass, and hides no failure.

use retryscope::search::fix::NEVER;
use retryscope_core::internal::advise::SpecAdvice;
use retryscope_core::internal::challenge::ChallengeSpec;
use retryscope_core::internal::spec::RunSpec;
use serde_json::{Value, json};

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
    let challenge = ChallengeSpec::from_json(&file.to_string()).unwrap();
    let grade = |attempts| challenge.judge_fix_or_claim(&spec(&two_workers(attempts))).grade;

    assert!(grade(3).score.is_some());
    let skipped = grade(1000);
    assert_eq!(skipped.told, "Unknown: some runs had too many events. Allow fewer attempts.");
    assert_eq!(skipped.score, None);
}

#[test]
fn advice_with_a_skipped_run_is_not_safe_and_narrows_the_search_for_ci() {
    for (attempts, is_complete) in [(3, true), (1000, false)] {
        let advice = SpecAdvice::judge(&spec(&two_workers(attempts)), &NEVER);
        assert_eq!(advice.failure(), None);
        assert_eq!(advice.results().is_safe(), is_complete);
        assert_eq!(advice.ci_search().unwrap().limits().is_none(), is_complete);
    }
}
