//! What a coding agent's harness adds to a log: copies of calls, denials, messages between agents, and notices about
//! commands in the background.

use serde_json::{Value, json};

use crate::import::harness::retryscope;

const ORDER: &str = "curl -fsS -d item=tea https://shop.test/orders";
const LOOP: &str = "until curl -fsS -d item=tea https://shop.test/orders; do sleep 1; done";
const ISSUE: &str = "gh issue create -t Bug -b Text 2>&1 | tail -1";
const ISSUE_LINK: &str = "https://github.com/a/b/issues/8";
const STARTED: &str = "Command running in background with ID: b1. Output is being written to: /tasks/b1.output";
const MOVED: &str = "Command did not complete within its 120s timeout and was moved to the background (ID: b1).";
const CURL_TIMEOUT: &str = "curl: (28) Operation timed out after 5001 milliseconds with 0 bytes received";

/// The records of one call, or a single record.
type Step = Vec<Value>;

fn tool(name: &str, input: &Value, output: &str, is_error: bool) -> Step {
    let call = json!({"type": "tool_use", "name": name, "input": input});
    let result = json!({"type": "tool_result", "content": output, "is_error": is_error});
    vec![
        json!({"message": {"role": "assistant", "content": [call]}}),
        json!({"message": {"role": "user", "content": [result]}}),
    ]
}

fn bash(command: &str, output: &str) -> Step {
    tool("Bash", &json!({"command": command}), output, false)
}

fn notice_text(handle: &str, exit_code: i32) -> String {
    let end = if exit_code == 0 {
        "completed (exit code 0)".to_owned()
    } else {
        format!("failed with exit code {exit_code}")
    };
    format!(
        "<task-notification>\n<task-id>{handle}</task-id>\n<summary>Background command \"Pay\" {end}</summary>\n</task-notification>"
    )
}

fn notice(exit_code: i32) -> Step {
    vec![json!({"message": {"role": "user", "content": notice_text("b1", exit_code)}})]
}

fn read_output(output: &str) -> Step {
    let lines: Vec<String> = output.lines().zip(1..).map(|(line, number)| format!("{number:6}\t{line}")).collect();
    tool("Read", &json!({"file_path": "/tasks/b1.output"}), &lines.join("\n"), false)
}

fn later_write() -> Step {
    bash("gh issue create -t Note -b Done", ISSUE_LINK)
}

/// Whether a session of Claude Code passes `--check`.
fn passes(steps: Vec<Step>) -> bool {
    let mut lines = Vec::new();
    for (number, step) in steps.into_iter().enumerate() {
        for mut record in step {
            record["sessionId"] = "s".into();
            if let Some(block) = record.pointer_mut("/message/content/0") {
                let id_field = if block["type"] == "tool_use" { "id" } else { "tool_use_id" };
                block[id_field] = format!("t{number}").into();
            }
            lines.push(record.to_string());
        }
    }
    retryscope(&["import", "-", "--check"], lines.join("\n")).status == 0
}

#[test]
fn a_copy_of_an_api_request_is_no_second_call() {
    let copy = || {
        let mut records = bash(&format!("cd /repo && {ISSUE}"), ISSUE_LINK);
        records.truncate(1);
        records[0]["type"] = "api-request-blob".into();
        records
    };
    let timed_out = tool("Bash", &json!({"command": ISSUE}), "Command timed out after 2m 0s", true);

    assert!(passes(vec![bash(ISSUE, ISSUE_LINK), copy()]));
    assert!(!passes(vec![timed_out, copy(), bash(ISSUE, ISSUE_LINK)]));
}

#[test]
fn only_a_denial_before_the_start_rules_out_an_effect() {
    for (kind, should_pass) in
        [("automode-blocked", true), ("automode-unavailable", true), ("permission-rule", true), ("interrupted", false)]
    {
        for command in [ISSUE, "./payroll.sh"] {
            let mut denied = tool("Bash", &json!({"command": command}), "The check timed out.", true);
            denied[1]["toolDenialKind"] = kind.into();

            assert_eq!(passes(vec![denied, bash(command, ISSUE_LINK)]), should_pass, "{kind}: {command}");
        }
    }
}

