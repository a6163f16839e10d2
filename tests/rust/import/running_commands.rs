//! A command that Copilot CLI or Gemini CLI has left running has an unknown outcome, until the log shows its exit code.

use serde_json::{Value, json};

use crate::import::harness::strict_status;

const ORDER: &str = "curl -d item=tea https://shop.test/orders";
const STILL_RUNNING: &str = "<command with shellId: 3 is still running after 30 seconds. Use read_bash to wait.>";
const NOTIFICATION: &str = "system.notification";

struct Step {
    tool: &'static str,
    input: Value,
    output: String,
}

fn step(tool: &'static str, input: Value, output: &str) -> Step {
    Step { tool, input, output: output.to_owned() }
}

fn order(output: &str) -> Step {
    step("bash", json!({"command": ORDER}), output)
}

fn retry() -> Step {
    order("Done\n<exited with exit code 0>")
}

fn poll(output: &str) -> Step {
    step("read_bash", json!({"shellId": "3"}), output)
}

fn copilot_status(steps: &[Step]) -> i32 {
    let mut lines = Vec::new();
    for (id, Step { tool, input, output }) in steps.iter().enumerate() {
        if *tool == NOTIFICATION {
            lines.push(json!({"type": NOTIFICATION, "data": {"content": output, "kind": input}}).to_string());
            continue;
        }
        let start = json!({"toolCallId": id, "toolName": tool, "arguments": input});
        let end = json!({"toolCallId": id, "success": true, "result": {"content": output}});
        lines.push(json!({"type": "tool.execution_start", "data": start}).to_string());
        lines.push(json!({"type": "tool.execution_complete", "data": end}).to_string());
    }
    strict_status(&lines.join("\n"), &[])
}

fn gemini_status(outputs: &[&str]) -> i32 {
    let messages = outputs.iter().enumerate().map(|(id, output)| {
        let result = json!([{"functionResponse": {"response": {"output": output}}}]);
        let call = json!({"id": id, "name": "run_shell_command", "args": {"command": ORDER}, "result": result});
        json!({"id": id.to_string(), "type": "gemini", "content": "", "toolCalls": [call]})
    });
    strict_status(&messages.collect::<Value>().to_string(), &[])
}

#[test]
fn a_notice_of_copilot_leaves_the_outcome_unknown() {
    for notice in [
        STILL_RUNNING,
        "<command started in background with shellId: 3>",
        "<command started in detached background with sessionId: web>",
        "The job is still running.",
    ] {
        assert_eq!(copilot_status(&[order(notice)]), 2, "{notice}");
        assert_eq!(copilot_status(&[order(notice), retry()]), 1, "{notice}");
    }
}

#[test]
fn output_so_far_does_not_settle_a_running_command() {
    for output in ["curl: (7) Failed to connect", r#"{"id":1}"#, "Output:\nHTTP 404"] {
        let started = format!("Command is running in background. PID: 41. Initial output:\n{output}");

        assert_eq!(copilot_status(&[order(&format!("{output}\n{STILL_RUNNING}"))]), 2, "{output}");
        assert_eq!(gemini_status(&[&started]), 2, "{output}");
    }
}

#[test]
fn a_notice_of_gemini_leaves_the_outcome_unknown() {
    for notice in [
        "Command moved to background (PID: 41). Output hidden.",
        "<untrusted_context>\nCommand is running in background. PID: 41. Initial output:\n\n</untrusted_context>",
    ] {
        assert_eq!(gemini_status(&[notice]), 2, "{notice}");
        assert_eq!(gemini_status(&[notice, "Output: Done"]), 1, "{notice}");
    }
}

#[test]
fn only_an_exit_code_settles_a_running_command() {
    let stop = step("stop_bash", json!({"shellId": "3"}), "<command with id: 3 stopped>");
    for (later, expected) in [
        (vec![poll("Done\n<shellId: 3 completed with exit code 0>")], 0),
        (vec![poll(STILL_RUNNING), poll("<command with id: 3 exited with exit code 7>"), retry()], 0),
        (vec![poll(STILL_RUNNING)], 2),
        (vec![stop, retry()], 1),
    ] {
        let steps: Vec<Step> = [order(STILL_RUNNING)].into_iter().chain(later).collect();

        assert_eq!(copilot_status(&steps), expected, "{}", steps[1].output);
    }
}

