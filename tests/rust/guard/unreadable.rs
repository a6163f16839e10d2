//! A response that the guard cannot read still ends its request, and no name of a member makes a message unreadable.

use proptest::prelude::*;
use proptest::sample::{Index, select};
use serde_json::{Value, json};

use super::harness::{Guard, Setup, assert_error, assert_replay, failure, mail, success};
use crate::support::effort;

const UNKNOWN: &str = "unknown: escalate";
const RESERVED_NAME: &str = "$serde_json::private::RawValue";
const LONG_NUMBER: &str = "123456789012345678901234";

/// What servers write in place of a JSON value.
const INVALID_VALUES: &[&str] =
    &["NaN", "-Infinity", "undefined", "'text'", "\"a\tb\"", r#""\x41""#, "[1,]", "{a:1}", "007", "0.5 0.5", ""];

#[derive(Clone, Debug)]
struct InvalidResponse {
    member: &'static str,
    value: &'static str,
    is_id_last: bool,
    /// Whether the transport delivers the line in pieces.
    is_long: bool,
    /// Where the content of the result or the error is cut off, if the id comes first.
    cut: Option<Index>,
}

impl InvalidResponse {
    fn line(&self, id: &Value) -> String {
        let Self { member, value, .. } = self;
        let padding = "x".repeat(if self.is_long { 300_000 } else { 0 });
        let content = format!(r#"{{"id":0,"text":"\"}},{padding}","rate":{value}}}"#);
        match (self.is_id_last, self.cut) {
            (true, _) => format!(r#"{{"{member}":{content},"jsonrpc":"2.0","id":{id}}}"#),
            (false, None) => format!(r#"{{"jsonrpc": "2.0", "id": {id}, "{member}": {content}}}"#),
            (false, Some(cut)) => format!(r#"{{"id":{id},"{member}":{}"#, &content[..cut.index(content.len())]),
        }
    }
}

prop_compose! {
    fn invalid_response()(
        member in select(&["result", "error"][..]),
        value in select(INVALID_VALUES),
        is_id_last in any::<bool>(),
        is_long in prop::bool::weighted(0.2),
        cut in any::<Option<Index>>(),
    ) -> InvalidResponse {
        InvalidResponse { member, value, is_id_last, is_long, cut }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(effort::either(150, 6)) })]

    #[test]
    fn an_unreadable_response_ends_the_listing_or_the_send_that_it_answers(response in invalid_response()) {
        let setup = Setup::new();
        let mut guard = Guard::spawn(setup.program(), &[], "server");
        let id = guard.call("send", &mail("hi"));

        let listing = guard.server_receives();
        guard.server_sends(&response.line(&listing["id"]));
        let send = guard.server_receives();
        guard.server_sends(&response.line(&send["id"]));

        prop_assert_eq!(&listing["method"], "tools/list");
        assert_error(&guard.result_of(id), &[UNKNOWN, "was sent", "because it is not valid JSON: "]);
        assert_error(&guard.intercepted("send", &mail("hi")), &[UNKNOWN, "was not sent"]);
        guard.assert_quiet();
    }
}

#[test]
fn an_unreadable_response_answers_a_waiting_retry_and_a_person_can_resolve_its_call() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let request = guard.times_out("send", &mail("hi"));
    let retry = guard.call("send", &mail("hi"));
    guard.assert_quiet();

    guard.server_sends(&format!(r#"{{"result":{{"rate":NaN}},"id":{}}}"#, request["id"]));

    assert_error(&guard.result_of(retry), &[UNKNOWN, "not valid JSON: expected value at line 1 column 19"]);
    assert!(guard.log_line().contains("cannot read a response"));
    setup.resolve("--not-applied");
    guard.completes("send", &mail("hi"), &success("sent"));
}

#[test]
fn any_other_unreadable_line_passes_unchanged_and_ends_nothing() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (id, request) = guard.forwarded("send", &mail("hi"));
    let (read_id, _) = guard.forwarded("read", &json!({}));
    let send_id = &request["id"];

    for line in [
        format!(r#"DEBUG {{"id":{send_id},"result":NaN}}"#),
        format!(r#"{{"id":{send_id},"level":"error","took":NaN}}"#),
        format!(r#"{{"id":{send_id},"sent":{{"result":NaN}}}}"#),
        format!(r#"{{"id":{read_id},"result":NaN}}"#),
    ] {
        guard.server_sends(&line);
        assert_eq!(guard.client_line(), line);
    }

    guard.respond(&request, &success("sent"));
    assert_eq!(guard.result_of(id), success("sent"));
}

#[test]
fn a_response_of_which_the_guard_can_read_a_part_gets_the_clients_id() {
    let deep = format!(r#""result":{}{}"#, "[".repeat(200), "]".repeat(200));
    for members in [r#""result":{"rate":1e999}"#, r#""result":{},"\ud800":1"#, &deep] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let (id, request) = guard.forwarded("send", &mail("hi"));

        guard.server_sends(&format!(r#"{{"id":{},{members}}}"#, request["id"]));

        assert_eq!(guard.client_line(), format!(r#"{{"id":{id},{members}}}"#));
    }
}

#[test]
fn a_result_with_the_reserved_name_passes_and_is_replayed_with_every_digit() {
    for data in [format!(r#"{{"{RESERVED_NAME}":"{{}}"}}"#), format!(r#"{{"{RESERVED_NAME}":7,"b":2}}"#)] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let content = format!(r#"{{"n":{LONG_NUMBER},"data":[{data}]}}"#);
        let result = format!(r#"{{"content":[],"structuredContent":{content}}}"#);
        let response = |id: &Value| format!(r#"{{"id":{id},"result":{result}}}"#);

        let (id, request) = guard.forwarded("log", &mail("hi"));
        guard.server_sends(&response(&request["id"]));
        assert_eq!(guard.client_line(), response(&id.into()));

        let request = guard.times_out("log", &mail("hi"));
        guard.server_sends(&response(&request["id"]));
        guard.assert_quiet();
        guard.call("log", &mail("hi"));
        let replay = guard.client_line();
        assert!(replay.contains(&content) && replay.contains("idempotentReplayed"), "{replay}");
    }
}

#[test]
fn arguments_with_the_reserved_name_are_compared_sent_and_listed_like_any_others() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let payment = |amount: u32| json!({ "amount": amount, "extra": [{ RESERVED_NAME: "{}" }] });

    // The server's line is read as text, because the test's own parser would treat the name specially.
    let first = guard.call("pay", &payment(1));
    let line = guard.server_line();
    assert!(line.contains(RESERVED_NAME) && line.contains("idempotency_key"), "{line}");
    guard.cancel(first);
    guard.assert_quiet();
    guard.respond(&serde_json::from_str(&line).unwrap(), &success("paid"));
    guard.assert_quiet();
    assert_replay(&guard.intercepted("pay", &payment(1)), "paid");

    guard.completes("pay", &payment(2), &failure("timed out"));
    guard.completes("set", &payment(2), &success("set"));
    assert_error(&guard.intercepted("pay", &payment(2)), &[UNKNOWN]);
    assert_error(&guard.intercepted("pay", &payment(3)), &["because of an earlier call"]);
    let arguments = format!(r#"{{"{RESERVED_NAME}":"{{}}","n":{LONG_NUMBER},"apiKey":"made-up-value"}}"#);
    guard.client_sends(&format!(
        r#"{{"id":0,"method":"tools/call","params":{{"name":"send","arguments":{arguments}}}}}"#
    ));
    assert!(guard.server_line().contains(&arguments));
    for format in ["text", "json"] {
        let (status, listed, errors) = setup.run(&["list", "--format", format]);
        assert_eq!(status, 0, "{errors}");
        assert_eq!(listed.matches(RESERVED_NAME).count(), 2, "{listed}");
        assert!(listed.contains(LONG_NUMBER) && !listed.contains("made-up-value"), "{listed}");
    }
}
