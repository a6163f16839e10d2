//! What an import skips, and how it says so.

use serde_json::{Value, json};

use crate::import::harness::{
    Scratch, analyze, assert_contains, assert_refused, retryscope, stdout, tally, text, verdicts,
};
use crate::import::spans::{log, lost_ack, otlp, span, success};
use crate::support::effort;

const TIMEOUT: &str = "MCP error -32001: Request timed out";

/// The two lines of a call in a Claude Code log.
fn call(session: &str, number: u32, tool: &str, result: &str) -> [Value; 2] {
    let id = format!("toolu_{number}");
    let line = |index: u32, role: &str, block: Value| {
        json!({"type": role, "sessionId": session, "uuid": format!("u{index}"), "parentUuid": format!("u{}", index - 1),
            "message": {"role": role, "content": [block]}})
    };
    [
        line(2 * number, "assistant", json!({"type": "tool_use", "id": id, "name": tool, "input": {"item": "tea"}})),
        line(2 * number + 1, "user", json!({"type": "tool_result", "tool_use_id": id, "content": result})),
    ]
}

fn lines(calls: &[[Value; 2]]) -> String {
    calls.iter().flatten().map(|line| line.to_string() + "\n").collect()
}

fn retried(session: &str) -> [[Value; 2]; 2] {
    [call(session, 1, "place_order", TIMEOUT), call(session, 2, "place_order", "done")]
}

fn clean() -> String {
    lines(&[call("s", 1, "get_order", "[]"), call("s", 2, "place_order", TIMEOUT), call("s", 3, "send_mail", "sent")])
}

