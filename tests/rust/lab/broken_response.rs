//! `broken-response`: the service commits, and the client gets the head of the response and half of its body.

use retryscope_core::report::story;
use retryscope_tools::lab::faults;

use crate::lab::any_path;
use crate::lab::service::ACME;
use crate::lab::sockets::{Answer, charges, exchange, open, request, setup};

#[track_caller]
pub(crate) fn assert_half(answer: &Answer) {
    let length = answer.head.lines().find_map(|line| line.strip_prefix("content-length: ")).expect("a length");
    assert!(answer.status < 300 && !answer.text.is_empty(), "{answer:?}");
    assert_eq!(answer.text.len(), length.parse::<usize>().expect("a number") / 2, "{answer:?}");
}

#[test]
fn the_body_breaks_off_after_the_commit_whether_the_fault_is_planned_or_armed() {
    let stripe = "amount=4900&currency=usd&source=tok_visa";
    for (path, body) in [("/charges", ACME), ("/v1/charges", stripe)] {
        let armed = open(setup("none"));
        armed.engine.arm(&faults::named("broken-response").expect("a fault"));
        for lab in [open(setup("broken-response")), any_path::open("broken-response", |_| {}), armed] {
            let pay = || exchange(&lab, &request("POST", path, "idempotency-key: a\r\n", body)).expect("a response");
            let broken = pay();
            assert_half(&broken);
            assert_eq!(charges(&lab), 1);

            let replay = pay();
            assert!(replay.head.contains("idempotent-replayed: true") && replay.text.starts_with(&broken.text));
            assert!(replay.body.is_object() && charges(&lab) == 1, "{replay:?}");
            let events = story::text(&lab.engine.inspect(|live, _| live.trace().clone()));
            assert!(events.contains("Attempt 1 gets a broken response") && !events.contains("never see"), "{events}");
        }
    }
}

#[test]
fn the_retry_of_a_broken_response_is_compared_with_it() {
    let lab = any_path::open("broken-response", |_| {});
    for body in [r#"{"to":"ada","text":"hello"}"#, ""] {
        exchange(&lab, &request("POST", "/messages", "", body)).expect("a response");
    }
    let summary = lab.engine.settle();
    assert!(summary.json().contains(r#""retryBody":"lost""#), "{}", summary.json());
}

#[test]
fn it_is_in_all_and_has_no_variant_with_a_reset() {
    let fault = faults::all().iter().find(|fault| fault.name.as_str() == "broken-response").expect("a fault");
    assert_eq!(faults::for_reset(fault), None);
}
