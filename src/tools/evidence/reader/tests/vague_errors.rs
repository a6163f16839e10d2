//! Tests the errors that name no cause, each beside the nearest results that gain no doubt.

use super::*;

/// How the guard and `import` each read a result.
fn read_as_tool_result(text: &str, flag: ErrorFlag) -> [Classification; 2] {
    let in_log = RawResponse::Logged { text, is_error: flag == Flagged };
    [RawResponse::Rpc(&tool_result(text, flag)), in_log].map(|response| classify(response, PAY_CALL))
}

#[track_caller]
fn assert_vague(text: &str, flag: ErrorFlag) {
    for reading in read_as_tool_result(text, flag) {
        assert_eq!(reading.reason, Reason::VagueError, "{text}");
        assert!(reading.is_guess(), "{text}");
    }
}

#[track_caller]
fn assert_not_doubted(text: &str, flag: ErrorFlag) {
    for reading in read_as_tool_result(text, flag) {
        assert!(matches!(reading.kind, ResponseKind::Success | ResponseKind::OrdinaryError), "{text}: {reading:?}");
    }
}

#[test]
fn a_reported_error_that_names_no_cause_is_vague() {
    for text in [
        "An error occurred while running the tool. Please try again.",
        "Error: Function failed.",
        "Failed to call tool 'create the order'.",
        "Failed to book the room: undefined",
        "Could not send the order to https://shop.test/orders",
        "Error calling tool 'pay': 'ada'",
        "Error in saved search: Function failed",
        "Failed to get the order created",
        "Cannot reach the bank",
        "Cannot process your payment",
        "Error: Shop server: Function failed",
        "Error [pay]: Function failed",
        "Error (request 7f3a): ",
        "Error: Function failed. Reference: ab12-cd34",
        "Error: Function failed\n    at pay (shop.js:1:1)",
        r#""Error: Function failed.""#,
        r#"Error: {"message": "Function failed"}"#,
        r#"{"success": false}"#,
        r#"{"id": 7, "status": "failed"}"#,
        r#"{"message": "An error occurred."}"#,
        r#"{"error": "Oops", "request": {"message": "Two teas for Ann"}}"#,
        r#"{"error": {"code": "TOOL_ERROR", "status": "INTERNAL", "message": "Oops", "request_id": "req_abc"}}"#,
        r#"{"ok": false, "response": "The deadline exceeded"}"#,
    ] {
        assert_vague(text, Unflagged);
        assert_vague(text, Flagged);
    }
    for text in ["Build failed", "boom", "\u{8bf7}\u{6c42}\u{8d85}\u{65f6}\u{4e86}", r#"{"id": 7}"#] {
        assert_vague(text, Flagged);
    }
}

#[test]
fn an_error_that_names_a_cause_stays_ordinary() {
    for text in [
        "Error: Function failed. Exception: The room is booked.",
        "Error: Unknown project: apollo",
        "Cannot drop columns from a view",
        "Error: Command failed with exit code 1",
        "Error: syntax error at end of input",
        "Error: Booking is closed",
        "Error: Request failed with status code 424",
        "Traceback (most recent call last):\n  File \"a.py\", line 1\n    pay()\nRuntimeError: the till is empty",
        r#""Error: The room is booked.""#,
        r#"{"error": "channel_archived"}"#,
        r#"{"error": {"code": "E17", "message": "Function failed"}}"#,
        r#"{"exit_code": 1, "stderr": "Error"}"#,
        r#"{"ok": false, "response": "The room is booked."}"#,
    ] {
        assert_not_doubted(text, Unflagged);
        assert_not_doubted(text, Flagged);
    }
}

#[test]
fn a_general_code_of_json_rpc_names_no_cause() {
    for code in [-32_603, -32_000, 0] {
        assert_eq!(read_rpc_error(code, "Function failed"), Reason::VagueError, "{code}");
        assert_eq!(read_rpc_error(code, "The room is booked").kind(), ResponseKind::OrdinaryError, "{code}");
    }
}

