//! Logins, searches and log lines, which the lab takes for writes unless `--match` leaves them out.

use std::num::NonZeroU32;

use retryscope::trace::Report;

use super::groupings::Counted;
use super::*;
use crate::import::harness::import_json;
use crate::lab::any_path;

const KEY: &str = "idempotency-key: k\r\n";
const EXPIRED: &str = "idempotency-key: k\r\nauthorization: Bearer expired\r\n";
const FRESH: &str = "idempotency-key: k\r\nauthorization: Bearer fresh\r\n";
const ADVISES_MATCH: &str = "Select the write with --match. The client's routes include `POST /charges`, `POST /logs`.";

fn expecting(effects: u32) -> Options {
    Options { expect: NonZeroU32::new(effects), ..Options::default() }
}

/// Deduplicates charges by key, and answers any other request with `log_status`.
fn service(fault: &str, options: Options, log_status: u16) -> Counted {
    Counted::open(fault, options, move |request, rows| {
        if request.line != "POST /charges" {
            return (log_status, json!({}));
        }
        if request.headers.get("authorization").is_some_and(|token| token.ends_with("expired")) {
            return (401, json!({ "error": "invalid_token" }));
        }
        let key = &request.headers["idempotency-key"];
        if !rows.contains(key) {
            rows.push(key.clone());
        }
        (201, json!({ "id": key }))
    })
}

fn post(lab: &Lab, path: &str, headers: &str, body: &str) -> bool {
    exchange(lab, &request("POST", path, headers, body)).is_ok()
}

