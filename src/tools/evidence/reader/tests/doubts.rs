//! Tests which texts report a *lost* outcome: a result that never came back, as after a timeout.
//!
//! In a [flagged](crate::evidence::reader) error, any mention of a lost outcome makes the response ambiguous. In a
//! result that is not an error, words such as "timed out" may be stored data, so the classification is only a guess.

use super::*;

fn read_with_arguments(text: &str, flag: ErrorFlag, arguments: &Value) -> Classification {
    classify(RawResponse::Rpc(&tool_result(text, flag)), CallInfo { arguments: Some(arguments), ..PAY_CALL })
}

#[track_caller]
fn assert_reports_lost_outcome(text: &str, flag: ErrorFlag, arguments: &Value) {
    let classification = read_with_arguments(text, flag, arguments);
    assert!(
        classification.kind == ResponseKind::AmbiguousError && !classification.is_guess(),
        "{text}: {classification:?}"
    );
}

#[test]
fn no_other_words_cancel_the_mention_of_a_lost_outcome() {
    let mentions = [
        "timeout",
        "timed out",
        "'ETIMEDOUT'",
        "Error 502",
        "error 500",
        "503",
        "socket was reset",
        "payment unconfirmed",
    ];
    let sentences = [
        "{}",
        "Connection {} to upstream after 30s",
        "Upload of the SAML assertion: {}",
        "{} is what the bank said",
        "test {}",
        "cannot import the file: {}",
        "Could not pay\nat the bank\ncause: {}",
        "<RpcError of a call:\n\tdetails = {}\n>",
    ];
    // These arguments only resemble words of the messages. For example, "d o" is a substring of "timed out".
    for arguments in [json!({}), json!({ "timeout_ms": 5, "amount": 500, "note": "d o" })] {
        for mention in mentions {
            for sentence in sentences {
                let text = sentence.replace("{}", mention);
                assert_reports_lost_outcome(&text, Flagged, &arguments);
                assert_reports_lost_outcome(&format!("Failed to pay: {text}"), Unflagged, &arguments);
            }
        }
    }
}

#[test]
fn a_possible_effect_does_not_weaken_a_status_in_the_body() {
    let text = "API error, the ticket may have been created: {\n\"status\": 504,\n\"id\": null\n}";

    assert_reports_lost_outcome(text, Flagged, &json!({}));
}

#[test]
fn a_possible_effect_does_not_weaken_a_timeout_in_the_next_block() {
    for (first, is_guess) in [("Error: the ticket may have been created", false), ("It may have been created", true)] {
        let blocks = [first, "Error: request timed out"].map(|text| json!({ "type": "text", "text": text }));

        let classification = classify(RawResponse::Rpc(&json!({ "result": { "content": blocks } })), PAY_CALL);

        assert_eq!(classification.kind, ResponseKind::AmbiguousError, "{first}");
        assert_eq!(classification.is_guess(), is_guess, "{first}");
    }
}

#[test]
fn a_tool_with_a_timeout_argument_can_still_time_out() {
    for text in ["Timeout", "statement timeout", "Query exceeds timeout", "Invalid state: the request timed out"] {
        assert_reports_lost_outcome(text, Flagged, &json!({ "timeout": 5 }));
    }
}

#[test]
fn a_name_from_the_calls_own_arguments_is_no_mention() {
    for (text, arguments) in [
        ("timeout must be positive", json!({ "timeout": -1 })),
        ("Invalid timeout", json!({ "timeout": -1 })),
        ("Unknown parameter: timeout", json!({ "timeout": 1 })),
        ("read_timeout: bad number", json!({ "options": { "read_timeout": 0 } })),
        ("KeyError: 'timeout'", json!({ "name": "timeout" })),
        ("Ref 'connection-reset' is ambiguous", json!({ "ref": "connection-reset" })),
        ("branch timeout-fix not found", json!({ "branch": "timeout-fix" })),
        ("cannot overwrite folder docs/timeout", json!({ "path": "docs/timeout" })),
        ("Cannot close issue 502", json!({ "issue": 502 })),
        ("Invalid amount: 503", json!({ "amount": 503 })),
    ] {
        assert_eq!(read_with_arguments(text, Flagged, &arguments).kind, ResponseKind::OrdinaryError, "{text}");
        // Without the argument, the same text does count as a mention.
        assert_reports_lost_outcome(text, Flagged, &json!({}));
    }
}

#[test]
fn a_number_in_an_amount_an_address_or_a_position_is_no_status() {
    for text in [
        "Balance is 1,502",
        "Cannot pay $503",
        "bind 127.0.0.1:502",
        "Issue #504 is locked",
        "At most 500 rows",
        "The amount must be under 500",
        "Rate limit exceeded: 500 requests per hour",
    ] {
        assert_eq!(read_flagged(text).kind(), ResponseKind::OrdinaryError, "{text}");
    }
}