#[test]
fn the_output_of_a_failed_command_is_never_vague() {
    assert_eq!(classify(RawResponse::PrintedError("Build failed"), PAY_CALL).reason, Reason::OtherError);
}

#[test]
fn a_success_that_resembles_an_error_gains_no_doubt() {
    for text in [
        r#"{"id": "a1", "message": "Created", "error": {"code": 0, "message": ""}}"#,
        r#"{"id": "a1", "status": "active", "error": {"code": 0, "message": ""}}"#,
        r#"{"id": "a1", "error": {"code": 0, "message": "OK", "log_id": "20"}}"#,
        r#"{"id": "a1", "error": {"code": 0}}"#,
        r#"{"success": true, "error": "warning"}"#,
        r#"{"id": "draft_1", "sent": false}"#,
        r#"{"job": {"id": 1, "status": "failed"}}"#,
        r#"[{"id": 1, "status": "failed"}]"#,
        r#"{"exit_code": 0, "stderr": "Error"}"#,
        "id,status,error",
        "Error page updated",
        "Failure notification sent",
        "Failed: 0\nSucceeded: 5",
        "Failed tests: none",
        "Error rate: 0.1%",
    ] {
        assert_not_doubted(text, Unflagged);
    }
}

#[test]
fn a_framework_may_put_the_exception_in_a_member_of_its_own() {
    for text in [
        r#"{"error_type": "McpError", "error_details": "The request timed out.", "retry_count": 1}"#,
        r#"{"errorType": "ReadTimeout"}"#,
        r#"{"error_type": "RuntimeError", "error_details": ""}"#,
        r#"{"error_details": "Error executing tool pay"}"#,
        r#"{"response": "An error occurred while running the tool."}"#,
    ] {
        assert_vague(text, Unflagged);
    }
    for text in [
        r#"{"error_type": "RuntimeError", "error_details": "The room is booked.", "retry_count": 2}"#,
        r#"{"id": 7, "error_type": "TimeoutError"}"#,
        r#"{"ok": true, "response": "Request timed out"}"#,
        r#"{"status": "completed", "error_type": "TimeoutError"}"#,
        r#"{"last_error": "Request timed out", "content": "Request timed out"}"#,
        r#"{"response": "Created ticket: Login timed out"}"#,
    ] {
        assert_not_doubted(text, Unflagged);
    }
}

