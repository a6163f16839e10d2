//! A warning is used up only by the retry that it protects. The exploration covers warnings after the client's timeout.

use serde_json::Value;

use crate::guard::harness::{ONCE, Setup, assert_error, failure, mail, success};

/// Responses that may stand for a timeout, with the words of their warning.
fn suspect_responses() -> [(Value, &'static str); 5] {
    [
        (success("Closed issue #12: Login timed out"), "reads like a timeout"),
        (success(r#"{"status":"queued_timeout","execution_id":"e1"}"#), "reads like a timeout"),
        (failure("Error executing tool send"), "hides its cause"),
        (failure("Error: Function failed."), "without a cause"),
        (failure("mcp-remote: Error POSTing to endpoint: "), "hides its cause"),
    ]
}

#[test]
fn another_call_does_not_take_the_warning_about_a_suspect_response() {
    for (response, words) in suspect_responses() {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("send", &mail("hi"), &response);
        assert_eq!(setup.unresolved().len(), 0);
        for text in ["bye", "hi"] {
            assert_error(&guard.intercepted("send", &mail(text)), &[words, ONCE]);
            guard.completes("send", &mail(text), &failure("no such contact"));
        }
    }
}

#[test]
fn the_warning_to_the_retry_covers_other_calls() {
    for (response, words) in suspect_responses() {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("send", &mail("hi"), &response);
        assert_error(&guard.intercepted("send", &mail("hi")), &[words]);
        for text in ["bye", "hi"] {
            guard.completes("send", &mail(text), &success("sent"));
        }
    }
}

#[test]
fn after_ten_minutes_a_suspect_response_holds_back_only_its_own_retry() {
    for (minutes, is_released) in [(9, false), (10, true)] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("send", &mail("hi"), &failure("Error executing tool send"));
        guard.assert_quiet();
        setup.pass_minutes(minutes);
        assert_eq!(guard.forwards("send", &mail("bye")), is_released, "{minutes}");
        assert!(!guard.forwards("send", &mail("hi")), "{minutes}");
    }
}

#[test]
fn a_warning_in_another_environment_releases_every_environment_but_the_calls_own() {
    let setup = Setup::new();
    let mut first = setup.start_for("staging", &[]);
    first.completes("send", &mail("hi"), &failure("no such folder"));
    first.close();
    for (database, is_sent) in [("window 1", false), ("window 2", true), ("staging", false), ("staging", true)] {
        let mut guard = setup.start_for(database, &[]);
        if is_sent {
            guard.completes("send", &mail("hi"), &failure("Input validation error: no"));
        } else {
            assert_error(&guard.intercepted("send", &mail("hi")), &[ONCE]);
        }
        guard.close();
    }
}

#[test]
fn a_late_warning_says_that_it_will_be_repeated() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let first = guard.times_out("send", &mail("hi"));
    guard.completes("set", &mail("off"), &success("is off"));
    let retry = guard.call("send", &mail("hi"));
    guard.assert_quiet();
    setup.pass_seconds(59);
    guard.respond(&first, &failure("no such folder"));

    assert_error(&guard.result_of(retry), &["once more before the call is sent"]);
    assert_error(&guard.intercepted("send", &mail("hi")), &[ONCE]);
    guard.completes("send", &mail("hi"), &success("sent again"));
}

#[test]
fn a_vague_error_costs_a_tool_that_does_not_create_one_warning_at_any_age() {
    for minutes in [0, 60] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("export", &mail("hi"), &failure("Build failed"));
        guard.assert_quiet();
        setup.pass_minutes(minutes);

        assert_error(&guard.intercepted("export", &mail("hi")), &["without a cause", ONCE]);
        assert!(guard.forwards("export", &mail("hi")));
    }
}

#[test]
fn a_later_successful_write_releases_the_repeat_of_a_vague_error_but_of_no_other_guess() {
    for (response, later_tool, later_result, is_released) in [
        (failure("Build failed"), "order", success("edited"), true),
        (failure("Build failed"), "set", success("edited"), true),
        (success(r#"{"error": ""}"#), "order", success("edited"), true),
        (failure("Build failed"), "order", failure("no such file"), false),
        (failure("Build failed"), "read", success("a file"), false),
        (success("Closed issue #12: Login timed out"), "order", success("edited"), false),
    ] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("send", &mail("hi"), &response);

        guard.completes(later_tool, &mail("fix"), &later_result);

        assert_eq!(guard.forwards("send", &mail("hi")), is_released, "{response}, {later_tool}: {later_result}");
    }
}

#[test]
fn a_rewording_after_a_vague_error_gets_its_warning_despite_a_later_write() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("hi"), &failure("Error: Function failed."));

    guard.completes("order", &mail("fix"), &success("edited"));

    assert_error(&guard.intercepted("send", &mail("hello")), &["without a cause", ONCE]);
}
