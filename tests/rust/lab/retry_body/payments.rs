//! With the mock payment API, a retry must not make another payment than its first attempt asked for.

use retryscope::trace::Verdict;
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::{LossMode, Setup};
use serde_json::{Value, json};

use super::{KEY, open_for_one_task, plain, retry};
use crate::lab::sockets::{self, exchange, request, setup};

const FIRST: &str = r#"{"customer":"acme","amountCents":4900,"currency":"usd","a":1,"b":1,"c":1}"#;

fn open(fault: &str) -> Lab {
    sockets::open(Setup { lost: LossMode::Reset, ..setup(fault) })
}

/// Sends each body under one key, whatever the responses are.
fn send(lab: &Lab, path: &str, bodies: &[&str]) {
    for body in bodies {
        _ = exchange(lab, &request("POST", path, &format!("{KEY}\r\n"), body));
    }
}

/// The amounts in the mock's own list of charges.
fn charged_amounts(lab: &Lab) -> Vec<Value> {
    let arguments = |call: u32| lab.engine.inspect(|live, _| live.call_args(call as usize).to_value());
    let calls: Vec<u32> = lab.engine.inspect(|live, _| live.charges().iter().map(|charge| charge.call).collect());
    calls.into_iter().map(|call| arguments(call)["amountCents"].clone()).collect()
}

#[test]
fn a_retry_that_makes_another_payment_fails() {
    for (second, reason) in [
        (FIRST.replace("4900", "9900"), "amountCents 9900 instead of 4900"),
        (FIRST.replace("usd", "eur"), "currency eur instead of usd"),
        (FIRST.replace("acme", "zeta"), "customer zeta instead of acme"),
        // The report lists only three changed fields.
        (FIRST.replace(":1", ":2").replace("usd", "eur"), "currency eur instead of usd"),
    ] {
        let lab = open("lost-request");

        send(&lab, "/charges", &[FIRST, &second]);

        let summary = lab.engine.settle();
        let text = summary.text(None);
        assert_eq!(summary.failure(None), Some(format!("a retry of request 1 made the charge with {reason}")));
        assert_eq!(json!(summary)["retryBody"], "changed");
        assert!(text.contains("Retry body: differs from the first attempt's in "), "{text}");
        assert!(text.contains("Pin the key"), "{text}");
    }
}

#[test]
fn stripes_amount_is_checked_too() {
    let lab = open("lost-request");
    let form = |amount| format!("amount={amount}&currency=usd&source=tok_visa");

    for body in [form(4900), form(9900)] {
        let headers = format!("{KEY}\r\nauthorization: Bearer sk_test_1\r\n");
        _ = exchange(&lab, &request("POST", "/v1/charges", &headers, &body));
    }

    assert_eq!(charged_amounts(&lab), [9900]);
    assert!(lab.engine.settle().failure(None).is_some_and(|failure| failure.contains("9900 instead of 4900")));
}

#[test]
fn a_changed_retry_passes_if_the_first_payment_is_the_one_that_was_made() {
    struct Case {
        fault: &'static str,
        second: String,
    }
    for Case { fault, second } in [
        Case { fault: "lost-request", second: FIRST.replace(":1", ":2") },
        Case { fault: "lost-request", second: FIRST.replace("usd", "USD") },
        Case { fault: "lost-request", second: FIRST.replace("acme", "Acme") },
        // The mock refuses this retry.
        Case { fault: "lost-ack", second: FIRST.replace("4900", "9900") },
    ] {
        let lab = open(fault);

        send(&lab, "/charges", &[FIRST, &second]);

        assert_eq!(charged_amounts(&lab), [4900]);
        assert_eq!(lab.engine.settle().failure(None), None, "{second}");
    }
}

#[test]
fn only_the_first_attempt_says_which_payment_was_intended() {
    let changed = FIRST.replace("4900", "9900");
    for (third, amount) in [(FIRST, 4900), (&changed, 9900)] {
        let lab = open("lost-request");
        send(&lab, "/charges", &[FIRST]);
        lab.engine.arm(&setup("lost-request").scenario.fault);

        send(&lab, "/charges", &[&changed, third]);

        assert_eq!(charged_amounts(&lab), [amount]);
        assert_eq!(lab.engine.settle().failure(None).is_none(), amount == 4900);
    }
}

