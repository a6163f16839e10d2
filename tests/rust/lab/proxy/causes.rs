//! Services whose ordinary behaviour must not be blamed on the client.

use std::num::NonZeroU32;

use super::*;

fn open_counted(url: &str, fault: &str) -> Lab {
    let mut options = synchronous();
    options.expect = NonZeroU32::new(1);
    open_proxy(url, Some(Count::new("GET /orders", "").expect("a count")), setup(fault), options)
}

#[test]
fn a_delayed_request_that_a_unique_field_rejects_has_tested_the_write() {
    for (status, is_tested) in [(400, true), (409, true), (422, true), (401, false)] {
        let rows = Mutex::new(0);
        let server = serve(move |request, stream| {
            let mut rows = rows.lock().expect("no panic");
            if request.is_get() {
                respond(stream, 200, "", rows.to_string());
            } else if *rows == 0 {
                *rows = 1;
                respond(stream, 201, "", r#"{"id":1}"#);
            } else {
                respond(stream, status, "", r#"{"ref":["This ref already exists."]}"#);
            }
        });
        let lab = open_counted(&server.url(), "late-commit");
        let mut first = connect(&lab);
        first.write_all(&request("POST", "/orders", "", ORDER)).expect("the request is sent");
        until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 1);
        drop(first);
        until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
        assert_eq!(order(&lab, None).expect("a response").status, 201);

        let summary = finish_expecting(&lab);
        assert_eq!(summary.failure(None).is_none(), is_tested, "{status}: {}", summary.text(None));
    }
}

#[test]
fn a_count_that_stays_at_a_page_size_is_pointed_to_pagination() {
    for (rows, is_page) in [(10, true), (25, true), (100, true), (0, false), (7, false)] {
        let server = serve(move |request, stream| {
            let (status, body) =
                if request.is_get() { (200, json!(vec![0; rows])) } else { (201, json!({ "id": 900 })) };
            respond(stream, status, "", body.to_string());
        });
        let lab = open_counted(&server.url(), "none");
        order(&lab, None).expect("a response");
        lab.engine.report(retryscope::trace::Report::Completed);

        let advice = json!(finish_expecting(&lab))["advice"].to_string();
        assert_eq!(advice.contains(&format!("stayed at {rows}, which may be one full page")), is_page, "{advice}");
        assert!(advice.contains("every row"), "{advice}");
    }
}

#[test]
fn an_empty_retry_that_the_service_stores_fails_and_so_does_its_record() {
    let shop = Shop::open();
    let count = Count::new("GET /orders", "/total").expect("a count");
    let mut options = synchronous();
    options.expect = NonZeroU32::new(1);
    let lab = open_proxy(&format!("http://{}/api", shop.address), Some(count), setup("lost-request"), options);
    assert!(order(&lab, None).is_err());
    assert_eq!(exchange(&lab, &request("POST", "/orders", "", "")).expect("a response").status, 201);

    let summary = finish(&lab);
    assert_eq!((shop.orders(), summary.result.verdict), (1, None));
    assert!(summary.failure(None).is_some_and(|failure| failure.contains("0 bytes instead of 38")));
}

#[test]
fn an_empty_request_has_lost_its_body_only_after_a_status_that_invites_a_resend() {
    for (status, is_lost) in [(401, true), (429, true), (503, true), (400, false), (402, false), (413, false)] {
        let server = serve(move |request, stream| {
            respond(stream, if request.body.is_empty() { 200 } else { status }, "", "{}");
        });
        let lab = open_proxy(&server.url(), None, setup("none"), synchronous());
        assert_eq!(order(&lab, None).expect("a response").status, status);
        exchange(&lab, &request("POST", "/orders", "", "")).expect("a response");
        assert_eq!(json!(lab.engine.settle())["retryBody"] == "lost", is_lost, "{status}");
    }
}

#[test]
fn the_error_body_replaces_only_injected_errors() {
    let server = serve(|_, stream| respond(stream, 500, "", "the service's own"));
    let mut options = synchronous();
    options.error_body = Some("<Code>{status}</Code>".to_owned());
    let lab = open_proxy(&server.url(), None, setup("gateway-502"), options);

    let injected = order(&lab, None).expect("a response");
    assert_eq!((injected.status, injected.text.as_str()), (502, "<Code>502</Code>"));
    assert!(injected.head.contains("content-type: text/xml"), "{}", injected.head);
    assert_eq!(order(&lab, None).expect("a response").text, "the service's own");
}

#[test]
fn a_retry_to_a_path_that_no_longer_matches_is_named() {
    for retry_path in ["/orders/orders", "/v2/orders"] {
        let shop = Shop::open();
        let count = Count::new("GET /orders", "/total").expect("a count");
        let lab = in_front_of(shop.address, "POST /orders", Some(count), setup("lost-request"));
        assert!(order(&lab, Some("k")).is_err());
        _ = exchange(&lab, &request("POST", retry_path, "idempotency-key: k\r\n", ORDER));

        let summary = lab.engine.settle();
        let json = summary.json();
        assert!(json!(summary)["advice"]["cause"].to_string().contains("another path"), "{json}");
        assert!(
            json.contains(&format!("went to another path, {retry_path}")) && !json.contains("never retried"),
            "{json}"
        );
    }
}

#[test]
fn a_damaged_retry_after_the_services_own_error_does_not_pass_as_another_task() {
    let rows = Mutex::new(std::collections::BTreeSet::new());
    let server = serve(move |request, stream| {
        let mut rows = rows.lock().expect("no panic");
        match request.headers.get("idempotency-key").map(String::as_str) {
            None => respond(stream, 200, "", rows.len().to_string()),
            Some("b") => respond(stream, 503, "", "{}"),
            Some(key) => {
                rows.insert(key.to_owned());
                respond(stream, 201, "", json!({ "id": key }).to_string());
            }
        }
    });
    let mut options = synchronous();
    options.expect = NonZeroU32::new(2);
    let count = Count::new("GET /orders", "").expect("a count");
    let lab = open_proxy(&server.url(), Some(count), setup("lost-ack"), options);
    for (key, item) in [("a", "lamp"), ("a", "lamp"), ("b", "notebook"), ("c", "note")] {
        let body = json!({ "item": item }).to_string();
        _ = exchange(&lab, &request("POST", "/orders", &format!("idempotency-key: {key}\r\n"), &body));
    }

    let summary = finish_expecting(&lab);
    assert!(summary.failure(None).is_some_and(|failure| failure.contains("lost its body")), "{}", summary.text(None));
}

fn cause(summary: &RunSummary) -> String {
    json!(summary)["advice"]["cause"].to_string()
}

#[test]
fn several_effects_of_one_request_are_blamed_on_a_copy_only_if_there_was_one() {
    for (fault, key, expected) in [
        ("none", None, "cannot trace"),
        ("none", Some("k"), "cannot trace"),
        ("lost-ack", None, "cannot trace"),
        ("redelivery", None, "network copied"),
    ] {
        let rows = Mutex::new(0);
        let server = serve(move |request, stream| {
            let mut rows = rows.lock().expect("no panic");
            *rows += if request.is_get() { 0 } else { 2 };
            respond(stream, 200, "", rows.to_string());
        });
        let lab = open_counted(&server.url(), fault);
        _ = order(&lab, key);
        let summary = finish_expecting(&lab);
        assert!(cause(&summary).contains(expected), "{fault} {key:?}: {}", summary.text(None));
    }
}

#[test]
fn a_client_whose_requests_all_succeeded_is_not_said_to_mishandle_a_failure() {
    use retryscope::trace::Report::{Completed, Failed};

    for (fault, effects, report, expected) in
        [("none", 2, Completed, "fewer effects than expected"), ("redelivery", 1, Failed, "received a success")]
    {
        let lab = crate::lab::any_path::open(fault, |options| {
            options.any_path = None;
            options.expect = NonZeroU32::new(effects);
            options.strict = true;
        });
        exchange(&lab, &request("POST", "/charges", "idempotency-key: k\r\n", ORDER)).expect("a response");
        lab.engine.report(report);
        let summary = lab.engine.settle();
        assert!(cause(&summary).contains(expected), "{}", summary.text(None));
    }
}

#[test]
fn the_latency_is_stated_and_is_blamed_only_if_the_client_gives_up_within_it() {
    for (latency_ms, gives_up) in [(1, false), (600_000, true)] {
        let mut setup = setup("none");
        setup.scenario.network.latency = retryscope::model::SimDuration::ms(latency_ms);
        let lab = sockets::open(setup);
        let charge = request("POST", "/charges", "", ORDER);
        if gives_up {
            let mut stream = connect(&lab);
            stream.write_all(&charge).expect("the request is sent");
            until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 1);
        } else {
            exchange(&lab, &charge).expect("a response");
        }
        until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
        lab.engine.report(retryscope::trace::Report::Failed);

        let summary = lab.engine.settle();
        assert!(summary.text(None).contains("each way"), "{}", summary.text(None));
        assert_eq!(cause(&summary).contains("latency"), gives_up, "{}", summary.text(None));
    }
}

