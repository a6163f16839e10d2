//! One conversation in every transcript format: a write times out, the agent checks, retries and reports.

use retryscope_tools::import::{FindingKind, KeyBehavior};
use serde_json::{Value, json};

use crate::import::harness::{
    analyze, analyze_with, assert_contains, fixture, import_json, retryscope, tally, text, verdicts,
};

const REPLY: &str = "Your order is placed.";

struct Step {
    id: &'static str,
    tool: &'static str,
    input: Value,
    output: &'static str,
    is_error: bool,
    start: String,
    end: String,
}

fn steps() -> [Step; 3] {
    let time = |second: u32| format!("2026-03-01T12:00:{second:02}.000Z");
    let step = |id, tool, note: &str, output: &'static str, start, end| Step {
        id,
        tool,
        input: json!({"item": "tea", "note": note}),
        output,
        is_error: output.contains("error"),
        start: time(start),
        end: time(end),
    };
    [
        step("c1", "place_order", "first", "MCP error -32001: Request timed out", 1, 31),
        step("c2", "list_orders", "", "[]", 32, 33),
        step("c3", "place_order", "again", r#"{"id":"o-2"}"#, 34, 35),
    ]
}

/// The records of each step, between a first and a last one.
fn records<const N: usize>(first: Value, each: impl Fn(&Step) -> [Value; N], last: Value) -> Vec<Value> {
    [first].into_iter().chain(steps().iter().flat_map(each)).chain([last]).collect()
}

fn lines(records: &[Value]) -> String {
    records.iter().map(Value::to_string).collect::<Vec<_>>().join("\n")
}

fn user() -> Value {
    json!({"role": "user", "content": "Order tea."})
}

fn openai_chat() -> Value {
    let each = |step: &Step| {
        let call = json!({"id": step.id, "function": {"name": step.tool, "arguments": step.input.to_string()}});
        [
            json!({"role": "assistant", "tool_calls": [call]}),
            json!({"role": "tool", "tool_call_id": step.id, "content": step.output}),
        ]
    };
    records(user(), each, json!({"role": "assistant", "content": REPLY})).into()
}

fn response_items(step: &Step) -> [Value; 2] {
    [
        json!({"type": "function_call", "call_id": step.id, "name": step.tool, "arguments": step.input.to_string()}),
        json!({"type": "function_call_output", "call_id": step.id, "output": step.output}),
    ]
}

fn anthropic_messages(step: &Step) -> [Value; 2] {
    let result = json!([{"type": "text", "text": step.output}]);
    [
        json!({"role": "assistant", "content": [{"type": "tool_use", "id": step.id, "name": step.tool, "input": step.input}]}),
        json!({"role": "user", "content": [{"type": "tool_result", "tool_use_id": step.id, "content": result, "is_error": step.is_error}]}),
    ]
}

fn reply(block_type: &str) -> Value {
    json!({"type": "message", "role": "assistant", "content": [{"type": block_type, "text": REPLY}]})
}

fn claude_code() -> String {
    let line = |message: Value, time: &str| json!({"type": message["role"], "uuid": time, "sessionId": "s-1", "timestamp": time, "message": message});
    let each = |step: &Step| {
        let [call, result] = anthropic_messages(step);
        [line(call, &step.start), json!({"type": "progress", "data": {"type": "hook"}}), line(result, &step.end)]
    };
    lines(&records(json!({"type": "summary", "summary": "Tea"}), each, line(reply("text"), "2026-03-01T12:01:00Z")))
}

/// Codex stamps a call and its result with the same time, and logs an MCP call twice.
fn codex_rollout() -> String {
    let each = |step: &Step| {
        let [call, output] = response_items(step);
        let seconds = if step.is_error { 30 } else { 1 };
        let end = json!({"type": "mcp_tool_call_end", "call_id": step.id, "duration": {"secs": seconds, "nanos": 0},
            "invocation": {"server": "shop", "tool": step.tool, "arguments": step.input},
            "result": {"Ok": {"content": [{"type": "text", "text": step.output}], "isError": step.is_error}}});
        [("response_item", call), ("event_msg", end), ("response_item", output)]
            .map(|(kind, payload)| json!({"type": kind, "timestamp": step.end, "payload": payload}))
    };
    let session = json!({"type": "session_meta", "payload": {"id": "s-1"}});
    lines(&records(session, each, json!({"type": "response_item", "payload": reply("output_text")})))
}

