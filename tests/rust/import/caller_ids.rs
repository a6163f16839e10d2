//! A new value for an ID that the caller makes up does not prove a new operation.

use serde_json::{Value, json};

use crate::import::harness::{analyze, analyze_with, assert_contains, tally, text, verdicts};
use crate::import::spans::{Attempt, log, lost_ack, success};

const TIMEOUT: &str = "Error: Request timed out";
const DONE: &str = r#"{"id":"o_2"}"#;
const IDS: [&str; 2] = ["x-91c4e07ab35d2f66", "x-5be2d9013c7fa440"];

fn transcript(tool: &str, calls: &[(Value, &str)]) -> String {
    let items = calls.iter().flat_map(|(arguments, result)| {
        [
            json!({"type": "function_call", "call_id": "c", "name": tool, "arguments": arguments}),
            json!({"type": "function_call_output", "call_id": "c", "output": result}),
        ]
    });
    items.collect::<Value>().to_string()
}

fn findings_after_timeout(tool: &str, [first, second]: [Value; 2]) -> usize {
    analyze(&transcript(tool, &[(first, TIMEOUT), (second, DONE)])).findings.len()
}

fn order(id: &str) -> Value {
    json!({"symbol": "ACME", "client_order_id": id})
}

#[test]
fn only_the_id_of_something_that_exists_separates_two_calls() {
    for (tool, field, expected) in [
        ("place_order", "client_order_id", 1),
        ("place_order", "newClientOrderId", 1),
        ("place_order", "ClOrdID", 1),
        ("place_order", "clientOid", 1),
        ("place_order", "order_id", 1),
        ("create_payment", "transaction_id", 1),
        ("charge", "merchantReference", 1),
        ("charge", "external_id", 1),
        ("send_message", "client_msg_id", 1),
        ("send_message", "MessageDeduplicationId", 1),
        ("create_refund", "client_refund_id", 1),
        ("create_refund", "order_id", 0),
        ("create_refund", "transaction_id", 0),
        ("create_label_for_order", "order_id", 0),
        ("cancel_order", "client_order_id", 0),
        ("send_invoice", "invoice_id", 0),
        ("place_order", "client_id", 0),
        ("place_order", "external_customer_id", 0),
        ("place_order", "origClientOrderId", 0),
        ("click", "ref_id", 0),
        ("create_deployment", "ref", 0),
    ] {
        let calls = IDS.map(|id| json!({"amount": 5, field: id}));
        assert_eq!(findings_after_timeout(tool, calls), expected, "{field} in {tool}");
    }
    assert_eq!(findings_after_timeout("place_order", ["o-17", "o-18"].map(|id| json!({"order_id": id}))), 0);
}

#[test]
fn the_id_may_be_anywhere_in_the_request() {
    assert_eq!(findings_after_timeout("place_orders", IDS.map(|id| json!({"orders": [order(id)]}))), 1);
    for line in [
        "curl -d qty=5 -d client_order_id=@ shop.test/orders",
        r#"curl --json '{"qty": 5, "order_id": "@"}' shop.test/orders"#,
        "curl -X POST 'shop.test/order?qty=5&newClientOrderId=@&signature=@'",
        "curl -H 'X-Client-Order-Id: @' -d qty=5 shop.test/orders",
        "broker order create --qty=5 --client-order-id @",
        r#"python -c 'api.orders.create(qty=5, client_order_id="@")'"#,
    ] {
        let [first, retry] = IDS.map(|id| line.replace('@', id));
        let other = line.replace('5', "6").replace('@', IDS[1]);
        assert_eq!(findings_after_timeout("shell", [&first, &retry].map(|it| json!({"command": it}))), 1, "{line}");
        assert_eq!(findings_after_timeout("shell", [&first, &other].map(|it| json!({"command": it}))), 0, "{line}");
    }
}

#[test]
fn a_new_id_is_suspect_only_after_an_unknown_outcome() {
    for (result, expected) in
        [(TIMEOUT, 1), ("Error: something went wrong", 1), ("Error: 400 Bad Request", 0), (r#"{"id":"o_1"}"#, 0)]
    {
        let log = transcript("place_order", &[(order("a"), result), (order("b"), DONE)]);
        assert_eq!(analyze(&log).findings.len(), expected, "{result}");
    }
    let log = transcript("place_order", &[(order("a"), TIMEOUT), (order("b"), DONE)]);
    assert_contains(&text(log), &["repeated with a new value", r#"client_order_id: "a" -> "b""#]);
}

#[test]
fn a_retry_may_have_a_new_id_and_new_words() {
    let calls = [("a", "It has shipped."), ("b", "It has now shipped.")];
    let calls = calls.map(|(id, text)| json!({"to": "desk", "text": text, "client_msg_id": id}));
    assert_eq!(findings_after_timeout("send_message", calls), 1);
}

#[test]
fn a_repeated_id_protects_only_if_the_user_names_it_as_the_key() {
    let log = transcript("place_order", &[(order("a"), TIMEOUT), (order("a"), DONE)]);
    assert_eq!(verdicts(&log), "1 possible");
    let with_key = analyze_with(&log, |options| options.selection.key = Some("client_order_id".into()));
    assert_eq!(tally(&with_key), "1 unknown");
}

#[test]
fn a_span_may_have_the_id_in_an_attribute_or_its_query() {
    for (attribute, prefix) in [("client_order_id", ""), ("url.query", "qty=5&newClientOrderId=")] {
        let with_id = |attempt: Attempt, id: &str| attempt.with(attribute, format!("{prefix}{id}"));
        let judge = |first, second| verdicts(&log(&[with_id(first, "a"), with_id(second, "b")], &[]));
        assert_eq!(judge(lost_ack("a1", 0), success("a2", 2_000)), "1 possible", "{attribute}");
        assert_eq!(judge(lost_ack("a1", 0), success("b1", 2_000)), "1 possible", "{attribute}");
        assert_eq!(judge(success("a1", 0), success("a2", 2_000)), "2 once", "{attribute}");
    }
}
