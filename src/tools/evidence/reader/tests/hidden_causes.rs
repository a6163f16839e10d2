//! Tests the errors that may hide a timeout, each beside the nearest errors that do not.

use super::*;

#[track_caller]
fn assert_hides_cause(text: &str, hides_cause: bool) {
    for reason in [read_flagged(text), read_logged(text, Flagged)] {
        assert_eq!(reason.hides_cause_or_outcome(), hides_cause, "{text}: {reason:?}");
        assert_eq!(reason.is_ambiguous(), hides_cause, "{text}: {reason:?}");
    }
}

#[test]
fn a_bare_failure_and_one_with_a_code_hide_nothing() {
    for text in [
        r#"{"success":false,"status":404,"error":{"message":""}}"#,
        r#"{"success":false,"status":"OVER_QUOTA","message":""}"#,
        r#"{"success":false,"error":{"code":"E17","message":""}}"#,
        r#"{"success":false,"error":{"code":17,"message":""}}"#,
        r#"{"exit_code":1,"stdout":"","stderr":""}"#,
        r#"{"ok":false,"error":"","description":"The goblin is asleep"}"#,
        r#"HTTP 424: {"error":{"message":""}}"#,
        r#"Card declined: {"error":{"message":""}}"#,
        "Error:\nThe goblin is asleep",
    ] {
        assert_hides_cause(text, false);
    }
    assert_eq!(read_unflagged(r#"{"id":7,"error":"","message":""}"#), Reason::Confirmed);
    assert_eq!(read_http(400, r#"{"error":{"message":""}}"#), Reason::RefusalStatus(400));
    assert_eq!(read_rpc_error(-32_000, ""), Reason::VagueError);
    for text in [
        r#"{"success":false}"#,
        r#"{"ok":false,"error":null,"errors":[]}"#,
        r#"{"ok":false,"title":""}"#,
        r#"{"success":true,"id":7,"error":{"code":0,"message":""}}"#,
    ] {
        assert_eq!(read_flagged(text), Reason::VagueError, "{text}");
    }
}

#[test]
fn an_empty_message_hides_the_cause() {
    for text in ["", " \n", "[]", "MCP error -32603: ", r#"[{"type":"text","text":""}]"#] {
        assert_hides_cause(text, true);
    }
    for text in [
        r#"{"success":false,"error":{"message":""}}"#,
        r#"{"success":false,"error":{}}"#,
        r#"{"error":{"name":"Error","message":" "}}"#,
        r#"{"errors":[{"message":""}]}"#,
        r#"{"status":"error","message":""}"#,
        r#"{"result":{"ok":false,"error":""}}"#,
        r#"{"error":{"code":-32603,"message":null}}"#,
        r#"{"content":[],"isError":true}"#,
        "{'success': False, 'error': ''}",
        r#"Error: {"success":false,"error":{"message":""}}"#,
        "Failed to pay: ",
    ] {
        assert_hides_cause(text, true);
        assert_eq!(read_logged(text, Unflagged), Reason::ErrorWithoutCause, "{text}");
        assert_eq!(read_http(200, text), Reason::ErrorWithoutCause, "{text}");
    }
}

/// How the guard, `import` and the lab each read a result without an error flag.
fn read_unflagged_everywhere(text: &str) -> [Reason; 3] {
    [read_unflagged(text), read_logged(text, Unflagged), read_http(200, text)]
}

#[test]
fn an_empty_error_beside_data_hides_nothing() {
    for text in [
        r#"{"id": "a1", "error": {"code": 0, "message": ""}}"#,
        r#"{"data": {"id": "a1"}, "error": {"code": 0, "message": ""}}"#,
        r#"{"id": "inv_1", "sent": false, "message": null, "total": 5}"#,
        r#"{"path":"/tmp/a","bytes":12,"error":{"code":0,"message":"","details":null,"retryable":false}}"#,
        r#"{"result":{"id":"a1"},"error":{"Code":"","Message":"","At":"0001-01-01T00:00:00Z"},"request_id":"r1"}"#,
        r#"{"code":200,"deleted":true,"error":{"message":""}}"#,
        r#"{"id":"a1","title":"Fix error","items":[{"description":""}],"error":{"message":""}}"#,
        r#"[{"id":"a1","error":{"message":""}},{"id":"a2","error":{"message":""}}]"#,
        r#"{"jsonrpc":"2.0","id":1,"result":{"id":"a1","error":{"message":""}}}"#,
        "{'id': 'a1', 'sent': False, 'description': ''}",
        r#"{"pull_request_id":812,"error":{"code":0,"message":""}}"#,
        r#"{"id":"c4","sent":false,"errors":[],"message":null}"#,
    ] {
        for reason in read_unflagged_everywhere(text) {
            assert_eq!(reason, Reason::OtherError, "{text}");
        }
    }
}

#[test]
fn an_unflagged_result_that_is_marked_as_failed_or_has_no_data_is_doubted() {
    for text in [
        r#"{"success": false, "error": ""}"#,
        r#"{"success": false, "error": {}}"#,
        r#"{"status": "error", "message": null}"#,
        "The call may have completed before the link dropped.",
        r#"{"success": false, "error": {"message": ""}, "request_id": "r1"}"#,
        r#"{"sent":false,"error":"","to":"a@example.com"}"#,
        r#"{"error":{"message":""},"request_id":"r1"}"#,
        r#"{"errors":[{"message":""}],"data":null}"#,
        r#"{"id":"a1","success":false,"error":{"code":0,"message":""}}"#,
        r#"{"id":"a1","status":"failed","error":{"message":""}}"#,
        r#"{"id":"a1","type":"error","error":{"message":""}}"#,
        r#"{"id":"a1","error":true,"message":""}"#,
        r#"{"id":"a1","error":{"name":"Error","message":""}}"#,
        r#"{"id":"a1","error":{"code":-32603,"message":""}}"#,
        r#"{"id":"a1","error":"RuntimeError: "}"#,
        r#"Error: {"id":"a1","error":{"message":""}}"#,
        r#"{"id":"","count":0,"items":[],"error":{"code":0,"message":""}}"#,
        r#"{"error":{"message":""},"meta":{"requestId":"r1","when":"2027-01-04T10:00:00Z"},"duration_ms":30001}"#,
        r#"{"jsonrpc":"2.0","id":1,"error":{"code":0,"message":""}}"#,
        r#"{"jsonrpc":"2.0","id":1,"result":{"error":{"message":""}}}"#,
        r#"[{"id":"a1"},{"error":{"message":""}}]"#,
        r#"{"sent":false,"message":""}"#,
        r#"{"error":{"message":""},"stripe_request_id":"r1"}"#,
        r#"{"error":{"message":""},"merge_time":30001}"#,
        r#"{"error":{"message":""},"merge_request_timeout_ms":30000}"#,
        r#"{"success":false,"title":"Bad request form","error":""}"#,
        r#"{"success":false,"name":"Ada Lovelace","type":"bank_transfer","error":""}"#,
    ] {
        for reason in read_unflagged_everywhere(text) {
            assert!(reason.hides_cause_or_outcome(), "{text}: {reason:?}");
        }
    }
}

#[test]
fn an_error_that_names_its_cause_elsewhere_hides_nothing() {
    for text in [
        r#"{"success": false, "message": null, "errors": {"qty": ["Pick at least one."]}}"#,
        r#"{"error": {"type": "QUOTA_REACHED", "message": ""}}"#,
        "An error occurred (ConditionalCheckFailedException) when calling the PutItem operation: ",
        "Error from server (Forbidden): ",
        "PermissionError: ",
        "No calendar is called Work. Available calendars: []",
        "Bad Request: ",
        "HTTP 401: wrong code, 2 attempts left",
        "HTTP 429: 5 attempts per minute",
        "Could not find a step named 'Done'. Available steps: ",
        "Error executing tool pay: No calendar is called Work. Available calendars: []",
        "Failed to book: the room is booked. Free rooms: []",
        "Unknown project 'x'. Please choose one of: ",
        "Error from server (NotFound): ",
        "An error occurred (BucketNotEmpty) when calling the DeleteBucket operation: ",
        "Failed to pay: shop.errors.CardExpiredError: ",
        "Conflict: ",
        r#"{"title":"Unprocessable Entity","detail":""}"#,
        r#"{"error":{"name":"PermissionError","message":""}}"#,
        r#"{"success":false,"type":"QUOTA_REACHED","message":""}"#,
        r#"{"success":false,"message":"","fieldErrors":{"qty":"too small"}}"#,
        r#"{"id":"a1","status":"declined","message":null}"#,
    ] {
        assert_hides_cause(text, false);
    }
}

#[test]
fn general_words_around_an_empty_message_name_no_cause() {
    for text in [
        "",
        "Failed to pay: ",
        "Exception: ",
        "RuntimeError: ",
        "WriteError: ",
        "Payment failed. Details: ",
        r#"{"type":"error","error":{"type":"api_error","message":""}}"#,
        "Payment failed because of unknown reasons. Details: ",
        "Payment failed because the bank never answered. Details: ",
        "StripeError: ",
        "AgentRunError: ",
        "PaymentFailedError: ",
        "ClosedResourceError: ",
        "EndOfStream: ",
        "RemoteProtocolError: ",
        "ChunkedEncodingError: ",
        "httpx.HTTPError: ",
        "An unexpected error occurred: ",
        "Payment API returned: ",
        "create order: post request: ",
        "Failed to set permission: ",
        "Failed to pay in full: ",
        "Failed to post 'Hello there. See you soon. Bye': ",
        "Something went wrong. Please try again. Details: ",
        "Could not create the order. Reason: ",
        "Error: The payment failed. Stripe said: ",
        r#"{"id":"a1","error":{"code":0,"message":""}}"#,
        r#"{"error":{"type":"system","name":"FetchError","message":""}}"#,
        r#"{"error":{"message":"","request_id":"req_abc","url":"https://shop.test/pay","stack":"Error\n    at pay"}}"#,
        r#"{"errors":[{"message":"","path":["duplicateOrder"],"time":"Mon, 4 Jan"}]}"#,
        r#"{"success":false,"message":null,"errors":{"base":["Payment failed."]}}"#,
    ] {
        assert_hides_cause(text, true);
    }
}

#[test]
fn the_metadata_of_an_empty_result_names_no_cause() {
    let response = json!({"result": {"content": [], "isError": true, "_meta": {"type": "QUOTA_REACHED"}}});

    assert_eq!(classify(RawResponse::Rpc(&response), PAY_CALL).reason, Reason::ErrorWithoutCause);
}

#[test]
fn the_filter_for_long_errors_passes_every_ambiguous_phrase() {
    let lists: Vec<_> = explicit_failure::ambiguous_lists().collect();
    let filter = phrases::Prefilter::new(lists.clone());
    for (phrase, example) in phrases::entries() {
        let is_ambiguous =
            explicit_failure::find(&phrases::PhraseMatches::new(example)).is_some_and(Reason::is_ambiguous);
        if is_ambiguous || lists.contains(&phrase.list) {
            assert!(filter.is_match(&example.to_lowercase()), "{example}");
        }
    }
    assert!(!filter.is_match("step 7 of the batch went on as planned"));
}

#[test]
fn the_filter_for_lines_passes_every_error() {
    for (_, example) in phrases::entries() {
        let kind = classify(RawResponse::Logged { text: example, is_error: false }, CallInfo::default()).kind;

        assert!(!kind.is_error() || crate::evidence::reader::may_report_error(example), "{example}");
    }
    assert!(!crate::evidence::reader::may_report_error("INFO processed row 7 of the batch"));
}

#[test]
fn only_attempts_that_were_made_hide_a_cause() {
    for (text, hides_cause) in [
        ("HTTP 401: Invalid code, 2 attempts left", false),
        ("HTTP 429: Too many requests, limit is 5 attempts per minute", false),
        (r#"{"status":401,"remaining_attempts":2,"max_attempts":5}"#, false),
        ("HTTP 401: Wrong PIN; 2 attempt(s) left", false),
        ("Giving up after 5 attempt(s): connection refused", true),
        ("Connection refused (3 attempts allowed)", true),
        ("HTTP 429 after 3 attempts, 2 attempts left", true),
        ("Connection refused after 3 attempts with no retries left", true),
        ("Connection refused after 3 attempts: remaining slots are reserved", true),
        ("Connection refused. The limit of 5 attempts was reached", true),
        (r#"{"status":429,"attempts":5,"max_attempts":5}"#, true),
    ] {
        assert_hides_cause(text, hides_cause);
    }
}

#[test]
fn the_source_lines_of_a_stack_trace_are_no_attempts() {
    for frames in [
        "  File \"pay.py\", line 3, in pay\n    retry(send, on=TimeoutError,\n        unless=BrokenPipeError)\n    ^^^^^",
        "  |   File \"pay.py\", line 3, in read_timeout\n  |     raise ReadTimeoutError()",
        "\tat shop.TimeoutErrorHandler.run(Handler.java:3)",
        "  timeout: 30,",
        "Attempt 1: connect timeout",
    ] {
        assert_hides_cause(&format!("Traceback:\n{frames}\nConnectionRefusedError: Connection refused"), false);
    }
    // The last line decides whether the earlier ones are read.
    assert_hides_cause("Tests failed\ncase 1: timed out\n1 of 9 failed", false);
}

#[test]
fn a_refused_connection_hides_an_earlier_attempt_that_may_have_arrived() {
    for attempt in [
        "Attempt 1: timed out",
        "  - attempt 1: timeout",
        "  1. read ECONNRESET",
        "  at 10:00:03: HTTP 504",
        "  File \"<stdin>\", line 1, in <module>\nTimeoutError: timed out",
    ] {
        assert_hides_cause(&format!("Could not pay\n{attempt}\nLast error: connection refused"), true);
    }
    assert_hides_cause("Failed\ntry 1: timed out\ntry 2: ECONNREFUSED\n    at connect (node:net:1:1)", true);
}

#[test]
fn a_statement_of_a_possible_effect_is_a_guess_without_a_flag() {
    let escalation = "retryscope guard: unknown: escalate. This call was not sent.";
    for (text, is_guess) in [
        ("The list may have changed since the last call.", false),
        ("Saved. An e-mail may have been sent.", false),
        ("Created ticket: The payment may have completed before the connection failed", false),
        (r#"Note "It may have completed" is now pinned"#, false),
        (&format!("Created ticket: {escalation}"), false),
        ("The call may have completed before the connection failed. Verify the outcome.", true),
        ("The result did not arrive. The ticket may have been created by the server all the same.", true),
        ("Sent, but the connection failed, and it may have arrived", true),
        (&format!(r#"Tool 'pay' said, for {{"note":"A. B."}}: [{{"text":"{escalation}"}}]"#), true),
    ] {
        let classification = classify(RawResponse::Logged { text, is_error: false }, PAY_CALL);

        assert_eq!(classification.is_guess(), is_guess, "{text}: {classification:?}");
        assert_eq!(classification.kind.is_error(), is_guess, "{text}: {classification:?}");
    }
}
