//! Resends and resolutions, against a service that honours idempotency keys and counts its own effects.

use std::collections::HashMap;

use serde_json::{Value, json};

use crate::guard::harness::{Guard, REPEATED, Setup, assert_error, failure, success};
use crate::support::effort;

/// Stores each result under its key, even an error, as Stripe does.
#[derive(Default)]
struct Service {
    results: HashMap<String, Value>,
    effects: Vec<u32>,
    /// Whether a gateway replaces the next response with a 504.
    loses_response: bool,
}

impl Service {
    /// Makes one call, which the service handles if it arrives. Returns the result that the client gets.
    fn pay(&mut self, guard: &mut Guard, amount: u32, key: Option<&str>) -> Value {
        let id = guard.call("pay", &json!({ "amount": amount, "idempotency_key": key }));
        guard.client_sends(r#"{"method":"marker"}"#);
        let request = guard.server_receives();
        if request["method"] == "tools/call" {
            guard.server_receives();
            let key = request["params"]["arguments"]["idempotency_key"].as_str().unwrap();
            let result = self.results.entry(key.to_owned()).or_insert_with(|| {
                self.effects.push(amount);
                success(&format!("payment {}", self.effects.len()))
            });
            let is_lost = std::mem::take(&mut self.loses_response);
            guard.respond(&request, &if is_lost { failure("504 Gateway Timeout") } else { result.clone() });
        }
        guard.result_of(id)
    }
}

/// A trusting guard whose payment of 1 under the key `first` has taken effect, and is unknown.
fn with_lost_response(setup: &Setup) -> (Guard, Service) {
    let mut guard = setup.start(&["--trust-keys"]);
    let mut service = Service { loses_response: true, ..Service::default() };
    assert_error(&service.pay(&mut guard, 1, Some("first")), &["504"]);
    (guard, service)
}

#[test]
fn a_resend_returns_the_first_result_only_if_it_may_be_shared() {
    for (minutes, has_other_write, key, is_shared) in [
        (0, false, Some("new"), true),
        (0, true, Some("new"), false),
        (0, true, None, false),
        (11, false, Some("new"), false),
        (11, true, Some("first"), true),
    ] {
        let setup = Setup::new();
        let (mut guard, mut service) = with_lost_response(&setup);
        if has_other_write {
            guard.completes("set", &json!({}), &success("ok"));
        }
        setup.pass_minutes(minutes);
        let result = service.pay(&mut guard, 1, key);
        assert_eq!((service.effects.len(), setup.unresolved().len()), (1, 0));
        if is_shared {
            assert_eq!(result, success("payment 1"));
        } else {
            assert_error(&result, &["payment 1", REPEATED]);
            guard.reads();
            assert_eq!(service.pay(&mut guard, 1, key), success("payment 2"));
        }
    }
}

#[test]
fn a_resend_that_fails_or_times_out_does_not_make_an_old_result_recent() {
    let setup = Setup::new();
    let (mut guard, mut service) = with_lost_response(&setup);
    setup.pass_minutes(11);
    service.loses_response = true;
    assert_error(&service.pay(&mut guard, 1, None), &["504"]);
    guard.times_out("pay", &json!({ "amount": 1 }));
    assert_error(&service.pay(&mut guard, 1, None), &["payment 1", REPEATED]);
    assert_eq!(service.effects, [1]);
}

#[test]
fn a_stored_result_that_reads_like_a_timeout_is_not_shared_or_resent_in_a_loop() {
    let setup = Setup::new();
    let (mut guard, mut service) = with_lost_response(&setup);
    service.results.insert("first".to_owned(), success("Closed issue #12: Login timed out"));
    setup.pass_minutes(11);
    assert_error(&service.pay(&mut guard, 1, None), &["unknown: escalate"]);
    guard.assert_quiet();
}

#[test]
fn a_key_is_dropped_after_two_calls_that_were_not_applied() {
    for key in effort::sampled([Some("new"), Some("first"), None], 3) {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let mut service = Service::default();
        service.results.insert("first".to_owned(), failure("500 Internal Server Error"));
        for key in [Some("first"), key] {
            assert_error(&service.pay(&mut guard, 1, key), &["500"]);
            setup.resolve("--not-applied");
            // Saying so twice about one call counts once.
            assert_eq!(setup.run(&["resolve", "1", "--not-applied"]).0, 0);
        }
        assert_eq!(service.pay(&mut guard, 1, key), success("payment 1"));
        assert_eq!(service.effects, [1]);
    }
}

/// A guard whose server has one idempotent tool, `submit`, with this input schema.
fn with_idempotent_tool(setup: &Setup, schema: &Value) -> Guard {
    let mut guard = Guard::spawn(setup.program(), &[], "server");
    let tool = json!({ "name": "submit", "inputSchema": schema, "annotations": { "idempotentHint": true } });
    guard.exchange("tools/list", &json!({}), &json!({ "tools": [tool] }));
    guard
}

#[test]
fn an_idempotent_tool_is_guarded_if_it_takes_a_request_id() {
    for (schema, is_guarded) in [
        (json!({ "properties": { "requestId": {} }, "required": ["requestId"] }), true),
        (json!({ "properties": { "client_request_id": {} } }), true),
        (json!({ "required": ["MessageDeduplicationId"] }), true),
        (json!({ "$defs": { "Options": { "properties": { "idempotency_key": {} } } } }), true),
        (json!({ "properties": { "id": {}, "pull_request_id": {}, "request": {} } }), false),
    ] {
        let setup = Setup::new();
        let mut guard = with_idempotent_tool(&setup, &schema);
        guard.completes("submit", &json!({ "requestId": "a" }), &failure("504 Gateway Timeout"));
        assert_eq!(guard.forwards("submit", &json!({ "requestId": "b" })), !is_guarded, "{schema}");
    }
}

#[test]
fn calls_with_different_request_ids_never_share_a_result() {
    let setup = Setup::new();
    let mut guard = with_idempotent_tool(&setup, &json!({ "properties": { "requestId": {} } }));
    // The ID may name a record, such as a request for leave that the call approves.
    for id in ["a", "b"] {
        let (_, request) = guard.forwarded("submit", &json!({ "requestId": id }));
        assert_eq!(request["params"]["arguments"], json!({ "requestId": id }));
    }
}

#[test]
fn an_added_key_has_the_type_of_its_optional_argument() {
    for (schema, is_integer) in [
        (json!({ "type": ["integer", "null"] }), true),
        (json!({ "oneOf": [{ "type": "null" }, { "type": "number" }] }), true),
        (json!({ "type": ["integer", "string"] }), false),
    ] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let tool = json!({ "name": "bill", "inputSchema": { "properties": { "idempotencyKey": schema } } });
        guard.exchange("tools/list", &json!({}), &json!({ "tools": [tool] }));

        guard.call("bill", &json!({}));
        let call = guard.server_receives();
        assert_eq!(call["params"]["arguments"]["idempotencyKey"].is_u64(), is_integer, "{call}");
    }
}
