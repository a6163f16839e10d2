//! Codex rollouts: the calls that scripts make, and the prompts that nobody typed.

use retryscope_tools::import::{Importer, Options};
use serde_json::{Value, json};

use crate::import::harness::{analyze, retryscope, tally};

const CREATED: &str = r#"{"id":"re_2"}"#;
const LINE: &str = "curl -d order=7 http://shop.test/refunds";
const REFUND: &str = "await tools.mcp__shop__create_refund({order: 7})";

fn response_item(payload: &Value) -> Value {
    json!({"type": "response_item", "payload": payload})
}

fn completed(id: &str, item: &Value) -> Value {
    json!({"type": "event_msg", "payload": {"type": "item_completed", "item": with(item, &json!({"id": id}))}})
}

fn with(item: &Value, fields: &Value) -> Value {
    item.as_object().unwrap().clone().into_iter().chain(fields.as_object().unwrap().clone()).collect()
}

/// A call of `exec`, the events of its calls, and its result.
fn script(source: &str, items: &[&Value], output: &str) -> Vec<Value> {
    let call = response_item(&json!({"type": "custom_tool_call", "call_id": "c", "name": "exec", "input": source}));
    let result = response_item(&json!({"type": "custom_tool_call_output", "call_id": "c", "output": output}));
    let events = items.iter().enumerate().map(|(number, item)| completed(&format!("exec-{number}"), item));
    [call].into_iter().chain(events).chain([result]).collect()
}

/// The verdicts on a log that must be complete.
#[track_caller]
fn judge(parts: &[Vec<Value>]) -> String {
    let analysis = analyze(&Value::from(parts.concat()).to_string());
    assert!(!analysis.summary.is_incomplete(), "{:?}", analysis.warnings);
    tally(&analysis)
}

fn command(status: &str, exit_code: i32, output: &str) -> Value {
    let item = json!({"type": "CommandExecution", "command": ["bash", "-lc", LINE]});
    with(&item, &json!({"status": status, "exit_code": exit_code, "aggregated_output": output}))
}

fn refund(kind: &str, fields: &Value) -> Value {
    with(&json!({"type": kind, "server": "shop", "tool": "create_refund", "arguments": {"order": 7}}), fields)
}

#[test]
fn a_repeat_in_or_between_scripts_is_one_finding() {
    let run = format!("await tools.exec_command({{cmd: '{LINE}'}})");
    let blocks = json!([{"type": "text", "text": CREATED}]);
    let mcp_error = |message: &str| refund("McpToolCall", &json!({"status": "failed", "error": {"message": message}}));
    let mcp_success = refund("McpToolCall", &json!({"result": {"content": blocks}}));
    for (source, failure, success) in [
        (run.as_str(), command("failed", 28, "curl: (28) Operation timed out"), command("completed", 0, CREATED)),
        (REFUND, mcp_error("tools/call timed out after 120s"), mcp_success.clone()),
        (REFUND, mcp_error("something went wrong"), mcp_success),
        (
            "await tools[name](order)",
            refund("DynamicToolCall", &json!({"success": false, "error": "timed out"})),
            refund("DynamicToolCall", &json!({"success": true, "content_items": blocks})),
        ),
    ] {
        let retry = script(source, &[&success], CREATED);
        assert_eq!(judge(std::slice::from_ref(&retry)), "1 unknown", "{success}");
        assert_eq!(judge(&[script(source, &[&failure, &success], CREATED)]), "1 possible", "{failure}");
        for output in ["Script completed", "Error: timed out"] {
            assert_eq!(judge(&[script(source, &[&failure], output), retry.clone()]), "1 possible", "{failure}");
        }
    }
}

#[test]
fn a_call_that_never_got_an_event_is_found_in_the_source() {
    let success = refund("McpToolCall", &json!({"result": CREATED}));
    let verdicts = judge(&[script(REFUND, &[], "Error: timed out"), script(REFUND, &[&success], CREATED)]);
    assert!(verdicts.starts_with("1 possible"), "{verdicts}");
}

#[test]
fn a_declined_command_and_a_poll_write_nothing() {
    let poll = with(&command("failed", 124, ""), &json!({"source": "unified_exec_interaction"}));
    for first in [command("declined", -1, ""), poll] {
        let lines = script("await tools[name](line)", &[&first, &command("completed", 0, CREATED)], CREATED);
        assert_eq!(judge(&[lines]), "1 unknown", "{first}");
    }
}

