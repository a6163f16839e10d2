//! The fault must hit the write, whatever the client sends before it.

use std::num::NonZeroU32;

use retryscope::trace::Report;
use retryscope_tools::lab::engine::Write;

use super::groupings::{Counted, append};
use super::*;
use crate::lab::any_path;
use crate::support::effort;

/// A request as path, headers and body.
type Step = (&'static str, &'static str, &'static str);

/// Pairs of a request that writes nothing and a write. Only writes mention a book.
const PAIRS: [[Step; 2]; 7] = [
    [("/oauth/token", "", "grant_type=client_credentials"), ("/orders", "", r#"{"item":"book"}"#)],
    [("/", "x-amz-target: Shop.Get\r\n", r#"{"Key":"pen"}"#), ("/", "x-amz-target: Shop.Put\r\n", r#"{"Key":"book"}"#)],
    [("/", "", "Action=Get&Version=1&Key=pen"), ("/", "", "Action=Put&Version=1&Key=book")],
    [("/soap", "soapaction: get\r\n", "<pen/>"), ("/soap", "soapaction: put\r\n", "<book/>")],
    [("/graphql", "", r#"{"query":"mutation { login }"}"#), ("/graphql", "", r#"{"query":"mutation { book }"}"#)],
    [("/orders", "", r#"{"search":"pen"}"#), ("/orders", "", r#"{"item":"book"}"#)],
    [("/", "", r#"{"query":"{ permutations { order } }"}"#), ("/", "", r#"{"query":"mutation { order(a: book) }"}"#)],
];
const SAME_KIND: [Step; 2] = [("/sql", "", r#"{"q":"select pen"}"#), ("/sql", "", r#"{"q":"insert book"}"#)];

fn expecting_one() -> Options {
    Options { expect: NonZeroU32::new(1), ..Options::default() }
}

/// Deduplicates by key.
fn shop(fault: &str, options: Options) -> Counted {
    Counted::open(fault, options, |request, rows| {
        if !String::from_utf8_lossy(&request.body).contains("book") {
            return (200, json!({ "ok": true }));
        }
        let key = request.headers.get("idempotency-key");
        if key.is_none_or(|key| !rows.contains(key)) {
            rows.push(key.cloned().unwrap_or_default());
        }
        (201, json!({ "id": rows.len() }))
    })
}

/// Sends each step up to `attempts` times, and stops at the first that fails.
fn run_client(lab: &Lab, steps: &[Step], key: &str, attempts: usize) -> RunSummary {
    let succeeds = |(path, headers, body): &Step| {
        let headers = format!("{headers}{}", if body.contains("book") { key } else { "" });
        (0..attempts).any(|_| exchange(lab, &request("POST", path, &headers, body)).is_ok_and(|it| it.status < 300))
    };
    lab.engine.report(if steps.iter().all(succeeds) { Report::Completed } else { Report::Failed });
    finish_expecting(lab)
}

fn after_fault_free_run(fault: &str, steps: &[Step], key: &str, attempts: usize) -> (Counted, RunSummary) {
    let fault_free = run_client(&shop("none", expecting_one()).lab, steps, key, attempts);
    let service = shop(fault, expecting_one());
    service.lab.engine.compare_with(&fault_free);
    let [write] = fault_free.writes_to_test().expect("a few writes") else { panic!("the client has one write") };
    service.lab.engine.aim_at(write);
    let summary = run_client(&service.lab, steps, key, attempts);
    (service, summary)
}

#[test]
fn the_count_moves_the_fault_on_to_the_write() {
    for steps in effort::sampled(&PAIRS, 3) {
        for fault in ["lost-ack", "error-after"] {
            for (key, rows) in [("", 2), ("idempotency-key: k\r\n", 1)] {
                let service = shop(fault, expecting_one());
                let summary = run_client(&service.lab, steps, key, 2);
                assert_eq!(
                    (service.rows.lock().expect("no panic").len(), summary.result.attempts),
                    (rows, 4),
                    "{steps:?}"
                );
                assert_eq!(summary.failure(None).is_none(), rows == 1, "{steps:?} {}", summary.text(None));
            }
        }
    }
}

#[test]
fn the_fault_free_run_keeps_the_fault_from_other_requests() {
    for steps in effort::sampled(PAIRS.iter().chain([&SAME_KIND]), 7) {
        for (key, rows) in [("", 2), ("idempotency-key: k\r\n", 1)] {
            let (service, summary) = after_fault_free_run("lost-ack", steps, key, 2);
            assert_eq!((service.rows.lock().expect("no panic").len(), summary.result.attempts), (rows, 3), "{steps:?}");
            assert_eq!(summary.failure(None).is_none(), rows == 1, "{steps:?} {}", summary.text(None));
        }
    }
}

/// The job writes while the second request waits for it.
#[test]
fn a_request_that_starts_a_job_is_not_taken_for_a_read() {
    let steps = [("/jobs", "", r#"{"item":"book"}"#), ("/wait", "", "{}")];
    let open = |fault| {
        let jobs = Mutex::new(0);
        Counted::open(fault, expecting_one(), move |request, rows| {
            let mut jobs = jobs.lock().expect("no panic");
            if request.line == "POST /jobs" {
                *jobs += 1;
            } else {
                rows.resize(*jobs, String::new());
            }
            (200, json!({ "jobId": *jobs }))
        })
    };
    let service = open("lost-ack");
    let fault_free = run_client(&open("none").lab, &steps, "", 2);
    assert!(fault_free.writes_to_test().expect("a few writes").is_empty(), "one run searches for the write");
    service.lab.engine.compare_with(&fault_free);
    assert_eq!(run_client(&service.lab, &steps, "", 2).result.verdict, Some(Verdict::Duplicate));
}

#[test]
fn the_listed_routes_work_as_patterns_if_a_header_names_the_action() {
    let key = "idempotency-key: k\r\n";
    for steps in [&PAIRS[1], &PAIRS[3]] {
        let first =
            run_client(&any_path::open("lost-ack", |options| options.expect = NonZeroU32::new(1)), steps, key, 2);
        let fix = json!(first)["advice"]["fix"].to_string();
        let route = fix.split('`').nth(3).expect("a second route");

        let lab =
            any_path::open("lost-ack", |options| options.any_path_writes = vec![route.parse().expect("a pattern")]);
        let summary = run_client(&lab, steps, key, 2);

        assert_eq!((summary.result.attempts, summary.failure(None)), (2, None), "{route}");
    }
}

#[test]
fn the_request_that_may_start_a_job_gets_a_run_of_its_own_beside_other_writes() {
    let steps = [("/jobs", "", r#"{"item":"book"}"#), ("/wait", "", "{}"), ("/mails", "", r#"{"to":"ann"}"#)];
    let service = Counted::open("none", Options::default(), |request, rows| {
        if request.line != "POST /jobs" {
            rows.push(String::new());
        }
        (200, json!({ "jobId": 7 + usize::from(request.line == "POST /mails") }))
    });

    let fault_free = run_client(&service.lab, &steps, "", 1);

    let names: Vec<_> = fault_free.writes_to_test().expect("a few writes").iter().map(Write::name).collect();
    assert_eq!(names, ["POST /jobs", "POST /wait", "POST /mails"]);
}

#[test]
fn an_id_without_a_digit_becomes_a_wildcard_if_the_service_returned_it() {
    let service = Counted::open("none", Options::default(), |request, rows| {
        rows.push(String::new());
        (201, json!({ "id": if request.line == "POST /cart" { "cafe" } else { "beef" } }))
    });

    let fault_free = run_client(&service.lab, &[("/cart", "", r#"{"item":"book"}"#), ("/pay/cafe", "", "{}")], "", 1);

    assert_eq!(fault_free.writes_to_test().expect("a few writes")[1].name(), "POST /pay/*");
}

#[test]
fn a_task_that_the_fault_loses_is_missing_and_not_untested() {
    let service = Counted::open("lost-request", Options::default(), append);
    service.lab.engine.expect(NonZeroU32::new(2));
    for (path, item) in [("/orders", json!({ "item": "pen" })), ("/orders", json!({ "item": "pen", "gift": true }))] {
        service.post(path, "", &item);
    }
    let summary = finish(&service.lab);
    assert_eq!((summary.result.verdict, &json!(summary)["untested"]), (Some(Verdict::Missing), &json!(false)));
}

#[test]
fn an_outage_begins_with_the_write() {
    let (service, summary) = after_fault_free_run("outage", &PAIRS[0], "", 1);
    assert_eq!((summary.result.attempts, summary.result.verdict), (2, Some(Verdict::Missing)));
    assert_eq!(service.lab.engine.inspect(|live, _| live.faulted_calls().collect::<Vec<_>>()), [2]);
}

#[test]
fn a_run_whose_fault_hit_no_write_is_untested() {
    // The write looks like the query; the client stops at the login; the fault waits for a ninth request.
    for (steps, attempts, when, reason) in [
        (&SAME_KIND, 2, FaultSchedule::AsPlanned, "hit no counted write"),
        (&PAIRS[0], 1, FaultSchedule::AsPlanned, "hit no counted write"),
        (&PAIRS[0], 2, FaultSchedule::Every(9), "never injected"),
    ] {
        let service = shop("lost-ack", expecting_one());
        service.lab.engine.reset(Some(Setup { when, ..setup("lost-ack") }));
        let summary = run_client(&service.lab, steps, "", attempts);
        let text = summary.text(None);
        assert!(summary.failure(None).is_some() && text.contains(reason) && text.contains("--match"), "{text}");
        assert_eq!(json!(summary)["untested"], true);
    }
}

#[test]
fn without_a_count_each_kind_of_request_gets_the_fault() {
    let rows = Mutex::new(Vec::new());
    let server = serve(move |request, stream| {
        let (status, body) = append(request, &mut rows.lock().expect("no panic"));
        respond(stream, status, "", body.to_string());
    });
    let lab = open_proxy(&server.url(), None, setup("lost-request"), Options::default());
    let summary = run_client(&lab, &[PAIRS[0][0], PAIRS[0][1], ("/orders", "", r#"{"item":"pen"}"#)], "", 2);
    assert_eq!(lab.engine.inspect(|live, _| live.faulted_calls().collect::<Vec<_>>()), [1, 3]);
    assert!(summary.text(None).contains("select the write with --match"));
}

#[test]
fn a_delay_that_the_client_outlasts_is_reported_and_fails_strict() {
    for strict in [false, true] {
        let mut options = expecting_one();
        options.strict = strict;
        let service = shop("none", options);
        service.lab.engine.reset(Some(Setup::new(scaled(sockets::setup("late-commit").scenario, 0.000_1))));
        let summary = run_client(&service.lab, &PAIRS[0][1..], "", 2);
        assert!(summary.text(None).contains("no retry was provoked"), "{}", summary.text(None));
        assert_eq!(summary.failure(None).is_some(), strict);
    }
}

#[test]
fn every_form_of_redirect_is_followed_to_the_write() {
    for location in ["./new", "../v1/new", "new?a=b:c", "//HOST/v1/new", "HTTP://HOST/v1/x/../new"] {
        let writes = Arc::new(Mutex::new(0));
        let written = Arc::clone(&writes);
        let server = serve(move |request, stream| {
            if !request.line.starts_with("POST /v1/new") {
                let location = location.replace("HOST", &request.headers["host"]);
                return respond(stream, 307, &format!("location: {location}\r\n"), "");
            }
            let mut writes = written.lock().expect("no panic");
            *writes += 1;
            respond(stream, 201, "", json!({ "id": *writes }).to_string());
        });
        let lab = open_proxy(&server.url(), None, setup("lost-ack"), Options::default());
        let summary = run_client(&lab, &[("/v1/orders", "", "{}")], "", 2);
        assert_eq!(
            (*writes.lock().expect("no panic"), summary.result.verdict),
            (2, Some(Verdict::Duplicate)),
            "{location}"
        );
    }
}
