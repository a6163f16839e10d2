//! Misbehaving clients.

use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::thread;
use std::time::Duration;

use retryscope_tools::http::BODY_BYTES_MAX;
use retryscope_tools::lab::Lab;

use crate::lab::service::{ACME, pay};
use crate::lab::sockets::{charges, connect, exchange, open, request, setup};

#[test]
fn invalid_requests_are_refused_and_the_lab_keeps_serving() {
    let lab = open(setup("none"));
    let long = "x".repeat(1_000_000);
    let cases: Vec<(Vec<u8>, &[u16])> = vec![
        (request("POST", "/charges", &format!("x: {long}\r\n"), ACME), &[431]),
        // Just above and just below the limit.
        (request("POST", "/charges", &format!("x: {}\r\n", &long[..66_000]), ACME), &[431]),
        (request("GET", "/charges?customer=acme", &format!("x: {}\r\n", &long[..65_000]), ""), &[200]),
        (request("POST", "/charges", "", &long), &[413]),
        (b"nonsense\r\n\r\n".to_vec(), &[400]),
        (request("POST", "/mcp", "", &long), &[413]),
        (b"POST /charges HTTP/1.1\r\nhost: lab\r\ntransfer-encoding: chunked\r\n\r\nzz\r\n".to_vec(), &[400]),
        (request("POST", "/charges", "", "{"), &[400]),
        (request("POST", "/charges", "", r#"{"customer":"acme","amountCents":0}"#), &[400]),
        // Ignoring the filter would suggest that a matching charge exists.
        (request("GET", "/charges?amountCents=4900", "", ""), &[400]),
        (request("POST", "/charges", "", r#"{"customer":"acme","customer":"b","amountCents":1}"#), &[400]),
        (request("POST", "/charges", &format!("idempotency-key: {}\r\n", "k".repeat(256)), ACME), &[400]),
        (request("POST", "/charges", "idempotency-key: a\r\nidempotency-key: b\r\n", ACME), &[400]),
        (request("POST", "/charges", "idempotency-key: \r\n", ACME), &[400]),
        (request("DELETE", "/charges", "", ""), &[405]),
    ];
    for (bytes, statuses) in cases {
        let shown = String::from_utf8_lossy(&bytes[..bytes.len().min(60)]).into_owned();
        match exchange(&lab, &bytes) {
            Ok(answer) => assert!(statuses.contains(&answer.status), "{shown}: {}", answer.status),
            // The lab may close before all of it was sent.
            Err(error) => assert!(bytes.len() > 100_000, "{shown}: {error}"),
        }
    }
    // Every case except the GET and DELETE requests.
    let refused = lab.engine.refused();
    assert_eq!(refused.requests, 12, "{refused:?}");
    assert_eq!((pay(&lab, None, ACME).status, charges(&lab)), (201, 1));
}

/// Sends a request that stops after `text`.
fn start_request(lab: &Lab, text: &str) -> TcpStream {
    let mut stream = connect(lab);
    write!(stream, "POST /charges HTTP/1.1\r\nhost: lab\r\n{text}").expect("the bytes are sent");
    stream
}

struct StalledRequests {
    head_stops: TcpStream,
    body_stops: TcpStream,
    dripping: thread::JoinHandle<()>,
}

/// Starts requests that never end, and checks that another client is served meanwhile.
fn check_service_during_stalls(lab: &Lab) -> StalledRequests {
    let head_stops = start_request(lab, "x: ");
    let body_stops = start_request(lab, "content-length: 100\r\n\r\n{");
    let mut drop_by_drop = start_request(lab, "x: ");
    let dripping = thread::spawn(move || {
        while drop_by_drop.write_all(b"x").is_ok() {
            thread::sleep(Duration::from_millis(100));
        }
    });
    let mut endless = start_request(lab, "transfer-encoding: chunked\r\n\r\n");
    let chunk = format!("3E8\r\n{}\r\n", "x".repeat(1_000));
    let taken = (0..100_000).take_while(|_| endless.write_all(chunk.as_bytes()).is_ok()).count();
    assert!(taken < 100_000, "at most {BODY_BYTES_MAX} bytes are read");
    assert_eq!(pay(lab, None, ACME).status, 201, "meanwhile others are served");
    StalledRequests { head_stops, body_stops, dripping }
}

#[test]
fn stalled_requests_do_not_block_others() {
    check_service_during_stalls(&open(setup("none")));
}

#[test]
#[ignore = "slow: the timeouts take 20 s"]
fn stalled_requests_time_out() {
    let lab = open(setup("none"));
    let StalledRequests { head_stops, body_stops, dripping } = check_service_during_stalls(&lab);

    let read_until_closed = |mut stream: TcpStream| {
        let mut received = Vec::new();
        let ended = stream.read_to_end(&mut received).map_err(|error| error.kind());
        assert!(ended != Err(ErrorKind::WouldBlock), "the lab must close it");
        String::from_utf8(received).expect("text")
    };
    assert!(read_until_closed(body_stops).starts_with("HTTP/1.1 408"));
    assert_eq!(read_until_closed(head_stops), "");
    dripping.join().expect("no panic");
    assert_eq!(pay(&lab, None, ACME).status, 201);
}