#[test]
fn the_event_of_a_direct_call_is_no_second_call() {
    let call = json!({"type": "function_call", "call_id": "c", "name": "exec_command", "arguments": {"cmd": LINE}});
    let result = json!({"type": "function_call_output", "call_id": "c", "output": "Exit code: 28"});
    for position in 0..=2 {
        let mut lines = vec![response_item(&call), response_item(&result)];
        lines.insert(position, completed("c", &command("failed", 28, "")));
        assert_eq!(judge(&[lines]), "1 unknown", "{position}");
    }
}

#[test]
fn a_scheduled_prompt_starts_a_turn() {
    let prompt =
        json!({"type": "function_call_output", "id": "fco", "name": "automation_update", "namespace": "codex_app"});
    let [first, second] = ["re_1", "re_2"]
        .map(|id| vec![completed(id, &refund("McpToolCall", &json!({"result": json!({"id": id}).to_string()})))]);
    assert_eq!(judge(&[first.clone(), second.clone()]), "1 duplicate");
    assert_eq!(judge(&[first.clone(), vec![response_item(&prompt)], second]), "2 unknown");

    let result = response_item(&with(&prompt, &json!({"call_id": "lost"})));
    assert!(analyze(&json!([first[0], result]).to_string()).summary.is_incomplete());
}

#[test]
fn a_patch_and_a_web_search_are_not_writes() {
    let patch = r#"await tools.apply_patch("*** Begin Patch\n+ queue.send(execute(order));\n*** End Patch");"#;
    let both = format!("{patch} {REFUND}");
    for (source, expected) in [(patch, ""), ("await tools.web__run({open: []})", ""), (&both, "1 possible")] {
        assert_eq!(judge(&[script(source, &[], "Error: timed out"), script(source, &[], "{}")]), expected, "{source}");
    }
}

#[test]
fn a_call_in_an_unknown_kind_of_item_makes_the_check_incomplete() {
    for (item, expected) in [(refund("PluginRun", &json!({})), 1), (json!({"type": "Reasoning"}), 0)] {
        let log = Value::from(script(REFUND, &[&item], CREATED)).to_string();
        assert_eq!(analyze(&log).summary.unread_tool_calls, expected, "{item}");
    }
}

/// The stream of one run of `codex exec --json`, with one event for each item.
fn process(event: &str, items: &[Value]) -> Vec<Value> {
    let mut lines = vec![json!({"type": "thread.started", "thread_id": "t1"}), json!({"type": "turn.started"})];
    for (number, item) in items.iter().enumerate() {
        lines.push(json!({"type": event, "item": with(item, &json!({"id": format!("item_{number}")}))}));
    }
    lines
}

#[test]
fn a_resumed_process_numbers_its_items_from_zero() {
    let crashed = process("item.started", &[refund("mcp_tool_call", &json!({}))]);
    let resumed = process("item.completed", &[refund("mcp_tool_call", &json!({"result": CREATED}))]);

    assert_eq!(judge(&[crashed, resumed]), "1 possible");
}

#[test]
fn a_retry_in_the_next_file_counts_only_in_the_same_thread() {
    for (thread, expected) in [("t1", "1 possible"), ("t2", "2 unknown")] {
        let crashed = process("item.started", &[refund("mcp_tool_call", &json!({}))]);
        let mut resumed = process("item.completed", &[refund("mcp_tool_call", &json!({"result": CREATED}))]);
        resumed[0]["thread_id"] = thread.into();

        let mut importer = Importer::new(Options::default());
        for (name, lines) in [("crashed", crashed), ("resumed", resumed)] {
            importer.read(name, Value::from(lines).to_string().as_bytes()).unwrap();
        }

        assert_eq!(tally(&importer.finish()), expected, "{thread}");
    }
}

#[test]
fn an_edit_in_the_stream_explains_a_rerun() {
    let run = json!({"type": "command_execution", "command": "npx tsx send-reminders.ts"});
    let failed = with(&run, &json!({"exit_code": 1, "aggregated_output": "TypeError: x is undefined"}));
    let edit = json!({"type": "file_change", "status": "completed"});
    let rerun = with(&run, &json!({"exit_code": 0, "aggregated_output": "sent"}));

    assert_eq!(judge(&[process("item.completed", &[failed, edit, rerun])]), "1 unknown");
}