#[test]
fn without_a_count_a_retry_that_no_longer_matches_is_no_pass() {
    for (path, key, status, headers, is_doubted) in [
        ("/fallback", "k", 201, "", true),
        ("/backup/orders", "new", 201, "", true),
        ("/backup/orders", "k", 504, "", true),
        ("/backup/orders", "k", 201, "idempotent-replayed: true\r\n", false),
        ("/backup/orders", "k", 404, "", false),
        ("/purchases", "new", 201, "", true),
    ] {
        let server = serve(move |request, stream| {
            let (status, headers) = if request.line == "POST /api/orders" { (201, "") } else { (status, headers) };
            respond(stream, status, headers, "{}");
        });
        let address = server.url().trim_start_matches("http://").parse().expect("an address");
        let lab = in_front_of(address, "POST /orders", None, setup("lost-ack"));
        assert!(order(&lab, Some("k")).is_err());
        _ = exchange(&lab, &request("POST", path, &format!("idempotency-key: {key}\r\n"), ORDER));

        let summary = finish(&lab);
        assert_eq!(summary.doubts.contains(&Doubt::Uncounted), is_doubted, "{path} {key} {status}");
        assert_eq!(summary.result.verdict.is_none(), is_doubted, "{path} {key} {status}");
    }
}

#[test]
fn a_keyless_request_outside_the_match_is_doubted_by_name_unless_it_looks_like_a_lookup() {
    for (status, is_resent, is_doubted) in [(200, false, true), (200, true, false), (201, true, true)] {
        let server = serve(move |_, stream| respond(stream, status, "", r#"{"id":1}"#));
        let address = server.url().trim_start_matches("http://").parse().expect("an address");
        let lab = in_front_of(address, "POST /orders", None, setup("lost-ack"));
        assert!(order(&lab, Some("k")).is_err());
        _ = exchange(&lab, &request("POST", "/other/orders", "", ORDER));
        if is_resent {
            assert!(order(&lab, Some("k")).is_ok());
        }

        let text = finish(&lab).text(None);
        assert_eq!(text.contains("POST /other/orders is outside --match"), is_doubted, "{text}");
        assert!(!text.contains("never retried"), "{text}");
    }
}

#[test]
fn a_changed_retry_is_blamed_only_if_the_service_refuses_its_content() {
    for (status, retry, is_blamed) in
        [(422, "pen", true), (422, "tea", false), (401, "pen", false), (409, "pen", false)]
    {
        let rows = Mutex::new(0);
        let server = serve(move |request, stream| {
            let mut rows = rows.lock().expect("no panic");
            if request.is_get() {
                respond(stream, 200, "", rows.to_string());
            } else {
                respond(stream, if *rows == 0 { 201 } else { status }, "", "{}");
                *rows = 1;
            }
        });
        let mut options = synchronous();
        options.strict = true;
        let count = Count::new("GET /orders", "").expect("a count");
        let lab = open_proxy(&server.url(), Some(count), setup("lost-ack"), options);
        for note in ["tea", retry] {
            let body = json!({"item": "book", "note": note}).to_string();
            _ = exchange(&lab, &request("POST", "/orders", "idempotency-key: k\r\n", &body));
        }
        lab.engine.report(retryscope::trace::Report::Failed);

        let cause = json!(lab.engine.settle())["advice"]["cause"].to_string();
        assert_eq!(cause.contains("a changed body"), is_blamed, "{status} {retry}: {cause}");
    }
}

#[test]
fn a_pass_under_one_burst_of_copies_names_the_probe() {
    for (fault, is_burst) in [("concurrent", true), ("lost-ack", false)] {
        let shop = Shop::open();
        let count = Count::new("GET /orders", "/total").expect("a count");
        let lab = in_front_of(shop.address, "POST /orders", Some(count), setup(fault));
        while !order(&lab, Some("k")).is_ok_and(|answer| answer.status == 201) {}

        let text = finish(&lab).text(None);
        assert!(text.contains("Not tried"), "{text}");
        assert_eq!(text.contains("can miss a race in the service. `retryscope probe`"), is_burst, "{text}");
    }
}