#[test]
fn a_failure_at_the_top_level_of_json_is_reported() {
    for text in [
        r#"{"status":"unknown"}"#,
        r#"{"status":"crashed","id":7}"#,
        r#"{"error":{"status":"UNKNOWN"}}"#,
        r#"{"error":{"exit_code":137}}"#,
        r#"{"error":"gateway timeout"}"#,
        r#"{"ok":false,"data":{"error":"timeout"}}"#,
        r#"{"code":504,"message":"oops"}"#,
        r#"{"result":"Error: timed out"}"#,
        "{'success': False, 'error': 'Request timed out'}",
    ] {
        assert_reports_lost_outcome(text, Unflagged, &Value::Null);
    }
}

#[test]
fn anything_else_that_reads_like_a_timeout_is_a_guess() {
    for text in [
        "Payment API timed out",
        "Closed issue #12: Login timed out",
        "Merged PR #7: Fix connection reset on upload",
        "Process started\nInitial output:\nERROR db: connection timed out",
        "2026-01-01 ERROR db: connection timed out",
        "id,status,error\n4,failed,gateway timeout",
        "id | status | error\n4 | failed | gateway timeout",
        "[{'error': b'gateway timeout'}]",
        "[{'id': 3, 'status': b'failed', 'error': b'gateway timeout'}]",
        r#"[{"id":4,"status":"failed","error":"gateway timeout"}]"#,
        r#"{"status":"queued","error":"SMTP connection timed out"}"#,
        r#"{"ok":true,"error":"SMTP connection timed out"}"#,
        r#"{"job":{"status":"unknown"}}"#,
        r#"{"exit_code":0,"stdout":"Error: timed out"}"#,
    ] {
        let classification = read_with_arguments(text, Unflagged, &Value::Null);
        assert!(classification.is_guess(), "{text}: {classification:?}");
        // With the flag, the same text is no longer a guess.
        assert_reports_lost_outcome(text, Flagged, &Value::Null);
    }

    // Two blocks of JSON are taken for rows of stored data.
    let row = json!({ "type": "text", "text": r#"{"id":4,"error":"gateway timeout"}"# });
    assert!(classify(RawResponse::Rpc(&json!({ "result": { "content": [row, row] } })), PAY_CALL).is_guess());
}

#[test]
fn a_status_that_names_a_timeout_is_a_guess_even_beside_an_id() {
    let statuses = ["queued_timeout", "TIMEOUT_PENDING", "waitTimedOut", "accepted-timeout", "DEADLINE_EXCEEDED"];
    let results = [
        r#"{"status":"STATUS"}"#,
        r#"{"status":"STATUS","execution_id":"e1","message":"The work is still running."}"#,
        r#"{"id":7,"ok":true,"state":"STATUS"}"#,
        r#"{"id":7,"status":"running","waitStatus":"STATUS"}"#,
        r#"{"success":true,"data":{"id":7,"status":"STATUS"}}"#,
        r#"{"id":7,"status":{"state":"STATUS"}}"#,
        r#"[{"id":7,"status":"STATUS"}]"#,
        "{'id': 7, 'outcome': 'STATUS'}",
        "id: e1\nstatus: STATUS\nworker: sales",
        "Created run e1 (status=STATUS, worker=sales)",
    ];
    for status in statuses {
        for result in results {
            let text = result.replace("STATUS", status);

            let classification = read_with_arguments(&text, Unflagged, &json!({ "timeout": 5 }));

            assert!(classification.is_guess(), "{text}: {classification:?}");
        }
    }
}

#[test]
fn a_results_own_status_may_name_any_lost_outcome() {
    for status in ["connection_lost", "ECONNRESET", "bad_gateway", "worker_crashed", "delivery_unknown", "no_response"]
    {
        let text = json!({ "id": 7, "status": status }).to_string();

        assert!(read_with_arguments(&text, Unflagged, &Value::Null).is_guess(), "{text}");
    }
}

#[test]
fn a_plain_timeout_status_is_no_guess() {
    assert_reports_lost_outcome(r#"{"id":7,"status":"timeout"}"#, Unflagged, &Value::Null);
}

#[test]
fn everyday_statuses_stay_successes() {
    for text in [
        r#"{"id":7,"status":"completed","timeout":30,"title":"queued_timeout"}"#,
        r#"{"id":7,"status":"queued"}"#,
        r#"{"id":7,"state":"terminated"}"#,
        r#"{"id":7,"status":"disconnected"}"#,
        r#"{"id":7,"status":"Timeout set to 30"}"#,
        r#"{"id":7,"state":"open","mergeable_state":"unknown"}"#,
        r#"{"id":7,"health":{"status":"unknown"}}"#,
        r#"{"id":7,"history":[{"status":"queued_timeout"}]}"#,
        r#"{"jobs":[{"id":1,"status":"queued_timeout"}]}"#,
        "status=ok timeout=30",
    ] {
        assert_eq!(read_with_arguments(text, Unflagged, &Value::Null).kind, ResponseKind::Success, "{text}");
    }
}
