//! Identical calls at one moment are no retries. One effect must not answer them all.

use serde_json::{Value, json};

use super::harness::{Guard, REPEATED, Setup, assert_error, assert_replay, failure, mail, success};

/// Makes a call that must wait for the running call.
fn waiting_call(guard: &mut Guard, tool: &str, arguments: &Value) -> u64 {
    let id = guard.call(tool, arguments);
    guard.assert_quiet();
    id
}

fn copy(guard: &mut Guard) -> u64 {
    waiting_call(guard, "send", &mail("hi"))
}

#[test]
fn only_the_first_of_three_gets_the_success() {
    for options in [&[][..], &["--strict"], &["--trust-keys"]] {
        let setup = Setup::new();
        let mut guard = setup.start(options);
        let (first, request) = guard.forwarded("send", &mail("hi"));
        let copies = [copy(&mut guard), copy(&mut guard)];

        guard.respond(&request, &success("item 1"));

        assert_eq!(guard.result_of(first), success("item 1"));
        for id in copies {
            assert_error(&guard.result_of(id), &["item 1", REPEATED]);
        }
        assert_eq!(setup.unresolved().len(), 0);
    }
}

#[test]
fn the_copys_retry_is_withheld_until_a_different_call_and_ten_seconds() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (first, request) = guard.forwarded("send", &mail("hi"));
    let second = copy(&mut guard);
    guard.respond(&request, &success("item 1"));
    guard.result_of(first);
    guard.result_of(second);

    assert_error(&guard.intercepted("send", &mail("hi")), &["item 1", REPEATED]);
    let mut elsewhere = setup.start_in("elsewhere", &[]);
    elsewhere.completes("send", &mail("hi"), &success("item 2"));
    elsewhere.assert_quiet();
    guard.completes("send", &mail("other"), &success("item 3"));
    guard.assert_quiet();
    setup.pass_seconds(10);

    assert!(guard.forwards("send", &mail("hi")));
}

#[test]
fn a_copy_through_another_guard_is_warned_too() {
    let setup = Setup::new();
    let [mut one, mut another] = [setup.start(&[]), setup.start(&[])];
    let (first, request) = one.forwarded("send", &mail("hi"));
    let second = copy(&mut another);

    one.respond(&request, &success("item 1"));
    assert_eq!(one.result_of(first), success("item 1"));
    one.close();

    assert_error(&another.result_of(second), &["item 1", REPEATED]);
}

#[test]
fn a_cancelled_copy_neither_stops_the_call_nor_leaves_a_doubt() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (first, request) = guard.forwarded("send", &mail("hi"));
    let [second, third] = [copy(&mut guard), copy(&mut guard)];

    guard.cancel_because(second, "caller cancelled");
    guard.assert_quiet();
    guard.respond(&request, &success("item 1"));

    assert_eq!(guard.result_of(first), success("item 1"));
    assert_error(&guard.result_of(third), &[REPEATED]);
    assert!(guard.forwards("send", &mail("other")));
}

#[test]
fn a_rewording_is_warned_only_if_the_guard_of_a_waiting_copy_has_died() {
    for has_died in [false, true] {
        let setup = Setup::new();
        let [mut one, mut another] = [setup.start(&[]), setup.start(&[])];
        one.forwarded("send", &mail("hi"));
        copy(&mut another);
        let mut third = setup.start(&[]);

        if has_died {
            another.kill();
            assert_error(&third.intercepted_after_wait(&setup, "send", &mail("hello")), &["is still running"]);
        } else {
            assert!(third.forwards("send", &mail("hello")));
        }
    }
}

#[test]
fn a_copy_shares_if_the_first_request_is_cancelled() {
    for reason in ["Request timed out", "caller cancelled", "AbortError"] {
        for has_own_guard in [false, true] {
            let setup = Setup::new();
            let [mut one, mut another] = [setup.start(&[]), setup.start(&[])];
            let (first, request) = one.forwarded("send", &mail("hi"));
            let second = copy(if has_own_guard { &mut another } else { &mut one });

            one.cancel_because(first, reason);
            one.assert_quiet();
            one.respond(&request, &success("sent"));

            assert_replay(&if has_own_guard { &another } else { &one }.result_of(second), "sent");
        }
    }
}

#[test]
fn a_copy_shares_if_the_first_client_disconnects() {
    let setup = Setup::new();
    let [mut one, mut another] = [setup.start(&[]), setup.start(&[])];
    let (_, request) = one.forwarded("send", &mail("hi"));
    let second = copy(&mut another);

    one.process.stdin = None;
    setup.wait_until("overdue_at < 1 << 62");
    one.respond(&request, &success("sent"));

    assert_replay(&another.result_of(second), "sent");
}

#[test]
fn stopping_the_call_and_its_copy_reaches_the_server() {
    for is_copy_stopped_first in [false, true] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let mut ids = [guard.forwarded("send", &mail("hi")).0, copy(&mut guard)];
        if is_copy_stopped_first {
            ids.reverse();
        }

        for id in ids {
            guard.cancel_because(id, "AbortError");
        }

        assert_eq!(guard.server_receives()["method"], "notifications/cancelled");
    }
}

#[test]
fn a_repeat_shares_if_it_is_later_or_has_an_identity_or_the_clients_key() {
    let keyed = json!({ "amount": 5, "idempotency_key": "a" });
    for (seconds, options, tool, arguments) in [
        (1, &[][..], "send", &mail("hi")),
        (0, &["--identity", "send=to"], "send", &mail("hi")),
        (0, &[], "pay", &keyed),
    ] {
        let setup = Setup::new();
        let mut guard = setup.start(options);
        let (first, request) = guard.forwarded(tool, arguments);
        setup.pass_seconds(seconds);
        let second = waiting_call(&mut guard, tool, arguments);

        guard.respond(&request, &success("done"));

        assert_eq!(guard.result_of(first), success("done"));
        assert_replay(&guard.result_of(second), "done");
    }
}

#[test]
fn a_key_that_the_guard_adds_makes_no_retry() {
    let setup = Setup::new();
    let mut guard = setup.start(&["--trust-keys"]);
    let payment = json!({ "amount": 5 });
    let (first, request) = guard.forwarded("pay", &payment);
    let second = waiting_call(&mut guard, "pay", &payment);

    guard.respond(&request, &success("paid"));

    guard.result_of(first);
    assert_error(&guard.result_of(second), &["paid", REPEATED]);
}

#[test]
fn a_copy_shares_an_error() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (first, request) = guard.forwarded("send", &mail("hi"));
    let second = copy(&mut guard);

    guard.respond(&request, &failure("no such queue"));

    for id in [first, second] {
        assert_error(&guard.result_of(id), &["no such queue"]);
    }
}

#[test]
fn identical_calls_in_quick_succession_are_all_sent() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);

    for item in ["item 1", "item 2", "item 3"] {
        guard.completes("send", &mail("hi"), &success(item));
    }
}

#[test]
fn a_copy_does_not_get_the_first_calls_task() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let call = json!({ "name": "send", "task": {} });
    let first = guard.request("tools/call", &call);
    let request = guard.server_receives();
    guard.request("tools/call", &call);
    guard.assert_quiet();

    guard.respond(&request, &json!({ "task": { "taskId": "t" } }));

    assert_eq!(guard.result_of(first)["task"]["taskId"], "t");
    assert!(guard.client_receives()["error"]["message"].as_str().unwrap().contains("still running as a task"));
}
