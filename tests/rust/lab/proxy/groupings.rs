//! A guess about tasks or routes never gives a pass.

use std::time::SystemTime;

use super::*;

const PASS: Option<Verdict> = Some(Verdict::ExactlyOnce);

/// A lab in front of a service that counts `rows`, and gives each write to `handle`.
pub(super) struct Counted {
    pub lab: Lab,
    pub rows: Arc<Mutex<Vec<String>>>,
    _server: server::Server,
}

impl Counted {
    pub(super) fn open(
        fault: &str,
        mut options: Options,
        handle: impl Fn(&Request, &mut Vec<String>) -> (u16, Value) + Send + Sync + 'static,
    ) -> Self {
        let rows = Arc::<Mutex<Vec<String>>>::default();
        let stored = Arc::clone(&rows);
        let server = serve(move |request, stream| {
            let mut rows = stored.lock().expect("no panic");
            let (status, body) = if request.is_get() { (200, rows.len().into()) } else { handle(request, &mut rows) };
            respond(stream, status, "", body.to_string());
        });
        options.settle = options.settle.or(Some(Duration::ZERO));
        let lab = open_proxy(&server.url(), Count::new("GET /count", "").ok(), setup(fault), options);
        Self { lab, rows, _server: server }
    }

    pub(super) fn post(&self, path: &str, headers: &str, body: &Value) {
        _ = exchange(&self.lab, &request("POST", path, headers, &body.to_string()));
    }
}

/// Writes a row for every request.
pub(super) fn append(request: &Request, rows: &mut Vec<String>) -> (u16, Value) {
    rows.push(String::from_utf8_lossy(&request.body).into_owned());
    (201, json!({ "id": rows.len() }))
}

fn keyed(name: Option<&str>) -> Options {
    Options { key: name.map(str::to_owned), ..Options::default() }
}

#[test]
fn a_lost_task_is_not_taken_for_the_first_attempt_at_the_next() {
    for field in ["description", "note", "at", "nonce", "title"] {
        for (keys, option) in [([""; 2], None), (["a", "b"], None), (["a", "b"], Some("project"))] {
            let service = Counted::open("lost-request", keyed(option), append);
            for (key, text) in keys.into_iter().zip(["roof", "fence"]) {
                let headers = format!("idempotency-key: {key}\r\n");
                service.post("/tickets", &headers, &json!({ "project": "house", field: text }));
            }
            assert_eq!(finish(&service.lab).doubts, [Doubt::PossibleRetry], "{field} {keys:?} {option:?}");
        }
    }
}

#[test]
fn an_identical_request_under_a_new_key_is_a_retry_only_after_a_rejection() {
    for (fault, verdict) in [("lost-request", None), ("error-before", None), ("rate-limited", PASS)] {
        let service = Counted::open(fault, Options::default(), append);
        for key in ["a", "b"] {
            service.post("/orders", &format!("idempotency-key: {key}\r\n"), &json!({ "item": "coffee" }));
        }
        assert_eq!(finish(&service.lab).result.verdict, verdict, "{fault}");
    }
}

#[test]
fn a_retry_may_change_its_credentials_and_route_with_or_without_the_key_option() {
    for option in [None, Some("order")] {
        for (path, headers) in [("/orders", "cookie: session=2\r\n"), ("/fallback", "cookie: session=1\r\n")] {
            let service = Counted::open("lost-ack", keyed(option), append);
            service.post("/orders", "cookie: session=1\r\n", &json!({ "order": "A-1", "text": "first" }));
            service.post(path, headers, &json!({ "order": "A-1", "text": "second" }));
            assert_eq!(finish(&service.lab).doubts, [Doubt::PossibleRetry], "{option:?} {path}");
        }
    }
}

#[test]
fn a_rejected_retry_on_another_route_is_no_lost_task() {
    let service = Counted::open("lost-ack", keyed(Some("order")), |request, rows| {
        if request.line == "POST /fallback" { (422, json!({})) } else { append(request, rows) }
    });
    for path in ["/orders", "/fallback"] {
        service.post(path, "", &json!({ "order": "A-1" }));
    }
    assert_eq!(finish(&service.lab).doubts, [Doubt::PossibleRetry]);
}

