//! Version 1 of the Python SDK times out without cancelling, and some frameworks make it do so after 5 s.

use std::thread;
use std::time::Duration;

use serde_json::json;

use super::harness::{Guard, ONCE, SHORT, Setup, assert_error, mail, success};

/// The guard's limit is 4.5 s. A busy machine only makes a reply slower.
const SLOW: Duration = Duration::from_millis(4_600);

fn start(client_name: &str, options: &[&str]) -> (Guard, Setup) {
    let setup = Setup::new();
    let mut guard = setup.start(options);
    guard.exchange("initialize", &json!({ "clientInfo": { "name": client_name } }), &json!({}));
    (guard, setup)
}

/// Each guard gets a slow reply from its tool, and all wait together.
fn complete_slowly<const N: usize>(mut guards: [(&mut Guard, &str); N]) {
    let calls = guards.each_mut().map(|(guard, tool)| guard.forwarded(tool, &mail("hi")));
    thread::sleep(SLOW);
    for ((guard, _), (id, request)) in guards.into_iter().zip(calls) {
        guard.respond(&request, &success("sent as m-7"));
        assert_eq!(guard.result_of(id), success("sent as m-7"));
    }
}

#[test]
fn only_the_python_sdks_repeat_of_a_slow_call_gets_a_warning_and_only_the_first_time() {
    let (mut python, _setup) = start("mcp", &[]);
    let (mut strict, strict_setup) = start("mcp", &["--strict"]);
    let (mut stated, _setup) = start("mcp", &["--client-timeout", "59s"]);
    let (mut other, _setup) = start("mcp-inspector", &[]);
    let (mut building, _setup) = start("mcp", &[]);
    let (mut exporting, _setup) = start("mcp", &[]);

    complete_slowly([
        (&mut python, "send"),
        (&mut strict, "send"),
        (&mut stated, "send"),
        (&mut other, "send"),
        (&mut building, "build"),
        (&mut exporting, "export"),
    ]);

    assert!(stated.forwards("send", &mail("hi")));
    assert!(other.forwards("send", &mail("hi")));
    assert!(building.forwards("build", &mail("hi")));
    assert_error(&exporting.intercepted("export", &mail("hi")), &[ONCE]);
    for guard in [&mut python, &mut strict] {
        for words in [SHORT, ONCE] {
            assert_error(&guard.intercepted("send", &mail("hi")), &["after a long wait", "sent as m-7", words]);
        }
    }
    assert_eq!(strict_setup.unresolved().len(), 0);
    assert!(strict.forwards("send", &mail("bye")));

    for _ in 0..2 {
        complete_slowly([(&mut python, "send")]);
    }
    assert!(python.forwards("send", &mail("hi")));
}

#[test]
fn a_stateless_client_names_itself_in_each_request() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let meta = json!({ "io.modelcontextprotocol/clientInfo": { "name": "mcp" } });
    let id = guard.request("tools/call", &json!({ "name": "send", "arguments": mail("hi"), "_meta": meta }));
    let request = guard.server_receives();

    thread::sleep(SLOW);
    guard.respond(&request, &success("sent"));
    guard.result_of(id);

    assert_error(&guard.intercepted("send", &mail("hi")), &[SHORT]);
}

#[test]
fn the_python_sdks_repeat_of_a_quick_call_is_sent() {
    let (mut guard, _setup) = start("mcp", &[]);

    for _ in 0..3 {
        guard.completes("send", &mail("hi"), &success("sent"));
    }
}
