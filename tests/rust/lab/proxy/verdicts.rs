//! Exact verdicts for runs that are easy to misjudge.

use super::*;

const PASS: Option<Verdict> = Some(Verdict::ExactlyOnce);

fn counted_shop(fault: &str, options: Options) -> (Shop, Lab) {
    let shop = Shop::open();
    let count = Count::new("GET /orders", "/data").ok();
    let lab = open_proxy(&format!("http://{}/api", shop.address), count, setup(fault), options);
    (shop, lab)
}

fn post(lab: &Lab, headers: &str, body: &str) {
    _ = exchange(lab, &request("POST", "/orders", headers, body));
}

#[test]
fn only_a_readable_body_without_an_error_shows_success() {
    for coding in ["identity", "gzip", "Deflate", "br", "zstd", "unknown"] {
        for (body, verdict) in [
            (r#"{"id":1735126000123456789,"errors":[]}"#, PASS),
            (r#"{"errors":["down"],"ts":1735126000123456789}"#, None),
            ("\u{feff}{\"Error\":\"down\"}", None),
            (r#"{"ok":false}"#, None),
            (r#"{"errors":["down"],"load":NaN}"#, None),
        ] {
            let headers = format!("content-encoding: {coding}\r\n");
            let server =
                serve(move |_, stream| respond(stream, 200, &headers, server::encode(coding, body.as_bytes())));
            let lab = open_proxy(&server.url(), None, setup("none"), Options::default());
            post(&lab, "", ORDER);
            assert_eq!(
                finish(&lab).result.verdict,
                if coding == "unknown" { None } else { verdict },
                "{coding} {body}"
            );
        }
    }
}

#[test]
fn a_capitalised_replay_marker_and_a_key_beside_a_64_bit_integer_are_read() {
    let markers = Mutex::new(vec!["Idempotent-Replayed: True\r\n", "location: /orders/1\r\n"]);
    let server = serve(move |_, stream| {
        respond(stream, 201, markers.lock().expect("no panic").pop().expect("two requests"), r#"{"id":1}"#);
    });
    let lab = open_proxy(&server.url(), None, setup("lost-ack"), Options::default());
    post(&lab, "", r#"{"idempotency_key":"a","ts":1735126000123456789}"#);
    post(&lab, "", r#"{"idempotency_key":"a","ts":1735126000123456790}"#);
    let result = finish(&lab).result;
    assert_eq!((result.verdict, result.keys, result.replays), (PASS, 1, 1));
}

#[test]
fn an_order_that_gets_another_orders_replay_is_missing() {
    for (user, item) in [("a", "item=lamp"), ("b", "item=book")] {
        let (shop, lab) = counted_shop("none", Options::default());
        post(&lab, "idempotency-key: k\r\nx-api-key: a\r\n", "item=book");
        post(&lab, &format!("idempotency-key: k\r\nx-api-key: {user}\r\n"), item);
        let summary = finish(&lab);
        assert_eq!((summary.result.verdict, summary.result.tasks, shop.orders()), (Some(Verdict::Missing), 2, 1));
        assert!(has_remark(&summary, Remark::ForeignReplay));
    }
}

#[test]
fn callers_are_told_apart_by_stable_credentials() {
    let duplicate = Some(Verdict::Duplicate);
    for (first, second, verdict) in [
        ("authorization: Bearer a", "authorization: Bearer b", PASS),
        ("x-tenant-id: 1", "x-tenant-id: 2", PASS),
        ("cookie: connect.sid=1", "cookie: connect.sid=2", PASS),
        ("cookie: sid=1; _ga=1", "cookie: _ga=2; sid=1", duplicate),
        // {"sub":"a","iat":1} and {"sub":"a","iat":2}
        ("authorization: h.eyJzdWIiOiJhIiwiaWF0IjoxfQ.s", "authorization: h.eyJzdWIiOiJhIiwiaWF0IjoyfQ.t", duplicate),
        ("authorization: Credential=a/1, Signature=1", "authorization: Credential=a/1, Signature=2", duplicate),
    ] {
        let (_, lab) = counted_shop("none", Options::default());
        post(&lab, &format!("{first}\r\n"), ORDER);
        post(&lab, &format!("{second}\r\n"), ORDER);
        assert_eq!(finish(&lab).result.verdict, verdict, "{first}");
    }
}

#[test]
fn a_retry_with_another_token_needs_the_key_option() {
    for (key, verdict) in [(None, None), (Some("Idempotency-Key"), PASS)] {
        let options = Options { key: key.map(str::to_owned), ..Options::default() };
        let (_, lab) = counted_shop("lost-ack", options);
        post(&lab, "idempotency-key: k\r\nauthorization: old\r\n", ORDER);
        post(&lab, "idempotency-key: k\r\nauthorization: new\r\n", ORDER);
        assert_eq!(finish(&lab).result.verdict, verdict);
    }
}

#[test]
fn a_replay_of_an_effect_that_was_never_counted_is_unknown() {
    let (shop, lab) = counted_shop("none", Options::default());
    shop.orders.lock().expect("no panic").push(json!({ "id": 1, "key": "old" }));
    post(&lab, "idempotency-key: old\r\n", ORDER);
    let summary = finish(&lab);
    assert_eq!((summary.result.charges, summary.doubts), (0, vec![Doubt::StaleKey]));
}

#[test]
fn an_accepted_request_is_unknown_until_its_effect_is_counted() {
    // The effect appears in the fourth count: after the baseline, the response's count and the first final count.
    for (settle_s, verdict, doubts) in [(0, None, vec![Doubt::Unsettled]), (1, PASS, vec![])] {
        let counts = Mutex::new(0..);
        let server = serve(move |request, stream| {
            let is_done = request.is_get() && counts.lock().expect("no panic").next() >= Some(3);
            respond(stream, if request.is_get() { 200 } else { 202 }, "", u8::from(is_done).to_string());
        });
        let options = Options { settle: Some(Duration::from_secs(settle_s)), ..Options::default() };
        let lab = open_proxy(&server.url(), Count::new("GET /count", "").ok(), setup("none"), options);
        post(&lab, "", ORDER);
        let summary = finish(&lab);
        assert_eq!((summary.result.verdict, summary.doubts), (verdict, doubts));
    }
}

#[test]
fn the_concurrent_fault_has_all_copies_in_flight_together() {
    let all_arrived = std::sync::Barrier::new(4);
    let rows = Mutex::new(0);
    let server = serve(move |request, stream| {
        if !request.is_get() {
            all_arrived.wait();
            *rows.lock().expect("no panic") += 1;
        }
        respond(stream, 200, "", rows.lock().expect("no panic").to_string());
    });
    let lab = open_proxy(&server.url(), Count::new("GET /count", "").ok(), setup("concurrent"), Options::default());
    post(&lab, "idempotency-key: k\r\n", ORDER);
    let result = finish(&lab).result;
    assert_eq!((result.verdict, result.charges), (Some(Verdict::Duplicate), 4));
}

#[test]
fn a_false_failure_always_fails_and_an_untested_task_only_if_strict() {
    use retryscope::trace::Report;
    for (fault, orders, report, untested, fails_if_strict) in [
        ("lost-ack", "aa", Report::Completed, 0, false),
        ("lost-ack", "aabc", Report::Completed, 2, true),
        ("lost-ack", "a", Report::Failed, 0, true),
        ("lost-ack", "a", Report::UnknownEscalate, 0, false),
        ("none", "ab", Report::Completed, 0, false),
    ] {
        for strict in [false, true] {
            let options = Options { strict, ..Options::default() };
            let (_, lab) = counted_shop(fault, options);
            for order in orders.chars() {
                post(&lab, &format!("idempotency-key: {order}\r\n"), &format!("order={order}"));
            }
            lab.engine.report(report);
            let summary = finish(&lab);
            assert_eq!((summary.result.verdict, summary.untested_tasks.len()), (PASS, untested), "{orders}");
            let fails = report == Report::Failed || (strict && fails_if_strict);
            assert_eq!(summary.failure(None).is_some(), fails, "{orders}");
        }
    }
}

#[test]
fn imitated_failures_are_labelled() {
    for (fault, is_imitated) in [("service-crash", true), ("error-after", true), ("outage", true), ("lost-ack", false)]
    {
        let (_, lab) = counted_shop(fault, Options::default());
        post(&lab, "", ORDER);
        assert_eq!(finish(&lab).result.line().contains("only imitated"), is_imitated, "{fault}");
    }
}

#[test]
fn an_interrupt_leaves_a_delayed_request_undelivered_and_the_verdict_unknown() {
    let options = Options { real_time: true, ..Options::default() };
    let (shop, lab) = counted_shop("redelivery", options);
    post(&lab, "", ORDER);
    thread::scope(|scope| {
        let ending = scope.spawn(|| finish(&lab));
        until(&lab, |lab| lab.engine.countdown().is_some());
        lab.engine.hurry();
        assert_eq!((ending.join().expect("no panic").result.verdict, shop.orders()), (None, 1));
    });
}

#[test]
fn a_duplicate_cannot_stand_in_for_a_concurrent_tasks_lost_write() {
    use retryscope_tools::evidence::{Counting, Identity, Ledger, Outcome, Response};
    let mut ledger = Ledger::new(Counting::Total);
    ledger.record_count(0);
    for (call, item) in ["book", "book", "lamp"].into_iter().enumerate() {
        ledger.add_call(&Identity::new("POST /orders", &json!({ "item": item })));
        ledger.start_delivery(call);
    }
    for call in 0..3 {
        ledger.finish_delivery(call, Response::new(Outcome::Success), Some(2));
        ledger.end_call(call, true);
    }
    assert_eq!(ledger.assess().doubts, [Doubt::Attribution].into());
}
