//! A retry that has lost anything fails the run. So does one that makes another payment. Any other difference
//! from the first attempt is only reported.

mod decoding;
mod generated;
mod meaning;
mod other_tasks;
mod pairing;
mod payments;

use std::io::Write as _;
use std::num::NonZeroU32;

use retryscope::trace::Verdict;
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::summary::RunSummary;
use serde_json::json;

use crate::lab::any_path::open;
use crate::lab::service::ACME;
use crate::lab::sockets::{self, connect, exchange, request, setup, until};

const FILE: &str = "contents of the file";
const KEY: &str = "idempotency-key: k";

/// The headers and the body of a request.
type Content = (String, String);

fn plain(body: &str) -> Content {
    with_header("", body)
}

fn with_header(header: &str, body: &str) -> Content {
    (if header.is_empty() { String::new() } else { format!("{header}\r\n") }, body.to_owned())
}

fn multipart(boundary: &str, file: Option<&str>) -> Content {
    let part =
        |name: &str, content| format!("--{boundary}\r\ncontent-disposition: form-data; {name}\r\n\r\n{content}\r\n");
    let file = file.map_or_default(|file| part(r#"name="file"; filename="a.txt""#, file));
    let body = format!("{}{file}--{boundary}--\r\n", part(r#"name="purpose""#, "test"));
    with_header(&format!("content-type: multipart/form-data; boundary={boundary}"), &body)
}

fn open_for_one_task(fault: &str) -> Lab {
    open(fault, |options| options.expect = NonZeroU32::new(1))
}

/// Sends the first request, which never reaches the service, and then the second.
fn retry(lab: &Lab, first: &Content, second: &Content) -> RunSummary {
    let send = |(headers, body): &Content| exchange(lab, &request("POST", "/files", headers, body));
    assert!(send(first).is_err(), "the connection is reset");
    assert_eq!(send(second).expect("a response").status, 200);
    lab.engine.settle()
}

#[test]
fn an_empty_or_partial_retry_fails_with_both_sizes() {
    let range = "content-range: bytes 0-19/20";
    let whole = multipart("one", Some(FILE));
    let cut = (multipart("two", None).0, multipart("two", Some(FILE)).1[..40].to_owned());
    for (first, second, sizes) in [
        (plain(FILE), plain(""), "0 bytes instead of 20"),
        (plain(&"a".repeat(2_000)), plain(&"a".repeat(1_000)), "1,000 bytes instead of 2,000"),
        (plain(FILE), plain("contents"), "8 bytes instead of 20"),
        (plain(FILE), plain("the file"), "8 bytes instead of 20"),
        (plain(r#"{"a":1}"#), plain("{}"), "2 bytes instead of 7"),
        (plain(r#"{"a":1}"#), plain(r#"{"a""#), "4 bytes instead of 7"),
        (plain(r#"{"data":"QUJD","ts":1}"#), plain(r#"{"data":"","ts":2}"#), "18 bytes instead of 22"),
        (with_header("idempotency-key: a", FILE), with_header("idempotency-key: b", ""), "0 bytes instead of 20"),
        (with_header(range, FILE), with_header(range, ""), "0 bytes instead of 20"),
        (whole.clone(), multipart("two", Some("")), "its file had 0 bytes instead of 20"),
        (whole.clone(), multipart("a longer boundary", Some("content")), "its file had 7 bytes instead of 20"),
        (whole.clone(), multipart("two", None), "bytes instead of"),
        (whole, cut, "40 bytes instead of"),
    ] {
        let summary = retry(&open_for_one_task("lost-request"), &first, &second);
        let failure = summary.failure(None).unwrap_or_else(|| panic!("{second:?} passed"));
        assert!(failure.contains("POST /files lost its body") && failure.contains(sizes), "{second:?}: {failure}");
        assert_eq!((summary.result.verdict, &json!(summary)["retryBody"]), (None, &json!("lost")));
        assert!(summary.text(None).contains("rewind"), "{}", summary.text(None));
    }
}

#[test]
fn each_loss_is_named_with_its_own_cause() {
    let keyed = |body: &str| with_header(KEY, body);
    let typed = |media_type: &str| with_header(&format!("content-type: {media_type}"), r#"{"a":1}"#);
    let stale_boundary = (multipart("two", None).0, multipart("one", Some(FILE)).1);
    for (first, second, reason, cause) in [
        (keyed(FILE), plain(FILE), "dropped the idempotency key that was in the Idempotency-Key header", "dropped the"),
        (plain(r#"{"a":1,"clientToken":"k"}"#), plain(r#"{"a":1}"#), "in the clientToken field", "dropped the"),
        (keyed(r#"{"a":1}"#), keyed(r#""{\"a\":1}""#), "serialised or compressed twice", "a second time"),
        (keyed(r#"{"a":{"b":1}}"#), keyed(r#"{"a":"{\"b\":1}"}"#), "serialised or compressed twice", "a second time"),
        (
            plain(FILE),
            with_header("content-encoding: gzip", FILE),
            "its content-encoding header says",
            "not encoded as",
        ),
        (typed("application/json"), typed("text/plain"), "its content-type header says", "not encoded as"),
        (plain(r#"{"a":1}"#), plain("a=1"), "its content-type header says", "not encoded as"),
        (plain(r#"{"a":1}"#), plain("{'a': 1}"), "its content-type header says", "not encoded as"),
        (multipart("one", Some(FILE)), stale_boundary, "its content-type header says", "not encoded as"),
        (typed("application/json"), plain(r#"{"a":1}"#), "lost its content-type header", "without a header"),
        (keyed(r#"{"a":1,"b":2}"#), keyed(r#"{"a":3,"c":4}"#), "lost b from its body", "without some fields"),
        (keyed(r#"{"a":1,"note":"a book"}"#), keyed(r#"{"a":1,"note":""}"#), "field note had no content", "consumed"),
        (keyed(r#"{"rows":[1,2,3]}"#), keyed(r#"{"rows":[3]}"#), "list rows had 1 item instead of 3", "consumed"),
        (keyed(r#"{"b64":"YWJjZGVmZ2hpag=="}"#), keyed(r#"{"b64":"ZWZnaGlq"}"#), "8 bytes instead of 16", "consumed"),
        (keyed("p=%7B%22a%22:1,%22b%22:2%7D"), keyed("p=%7B%22a%22:1%7D"), "lost b from its body", "without some"),
        (keyed("{\"a\":1}\n{\"a\":2}\n{\"a\":3}"), keyed("{\"a\":1}\n{\"a\":3}"), "lost its body", "consumed"),
    ] {
        let summary = retry(&open_for_one_task("lost-request"), &first, &second);
        let failure = summary.failure(None).unwrap_or_else(|| panic!("{second:?} passed"));
        assert!(failure.contains(reason), "{second:?}: {failure}");
        let advice = json!(summary)["advice"].to_string();
        assert!(advice.contains(cause) && !summary.text(None).contains("login"), "{}", summary.text(None));
    }
}

#[test]
fn any_other_difference_passes_and_is_reported() {
    let resumed = with_header("content-range: bytes 12-19/20", "the file");
    for (first, second, report) in [
        (plain(FILE), plain(FILE), Some("the same as")),
        (plain(""), plain(""), Some("the same as")),
        (plain(r#"{"a":1, "b":2} "#), plain(r#"{"b":2,"a":1}"#), Some("the same as")),
        (multipart("a long boundary", Some(FILE)), multipart("b", Some(FILE)), Some("the same as")),
        (plain(r#"{"a":1,"timestamp":1.25}"#), plain(r#"{"a":1,"timestamp":2}"#), Some("attempt's in timestamp")),
        (plain(r#"{"a":1,"note":"a book, please"}"#), plain(r#"{"a":1,"note":"a book"}"#), Some("attempt's in note")),
        (plain(r#"{"a":[{"b":1},{"c":2}]}"#), plain(r#"{"a":[{"c":2},{"b":1}]}"#), Some("attempt's in a")),
        (plain("c2VhbGVkIG9uZQ=="), plain("b3RoZXIgYm94IQ=="), Some("differs from the first attempt's.")),
        (plain(r#"{"amount":100}"#), plain(r#"{"amount":10}"#), Some("attempt's in amount")),
        (with_header(KEY, r#"{"a":1}"#), with_header(KEY, r#"{"a":1,"isResend":true}"#), Some("attempt's in isResend")),
        (plain(FILE), resumed, None),
    ] {
        let summary = retry(&open_for_one_task("lost-request"), &first, &second);
        let text = summary.text(None);
        assert_eq!(summary.failure(None), None, "{second:?}: {text}");
        let line = text.lines().find(|line| line.starts_with("Retry body:"));
        assert!(line.is_some() == report.is_some() && text.contains(report.unwrap_or_default()), "{second:?}: {text}");
    }
}

#[test]
fn an_empty_request_is_no_retry_of_another_task_or_of_one_that_is_done() {
    let lab = open("lost-request", |options| options.key = Some("x-upload".to_owned()));
    let summary = retry(&lab, &with_header("x-upload: 1", FILE), &with_header("x-upload: 2", ""));
    assert_eq!(json!(summary)["retryBody"], json!(null));

    let lab = open("lost-request", |options| options.expect = NonZeroU32::new(2));
    retry(&lab, &plain(FILE), &plain(FILE));
    exchange(&lab, &request("POST", "/files", "", "")).expect("a response");
    assert_eq!(lab.engine.settle().result.verdict, Some(Verdict::ExactlyOnce));
}

#[test]
fn a_retry_that_never_becomes_a_call_fails_the_run_too() {
    let fails = |lab: &Lab| lab.engine.settle().failure(None).is_some_and(|failure| failure.contains("lost its body"));

    // The mock payment API refuses it.
    let lab = sockets::open(Setup { lost: LossMode::Reset, ..setup("lost-ack") });
    assert!(exchange(&lab, &request("POST", "/charges", "", ACME)).is_err());
    assert_eq!(exchange(&lab, &request("POST", "/charges", "", "")).expect("a response").status, 400);
    assert!(fails(&lab));

    // It no longer matches the pattern.
    let lab = open("lost-ack", |options| options.any_path_writes = vec!["POST /files contents".parse().unwrap()]);
    retry(&lab, &plain(FILE), &plain(""));
    assert!(fails(&lab));

    // It announces its body, and the client leaves without sending it.
    let lab = open_for_one_task("lost-ack");
    let upload = request("POST", "/files", "", FILE);
    assert!(exchange(&lab, &upload).is_err());
    connect(&lab).write_all(&upload[..upload.len() - FILE.len()]).expect("the head is sent");
    until(&lab, fails);
}

#[test]
fn the_fix_for_a_lost_body_covers_a_duplicate_that_would_remain() {
    struct Case {
        fault: &'static str,
        first: &'static str,
        expect: Option<u32>,
        needs_key: bool,
    }
    let keyless = Case { fault: "lost-ack", first: "minutes of the meeting", expect: Some(1), needs_key: true };
    for Case { fault, first, expect, needs_key } in [
        Case { expect: None, ..keyless },
        Case { fault: "lost-request", needs_key: false, ..keyless },
        // The key was lost with the body, and returns with it.
        Case { first: r#"{"idempotency_key":"k","text":"minutes"}"#, needs_key: false, ..keyless },
        keyless,
    ] {
        let lab = open_for_one_task(fault);
        lab.engine.expect(expect.and_then(std::num::NonZeroU32::new));

        for body in [first, ""] {
            _ = exchange(&lab, &request("POST", "/files", "", body));
        }

        let fix = serde_json::json!(lab.engine.settle())["advice"]["fix"].to_string();
        assert!(fix.contains("rewind its source"), "{fault} {first} {expect:?}: {fix}");
        assert_eq!(fix.contains("Pin the key"), needs_key, "{fault} {first} {expect:?}: {fix}");
    }
}