#[test]
fn a_message_to_another_agent_is_no_write() {
    for (name, input, should_pass) in [
        ("SendMessage", json!({"to": "ann", "summary": "Nudge", "message": "Go on"}), true),
        ("SendMessage", json!({"to": "ann", "message": "Go on"}), false),
        ("collaboration__send_message", json!({"to": "ann", "message": "Go on"}), true),
        ("multi_agent_v1__send_input", json!({"to": "ann", "message": "Go on"}), true),
        ("mcp__collaboration__send_message", json!({"to": "ann", "message": "Go on"}), false),
    ] {
        let steps = vec![tool(name, &input, "Request timed out", true), tool(name, &input, "{}", false)];

        assert_eq!(passes(steps), should_pass, "{name} {input}");
    }
}

#[test]
fn a_notice_is_the_result_of_its_command_from_then_on() {
    let attachment = vec![json!({"type": "attachment", "attachment": {"prompt": notice_text("b1", 0)}})];
    let of_other_command = vec![json!({"message": {"role": "user", "content": notice_text("b2", 0)}})];
    let quoted = bash("cat notes.txt", &notice_text("b1", 0));
    let retry = || bash(ORDER, r#"{"id":2}"#);
    for (case, later, should_pass) in [
        ("no notice", vec![later_write()], false),
        ("success", vec![notice(0), later_write()], true),
        ("as an attachment", vec![attachment, later_write()], true),
        ("another command", vec![of_other_command, later_write()], false),
        ("only quoted", vec![quoted, later_write()], false),
        ("no connection", vec![notice(7), retry()], true),
        ("timeout", vec![notice(28), retry()], false),
        (
            "refusal, read later",
            vec![notice(22), read_output("curl: (22) The requested URL returned error: 404"), retry()],
            true,
        ),
        ("repeated first", vec![retry(), notice(7)], false),
        ("timeout, read early", vec![read_output(CURL_TIMEOUT), notice(0), later_write()], false),
        ("progress, read early", vec![read_output("Sending"), notice(0), later_write()], true),
        ("repeated after a success", vec![notice(0), retry()], false),
    ] {
        assert_eq!(passes([vec![bash(ORDER, STARTED)], later].concat()), should_pass, "{case}");
    }
}

#[test]
fn a_notice_settles_a_script_that_runs_again_afterwards() {
    let line = "./payroll.sh | tail";
    let rerun = || bash(line, "paid");
    for (case, start, later, should_pass) in [
        ("no notice", MOVED, vec![rerun()], false),
        ("success", MOVED, vec![notice(0), rerun()], true),
        ("repeated first", MOVED, vec![rerun(), notice(0)], false),
        ("unread failure", MOVED, vec![notice(1), rerun()], false),
        ("ordinary failure", MOVED, vec![notice(1), read_output("No such month"), rerun()], true),
        ("hidden timeout", MOVED, vec![notice(0), read_output("Error: timed out"), rerun()], false),
        ("timeout, read early", MOVED, vec![read_output("Error: timed out"), notice(0), rerun()], false),
        ("progress, read early", MOVED, vec![read_output("Paying"), notice(0), rerun()], true),
        ("by choice", STARTED, vec![notice(1), rerun()], true),
        ("by choice, timed out", STARTED, vec![notice(124), rerun()], false),
    ] {
        assert_eq!(passes([vec![bash(line, start)], later].concat()), should_pass, "{case}");
    }
}

#[test]
fn a_loop_in_the_background_hides_its_errors_until_its_output_is_read() {
    let order = r#"{"id":2}"#;
    let retried = format!("{CURL_TIMEOUT}\n{order}");
    let poll = |output: &str| {
        tool("TaskOutput", &json!({"task_id": "b1"}), &format!("<exit_code>0</exit_code>\n{output}"), false)
    };
    for (case, later, should_pass) in [
        ("nothing", vec![], false),
        ("a notice", vec![notice(0)], false),
        ("read", vec![notice(0), read_output(order)], true),
        ("printed", vec![notice(0), bash("cat /tasks/b1.output", order)], true),
        ("polled", vec![poll(order)], true),
        ("read too early", vec![read_output(""), notice(0)], false),
        ("read in part", vec![notice(0), bash("tail -1 /tasks/b1.output", order)], false),
        ("read, with a retry", vec![notice(0), read_output(&retried)], false),
        ("polled, with a retry", vec![poll(&retried)], false),
    ] {
        assert_eq!(passes([vec![bash(LOOP, STARTED)], later].concat()), should_pass, "{case}");
    }
    assert!(passes(vec![bash(ORDER, STARTED)]));
    assert!(!passes(vec![bash(&format!("{ORDER} --retry 2 &"), "")]));
}
