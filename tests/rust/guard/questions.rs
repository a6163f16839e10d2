//! Asking the person in the client, and telling them on standard error.

use std::time::Duration;

use serde_json::{Value, json};

use crate::guard::harness::{Guard, Setup, WAIT, assert_error, failure, mail, success};

/// A guard whose client has these capabilities, and whose call 1 is unknown.
fn with_unknown_call(setup: &Setup, options: &[&str], capabilities: &Value) -> Guard {
    let mut guard = setup.start(options);
    let id = guard.request("initialize", &json!({ "capabilities": capabilities }));
    guard.respond(&guard.server_receives(), &json!({}));
    guard.result_of(id);
    guard.completes("send", &mail("hi"), &failure("502 Bad Gateway"));
    guard
}

fn asking(setup: &Setup) -> Guard {
    with_unknown_call(setup, &[], &json!({ "elicitation": {} }))
}

/// Makes a call that must cause a question. Returns the call's id and the question.
fn ask(guard: &mut Guard, text: &str) -> (u64, Value) {
    let id = guard.call("send", &mail(text));
    let question = guard.client_receives();
    assert_eq!(question["method"], "elicitation/create", "{question}");
    (id, question)
}

#[track_caller]
fn assert_withdrawn(guard: &Guard, question: &Value) {
    let cancellation = guard.client_receives();
    assert_eq!(cancellation["method"], "notifications/cancelled", "{cancellation}");
    assert_eq!(cancellation["params"]["requestId"], question["id"]);
}

fn accept(outcome: &str) -> Value {
    json!({ "action": "accept", "content": { "outcome": outcome } })
}

fn answer(guard: &mut Guard, question: &Value, result: &Value) {
    guard.client_sends(&json!({ "jsonrpc": "2.0", "id": question["id"], "result": result }));
}