fn log(lab: &Lab) -> bool {
    post(lab, "/logs?token=s3cret", "", r#"{"msg":"start"}"#)
}

fn pay(lab: &Lab, headers: &str) {
    assert!((0..2).any(|_| post(lab, "/charges", headers, ORDER)));
}

#[track_caller]
fn assert_advice(summary: &RunSummary, part: &str, start: &str) {
    let advice = &json!(summary)["advice"][part];
    assert!(advice.as_str().is_some_and(|text| text.starts_with(start)), "{}", summary.text(None));
}

#[test]
fn a_fault_on_an_accepted_log_line_does_not_test_the_charge() {
    let service = service("lost-ack", expecting(1), 202);

    assert!((0..2).any(|_| log(&service.lab)));
    pay(&service.lab, EXPIRED);
    pay(&service.lab, FRESH);

    let summary = finish_expecting(&service.lab);
    assert_eq!(json!(summary)["untested"], true);
    assert_advice(&summary, "fix", ADVISES_MATCH);
}

#[test]
fn giving_up_at_an_accepted_log_line_does_not_pass_at_most_once() {
    let mut options = expecting(1);
    options.at_most_once = true;
    let [fault_free, faulted] = ["none", "lost-request"].map(|fault| service(fault, options.clone(), 202));
    log(&fault_free.lab);
    pay(&fault_free.lab, KEY);
    fault_free.lab.engine.report(Report::Completed);
    faulted.lab.engine.compare_with(&finish_expecting(&fault_free.lab));

    assert!(!log(&faulted.lab));
    faulted.lab.engine.report(Report::UnknownEscalate);

    assert_advice(&finish_expecting(&faulted.lab), "fix", "Select the write with --match.");
}

#[test]
fn a_guessed_route_proves_a_duplicate_only_by_the_total() {
    for (options, verdict) in [(Options::default(), None), (expecting(1), Some(Verdict::Duplicate))] {
        let service = service("none", options, 202);

        for customer in ["ann", "bob"] {
            log(&service.lab);
            service.post("/charges", &format!("idempotency-key: {customer}\r\n"), &json!({ "customer": customer }));
        }

        let summary = finish_expecting(&service.lab);
        assert_eq!(summary.result.verdict, verdict, "{}", summary.text(None));
        assert_advice(&summary, "fix", ADVISES_MATCH);
    }
}

#[test]
fn an_accepted_log_line_is_not_waited_for() {
    let service = service("none", Options::default(), 202);

    pay(&service.lab, KEY);
    log(&service.lab);

    assert_advice(&finish(&service.lab), "fix", ADVISES_MATCH);
}

#[test]
fn a_shorter_log_line_is_not_called_a_broken_retry() {
    let service = service("lost-request", expecting(1), 200);

    assert!(!post(&service.lab, "/logs", "", r#"{"msg":"start","level":1}"#));
    post(&service.lab, "/logs", "", r#"{"msg":"start"}"#);
    pay(&service.lab, KEY);

    assert_advice(&finish_expecting(&service.lab), "fix", ADVISES_MATCH);
}

#[test]
fn a_delayed_charge_with_a_revoked_token_names_the_status() {
    for options in [expecting(1), Options::default()] {
        let service = service("late-commit", options, 200);
        let lab = &service.lab;

        let mut stream = connect(lab);
        stream.write_all(&request("POST", "/charges", EXPIRED, ORDER)).expect("the request is sent");
        until(lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 1);
        drop(stream);
        pay(lab, FRESH);

        let summary = finish_expecting(lab);
        assert!(json!(summary)["advice"]["cause"].to_string().contains("401"), "{}", summary.text(None));
        assert_advice(&summary, "fix", "Keep the old token valid");
    }
}

#[test]
fn a_retry_with_a_refreshed_token_and_the_same_key_is_tested() {
    let service = service("lost-request", expecting(1), 200);

    assert!(!post(&service.lab, "/charges", &format!("{KEY}authorization: Bearer old\r\n"), ORDER));
    post(&service.lab, "/token", "", "{}");
    pay(&service.lab, FRESH);

    assert_eq!(finish_expecting(&service.lab).failure(None), None);
}

/// The service holds the charge's response until the search has ended, so that the search sees the count rise.
#[test]
fn a_search_that_only_read_without_a_fault_is_not_credited() {
    let fault_free = service("none", expecting(1), 200);
    pay(&fault_free.lab, KEY);
    post(&fault_free.lab, "/search", "", "{}");
    let gate = Arc::new(std::sync::Barrier::new(2));
    let handler_gate = Arc::clone(&gate);
    let rows = std::sync::atomic::AtomicU32::new(0);
    let server = serve(move |request, stream| {
        if request.line == "POST /charges" && rows.swap(1, Ordering::SeqCst) == 0 {
            handler_gate.wait();
            handler_gate.wait();
        }
        respond(stream, 200, "", rows.load(Ordering::SeqCst).to_string());
    });
    let lab = open_proxy(&server.url(), Count::new("GET /count", "").ok(), setup("lost-ack"), synchronous());
    lab.engine.compare_with(&finish_expecting(&fault_free.lab));

    thread::scope(|scope| {
        scope.spawn(|| pay(&lab, KEY));
        gate.wait();
        post(&lab, "/search", "", "{}");
        gate.wait();
    });

    let summary = finish_expecting(&lab);
    assert_eq!(summary.failure(None), None, "{}", summary.text(None));
}

#[test]
fn the_mock_does_not_blame_the_key_for_a_repeated_log_line() {
    let lab = any_path::open("lost-ack", |options| options.expect = NonZeroU32::new(1));

    assert!((0..2).any(|_| log(&lab)));
    pay(&lab, KEY);

    assert_advice(&lab.engine.settle(), "fix", ADVISES_MATCH);
}

#[test]
fn the_mock_does_not_pass_a_run_whose_fault_hit_only_a_log_line() {
    for key in [KEY, ""] {
        let lab = any_path::open("lost-ack", |options| options.expect = NonZeroU32::new(2));

        assert!(!log(&lab));
        pay(&lab, key);

        assert_advice(&lab.engine.settle(), "fix", ADVISES_MATCH);
    }
}

#[test]
fn strict_advises_one_task_per_run() {
    let mut options = expecting(2);
    options.strict = true;
    let service = service("lost-ack", options, 200);

    pay(&service.lab, KEY);
    post(&service.lab, "/charges", "idempotency-key: b\r\n", r#"{"customer":"bob"}"#);

    let summary = finish_expecting(&service.lab);
    assert_advice(&summary, "fix", "Let the client carry out one task per run");
    assert!(!summary.text(None).contains("--every"));
}

#[test]
fn without_a_count_a_key_does_not_show_that_the_fault_hit_the_write() {
    let lab = any_path::open("lost-ack", |options| options.expect = NonZeroU32::new(2));

    assert!(!post(&lab, "/logs", "idempotency-key: log-1\r\n", r#"{"msg":"start"}"#));
    pay(&lab, KEY);

    let summary = lab.engine.settle();
    assert_eq!(json!(summary)["untested"], true);
    assert_advice(&summary, "fix", ADVISES_MATCH);
}

#[test]
fn without_a_count_a_later_route_does_not_test_an_earlier_one() {
    let server = serve(|_, stream| respond(stream, 200, "", "{}"));
    let setup = Setup { when: FaultSchedule::Every(2), ..setup("lost-ack") };
    let lab = open_matching_proxy("POST /*", &server.url(), None, setup, expecting(2));

    pay(&lab, "");
    assert!(!log(&lab));

    let summary = finish_expecting(&lab);
    assert_eq!(json!(summary)["untested"], true);
    assert_advice(&summary, "fix", ADVISES_MATCH);
    assert!(json!(summary)["advice"]["fix"].to_string().contains("leave out --every"));
}

#[test]
fn a_retried_login_passes_because_the_fault_moves_on() {
    let lab = any_path::open("lost-ack", |_| {});

    assert!((0..2).any(|_| post(&lab, "/login", "idempotency-key: login-1\r\n", r#"{"user":"ann"}"#)));
    pay(&lab, KEY);

    assert_eq!(lab.engine.settle().failure(None), None);
}

/// The kind and the tool of each finding in the record of the lab's run.
fn imported_findings(lab: &Lab) -> Value {
    lab.engine.finish(lab.engine.run_number());
    let report = import_json(lab.engine.inspect(|live, _| record::to_text(live.trace())));
    report["findings"].as_array().unwrap().iter().map(|finding| json!([finding["kind"], finding["tool"]])).collect()
}

#[test]
fn an_imported_record_names_the_route_that_was_duplicated() {
    let service = service("lost-ack", Options::default(), 200);
    let mock = any_path::open("lost-ack", |_| {});
    for lab in [&service.lab, &mock] {
        assert!((0..2).any(|_| post(lab, "/login", KEY, r#"{"user":"ann"}"#)));
        assert!((0..2).any(|attempt| post(lab, "/charges", &format!("idempotency-key: {attempt}\r\n"), ORDER)));

        assert_eq!(imported_findings(lab), json!([["duplicate", "POST /charges"]]));
    }
}

#[test]
fn an_imported_record_has_no_loss_that_rests_on_a_guessed_route() {
    let service = service("lost-ack", Options::default(), 202);

    assert!((0..2).any(|_| log(&service.lab)));
    pay(&service.lab, KEY);

    assert_eq!(imported_findings(&service.lab), json!([]));
}

#[test]
fn an_imported_record_keeps_the_loss_that_the_lab_found() {
    let service = Counted::open("none", expecting(2), |_, rows| {
        rows.resize(1, String::new());
        (201, json!({}))
    });

    for customer in ["ann", "bob"] {
        post(&service.lab, "/charges", "", &json!({ "customer": customer }).to_string());
    }

    assert_eq!(imported_findings(&service.lab), json!([["missing", "POST /charges"]]));
}