#[test]
fn a_clean_result_is_short_and_states_its_coverage() {
    insta::assert_snapshot!(stdout(&["import", "-"], clean().replace(TIMEOUT, "done")), @r"
    No duplicates found in 2 tasks (2 unknown).
    Read 3 tool calls: 2 may write, 0 of those ended ambiguously, and 0 of those were repeated.
    ");
    assert_contains(&stdout(&["import", "-", "--show-run"], clean()), &["Attempt 1 starts", "Inferred policy:"]);
    let keyed = lines(&retried("s")).replace(r#""item""#, r#""idempotency_key":"k","item""#);
    assert_contains(
        &stdout(&["import", "-"], keyed),
        &["2 may write, 1 of those ended ambiguously, and 1 of those was"],
    );
}

#[test]
fn other_files_are_skipped_in_a_directory_but_refused_by_name() {
    let scratch = Scratch::new("others");
    scratch.write("p/s.jsonl", clean().replace(TIMEOUT, "done"));
    scratch.write("p/s/tool-results/a.json", lines(&retried("quoted")));
    let others = [
        "",
        "{}",
        "[1, 2]",
        r#"{"version": 1, "entries": [{"sessionId": "s"}]}"#,
        r#"[{"type": "text", "text": "a"}]"#,
        r#"{"event": "push"}"#,
        "{\n  // a comment\n}",
        "plain text",
    ];
    for (index, contents) in others.iter().enumerate() {
        let path = scratch.write(&format!("p/{index}.json"), contents);
        assert_refused(&retryscope(&["import", &scratch.path("p"), &path], ""), &format!("{index}.json: "));
    }
    assert_contains(&stdout(&["import", &scratch.path("p"), "--check"], ""), &["Read 3 tool", "Skipped 9 files"]);

    for (broken, message) in [
        (r#"{"resourceSpans": [oops]}"#, "broken.json: resourceSpans[0]: invalid JSON"),
        (r#"{"messages": [{"role": "us"#, "broken.json: messages[0]: the file is truncated"),
        (r#"{"traceEvents": []}"#, "broken.json: found a Chrome or Perfetto trace"),
    ] {
        scratch.write("p/broken.json", broken);
        assert_refused(&retryscope(&["import", &scratch.path("p")], ""), message);
    }
    scratch.write("q/empty.json", "");
    assert_contains(&retryscope(&["import", &scratch.path("q")], "").stderr, &["the directory has no log"]);
}

#[test]
fn a_line_that_is_cut_anywhere_costs_only_itself() {
    let transcript = lines(&retried("s"));
    let spans = otlp(&[lost_ack("a1", 0).client]) + "\n" + &otlp(&[success("a2", 2_000).client]) + "\n";
    for log in [transcript, spans] {
        let (first, rest) = log.split_once('\n').unwrap();
        for length in (1..first.len()).step_by(if effort::is_thorough() { 1 } else { 7 }) {
            let analysis = analyze(&format!("{first}\n{}\n{rest}", &first[..length]));
            let found = (tally(&analysis), analysis.summary.damaged_lines);
            assert_eq!(found, ("1 possible".to_owned(), 1), "{}", &first[..length]);
        }
        assert_eq!(verdicts(&format!("{}\n{log}", &first[..5])), "1 possible");
    }
}

#[test]
fn check_does_not_pass_over_skipped_input() {
    let unknown_call = json!({"type": "step", "event": {"type": "tool.call", "toolCallId": "x", "name": "pay"}});
    for (extra, warning) in [
        ("{\"type\":\"assis".to_owned(), "Skipped 1 damaged line (line 7)"),
        ("\0\0\0".to_owned(), "Skipped 1 damaged line (line 7)"),
        (unknown_call.to_string(), "Skipped 1 tool call in a shape that is not read"),
    ] {
        let log = format!("{}{extra}\n{}", clean(), lines(&[call("s", 4, "get_order", "[]")]));
        assert_contains(&stdout(&["import", "-"], &log), &["Read 4 tool calls", warning]);
        assert_refused(&retryscope(&["import", "-", "--check"], &log), "the check is incomplete");
        assert_eq!(retryscope(&["import", "-", "--check"], lines(&retried("s")) + &extra).status, 1, "{extra}");
    }
}

#[test]
fn a_transcript_whose_calls_are_all_unread_is_refused() {
    for record in [
        json!({"role": "assistant", "message": {"content": [{"type": "tool_use", "name": "pay"}]}}),
        json!({"role": "assistant", "content": [{"type": "tool-call", "toolCallId": "a"}]}),
        json!({"role": "assistant", "parts": [{"type": "tool-pay", "state": "output-error"}]}),
        json!({"type": "response_item", "payload": {"type": "tool_call"}}),
        json!({"role": "assistant", "message": {"content": [{"type": "tool_call"}]}, "conversation": {"id": 1}}),
        json!({"step": 1, "tool_calls": [{"name": "pay"}]}),
    ] {
        let output = retryscope(&["import", "-"], format!("{}\n{record}", json!({"role": "user", "content": "Pay."})));
        assert_eq!(output.status, 2, "{record}");
        assert_contains(&output.stderr, &["found 1 tool call in a message format that is not read"]);
    }
}

#[test]
fn a_subagents_calls_are_read_from_progress_lines_and_counted_once() {
    let wrap = |line: Value| json!({"type": "progress", "sessionId": "s", "data": {"agentId": "a", "message": line}});
    let progress = lines(&retried("s").map(|call| call.map(wrap)));
    assert_eq!(verdicts(&progress), "1 possible");
    let scratch = Scratch::new("progress");
    scratch.write("s.jsonl", progress);
    scratch.write("s/subagents/agent-a.jsonl", lines(&retried("s")));
    assert!(stdout(&["import", &scratch.path("")], "").starts_with("1 possible duplicate in 1 task from 2 files."));
}

#[test]
fn a_resumed_conversation_is_one_incident() {
    let [failure, retry] = retried("old");
    let [copied_failure, later_retry] = retried("new");
    let read = call("new", 3, "get_order", "[]");
    for (name, original, resumed, calls) in [
        ("copy", vec![failure.clone(), retry.clone()], vec![copied_failure.clone(), later_retry.clone(), read], 3),
        ("retry-in-copy", vec![failure.clone()], vec![copied_failure, later_retry.clone()], 2),
        ("new-id", vec![failure.clone()], vec![failure, later_retry], 2),
    ] {
        let scratch = Scratch::new(name);
        scratch.write("a.jsonl", lines(&original));
        scratch.write("b.jsonl", lines(&resumed));
        let json: Value =
            serde_json::from_str(&stdout(&["import", &scratch.path(""), "--format", "json"], "")).unwrap();
        let counts = ["possibleDuplicates", "tasks", "writes", "toolCalls"].map(|field| json["summary"][field].clone());
        assert_eq!(counts, [1, 1, 2, calls], "{name}");
    }
}

#[test]
fn a_result_in_the_users_text_ends_its_call() {
    let log = |result: &str| {
        let call = json!({"role": "assistant", "content": [{"type": "tool_use", "id": "a", "name": "pay", "input": {"a": 1}}]});
        let result = json!({"role": "user", "content": format!("[pay for 'a'] Result:\n{result}")});
        verdicts(&json!([call, result, call, result]).to_string())
    };
    assert_eq!(log("Error: card declined"), "1 unknown");
    assert_eq!(log("Error: timed out"), "1 possible");
}

#[test]
fn a_notice_and_a_frameworks_own_spans_are_no_calls() {
    let notice =
        json!({"messages": [{"id": "m", "timestamp": "2026-03-01T12:00:00Z", "type": "info", "content": "Hi"}]});
    let observation = |name: &str, input: Value| json!({"type": "SPAN", "name": name, "input": input, "startTime": 1});
    let framework = json!([
        observation("StateWrite<a>", json!({"a": 1})),
        observation("agent.update-7", Value::Null),
        observation("save_state", json!({"messages": []})),
    ]);
    for log in [notice, framework] {
        assert_eq!(analyze(&log.to_string()).summary.tool_calls, 0, "{log}");
    }
}

#[test]
fn a_zipkin_span_without_a_timestamp_still_counts() {
    let log = json!([
        {"traceId": "a1", "id": "b1", "kind": "SERVER", "timestamp": 1_772_445_600_000_000_u64, "duration": 9_000,
            "tags": {"http.method": "POST", "http.path": "/pay", "http.status_code": "201"}},
        {"traceId": "a1", "id": "b2", "parentId": "b1", "duration": 5,
            "tags": {"db.system": "postgresql", "db.statement": "INSERT INTO t VALUES (1)"}},
    ]);
    let analysis = analyze(&log.to_string());
    assert_eq!((tally(&analysis).as_str(), analysis.summary.spans), ("1 once", 2));
    assert!(!text(log.to_string()).contains("shows no writes"));
}

#[test]
fn failures_of_concurrent_callers_are_not_retries() {
    let failed = |id: &str, at: u64| span("client", id, "POST /pay", at..at + 50).status(503);
    assert_eq!(verdicts(&otlp(&[failed("a1", 0), failed("b1", 900)])), "1 possible");
    assert_eq!(verdicts(&otlp(&[failed("a1", 0), failed("b1", 900), failed("c1", 910)])), "3 unknown");
    // The service's spans show effects, so a doubt remains.
    assert!(analyze(&log(&[lost_ack("a1", 0), lost_ack("b1", 10), success("c1", 1_500)], &[])).has_duplicates());
}

/// Logs of one tool call, in formats that are not read.
fn unread_logs() -> Vec<(&'static str, Vec<u8>)> {
    let arguments = json!({"item": "tea"});
    let logs = [
        json!({"messages": [{"info": {"role": "assistant"}, "parts": [{"type": "tool", "tool": "pay", "state": {}}]}]}),
        json!({"session": {"turns": [{"blocks": [{"type": "tool_use", "name": "pay", "input": arguments}]}]}}),
        json!({"run": {"steps": [{"action": {"tool": "pay", "toolInput": arguments}, "observation": "ok"}]}}),
        json!({"events": [{"index": 0, "tool": "pay", "args": arguments}]}),
        json!({"trajectory": [{"action": "curl -d a=1 shop.test", "observation": "ok"}]}),
        json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "pay", "arguments": arguments}}),
        json!({"hook": "after", "tool_name": "pay", "tool_input": arguments}),
        json!([{"role": "assistant", "content": "Paying.", "steps": [{"tool": "pay", "input": arguments}]}]),
        json!({"choices": [{"message": {"role": "assistant", "tool_calls": [{"function": {"name": "pay"}}]}}]}),
    ];
    let mut logs: Vec<_> = logs.iter().map(|log| ("other.json", log.to_string().into_bytes())).collect();
    logs.extend([
        ("other.traj", logs[4].1.clone()),
        ("mcp.log", [b"12:00:01 [info] from client: ", logs[5].1.as_slice()].concat()),
        ("other.json", b"[{'role': 'assistant', 'tool_calls': [{'name': 'pay'}]}]".to_vec()),
        ("other.json", br#"[{"type": "ask", "text": "{\"toolName\": \"pay\"}"}]"#.to_vec()),
        ("other.json", br#"{"messages": "[{\"tool_calls\": []}]"}"#.to_vec()),
        ("other.json", br#"[{"role": "assistant", "content": "<tool_call>pay</tool_call>"}]"#.to_vec()),
        ("other.jsonl", br#"{"event": "call", "tool": "pay"}"#.to_vec()),
        ("other.jsonl.xz", b"\xfd7zXZ\0".to_vec()),
    ]);
    logs
}

#[test]
fn a_log_with_unread_calls_fails_the_check_of_its_directory() {
    for (name, contents) in unread_logs() {
        let scratch = Scratch::new("unread");
        scratch.write("clean.jsonl", clean());
        scratch.write(name, &contents);
        let output = retryscope(&["import", &scratch.path(""), "--check"], "");
        assert_eq!(output.status, 2, "{}", String::from_utf8_lossy(&contents));
        assert_contains(&output.stderr, &[name]);
    }
}

#[test]
fn unread_calls_beside_those_that_are_read_make_the_check_incomplete() {
    for index in [0, 1, 3, 4, 5, 6, 7, 8] {
        let log = [clean().as_bytes(), &unread_logs()[index].1].concat();
        let analysis = analyze(&String::from_utf8(log).unwrap());
        assert_eq!(analysis.summary.unread_tool_calls, 1, "log {index}");
    }
}

#[test]
fn definitions_and_expected_calls_are_not_unread_calls() {
    let scratch = Scratch::new("definitions");
    let messages: Vec<Value> = retried("s")[1].iter().map(|line| line["message"].clone()).collect();
    let expected = json!([{"criteria": {"actions": [{"name": "place_order", "arguments": {"item": "tea"}}]}}]);
    scratch.write("results.json", json!({"tasks": expected, "simulations": [{"messages": messages}]}).to_string());
    scratch.write("tools.json", json!({"tools": [{"type": "function", "function": {"name": "pay"}}]}).to_string());
    scratch.write("servers.json", json!({"servers": {"shop": {"command": "shop", "args": ["--tool"]}}}).to_string());
    scratch.write("prompts.json", json!({"prompts": [{"name": "greet", "arguments": [{"name": "who"}]}]}).to_string());
    scratch.write("server.log", "listening on port 3000");
    scratch.write("agent.py", "for call in message[\"tool_calls\"]:\n    run(call)\n");
    assert_contains(&stdout(&["import", &scratch.path(""), "--check"], ""), &["Read 1 tool call:"]);
}

#[test]
fn a_call_without_a_name_makes_the_check_incomplete() {
    let log = lines(&[call("s", 1, "", TIMEOUT), call("s", 2, "place_order", "done")]);
    assert!(analyze(&log).summary.is_incomplete());
}
