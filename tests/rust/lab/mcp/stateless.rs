//! The mock server under revision 2026-07-28.

use std::io;

use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::options::Options;
use serde_json::{Value, json};

use super::acme;
use super::client::{Response, send};
use crate::lab::sockets::{charged_each, charges, open, open_with, setup, until};

const CALL_HEADERS: &str = "mcp-protocol-version: 2026-07-28\r\nmcp-method: tools/call\r\nmcp-name: create_charge\r\n";

pub(super) fn meta() -> Value {
    json!({ "io.modelcontextprotocol/protocolVersion": "2026-07-28", "io.modelcontextprotocol/clientCapabilities": {} })
}

fn charge(arguments: &Value) -> String {
    let params = json!({ "name": "create_charge", "arguments": arguments, "_meta": meta() });
    json!({ "jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params }).to_string()
}

fn post(lab: &Lab, headers: &str, body: &str) -> io::Result<Response> {
    let headers = format!("content-type: application/json\r\naccept: application/json, text/event-stream\r\n{headers}");
    send(lab.address, "POST", &headers, body.as_bytes())
}

fn request(lab: &Lab, method: &str) -> Response {
    post(lab, &CALL_HEADERS.replace("tools/call", method), &charge(&acme()).replace("tools/call", method)).unwrap()
}

#[test]
fn discovers_lists_and_calls_without_a_session() {
    let lab = open(setup("none"));
    let discovered = request(&lab, "server/discover").json()["result"].take();
    assert_eq!(discovered["supportedVersions"], json!(["2026-07-28", "2025-11-25", "2025-06-18", "2024-11-05"]));
    let listed = request(&lab, "tools/list").json()["result"].take();
    assert_eq!((&listed["ttlMs"], &listed["cacheScope"]), (&json!(0), &json!("private")));
    let headers =
        CALL_HEADERS.replace("create_charge", "=?base64?Y3JlYXRlX2NoYXJnZQ==?=") + "mcp-session-id: stale\r\n";
    let mut response = post(&lab, &headers, &charge(&acme())).unwrap();
    assert_eq!(response.header("mcp-session-id"), None);
    let called = response.event().unwrap().unwrap()["result"].take();
    assert_eq!(called["structuredContent"]["id"], "ch_1");
    for result in [discovered, listed, called] {
        assert_eq!(result["resultType"], "complete");
        assert_eq!(result["_meta"]["io.modelcontextprotocol/serverInfo"]["name"], "payments");
    }
}

#[test]
fn rejects_invalid_metadata_with_the_specified_codes() {
    let lab = open(setup("none"));
    let body = charge(&acme());
    for (headers, body, code) in [
        (CALL_HEADERS.replace("mcp-protocol-version", "other"), body.clone(), -32_020),
        (CALL_HEADERS.replace("2026-07-28", "2025-11-25"), body.clone(), -32_020),
        (CALL_HEADERS.replace("mcp-method", "other"), body.clone(), -32_020),
        (CALL_HEADERS.replace("create_charge", "get_charge"), body.clone(), -32_020),
        (CALL_HEADERS.replace("2026", "2099"), body.replace("2026", "2099"), -32_022),
        (CALL_HEADERS.to_owned(), body.replace("clientCapabilities", "other"), -32_602),
        (CALL_HEADERS.to_owned(), body.replace("_meta", "other"), -32_602),
    ] {
        let response = post(&lab, &headers, &body).unwrap();
        assert_eq!(response.status, 400, "{headers}{body}");
        let error = response.json()["error"].take();
        assert_eq!(error["code"], code, "{headers}{body}");
        assert_eq!(error["data"]["supported"][0] == "2026-07-28", code == -32_022);
    }
    assert_eq!(request(&lab, "ping").status, 404);
    assert_eq!(send(lab.address, "DELETE", CALL_HEADERS, b"").unwrap().status, 405);
    assert_eq!(charges(&lab), 0);
}

#[test]
fn reissuing_a_broken_request_charges_twice_without_a_key() {
    for (key, expected) in [(None, 2), (Some("order-7"), 1)] {
        let lab = open(Setup { lost: LossMode::Resume, ..setup("lost-ack") });
        let body = charge(&json!({ "customer": "acme", "amountCents": 1, "idempotencyKey": key }));
        assert!(post(&lab, CALL_HEADERS, &body).and_then(|mut stream| stream.event()).is_err());
        let mut stream = post(&lab, CALL_HEADERS, &body).unwrap();
        assert_eq!(stream.event().unwrap().unwrap()["result"]["isError"], false);
        assert_eq!((stream.last_event.as_str(), charges(&lab)), ("", expected));
    }
}

#[test]
fn clients_may_share_a_request_id_and_cancel_by_closing_the_stream() {
    let lab = open(setup("lost-ack"));
    let held = request(&lab, "tools/call");
    until(&lab, |lab| charges(lab) == 1);
    assert_eq!(request(&lab, "tools/call").event().unwrap().unwrap()["result"]["isError"], false);
    drop(held);
    until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
}

#[test]
fn http_errors_and_task_names_apply_to_the_mock() {
    for (fault, status, first) in [("error-after", 500, 2), ("unavailable", 503, 1), ("rate-limited", 429, 1)] {
        let mut options = Options::default();
        options.mcp.http_errors = true;
        options.key = Some("order".to_owned());
        let lab = open_with(setup(fault), None, options);
        let statuses = [7, 7, 8].map(|order| {
            let body = charge(&json!({ "customer": "acme", "amountCents": 1, "order": order }));
            post(&lab, CALL_HEADERS, &body).unwrap().status
        });
        assert_eq!((statuses, charged_each(&lab)), ([status, 200, 200], vec![first, 1]), "{fault}");
    }
}
