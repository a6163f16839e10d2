//! Version 1 of the Python SDK times out without cancelling, and some frameworks make it do so after 5 s.

use std::time::Duration;

use serde_json::json;

use super::harness::{Guard, ONCE, SHORT, Setup, assert_error, mail, success};

// The guard's limit is 4.5 s.
const QUICK: Duration = Duration::from_millis(4_400);
const SLOW: Duration = Duration::from_millis(4_600);

fn start(client_name: &str, options: &[&str]) -> (Guard, Setup) {
    let setup = Setup::new();
    let mut guard = setup.start(options);
    guard.exchange("initialize", &json!({ "clientInfo": { "name": client_name } }), &json!({}));
    (guard, setup)
}

fn complete_after(delay: Duration, setup: &Setup, guard: &mut Guard, tool: &str) {
    let (id, request) = guard.forwarded(tool, &mail("hi"));
    setup.pass(delay);
    guard.respond(&request, &success("sent as m-7"));
    assert_eq!(guard.result_of(id), success("sent as m-7"));
}

fn after_slow_call(client_name: &str, options: &[&str], tool: &str) -> (Guard, Setup) {
    let (mut guard, setup) = start(client_name, options);
    complete_after(SLOW, &setup, &mut guard, tool);
    (guard, setup)
}

#[test]
fn only_the_python_sdks_repeat_of_a_slow_call_gets_a_warning_and_only_the_first_time() {
    let (mut python, python_setup) = after_slow_call("mcp", &[], "send");
    let (mut strict, strict_setup) = after_slow_call("mcp", &["--strict"], "send");
    let (mut stated, _setup) = after_slow_call("mcp", &["--client-timeout", "59s"], "send");
    let (mut other, _setup) = after_slow_call("mcp-inspector", &[], "send");
    let (mut building, _setup) = after_slow_call("mcp", &[], "build");
    let (mut exporting, _setup) = after_slow_call("mcp", &[], "export");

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
        complete_after(SLOW, &python_setup, &mut python, "send");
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

    setup.pass(SLOW);
    guard.respond(&request, &success("sent"));
    guard.result_of(id);

    assert_error(&guard.intercepted("send", &mail("hi")), &[SHORT]);
}

#[test]
fn the_python_sdks_repeat_of_a_quick_call_is_sent() {
    let (mut guard, setup) = start("mcp", &[]);

    for _ in 0..3 {
        complete_after(QUICK, &setup, &mut guard, "send");
    }
}

#[test]
fn no_safety_option_lets_a_lookup_release_the_repeat_of_a_slow_call() {
    for options in [&[][..], &["--strict"], &["--identity", "get_job=to"]] {
        let (mut guard, _setup) = after_slow_call("mcp", options, "send");

        guard.completes("get_job", &mail("hi"), &success("no job"));
        guard.completes("get_page", &mail("hi"), &success("no page"));

        assert!(!guard.forwards("send", &mail("hi")), "{options:?}");
    }
}
