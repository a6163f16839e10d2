//! HAR files, which have only the client's side.

use serde_json::{Value, json};

use crate::import::harness::{
    Scratch, analyze, assert_contains, fixture, import_json, retryscope, strict_status, text, verdicts,
};

/// A `POST` at `second` that takes `ms` milliseconds.
fn entry(second: u32, ms: u32, response: Value) -> Value {
    let mut entry = json!({
        "startedDateTime": format!("2026-01-01T10:{:02}:{:02}+0100", second / 60, second % 60),
        "time": ms,
        "request": {"method": "POST", "url": "https://shop.test/orders", "postData": {"text": "{\"item\":1}"}},
    });
    entry["response"] = response;
    entry
}

fn created(second: u32, id: &str) -> Value {
    entry(second, 60, json!({"status": 201, "content": {"text": json!({"id": id}).to_string()}}))
}

fn failed(error: &str) -> Value {
    entry(0, 5_000, json!({"status": 0, "_error": error}))
}

fn har(entries: &[Value]) -> String {
    json!({"log": {"entries": entries}}).to_string()
}

#[test]
fn a_client_log_says_nothing_about_the_ledger() {
    let json = import_json(fixture("browser.har"));
    for field in ["charges", "verdict", "outcome", "ledger"] {
        assert_eq!(json[field], Value::Null, "{field}");
    }
    let in_body = fixture("browser.har")
        .replace("\"Idempotency-Key\"", "\"x\"")
        .replace("4900}", r#"4900,\"idempotency_key\":\"k1\"}"#);
    assert_contains(&text(in_body), &["Task: charge acme $49.00", "strategy.key = per-intent (inferred"]);
    let run = analyze(&fixture("browser.har")).run(0).unwrap();
    assert!(!retryscope::export::mermaid::diagram(&run.trace).contains("takes"), "no latency was observed");
}

#[test]
fn a_retry_is_suspicious_only_if_the_first_request_may_have_arrived() {
    for (error, expected) in [
        ("net::ERR_TIMED_OUT", "1 possible"),
        ("net::ERR_CONNECTION_RESET", "1 possible"),
        ("net::ERR_ABORTED", "1 possible"),
        // Firefox gives no reason.
        ("", "1 possible"),
        ("net::ERR_INTERNET_DISCONNECTED", "1 unknown"),
        ("net::ERR_NAME_NOT_RESOLVED", "1 unknown"),
        ("net::ERR_CONNECTION_REFUSED", "1 unknown"),
        ("NS_ERROR_UNKNOWN_HOST", "1 unknown"),
    ] {
        assert_eq!(verdicts(&har(&[failed(error), created(6, "a")])), expected, "{error}");
    }
    assert_contains(&text(har(&[failed(""), created(6, "a")])), &["strategy.timeout = 5 s (observed"]);
}

#[test]
fn two_successes_prove_a_duplicate_only_with_different_ids() {
    assert_contains(
        &text(har(&[created(0, "a"), created(1, "b")])),
        &["1 duplicate", "succeeded 2 times, with different ids"],
    );
    assert_eq!(verdicts(&har(&[created(0, "a"), created(1, "a")])), "1 unknown");
    assert_eq!(verdicts(&har(&[created(0, "a"), created(600, "b")])), "2 unknown");
    let poll = |second| entry(second, 60, json!({"status": 200, "content": {"text": format!("{{\"n\":{second}}}")}}));
    assert_eq!(verdicts(&har(&[poll(0), poll(1)])), "1 unknown");
}

#[test]
fn the_host_and_query_are_part_of_a_request() {
    let second_to = |url: &str| {
        let mut second = created(1, "b");
        second["request"]["url"] = url.into();
        verdicts(&har(&[created(0, "a"), second]))
    };
    assert_eq!(second_to("https://shop.test/orders?item=2"), "2 unknown");
    assert_eq!(second_to("https://other.test/orders"), "2 unknown");
    assert_eq!(second_to("https://shop.test/orders?_=1700000"), "1 duplicate");
}

#[test]
fn every_kind_of_body_is_compared() {
    let bodies: [fn(&str, &str) -> Value; 5] = [
        |order, _| json!({"params": [{"name": "order", "value": order}]}),
        |order, _| json!({"text": format!("order={order}&note=a+b")}),
        |order, _| json!({"text": format!("[\"{order}\"]")}),
        |order, _| json!({"text": format!("<order>{order}</order>")}),
        |order, boundary| json!({"mimeType": "multipart/form-data", "text": format!("--{boundary}\r\n\r\n{order}\r\n--{boundary}--")}),
    ];
    for body in bodies {
        let judge = |order: &str| {
            let mut entries = [failed("net::ERR_TIMED_OUT"), created(6, "a")];
            entries[0]["request"]["postData"] = body("o-1", "x");
            entries[1]["request"]["postData"] = body(order, "y");
            verdicts(&har(&entries))
        };
        assert_eq!((judge("o-1").as_str(), judge("o-2").as_str()), ("1 possible", "2 unknown"), "{}", body("o-1", "x"));
    }
}

#[test]
fn a_status_may_be_a_float_or_a_string_but_not_a_word() {
    for status in [json!(201.0), json!("201")] {
        assert_contains(&text(har(&[entry(0, 60, json!({"status": status}))])), &["attempt 1 succeeded"]);
    }
    let refused = retryscope(&["import", "-"], har(&[entry(0, 60, json!({"status": "ok"}))]));
    assert_eq!(refused.status, 2);
    assert_contains(&refused.stderr, &["log.entries[0].response.status: found \"ok\""]);
}

/// As mitmproxy logs a client that hung up.
#[test]
fn the_time_to_send_is_not_the_time_to_a_failure() {
    let mut entry = failed("Client disconnected.");
    entry["timings"] = json!({"send": 1.3, "wait": 0});
    let text = text(har(&[entry]));
    assert!(text.contains("no result for 1 call") && !text.contains("was reset"), "{text}");
}

#[test]
fn a_new_multipart_boundary_does_not_hide_a_retry() {
    for preamble in ["", "\r\n", "A multipart message.\r\n"] {
        let mut entries = [failed(""), created(6, "a")];
        for (entry, boundary) in entries.iter_mut().zip(["a1", "b2"]) {
            let text = format!("{preamble}--{boundary}\r\n\r\ntea\r\n--{boundary}--");
            entry["request"]["postData"] = json!({"mimeType": "multipart/form-data", "text": text});
        }
        assert_eq!(verdicts(&har(&entries)), "1 possible", "{preamble:?}");
    }
}

#[test]
fn a_get_writes_only_if_its_own_pattern_has_the_method() {
    let log = har(&[failed(""), created(6, "a")]).replace("POST", "GET");
    for (pattern, is_write) in [("GET /orders", true), ("PUT /x", false), ("GET /send", false)] {
        let output = retryscope(&["import", "-", "--check", "--match", "*", "--match", pattern], &log);
        assert_eq!(output.status == 1, is_write, "{pattern}: {}", output.stdout);
    }
}

#[test]
fn two_redirects_to_different_objects_are_a_duplicate() {
    for (first, second, expected) in [
        ("/orders/41", "/orders/42", "1 duplicate"),
        ("/thanks?order=41", "/thanks?order=42", "1 duplicate"),
        ("/orders/41", "https://shop.test/orders/41?again", "1 unknown"),
        ("/login", "/orders/41", "1 unknown"),
        ("/login?id=1", "/login?id=2", "1 unknown"),
        ("/carts/7", "/orders/41", "1 unknown"),
    ] {
        let post = |at, location| entry(at, 60, json!({"status": 302, "redirectURL": location}));

        assert_eq!(verdicts(&har(&[post(0, first), post(1, second)])), expected, "{first}");
    }
}

#[test]
fn a_timeout_in_the_body_of_a_200_leaves_the_call_open() {
    for (error, open_calls) in [("timed out", 1), ("invalid amount", 0)] {
        let response = json!({"status": 200, "content": {"text": json!({ "error": error }).to_string()}});

        assert_eq!(import_json(har(&[entry(0, 60, response)]))["summary"]["openCalls"], open_calls, "{error}");
    }
}

#[test]
fn a_success_under_the_same_key_settles_only_a_call_to_the_same_url() {
    let keyed = |second, url, status| {
        let mut entry = entry(second, 60, json!({ "status": status }));
        entry["request"]["url"] = json!(url);
        entry["request"]["headers"] = json!([{"name": "Idempotency-Key", "value": "k1"}]);
        har(&[entry])
    };
    let scratch = Scratch::new("har-destinations");
    let timed_out = scratch.write("first.har", keyed(0, "https://shop.test/refund?order=7", 504));

    for (url, expected) in [
        ("https://shop.test/refund?order=7", 0),
        ("https://shop.test/refund?order=8", 2),
        ("https://staging.test/refund?order=7", 2),
    ] {
        let output = retryscope(&["import", &timed_out, "-", "--check", "--strict"], keyed(5, url, 201));

        assert_eq!(output.status, expected, "{url}: {}", output.stdout);
    }
}

fn exchange(second: u32, sent: &Value, status: u16, received: &Value) -> Value {
    let mut entry = entry(second, 60, json!({"status": status, "content": {"text": received.to_string()}}));
    entry["request"]["postData"]["text"] = sent.to_string().into();
    entry
}

#[test]
fn a_double_submit_fails_a_strict_check_unless_the_service_names_one_object() {
    for (status, received, expected) in [
        (200, json!({"ok": true}), 2),
        (202, json!({}), 2),
        (204, json!(""), 2),
        (303, json!(""), 2),
        (200, json!({"cartId": "c-17"}), 2),
        (200, json!({"id": "order-5"}), 0),
    ] {
        let log = har(&[0, 1].map(|second| exchange(second, &json!({"cart": "c-17"}), status, &received)));

        assert_eq!(strict_status(&log, &[]), expected, "{status} {received}");
    }
}

#[test]
fn a_repeated_search_passes_with_the_option_that_the_report_names() {
    let mut entries = [0, 1, 2].map(|second| exchange(second, &json!({"colour": "red"}), 200, &json!([])));
    entries[2]["request"]["url"] = "https://shop.test/pay".into();
    let log = har(&entries);

    let checked = retryscope(&["import", "-", "--check"], &log);

    assert_eq!(checked.status, 2);
    assert_contains(&checked.stdout, &["succeeded twice", "--read-tool"]);
    assert_eq!(strict_status(&log, &["--read-tool", "POST /orders"]), 0);
}

#[test]
fn a_batch_reads_only_if_all_its_operations_do() {
    let query = json!({"query": "query { status }"});
    for (sent, expected) in [
        (json!([query, query]), ""),
        (json!([{"jsonrpc": "2.0", "method": "getBalance"}]), ""),
        (json!([query, {"query": "mutation { pay }"}]), "1 possible"),
        (json!([query, {"operationName": "Persisted"}]), "1 possible"),
        (json!({"savedQueries": [query]}), "1 possible"),
        (json!([]), "1 possible"),
    ] {
        let log = har(&[exchange(0, &sent, 502, &json!("")), exchange(1, &sent, 200, &json!([]))]);

        assert_eq!(verdicts(&log), expected, "{sent}");
    }
}

#[test]
fn a_graphql_request_that_was_never_executed_had_no_effect() {
    let error = |code| json!({"message": "no", "extensions": {"code": code}});
    let refusal = json!({"errors": [error("PERSISTED_QUERY_NOT_FOUND")]});
    for (received, expected) in [
        (refusal.clone(), 0),
        (json!([refusal, {"errors": [error("UNAUTHENTICATED")]}]), 0),
        (json!([refusal, {"data": {"pay": true}}]), 1),
        (json!({"data": null, "errors": [error("FORBIDDEN")]}), 1),
        (json!({"errors": [error("FORBIDDEN"), error("INTERNAL_SERVER_ERROR")]}), 1),
        (json!({"errors": [{"path": ["pay"], "extensions": {"code": "FORBIDDEN"}}]}), 1),
    ] {
        let sent = json!({"query": "mutation { pay }"});
        let log = har(&[exchange(0, &sent, 200, &received), exchange(1, &sent, 200, &json!({"data": {"pay": true}}))]);

        assert_eq!(strict_status(&log, &[]), expected, "{received}");
    }
}

#[test]
fn a_double_submit_needs_no_body_but_an_omitted_body_may_have_differed() {
    for (body_size, expected) in [(0, 2), (900, 0), (-1, 0)] {
        let entries = [0, 1].map(|second| {
            let mut entry = entry(second, 60, json!({"status": 200}));
            entry["request"] =
                json!({"method": "POST", "url": "https://shop.test/orders/7/refund", "bodySize": body_size});
            entry
        });

        assert_eq!(strict_status(&har(&entries), &[]), expected, "{body_size}");
    }
}
