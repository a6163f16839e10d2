//! A person's Stop, timeouts, and the cancellations that real clients send besides.

use std::time::Duration;

use serde_json::{Value, json};

use crate::guard::harness::{Guard, Setup, assert_error, assert_replay, failure, mail, success};

const STOP: &str = "AbortError: The operation was aborted.";

#[track_caller]
fn assert_cancelled(guard: &Guard, request: &Value) {
    let cancellation = guard.server_receives();
    assert_eq!(cancellation["method"], "notifications/cancelled", "{cancellation}");
    assert_eq!(cancellation["params"]["requestId"], request["id"]);
}

#[test]
fn a_stop_reaches_the_server_and_needs_no_person() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (id, request) = guard.forwarded("send", &mail("hi"));
    guard.cancel_because(id, STOP);
    assert_cancelled(&guard, &request);
    // The Python SDK answers a cancellation with an error.
    guard.server_sends(&json!({ "id": request["id"], "error": { "code": 0, "message": "Request cancelled" } }));
    guard.assert_quiet();
    for text in ["hello", "hi"] {
        assert_error(&guard.intercepted("send", &mail(text)), &["was stopped, but may have taken effect"]);
        guard.completes("send", &mail(text), &success("sent"));
    }
    assert_eq!(setup.unresolved().len(), 0);
}

#[test]
fn a_cancellation_without_a_reason_is_a_stop_until_the_clients_timeout() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (id, request) = guard.forwarded("send", &mail("hi"));
    guard.cancel_without_reason(id);
    assert_cancelled(&guard, &request);
    assert_error(&guard.intercepted("send", &mail("hi")), &["was stopped"]);

    let (id, _) = guard.forwarded("order", &mail("hi"));
    setup.pass_seconds(59);
    guard.cancel_without_reason(id);
    guard.assert_quiet();
}

#[test]
fn a_cancellation_without_a_reason_that_crosses_the_reply_has_lost_it() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (id, request) = guard.forwarded("send", &mail("hi"));
    guard.respond(&request, &success("sent 1"));
    guard.result_of(id);
    guard.cancel_without_reason(id);
    assert_replay(&guard.intercepted("send", &mail("hi")), "sent 1");
}

#[test]
fn a_cancellation_undoes_a_delivery_for_ten_seconds() {
    for (seconds, is_repeat_sent) in [(9, false), (10, true)] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let (id, request) = guard.forwarded("send", &mail("hi"));
        guard.respond(&request, &success("sent 1"));
        guard.result_of(id);

        setup.pass_seconds(seconds);
        guard.cancel(id);

        assert_eq!(guard.forwards("send", &mail("hi")), is_repeat_sent, "{seconds} s");
    }
}

#[test]
fn a_stopped_call_that_succeeds_anyway_is_replayed() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (id, request) = guard.forwarded("send", &mail("hi"));
    guard.cancel_because(id, STOP);
    assert_cancelled(&guard, &request);
    guard.respond(&request, &success("sent 1"));
    guard.assert_quiet();
    assert_replay(&guard.intercepted("send", &mail("hi")), "sent 1");
}

#[test]
fn a_stop_leaves_a_call_unknown_if_it_must_run_at_most_once() {
    for options in [&["--strict"][..], &["--identity", "send=to"]] {
        let setup = Setup::new();
        let mut guard = setup.start(options);
        let (id, request) = guard.forwarded("send", &mail("hi"));
        guard.cancel_because(id, STOP);
        assert_cancelled(&guard, &request);
        assert_error(&guard.intercepted("send", &mail("hi")), &["unknown: escalate"]);
        setup.resolve("--not-applied");
    }
}

#[test]
fn a_stop_of_a_joined_call_reaches_the_server_even_from_another_process() {
    for is_same_process in [true, false] {
        let setup = Setup::new();
        let mut first = setup.start(&[]);
        let mut second = setup.start(&[]);
        let request = first.times_out("send", &mail("hi"));
        let retrying = if is_same_process { &mut first } else { &mut second };
        let retry = retrying.call("send", &mail("hi"));
        retrying.cancel_because(retry, STOP);
        assert_cancelled(&first, &request);
    }
}

#[test]
fn a_stop_leaves_the_call_to_a_request_that_still_waits() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (first, request) = guard.forwarded("send", &mail("hi"));
    let twin = guard.call("send", &mail("hi"));
    guard.cancel_because(first, STOP);
    guard.assert_quiet();
    guard.respond(&request, &success("sent 1"));
    assert_replay(&guard.result_of(twin), "sent 1");
}

#[test]
fn a_cancellation_is_held_back_if_it_may_be_a_timeout() {
    for (options, delay_ms, reasons) in [
        (&[][..], 0, &["McpError: MCP error -32001: Request timed out", STOP][..]),
        (&["--client-timeout", "2s"], 2_100, &["MCP request cancelled by caller"]),
    ] {
        let setup = Setup::new();
        let mut guard = setup.start(options);
        let (id, request) = guard.forwarded("send", &mail("hi"));
        setup.pass(Duration::from_millis(delay_ms));
        for reason in reasons {
            guard.cancel_because(id, reason);
        }
        let retry = guard.call("send", &mail("hi"));
        guard.assert_quiet();
        guard.respond(&request, &success("sent 1"));
        assert_replay(&guard.result_of(retry), "sent 1");
    }
}

#[test]
fn a_client_that_cancels_every_reply_has_still_read_it() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    for result in [success("sent 1"), success("sent 2"), failure("no such folder")] {
        let (id, request) = guard.forwarded("send", &mail("hi"));
        guard.respond(&request, &result);
        assert_eq!(guard.result_of(id), result);
        guard.cancel_because(id, STOP);
    }
    let withheld = guard.call("send", &mail("hi"));
    assert_error(&guard.result_of(withheld), &["not sent"]);
    guard.cancel_because(withheld, STOP);
    guard.completes("send", &mail("hi"), &success("sent 3"));
}

#[test]
fn another_call_waits_only_briefly_for_one_that_never_ends() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.times_out("send", &mail("hi"));
    assert_error(
        &guard.intercepted_after_wait(&setup, "send", &mail("hello")),
        &["is still running", "it will be sent"],
    );
    guard.completes("send", &mail("hello"), &success("sent"));
}

#[test]
fn a_reason_that_an_sdk_sends_only_without_a_result_has_lost_the_reply_but_is_still_a_stop() {
    for reason in ["caller cancelled", "context canceled", "StandaloneCoroutine was cancelled"] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let (id, request) = guard.forwarded("send", &mail("hi"));
        guard.respond(&request, &success("sent 1"));
        guard.result_of(id);
        guard.cancel_because(id, reason);
        assert_replay(&guard.intercepted("send", &mail("hi")), "sent 1");

        let (id, request) = guard.forwarded("order", &mail("hi"));
        guard.cancel_because(id, reason);
        assert_cancelled(&guard, &request);
    }
}
