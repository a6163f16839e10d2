//! What passes through unchanged, the parts of MCP that are not final results, and the limits.

use serde_json::{Value, json};

use crate::guard::harness::{Guard, Setup, assert_error, assert_replay, failure, mail, success, tools};

#[test]
fn other_messages_pass_byte_for_byte() {
    let setup = Setup::new();
    let mut guard = setup.start(&["--read-tool", "find_*"]);
    for line in [
        r#"{ "jsonrpc": "2.0", "id": 1e2, "method": "initialize", "params": {"z": 1.10, "a": "\ud800"} }"#,
        r#"{"id":"r","method":"tools/call","params":{"name":"read","arguments":{"n":123456789012345678901234}}}"#,
        r#"{"method":"notifications/cancelled","params":{"requestId":"r"}}"#,
        r#"{"id":"s", "method":"tools/call","params":{"name":"set"}}"#,
        r#"{"id":"f", "method":"tools/call","params":{"name":"find_mail"}}"#,
        r#"[{"id":1,"method":"ping"}, {"id":2,"method":"tools/call","params":{"name":"read"}}]"#,
        r#"{"id":0, "result":{"action":"accept"}}"#,
        r#"{"id":0, "method":"elicitation/create"}"#,
        "not JSON",
    ] {
        guard.client_sends(line);
        assert_eq!(guard.server_line(), line);
        guard.server_sends(line);
        assert_eq!(guard.client_line(), line);
    }
}

#[test]
fn reads_are_fresh_even_after_a_timeout_or_an_error() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("read", &json!({}), &failure("timed out"));
    guard.completes("read", &json!({}), &success("0 sent"));
    guard.times_out("send", &mail("hi"));
    guard.completes("read", &json!({}), &success("1 sent"));
}

#[test]
fn a_guarded_call_keeps_every_digit() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    for amount in ["123456789012345678901234", "123456789012345678901235"] {
        guard.client_sends(&format!(
            r#"{{"id":"{amount}","method":"tools/call","params":{{"name":"pay","arguments":{{"amount":{amount}}}}}}}"#
        ));
        assert!(guard.server_line().contains(amount));
    }
}

