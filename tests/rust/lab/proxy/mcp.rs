//! MCP exchanges that span several requests, and errors whose timing matters.

use super::*;

const SESSION: &str = "mcp-session-id: s1\r\ncontent-type: application/json\r\n";

fn call(lab: &Lab, id: u32, order: &str) -> std::io::Result<Answer> {
    let params = json!({ "name": "create_order", "arguments": { "order": order } });
    let message = json!({ "jsonrpc": "2.0", "id": id, "method": "tools/call", "params": params });
    exchange(lab, &request("POST", "/mcp", SESSION, &message.to_string()))
}

fn resume(lab: &Lab, id: u32) -> Answer {
    exchange(lab, &request("GET", "/mcp", &format!("{SESSION}last-event-id: {id}\r\n"), "")).expect("a response")
}

fn id_of(request: &Request) -> Value {
    serde_json::from_slice::<Value>(&request.body).expect("JSON")["id"].take()
}

/// Closes each call's stream after one event, and gives the result to a client that resumes.
fn polling_server() -> server::Server {
    serve(|request, stream| {
        let event = match request.headers.get("last-event-id").and_then(|id| id.parse::<u32>().ok()) {
            Some(id) => {
                let result = json!({ "content": [], "structuredContent": { "id": id } });
                format!("data: {}\n\n", json!({ "jsonrpc": "2.0", "id": id, "result": result }))
            }
            None => format!("id: {}\ndata: \n\n", id_of(request)),
        };
        respond(stream, 200, "content-type: text/event-stream\r\n", event);
    })
}

/// Fails its first call with `error`.
fn failing_server(error: Value) -> server::Server {
    let error = Mutex::new(Some(error));
    serve(move |request, stream| {
        let mut response = json!({ "jsonrpc": "2.0", "id": id_of(request) });
        match error.lock().expect("no panic").take() {
            Some(error) => response["error"] = error,
            None => response["result"] = json!({ "content": [{ "type": "text", "text": "saved" }] }),
        }
        respond(stream, 200, "content-type: application/json\r\n", response.to_string());
    })
}

#[test]
fn a_result_that_the_client_fetches_later_is_evidence() {
    for (resumes, verdict) in [(true, Some(Verdict::ExactlyOnce)), (false, None)] {
        let server = polling_server();
        let lab = open_proxy(&server.url(), None, setup("none"), Options::default());
        for (id, order) in [(1, "A"), (2, "B")] {
            call(&lab, id, order).expect("a response");
            assert!(!resumes || resume(&lab, id).text.contains("result"));
        }
        assert_eq!(finish(&lab).result.verdict, verdict);
    }
}

#[test]
fn a_lost_session_is_gone_for_its_client() {
    for (lost, status) in [(LossMode::Session, 404), (LossMode::Reset, 200)] {
        let server = polling_server();
        let lab = open_proxy(&server.url(), None, Setup { lost, ..setup("lost-ack") }, Options::default());
        _ = call(&lab, 1, "A");
        assert_eq!(resume(&lab, 1).status, status);
    }
}

#[test]
fn invalid_params_may_follow_an_effect() {
    for (message, verdict) in [
        ("Invalid tools/call result", None),
        ("Invalid arguments for tool create_order: no", Some(Verdict::ExactlyOnce)),
    ] {
        let server = failing_server(json!({ "code": -32_602, "message": message }));
        let lab = open_proxy(&server.url(), None, setup("none"), Options::default());
        for id in [1, 2] {
            call(&lab, id, "A").expect("a response");
        }
        assert_eq!(finish(&lab).result.verdict, verdict, "{message}");
    }
}

#[test]
fn a_fault_on_a_request_for_consent_tests_nothing() {
    let server = failing_server(json!({ "code": -32_042, "message": "consent needed" }));
    let lab = open_proxy(&server.url(), None, setup("lost-ack"), Options::default());
    assert!(call(&lab, 1, "A").is_err());
    call(&lab, 2, "A").expect("a response");
    assert_eq!(finish(&lab).untested_tasks.len(), 1);
}

#[test]
fn the_fix_for_a_duplicate_tool_call_names_the_guard() {
    let server = polling_server();
    let lab = open_proxy(&server.url(), None, setup("none"), Options::default());
    for id in [1, 2] {
        call(&lab, id, "A").expect("a response");
        resume(&lab, id);
    }
    let text = finish(&lab).text(None);
    assert!(text.contains("(duplicate)") && text.contains("`retryscope guard`"), "{text}");
}

#[test]
fn a_key_in_meta_is_shown_although_the_task_name_is_secret() {
    let server = polling_server();
    let options = Options { key: Some("Authorization".to_owned()), ..Options::default() };
    let lab = open_proxy(&server.url(), None, setup("none"), options);
    let params = json!({ "name": "create_order", "_meta": { "idempotency_key": "order-7" } });
    let message = json!({ "jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params });
    let headers = format!("{SESSION}authorization: Bearer made-up-value\r\n");
    exchange(&lab, &request("POST", "/mcp", &headers, &message.to_string())).expect("a response");

    let story = lab.engine.inspect(|live, _| retryscope_core::report::story::text(live.trace()));
    assert!(story.contains("order-7") && !story.contains("made-up-value"), "{story}");
}

#[test]
fn an_unselected_tool_is_doubted_if_it_gets_the_values_of_an_unanswered_call() {
    for (order, verdict) in [("A", None), ("B", Some(Verdict::ExactlyOnce))] {
        let server = serve(|request, stream| {
            let result = json!({ "content": [{ "type": "text", "text": "saved" }] });
            let response = json!({ "jsonrpc": "2.0", "id": id_of(request), "result": result });
            respond(stream, 200, "content-type: application/json\r\n", response.to_string());
        });
        let lab = in_front_of(server.address, "POST /mcp create_", None, setup("lost-ack"));
        let params = json!({ "name": "buy", "arguments": { "reference": order } });
        let other_tool = json!({ "jsonrpc": "2.0", "id": 2, "method": "tools/call", "params": params });

        _ = call(&lab, 1, "A");
        exchange(&lab, &request("POST", "/mcp", SESSION, &other_tool.to_string())).expect("a response");

        assert_eq!(finish(&lab).result.verdict, verdict, "{order}");
    }
}
