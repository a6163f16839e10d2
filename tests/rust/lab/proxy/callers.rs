//! A client that signs a new JSON Web Token for each request, against the mock and against a real service.

use std::num::NonZeroU32;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use super::groupings::{Counted, append};
use super::*;
use crate::lab::any_path;

const PASS: Option<Verdict> = Some(Verdict::ExactlyOnce);
const DUPLICATE: Option<Verdict> = Some(Verdict::Duplicate);
const KEY: &str = "idempotency-key: transfer-1\r\n";

/// The header with a token in which `claim` has this value.
fn authorization(claim: &str, value: u32) -> String {
    let mut claims = json!({ "iss": "shop", "sub": "ann" });
    claims[claim] = value.to_string().into();
    format!("authorization: Bearer e30.{}.c2ln\r\n", URL_SAFE_NO_PAD.encode(claims.to_string()))
}

/// Sends one transfer twice, with tokens that differ in `claim`. Both services deduplicate if `key` is not empty.
fn send_twice(fault: &str, claim: &str, key: &'static str, expect: Option<u32>) -> [RunSummary; 2] {
    let set_expect = |options: &mut Options| options.expect = expect.and_then(NonZeroU32::new);
    let mock = any_path::open(fault, set_expect);
    let mut options = Options::default();
    set_expect(&mut options);
    let service = Counted::open(fault, options, move |request, rows| {
        if key.is_empty() || rows.is_empty() { append(request, rows) } else { (201, json!({ "id": 1 })) }
    });

    [&mock, &service.lab].map(|lab| {
        for value in [1, 2] {
            _ = exchange(lab, &request("POST", "/transfers", &(authorization(claim, value) + key), r#"{"amount":1}"#));
        }
        finish_expecting(lab)
    })
}

#[test]
fn tokens_that_differ_only_in_a_proof_are_one_caller() {
    for claim in ["nonce", "jti", "bodyHash", "timestamp"] {
        for (key, verdict) in [("", DUPLICATE), (KEY, PASS)] {
            for summary in send_twice("none", claim, key, None) {
                assert_eq!(summary.result.verdict, verdict, "{claim}: {}", summary.text(None));
            }
        }
    }
}

#[test]
fn another_issuer_or_subject_is_another_caller() {
    for claim in ["iss", "sub"] {
        for (key, verdict) in [("", PASS), (KEY, Some(Verdict::Missing))] {
            for summary in send_twice("none", claim, key, None) {
                assert_eq!(summary.result.verdict, verdict, "{claim}: {}", summary.text(None));
            }
        }
    }
}

#[test]
fn a_verdict_that_depends_on_any_other_claim_is_unknown() {
    for (fault, doubt) in [("none", Doubt::PossibleRepeat), ("lost-ack", Doubt::PossibleRetry)] {
        for key in ["", KEY] {
            for summary in send_twice(fault, "salt", key, None) {
                assert_eq!(summary.result.verdict, None, "{fault}: {}", summary.text(None));
                assert_eq!(summary.doubts, [doubt], "{fault} {key}");
            }
        }
    }
}

#[test]
fn the_expected_number_settles_other_claims_without_a_warning_about_a_second_task() {
    for fault in ["none", "lost-ack"] {
        for (key, expect, verdict) in [("", 1, DUPLICATE), (KEY, 1, PASS)] {
            for summary in send_twice(fault, "salt", key, Some(expect)) {
                let text = summary.text(None);
                assert_eq!(summary.result.verdict, verdict, "{fault}: {text}");
                assert!(!has_remark(&summary, Remark::ForeignReplay), "{fault}: {text}");
                assert!(summary.untested_tasks.is_empty(), "{fault}: {text}");
            }
        }
    }
    for (key, verdict) in [("", PASS), (KEY, Some(Verdict::Missing))] {
        for summary in send_twice("none", "org", key, Some(2)) {
            assert_eq!(summary.result.verdict, verdict, "{}", summary.text(None));
        }
    }
}

#[test]
fn an_equal_subject_does_not_excuse_the_lost_transfer_of_another_organisation() {
    let options = Options { expect: NonZeroU32::new(2), ..Options::default() };
    let service =
        Counted::open(
            "lost-ack",
            options,
            |request, rows| {
                if rows.len() < 2 { append(request, rows) } else { (422, json!({})) }
            },
        );

    for org in [1, 1, 2] {
        service.post("/transfers", &authorization("org", org), &json!({ "amount": 1 }));
    }

    assert_eq!(finish_expecting(&service.lab).result.verdict, DUPLICATE);
}

#[test]
fn a_retry_with_a_new_operation_id_and_other_claims_does_not_pass() {
    let options = Options { key: Some("x-order".to_owned()), ..Options::default() };
    let service = Counted::open("lost-ack", options, append);

    for attempt in [1, 2] {
        let headers = format!("{}x-order: {attempt}\r\n", authorization("salt", attempt));
        service.post("/transfers", &headers, &json!({ "amount": 1 }));
    }

    assert_eq!(finish(&service.lab).doubts, [Doubt::PossibleRetry]);
}
