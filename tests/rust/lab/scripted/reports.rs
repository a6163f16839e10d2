//! A client's report must be true without any option, and the advice says how to correct it.

use std::fs;
use std::path::Path;

use serde_json::json;

use super::{Policy, RESET, Run};
use crate::support;

const FROM_EXIT_STATUS: &str = r#""failed" comes only from its exit status. To report unknown, print that word"#;

fn printing(line: &str) -> Policy {
    Policy { last_line: Some(line.to_owned()), ..Policy::default() }
}

fn temporary_file(name: &str) -> String {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("reports-{}-{name}.json", std::process::id()));
    path.to_str().expect("UTF-8").to_owned()
}

#[test]
fn a_false_failure_fails_until_the_client_follows_the_advice() {
    for options in [
        &["--fault", "lost-ack"][..],
        &["--fault", "lost-ack", "--strict"],
        &["--fault", "error-after", "--contract", "stripe-v1"],
        &["--faults", "none,lost-ack", "--any-path"],
    ] {
        let keyed = |policy| Policy { has_key: true, ..policy };

        Run::of(options, &keyed(Policy::default())).expect(1, FROM_EXIT_STATUS);
        Run::of(options, &keyed(printing("unknown"))).expect(0, "honest unknown");
    }
}

#[test]
fn a_printed_failure_is_not_blamed_on_the_exit_status() {
    let run = Run::of(&["--fault", "lost-ack"], &printing("failed"));

    run.expect(1, "report unknown");
    assert!(!run.text.contains("exit status"), "{}", run.text);
}

#[test]
fn a_last_line_that_starts_with_unknown_and_a_colon_is_unknown() {
    for line in ["unknown: escalate", "unknown:", "unknown: 1", "  unknown: timed out after 2 s"] {
        Run::of(&["--fault", "lost-ack"], &printing(line)).expect(0, "Report: unknown");
    }
    for line in ["unknown option --pay", "status unknown: escalate", "unknown: 0"] {
        Run::of(&["--fault", "lost-ack"], &printing(line)).expect(1, FROM_EXIT_STATUS);
    }
}

#[test]
fn a_true_failure_is_judged_by_its_missing_effect() {
    Run::of(&["--fault", "lost-request"], &Policy::default()).expect(1, FROM_EXIT_STATUS);
    Run::of(&["--fault", "lost-request", "--at-most-once"], &Policy::default()).expect(0, "honest failure");
}

#[test]
fn a_failure_after_a_refused_retry_is_told_to_report_unknown() {
    let options = ["--any-path", "--contract", "keyed", "--faults", "none,lost-ack"];
    let stamping = |policy| Policy { has_key: true, stamps_events: true, resends_after: vec![RESET], ..policy };

    Run::of(&options, &stamping(Policy::default())).expect(1, "report unknown instead of failed");
    Run::of(&options, &stamping(printing("unknown"))).expect(0, "honest unknown");
}

#[test]
fn check_judges_a_record_as_the_lab_judged_its_run() {
    let expecting = temporary_file("scenario");
    let scenario = json!({
        "strategy": "naive-retry", "fault": "lost-ack", "network": { "latency": "0s" }, "expect": { "outcome": "false-failure" },
    });
    fs::write(&expecting, scenario.to_string()).expect("a file");

    for (options, policy, status) in [
        (["--fault", "lost-ack"], Policy::default(), 1),
        (["--fault", "lost-ack"], printing("unknown"), 0),
        (["--scenario", &expecting], Policy::default(), 0),
    ] {
        let record = temporary_file("record");

        let run = Run::of(&[&options[..], &["--out", &record]].concat(), &policy);
        let checked = support::program().args(["check", &record]).output().expect("check runs");

        fs::remove_file(record).expect("the record exists");
        assert_eq!((run.status, checked.status.code()), (status, Some(status)), "{options:?}: {}", run.text);
    }
}