fn codex_exec() -> String {
    let each = |step: &Step| {
        let item = json!({"id": step.id, "type": "mcp_tool_call", "server": "shop", "tool": step.tool, "arguments": step.input,
            "result": {"content": [{"type": "text", "text": step.output}]}});
        ["item.started", "item.completed"].map(|kind| json!({"type": kind, "item": item}))
    };
    let last = json!({"type": "item.completed", "item": {"type": "agent_message", "text": REPLY}});
    lines(&records(json!({"type": "thread.started", "thread_id": "s-1"}), each, last))
}

fn gemini_cli() -> String {
    let each = |step: &Step| {
        let response = if step.is_error { json!({"error": step.output}) } else { json!({"output": step.output}) };
        let call = json!({"id": step.id, "name": step.tool, "args": step.input, "result": [{"functionResponse": {"response": response}}]});
        [json!({"type": "gemini", "timestamp": step.end, "content": "", "toolCalls": [call]})]
    };
    let messages =
        records(json!({"type": "user", "content": "Order tea."}), each, json!({"type": "gemini", "content": REPLY}));
    json!({"sessionId": "s-1", "messages": messages}).to_string()
}

fn copilot() -> String {
    let each = |step: &Step| {
        let start = json!({"toolCallId": step.id, "toolName": step.tool, "arguments": step.input});
        let end = json!({"toolCallId": step.id, "success": !step.is_error, "result": {"content": step.output}});
        [
            json!({"type": "tool.execution_start", "timestamp": step.start, "data": start}),
            json!({"type": "tool.execution_complete", "timestamp": step.end, "data": end}),
        ]
    };
    let session = json!({"type": "session.start", "data": {"sessionId": "s-1"}});
    lines(&records(session, each, json!({"type": "assistant.message", "data": {"content": REPLY}})))
}

fn langfuse() -> String {
    let each = |step: &Step| {
        [json!({"id": step.id, "traceId": "s-1", "type": "TOOL", "name": step.tool, "input": step.input.to_string(),
            "startTime": step.start, "endTime": step.end, "output": if step.is_error { "" } else { step.output },
            "level": if step.is_error { "ERROR" } else { "DEFAULT" }, "statusMessage": step.is_error.then_some(step.output)})]
    };
    let generation = |time: &str, text: &str| json!({"traceId": "s-1", "type": "GENERATION", "startTime": time, "endTime": time, "output": {"content": text}});
    let mut observations =
        records(generation("2026-03-01T12:00:00Z", "On it."), each, generation("2026-03-01T12:01:00Z", REPLY));
    observations.reverse();
    json!({"id": "s-1", "output": openai_chat(), "observations": observations}).to_string()
}

fn langsmith() -> String {
    let post = |step: &Step| json!({"id": step.id, "trace_id": "s-1", "run_type": "tool", "name": step.tool, "inputs": step.input, "start_time": step.start.replace('Z', "")});
    let patch = |step: &Step| json!({"id": step.id, "dotted_order": "x", "end_time": step.end, "outputs": {"output": step.output}, "error": step.is_error.then_some(step.output)});
    let model = json!({"id": "m", "trace_id": "s-1", "run_type": "llm", "start_time": "2026-03-01T12:01:00Z", "outputs": {"generations": [[{"text": REPLY}]]}});
    let posts: Value = steps().iter().map(post).chain([model]).collect();
    json!({"post": posts, "patch": steps().iter().map(patch).collect::<Value>()}).to_string()
}

pub(crate) struct Sample {
    pub format: &'static str,
    pub log: String,
    is_timed: bool,
    trace: Option<&'static str>,
}

