//! Calls that return a task handle.

use serde_json::{Value, json};

use crate::guard::harness::{Guard, ONCE, Setup, assert_error, mail, success};

fn handle(id: &str) -> Value {
    json!({ "resultType": "task", "taskId": id })
}

/// A guard whose call has returned the handle `t`.
fn with_task(setup: &Setup) -> Guard {
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("hi"), &handle("t"));
    guard
}

#[test]
fn a_task_is_running_until_its_result_is_fetched() {
    let capabilities = json!({ "extensions": { "io.modelcontextprotocol/tasks": {} } });
    let extension = json!({ "name": "send", "_meta": { "io.modelcontextprotocol/clientCapabilities": capabilities } });
    let completed = json!({ "taskId": "t", "status": "completed", "result": success("sent") });
    for (call, handle, method, end) in [
        (json!({ "name": "send", "task": {} }), json!({ "task": { "taskId": "t" } }), "tasks/result", success("sent")),
        (extension, json!({ "resultType": "task", "taskId": "t" }), "tasks/get", completed),
    ] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let task = json!({ "taskId": "t" });
        assert_eq!(guard.exchange("tools/call", &call, &handle), handle);
        guard.exchange("tasks/get", &task, &json!({ "taskId": "t", "status": "working" }));
        let retry = guard.request("tools/call", &call);
        assert_eq!(guard.result_of(retry), handle);
        assert_error(&guard.intercepted("send", &json!({})), &["still running"]);

        // A task can outlive the guard.
        guard.kill();
        let mut guard = setup.start(&[]);
        assert_eq!(setup.unresolved()[0]["state"], "unknown");
        assert_eq!(guard.exchange(method, &task, &end), end);
        guard.completes("send", &json!({}), &success("sent again"));
    }
}

#[test]
fn a_task_that_failed_or_was_cancelled_may_have_taken_effect() {
    for (status, message, expected) in [
        ("cancelled", "by request", "was stopped"),
        ("failed", "no such folder", "returned an error"),
        ("failed", "upstream timed out", "unknown: escalate"),
    ] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("send", &mail("hi"), &json!({ "resultType": "task", "taskId": "t" }));
        let end = json!({ "taskId": "t", "status": status, "statusMessage": message });
        guard.exchange("tasks/get", &json!({ "taskId": "t" }), &end);
        assert_error(&guard.intercepted("send", &mail("hi")), &[expected, message]);
    }
}

#[test]
fn a_client_that_stops_waiting_for_a_task_may_retry_it() {
    let task = json!({ "taskId": "t" });
    for acknowledgement in [None, Some(json!({})), Some(json!({ "taskId": "t", "status": "cancelled" }))] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("send", &mail("hi"), &json!({ "task": task }));
        if let Some(acknowledgement) = &acknowledgement {
            guard.exchange("tasks/cancel", &task, acknowledgement);
        } else {
            let id = guard.request("tasks/result", &task);
            guard.server_receives();
            guard.cancel(id);
            guard.server_receives();
        }
        assert_error(&guard.intercepted("send", &mail("hello")), &["not sent"]);
    }
}

#[test]
fn the_handle_of_a_cancelled_task_is_not_shared() {
    for is_cancelled_by_client in [true, false] {
        let setup = Setup::new();
        let mut guard = with_task(&setup);
        if is_cancelled_by_client {
            guard.exchange("tasks/cancel", &json!({ "taskId": "t" }), &json!({}));
        } else {
            let status = json!({ "taskId": "t", "status": "cancelled" });
            guard.server_sends(&json!({ "method": "notifications/tasks/status", "params": status }));
            guard.client_receives();
        }
        assert_eq!(setup.unresolved().len(), 0);
        assert_error(&guard.intercepted("send", &mail("hi")), &["was stopped", ONCE]);
        guard.completes("send", &mail("hi"), &handle("u"));
    }
}

