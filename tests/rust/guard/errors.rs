//! Ordinary errors, guessed timeouts, pending results and late replies, after which no person is needed.

use std::time::Duration;

use serde_json::{Value, json};

use crate::guard::harness::{ONCE, Setup, assert_error, assert_replay, failure, mail, success};

#[test]
fn a_corrected_call_is_sent_at_once_and_the_same_call_after_one_warning() {
    for error in [
        failure("no such folder"),
        success(r#"Database error: near "VALUE": syntax error"#),
        success(r#"{"ok":false,"code":17}"#),
    ] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("send", &mail("hi"), &error);
        guard.completes("send", &mail("hello"), &error);
        let warning = guard.intercepted("send", &mail("hi"));
        assert_error(&warning, &["Call 1 at 20", " s ago) returned an error", ONCE]);
        assert!(!warning.to_string().contains("retry."), "{warning}");
        guard.completes("send", &mail("hi"), &success("sent"));
        assert_eq!(setup.unresolved().len(), 0);
    }
}

#[test]
fn only_a_later_write_that_succeeded_releases_the_same_call() {
    for (tool, result, is_released) in [
        ("set", success("made the folder"), true),
        ("pay", success("paid"), true),
        ("send", success("sent"), true),
        ("read", success("nothing"), false),
        ("find_mail", success("nothing"), false),
        ("set", failure("no permission"), false),
        ("pay", success("Error: no funds"), false),
    ] {
        let setup = Setup::new();
        let mut guard = setup.start(&["--read-tool", "find_*"]);
        guard.completes("send", &mail("hi"), &failure("no such folder"));
        guard.completes(tool, &json!({}), &result);
        assert_eq!(guard.forwards("send", &mail("hi")), is_released, "{tool} {result}");
    }
}

#[test]
fn a_write_that_was_sent_before_the_error_releases_nothing() {
    for tool in ["set", "pay"] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let (id, parallel) = guard.forwarded(tool, &json!({}));
        guard.completes("send", &mail("hi"), &failure("no such folder"));
        guard.respond(&parallel, &success("done"));
        guard.result_of(id);
        assert!(!guard.forwards("send", &mail("hi")), "{tool}");
    }
}

#[test]
fn an_error_holds_the_same_call_for_ten_minutes_even_across_processes() {
    for (minutes, is_released) in [(9, false), (10, true)] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("send", &mail("hi"), &failure("no such folder"));
        guard.close();
        setup.pass_minutes(minutes);
        assert_eq!(setup.start(&[]).forwards("send", &mail("hi")), is_released, "{minutes}");
    }
}

#[test]
fn a_client_with_a_process_for_each_call_is_warned_once() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("hi"), &failure("no such folder"));
    guard.close();
    let mut guard = setup.start(&[]);
    assert_error(&guard.intercepted("send", &mail("hi")), &[ONCE]);
    guard.close();
    setup.start(&[]).completes("send", &mail("hi"), &success("sent"));
}

#[test]
fn a_protocol_error_from_a_tool_is_ordinary_unless_it_names_a_lost_outcome() {
    for (message, unresolved) in [("Entity not found", 0), ("socket hang up", 1)] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let (_, request) = guard.forwarded("send", &mail("hi"));
        guard.server_sends(&json!({ "id": request["id"], "error": { "code": -32_603, "message": message } }));
        guard.client_receives();
        assert!(!guard.forwards("send", &mail("hi")));
        assert_eq!(setup.unresolved().len(), unresolved, "{message}");
    }
}

#[test]
fn an_invalid_request_is_a_rejection_only_in_the_standard_words() {
    let inside_tool = "Cannot send 'elicitation/create': this transport context has no back-channel";
    for (message, is_rejection) in [(inside_tool, false), ("Invalid Request", true), ("", true)] {
        for (options, words) in [(&[][..], ONCE), (&["--identity", "send=to"], "unknown: escalate")] {
            let setup = Setup::new();
            let mut guard = setup.start(options);
            let (_, request) = guard.forwarded("send", &mail("hi"));

            guard.server_sends(&json!({ "id": request["id"], "error": { "code": -32_600, "message": message } }));
            guard.client_receives();

            if is_rejection {
                assert!(guard.forwards("send", &mail("hi")), "{message}");
            } else {
                assert_error(&guard.intercepted("send", &mail("hi")), &[words]);
            }
        }
    }
}

#[test]
fn an_error_that_confirms_work_costs_a_reworded_call_one_warning() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("a"), &failure("The mail was not sent, but its address is invalid"));

    guard.completes("send", &mail("b"), &failure("The mail was sent, but its label is invalid"));

    assert_error(&guard.intercepted("send", &mail("c")), &["Call 2 ", "a partial failure", ONCE]);
    assert!(guard.forwards("send", &mail("c")));
}

