//! An old result never answers a call that may be meant as a new write, as in "set on, set off, set on".

use serde_json::json;

use crate::guard::harness::{Guard, ONCE, REPEATED, Setup, assert_error, assert_replay, failure, mail, success};

/// A guard whose call "on" has succeeded after the client timed out.
fn with_unseen_success(setup: &Setup, options: &[&str]) -> Guard {
    let mut guard = setup.start(options);
    let request = guard.times_out("send", &mail("on"));
    guard.respond(&request, &success("is on"));
    guard.assert_quiet();
    guard
}

#[track_caller]
fn assert_withheld_once(guard: &mut Guard, earlier_result: &str) {
    assert_error(&guard.intercepted("send", &mail("on")), &["not sent", earlier_result, ONCE]);
    guard.completes("send", &mail("on"), &success("is on again"));
}

/// The same, if no different call has been sent from this directory since the earlier call ended.
#[track_caller]
fn assert_withheld_until_read(guard: &mut Guard, earlier_result: &str) {
    assert_error(&guard.intercepted("send", &mail("on")), &["not sent", earlier_result, REPEATED]);
    guard.reads();
    guard.completes("send", &mail("on"), &success("is on again"));
}

#[test]
fn a_result_is_not_replayed_after_another_call_to_the_same_tool() {
    let setup = Setup::new();
    let mut guard = with_unseen_success(&setup, &[]);
    assert!(!guard.forwards("send", &mail("off")));
    guard.completes("send", &mail("off"), &success("is off"));
    assert_withheld_once(&mut guard, "is on");
}

#[test]
fn any_write_that_was_sent_ends_the_replay_whatever_its_result() {
    for (tool, result) in [("order", Some(success("ok"))), ("set", Some(failure("no"))), ("order", None), ("set", None)]
    {
        let setup = Setup::new();
        let mut guard = with_unseen_success(&setup, &[]);
        match &result {
            Some(result) => _ = guard.completes(tool, &json!({}), result),
            None => _ = guard.forwarded(tool, &json!({})),
        }
        assert_withheld_once(&mut guard, "is on");
    }
}

#[test]
fn so_does_a_write_in_a_batch_or_from_another_directory() {
    let setup = Setup::new();
    let mut guard = with_unseen_success(&setup, &[]);
    guard.client_sends(&json!([{ "id": "b", "method": "tools/call", "params": { "name": "set" } }]));
    guard.server_receives();
    assert_withheld_once(&mut guard, "is on");

    let setup = Setup::new();
    let mut guard = with_unseen_success(&setup, &[]);
    setup.start_in("project", &[]).completes("order", &json!({}), &success("ok"));
    assert_withheld_until_read(&mut guard, "is on");
}

#[test]
fn a_read_or_a_write_to_another_server_does_not() {
    let setup = Setup::new();
    let mut guard = with_unseen_success(&setup, &["--read-tool", "find_*"]);
    for tool in ["read", "find_mail"] {
        guard.completes(tool, &json!({}), &success("on"));
    }
    Guard::spawn(setup.program(), &[], "another").listed().completes("send", &mail("off"), &success("is off"));
    assert_replay(&guard.intercepted("send", &mail("on")), "is on");
}

#[test]
fn a_write_while_the_journal_is_locked_still_ends_the_replay() {
    let setup = Setup::with_system_clock();
    let mut guard = with_unseen_success(&setup, &["--client-timeout", "1h"]);
    let other = setup.open_journal();
    other.execute_batch("BEGIN IMMEDIATE").unwrap();
    guard.completes("set", &json!({}), &success("is off"));
    drop(other);
    assert_withheld_until_read(&mut guard, "is on");
}

#[test]
fn a_result_is_replayed_for_ten_minutes() {
    for (minutes, is_replayed) in [(5, true), (10, false)] {
        let setup = Setup::new();
        let mut guard = with_unseen_success(&setup, &[]);
        setup.pass_minutes(minutes);
        if is_replayed {
            assert_replay(&guard.intercepted("send", &mail("on")), "is on");
        } else {
            assert_withheld_until_read(&mut guard, "is on");
        }
    }
}

#[test]
fn a_call_that_joins_after_another_write_is_shown_the_result_and_withheld() {
    for is_same_process in [true, false] {
        let setup = Setup::new();
        let mut first = setup.start(&[]);
        let mut second = setup.start(&[]);
        let request = first.times_out("send", &mail("on"));
        first.completes("set", &json!({}), &success("is off"));
        let retrying = if is_same_process { &mut first } else { &mut second };
        let retry = retrying.call("send", &mail("on"));
        retrying.assert_quiet();
        first.respond(&request, &success("is on"));
        let retrying = if is_same_process { &mut first } else { &mut second };
        assert_error(&retrying.result_of(retry), &["is on", "Another write", REPEATED]);
        retrying.reads();
        retrying.completes("send", &mail("on"), &success("is on again"));
    }
}

