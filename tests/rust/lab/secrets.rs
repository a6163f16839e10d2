//! The client's secrets stay out of every output, and masking them changes nothing else.

use std::process::Stdio;

use retryscope::trace::record;
use retryscope_core::report::story;
use retryscope_tools::lab::Lab;
use serde_json::{Value, json};

use crate::lab::any_path;
use crate::lab::sockets::{exchange, open, request, setup};
use crate::support;

const SECRET: &str = "made-up-value";

/// The result, the events and the record, from which every screen and export is made.
fn outputs(lab: &Lab) -> String {
    let summary = lab.engine.settle();
    let trace = lab.engine.inspect(|live, _| live.trace().clone());
    [summary.text(None), summary.json(), story::text(&trace), record::to_text(&trace)].concat()
}

#[test]
fn no_output_has_a_secret_from_a_request() {
    let part = "--b\r\ncontent-disposition: form-data; name=\"password\"\r\n\r\nmade-up-value\r\n--b--\r\n";
    for (path, headers, body) in [
        ("/login", "", r#"{"password":"made-up-value","hint":"it is made-up-value"}"#),
        ("/login", "", r#"{"id":1735126000123456789,"login":{"password":"made-up-value"}}"#),
        ("/token", "", "grant_type=client_credentials&client_secret=made-up-value"),
        ("/signup", "", "password1=made-up-value&secretkey=x"),
        ("/tokens", "", "card[number]=made-up-value&card[exp_year]=2030"),
        ("/tokens", "", r#"{"creditCard":{"number":"made-up-value"}}"#),
        ("/accounts", "", r#"{"passwords":["made-up-value"]}"#),
        ("/accounts", "", r#"{"api_keys":{"prod":"made-up-value"}}"#),
        ("/token", "", "grant_type=authorization_code&code=made-up-value"),
        ("/notes/made-up-value", "authorization: Bearer made-up-value\r\n", ""),
        ("/signup", "idempotency-key: ann/made-up-value\r\n", r#"{"password":"made-up-value"}"#),
        ("/token?client_secret=made-up-value", "", ""),
        ("/login", "content-type: multipart/form-data; boundary=b\r\n", part),
    ] {
        // The second request is listed as a task that no fault touched.
        let lab = any_path::open("redelivery", |_| ());
        for (path, headers, body) in [("/first", "", "{}"), (path, headers, body)] {
            _ = exchange(&lab, &request("POST", path, headers, body));
        }
        let text = outputs(&lab);
        assert!(text.contains("[secret-1]") && !text.contains(SECRET), "{text}");
    }
}

#[test]
fn no_output_has_the_session_of_an_upload() {
    let session = "AHx9kq2LmZt47RwPn05vBd8Yc";
    for target in [
        "/b/demo/o?uploadType=resumable&upload_id=SESSION",
        "/demo/a.txt?uploadId=SESSION&partNumber=1",
        "/files?session_id=SESSION",
        "/files/upload_sessions/SESSION/commit",
        "/v2/app/blobs/uploads/SESSION",
        "/relay?to=%2Fo%3FuploadType%3Dresumable%26upload_id%3DSESSION",
    ] {
        let lab = any_path::open("none", |_| ());
        exchange(&lab, &request("POST", &target.replace("SESSION", session), "", "hello")).unwrap();
        let text = outputs(&lab);
        assert!(text.contains("[secret-1]") && !text.contains(session), "{text}");
    }
}

#[test]
fn the_mock_still_tells_secrets_apart_and_returns_them_to_their_client() {
    let lab = open(setup("none"));
    let pay = |key: usize, secret: usize| {
        let body = json!({ "customer": format!("c{key}"), "amountCents": 1, "token": format!("{SECRET}-{secret}") });
        exchange(&lab, &request("POST", "/charges", &format!("idempotency-key: {key}\r\n"), &body.to_string())).unwrap()
    };
    for key in 0..70 {
        assert_eq!(pay(key, key).body["token"], format!("{SECRET}-{key}"));
    }
    assert!(pay(69, 69).head.contains("idempotent-replayed"));
    assert_eq!(pay(69, 70).status, 422);
    let listed = exchange(&lab, &request("GET", "/charges?customer=c7", "", "")).unwrap();
    assert_eq!(listed.body["charges"][0]["token"], format!("{SECRET}-7"));
    assert!(!outputs(&lab).contains(SECRET));
}

#[test]
fn a_table_masks_the_clients_command() {
    for format in ["text", "json", "markdown", "junit"] {
        let mut lab = support::program();
        lab.args(["lab", "--port", "0", "--faults", "none", "--format", format, "--"]);
        lab.args([support::PROGRAM, "--version", "--client-secret", SECRET]);
        let text = String::from_utf8(lab.stdin(Stdio::null()).output().expect("the lab runs").stdout).expect("UTF-8");
        assert!(text.contains("--client-secret [secret-1]") && !text.contains(SECRET), "{text}");
    }
}

#[test]
fn a_secret_stays_masked_in_later_requests_and_a_retry_still_gets_its_replay() {
    let lab = any_path::open("none", |_| ());
    let post = |headers: &str, body: Value| exchange(&lab, &request("POST", "/", headers, &body.to_string())).unwrap();
    let early = || post("idempotency-key: k\r\n", json!({ "text": "another-made-up-1" }));
    early();
    post("", json!({ "password": SECRET, "token": "another-made-up-1" }));
    post("", json!({ "text": SECRET }));
    assert!(early().head.contains("idempotent-replayed"));
    assert!(!outputs(&lab).contains(SECRET));
}

#[test]
fn keys_and_routes_stay_readable() {
    for (path, key) in [
        ("/v1/webhook_endpoints/we_1Mr5jULkdIwHu7ix", "welcome:ann@shop.test"),
        ("/webhooks/paymentIntentSucceeded", "secret_santa_2024_ann"),
        ("/services/payment-processor/refund_requests", "token:order-7"),
        ("/upload/storage/v1/b/quarterly-reports/o?uploadType=resumable", "upload-7"),
        ("/v1/auth:revoke", "reset-password=ann-2024"),
    ] {
        let lab = any_path::open("none", |_| ());
        let headers = format!("idempotency-key: {key}\r\nauthorization: Digest nonce=\"n\", uri=\"{path}\"\r\n");
        exchange(&lab, &request("POST", path, &headers, "{}")).unwrap();
        let text = outputs(&lab);
        assert!(text.contains(path) && text.contains(key) && !text.contains("[secret-"), "{text}");
    }
}