#[test]
fn only_a_client_that_received_a_401_retries_with_credentials() {
    for (fault, verdict) in [("none", PASS), ("lost-ack", None)] {
        let service = Counted::open(fault, Options::default(), |request, rows| {
            if request.headers["x-api-key"] == "old" { (401, json!({})) } else { append(request, rows) }
        });
        for user in ["old", "new"] {
            service.post("/orders", &format!("x-api-key: {user}\r\n"), &json!({ "item": "pen" }));
        }
        assert_eq!(finish(&service.lab).result.verdict, verdict, "{fault}");
    }
}

#[test]
fn a_repeat_after_a_success_is_doubted_if_only_the_clock_changed() {
    let now = SystemTime::UNIX_EPOCH.elapsed().expect("after 1970").as_secs();
    for (field, values, verdict) in [
        ("timestamp", [1, 2], None),
        ("issued", [now, now + 1], None),
        ("due", [now + 86_400, now + 2 * 86_400], PASS),
        ("invoice", [1, 2], PASS),
    ] {
        for is_in_query in [false, true] {
            let service = Counted::open("none", Options::default(), append);
            for value in values {
                if is_in_query {
                    service.post(&format!("/payments?{field}={value}"), "", &json!({ "cents": 49 }));
                } else {
                    service.post("/payments", "", &json!({ "cents": 49, field: value }));
                }
            }
            assert_eq!(finish(&service.lab).result.verdict, verdict, "{field} {is_in_query}");
        }
    }
}

#[test]
fn two_uncounted_comments_by_one_author_are_no_replay() {
    for (comment_ids, verdict) in [([1, 1], PASS), ([1, 2], None)] {
        let comment_ids = Mutex::new(comment_ids.into_iter());
        let service = Counted::open("none", Options::default(), move |request, rows| {
            if rows.is_empty() {
                return append(request, rows);
            }
            (201, json!({ "authorId": 7, "commentId": comment_ids.lock().expect("no panic").next() }))
        });
        service.post("/orders", "", &json!({ "sku": "lamp" }));
        for _ in 0..2 {
            service.post("/comments", "idempotency-key: a\r\n", &json!({ "text": "Thanks" }));
        }
        assert_eq!(finish(&service.lab).result.verdict, verdict);
    }
}

#[test]
fn a_swallowed_write_is_no_read() {
    let service = Counted::open("none", Options::default(), |request, rows| {
        if rows.is_empty() { append(request, rows) } else { (200, json!({ "known": true })) }
    });
    for user in ["alice", "bob"] {
        service.post(&format!("/users/{user}/items"), "", &json!({ "sku": "lamp" }));
    }
    assert_eq!(finish(&service.lab).doubts, [Doubt::UncountedWrite]);
}

#[test]
fn an_uncounted_route_is_listed_and_judged_by_its_responses() {
    for (path, fault, verdict) in [("/login", "lost-ack", PASS), ("/users", "none", PASS), ("/users", "lost-ack", None)]
    {
        let users = Mutex::new(0..);
        let service = Counted::open(fault, Options::default(), move |request, rows| match request.line.as_str() {
            "POST /login" => (200, json!({ "token": users.lock().expect("no panic").next() })),
            "POST /users" => (201, json!({ "id": users.lock().expect("no panic").next(), "name": "ann" })),
            _ => append(request, rows),
        });
        for _ in 0..if fault == "none" { 1 } else { 2 } {
            service.post(path, "", &json!({ "name": "ann" }));
        }
        service.post("/orders", "", &json!({ "order": 1 }));
        let summary = finish(&service.lab);
        assert_eq!(summary.result.verdict, verdict, "{path} {fault}");
        assert!(summary.result.line().contains(" Not counted: request 1 ("), "{}", summary.result.line());
    }
}