pub(crate) fn samples() -> Vec<Sample> {
    let sample = |format, log: String, is_timed, trace| Sample { format, log, is_timed, trace };
    let session = Some("s-1");
    vec![
        sample("OpenAI chat", openai_chat().to_string(), false, None),
        sample("OpenAI chat", lines(openai_chat().as_array().unwrap()), false, None),
        sample(
            "OpenAI chat",
            json!([{"traj": [user()]}, {"task_id": 2, "traj": openai_chat()}]).to_string(),
            false,
            Some("[1]"),
        ),
        sample(
            "OpenAI chat",
            json!({"simulations": [{"messages": openai_chat()}]}).to_string(),
            false,
            Some("simulations[0]"),
        ),
        sample(
            "OpenAI Responses",
            json!({"input": records(user(), response_items, reply("output_text"))}).to_string(),
            false,
            None,
        ),
        sample(
            "Anthropic messages",
            json!({"messages": records(user(), anthropic_messages, reply("text"))}).to_string(),
            false,
            None,
        ),
        sample("Claude Code log", claude_code(), true, session),
        sample("Claude Code log", format!("{0}\n{0}", claude_code()), true, session),
        sample("Codex log", codex_rollout(), true, session),
        sample("Codex log", codex_exec(), false, session),
        sample("Gemini log", gemini_cli(), false, session),
        sample("Copilot CLI log", copilot(), true, session),
        sample("Langfuse export", langfuse(), true, session),
        sample("LangSmith export", langsmith(), true, session),
    ]
}