#[test]
fn a_namespace_is_part_of_the_name_of_a_tool() {
    let refund_in = |namespace: &str, id: &str| {
        vec![completed(id, &refund("DynamicToolCall", &json!({"namespace": namespace, "result": {"id": id}})))]
    };

    assert_eq!(judge(&[refund_in("shop", "1"), refund_in("shop", "2")]), "1 duplicate");
    assert_eq!(judge(&[refund_in("shop", "1"), refund_in("bank", "2")]), "2 unknown");
}

#[test]
fn an_item_that_is_closed_while_it_runs_is_no_success() {
    let turn = |status: &str, output: &str| {
        let item = json!({"id": "item_0", "type": "command_execution", "command": "curl -d item=tea shop.test/orders", "aggregated_output": output, "status": status});
        let events = [
            json!({"type": "thread.started", "thread_id": "t1"}),
            json!({"type": "turn.started"}),
            json!({"type": "item.completed", "item": item}),
        ];
        events.map(|event| format!("{event}\n")).concat()
    };

    assert_eq!(tally(&analyze(&(turn("in_progress", "") + &turn("completed", "")))), "1 possible");
    assert_eq!(tally(&analyze(&turn("completed", "").repeat(2))), "2 unknown");
}

fn function(id: &str, namespace: Option<&str>, name: &str, arguments: &Value, output: &str) -> Vec<Value> {
    let arguments = arguments.to_string();
    let call =
        json!({"type": "function_call", "call_id": id, "namespace": namespace, "name": name, "arguments": arguments});
    vec![response_item(&call), response_item(&json!({"type": "function_call_output", "call_id": id, "output": output}))]
}

fn passes(parts: &[Vec<Value>]) -> bool {
    retryscope(&["import", "-", "--check"], Value::from(parts.concat()).to_string()).status == 0
}

#[test]
fn the_namespaces_of_codex_reach_no_service() {
    for (namespace, should_pass) in [("collaboration", true), ("multi_agent_v1", true), ("desk", false)] {
        let call = |id, output| function(id, Some(namespace), "send_message", &json!({"to": "ann"}), output);
        let source = format!("await tools.{namespace}__create_task({{to: 'ann'}})");

        assert_eq!(passes(&[call("a", "Error: timed out"), call("b", "{}")]), should_pass, "{namespace}");
        assert_eq!(passes(&[script(&source, &[], "Error: timed out"), script(REFUND, &[], CREATED)]), should_pass);
    }
}

#[test]
fn a_wait_that_completes_a_script_is_its_result() {
    let framed = |status: &str, output: &str| format!("{status}\nWall time 9.0 seconds\nOutput:\n{output}");
    let running = |output| framed("Script running with cell ID 7", output);
    let wait = |id, cell, output: String| function(id, None, "wait", &json!({"cell_id": cell}), &output);
    let completed = |cell, output| wait("w", cell, framed("Script completed", output));
    for (case, waits, should_pass) in [
        ("completed", vec![completed("7", CREATED)], true),
        ("later", vec![wait("v", "7", running("")), completed("7", CREATED)], true),
        ("still running", vec![wait("v", "7", running(CREATED))], false),
        ("another cell", vec![completed("8", CREATED)], false),
        ("with a timeout", vec![completed("7", "Error: timed out")], false),
        ("after a timeout", vec![wait("v", "7", running("Error: timed out")), completed("7", "")], false),
        ("its command still runs", vec![completed("7", r#"{"session_id":31,"output":""}"#)], false),
        ("its command has failed", vec![completed("7", r#"sent: {"exit_code":28,"output":""}"#)], false),
        ("its command has ended", vec![completed("7", r#"{"exit_code":0,"output":"ok"}"#)], true),
        ("failed", vec![wait("w", "7", framed("Script failed", ""))], false),
    ] {
        let tidy = function("t", None, "exec_command", &json!({"cmd": "python3 tidy.py"}), "");

        assert_eq!(
            passes(&[vec![script(REFUND, &[], &running(""))], waits, vec![tidy]].concat()),
            should_pass,
            "{case}"
        );
    }
}

#[test]
fn a_timeout_in_any_poll_of_a_script_counts() {
    let running = "Process running with session ID 7\nOutput:\n";
    for (output, should_pass) in [("Error: request timed out", false), ("paid", true)] {
        let start = |id, output| function(id, None, "exec_command", &json!({"cmd": "./payroll.sh"}), output);
        let poll = |id, output: &str| function(id, None, "write_stdin", &json!({"session_id": 7}), output);

        let parts =
            [start("a", running), poll("b", running), poll("c", &format!("{running}{output}")), start("d", "paid")];

        assert_eq!(passes(&parts), should_pass, "{output}");
    }
}
