//! Responses that break off in their body, by the service's doing or by the fault `broken-response`.

use super::*;
use crate::lab::broken_response::assert_half;

const TOOL_CALL: &str = r#"{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"pay","arguments":{}}}"#;

/// Everything that arrives before the connection ends, in whichever way.
fn received(lab: &Lab, method: &str, body: &str) -> String {
    let mut stream = connect(lab);
    stream.write_all(&request(method, "/orders", "", body)).expect("the request is sent");
    let mut bytes = Vec::new();
    _ = stream.read_to_end(&mut bytes);
    String::from_utf8(bytes).expect("text")
}

#[test]
fn the_client_gets_what_the_service_sent_before_it_broke_off() {
    let long = "x".repeat(900_000);
    for (headers, sent, shown) in [
        ("content-length: 20", r#"{"id":"#, r#"{"id":"#),
        ("content-length: 20", "", "\r\n\r\n"),
        ("content-length: 1000000", &long, &long),
        ("transfer-encoding: chunked", "6\r\n{\"id\":\r\n", "{\"id\":\r\n"),
        ("content-type: text/event-stream\r\ntransfer-encoding: chunked", "7\r\ndata: {\r\n", "data: {\r\n"),
    ] {
        let response = format!("HTTP/1.1 201 Created\r\n{headers}\r\n\r\n{sent}");
        let server = serve(move |_, stream| _ = stream.write_all(response.as_bytes()));
        // A POST is intercepted, also as an MCP call, and a PUT passes through.
        for (method, body) in [("POST", ORDER), ("POST", TOOL_CALL), ("PUT", ORDER)] {
            let lab = open_proxy(&server.url(), None, setup("none"), synchronous());
            let text = received(&lab, method, body);
            assert!(
                text.starts_with("HTTP/1.1 201") && text.ends_with(shown),
                "{method} {body} {headers}: {text:.300}"
            );
        }
    }
}

#[test]
fn the_report_names_a_broken_response_and_takes_it_for_no_success() {
    let server = serve(|_, stream| _ = stream.write_all(b"HTTP/1.1 201 Created\r\ncontent-length: 20\r\n\r\n{"));
    let lab = open_proxy(&server.url(), None, setup("none"), synchronous());
    received(&lab, "POST", ORDER);
    let summary = finish(&lab);
    assert_eq!(summary.result.verdict, None);
    assert!(summary.text(None).contains("The service sent a broken response"), "{}", summary.text(None));
    assert!(!story_of(&lab).contains("server error"), "{}", story_of(&lab));
}

#[test]
fn a_lost_response_stays_lost_if_it_was_broken_too() {
    let server = serve(|_, stream| _ = stream.write_all(b"HTTP/1.1 201 Created\r\ncontent-length: 20\r\n\r\n{"));
    let lab = open_proxy(&server.url(), None, setup("lost-ack"), synchronous());
    assert_eq!(received(&lab, "POST", ORDER), "");
}

#[test]
fn the_fault_breaks_the_services_own_response() {
    let result = r#"{"jsonrpc":"2.0","id":1,"result":{"content":[]}}"#;
    let server =
        serve(move |_, stream| respond(stream, 200, "content-type: application/json\r\nx-shop: 1\r\n", result));
    for body in [ORDER, TOOL_CALL] {
        let lab = open_proxy(&server.url(), None, setup("broken-response"), synchronous());
        let answer = exchange(&lab, &request("POST", "/orders", "", body)).expect("a response");
        assert_half(&answer);
        assert!(answer.head.contains("x-shop: 1") && result.starts_with(&answer.text), "{answer:?}");
    }
}

#[test]
fn the_fault_says_so_if_there_is_no_body_to_break() {
    let server = serve(|_, stream| respond(stream, 204, "", ""));
    let lab = open_proxy(&server.url(), None, setup("broken-response"), synchronous());
    assert_eq!(received(&lab, "POST", ORDER), "");
    assert!(finish(&lab).text(None).contains("reset the connection instead"));
}
