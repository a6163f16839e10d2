//! A retry that looks like another task is no pass, and the sound clients that resemble one still pass.

use std::num::NonZeroU32;
use std::time::UNIX_EPOCH;

use super::*;

const BOOK: &str = r#"{"item":"a book","cents":900}"#;
const REWORDED_BOOK: &str = r#"{"item":"one book","cents":900}"#;
const LAMP: &str = r#"{"item":"a lamp","cents":900}"#;
const NO_KEY: &str = "";
const FIRST_KEY: &str = "idempotency-key: k1\r\n";
const SECOND_KEY: &str = "idempotency-key: k2\r\n";

#[derive(Clone, Copy)]
struct Flags {
    has_count: bool,
    pattern: &'static str,
    expect: Option<NonZeroU32>,
    key: Option<&'static str>,
}

const COUNTED: Flags = Flags { has_count: true, pattern: "POST /*", expect: None, key: None };
const EXPECTING_TWO: Flags = Flags { expect: NonZeroU32::new(2), ..COUNTED };
const ONLY_ORDERS: Flags = Flags { has_count: false, pattern: "POST /orders", ..COUNTED };

/// A lab that loses its first response. The service replays a known key, rejects "sold out" and fails on "broken".
struct Run {
    lab: Lab,
    /// The key of each stored row.
    rows: Arc<Mutex<Vec<Option<String>>>>,
    _server: server::Server,
}

impl Run {
    fn start(flags: Flags) -> Self {
        let rows = Arc::<Mutex<Vec<Option<String>>>>::default();
        let stored = Arc::clone(&rows);
        let server = serve(move |request, stream| {
            let mut rows = stored.lock().expect("no panic");
            let key = request.headers.get("idempotency-key").cloned();
            let body = String::from_utf8_lossy(&request.body);
            if request.is_get() {
                respond(stream, 200, "", rows.len().to_string());
            } else if body.contains("sold out") {
                respond(stream, 422, "", "{}");
            } else if body.contains("broken") {
                respond(stream, 500, "", "{}");
            } else if let Some(index) = rows.iter().position(|row| row.is_some() && *row == key) {
                respond(stream, 201, "idempotent-replayed: true\r\n", json!({ "id": index + 1 }).to_string());
            } else {
                rows.push(key);
                respond(stream, 201, "", json!({ "id": rows.len() }).to_string());
            }
        });

        let mut options = synchronous();
        options.expect = flags.expect;
        options.key = flags.key.map(str::to_owned);
        let upstream = Upstream {
            address: address(&server.url()).expect("a URL"),
            match_patterns: vec![flags.pattern.parse().expect("a pattern")],
            count: flags.has_count.then(|| Count::new("GET /count", "").expect("a count")),
            key: None,
        };
        let lab = open_with(setup("lost-ack"), Some(upstream), options);
        Self { lab, rows, _server: server }
    }

    fn post(&self, path: &str, headers: &str, body: &str) {
        _ = exchange(&self.lab, &request("POST", path, headers, body));
    }

    #[track_caller]
    fn assert_passes(&self) -> RunSummary {
        let summary = finish_expecting(&self.lab);
        assert_eq!(summary.result.verdict, Some(Verdict::ExactlyOnce), "{}", story_of(&self.lab));
        summary
    }

    #[track_caller]
    fn assert_two_rows_are_doubted(&self, doubt: Doubt) {
        let summary = finish_expecting(&self.lab);
        assert_eq!(self.rows.lock().expect("no panic").len(), 2);
        assert_eq!(summary.result.verdict, None, "{}", story_of(&self.lab));
        assert_eq!(summary.doubts, [doubt]);
    }
}

#[test]
fn an_open_writes_payload_on_another_route_is_doubted_in_any_form() {
    let now = UNIX_EPOCH.elapsed().expect("after 1970").as_secs();
    let with_clock = json!({ "item": "a book", "cents": 900, "issued": now }).to_string();
    for body in [BOOK, "sku=a+book&amount=900", r#"{"order":{"item":"a book","cents":900},"attempt":2}"#, &with_clock] {
        let run = Run::start(COUNTED);

        run.post("/eu/orders", FIRST_KEY, BOOK);
        run.post("/us/purchases", &format!("{SECOND_KEY}authorization: Bearer us\r\n"), body);
        run.post("/eu/orders", FIRST_KEY, BOOK);

        run.assert_two_rows_are_doubted(Doubt::PossibleRetry);
    }
}

#[test]
fn expect_or_key_settles_one_payload_on_two_routes() {
    let uncounted = Flags { has_count: false, ..EXPECTING_TWO };
    for flags in [EXPECTING_TWO, uncounted, Flags { key: Some("x-order"), ..COUNTED }] {
        let run = Run::start(flags);

        for region in ["eu", "us", "eu", "us"] {
            run.post(
                &format!("/{region}/orders"),
                &format!("idempotency-key: {region}\r\nx-order: {region}\r\n"),
                BOOK,
            );
        }

        run.assert_passes();
    }
}

#[test]
fn the_same_payload_after_a_success_is_another_task() {
    let run = Run::start(COUNTED);

    run.post("/eu/orders", FIRST_KEY, BOOK);
    run.post("/eu/orders", FIRST_KEY, BOOK);
    run.post("/us/orders", SECOND_KEY, BOOK);

    assert!(!run.assert_passes().result.line().contains("assumed"));
}