#[test]
fn the_exit_code_in_a_notification_settles_its_own_command() {
    let exit = |shell_id: &str, code: Option<i64>| {
        step(NOTIFICATION, json!({"type": "shell_completed", "shellId": shell_id, "exitCode": code}), "")
    };
    let gateway_error = || poll("{\"error\":\"gateway timeout\"}\n<shellId: 3 completed with exit code 0>");
    for (case, later, expected) in [
        ("success", vec![exit("3", Some(0))], 0),
        ("no connection", vec![exit("3", Some(7)), retry()], 0),
        ("timeout", vec![exit("3", Some(28))], 2),
        ("killed", vec![exit("3", Some(137)), retry()], 1),
        ("no exit code", vec![exit("3", None)], 2),
        ("another shell", vec![exit("4", Some(0))], 2),
        ("repeated first", vec![retry(), exit("3", Some(7))], 1),
        ("output afterwards", vec![exit("3", Some(0)), gateway_error()], 2),
        ("timeout on the way", vec![poll(&format!("Error: timed out\n{STILL_RUNNING}")), exit("3", Some(1))], 2),
        ("progress on the way", vec![poll(&format!("Sending\n{STILL_RUNNING}")), exit("3", Some(1))], 2),
        ("failure without output", vec![exit("3", Some(1))], 2),
        ("failure without output, repeated", vec![exit("3", Some(22)), retry()], 1),
        (
            "failure, read later",
            vec![exit("3", Some(22)), poll("HTTP 404\n<shellId: 3 completed with exit code 22>")],
            0,
        ),
        ("output before", vec![gateway_error(), exit("3", Some(0))], 2),
    ] {
        let steps: Vec<Step> = [order(STILL_RUNNING)].into_iter().chain(later).collect();

        assert_eq!(copilot_status(&steps), expected, "{case}");
    }
    assert_eq!(copilot_status(&[order(&format!("Error: timed out\n{STILL_RUNNING}")), exit("3", Some(1))]), 2);
}

#[test]
fn an_exit_code_without_output_proves_that_nothing_was_sent_only_for_a_single_request() {
    for (command, code, expected) in [
        (ORDER.to_owned(), 6, 0),
        (format!("cd app && {ORDER}"), 7, 0),
        ("gh issue create --title Tea".to_owned(), 127, 0),
        ("gh issue create --title Tea".to_owned(), 7, 2),
        (format!("{ORDER} --retry 3"), 7, 2),
        (format!("for try in 1 2; do {ORDER}; done"), 7, 2),
        (r#"python3 -c 'import requests; requests.post("https://shop.test/orders")'"#.to_owned(), 127, 2),
    ] {
        let start = step("bash", json!({"command": command}), STILL_RUNNING);
        let exit = step(NOTIFICATION, json!({"type": "shell_completed", "shellId": "3", "exitCode": code}), "");

        assert_eq!(copilot_status(&[start, exit]), expected, "{command}: {code}");
    }
}

#[test]
fn a_command_that_fails_silently_has_its_exit_code_as_the_cause() {
    for output in ["", "Error:\n", "Sending:\nfailed\n", "{\"ok\":false,\"error\":\"\"}\n"] {
        assert_eq!(copilot_status(&[order(&format!("{output}<exited with exit code 1>"))]), 0, "{output}");
    }
    assert_eq!(copilot_status(&[order("{\"ok\":false,\"error\":\"\"}\n<exited with exit code 0>")]), 2);
}

#[test]
fn the_exit_code_of_another_command_in_the_same_shell_settles_nothing() {
    for other in [
        step("bash", json!({"command": "make"}), STILL_RUNNING),
        step("bash", json!({"command": "make", "shellId": "3"}), "<exited with exit code 0>"),
    ] {
        let steps = [order(STILL_RUNNING), other, poll("<shellId: 3 completed with exit code 0>")];

        assert_eq!(copilot_status(&steps), 2, "{}", steps[1].input);
    }
}

#[test]
fn a_write_whose_argument_equals_a_handle_is_no_poll() {
    let comment = |result| step("add_comment", json!({"task_id": 3}), result);

    assert_eq!(copilot_status(&[order(STILL_RUNNING), comment("Error: timed out"), comment("Done")]), 1);
}