#[test]
fn a_call_that_did_not_happen_is_sent_again() {
    let setup = Setup::new();
    let mut guard = asking(&setup);
    let (id, question) = ask(&mut guard, "hi");
    let message = question["params"]["message"].as_str().unwrap();
    assert!(
        ["send", r#""to":"ada""#, "502 Bad Gateway", " s ago", WAIT].iter().all(|it| message.contains(it)),
        "{message}"
    );
    guard.assert_quiet();
    answer(&mut guard, &question, &accept("not-applied"));
    guard.respond(&guard.server_receives(), &success("sent"));
    assert_eq!(guard.result_of(id), success("sent"));
    assert_eq!(setup.unresolved().len(), 0);
}

#[test]
fn a_call_that_happened_is_reported_as_done() {
    let setup = Setup::new();
    let mut guard = asking(&setup);
    let (id, question) = ask(&mut guard, "hi");
    answer(&mut guard, &question, &accept("applied"));
    let result = guard.result_of(id);
    assert!(result["isError"] == false && result.to_string().contains("took effect"), "{result}");
    guard.assert_quiet();
    assert_eq!(setup.unresolved().len(), 0);
}

#[test]
fn nothing_but_a_definite_answer_authorises_a_resend() {
    let setup = Setup::new();
    let mut guard = asking(&setup);
    for mut response in [
        json!({ "result": accept("leave-open") }),
        json!({ "result": accept("no") }),
        json!({ "result": { "action": "accept" } }),
        json!({ "result": { "action": "decline", "content": { "outcome": "not-applied" } } }),
        json!({ "result": { "action": "cancel" } }),
        json!({ "error": { "code": -32_601, "message": "Method not found" } }),
    ] {
        let (id, question) = ask(&mut guard, "hi");
        response["id"] = question["id"].clone();
        guard.client_sends(&response);
        assert_error(&guard.result_of(id), &["unknown: escalate"]);
        guard.assert_quiet();
    }
    assert_eq!(setup.unresolved().len(), 1);
}

#[test]
fn a_client_without_forms_is_not_asked() {
    for capabilities in [json!({}), json!({ "elicitation": { "url": {} } })] {
        let setup = Setup::new();
        let mut guard = with_unknown_call(&setup, &[], &capabilities);
        assert_error(&guard.intercepted("send", &mail("hi")), &["unknown: escalate"]);
    }
}

#[test]
fn a_retry_after_a_cancellation_is_asked_again_and_the_cancelled_call_is_not_sent() {
    let setup = Setup::new();
    let mut guard = asking(&setup);
    let (first, dropped) = ask(&mut guard, "hi");
    guard.cancel(first);
    let retry = guard.call("send", &mail("hi"));
    assert_withdrawn(&guard, &dropped);
    let question = guard.client_receives();
    answer(&mut guard, &dropped, &json!({ "action": "cancel" }));
    answer(&mut guard, &question, &accept("not-applied"));
    guard.respond(&guard.server_receives(), &success("sent"));
    assert_eq!(guard.result_of(retry), success("sent"));
    guard.assert_quiet();
}

#[test]
fn a_retry_is_asked_again_even_if_the_client_never_cancels() {
    let setup = Setup::new();
    let mut guard = with_unknown_call(&setup, &["--client-timeout", "1s"], &json!({ "elicitation": {} }));
    let (_, dropped) = ask(&mut guard, "hi");
    // The guard notes the time after it has written the question, and then shares it for half of the timeout.
    guard.assert_quiet();
    setup.pass(Duration::from_millis(600));
    guard.call("send", &mail("hi"));
    assert_withdrawn(&guard, &dropped);
    assert_eq!(guard.client_receives()["method"], "elicitation/create");
}

#[test]
fn parallel_retries_share_a_question() {
    let setup = Setup::new();
    let mut guard = asking(&setup);
    let retries = [guard.call("send", &mail("hi")), guard.call("send", &mail("hi"))];
    let question = guard.client_receives();
    guard.assert_quiet();
    answer(&mut guard, &question, &accept("not-applied"));
    guard.respond(&guard.server_receives(), &success("sent"));
    for id in retries {
        assert_eq!(guard.result_of(id)["content"][0]["text"], "sent");
    }
    guard.assert_quiet();
}

#[test]
fn resolving_in_a_terminal_withdraws_the_question_and_releases_the_call() {
    for finding in ["--applied", "--not-applied"] {
        let setup = Setup::new();
        let mut guard = asking(&setup);
        let (id, question) = ask(&mut guard, "hi");
        assert_eq!(setup.run(&["resolve", "1", finding]).0, 0);
        assert_withdrawn(&guard, &question);
        if finding == "--not-applied" {
            guard.respond(&guard.server_receives(), &success("sent"));
        }
        assert_ne!(guard.result_of(id)["isError"], true);
        guard.assert_quiet();
    }
}

#[test]
fn an_answer_about_an_earlier_send_does_not_release_a_later_one() {
    let setup = Setup::new();
    let mut guard = asking(&setup);
    let (_, stale) = ask(&mut guard, "hi");
    assert_eq!(setup.run(&["resolve", "1", "--not-applied"]).0, 0);
    assert_withdrawn(&guard, &stale);
    guard.respond(&guard.server_receives(), &failure("504 Gateway Timeout"));
    guard.client_receives();
    answer(&mut guard, &stale, &accept("not-applied"));
    let (_, question) = ask(&mut guard, "hi");
    assert!(question["params"]["message"].as_str().unwrap().contains("504"));
    guard.assert_quiet();
}

#[test]
fn a_strict_guard_asks_before_another_call() {
    let setup = Setup::new();
    let mut guard = with_unknown_call(&setup, &["--strict"], &json!({ "elicitation": { "form": {}, "url": {} } }));
    let (_, question) = ask(&mut guard, "hello");
    answer(&mut guard, &question, &accept("not-applied"));
    assert_eq!(guard.server_receives()["params"]["arguments"], mail("hello"));
}

#[test]
fn without_a_handshake_the_question_is_a_request_for_input() {
    let setup = Setup::new();
    let mut guard = with_unknown_call(&setup, &[], &json!({}));
    let meta = json!({ "io.modelcontextprotocol/clientCapabilities": { "elicitation": {} } });
    let call = json!({ "name": "send", "arguments": mail("hi"), "_meta": meta });
    let answer = |guard: &mut Guard, response: Value| {
        let id = guard.request("tools/call", &call);
        let result = guard.result_of(id);
        assert_eq!(result["resultType"], "input_required");
        let (name, question) = result["inputRequests"].as_object().unwrap().iter().next().unwrap();
        assert_eq!(question["method"], "elicitation/create");
        let mut answered = call.clone();
        answered["inputResponses"] = json!({ name: response });
        answered["requestState"] = result["requestState"].clone();
        guard.request("tools/call", &answered)
    };
    let declined = answer(&mut guard, json!({ "action": "decline" }));
    assert_error(&guard.result_of(declined), &["unknown: escalate"]);
    answer(&mut guard, accept("not-applied"));
    assert_eq!(guard.server_receives()["params"], call);
}

#[test]
fn each_withheld_or_refused_call_is_logged_without_its_arguments() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("secret"), &failure("502 Bad Gateway"));
    for text in ["secret", "other"] {
        guard.intercepted("send", &mail(text));
    }
    let log = [guard.log_line(), guard.log_line()];
    assert!(log[0].contains("refused send") && log[0].contains("retryscope guard resolve 1 --journal"), "{log:?}");
    assert!(log[1].contains("withheld send once") && !log.concat().contains("secret"), "{log:?}");
}
