//! Tests errors that an SDK or a proxy has wrapped in its own words, and errors that quote a gateway's HTML page.

use super::*;

/// The proxy `mcp-remote` puts these words before the body of an HTTP error.
const PROXY_PREFIX: &str = "mcp-remote: Error POSTing to endpoint: ";

#[test]
fn a_wrapper_that_states_no_cause_is_read_as_an_error_without_cause() {
    for message in [
        "",
        "Error executing tool pay",
        "Error executing tool pay: ",
        "Error executing tool billing.set_timeout",
        "Error: MCP error -32603: Error executing tool pay",
        "Error calling tool 'pay': Error executing tool pay",
        // These HTTP errors have lost their status, which may have been a 5xx. Their bodies show neither a status nor
        // an ambiguous failure.
        PROXY_PREFIX,
        "Streamable HTTP error: Error POSTing to endpoint: try again",
        "Error POSTing to endpoint: {\"message\":\"Invalid state\"}",
        "Error POSTing to endpoint: <html><title>Sorry</title></html>",
    ] {
        assert_eq!(read_flagged(message), Reason::ErrorWithoutCause, "{message}");
        assert_eq!(read_rpc_error(-32_603, message), Reason::ErrorWithoutCause, "{message}");
    }
    assert_eq!(read_unflagged("Error executing tool pay"), Reason::ErrorWithoutCause);
}

#[test]
fn a_wrapper_with_a_cause_is_read_by_that_cause() {
    for (message, expected) in [
        ("Error executing tool pay: card declined", ResponseKind::OrdinaryError),
        ("Error executing tool pay:\ncard declined", ResponseKind::OrdinaryError),
        ("Error POSTing to endpoint (HTTP 401): no", ResponseKind::OrdinaryError),
        ("Error POSTing to endpoint: {\"status\":422}", ResponseKind::OrdinaryError),
        (
            "Error POSTing to endpoint: <html>\n<title>413 Request Entity Too Large</title>\n</html>",
            ResponseKind::OrdinaryError,
        ),
        ("Error executing tool pay: timed out", ResponseKind::AmbiguousError),
        ("Request timed out: Error executing tool pay", ResponseKind::AmbiguousError),
        ("Error POSTing to endpoint (HTTP 502): ", ResponseKind::AmbiguousError),
        ("Error POSTing to endpoint: {\"status\":503}", ResponseKind::AmbiguousError),
    ] {
        let classification = classify(RawResponse::Rpc(&tool_result(message, Flagged)), PAY_CALL);
        assert!(classification.kind == expected && !classification.is_guess(), "{message}: {classification:?}");
    }
}

/// Each way in which an error can quote a page, as a JSON-RPC response.
fn errors_quoting(page: &str) -> Vec<Value> {
    vec![
        tool_result(page, Flagged),
        tool_result(&format!("Failed to pay: {page}"), Unflagged),
        tool_result(&format!("Request failed\n{page}\nSee the log."), Flagged),
        tool_result(&json!({ "status": "error", "data": page }).to_string(), Unflagged),
        tool_result(&json!({ "ok": false, "response": { "raw": page } }).to_string(), Unflagged),
        json!({ "error": { "code": -32_000, "message": "Request failed", "data": { "body": page } } }),
    ]
}

#[test]
fn a_5xx_status_counts_in_the_title_or_the_first_heading_of_a_quoted_page() {
    for (page, status) in [
        ("<html>\r\n<head><title>502 Bad Gateway</title></head>\r\n<body></body>\r\n</html>", 502),
        ("<!DOCTYPE html>\n<TITLE lang=en>\nshop.test | 524: A timeout occurred\n</TITLE>\n</html>", 524),
        ("<!DOCTYPE html>\n<title>shop.test | 520: Web server is returning an unknown error</title>\n</html>", 520),
        ("<html><title>Shop</title><h1 class=\"big\"><b>503</b> Back soon</h1></html>", 503),
        ("<html><body><h2>504 Gateway Time-out</h2></body></html>", 504),
        // A server error without a number is read as 500.
        ("<html><title>Service Unavailable</title></html>", 500),
    ] {
        let from_proxy = json!({ "error": { "code": -32_001, "message": format!("{PROXY_PREFIX}{page}") } });
        for response in errors_quoting(page).iter().chain([&from_proxy]) {
            let classification = classify(RawResponse::Rpc(response), PAY_CALL);
            assert!(
                classification.reason == Reason::ServerError(status) && !classification.is_guess(),
                "{response}: {classification:?}"
            );
        }
    }
}

#[test]
fn no_other_part_of_a_page_is_read_as_a_server_error() {
    for page in [
        "<html>\n<title>404 Not Found</title>\n<h1>Not Found</h1>\n<h2>502 Bad Gateway</h2>\n</html>",
        "<html>\n<title>Top 500 songs</title>\n<p>502 Bad Gateway</p>\n</html>",
    ] {
        for response in errors_quoting(page) {
            let reading = classify(RawResponse::Rpc(&response), PAY_CALL);
            assert!(reading.kind == ResponseKind::OrdinaryError || reading.reason == Reason::VagueError, "{response}");
        }
    }
}

#[test]
fn an_error_page_is_no_server_error_if_it_is_stored_data_or_an_argument() {
    let page = "<html>\n<title>502 Bad Gateway</title>\n</html>";
    assert_eq!(read_unflagged(&json!({ "id": 7, "data": page }).to_string()).kind(), ResponseKind::Success);
    let arguments = json!({ "oldText": page });
    let echo = tool_result(&format!("Could not find exact match for edit:\n{page}"), Flagged);
    assert_eq!(
        classify(RawResponse::Rpc(&echo), CallInfo { arguments: Some(&arguments), ..PAY_CALL }).kind,
        ResponseKind::OrdinaryError
    );
}
