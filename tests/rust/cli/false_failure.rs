//! A client that reports "failed" although its task took effect.

use serde_json::{Value, json};

use crate::support::run_on_file;
use crate::support::text::assert_contains;

const EXPLORE: &str = "explore --calls 2 --faults 1";

/// The service charges, and then replays its 500 to every retry.
fn client_that_ends_with(report: &str) -> Value {
    let strategy = json!({ "key": "per-intent", "onExhausted": report, "onRefused": "escalate" });
    json!({ "strategy": strategy, "contract": "stripe-v1", "fault": "error-after" })
}

#[test]
fn it_fails_and_is_told_to_report_unknown() {
    for command in ["check", EXPLORE] {
        let (status, output) = run_on_file(command, &client_that_ends_with("fail"));

        assert_eq!(status, 1, "{output}");
        assert_contains(&output, "report unknown instead");
    }
}

#[test]
fn it_passes_once_it_reports_unknown() {
    for command in ["check", "check --strict", EXPLORE] {
        let (status, output) = run_on_file(command, &client_that_ends_with("escalate"));

        assert_eq!(status, 0, "{output}");
    }
}

#[test]
fn it_passes_if_the_user_allows_it() {
    let mut file = client_that_ends_with("fail");
    file["expect"] = json!({ "outcome": "false-failure" });

    for command in ["check", &format!("{EXPLORE} --forbid duplicate,false-success")] {
        let (status, output) = run_on_file(command, &file);

        assert_eq!(status, 0, "{output}");
    }
}

#[test]
fn check_names_the_agent_that_reports_falsely() {
    let mut file = client_that_ends_with("escalate");
    file["others"] = json!([{ "startsAt": "1m", "strategy": { "key": "per-intent", "onExhausted": "fail" } }]);

    let (status, output) = run_on_file("check", &file);

    assert_eq!(status, 1, "{output}");
    assert_contains(&output, "Why: agent 2 on task-42 reported failure");
}

#[test]
fn explore_shows_a_duplicate_before_a_false_failure() {
    let file = json!({ "strategy": { "key": "per-run", "maxAttempts": 1, "onExhausted": "fail" }, "fault": "none" });

    let (_, output) = run_on_file(EXPLORE, &file);

    assert_contains(&output, "it can cause a duplicate");
}

#[test]
fn allowing_it_does_not_pass_a_client_that_never_takes_effect() {
    let file = json!({ "strategy": "naive-retry", "contract": "square", "fault": "none" });

    let (status, output) = run_on_file(&format!("{EXPLORE} --forbid duplicate,false-success"), &file);

    assert_eq!(status, 1, "{output}");
}