#[test]
fn the_guard_lists_the_tools_if_the_client_has_not() {
    let setup = Setup::new();
    let mut guard = Guard::spawn(setup.program(), &[], "server");
    let meta = json!({
        "io.modelcontextprotocol/protocolVersion": "2026-07-28",
        "io.modelcontextprotocol/clientCapabilities": {},
    });
    guard.request("tools/call", &json!({ "name": "pay", "_meta": meta }));
    guard.respond(&guard.server_receives(), &json!({ "tools": [], "nextCursor": "2" }));
    let list = guard.server_receives();
    assert_eq!(list["params"], json!({ "_meta": meta, "cursor": "2" }));
    guard.respond(&list, &tools());
    let call = guard.server_receives();
    assert!(call["params"]["arguments"]["idempotency_key"].is_string() && call["params"]["_meta"] == meta, "{call}");
    guard.assert_quiet();

    guard.server_sends(r#"{"method":"notifications/tools/list_changed"}"#);
    guard.client_receives();
    let id = guard.call("read", &json!({}));
    guard.respond(&guard.server_receives(), &json!({ "tools": [{ "name": "read" }] }));
    guard.respond(&guard.server_receives(), &failure("timed out"));
    guard.result_of(id);
    assert_error(&guard.intercepted("read", &json!({})), &["unknown"]);
}

#[test]
fn the_guard_lists_again_if_the_tools_change_between_pages() {
    let setup = Setup::new();
    let mut guard = Guard::spawn(setup.program(), &[], "server");
    guard.call("pay", &json!({}));
    guard.respond(&guard.server_receives(), &json!({ "tools": tools()["tools"], "nextCursor": "2" }));
    let second_page = guard.server_receives();
    guard.server_sends(r#"{"method":"notifications/tools/list_changed"}"#);
    guard.client_receives();
    guard.respond(&second_page, &json!({ "tools": [] }));

    let list = guard.server_receives();
    assert!(list["method"] == "tools/list" && list["params"]["cursor"].is_null(), "{list}");
    guard.respond(&list, &tools());
    let call = guard.server_receives();
    assert!(call["params"]["arguments"]["idempotency_key"].is_string(), "{call}");
}

#[test]
fn a_write_that_the_guard_cannot_follow_is_refused() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    for (line, pointer) in [
        (r#"[{"id":1,"method":"tools/call","params":{"name":"send"}}]"#, "/0/error"),
        (r#"{"id":1,"method":"tools\/call","params":{"name":"send","arguments":{"n":NaN}}}"#, "/error"),
        (r#"{"id":1,"method":"tools/call","params":{"name":"send","arguments":{"n":1e400}}}"#, "/error"),
    ] {
        guard.client_sends(line);
        assert!(guard.client_receives().pointer(pointer).unwrap().to_string().contains("not sent"), "{line}");
    }
    guard.client_sends(r#"{"method":"tools/call","params":{"name":"send"}}"#);
    guard.assert_quiet();
}

#[test]
fn a_request_for_input_is_not_a_result_and_keeps_the_key() {
    let setup = Setup::new();
    let mut guard = setup.start(&["--strict", "--identity", "pay=amount"]);
    let payment = json!({ "amount": 5 });
    let first = guard.completes("pay", &payment, &json!({ "resultType": "input_required", "requestState": "s" }));
    let answers = json!({ "name": "pay", "arguments": payment, "requestState": "s", "inputResponses": { "ok": {} } });
    guard.request("tools/call", &answers);
    let second = &guard.server_receives()["params"];
    assert_eq!((&second["arguments"], &second["inputResponses"]), (&first, &answers["inputResponses"]));
}

#[test]
fn progress_goes_to_the_request_that_waits() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let call = |token| json!({ "name": "send", "arguments": mail("hi"), "_meta": { "progressToken": token } });
    let progress = |token| json!({ "method": "notifications/progress", "params": { "progressToken": token } });
    let first = guard.request("tools/call", &call("a"));
    guard.server_receives();
    guard.cancel(first);
    guard.assert_quiet();
    guard.server_sends(&progress("a"));
    guard.assert_quiet();
    guard.request("tools/call", &call("b"));
    guard.assert_quiet();
    guard.server_sends(&progress("a"));
    assert_eq!(guard.client_receives(), progress("b"));
}

#[test]
fn a_reused_request_id_does_not_take_the_result_of_a_write() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (id, write) = guard.forwarded("send", &mail("hi"));
    guard.cancel(id);
    guard.client_sends(&json!({ "id": id, "method": "tools/call", "params": { "name": "read" } }));
    let read = guard.server_receives();
    guard.respond(&write, &success("sent"));
    guard.respond(&read, &success("read"));
    assert_eq!(guard.result_of(id), success("read"));
    assert_replay(&guard.intercepted("send", &mail("hi")), "sent");
}

#[test]
#[ignore = "slow: it sends two messages of 16 MiB, and 256 calls"]
fn limits_refuse_a_call_and_leave_the_guard_running() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let huge = "x".repeat(16 * 1024 * 1024);
    guard.client_sends(&format!(r#"{{"id":"huge","method":"tools/call","params":{{"name":"send","text":"{huge}"}}}}"#));
    assert!(guard.client_line().contains("more than 16777216 bytes"));
    let (id, request) = guard.forwarded("order", &mail("hi"));
    guard.server_sends(&format!(r#"{{"id":{},"result":{{"text":"{huge}"}}}}"#, request["id"]));
    assert_error(&guard.result_of(id), &["unknown: escalate", "because it has more than 16777216 bytes"]);

    for number in 0..256 {
        guard.call("send", &mail(&number.to_string()));
        guard.server_receives();
    }
    assert_error(&guard.intercepted("send", &mail("one more")), &["not sent", "256 calls"]);
    guard.completes("read", &json!({}), &success("fine"));
}

#[test]
fn bad_usage_exits_with_2_and_a_server_gives_its_own_status() {
    let setup = Setup::new();
    for (arguments, problem) in [
        (&[][..], "COMMAND"),
        (&["--", "no-such-server"], "no-such-server cannot be started"),
        (&["--identity", "send", "--", "cat"], "create_issue=repo,title"),
        (&["--identity", "a=b", "--identity", "a=c", "--", "cat"], "twice"),
        (&["--client-timeout", "0s", "--", "cat"], "at least 1ms"),
        (&["resolve", "1"], "--applied"),
        (&["resolve", "1", "--applied", "--not-applied"], "cannot be used with"),
        (&["resolve", "1", "--applied"], "there is no call 1"),
    ] {
        let (status, output, errors) = setup.run(arguments);
        assert!(status == 2 && output.is_empty() && errors.contains(problem), "{arguments:?}: {status} {errors}");
    }
    let mut program = setup.program();
    program.args(["--", "sh", "-c", "exit 7"]).stdin(std::process::Stdio::piped()).stdout(std::process::Stdio::null());
    let mut guard = program.spawn().unwrap();
    let _input = guard.stdin.take();
    assert_eq!(guard.wait().unwrap().code(), Some(7));
}

#[test]
fn text_that_is_not_valid_unicode_blocks_nothing() {
    use std::io::Write as _;
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    for (tool, text) in [("send", &b"caf\xe9"[..]), ("send", br"cut \ud83d"), ("read", b"caf\xe9")] {
        let params = format!(r#"{{"name":"{tool}","arguments":{{"text":"cut \ud83d"}}}}"#);
        guard.client_sends(&format!(r#"{{"id":"c","method":"tools/call","params":{params}}}"#));
        let request: Value = serde_json::from_str(&guard.server_line().replace(r"cut \ud83d", "unchanged")).unwrap();
        assert_eq!(request["params"]["arguments"]["text"], "unchanged");
        let start = format!(r#"{{"id":{},"result":{{"content":[{{"type":"text","text":""#, request["id"]);
        (&guard.socket).write_all(&[start.as_bytes(), text, b"\"}]}}\n"].concat()).unwrap();
        assert!(guard.client_line().contains(r#""id":"c""#));
        guard.assert_quiet();
        assert_eq!(setup.unresolved().len(), 0);
    }
}

#[test]
fn a_response_to_an_earlier_request_does_not_end_a_listing() {
    let setup = Setup::new();
    let mut guard = Guard::spawn(setup.program(), &[], "server");
    guard.call("pay", &json!({}));
    let first_page = guard.server_receives();
    guard.respond(&first_page, &json!({ "tools": [], "nextCursor": "2" }));
    let second_page = guard.server_receives();

    guard.respond(&first_page, &json!({ "tools": [] }));
    guard.respond(&second_page, &tools());
    let call = guard.server_receives();
    assert!(call["params"]["arguments"]["idempotency_key"].is_string(), "{call}");
}

#[test]
fn white_space_does_not_cut_a_quoted_response_short() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let id = guard.call("send", &mail("a"));
    guard.respond(&guard.server_receives(), &failure(&format!("timed out{}id 7", " ".repeat(5_000))));
    guard.result_of(id);
    assert_error(&guard.intercepted("send", &mail("a")), &["timed out id 7"]);
}

#[test]
fn the_refusal_of_deep_arguments_names_the_limit() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let call = |id: u32, levels: usize| {
        let [open, close] = ["[", "]"].map(|bracket| bracket.repeat(levels - 1));
        let params = format!(r#"{{"name":"send","arguments":{{"to":{open}"[[\""{close}}}}}"#);
        format!(r#"{{"jsonrpc":"2.0","id":{id},"method":"tools/call","params":{params}}}"#)
    };

    guard.client_sends(&call(1, 126));
    assert!(guard.server_line().contains(&"[".repeat(125)));

    for (id, levels) in [(2, 127), (3, 200), (4, 100_000)] {
        guard.client_sends(&call(id, levels));
        let refusal = guard.client_receives();
        assert_eq!(refusal["id"], id);
        assert!(refusal["error"]["message"].as_str().unwrap().contains("at most 126 levels"), "{refusal}");
    }
    guard.assert_quiet();
}