#[test]
fn the_handle_of_an_expired_or_forgotten_task_is_not_shared() {
    for (result, minutes, expected) in [
        (json!({ "resultType": "task", "taskId": "t", "ttlMs": 60_000 }), 2, "has expired"),
        (json!({ "task": { "taskId": "t", "ttl": 60_000 } }), 2, "has expired"),
        (json!({ "task": { "taskId": "t", "ttl": null } }), 11, "as a task"),
    ] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("send", &mail("hi"), &result);
        guard.assert_quiet();
        setup.pass_minutes(minutes);
        assert_error(&guard.intercepted("send", &mail("hi")), &[expected, ONCE]);
        guard.completes("send", &mail("hi"), &handle("u"));
    }
}

#[test]
fn a_poll_can_extend_the_life_of_a_handle() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("hi"), &json!({ "resultType": "task", "taskId": "t", "ttlMs": 60_000 }));
    guard.assert_quiet();
    setup.pass_minutes(60);
    guard.exchange("tasks/get", &json!({ "taskId": "t" }), &json!({ "status": "working", "ttlMs": null }));
    assert_error(&guard.intercepted("send", &mail("hi")), &["still running as task"]);
}

#[test]
fn a_task_that_the_server_no_longer_knows_is_unknown() {
    for (method, code, message, state) in [
        ("tasks/get", -32_602, "Failed to retrieve task", "unknown"),
        ("tasks/get", -32_603, "Task with ID t not found", "unknown"),
        ("tasks/result", -32_603, "Task with ID t not found", "unknown"),
        ("tasks/get", -32_603, "The task store is busy", "running"),
    ] {
        let setup = Setup::new();
        let mut guard = with_task(&setup);
        guard.request(method, &json!({ "taskId": "t" }));
        let poll = guard.server_receives();
        guard.server_sends(&json!({ "id": poll["id"], "error": { "code": code, "message": message } }));
        guard.client_receives();
        assert_eq!(setup.unresolved()[0]["state"], state, "{message}");
        let expected = if state == "unknown" { "unknown: escalate" } else { "still running as task" };
        assert_error(&guard.intercepted("send", &mail("hi")), &[expected]);
    }
}

#[test]
fn after_another_write_the_call_is_withheld_until_its_task_ends() {
    let setup = Setup::new();
    let mut guard = with_task(&setup);
    guard.completes("set", &json!({}), &success("ok"));
    for _ in 0..2 {
        assert_error(&guard.intercepted("send", &mail("hi")), &["not sent while the earlier call is running"]);
    }
    guard.exchange("tasks/result", &json!({ "taskId": "t" }), &success("sent"));
    guard.completes("send", &mail("hi"), &handle("u"));
}

#[test]
fn tasks_with_one_id_in_two_environments_end_separately() {
    let setup = Setup::new();
    let [mut staging, mut production] = ["staging", "production"].map(|database| setup.start_for(database, &[]));
    staging.completes("send", &mail("hi"), &handle("t"));
    production.completes("send", &mail("hi"), &handle("t"));
    staging.exchange("tasks/result", &json!({ "taskId": "t" }), &success("sent"));
    let open: Vec<_> = setup.unresolved().iter().map(|call| call["id"].clone()).collect();
    assert_eq!(open, ["2"]);

    // A restart may change the environment.
    production.kill();
    setup.start_for("restarted", &[]).exchange("tasks/result", &json!({ "taskId": "t" }), &success("sent"));
    assert_eq!(setup.unresolved().len(), 0);
}

#[test]
fn the_resend_of_a_cancelled_task_is_answered_at_once() {
    let setup = Setup::new();
    let mut guard = setup.start(&["--identity", "pay=amount", "--trust-keys", "--client-timeout", "1h"]);
    let payment = json!({ "amount": 5 });
    let first = guard.completes("pay", &payment, &handle("t"));
    guard.exchange("tasks/cancel", &json!({ "taskId": "t" }), &json!({}));
    assert_eq!(guard.completes("pay", &payment, &success("paid")), first);
}

#[test]
fn the_result_of_a_task_is_checked_against_the_output_schema() {
    for (content, is_valid) in [(json!({ "id": 7 }), true), (json!({ "id": 7, "link": "/7" }), false)] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("file", &mail("hi"), &handle("t"));
        let result = json!({ "content": [], "structuredContent": content });
        guard.exchange("tasks/result", &json!({ "taskId": "t" }), &result);
        assert_eq!(guard.forwards("file", &mail("hi")), is_valid, "{content}");
    }
}