#[test]
fn every_format_gives_the_same_finding() {
    for Sample { format, log, is_timed, trace } in samples() {
        let analysis = analyze(&log);
        assert_eq!((tally(&analysis).as_str(), analysis.summary.tool_calls), ("1 possible", 3), "{log}");
        let finding = &analysis.findings[0];
        assert_eq!((finding.format.as_str(), finding.trace.as_deref()), (format, trace));
        assert_eq!(
            (finding.kind, finding.attempts, finding.key),
            (FindingKind::PossibleDuplicate, 2, KeyBehavior::None)
        );
        assert_eq!([&finding.calls[0].outcome, &finding.calls[1].outcome], ["timed out", "succeeded"], "{format}");
        assert_eq!(finding.changed_arguments[0].to_string(), r#"note: "first" -> "again""#, "{format}");
        assert!(finding.checks[0].ends_with("list_orders"), "{format}");
        assert_eq!(finding.reported.as_deref(), Some(REPLY), "{format}");

        let run = analysis.run(0).unwrap();
        assert!(!run.trace.knows_ledger(), "{format}");
        assert_eq!((run.is_timed, run.trace.end().as_ms()), (is_timed, if is_timed { 34_000 } else { 0 }), "{format}");
    }
}

#[test]
fn without_timestamps_only_the_order_is_shown() {
    let log = openai_chat().to_string();
    let text = text(&log);
    assert_contains(
        &text,
        &["no usable timestamps", "\n1. agent: Attempt 1 starts", "(default: the log has no timestamps)"],
    );
    assert!(!text.contains("00:0"), "{text}");
    assert_eq!(import_json(&log)["timed"], false);
}

#[test]
fn calls_in_different_conversations_are_never_retries() {
    let [first, _, retry] = steps().map(|step| anthropic_messages(&step));
    assert_eq!(verdicts(&json!([first, retry]).to_string()), "2 unknown");
    assert_eq!(verdicts(&lines(&[json!({"messages": first}), json!({"messages": retry})])), "2 unknown");
    let sessions = claude_code() + "\n" + &claude_code().replace("s-1", "s-2").replace("03-01", "03-02");
    assert_eq!(verdicts(&sessions), "2 possible");
    assert_eq!(tally(&analyze_with(&sessions, |options| options.selection.trace = Some("s-2".into()))), "1 possible");
}

#[test]
fn a_finding_names_the_line_of_each_call() {
    let analysis = analyze(&claude_code());
    assert_eq!(analysis.findings[0].calls.iter().map(|call| call.line).collect::<Vec<_>>(), [Some(2), Some(8)]);
}

#[test]
fn a_codex_shell_command_is_unwrapped() {
    let run = |id: &str, output: Value| {
        let arguments = json!({"command": ["bash", "-lc", "curl -d item=tea https://shop.test/orders"]}).to_string();
        [
            json!({"type": "function_call", "call_id": id, "name": "shell", "arguments": arguments}),
            json!({"type": "function_call_output", "call_id": id, "output": output.to_string()}),
        ]
    };
    let after = |output: &str, code: u8| {
        let first = run("a", json!({"output": output, "metadata": {"exit_code": code}}));
        verdicts(&lines(&[first, run("b", json!({"output": "ok", "metadata": {"exit_code": 0}}))].concat()))
    };
    assert_eq!(after("command timed out after 10000 milliseconds", 1), "1 possible");
    assert_eq!(after("", 124), "1 possible");
    assert_eq!(after("curl: (6) Could not resolve host: shop.test", 6), "1 unknown");
}

#[test]
fn tool_calls_in_an_unknown_shape_are_refused() {
    let output = retryscope(
        &["import", "-"],
        json!([{"role": "assistant", "content": [{"toolUse": {"name": "pay"}}]}]).to_string(),
    );
    assert_eq!(output.status, 2);
    assert_contains(&output.stderr, &["Bedrock"]);
}

#[test]
fn messages_are_found_under_any_name_and_beside_any_other_data() {
    let tools = json!([{"type": "function", "function": {"name": "place_order"}}]);
    let log = json!({"type": "run", "history": [], "steps": openai_chat(), "tools": tools, "input": {"event": "click", "entries": [1]}});
    assert_eq!(verdicts(&log.to_string()), "1 possible");
}

#[test]
#[ignore = "slow: it reads lines of 3 MB"]
fn a_line_is_recognised_by_keys_that_follow_a_large_value() {
    let image = json!({"a": "x".repeat(3 << 20)}).to_string();
    let log = claude_code().replace(r#"{"message":"#, &format!(r#"{},"message":"#, image.trim_end_matches('}')));
    assert_eq!(verdicts(&log), "1 possible");
}

#[test]
fn any_speaker_may_call_a_tool() {
    for role in ["Assistant", " assistant ", "planner"] {
        assert_eq!(verdicts(&openai_chat().to_string().replace("assistant", role)), "1 possible", "{role}");
    }
}

#[test]
fn a_gemini_message_that_is_logged_again_is_one_call() {
    let message = json!({"id": "m1", "type": "gemini", "toolCalls": [{"id": "c1", "name": "pay", "args": {}, "status": "error", "resultDisplay": "timed out"}]});
    assert_eq!(verdicts(&format!("{message}\n{message}")), "1 unknown");
}

#[test]
fn a_resumed_session_of_gemini_cli_with_one_call_passes() {
    let analysis = analyze(&fixture("gemini-cli.jsonl"));

    assert_eq!([analysis.summary.writes, analysis.summary.ambiguous_writes], [1, 0]);
    assert_eq!(analysis.warnings, []);
    assert!(!analysis.summary.is_incomplete());
}

#[test]
fn the_labels_of_gemini_cli_hide_no_exit_code() {
    let log = fixture("gemini-cli.jsonl").replace(r#"Output: {\"id\":\"ord_1\"}"#, r"Output: (empty)\nExit Code: 28");

    assert_eq!(import_json(&log)["openCalls"][0]["result"], "Exit code 28");
}

#[test]
fn a_gemini_result_or_patch_without_its_call_fails_the_check() {
    let log = fixture("gemini-cli.jsonl");
    for marker in [r#""type":"user","content":[{"functionResponse""#, "$patch"] {
        let copy = log.lines().find(|line| line.contains(marker)).unwrap().replace("_0\"", "_1\"");

        assert_eq!(retryscope(&["import", "-", "--check"], format!("{log}{copy}")).status, 2, "{marker}");
    }
}

#[test]
fn a_gemini_call_lasts_from_the_time_of_its_message_to_its_own() {
    for (end, expected) in [("00.300", 0), ("02.000", 2)] {
        let call = json!({
            "id": "c1",
            "name": "run_shell_command",
            "args": {"command": "curl -s --retry 3 -d item=tea shop.test/orders"},
            "timestamp": format!("2027-01-01T12:00:{end}Z"),
            "resultDisplay": r#"{"id":1}"#,
        });
        let message = json!({"id": "m1", "type": "gemini", "timestamp": "2027-01-01T12:00:00Z", "toolCalls": [call]});

        assert_eq!(retryscope(&["import", "-", "--check"], message.to_string()).status, expected, "{end}");
    }
}

/// Older Langfuse SDKs have no observation type for tools.
#[test]
fn a_langfuse_span_is_a_tool_if_it_is_named_like_a_write() {
    assert_eq!(verdicts(&langfuse().replace("TOOL", "SPAN").replace("tool_calls", "x")), "1 possible");
}
