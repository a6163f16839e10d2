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
        ("collaboration__send_message", json!({"to": "ann", "message": "Go on"}), false),
        ("multi_agent_v1__send_input", json!({"to": "ann", "message": "Go on"}), false),
        ("exec", json!("await tools.collaboration__create_task({title: 'Tea'})"), false),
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

const SCRIPT_TIMEOUT: &str = "requests.exceptions.ReadTimeout: Read timed out.";

fn task_output(exit_code: Option<i32>, output: &str) -> Step {
    let status = match exit_code {
        Some(code) => format!("<retrieval_status>success</retrieval_status>\n\n<exit_code>{code}</exit_code>"),
        None => "<retrieval_status>timeout</retrieval_status>\n\n<status>running</status>".to_owned(),
    };
    tool("TaskOutput", &json!({"task_id": "b1"}), &format!("{status}\n\n<output>\n{output}\n</output>"), false)
}

fn tail(output: &str) -> Step {
    bash("tail -20 /tasks/b1.output", output)
}

/// Every way to see a command's output, apart from a poll.
fn looks(output: &str) -> [Step; 5] {
    [
        read_output(output),
        tail(output),
        bash("date; cd /tasks && tail 'b1.output'; ls", &format!("Monday\n{output}\nb1.output")),
        tool("Read", &json!({"file_path": "/tasks/b1.output", "limit": 9}), &format!("     7→{output}"), false),
        tool("Bash", &json!({"command": "tail /tasks/b1.output; false"}), &format!("Exit code 1\n{output}"), true),
    ]
}

#[test]
fn an_error_in_any_look_puts_a_line_in_doubt_that_hides_its_exit_code() {
    let script = "./payroll.sh 2>&1 | tail";
    for (line, next) in [(script, bash(script, "paid")), (ISSUE, later_write())] {
        for (output, should_pass) in [(SCRIPT_TIMEOUT, false), ("Working", true)] {
            let polls = [task_output(None, output), task_output(Some(0), output)];
            for look in looks(output).into_iter().chain(polls) {
                for between in [[look.clone(), notice(0)], [notice(0), look.clone()]] {
                    let steps = [&[bash(line, MOVED)], &between[..], std::slice::from_ref(&next)].concat();

                    assert_eq!(passes(steps), should_pass, "{line}: {between:?}");
                }
            }
        }
    }
}

#[test]
fn nothing_clears_the_doubt_that_a_look_has_raised_about_a_script() {
    for start in [STARTED, MOVED] {
        for later in [vec![], vec![notice(0)], vec![notice(1), read_output("paid")], vec![task_output(Some(0), "paid")]]
        {
            let steps =
                [vec![bash("./payroll.sh", start), tail(SCRIPT_TIMEOUT)], later, vec![bash("./payroll.sh", "")]];

            assert!(!passes(steps.concat()), "{steps:?}");
        }
    }
}

#[test]
fn a_partial_look_changes_nothing_after_a_plain_success_and_settles_nothing() {
    let own_timeout =
        tool("Bash", &json!({"command": "tail -f /tasks/b1.output"}), "Command timed out after 2m 0s", true);
    for (line, between, should_pass) in [
        ("./payroll.sh", vec![notice(0), tail(SCRIPT_TIMEOUT)], true),
        ("cd app && ./payroll.sh", vec![notice(0), tail(SCRIPT_TIMEOUT)], true),
        ("./payroll.sh", vec![notice(1), tail("No such month")], false),
        ("./payroll.sh", vec![tail("paid")], false),
        ("./payroll.sh | tail", vec![notice(0), own_timeout], true),
        ("./payroll.sh | tail", vec![notice(0), bash("tail /tasks/ab1.output", SCRIPT_TIMEOUT)], true),
    ] {
        let steps = [vec![bash(line, MOVED)], between, vec![bash(line, "paid")]].concat();

        assert_eq!(passes(steps.clone()), should_pass, "{steps:?}");
    }
    assert!(passes(vec![bash(ORDER, MOVED), notice(0), tail(CURL_TIMEOUT), later_write()]));
    assert!(!passes(vec![bash(&format!("{ORDER} | jq ."), MOVED), notice(0), tail(CURL_TIMEOUT), later_write()]));
}