#[test]
fn writes_that_the_lab_refuses_or_passes_through_are_accounted_for() {
    let service = Counted::open("none", Options::default(), |request, rows| {
        if request.line.starts_with("POST") { append(request, rows) } else { (200, json!({})) }
    });
    service.post("/documents", "", &json!("small"));
    exchange(&service.lab, &request("PUT", "/tags/1", "", "")).expect("a response");
    let result = service.lab.engine.settle().result;
    assert_eq!(result.verdict, PASS);
    assert!(result.line().contains("1 request with PUT, PATCH or DELETE passed through untested"), "{}", result.line());
    _ = exchange(&service.lab, b"POST /documents HTTP/1.1\r\nhost: lab\r\ncontent-length: 200000000\r\n\r\n");
    assert_eq!(finish(&service.lab).doubts, [Doubt::Refused]);
}

#[test]
fn a_timeout_status_may_be_followed_by_its_effect() {
    for status in [408, 499, 504] {
        let has_timed_out = Mutex::new(false);
        let server = serve(move |_, stream| {
            let is_first = !std::mem::replace(&mut *has_timed_out.lock().expect("no panic"), true);
            respond(stream, if is_first { status } else { 201 }, "", "{}");
        });
        let lab = open_proxy(&server.url(), None, setup("none"), Options::default());
        for _ in 0..2 {
            order(&lab, None).expect("a response");
        }
        assert_eq!(finish(&lab).doubts, [Doubt::Uncounted], "{status}");
    }
}

#[test]
fn a_count_settles_a_response_that_only_looks_like_an_error() {
    for (is_always_so, verdict) in [(true, PASS), (false, None)] {
        let service = Counted::open("none", Options::default(), move |request, rows| {
            append(request, rows);
            (200, if is_always_so || rows.len() == 1 { json!({ "errors": ["deprecated"] }) } else { json!({}) })
        });
        for order in [1, 2] {
            service.post("/orders", "", &json!({ "order": order }));
        }
        assert_eq!(finish(&service.lab).result.verdict, verdict);
    }
}

#[test]
fn a_fault_on_a_challenge_tests_nothing() {
    let service = Counted::open("lost-ack", Options::default(), |request, rows| {
        if request.headers.contains_key("authorization") { append(request, rows) } else { (401, json!({})) }
    });
    for headers in ["", "", "authorization: Bearer a\r\n"] {
        service.post("/orders", headers, &json!({ "order": 1 }));
    }
    let summary = finish(&service.lab);
    assert_eq!((summary.result.verdict, summary.untested_tasks.len()), (PASS, 1));
}

#[test]
fn a_name_that_two_keyless_tasks_share_does_not_hide_the_loss_of_the_first() {
    for fault in ["lost-request", "error-before", "rate-limited"] {
        for (field, values, verdict) in [
            ("room", [json!(12), json!(14)], None),
            ("description", [json!("roof"), json!("fence")], None),
            ("attempt", [json!(1), json!(2)], PASS),
            ("room", [json!(12), json!(12)], PASS),
        ] {
            let service = Counted::open(fault, keyed(Some("guest")), append);
            for value in &values {
                service.post("/bookings", "", &json!({ "guest": "ann", field: value }));
            }
            assert_eq!(finish(&service.lab).result.verdict, verdict, "{fault} {field} {values:?}");
        }
    }
}

#[test]
fn a_conflict_is_a_rejection_only_if_another_request_explains_it() {
    for (statuses, verdict) in
        [(&[409, 201][..], None), (&[423, 201], None), (&[429, 409, 201], None), (&[201, 409], PASS)]
    {
        let remaining = Mutex::new(statuses.iter());
        let server = serve(move |_, stream| {
            respond(stream, *remaining.lock().expect("no panic").next().expect("a status"), "", "{}");
        });
        let lab = open_proxy(&server.url(), None, setup("none"), Options::default());
        for _ in statuses {
            order(&lab, None).expect("a response");
        }
        assert_eq!(finish(&lab).result.verdict, verdict, "{statuses:?}");
    }
}

const UUIDS: [&str; 2] = ["5f1c2d1e-1111-4222-8333-444455556666", "ord_6f1c2d1e111142228333444455556667"];

#[test]
fn a_repeat_after_a_success_is_doubted_if_only_a_generated_id_changed() {
    for (field, verdict) in
        [("run_id", None), ("toolCallId", None), ("job_id", None), ("to", PASS), ("order_id", PASS), ("id", PASS)]
    {
        let service = Counted::open("none", Options::default(), append);
        for uuid in UUIDS {
            service.post("/bookings", "", &json!({ "room": 12, field: uuid }));
        }
        assert_eq!(finish(&service.lab).result.verdict, verdict, "{field}");
    }
}

