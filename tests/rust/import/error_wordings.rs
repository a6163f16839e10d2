//! Which errors rule out an effect, and which hide one?

use serde_json::json;

use crate::import::harness::{strict_status, text};
use crate::import::spans::{otlp, tool};
use crate::import::transcripts::{call, chat};
use crate::support::effort;

/// Whether `import --check --strict` passes a call with this error and its corrected retry.
fn passes_with_corrected_retry(error: &str) -> bool {
    let first = json!({"review": 7, "position": {"newPath": "a.py"}, "body": "See the notes."});
    let second = json!({"review": 7, "position": {"newPath": "a.py", "oldPath": "a.py"}, "body": "See the notes."});
    let flagged = json!({"content": [{"type": "text", "text": error}], "isError": true}).to_string();
    strict_status(&chat(&[call("create_thread", &first, &flagged), call("create_thread", &second, "Created")]), &[])
        == 0
}

#[test]
fn a_complaint_about_a_nested_field_is_a_refusal_only_if_the_call_has_its_root() {
    for template in [
        "MCP error -32603: Invalid arguments: ROOT.0.id: Expected string, received null",
        "Invalid arguments: review: Required, ROOT.id: Required",
        "Validation error: Expected string, received null at \"ROOT[0].id\"",
        "✖ Invalid input: expected string, received null\n  → at ROOT[0].id",
        "1 validation error for Thread\nROOT.0.id\n  Input should be a valid string [type=string_type]",
        "ValidationError: \"ROOT[0].id\" must be a string",
        r#"Invalid input: [{"code":"invalid_type","path":["ROOT",0,"id"],"message":"Required"}]"#,
        "[\n  {\n    \"code\": \"invalid_type\",\n    \"path\": [\n      \"ROOT\",\n      0\n    ],\n    \"message\": \"Required\"\n  }\n]",
    ] {
        assert!(passes_with_corrected_retry(&template.replace("ROOT", "position")), "{template}");
        assert!(!passes_with_corrected_retry(&template.replace("ROOT", "notes")), "{template}");
    }
}

#[test]
fn other_dotted_names_leave_a_refusal_as_it_is() {
    for error in [
        "Invalid arguments: oldPath: Required",
        "params.position.oldPath: Required",
        "HTTP 422: notes.0.id: Required",
        r#"{"status": 400, "message": "validation failed: notes[0].id should be defined"}"#,
        "settings.yaml: invalid syntax",
        "NOT NULL constraint failed: threads.author",
        "pydantic.errors.UserError: invalid review",
        "Error: invalid review\n    at Threads.create (threads.js:7)",
    ] {
        assert!(passes_with_corrected_retry(error), "{error}");
    }
}

#[test]
fn a_tool_span_is_read_with_its_arguments_too() {
    for (root, passes) in [("position", true), ("notes", false)] {
        let error = format!("Invalid arguments: {root}.0.id: Expected string, received null");
        let span = tool("a1", "create_thread", &json!({"position": [{}]}), 0..100).failed(&error);

        assert_eq!(strict_status(&otlp(&[span]), &[]) == 0, passes, "{root}");
    }
}

#[test]
fn a_page_without_a_status_hides_its_cause_if_a_gateway_wrote_it() {
    let page = |title: &str, text: &str| {
        format!("<html>\n<title>{title}</title>\n<h1>Sorry.</h1>\n<p>{text}<br/>\nTry later.</p>\n</html>")
    };
    let sentence = "Sorry, the page you are looking for is currently unavailable.";

    assert!(!passes_with_corrected_retry(&page("Error", sentence)));
    assert!(!passes_with_corrected_retry(&format!("Request failed: {}", page("Error", sentence))));
    assert!(passes_with_corrected_retry(&page("404 Not Found", sentence)));
    assert!(passes_with_corrected_retry(&page("Error", "The review is closed.")));
}

