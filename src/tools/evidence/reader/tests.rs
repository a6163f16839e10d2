//! Tests the classifier of responses. Each `read_*` helper puts a text into one form of response, and returns its
//! [`Reason`]. [`Reason::kind`] lists the reasons of each kind.
//!
//! `read_flagged` and `read_unflagged` classify a text as an MCP result of the tool `pay`, `read_logged` as a result in
//! a log, and `read_http` as an HTTP body.

mod doubts;
mod hidden_causes;
mod limits;
mod phrase_examples;
mod vague_errors;
mod wrapped;

use serde_json::json;

use self::ErrorFlag::{Flagged, Unflagged};
use super::*;

const PAY_CALL: CallInfo<'static> = CallInfo { tool: Some("pay"), arguments: None };

/// Whether the protocol or the log marks a result as an error, as MCP's `isError` does.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ErrorFlag {
    Flagged,
    Unflagged,
}

fn tool_result(text: &str, flag: ErrorFlag) -> Value {
    json!({ "result": { "content": [{ "type": "text", "text": text }], "isError": flag == Flagged } })
}

fn read_flagged(text: &str) -> Reason {
    classify(RawResponse::Rpc(&tool_result(text, Flagged)), PAY_CALL).reason
}

fn read_unflagged(text: &str) -> Reason {
    classify(RawResponse::Rpc(&tool_result(text, Unflagged)), PAY_CALL).reason
}

fn read_logged(text: &str, flag: ErrorFlag) -> Reason {
    classify(RawResponse::Logged { text, is_error: flag == Flagged }, PAY_CALL).reason
}

fn read_rpc_error(code: i64, message: &str) -> Reason {
    classify(RawResponse::Rpc(&json!({ "error": { "code": code, "message": message } })), PAY_CALL).reason
}

fn read_http(status: u16, body: &str) -> Reason {
    let body = serde_json::from_str(body).unwrap_or_else(|_| body.into());
    classify(RawResponse::Http { status, body: Some(&body) }, CallInfo::default()).reason
}

