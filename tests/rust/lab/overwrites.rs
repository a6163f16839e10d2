//! Under `--any-path`, a PUT that repeats another's URL and body is no second effect.

use retryscope::trace::Verdict;
use retryscope_tools::lab::Lab;

use crate::lab::any_path;
use crate::lab::sockets::{charges, exchange, request};

const ASSUMPTION: &str = "Check that the real API overwrites too.";

fn open(fault: &str) -> Lab {
    any_path::open(fault, |options| options.any_path_writes = vec!["* /files/*".parse().expect("a pattern")])
}

#[test]
fn an_identical_put_passes_under_every_fault_that_repeats_it() {
    let keys = ["idempotency-key: a\r\n", "idempotency-key: b\r\n"];
    for fault in ["lost-ack", "error-after", "gateway-502", "broken-response", "concurrent"] {
        for headers in [["", ""], keys] {
            let lab = open(fault);
            let attempts = if fault == "concurrent" { 1 } else { 2 };
            for headers in &headers[..attempts] {
                _ = exchange(&lab, &request("PUT", "/files/report", headers, "three rows"));
            }
            let summary = lab.engine.settle();
            let text = summary.text(None);
            assert_eq!((summary.failure(None), charges(&lab)), (None, 1), "{fault}: {text}");
            // The copies of one request have one key, and get a replay.
            let is_replayed = fault == "concurrent" && headers == keys;
            assert_eq!(
                [text.contains(ASSUMPTION), text.contains("deduplicated")],
                [!is_replayed, is_replayed],
                "{text}"
            );
        }
    }
}

#[test]
fn any_other_repeat_is_a_second_effect() {
    let put = |path, headers, body| request("PUT", path, headers, body);
    for requests in [
        vec![put("/files/a", "", "rows"), put("/files/b", "", "rows")],
        vec![put("/files/a", "", "rows"), put("/files/a", "", "other rows")],
        vec![
            put("/files/a", "content-range: bytes 0-3/8\r\n", "0000"),
            put("/files/a", "content-range: bytes 4-7/8\r\n", "0000"),
        ],
        vec![put("/files/a", "", "on"), put("/files/a", "", "off"), put("/files/a", "", "on")],
        vec![put("/files/a", "", "rows"), request("DELETE", "/files/a", "", ""), put("/files/a", "", "rows")],
        vec![request("POST", "/files/a", "", "rows"); 2],
    ] {
        let lab = open("none");
        for request in &requests {
            exchange(&lab, request).expect("a response");
        }
        assert_eq!(charges(&lab), requests.len(), "{}", String::from_utf8_lossy(&requests[1]));
        assert!(!lab.engine.settle().text(None).contains(ASSUMPTION));
    }
}

#[test]
fn a_retry_that_has_lost_its_body_fails() {
    let lab = open("lost-ack");
    for body in ["three rows", ""] {
        _ = exchange(&lab, &request("PUT", "/files/report", "", body));
    }
    assert!(lab.engine.settle().failure(None).is_some());
}

#[test]
fn a_put_with_a_query_may_append_and_the_advice_says_how_to_find_out() {
    let lab = open("lost-ack");
    for _ in 0..2 {
        _ = exchange(&lab, &request("PUT", "/files/log?comp=appendblock", "", "a line"));
    }
    let summary = lab.engine.settle();
    let advice = summary.advice_text(None);
    assert_eq!(summary.result.verdict, Some(Verdict::Duplicate));
    assert!(["append", "--upstream", "--count"].iter().all(|word| advice.contains(word)), "{advice}");
}