#[test]
fn an_empty_payload_or_one_shared_value_ties_no_routes_together() {
    for (first, second) in [("", ""), ("{}", "{}"), (r#"{"user":1}"#, r#"{"quantity":1}"#)] {
        let run = Run::start(COUNTED);

        run.post("/carts", FIRST_KEY, first);
        run.post("/wishlists", SECOND_KEY, second);
        run.post("/carts", FIRST_KEY, first);

        run.assert_passes();
    }
}

#[test]
fn a_retry_queue_passes_and_states_its_assumption_unless_the_total_is_known() {
    for flags in [COUNTED, EXPECTING_TWO] {
        let run = Run::start(flags);

        run.post("/orders", FIRST_KEY, BOOK);
        run.post("/orders", SECOND_KEY, LAMP);
        run.post("/orders", FIRST_KEY, BOOK);

        let line = run.assert_passes().result.line();
        assert_eq!(line.contains("Request 2 arrived before request 1 had succeeded"), flags.expect.is_none(), "{line}");
    }
}

#[test]
fn a_write_outside_the_match_with_an_open_writes_values_is_doubted() {
    let chunked = format!(
        "POST /buy HTTP/1.1\r\nhost: lab\r\nconnection: close\r\ntransfer-encoding: chunked\r\n\r\n{:x}\r\n{BOOK}\r\n0\r\n\r\n",
        BOOK.len()
    );
    for retry in [
        request("POST", "/v2/orders", NO_KEY, &format!(r#"{{"order":{BOOK},"source":"fallback"}}"#)),
        request("PUT", "/purchases/7", NO_KEY, "sku=a+book&amount=900"),
        request("POST", "/buy", NO_KEY, &format!("{}{BOOK}", " ".repeat(2_000_000))),
        chunked.into_bytes(),
    ] {
        let run = Run::start(ONLY_ORDERS);

        run.post("/orders", NO_KEY, BOOK);
        exchange(&run.lab, &retry).expect("a response");

        run.assert_two_rows_are_doubted(Doubt::Uncounted);
    }
}

#[test]
fn a_retry_by_an_rpc_method_outside_the_match_is_doubted() {
    let run = Run::start(Flags { pattern: "POST /rpc create_order", ..ONLY_ORDERS });

    for method in ["create_order", "buy"] {
        run.post("/rpc", NO_KEY, &format!(r#"{{"jsonrpc":"2.0","id":1,"method":"{method}","params":{BOOK}}}"#));
    }

    run.assert_two_rows_are_doubted(Doubt::Uncounted);
}

#[test]
fn a_write_outside_the_match_is_harmless_if_it_is_earlier_unrelated_rejected_or_replayed() {
    let run = Run::start(ONLY_ORDERS);

    run.post("/quotes", NO_KEY, BOOK);
    run.post("/orders", FIRST_KEY, BOOK);
    run.post("/log", NO_KEY, r#"{"failed":"a book"}"#);
    run.post("/ping", NO_KEY, "");
    run.post("/buy", NO_KEY, &format!(r#"[{BOOK},"sold out"]"#));
    run.post("/buy", FIRST_KEY, &format!("[{BOOK}]"));

    run.assert_passes();
}

#[test]
fn a_client_may_log_its_payload_and_refresh_its_token_before_it_retries() {
    let run = Run::start(Flags { expect: NonZeroU32::new(1), ..ONLY_ORDERS });

    run.post("/orders", &format!("{FIRST_KEY}authorization: Bearer old\r\n"), BOOK);
    run.post("/log", NO_KEY, &format!(r#"{{"failed":{BOOK}}}"#));
    run.post("/orders", &format!("{FIRST_KEY}authorization: Bearer new\r\n"), BOOK);

    run.assert_passes();
}

#[test]
fn the_total_alone_does_not_excuse_a_failed_task() {
    for field in ["item", "description"] {
        for lost in ["a sold out lamp", "a broken lamp"] {
            let run = Run::start(EXPECTING_TWO);

            for item in ["a book", lost, "one book"] {
                run.post("/orders", NO_KEY, &json!({ field: item }).to_string());
            }

            run.assert_two_rows_are_doubted(Doubt::IdenticalTasks);
        }
    }
}

#[test]
fn key_tells_a_corrected_task_from_a_reworded_retry() {
    for (order, body, verdict) in [(2, LAMP, Verdict::ExactlyOnce), (1, REWORDED_BOOK, Verdict::Duplicate)] {
        let run = Run::start(Flags { key: Some("x-order"), ..EXPECTING_TWO });

        run.post("/orders", "x-order: 1\r\n", BOOK);
        run.post("/orders", "x-order: 2\r\n", r#"{"item":"a sold out lamp","cents":900}"#);
        run.post("/orders", &format!("x-order: {order}\r\n"), body);

        assert_eq!(finish_expecting(&run.lab).result.verdict, Some(verdict), "{body}");
    }
}

/// Sends the book to each path, with a separate key for each.
fn post_to_each(paths: &[&str]) -> Run {
    let run = Run::start(COUNTED);
    for path in paths {
        run.post(path, &format!("idempotency-key: {path}\r\n"), BOOK);
    }
    run
}

#[test]
fn a_queue_that_goes_on_to_a_third_route_passes_and_states_its_assumption() {
    let run = post_to_each(&["/pay", "/mail", "/ship", "/pay"]);

    let line = run.assert_passes().result.line();

    assert_eq!(run.rows.lock().expect("no panic").len(), 3);
    assert!(line.contains("Request 2 arrived before request 1 had succeeded"), "{line}");
}

#[test]
fn a_third_route_does_not_excuse_a_failover() {
    for paths in [
        &["/eu/orders", "/us/orders", "/audit", "/eu/orders"][..],
        &["/eu/orders", "/mail", "/audit", "/us/orders", "/eu/orders"],
        &["/payments/create", "/payments/submit", "/payments/create", "/audit"],
        &["/payments/create", "/payments/submit", "/audit"],
    ] {
        let run = post_to_each(paths);

        assert_eq!(finish_expecting(&run.lab).doubts, [Doubt::PossibleRetry], "{paths:?}");
    }
}