#[test]
fn the_last_error_of_several_attempts_costs_a_reworded_call_one_warning() {
    for (attempts, is_forwarded) in [(1, true), (5, false)] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let error = format!("giving up after {attempts} attempt(s): dial tcp 192.0.2.6:443: connection refused");

        guard.completes("send", &mail("hi"), &failure(&error));

        assert_eq!(setup.unresolved().len(), 0, "{error}");
        assert_eq!(guard.forwards("send", &mail("hello")), is_forwarded, "{error}");
    }
}

#[test]
fn an_error_that_was_not_seen_is_replayed() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    for tool in ["order", "send"] {
        let request = guard.times_out(tool, &mail("hi"));
        guard.respond(&request, &failure("text is too short"));
        guard.assert_quiet();
    }
    assert_error(&guard.intercepted("order", &mail("hello")), &["text is too short", ONCE]);
    let replay = guard.intercepted("send", &mail("hi"));
    assert_error(&replay, &["text is too short"]);
    assert!(replay["content"][1]["text"].as_str().unwrap().contains("replay"), "{replay}");
    assert_eq!(setup.unresolved().len(), 0);
}

#[test]
fn polling_a_pending_result_is_interrupted_once() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let running = success(r#"{"status":"running"}"#);
    guard.completes("send", &mail("hi"), &running);
    guard.completes("set", &json!({}), &success("done"));
    assert_error(&guard.intercepted("send", &mail("hi")), &["had not finished", ONCE]);
    for result in [&running, &running, &failure("no such job")] {
        guard.completes("send", &mail("hi"), result);
    }
    assert_error(&guard.intercepted("send", &mail("hi")), &["no such job", ONCE]);
}

#[test]
fn the_warning_about_a_poll_does_not_cover_a_later_timeout() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("hi"), &success("Still running"));
    assert!(!guard.forwards("send", &mail("hi")));
    guard.times_out("send", &mail("hi"));
    assert_error(&guard.intercepted_after_wait(&setup, "send", &mail("hello")), &["is still running"]);
}

#[test]
fn a_result_without_its_declared_output_is_unknown() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let structured = |content: Value| json!({ "content": [], "structuredContent": content });
    for (tool, result) in
        [("log", success("sent")), ("report", structured(json!({}))), ("note", structured(json!({ "result": 7 })))]
    {
        guard.completes(tool, &mail("hi"), &result);
        assert_error(&guard.intercepted(tool, &mail("hi")), &["unknown: escalate"]);
    }
}

/// A result of the tool `file`, on which only some SDKs throw.
fn with_extra_field() -> Value {
    json!({ "content": [{ "type": "text", "text": "filed as 7" }], "structuredContent": { "id": 7, "link": "/7" } })
}

#[test]
fn a_result_that_breaks_another_keyword_withholds_only_its_repeat_and_only_once() {
    for options in [&[][..], &["--strict"]] {
        let setup = Setup::new();
        let mut guard = setup.start(options);
        guard.completes("file", &mail("hi"), &with_extra_field());
        guard.completes("file", &mail("other"), &json!({ "content": [], "structuredContent": { "id": 8 } }));
        guard.completes("send", &mail("hi"), &success("sent"));
        assert_eq!(setup.unresolved(), [] as [Value; 0]);

        assert_error(&guard.intercepted("file", &mail("hi")), &["succeeded", "output schema", "filed as 7"]);
        guard.completes("file", &mail("hi"), &with_extra_field());
        guard.assert_quiet();
        setup.pass_minutes(11);
        assert!(guard.forwards("file", &mail("hi")));
    }
}

#[test]
fn a_result_that_breaks_another_keyword_needs_no_person_under_an_identity() {
    let setup = Setup::new();
    let mut guard = setup.start(&["--identity", "file=to"]);
    guard.completes("file", &mail("hi"), &with_extra_field());
    assert_eq!(guard.intercepted("file", &mail("hello"))["_meta"]["idempotentReplayed"], true);
    assert_eq!(setup.unresolved(), [] as [Value; 0]);
}

#[test]
fn a_result_that_breaks_the_protocol_withholds_its_repeat_once() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    for result in [
        json!({ "structuredContent": { "id": 7 } }),
        json!({ "content": [], "structuredContent": [7] }),
        json!({ "content": [{ "type": "text", "text": { "id": 7 } }] }),
        json!({ "content": [{ "type": "image", "data": "a-b_", "mimeType": "image/png" }] }),
    ] {
        let arguments = mail(&result.to_string());
        guard.completes("send", &arguments, &result);
        assert_error(&guard.intercepted("send", &arguments), &["succeeded", "protocol"]);
        guard.completes("send", &arguments, &success("sent"));
    }

    // This revision requires `resultType`.
    let call = json!({ "name": "send", "_meta": { "io.modelcontextprotocol/protocolVersion": "2026-07-28" } });
    guard.exchange("tools/call", &call, &json!({ "content": [], "resultType": "complete" }));
    guard.exchange("tools/call", &call, &json!({ "content": [] }));
    assert!(!guard.forwards("send", &json!({})));
}

