//! Where the key was found, and whether it counts there.

use retryscope::model::Contract;
use retryscope::trace::Verdict;
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::options::Options;
use retryscope_tools::lab::summary::RunSummary;
use serde_json::{Value, json};

use crate::lab::any_path;
use crate::lab::service::ACME;
use crate::lab::sockets::{exchange, open, open_with, request, setup};

const HEADER: [&str; 3] = ["/letters", "idempotency-key: k\r\n", r#"{"to":"A"}"#];
const FIELD: [&str; 3] = ["/letters", "", r#"{"to":"A","idempotency_key":"k"}"#];
const NESTED: [&str; 3] = ["/letters", "", r#"{"to":"A","options":{"idempotency_key":"k"}}"#];
const HEADER_AS_FIELD: [&str; 3] = ["/letters", "", r#"{"to":"A","Idempotency-Key":"k"}"#];
const OWN_HEADER: [&str; 3] = ["/letters", "idempotence-key: k\r\n", r#"{"to":"A"}"#];
const OWN_FIELD: [&str; 3] = ["/letters", "", r#"{"to":"A","txn":{"ref":"k"},"uuid":"k"}"#];
const IN_LIST: [&str; 3] = ["/letters", "", r#"{"letters":[{"id":"k","to":"A"}]}"#];
const QUERY: [&str; 3] = ["/letters?requestId=k", "", r#"{"to":"A"}"#];

fn setup_as(contract: &str, fault: &str) -> Setup {
    let mut setup = Setup { lost: LossMode::Reset, ..setup(fault) };
    setup.scenario.contract = Contract::preset(contract).expect("a preset");
    setup
}

/// Sends a request twice to the mock of `--any-path`, which loses the first response.
fn resend(contract: &str, key: Option<&str>, [path, headers, body]: [&str; 3]) -> RunSummary {
    let options = Options { any_path: Some(String::new()), key: key.map(str::to_owned), ..Options::default() };
    let lab = open_with(setup_as(contract, "lost-ack"), None, options);
    for _ in 0..2 {
        _ = exchange(&lab, &request("POST", path, headers, body));
    }
    lab.engine.settle()
}

fn one_line(summary: &RunSummary) -> String {
    summary.text(None).split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_pass_says_where_the_key_was() {
    for (contract, key, request, place) in [
        ("keyed", None, HEADER, "the Idempotency-Key header"),
        ("keyed", None, NESTED, "the options.idempotency_key field of the body"),
        ("keyed", Some("to"), FIELD, "the idempotency_key field of the body"),
        ("keyed", Some("Idempotency-Key"), HEADER, "the Idempotency-Key header"),
        ("keyed", Some("idempotency_key"), FIELD, "the idempotency_key field of the body"),
        ("keyed", Some("options.idempotency_key"), NESTED, "the options.idempotency_key field of the body"),
        ("keyed", Some("Idempotence-Key"), OWN_HEADER, "the Idempotence-Key header"),
        ("keyed", Some("uuid"), OWN_FIELD, "the uuid field of the body"),
        ("keyed", Some("txn[ref]"), OWN_FIELD, "the txn.ref field of the body"),
        ("keyed", Some("letters.id"), IN_LIST, "the letters.id field of the body"),
        ("keyed", Some("letters[0].id"), IN_LIST, "the letters.0.id field of the body"),
        ("keyed", Some("requestId"), QUERY, "the requestId query parameter"),
        ("stripe-v1", None, HEADER, "the Idempotency-Key header"),
        ("square", None, FIELD, "the idempotency_key field of the body"),
        ("google-aip-155", None, QUERY, "the requestId query parameter"),
    ] {
        let summary = resend(contract, key, request);
        assert_eq!(summary.failure(None), None, "{contract} {key:?}");
        assert_eq!(json!(summary)["keyPlaces"], json!([place]));
        assert!(summary.text(None).contains(&format!("Key: in {place}.")), "{}", summary.text(None));
        assert!(!summary.json().contains("had no effect"), "{}", summary.json());
    }
}

/// A body whose member `name` is a string of JSON that holds the key.
fn with_key_in_string(mut body: Value, name: &str, key: &str) -> String {
    body[name] = json!({ "input": { "order_id": 7, "idempotency_key": key } }).to_string().into();
    body.to_string()
}

fn mutation(key: &str) -> String {
    with_key_in_string(json!({ "query": "mutation($input: Job!) { add(input: $input) { id } }" }), "variables", key)
}

#[test]
fn a_key_in_a_string_counts_in_the_variables_of_graphql_and_if_the_option_names_it() {
    let form = "query=mutation%7Badd%7D&variables=%7B%22input%22%3A%7B%22idempotency_key%22%3A%22k%22%7D%7D";
    let message = with_key_in_string(json!({ "queue": "jobs" }), "message", "k");
    for (key, body, field) in [
        (None, mutation("k"), "variables"),
        (None, format!("[{}]", mutation("k")), "variables"),
        (None, with_key_in_string(json!({ "operationName": "Add" }), "variables", "k"), "variables"),
        (None, form.to_owned(), "variables"),
        (Some("variables.input.idempotency_key"), mutation("k"), "variables"),
        (Some("message.input.idempotency_key"), message, "message"),
    ] {
        let summary = resend("keyed", key, ["/graphql", "", &body]);

        assert_eq!((summary.failure(None), summary.result.charges), (None, 1), "{body}");
        assert_eq!(
            json!(summary)["keyPlaces"],
            json!([format!("the {field}.input.idempotency_key field of the body")])
        );
        assert!(!summary.json().contains("had no effect"), "{}", summary.json());
    }
}

#[test]
fn a_key_in_any_other_string_prevents_no_duplicate() {
    let message = with_key_in_string(json!({ "queue": "jobs" }), "message", "k");
    let template = with_key_in_string(json!({ "template": "receipt" }), "variables", "k");
    for (key, body) in [(None, &message), (None, &template), (Some("order_id"), &message)] {
        let summary = resend("keyed", key, ["/queue", "", body]);

        assert_eq!(summary.result.verdict, Some(Verdict::Duplicate), "{key:?} {body}");
    }
}

#[test]
fn a_key_that_changes_in_the_variables_of_graphql_fails() {
    let options = Options { any_path: Some(String::new()), ..Options::default() };
    let lab = open_with(setup_as("keyed", "lost-ack"), None, options);

    for key in ["k1", "k2"] {
        _ = exchange(&lab, &request("POST", "/graphql", "", &mutation(key)));
    }

    let summary = lab.engine.settle();
    assert!(summary.failure(None).is_some() && summary.result.charges == 2, "{}", summary.text(None));
}

#[test]
fn the_key_option_had_no_effect_only_if_no_request_has_that_place() {
    assert!(resend("keyed", Some("letters.ref"), IN_LIST).json().contains("--key had no effect"));

    // The mock payment API takes the key out of the body before it names the task.
    let options = Options { key: Some("idempotency_key".to_owned()), ..Options::default() };
    let lab = open_with(setup_as("square", "none"), None, options);
    let body = r#"{"customer":"acme","amountCents":1,"idempotency_key":"k"}"#;
    assert_eq!(exchange(&lab, &request("POST", "/charges", "", body)).unwrap().status, 201);
    assert!(!lab.engine.settle().json().contains("had no effect"));
}

#[test]
fn a_key_does_not_count_outside_the_place_that_is_named() {
    for (contract, key, request, required) in [
        ("keyed", Some("Idempotency-Key"), FIELD, "the Idempotency-Key header"),
        ("keyed", Some("Idempotency-Key"), HEADER_AS_FIELD, "the Idempotency-Key header"),
        ("keyed", Some("idempotency_key"), HEADER, "the idempotency_key field"),
        ("keyed", Some("idempotency_key"), NESTED, "the idempotency_key field"),
        ("keyed", Some("Idempotence-Key"), HEADER, "the Idempotence-Key header"),
        ("keyed", Some("ref"), OWN_FIELD, "the ref field"),
        ("stripe-v1", None, FIELD, "the Idempotency-Key header"),
        ("paypal", None, HEADER, "the PayPal-Request-Id header"),
        ("square", None, NESTED, "the idempotency_key field"),
    ] {
        let summary = resend(contract, key, request);
        let verdict = if contract == "square" { Verdict::Missing } else { Verdict::Duplicate };
        assert_eq!(summary.result.verdict, Some(verdict), "{contract} {key:?}");
        let fix = json!(summary)["advice"]["fix"].to_string();
        assert!(fix.contains(&format!("does not count. Send the key in {required}")), "{}", summary.text(None));
    }
}

#[test]
fn the_advice_gives_the_reason_for_the_mocks_own_refusal() {
    for (contract, path, body, reason) in [
        ("qonto", "/charges", ACME, "an idempotency key is required"),
        ("keyed", "/charges", r#"{"customer":"acme","amountCents":"many"}"#, "amountCents"),
        ("keyed", "/orders", ACME, "unknown path"),
    ] {
        let lab = open(setup_as(contract, "none"));
        assert!(exchange(&lab, &request("POST", path, "", body)).expect("a response").status >= 400);
        let summary = lab.engine.settle();
        let cause = json!(summary)["advice"]["cause"].to_string();
        assert!(cause.contains("Its reason: ") && cause.contains(reason), "{}", one_line(&summary));
    }
}

#[test]
fn a_vendors_limits_apply_on_any_path() {
    for (length, charges) in [(45, 1), (46, 0)] {
        let body = json!({ "idempotency_key": "k".repeat(length) }).to_string();
        let summary = resend("square", None, ["/v2/payments", "", &body]);
        assert_eq!((summary.result.charges, summary.failure(None).is_none()), (charges, charges == 1));
        assert_eq!(one_line(&summary).contains("must be 1 to 45 bytes of visible text"), charges == 0);
    }
}

#[test]
fn the_name_of_a_task_is_a_key_only_under_a_stated_contract() {
    let run = |is_stated: bool, headers: [&str; 2]| {
        let lab = any_path::open("lost-ack", |options| {
            options.key = Some("order_id".to_owned());
            options.has_explicit_keyed_contract = is_stated;
            options.has_default_contract = !is_stated;
        });
        for headers in headers {
            _ = exchange(&lab, &request("POST", "/charge", headers, r#"{"order_id":7}"#));
        }
        lab.engine.settle()
    };
    assert!(one_line(&run(false, ["", ""])).contains("deduplicate by that field, pass --contract keyed"));
    assert_eq!(run(true, ["", ""]).failure(None), None);
    // The name must not hide a key that changes.
    assert_eq!(run(true, ["idempotency-key: a\r\n", "idempotency-key: b\r\n"]).result.charges, 2);
}

const UUID: &str = "1b9d6bcd-bbfd-4b2d-9b5d-ab8dfbbd4bed";

#[test]
fn a_repeated_id_under_an_unknown_name_fails_with_advice_that_works() {
    for (request, name) in [
        (["/events", "x-acme-payload-id: @\r\n", "{}"], "x-acme-payload-id"),
        (["/events?batch=@", "", "{}"], "batch"),
        (["/events", "", "event=paid&dedup_token=7"], "dedup_token"),
        (["/events", "", r#"{"device":"@","txn_id":7}"#], "txn_id"),
        (["/events", "", r#"{"details":{"requestId":1},"id":"@"}"#], "id"),
        (["/events", "", r#"{"batch":"@","request_id":"order-1234"}"#], "request_id"),
        (["/events", "", r#"[{"properties":{"$insert_id":"@"}}]"#], "'properties.$insert_id'"),
    ] {
        let request = request.map(|part| part.replace('@', UUID));
        let request = request.each_ref().map(String::as_str);
        let summary = resend("keyed", None, request);
        let text = one_line(&summary);
        assert_eq!(summary.result.verdict, Some(Verdict::Duplicate), "{text}");
        for phrase in ["Repeated ID", "Retry body: the same", &format!("--key {name}")] {
            assert!(text.contains(phrase) && !text.contains(UUID), "{phrase}: {text}");
        }
        assert_eq!(resend("keyed", Some(name.trim_matches('\'')), request).failure(None), None, "{name}");
    }
}

#[test]
fn zero_or_an_empty_value_is_not_suggested_as_the_key() {
    let body = r#"{"requestId":0,"txn_id":"","operation_id":"00000000-0000-0000-0000-000000000000"}"#;

    assert_eq!(json!(resend("keyed", None, ["/events", "", body]))["repeatedIds"], json!([]));
}

#[test]
fn a_credential_a_digest_or_a_changing_id_is_not_suggested_as_the_key() {
    let lab = any_path::open("lost-ack", |_| {});
    for attempt in 0..2 {
        let headers = format!("x-api-key: {UUID}\r\nx-amz-content-sha256: {UUID}\r\nx-request-id: {attempt}\r\n");
        _ = exchange(&lab, &request("POST", "/events", &headers, &json!({ "customer_id": UUID }).to_string()));
    }
    let summary = json!(lab.engine.settle());
    assert_eq!((&summary["retryBody"], &summary["repeatedIds"]), (&json!("same"), &json!([])));
}

#[test]
fn the_stripe_mock_names_the_place_of_the_key_that_it_used() {
    for (contract, headers, field, place) in [
        ("square", "", "&idempotency_key=k", "the idempotency_key field of the body"),
        ("paypal", "paypal-request-id: k\r\n", "", "the PayPal-Request-Id header"),
        ("paypal", "idempotency-key: k\r\n", "", "the Idempotency-Key header"),
    ] {
        let lab = open(setup_as(contract, "none"));
        let form = format!("amount=4900&currency=usd&customer=cus_1{field}");
        assert_eq!(exchange(&lab, &request("POST", "/v1/charges", headers, &form)).unwrap().status, 200);
        assert_eq!(json!(lab.engine.settle())["keyPlaces"], json!([place]));
    }
}

#[test]
fn a_mock_without_keys_is_not_blamed_for_the_networks_copy() {
    for fault in ["redelivery", "concurrent"] {
        for headers in ["idempotency-key: k\r\n", ""] {
            let lab = open(setup_as("github-create-issue", fault));
            exchange(&lab, &request("POST", "/charges", headers, ACME)).unwrap();
            let text = one_line(&lab.engine.settle());
            assert!(text.contains("Only the service can stop a copy"), "{text}");
        }
    }
}