#[test]
fn the_exit_code_of_a_poll_counts_for_a_script_as_that_of_a_notice() {
    for (start, exit_code) in [STARTED, MOVED].into_iter().flat_map(|start| [0, 1, 124].map(|code| (start, code))) {
        let after = |end| passes(vec![bash("./payroll.sh", start), end, bash("./payroll.sh", "paid")]);

        assert_eq!(after(task_output(Some(exit_code), "")), after(notice(exit_code)), "{exit_code}: {start}");
    }
}

#[test]
fn a_last_poll_does_not_undo_the_error_that_an_earlier_one_has_shown() {
    let steps = vec![bash(ISSUE, STARTED), task_output(None, SCRIPT_TIMEOUT), task_output(Some(0), ""), later_write()];

    assert!(!passes(steps));
}

#[test]
fn only_a_plainly_unrelated_request_leaves_a_notice_in_time() {
    for (first, second, should_pass) in [
        (ORDER, "curl -fsS -d text=hello https://chat.test/messages", true),
        (ORDER, "curl -fsS -d text=hello https://shop.test/messages", true),
        (ORDER, "curl -fsS -d sku=tea https://backup.test/v2/orders", false),
        (ORDER, "curl -fsS -d item=chai http://shop.test/orders/?again=1", false),
        (ORDER, "curl -fsS -d @order.json https://backup.test/orders", false),
        (ORDER, "curl -fsS -d item=$ITEM https://backup.test/orders", false),
        (ORDER, "curl -fsS -d text=hello $URL", false),
        ("curl -fsS -d why=late shop.test/orders/7/refunds", "curl -fsS -d order=7 shop.test/refunds", false),
        ("curl -fsS -X POST https://shop.test/7/refund", "curl -fsS -X POST https://backup.test/7/refund", false),
    ] {
        let steps = vec![bash(first, STARTED), bash(second, r#"{"id":2}"#), notice(0)];

        assert_eq!(passes(steps), should_pass, "{second}");
    }
}

#[test]
fn a_call_that_the_user_may_have_stopped_counts_only_if_it_is_repeated() {
    let declined = "The user doesn't want to proceed with this tool use. The tool use was rejected.";
    let marker = |id: Value| {
        let message = json!({"role": "user", "content": "[Request interrupted by user for tool use]"});
        vec![json!({"message": message, "interruptedMessageId": id})]
    };
    let refund = |order, output, is_error| tool("mcp__shop__create_refund", &json!({"order": order}), output, is_error);
    let stopped_command = || tool("Bash", &json!({"command": ORDER}), declined, true);
    for (case, steps, should_pass) in [
        ("repeated", vec![refund(7, declined, true), marker("m1".into()), refund(7, r#"{"id":2}"#, false)], false),
        ("a command", vec![stopped_command(), marker("m1".into()), bash(ORDER, r#"{"id":2}"#)], false),
        ("corrected", vec![refund(7, declined, true), marker("m1".into()), refund(8, r#"{"id":2}"#, false)], true),
        ("declined", vec![refund(7, declined, true), marker(Value::Null), refund(7, r#"{"id":2}"#, false)], true),
        (
            "stopped later",
            vec![stopped_command(), bash("ls", ""), marker("m2".into()), bash(ORDER, r#"{"id":2}"#)],
            true,
        ),
    ] {
        assert_eq!(passes(steps), should_pass, "{case}");
    }
}

#[test]
fn a_raw_block_of_copilot_is_a_copy_only_if_its_message_requests_that_call() {
    let block = |id: &str, input: &str| json!({"type": "custom_tool_call", "call_id": id, "input": input});
    for (blocks, should_pass) in [
        (vec![block("r1", "a patch")], true),
        (vec![block("r1", "another patch")], false),
        (vec![block("r1", "a patch"), block("r2", "a patch")], false),
        (vec![json!({"type": "function_call", "call_id": "r1", "name": "pay", "arguments": "a patch"})], false),
    ] {
        let request = json!({"toolCallId": "c", "name": "apply_patch", "arguments": "a patch"});
        let events = [
            ("assistant.message", json!({"toolRequests": [request], "serverTools": {"rawContentBlocks": blocks}})),
            ("tool.execution_start", json!({"toolCallId": "c", "toolName": "apply_patch", "arguments": "a patch"})),
            ("tool.execution_complete", json!({"toolCallId": "c", "success": true, "result": {"content": "Done"}})),
        ];
        let log = events.map(|(kind, data)| json!({"type": kind, "data": data}).to_string()).join("\n");

        assert_eq!(retryscope(&["import", "-", "--check"], log).status == 0, should_pass, "{blocks:?}");
    }
}