#[test]
fn a_task_name_may_be_generated_for_each_attempt() {
    for (fault, rooms, verdict) in
        [("lost-ack", [12, 12], None), ("lost-ack", [12, 14], PASS), ("none", [12, 12], PASS)]
    {
        let service = Counted::open(fault, keyed(Some("booking")), append);
        for (uuid, room) in UUIDS.into_iter().zip(rooms) {
            service.post("/bookings", "", &json!({ "booking": uuid, "room": room }));
        }
        assert_eq!(finish(&service.lab).result.verdict, verdict, "{fault} {rooms:?}");
    }
}

#[test]
fn a_request_that_is_invalid_once_and_then_accepted_may_have_had_an_effect() {
    for (status, keys, verdict) in [
        (422, [None, None], None),
        (400, [Some("a"), Some("a")], None),
        (422, [Some("a"), Some("b")], None),
        (409, [None, None], None),
        (400, [None, Some("a")], PASS),
        (429, [None, None], PASS),
    ] {
        let remaining = Mutex::new([status, 201].into_iter());
        let server = serve(move |_, stream| {
            respond(stream, remaining.lock().expect("no panic").next().expect("a status"), "", r#""exists""#);
        });
        let lab = open_proxy(&server.url(), None, setup("none"), Options::default());
        for key in keys {
            order(&lab, key).expect("a response");
        }
        assert_eq!(finish(&lab).result.verdict, verdict, "{status} {keys:?}");
    }
}

#[test]
fn a_retry_under_one_key_may_be_signed_anew_in_its_query() {
    let service = Counted::open("lost-ack", Options::default(), |request, rows| {
        if rows.is_empty() { append(request, rows) } else { (201, json!({ "id": 1 })) }
    });
    for signature in ["x", "y"] {
        service.post(&format!("/orders?signature={signature}"), "idempotency-key: a\r\n", &json!({ "order": 1 }));
    }
    assert_eq!(finish(&service.lab).result.verdict, PASS);
}

/// Two orders overlap, and the count rises by one. It rises again when the first order is retried under a new key or
/// login. If the service dropped the second order, both effects are the first one's.
#[test]
fn an_overlapping_attempt_that_its_retry_cannot_deduplicate_is_no_pass() {
    use retryscope_tools::evidence::{Counting, Identity, Ledger, Outcome, Response};

    let order =
        |number: &str| Identity::new("POST /orders", &json!({ "order": number })).with_operation_id(Some(number));
    let logged_in = |token| order("1").with_credentials(&[("authorization", token)]);
    let keyed = |key| order("1").with_key(Some(key));
    for [attempt, retry] in [["a", "b"].map(keyed), ["Bearer a", "Bearer b"].map(logged_in)] {
        let success = Response::new(Outcome::Success);
        let mut ledger = Ledger::new(Counting::Total);
        ledger.record_count(0);
        // An earlier order shows that the route writes.
        for identity in [order("0"), attempt, order("2")] {
            ledger.add_call(&identity);
        }
        let earlier = ledger.start_delivery(0);
        ledger.finish_delivery(earlier, success, Some(1));
        let [first, second] = [1, 2].map(|call| ledger.start_delivery(call));
        ledger.finish_delivery(second, success, Some(2));
        ledger.finish_delivery(first, success, Some(2));
        (0..3).for_each(|call| ledger.end_call(call, call != 1));
        ledger.add_call(&retry);
        let last = ledger.start_delivery(3);
        ledger.finish_delivery(last, success, Some(3));
        ledger.end_call(3, true);
        let assessment = ledger.assess();
        assert_eq!((assessment.verdict, assessment.doubts), (None, [Doubt::Attribution].into()));
    }
}

#[test]
fn a_deduplicated_rewording_does_not_excuse_a_job_that_ran_twice() {
    for loses_lamp in [false, true] {
        let options = Options { expect: std::num::NonZeroU32::new(3), ..Options::default() };
        let service = Counted::open("lost-ack", options, |request, rows| {
            let body = String::from_utf8_lossy(&request.body);
            if body.contains("one book") {
                (200, json!({ "id": 1 }))
            } else if body.contains("lamp") {
                (422, json!({ "error": "out of stock" }))
            } else {
                append(request, rows)
            }
        });
        for item in ["a book", "one book"] {
            service.post("/orders", "", &json!({ "item": item }));
        }
        for uuid in UUIDS {
            service.post("/orders", "", &json!({ "item": "tea", "run_id": uuid }));
        }
        // Without the lamp, three intended orders must include both teas. With it, the second tea is a duplicate.
        if loses_lamp {
            service.post("/orders", "", &json!({ "item": "a lamp" }));
        }
        assert_eq!(finish(&service.lab).result.verdict == PASS, !loses_lamp, "{loses_lamp}");
    }
}

#[test]
fn a_deduplicated_rewording_does_not_excuse_a_retry_on_a_backup_route() {
    for (backup_item, passes) in [("tea", false), ("coffee", true)] {
        let options = Options { expect: std::num::NonZeroU32::new(3), ..Options::default() };
        let service = Counted::open("lost-ack", options, |request, rows| {
            let body = String::from_utf8_lossy(&request.body);
            let is_last_tea = body.contains("tea") && rows.len() == 2;
            if is_last_tea {
                (200, json!({ "id": 1 }))
            } else if body.contains("a book") {
                append(request, rows);
                (500, json!({}))
            } else if body.contains("one book") {
                (200, json!({ "id": 3 }))
            } else if body.contains("lamp") {
                (422, json!({ "error": "out of stock" }))
            } else {
                append(request, rows)
            }
        });
        for (path, item) in [("/orders", "tea"), ("/backup/orders", backup_item), ("/orders", "tea")] {
            service.post(path, &format!("idempotency-key: {item}\r\n"), &json!({ "item": item }));
        }
        // A second tea would make up for the rejected lamp in the total.
        for item in ["a book", "one book", "a lamp"] {
            service.post("/orders", "", &json!({ "item": item }));
        }
        assert_eq!(finish(&service.lab).result.verdict == PASS, passes, "{backup_item}");
    }
}

#[test]
fn a_new_key_between_attempts_is_doubted_unless_the_paths_name_different_objects() {
    for (first, second, passes) in [
        ("/orders", "/backup/orders", false),
        ("/primary/orders", "/orders", false),
        ("/v1/orders", "/v2/orders", false),
        ("/api/v2beta1/orders", "/api/V1.1/orders", false),
        ("/api/orders", "/api/v2/orders", false),
        ("/v1/orders", "/backup/orders", false),
        ("/api/orders", "/api/fallback/orders", false),
        ("/primary/orders", "/backup/orders", false),
        ("/databases", "/databases/backup", false),
        ("/v1/orders", "/v2/invoices", false),
        ("/v1/shops/1/orders", "/v1/shops/2/orders", true),
        ("/v1/vans/v1/orders", "/v1/vans/v2/orders", true),
        ("/orders", "/invoices", false),
        ("/eu/orders", "/us/orders", false),
    ] {
        let service = Counted::open("lost-ack", Options::default(), |request, rows| {
            if rows.len() == 2 { (200, json!({ "id": 1 })) } else { append(request, rows) }
        });
        for (path, key) in [(first, "k1"), (second, "k2"), (first, "k1")] {
            service.post(path, &format!("idempotency-key: {key}\r\n"), &json!({ "item": "tea" }));
        }
        assert_eq!(finish(&service.lab).result.verdict == PASS, passes, "{first} {second}");
    }
}

#[test]
fn a_new_id_that_the_count_missed_is_doubted_whatever_its_name() {
    for name in ["orderId", "ticketId"] {
        let ids = Mutex::new(1..3);
        let service = Counted::open("lost-ack", Options::default(), move |_, rows| {
            rows.resize(1, String::new());
            (201, json!({ name: ids.lock().expect("no panic").next(), "shopId": 7 }))
        });

        for _ in 0..2 {
            service.post("/orders", "idempotency-key: a\r\n", &json!({ "sku": "lamp" }));
        }

        assert_eq!(finish(&service.lab).doubts, [Doubt::CountIncomplete], "{name}");
    }
}