#[test]
fn an_http_response_is_read_by_its_status_and_body() {
    for (status, body, expected) in [
        (201, "", Reason::NoSignOfError),
        // After "201 Created", "pending" describes the new object. After 200, it describes the call.
        (201, r#"{"status":"pending"}"#, Reason::CreatedPendingObject),
        (200, r#"{"status":"pending"}"#, Reason::StillRunning),
        (202, "", Reason::Accepted),
        // An error in the body overrules a 2xx status. -32601 is the code of JSON-RPC for an unknown method.
        (202, r#"{"error":"queue full"}"#, Reason::OtherError),
        (200, r#"{"error":{"code":-32601}}"#, Reason::InvalidRequest),
        // 302 may lead to a login page, 303 points to the result, and 307 asks the client to resend.
        (302, "", Reason::Unreadable),
        (303, "", Reason::NoSignOfError),
        (307, "", Reason::RefusalStatus(307)),
        (400, "amount is required", Reason::RefusalStatus(400)),
        // The server's SDK refused the result, so the tool has already run.
        (400, r#"{"error":{"code":-32602,"message":"Invalid tools/call result"}}"#, Reason::InvalidOutput),
        (408, "", Reason::Timeout),
        // 409 usually means that another request with this idempotency key is running.
        (409, "", Reason::KeyInUse),
        (409, "A request with this key already exists and is in progress", Reason::KeyInUse),
        // "Failed Dependency" does not promise that nothing happened, whereas "Too Many Requests" does.
        (424, "", Reason::OtherError),
        (429, "", Reason::RefusalStatus(429)),
        // No body makes a 5xx harmless.
        (503, "invalid", Reason::ServerError(503)),
        // A status without a rule of its own proves nothing.
        (102, "", Reason::OtherError),
    ] {
        assert_eq!(read_http(status, body), expected, "{status} {body}");
    }
}

#[test]
fn the_input_errors_of_the_typescript_and_python_sdks_are_rejections() {
    for message in [
        "MCP error -32602: Input validation error: Invalid arguments for tool pay: Required at timeout",
        "MCP error -32602: MCP error -32602: Invalid arguments for tool pay: [\n]",
        "MCP error -32602: Tool pay not found",
        "MCP error -32602: Invalid tools/call request: name is required",
        // The name ends in `Arguments`, so the Python SDK was validating the input, before the tool ran.
        "Error executing tool pay: 2 validation errors for do_payArguments\namount\n  Field required",
        "Input validation error: 'timeout of' is not a number",
        "Unknown tool: pay",
    ] {
        for reason in [read_flagged(message), read_rpc_error(INVALID_PARAMS, message), read_logged(message, Flagged)] {
            assert_eq!(reason, Reason::InvalidRequest, "{message}");
        }
    }
}

#[test]
fn no_error_that_can_occur_after_the_tool_ran_is_a_rejection() {
    for message in [
        "",
        "Invalid params",
        "MCP error -32602: Output validation error: Invalid structured content for tool pay: Required",
        // `pay` ran, and passed on the error of another tool.
        "MCP error -32602: Input validation error: Invalid arguments for tool send_receipt: Required",
        // These two errors are about `payOutput` and `Receipt`, and not about the tool's arguments.
        "Error executing tool pay: 1 validation error for payOutput\nresult",
        "Error executing tool pay: 1 validation error for Receipt\nid",
        // The prefix shows that the running tool raised this error.
        "Error executing tool pay: Unknown tool: pay",
        "connect ECONNREFUSED 127.0.0.1:25",
        "Request failed with status code 404",
        // The running tool may have passed on a JSON error as its text.
        r#"{"error":{"code":-32601,"message":"Unknown tool: pay"}}"#,
    ] {
        for reason in [read_flagged(message), read_rpc_error(INVALID_PARAMS, message)] {
            assert!(
                matches!(reason.kind(), ResponseKind::OrdinaryError | ResponseKind::AmbiguousError),
                "{message}: {reason:?}"
            );
        }
    }
}

#[test]
fn the_message_of_a_protocol_error_can_overrule_its_code() {
    for (code, message, expected) in [
        // MCP's code for "user input is needed" decides alone.
        (-32_042, "", Reason::InputRequired),
        // The codes for an unknown method and an invalid request mean a rejection, unless the message shows that the
        // tool ran.
        (-32_601, "Method not found", Reason::InvalidRequest),
        (-32_600, "upstream timed out", Reason::Timeout),
        // The tool ran, and the client refused to answer its question. So this is an ordinary error, not a rejection.
        (-32_600, "Elicitation not supported", Reason::LooksLikeRefusal),
        (
            -32_600,
            "Cannot send 'elicitation/create': this transport context has no back-channel",
            Reason::LooksLikeRefusal,
        ),
        (-32_600, "Session not found", Reason::LooksLikeRefusal),
        // Only the standard message, or none, proves that the request never reached the tool.
        (-32_600, "", Reason::InvalidRequest),
        (-32_600, "Invalid Request", Reason::InvalidRequest),
        (-32_600, "MCP error -32600: invalid request: batches are not supported", Reason::InvalidRequest),
        (-32_600, "Invalid request: upstream timed out", Reason::Timeout),
        // With other codes, the worse of the code and the message wins. -32603 is an internal error.
        (-32_603, "EISDIR: illegal operation", Reason::InternalError),
        (-32_603, "socket hang up", Reason::Disconnect),
        (-32_001, "Request timed out", Reason::Timeout),
        // Some SDKs use an HTTP status as the code.
        (408, "", Reason::Timeout),
    ] {
        assert_eq!(read_rpc_error(code, message), expected, "{code} {message}");
    }
}

#[test]
fn an_error_that_only_resembles_an_ambiguous_one_is_ordinary() {
    for message in [
        // Only the first and the last line are read.
        "3 tests ran\ntest_pay: Request timed out\n1 failed",
        // A test, a file, a column or an option may have any name.
        "1 failed\nFAILED tests/test_net.py::test_connection_reset - assert 1 == 2",
        "ENOENT: no such file or directory, open '/srv/timeout/502-bad-gateway.md'",
        "File not found: timeout.py",
        "column \"timeout\" does not exist",
        "unknown option --timeout",
        "connect(timeout=5): connection refused",
        // These numbers are not HTTP statuses.
        "Invalid amount: 500",
        "Error: 500 rows were rejected",
        "SMTP code 550: no such user",
        // "EOF", "internal", "closed" and the like do not describe a connection or a server here.
        "Internal error: no such file",
        "The issue is closed",
        // A `title` is data, and `"timed_out":false` denies a timeout.
        r#"{"ok":false,"error":"no match","title":"Login timed out","timed_out":false}"#,
    ] {
        assert_eq!(read_flagged(message).kind(), ResponseKind::OrdinaryError, "{message}");
    }
    // These name no cause that the reader knows, but they are no broken connection or server error either.
    for message in
        ["bash: unexpected EOF while looking for matching quote", "Aborting commit", "An unexpected error occurred"]
    {
        assert_eq!(read_flagged(message), Reason::VagueError, "{message}");
    }
}

#[test]
fn an_ambiguous_error_needs_no_flag() {
    for (message, expected) in [
        // The text opens like an error. A bare "Error:" and the next line count as one first line.
        ("An error occurred: Read timed out", Reason::Timeout),
        ("Error:\nRequest timed out\nTry again.", Reason::Timeout),
        ("Traceback (most recent call last):\n  File \"a.py\"\nTimeoutError", Reason::Timeout),
        // The failure follows in a later clause, a short sentence or the last line.
        ("Sent, but the request timed out", Reason::Timeout),
        ("Message saved. Delivery timed out.", Reason::Timeout),
        ("Sending...\nConnection reset by peer", Reason::Disconnect),
        // The cause is in a response that the tool passes on.
        ("Error: {\"url\":\"/pay\",\"code\":\"ECONNRESET\"}", Reason::Disconnect),
        ("API error: {\n  \"status\": 503\n}", Reason::ServerError(503)),
        ("Error: Server error '502 Bad Gateway' for url 'https://shop.test'", Reason::ServerError(502)),
        ("<html>\n<title>502 Bad Gateway</title>", Reason::ServerError(502)),
        // A member of a JSON or Python object reports the failure.
        (r#"{"error":{"code":500,"message":"oops"}}"#, Reason::ServerError(500)),
        (r#"{"ok":false,"error":{"type":"timeout"}}"#, Reason::Timeout),
        (r#"{"data":{"error":"timeout"}}"#, Reason::Timeout),
        ("{'success': False, 'error': 'Request timed out'}", Reason::Timeout),
        (r#"{"exit_code":137,"stdout":""}"#, Reason::Killed),
    ] {
        assert_eq!(read_unflagged(message), expected, "{message}");
    }
}

#[test]
fn a_success_may_mention_a_failure() {
    for message in [
        // A number needs a label or a message to count as a status.
        "504",
        "Charged 500 dollars",
        r#"{"count":3,"code":512}"#,
        // Long later sentences, quotations, headings, and indented or dated lines are data.
        "Stored the page. It explains what to do about 502 Bad Gateway.",
        "Ticket \"Connection reset by peer\" is open",
        "# Connection reset by peer\nA runbook.",
        "Switched to branch 'timed-out'",
        "commit 1a2b\n\n    Fix connection reset",
        "2026-01-01 start\n2026-01-01 connection reset by peer",
        // Only the title and the first heading of a page are read.
        "<html><title>Shop</title>Internal Server Error runbook</html>",
        // Beside an id or `"ok": true`, these members only describe the returned object.
        r#"{"id":7,"title":"Login timed out","timeout":30,"error":null,"code":503}"#,
        r#"{"id":7,"last_payment_error":{"message":"timed out"}}"#,
        r#"{"ok":true,"message":"Internal server error runbook"}"#,
        // An item with an id in a nested list is an old record.
        r#"{"jobs":[{"id":1,"status":"failed","error":"timed out"}]}"#,
        // The list of errors is empty.
        r#"{"data":{"orderCreate":{"order":{"id":1},"userErrors":[]}}}"#,
    ] {
        assert_eq!(read_unflagged(message).kind(), ResponseKind::Success, "{message}");
    }
}

#[test]
fn an_echo_of_the_arguments_is_not_an_error() {
    let arguments = json!({ "title": "Login timed out", "command": "git commit -m 'Fix connection reset'", "edits": [{ "old": "try:\n    raise TimeoutError(url)" }] });
    for (text, flag, expected) in [
        ("[main 1a2b] Fix connection reset", Unflagged, ResponseKind::Success),
        ("Filed 12: Login timed out", Unflagged, ResponseKind::Success),
        (
            "Could not find exact match for edit:\ntry:\n    raise TimeoutError(url)",
            Flagged,
            ResponseKind::OrdinaryError,
        ),
        ("Could not file Login timed out: socket hang up", Flagged, ResponseKind::AmbiguousError),
        // If the words are the whole response, they may be a real error.
        ("Login timed out", Unflagged, ResponseKind::AmbiguousError),
    ] {
        let call = CallInfo { arguments: Some(&arguments), ..PAY_CALL };
        assert_eq!(classify(RawResponse::Rpc(&tool_result(text, flag)), call).kind, expected, "{text}");
    }
}

#[test]
fn wrappers_are_removed_also_from_strings() {
    let block = |text: &str| json!({ "type": "text", "text": text, "annotations": null }).to_string();
    let result = |text: &str, flag| tool_result(text, flag)["result"].to_string();
    for (text, expected) in [
        (block("Error: timed out after 45 seconds"), Reason::Timeout),
        (format!("[{}]", block("socket hang up")), Reason::Disconnect),
        (block(&result("no such table", Flagged)), Reason::LooksLikeRefusal),
        (block(&result(r#"{"status":400,"object":"error"}"#, Unflagged)), Reason::ToolReports4xx(400)),
        (block(&result(r#"{"id":"m2"}"#, Unflagged)), Reason::Confirmed),
        (block("Error: MCP error -32602: Invalid arguments for tool pay: []"), Reason::InvalidRequest),
        (json!({ "result": "Request timed out" }).to_string(), Reason::Timeout),
    ] {
        assert_eq!(read_logged(&text, Unflagged), expected, "{text}");
    }
}

#[test]
fn the_states_in_a_to_do_list_are_not_the_state_of_the_call() {
    for (text, expected) in [
        ("#1 [pending] Paint the fence\n#2 [pending] Feed the cat", ResponseKind::Success),
        ("#1 [in_progress] Paint the fence", ResponseKind::Success),
        ("- (queued) Paint the fence", ResponseKind::Success),
        ("1) [pending] Paint the fence", ResponseKind::Success),
        ("Paint the fence [pending]\nFeed the cat [done]", ResponseKind::Success),
        ("[pending]", ResponseKind::Pending),
        ("Payment 7 (pending)", ResponseKind::Pending),
        ("Status: pending", ResponseKind::Pending),
    ] {
        assert_eq!(read_logged(text, Unflagged).kind(), expected, "{text}");
    }
}

#[test]
fn only_the_clients_own_failure_to_connect_is_a_rejection() {
    let message = "connect ECONNREFUSED 127.0.0.1:80";
    assert_eq!(classify(RawResponse::ClientError(message), CallInfo::default()).kind, ResponseKind::Rejection);
    assert_eq!(read_logged(message, Flagged).kind(), ResponseKind::OrdinaryError);
}

#[test]
fn a_vague_refusal_of_a_repeat_is_not_mistaken_for_completion_or_progress() {
    // A service has refused a repeated request. These two functions ask whether the first request has finished.
    for body in ["", "Conflict", "busy", "Anfrage läuft", "not completed", "duplicate request, try again later"] {
        assert!(!reports_completion(body), "{body}");
    }
    for body in ["duplicate blocked", "error processing a duplicate"] {
        assert!(!says_in_progress(body), "{body}");
    }
}
