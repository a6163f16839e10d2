//! A client that fetches an authentication challenge before each attempt, as `curl --digest` does.

use super::*;

const CREDENTIALS: &str = "idempotency-key: k\r\nauthorization: Digest response=\"1\"\r\n";
const NO_CREDENTIALS: &str = "idempotency-key: k\r\n";

/// Sends each request's headers and body. Returns the summary, and the bodies that the service stored.
fn run(requests: &[[&str; 2]]) -> (RunSummary, Vec<Vec<u8>>) {
    let stored = Arc::new(Mutex::new(Vec::new()));
    let rows = Arc::clone(&stored);
    let server = serve(move |request, stream| {
        let mut rows = rows.lock().unwrap();
        if request.is_get() {
            respond(stream, 200, "", rows.len().to_string().as_bytes());
        } else if !request.headers.contains_key("authorization") {
            respond(stream, 401, "www-authenticate: Digest nonce=\"n\"\r\n", b"");
        } else {
            rows.push(request.body.clone());
            respond(stream, 201, "", br#"{"id":1}"#);
        }
    });

    // The second request is the first that has credentials.
    let setup = Setup { when: FaultSchedule::Every(2), ..setup("lost-request") };
    let mut options = synchronous();
    options.expect = std::num::NonZeroU32::new(1);
    let lab = open_proxy(&server.url(), Some(Count::new("GET /orders", "").unwrap()), setup, options);
    for [headers, body] in requests {
        _ = exchange(&lab, &request("POST", "/orders", headers, body));
    }
    let summary = finish_expecting(&lab);
    (summary, stored.lock().unwrap().clone())
}

#[test]
fn a_request_that_only_fetches_a_challenge_has_lost_nothing() {
    for probe_body in ["", ORDER] {
        for (last_body, is_lost) in [(ORDER, false), ("", true)] {
            // The fault also hits the fourth request, which is a probe.
            let probe = [NO_CREDENTIALS, probe_body];
            let (summary, stored) = run(&[probe, [CREDENTIALS, ORDER], probe, probe, [CREDENTIALS, last_body]]);
            assert_eq!(stored, [last_body.as_bytes()]);
            assert_eq!(json!(summary)["retryBody"] == "lost", is_lost, "{}", summary.text(None));
            assert_eq!(summary.failure(None).is_some(), is_lost, "{}", summary.text(None));
        }
    }
}