#[test]
fn a_second_charge_of_another_amount_is_still_a_duplicate() {
    let lab = open("lost-ack");
    lab.engine.expect(1.try_into().ok());

    for body in [FIRST, &FIRST.replace("4900", "9900")] {
        _ = exchange(&lab, &request("POST", "/charges", "", body));
    }

    let summary = lab.engine.settle();
    assert_eq!(summary.result.verdict, Some(Verdict::Duplicate));
    assert!(summary.text(None).contains("has no idempotency key"), "{}", summary.text(None));
}

#[test]
fn the_arguments_of_another_api_are_only_reported() {
    let summary = retry(&open_for_one_task("lost-request"), &plain(FIRST), &plain(&FIRST.replace("4900", "9900")));

    assert_eq!(summary.failure(None), None);
}

#[test]
fn under_any_path_only_a_clearly_different_payment_with_the_same_key_fails() {
    for (first, second, is_failure) in [
        (r#"{"amount":49}"#, r#"{"amount":4900}"#, true),
        (r#"{"amount":49,"currency":"usd"}"#, r#"{"amount":49,"currency":"eur"}"#, true),
        (r#"{"amount":49,"customer":"9007199254740992"}"#, r#"{"amount":49,"customer":"9007199254740993"}"#, true),
        (r#"{"amount":49,"sentAt":1}"#, r#"{"amount":49.0,"sentAt":2}"#, false),
        (r#"{"amount":49}"#, r#"{"amount":49,"currency":"usd"}"#, false),
        (r#"{"amount":49,"customer":{"id":7,"seenAt":1}}"#, r#"{"amount":49,"customer":{"id":7,"seenAt":2}}"#, false),
        (r#"{"amount":49,"channel":1234567890123456789}"#, r#"{"amount":99,"channel":1234567890123456789}"#, true),
        (r#"{"customer":9007199254740992}"#, r#"{"customer":9007199254740993}"#, true),
        (r#"{"amount":49,"sentAt":1799457600000000001}"#, r#"{"amount":49,"sentAt":1799457600000000002}"#, false),
        (r#"{"amount_money":{"amount":49}}"#, r#"{"amount_money":{"amount":99}}"#, true),
        (r#"{"units":[{"amount":{"value":"49"}}]}"#, r#"{"units":[{"amount":{"value":"99"}}]}"#, true),
        (r#"{"units":[{"amount":{"value":"49.00"}}]}"#, r#"{"units":[{"amount":{"value":"49"}}]}"#, false),
        ("payment[amount]=49", "payment[amount]=99", true),
        (r#"{"order":{"metadata":{"amount":1}}}"#, r#"{"order":{"metadata":{"amount":2}}}"#, false),
        (r#"{"lines":[{"amount":1},{"amount":2}]}"#, r#"{"lines":[{"amount":2},{"amount":1}]}"#, false),
    ] {
        let lab = open_for_one_task("lost-request");

        send(&lab, "/events", &[first, second]);

        let failure = lab.engine.settle().failure(None);
        assert_eq!(failure.as_ref().is_some_and(|it| it.contains("instead of")), is_failure, "{second}: {failure:?}");
        assert_eq!(failure.is_some(), is_failure, "{second}: {failure:?}");
    }
}

#[test]
fn a_changed_amount_is_found_in_a_body_that_is_too_large_for_the_trace() {
    let lab = open_for_one_task("lost-request");
    let [first, second] =
        [49, 99].map(|amount| json!({ "payment": { "amount": amount }, "note": "x".repeat(5_000) }).to_string());

    send(&lab, "/events", &[&first, &second]);

    let failure = lab.engine.settle().failure(None);
    assert_eq!(failure.as_deref(), Some("a retry of request 1 made the charge with another payment.amount"));
}