#[test]
fn null_is_a_result_if_the_schema_allows_it() {
    let mut null = success("null");
    null["structuredContent"] = Value::Null;
    for (tool, result, is_success) in [("pop", &null, true), ("pop", &success("null"), false), ("log", &null, false)] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes(tool, &json!({}), result);
        assert_eq!(guard.forwards(tool, &json!({})), is_success, "{tool} {result}");
    }
}

#[test]
fn a_guessed_timeout_is_unknown_if_the_call_must_run_at_most_once() {
    for options in [&["--strict"][..], &["--identity", "send=to"]] {
        let setup = Setup::new();
        let mut guard = setup.start(options);
        guard.completes("send", &mail("hi"), &success("Payment API timed out"));
        assert_error(&guard.intercepted("send", &mail("hi")), &["unknown: escalate"]);
    }
}

#[test]
fn with_an_identity_an_ordinary_error_is_unknown() {
    let setup = Setup::new();
    let mut guard = setup.start(&["--identity", "send=to"]);
    guard.completes("send", &mail(""), &failure("Input validation error: text is empty"));
    guard.completes("send", &mail("hi"), &failure("text is too short"));
    assert_error(&guard.intercepted("send", &mail("hello")), &["unknown: escalate"]);
}

#[test]
fn a_reply_after_a_stated_timeout_is_not_seen() {
    let setup = Setup::new();
    let mut guard = setup.start(&["--client-timeout", "1s"]);
    let (id, request) = guard.forwarded("send", &mail("hi"));
    setup.pass(Duration::from_millis(1_100));
    guard.respond(&request, &success("sent 1"));
    guard.result_of(id);
    assert_replay(&guard.intercepted("send", &mail("hi")), "sent 1");
}

#[test]
fn a_call_is_not_unknown_while_its_client_waits() {
    let setup = Setup::new();
    let mut guard = setup.start(&["--client-timeout", "1s"]);
    let (patient, first) = guard.forwarded("send", &mail("hi"));
    let second = guard.times_out("pay", &json!({}));
    let joined = guard.call("pay", &json!({}));
    guard.times_out("order", &mail("abandoned"));
    setup.pass(Duration::from_millis(10_500));
    let states: Vec<Value> = setup.unresolved().iter().map(|call| call["state"].clone()).collect();
    assert_eq!(states, ["running", "running", "unknown"]);
    assert_error(&guard.intercepted("order", &mail("abandoned")), &["unknown: escalate"]);

    guard.cancel(patient);
    let retry = guard.call("send", &mail("hi"));
    guard.assert_quiet();
    guard.respond(&first, &success("sent 1"));
    assert_error(&guard.result_of(retry), &["sent 1", "Another write"]);
    guard.respond(&second, &success("paid"));
    assert_replay(&guard.result_of(joined), "paid");
}

#[test]
fn a_result_is_pending_if_it_says_that_its_process_is_still_running() {
    for (result, is_pending) in [
        (
            "Process started with PID 7\nInitial output:\n\nstep 1\nstep 2\nstep 3\n\u{23f3} Process is running. Read it later.",
            true,
        ),
        ("Wall time 10 s\nProcess running with session ID 7\nOutput:\na\nb\nc\nd", true),
        ("The command has not exited yet, and keeps running in the background as job 3.", true),
        (r#"{"pid":7,"output":"","isRunning":true}"#, true),
        (r#"{"pid":7,"status":"running"}"#, true),
        ("Process started with PID 7\nProcess exited with code 0", false),
        ("Stopped PID 7.\nNo process is still running.", false),
        ("Created ticket: The nightly backup job is still running on the old host", false),
    ] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        guard.completes("send", &mail("hi"), &success(result));
        assert_eq!(guard.forwards("send", &mail("hi")), !is_pending, "{result}");
    }
}

#[test]
fn the_list_masks_secrets_and_keeps_the_rest() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let key = "welcome:ann@shop.test";
    let arguments = json!({"id": u64::MAX, "apiKeys": ["made-up-value"], "idempotencyKey": key});
    guard.completes("send", &arguments, &failure("Request timed out for made-up-value"));
    for format in ["text", "json"] {
        let (_, listed, _) = setup.run(&["list", "--format", format]);
        assert!(listed.contains("timed out for [secret-1]") && !listed.contains("made-up-value"), "{listed}");
        assert!(listed.contains(key) && listed.contains(&u64::MAX.to_string()), "{listed}");
    }
}