#[test]
fn a_command_that_never_connected_may_run_again() {
    let command = json!({"command": "gh pr comment 7 --body Fixed"});
    for (error, status) in [
        ("error connecting to api.git.test\ncheck your internet connection or https://githubstatus.com", 0),
        (r#"Post "https://git.test/graphql": tls: failed to verify certificate: x509: OSStatus -26276"#, 0),
        (r#"Post "https://git.test/graphql": dial tcp 192.0.2.6:443: connect: operation not permitted"#, 0),
        (r#"Post "https://git.test/graphql": dial tcp 192.0.2.6:443: i/o timeout"#, 0),
        (r#"Post "https://git.test/graphql": net/http: TLS handshake timeout"#, 0),
        (r#"Post "https://git.test/graphql": read tcp 10.0.0.2:5000->192.0.2.6:443: i/o timeout"#, 1),
        ("request timed out\nretrying: dial tcp 192.0.2.6:443: connect: no route to host", 1),
        // Programs also print these two after any failed request.
        ("Error connecting to the API", 1),
        ("Failed. Check your internet connection or try again.", 1),
    ] {
        let failed = json!({"output": error, "metadata": {"exit_code": 1}}).to_string();
        let log = chat(&[call("Bash", &command, &failed), call("Bash", &command, "Done")]);

        assert_eq!(strict_status(&log, &[]), status, "{error}");
    }
}

#[test]
fn the_last_of_several_attempts_does_not_rule_out_an_effect() {
    const REFUSED: &str = "dial tcp 192.0.2.6:443: connect: connection refused";
    let command = json!({"command": "gh pr comment 7 --body Fixed"});
    let cases = [
        (format!("POST https://git.test/notes giving up after 5 attempt(s): {REFUSED}"), true),
        (format!("Error: 2 attempts failed\n{REFUSED}"), true),
        (format!("{REFUSED} (after 1 retry)"), true),
        (r#"Error: failed after 3 attempts: {"status": 429}"#.to_owned(), true),
        (json!({"error": REFUSED, "attempts": 2}).to_string(), true),
        (json!({"error": {"message": REFUSED, "retries": 1}}).to_string(), true),
        (format!("POST https://git.test/notes giving up after 1 attempt(s): {REFUSED}"), false),
        (format!("{REFUSED} (reached max retries: 0)"), false),
        (json!({"error": REFUSED, "attempts": 1}).to_string(), false),
        ("HTTPConnectionPool(host='git', port=80): Max retries exceeded: Connection refused".to_owned(), false),
        ("connect ECONNREFUSED 192.0.2.6:80. Retry in 30 s".to_owned(), false),
    ];
    for (error, may_have_effect) in effort::sampled(cases, 3) {
        let failed = json!({"output": error, "metadata": {"exit_code": 1}}).to_string();
        let log = chat(&[call("Bash", &command, &failed), call("Bash", &command, "Done")]);

        assert_eq!(strict_status(&log, &[]), i32::from(may_have_effect), "{error}");
        assert_eq!(passes_with_corrected_retry(&error), !may_have_effect, "{error}");
    }
}

#[test]
fn other_mentions_of_attempts_leave_an_error_ordinary() {
    for error in ["Invalid PIN, 2 attempts left", "Error 8: attempt to write a readonly database"] {
        assert!(passes_with_corrected_retry(error), "{error}");
    }
}

#[test]
fn the_report_counts_the_errors_that_it_took_to_mean_no_effect() {
    let log = |results: &[&str]| {
        let lines = results.iter().enumerate().flat_map(|(id, result)| {
            let call = json!({"type": "tool_use", "id": id, "name": format!("create_{id}"), "input": {"n": id}});
            let result = json!({"type": "tool_result", "tool_use_id": id, "content": result});
            [json!({"role": "assistant", "content": [call]}), json!({"role": "user", "content": [result]})]
        });
        lines.map(|line| line.to_string()).collect::<Vec<_>>().join("\n")
    };
    let (vague, refusal) = ("Error: the goblin is asleep", "Error: no such template");

    for (results, expected) in [
        (&["Created", vague][..], "1 write with an ordinary error had no effect, at standard input:3."),
        (
            &[refusal, "Created", vague, vague, refusal],
            "4 writes with an ordinary error had no effect. The first are at standard input:1, standard input:5, \
             standard input:7.",
        ),
    ] {
        let report = text(log(results));

        assert!(report.contains(&format!("\nThis result assumes that {expected}\n")), "{report}");
        assert_eq!(strict_status(&log(results), &[]), 0);
    }
    assert!(!text(log(&["Created", "Error: timed out"])).contains("assumes"));
}

#[test]
fn an_error_is_doubted_in_every_kind_of_call_unless_it_names_a_cause() {
    for (error, is_doubted) in [("Error: Function failed.", true), ("Error: The room is booked.", false)] {
        let sql = chat(&[call("execute_sql", &json!({"sql": "INSERT INTO rooms VALUES (1)"}), error)]);
        let span = otlp(&[tool("a1", "create_booking", &json!({"room": 1}), 0..100).failed(error)]);

        assert_eq!(passes_with_corrected_retry(error), !is_doubted, "{error}");
        assert_eq!(strict_status(&sql, &[]) == 2, is_doubted, "{error}");
        assert_eq!(strict_status(&span, &[]) == 2, is_doubted, "{error}");
    }
}

#[test]
fn the_text_of_a_result_may_explain_its_structured_content() {
    for (text, status) in [("The room is booked.", 0), ("Function failed.", 2)] {
        let result = json!({"content": [{"type": "text", "text": text}], "structuredContent": {"ok": false}});
        let log = chat(&[call("create_booking", &json!({"room": 1}), &result.to_string())]);

        assert_eq!(strict_status(&log, &[]), status, "{text}");
    }
}
