//! `--at-most-once` on the command line. `proxy::at_most_once` compares its rule with a service's own count.

use std::time::Duration;

use super::{Policy, RESET, Run};
use crate::lab::sockets::in_parallel;
use crate::support::effort;

const ALL_FAULTS: [&str; 6] = ["--any-path", "--at-most-once", "--faults", "all", "--format", "json"];

#[test]
#[ignore = "slow: it runs all faults in real time"]
fn a_correct_client_without_keys_passes_all_faults() {
    let services = [&["--any-path"][..], &["--any-path", "--expect", "1"], &["--contract", "github-create-issue"]];
    in_parallel(services, |service| {
        let options = [service, &["--faults", "all", "--at-most-once", "--time-scale", "1"]].concat();
        let run = Run::of(&options, &Policy::careful().with_timeout());
        run.expect(0, "Not run under --at-most-once: redelivery, concurrent.");
    });
    Run::of(&["--any-path", "--faults", "lost-request"], &Policy::careful()).expect(1, "--at-most-once");
}

#[test]
fn a_fault_that_copies_the_request_runs_if_it_is_named() {
    let run = Run::of(&["--any-path", "--at-most-once", "--faults", "redelivery"], &Policy::careful());
    run.expect(1, "Failed under redelivery");
}

#[test]
fn a_report_fails_under_exactly_the_faults_that_make_it_false() {
    let failures = |last_line: &str| {
        let run = Run::of(&ALL_FAULTS, &Policy { last_line: Some(last_line.to_owned()), ..Policy::default() });
        assert_eq!(run.status, 1, "{last_line}");
        // The shortened outage may be over before the request arrives.
        run.faults_where(|run| run["atMostOnce"] == false && run["fault"] != "outage" && run["delayTooShort"] == false)
    };
    let after_effect = ["lost-ack", "error-after", "gateway-502", "gateway-503", "gateway-504"];
    assert_eq!(failures("failed"), after_effect);
    if effort::is_thorough() {
        assert_eq!(failures("a line that is no report"), after_effect);
    }
    assert_eq!(failures("completed"), ["lost-request", "error-before", "unavailable", "rate-limited", "service-crash"]);
}

#[test]
fn a_key_does_not_make_a_resend_safe_unless_the_contract_stores_it() {
    let policy = Policy { has_key: true, resends_after: vec![RESET], ..Policy::careful() };
    let options = ["--any-path", "--at-most-once", "--faults", "lost-ack"];
    Run::of(&options, &policy).expect(1, "If the real API honours that key, pass --contract keyed");
    let keyless_api = ["--contract", "github-create-issue", "--at-most-once", "--faults", "lost-ack"];
    Run::of(&keyless_api, &policy).expect(1, "This API has no idempotency keys");
    Run::of(&[&options[..], &["--contract", "keyed"]].concat(), &policy).expect(0, "Duplicates: 0 of 2 runs");
}

#[test]
fn a_client_that_never_reaches_its_write_does_not_pass() {
    let policy = Policy { logs_in: true, ..Policy::careful() };
    let token = ["--any-path", r#"{"token":"t"}"#, "--at-most-once"];
    Run::of(&["--any-path", "--at-most-once", "--faults", "lost-request"], &policy).expect(1, "response body");
    Run::of(&[&token[..], &["--faults", "lost-request"]].concat(), &policy).expect(1, "Select the write with --match");
    for fault in ["lost-request", "lost-ack"] {
        let single = [&token[..], &["--fault", fault]].concat();
        Run::of(&single, &policy).expect(1, "Use --faults");
        Run::of(&[&single[..], &["--match", "POST /charges"]].concat(), &policy).expect(0, "Report: unknown");
    }
}

#[test]
fn a_delay_that_the_client_outlasts_is_no_pass() {
    let waits = Policy::careful();
    let looks_up = Policy { timeout: Some(Duration::from_millis(200)), looks_up: true, ..Policy::careful() };
    let cases = [(&waits, "late-commit"), (&waits, "heavy-tail"), (&looks_up, "late-commit")];
    for (policy, fault) in effort::sampled(cases, 3) {
        let options = ["--fault", fault, "--time-scale", "0.01"];
        Run::of(&options, policy).expect(0, "no retry was provoked");
        for option in ["--at-most-once", "--strict"] {
            Run::of(&[&options[..], &[option]].concat(), policy).expect(1, "--time-scale");
        }
    }
}

#[test]
fn a_real_service_needs_a_count() {
    let run = Run::of(&["--upstream", "http://127.0.0.1:0", "--at-most-once"], &Policy::careful());
    assert!(run.status == 2 && run.stderr.contains("--at-most-once: needs --count"), "{}", run.stderr);
}