#[test]
fn a_persons_confirmation_is_replayed_on_the_same_terms() {
    for (minutes, has_later_write, is_replayed) in [(5, false, true), (5, true, false), (10, false, false)] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("send", &mail("on"), &failure("timed out"));
        if has_later_write {
            guard.completes("set", &json!({}), &success("is off"));
        }
        setup.pass_minutes(minutes);
        setup.resolve("--applied");
        if is_replayed {
            assert_eq!(guard.intercepted("send", &mail("on"))["isError"], false);
        } else if has_later_write {
            assert_withheld_once(&mut guard, "took effect");
        } else {
            assert_withheld_until_read(&mut guard, "took effect");
        }
    }
}

#[test]
fn a_write_that_was_sent_earlier_and_ends_later_ends_the_replay() {
    for (tool, is_cancelled) in [("order", false), ("order", true), ("set", false), ("set", true)] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let (id, off) = guard.forwarded(tool, &json!({}));
        if is_cancelled {
            guard.cancel(id);
            if tool == "set" {
                guard.server_receives();
            }
        }
        let on = guard.times_out("send", &mail("on"));
        guard.respond(&on, &success("is on"));
        guard.respond(&off, &success("is off"));
        if tool == "set" || !is_cancelled {
            guard.result_of(id);
        }
        guard.assert_quiet();
        assert_withheld_until_read(&mut guard, "is on");
    }
}

#[test]
fn a_result_that_a_warning_has_shown_is_not_replayed() {
    let setup = Setup::new();
    let mut guard = with_unseen_success(&setup, &[]);
    assert_error(&guard.intercepted("send", &mail("enable")), &["is on"]);
    assert_withheld_until_read(&mut guard, "is on");
}

#[test]
fn a_running_call_is_joined_at_any_age() {
    let setup = Setup::new();
    // With the default timeout, the response would be overdue.
    let mut guard = setup.start(&["--client-timeout", "1h"]);
    let request = guard.times_out("send", &mail("on"));
    setup.pass_minutes(60);
    let retry = guard.call("send", &mail("on"));
    guard.assert_quiet();
    guard.respond(&request, &success("is on"));
    assert_replay(&guard.result_of(retry), "is on");
}

#[test]
fn a_result_is_shared_only_with_a_call_that_has_the_same_answers() {
    let answering = |colour: &str| json!({ "name": "send", "inputResponses": { "colour": { "content": colour } } });
    for (colour, is_shared) in [("red", true), ("blue", false)] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let first = guard.request("tools/call", &answering("red"));
        let request = guard.server_receives();
        setup.pass_seconds(1);
        let second = guard.request("tools/call", &answering(colour));
        guard.assert_quiet();
        guard.respond(&request, &success("painted red"));
        assert_eq!(guard.result_of(first), success("painted red"));
        if is_shared {
            assert_replay(&guard.result_of(second), "painted red");
        } else {
            assert_error(&guard.result_of(second), &["painted red", ONCE]);
            assert_eq!(guard.exchange("tools/call", &answering(colour), &success("blue")), success("blue"));
        }
    }
}

#[test]
fn a_confirmed_call_is_shared_with_a_retry_that_starts_without_the_answers() {
    let confirmed =
        json!({ "name": "send", "inputResponses": { "sure": { "action": "accept" } }, "requestState": "1" });
    for is_running in [true, false] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let first = guard.request("tools/call", &confirmed);
        let request = guard.server_receives();
        guard.cancel(first);
        let early_retry = is_running.then(|| guard.call("send", &json!({})));
        guard.assert_quiet();
        guard.respond(&request, &success("sent"));
        let retry = early_retry.unwrap_or_else(|| guard.call("send", &json!({})));
        assert_replay(&guard.result_of(retry), "sent");
    }
}

#[test]
fn a_resend_that_is_confirmed_again_gets_the_result_only_for_the_same_answer() {
    let answering = |action: &str, state: &str| json!({ "name": "pay", "inputResponses": { "sure": { "action": action } }, "requestState": state });
    for (action, is_shared) in [("accept", true), ("decline", false)] {
        let setup = Setup::new();
        let mut guard = setup.start(&["--trust-keys"]);
        guard.exchange("tools/call", &answering("accept", "1"), &failure("timed out"));
        guard.completes("pay", &json!({}), &json!({ "resultType": "input_required", "requestState": "2" }));
        let reply = guard.exchange("tools/call", &answering(action, "2"), &success("paid"));
        assert_eq!(reply == success("paid"), is_shared, "{reply}");
    }
}

#[test]
fn a_call_that_may_not_share_a_rejection_is_sent_when_the_first_has_ended() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let request = guard.times_out("send", &mail("on"));
    guard.completes("set", &json!({}), &success("is off"));
    let retry = guard.call("send", &mail("on"));
    guard.assert_quiet();
    guard.respond(&request, &failure("Input validation error: no"));
    guard.respond(&guard.server_receives(), &success("is on"));
    assert_eq!(guard.result_of(retry), success("is on"));
}

#[test]
fn an_identity_is_replayed_after_other_writes_and_at_any_age() {
    let setup = Setup::new();
    let mut guard = with_unseen_success(&setup, &["--identity", "send=to"]);
    setup.pass_minutes(60);
    guard.completes("order", &json!({}), &success("ok"));
    assert_replay(&guard.intercepted("send", &mail("on")), "is on");
}
