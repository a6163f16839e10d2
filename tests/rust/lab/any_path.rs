//! `--any-path`: the mock as a stand-in for any vendor's API.

use retryscope::trace::Verdict;
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::options::Options;

use crate::lab::sockets::{charges, exchange, open_with, request, setup};

pub(crate) fn open(fault: &str, change: impl FnOnce(&mut Options)) -> Lab {
    let mut options = Options { any_path: Some(String::new()), ..Options::default() };
    change(&mut options);
    let setup = Setup { lost: LossMode::Reset, ..setup(fault) };
    open_with(setup, None, options)
}

#[test]
fn a_resent_write_is_a_duplicate_unless_it_has_an_idempotency_key() {
    for (method, path, headers, body, verdict) in [
        ("POST", "/api/chat.postMessage", "", "text=hi", Verdict::Duplicate),
        ("PATCH", "/v1/charges", "", r#"{"add":1}"#, Verdict::Duplicate),
        ("POST", "/report", "", "<a/>", Verdict::Duplicate),
        // `--key` names the task, and is no idempotency key.
        ("POST", "/mcp", "", r#"{"order":7}"#, Verdict::Duplicate),
        ("POST", "/", "idempotency-key: a\r\n", "{}", Verdict::ExactlyOnce),
        ("POST", "/", "", r#"{"ClientToken":"a"}"#, Verdict::ExactlyOnce),
    ] {
        let lab = open("lost-ack", |options| options.key = Some("order".to_owned()));
        assert!(exchange(&lab, &request(method, path, headers, body)).is_err(), "the response is lost");
        let response = exchange(&lab, &request(method, path, headers, body)).expect("a response");
        assert_eq!((response.status, &response.body["ok"]), (200, &true.into()));
        let summary = lab.engine.settle();
        assert_eq!(summary.result.verdict, Some(verdict), "{method} {path} {body}");
        assert_eq!(summary.text(None).contains("honours that key"), verdict == Verdict::ExactlyOnce);
    }
}

#[test]
fn other_requests_get_the_body_without_an_effect_or_a_fault() {
    let lab = open("lost-ack", |options| {
        options.any_path = Some("<Done/>".to_owned());
        options.any_path_writes = vec!["PUT /files/*".parse().expect("a pattern")];
    });
    for (method, path) in [("GET", "/files/a"), ("POST", "/token")] {
        let response = exchange(&lab, &request(method, path, "", "")).expect("a response");
        assert!(response.text == "<Done/>" && response.head.contains("text/xml"), "{response:?}");
    }
    assert!(exchange(&lab, &request("PUT", "/files/a", "", &"x".repeat(100_000))).is_err());
    assert_eq!(charges(&lab), 1);
}

#[test]
fn a_key_that_sticks_to_the_next_operation_is_named() {
    let cause = |fault: &str, requests: &[[&str; 2]]| {
        let lab = open(fault, |options| options.expect = std::num::NonZeroU32::new(2));
        for [key, body] in requests {
            _ = exchange(&lab, &request("POST", "/reminders", &format!("idempotency-key: {key}\r\n"), body));
        }
        serde_json::json!(lab.engine.settle())["advice"]["cause"].to_string()
    };
    let ping = ["a", r#"{"text":"ping"}"#];
    assert!(cause("none", &[ping, ping]).contains("key of a completed operation"));
    assert!(cause("lost-ack", &[ping, ping, ping]).contains("key of a completed operation"));
    assert!(cause("none", &[ping, ["a", r#"{"text":"pong"}"#]]).contains("key of a completed operation"));
    // The first request was not completed, so the second is a changed retry.
    assert!(cause("lost-ack", &[ping, ["a", r#"{"text":"pong"}"#]]).contains("different parameters"));
    let lab = open("none", |options| options.expect = std::num::NonZeroU32::new(2));
    for (path, body) in [("/reminders", ping[1]), ("/mails", r#"{"to":"ann"}"#)] {
        _ = exchange(&lab, &request("POST", path, "idempotency-key: a\r\n", body));
    }
    assert!(lab.engine.settle().text(None).contains("its own key"));
    // Here the key is only that of a retry, and the second operation was never sent.
    assert!(cause("lost-ack", &[ping, ping]).contains("fewer effects than expected"));
}

#[test]
fn every_value_of_a_repeated_form_field_tells_tasks_apart() {
    for name in ["item", "line%20item", "line+item", "cart[item]", "cart%5Bitem%5D", "items[]"] {
        let lab = open("none", |_| {});
        for first in [1, 2] {
            exchange(&lab, &request("POST", "/orders", "", &format!("{name}={first}&{name}=3"))).expect("a response");
        }
        assert_eq!(lab.engine.settle().result.verdict, Some(Verdict::ExactlyOnce), "{name}");
    }
}

const BOOK: &str = r#"{"item":"a book"}"#;
/// As many open writes as the lab compares.
const MANY: u32 = 256;

fn post(lab: &Lab, path: &str, body: &str) {
    _ = exchange(lab, &request("POST", path, &format!("idempotency-key: {path}\r\n"), body));
}

#[test]
fn an_open_writes_payload_outside_the_match_is_doubted() {
    for (body, verdict) in [(BOOK, None), (r#"{"log":"failed"}"#, Some(Verdict::ExactlyOnce))] {
        let lab = open("lost-ack", |options| options.any_path_writes = vec!["POST /orders".parse().unwrap()]);

        post(&lab, "/orders", BOOK);
        post(&lab, "/buy", body);

        let summary = lab.engine.settle();
        assert_eq!(summary.result.verdict, verdict, "{body}");
        assert_eq!(summary.text(None).contains("Widen --match"), verdict.is_none());
    }
}

#[test]
#[ignore = "slow: it needs more open writes than the lab compares"]
fn many_open_writes_hide_no_retry_on_another_route() {
    let lab = open("none", |_| ());
    let lost_ack = setup("lost-ack").scenario.fault;
    let paths: Vec<String> = (0..=MANY).map(|order| format!("/orders/{order}/refund")).collect();

    for path in &paths {
        lab.engine.arm(&lost_ack);
        post(&lab, path, BOOK);
    }
    post(&lab, "/orders/0/repay", BOOK);
    for path in &paths {
        post(&lab, path, BOOK);
    }

    assert_eq!(serde_json::json!(lab.engine.settle().doubts), serde_json::json!(["possible-retry"]));
}

#[test]
#[ignore = "slow: it needs more open writes than the lab compares"]
fn many_open_writes_hide_no_retry_outside_the_match() {
    let lab = open("none", |options| {
        options.any_path_writes = vec!["POST /orders/*".parse().unwrap()];
        options.expect = std::num::NonZeroU32::new(MANY + 1);
    });
    let lost_ack = setup("lost-ack").scenario.fault;
    let order = |number: u32| post(&lab, &format!("/orders/{number}"), &format!("item={number}"));

    for number in 0..=MANY {
        lab.engine.arm(&lost_ack);
        order(number);
    }
    post(&lab, "/buy", &format!("item={MANY}"));
    (0..MANY).for_each(order);

    assert_eq!(lab.engine.settle().result.verdict, None);

    order(MANY);

    assert_eq!(lab.engine.settle().result.verdict, Some(Verdict::ExactlyOnce));
}

#[test]
fn a_queue_for_three_routes_passes_if_two_of_its_requests_are_lost() {
    let lab = open("lost-request", |_| ());

    for path in ["/pay", "/mail", "/ship", "/pay", "/ship"] {
        post(&lab, path, BOOK);
    }

    let result = lab.engine.settle().result;
    assert_eq!(result.verdict, Some(Verdict::ExactlyOnce));
    assert!(result.line().contains("replays: 0"), "{}", result.line());
}

#[test]
fn a_request_outside_match_gets_an_id_of_its_own() {
    let lab = open("none", |options| options.any_path_writes = vec!["POST /pay".parse().expect("a pattern")]);

    let id_from = |path| exchange(&lab, &request("POST", path, "", "{}")).expect("a response").body["id"].clone();

    assert_eq!(["/carts", "/carts", "/pay"].map(id_from), ["req_1", "req_2", "ch_1"]);
}

#[test]
fn the_stripe_mock_suggests_any_path_for_a_route_that_it_lacks() {
    let lab = crate::lab::sockets::open(setup("none"));

    exchange(&lab, &request("POST", "/v1/billing_portal/configurations", "", "")).expect("a response");

    assert!(lab.engine.refused().why.contains("use --any-path with --match"));
}