#[test]
fn an_empty_error_is_vague_only_as_the_whole_result_of_a_tool() {
    assert_vague(r#"{"error": ""}"#, Unflagged);
    assert_vague("{'error': ''}", Unflagged);
    assert_not_doubted(r#"{"error": "", "request_id": "r1"}"#, Unflagged);
    assert_eq!(read_http(200, r#"{"error": ""}"#), Reason::NoSignOfError);
}

#[test]
fn an_empty_message_still_hides_its_cause_beside_words_that_explain_a_vague_error() {
    for text in [r#"{"error": ""}"#, "SyntaxError: ", r#"{"error": "", "response": "The room is booked."}"#] {
        assert_eq!(read_flagged(text), Reason::ErrorWithoutCause, "{text}");
    }
}

#[test]
fn a_confirmation_directly_before_but_confirms_work() {
    for text in [
        "Card 17 was created, but its label could not be set: permission denied",
        "Card 17 was created but its label could not be set",
        "The mail has been sent. But the copy is not saved",
        "Uploaded successfully, but HTTP 404 from the indexer",
        "No label found: the card was created, but is hidden",
        "Card 17 was created, but its label is invalid\nhttps://shop.test/cards/17",
        r#"{"error": {"message": "Refund issued, but the address is invalid"}}"#,
    ] {
        for reading in read_as_tool_result(text, Flagged) {
            assert_eq!(reading.reason, Reason::ConfirmedWork, "{text}");
        }
    }
}

#[test]
fn the_new_objects_id_may_stand_between_the_confirmation_and_but() {
    for confirmation in [
        "Created issue #17",
        "Created issue 17",
        "Created issue # 17",
        "Created #17",
        "Created issue acme/shop#17",
        "Created issue PROJ-17",
        "Created issue 'PROJ-17'",
        "Created issue **#17**",
        "Created PROJ-17",
        "Created pull request #17",
        "Created a new pull request with the ID 17",
        "Created address 17",
        "Created customer cus_9sX2",
        "Created order 3fa85f64-5717-4562-b3fc-2c963f66afa6",
        "Committed 3fa85f6",
        "Successfully created issue #17",
        "Issue created with ID 17",
        "Issue created with id: abc",
        "Issue created with ID `abc`",
        "Issue created successfully (id=17)",
        "Issue created (#17)",
        "Issue created (ID: 17)",
        "Error executing tool pay: Created issue #17",
    ] {
        for but in [", but", " but", ". But", " - but"] {
            let text = format!("{confirmation}{but} its label could not be set");
            for reading in read_as_tool_result(&text, Flagged) {
                assert_eq!(reading.reason, Reason::ConfirmedWork, "{text}");
            }
        }
    }
}

#[test]
fn nothing_but_an_id_may_stand_between_the_confirmation_and_but() {
    for opening in [
        "Sent 3",
        "Sent 1 field",
        "Sent only 3",
        "Sent fields: 3",
        "Sent 3 of 4",
        "Sent 12MB",
        "Sent file 3.5MB",
        "Sent amount 900",
        "Sent version 2",
        "Sent base64",
        "Sent date 2026-03-02",
        "Sent field 'title'",
        "Sent to channel #17",
        "The page was updated by user 17",
        "The page was updated by the user with ID 17",
        "The page was created in 2019",
        "The page was updated at 10:30",
        "The page was updated 3 times",
        "Created issue #17 in project 4",
        "Could not get the created issue #17",
        "The issue was not created with ID 17",
        "The issue wasn't created (#17)",
        "Already created issue #17",
        "An issue can be created with ID 17",
        "Connection OK (#17)",
    ] {
        let text = format!("{opening}, but the name is invalid");
        for reading in read_as_tool_result(&text, Flagged) {
            assert_eq!(reading.kind, ResponseKind::OrdinaryError, "{text}");
            assert_ne!(reading.reason, Reason::ConfirmedWork, "{text}");
        }
    }
}

#[test]
fn a_confirmation_that_is_negated_or_only_possible_confirms_no_work() {
    for text in [
        "The card was not created, but its name is invalid",
        "The card wasn't created, but its name is invalid",
        "The card hasn’t been created, but its name is invalid",
        "The card has never been sent, but its name is taken",
        "No card was created, but its name is invalid",
        "The card cannot be created, but you may ask an administrator",
        "The page was updated by someone else, but your version is 3",
        "Connection OK, but the password is wrong",
        "Sent 3 fields, but 4 are required",
    ] {
        for reading in read_as_tool_result(text, Flagged) {
            assert_eq!(reading.kind, ResponseKind::OrdinaryError, "{text}");
            assert_ne!(reading.reason, Reason::ConfirmedWork, "{text}");
        }
    }
}

#[test]
fn confirmed_work_hides_no_graver_doubt() {
    for (text, expected) in [
        ("The card was created, but the indexer timed out", Reason::Timeout),
        ("The card was created, but: Error executing tool label", Reason::ErrorWithoutCause),
        ("Error POSTing to endpoint: the card was created, but has no label", Reason::ErrorWithoutCause),
        ("The card was created but notes.0.path: Expected string", Reason::BadUpstreamResponse),
    ] {
        let call = CallInfo { tool: Some("pay"), arguments: Some(&json!({ "amount": 5 })) };

        let reading = classify(RawResponse::Rpc(&tool_result(text, Flagged)), call);

        assert_eq!(reading.reason, expected, "{text}");
    }
}
