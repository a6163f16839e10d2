//! Which later requests are retries: neither another task nor another step is blamed for what it lacks.

use std::num::NonZeroU32;

use retryscope_tools::lab::summary::RunSummary;
use serde_json::{Value, json};

use super::FILE;
use crate::lab::any_path::open;
use crate::lab::sockets::{exchange, request};

const KEY: &str = "idempotency-key: a\r\n";
const OTHER_KEY: &str = "idempotency-key: b\r\n";
const GIFT: &str = r#"{"item":"book","gift":true}"#;
const PEN: &str = r#"{"item":"pen"}"#;

/// Sends each path, headers and body. The fault hits the first.
fn run(fault: &str, effects: u32, requests: &[[&str; 3]]) -> RunSummary {
    let lab = open(fault, |options| options.expect = NonZeroU32::new(effects));
    for [path, headers, body] in requests {
        _ = exchange(&lab, &request("POST", path, headers, body));
    }
    lab.engine.settle()
}

fn retry_body(fault: &str, effects: u32, requests: &[[&str; 3]]) -> Value {
    json!(run(fault, effects, requests))["retryBody"].clone()
}

#[test]
fn another_task_with_fewer_fields_has_lost_nothing() {
    for [first, second] in [["", ""], [KEY, OTHER_KEY]] {
        let [gift, pen] = [["/orders", first, GIFT], ["/orders", second, PEN]];
        // The first task is retried later, or needs no retry.
        for summary in [run("lost-request", 2, &[gift, pen, gift]), run("lost-ack", 2, &[gift, pen])] {
            assert_ne!(json!(summary)["retryBody"], "lost", "{}", summary.text(None));
        }
        // Here nothing else can stand for the first task.
        assert_eq!(retry_body("lost-request", 1, &[gift, pen]), "lost");
    }
}

#[test]
fn a_complete_retry_does_not_make_up_for_an_incomplete_one_under_the_same_key() {
    let [whole, empty] = [["/files", KEY, FILE], ["/files", KEY, ""]];
    assert_eq!(retry_body("lost-request", 1, &[whole, empty, whole]), "lost");
}

#[test]
fn a_key_pairs_requests_on_different_paths_unless_the_later_is_another_step() {
    let first = ["/v2/orders", KEY, GIFT];
    for (path, body, expected) in [
        ("/v1/orders", GIFT, json!("same")),
        ("/v1/orders", "", json!("lost")),
        ("/v2/orders/", r#"{"item":"book"}"#, json!("lost")),
        ("/v2/orders/cancel", "", json!(null)),
        ("/v2/receipts", r#"{"to":"ann"}"#, json!(null)),
    ] {
        assert_eq!(retry_body("lost-request", 1, &[first, [path, KEY, body]]), expected, "{path} {body}");
    }
}

#[test]
fn another_operation_on_the_same_route_is_no_retry() {
    for [first, second] in [
        [r#"{"jsonrpc":"2.0","method":"pay","params":{"a":1}}"#, r#"{"jsonrpc":"2.0","method":"status"}"#],
        [r#"{"query":"mutation { pay }","variables":{"a":1}}"#, r#"{"query":"{ payments }"}"#],
        ["Action=Send&Version=1&Body=hi", "Action=List&Version=1"],
    ] {
        assert_eq!(retry_body("lost-request", 1, &[["/", KEY, first], ["/", KEY, second]]), json!(null), "{second}");
    }
}

#[test]
fn an_upload_resumes_only_if_it_says_how_much_it_skips() {
    let range = |range: &str| format!("{KEY}content-range: bytes {range}\r\n");
    for ([first_path, first_headers], [path, headers], is_lost) in [
        (["/files?offset=0", KEY], ["/files?offset=12", KEY], false),
        (["/files?offset=0", KEY], ["/files?offset=0", KEY], true),
        (["/files?size=20", KEY], ["/files?size=8", KEY], true),
        (["/files", &range("0-19/20")], ["/files", &range("12-19/20")], false),
        (["/files", &range("0-19/20")], ["/files", &range("0-7/8")], true),
    ] {
        let found = retry_body("lost-request", 1, &[[first_path, first_headers, FILE], [path, headers, &FILE[12..]]]);
        assert_eq!(found == "lost", is_lost, "{path} {headers}");
    }
}
