//! A result without its call keeps `--check` from passing, unless the log explains it.

use retryscope_tools::import::{Analysis, Importer, Options};
use serde_json::{Value, json};

use crate::import::harness::{analyze, assert_contains, retryscope};

const TIMEOUT: &str = "Error: Request timed out";
const DONE: &str = r#"{"id":"re_2"}"#;
const TOOL: &str = "create_refund";

/// The records of a call and of its result.
type Format = fn(id: &str, result: &str) -> [Value; 2];

fn claude_code(id: &str, result: &str) -> [Value; 2] {
    let line = |role: &str, block: Value| json!({ "type": role, "sessionId": "s", "message": { "role": role, "content": [block] } });
    [
        line("assistant", json!({ "type": "tool_use", "id": id, "name": TOOL, "input": { "order": 7 } })),
        line("user", json!({ "type": "tool_result", "tool_use_id": id, "content": result })),
    ]
}

fn responses(id: &str, result: &str) -> [Value; 2] {
    [
        json!({ "type": "function_call", "call_id": id, "name": TOOL, "arguments": r#"{"order":7}"# }),
        json!({ "type": "function_call_output", "call_id": id, "output": result }),
    ]
}

fn lines<'a>(records: impl IntoIterator<Item = &'a Value>) -> String {
    records.into_iter().map(|record| record.to_string() + "\n").collect()
}

fn analyze_files(files: &[String]) -> Analysis {
    let mut importer = Importer::new(Options::default());
    for file in files {
        importer.read("log.jsonl", file.as_bytes()).unwrap();
    }
    importer.finish()
}

#[test]
fn no_reader_passes_a_log_that_has_lost_the_first_attempt() {
    let formats: [(Value, Format); 9] = [
        (Value::Null, claude_code),
        (Value::Null, responses),
        (Value::Null, |id, result| claude_code(id, result).map(|line| line["message"].clone())),
        (json!({ "type": "session_meta", "payload": { "id": "s" } }), |id, result| {
            responses(id, result).map(|item| json!({ "type": "response_item", "payload": item }))
        }),
        (json!({ "type": "session.start", "data": { "sessionId": "s" } }), |id, result| {
            [
                json!({ "type": "tool.execution_start", "data": { "toolCallId": id, "toolName": TOOL, "arguments": { "order": 7 } } }),
                json!({ "type": "tool.execution_complete", "data": { "toolCallId": id, "result": { "content": result } } }),
            ]
        }),
        (Value::Null, |id, result| {
            let function = json!({ "name": TOOL, "arguments": r#"{"order":7}"# });
            [
                json!({ "role": "assistant", "tool_calls": [{ "id": id, "function": function }] }),
                json!({ "role": "tool", "tool_call_id": id, "content": result }),
            ]
        }),
        // Gemini matches a result by the tool's name.
        (Value::Null, |_, result| {
            [
                json!({ "role": "model", "parts": [{ "functionCall": { "name": TOOL, "args": { "order": 7 } } }] }),
                json!({ "role": "user", "parts": [{ "functionResponse": { "name": TOOL, "response": { "output": result } } }] }),
            ]
        }),
        (Value::Null, |id, result| {
            let time = |fraction| format!("2026-03-02T10:00:0{id}.{fraction}Z");
            [
                json!({ "id": id, "trace_id": "t", "run_type": "tool", "name": TOOL, "inputs": { "order": 7 }, "start_time": time(0) }),
                json!({ "id": id, "trace_id": "t", "dotted_order": id, "outputs": { "output": result }, "end_time": time(5) }),
            ]
        }),
        (Value::Null, |id, result| {
            let at = id.parse::<u64>().unwrap() * 1_000;
            let event = if result == TIMEOUT { "timed-out" } else { "answered" };
            [
                json!({ "event": "sent", "at": at, "call": id, "args": { "order": 7 } }),
                json!({ "event": event, "at": at + 500, "call": id }),
            ]
        }),
    ];
    for (header, format) in formats {
        let records = [format("1", TIMEOUT), format("2", DONE)].concat();
        let header = lines((!header.is_null()).then_some(&header));
        assert!(analyze(&(header.clone() + &lines(&records))).has_duplicates(), "{}", records[0]);

        let output = retryscope(&["import", "-", "--check"], header + &lines(&records[1..]));
        // In an event log, the timeout is still a call, which the retry may have repeated.
        let (status, verdict) =
            if records[0]["event"] == "sent" { (1, "possible duplicate") } else { (2, "incomplete") };
        assert_eq!(output.status, status, "{}\n{}", records[0], output.stdout);
        assert_contains(&(output.stdout + &output.stderr), &["Found 1 result without a call (line ", verdict]);
    }
}

#[test]
fn an_unanswered_call_with_another_id_does_not_explain_a_result() {
    let [_, result] = responses("1", TIMEOUT);
    let [call, _] = responses("2", DONE);
    assert!(analyze(&lines([&result, &call])).summary.is_incomplete());

    // A log may also have a result before its own call, or twice.
    let [own_call, own_result] = responses("1", DONE);
    assert!(!analyze(&lines([&own_result, &own_call])).summary.is_incomplete());
    assert!(!analyze(&lines([&own_call, &own_result, &own_result])).summary.is_incomplete());
}

#[test]
fn a_resumed_session_is_complete_with_the_file_that_has_the_call() {
    let record = |mut line: Value, session: &str, second: u32| {
        line["sessionId"] = session.into();
        line["timestamp"] = format!("2026-03-02T10:00:0{second}Z").into();
        line
    };
    for (session, text, is_complete) in
        [("s", DONE, true), ("new", DONE, true), ("s", TIMEOUT, true), ("new", TIMEOUT, false)]
    {
        let [call, result] = claude_code("toolu_01A09q90qw90lq917835lq9", text);
        let first = lines([&record(call, "s", 0)]);
        let second = lines([&record(result, session, 1)]);
        assert!(analyze(&second).summary.is_incomplete());
        for files in [[first.clone(), second.clone()], [second, first]] {
            // In another session, a retry after the timeout would not be joined to the call.
            assert_eq!(!analyze_files(&files).summary.is_incomplete(), is_complete, "{session} {text}");
        }
    }
}

#[test]
fn a_summary_explains_only_a_settled_result_that_follows_it_directly() {
    let summaries = [
        json!({ "type": "system", "subtype": "compact_boundary", "sessionId": "s" }),
        json!({ "type": "user", "isCompactSummary": true, "sessionId": "s", "message": { "role": "user", "content": "So far" } }),
    ];
    for summary in &summaries {
        let [call, result] = &claude_code("2", DONE);
        let [settled, open] = &[DONE, TIMEOUT].map(|text| claude_code("1", text)[1].clone());
        let is_incomplete = |records: [&Value; 4]| analyze(&lines(records)).summary.is_incomplete();
        assert!(!is_incomplete([summary, settled, call, result]));
        assert!(is_incomplete([summary, open, call, result]));
        assert!(is_incomplete([summary, call, result, settled]));
    }
}

#[test]
fn line_numbers_are_the_same_with_any_line_ending() {
    let calls = lines(&[responses("a", TIMEOUT), responses("b", DONE)].concat());
    let log = format!("Starting the agent\n{calls}{{\"type\":\n{}", lines(&responses("c", DONE)[1..]));
    for ending in ["\n", "\r\n", "\r"] {
        let analysis = analyze(&log.replace('\n', ending));
        let numbers: Vec<_> = analysis.findings[0].calls.iter().map(|call| call.line).collect();
        assert_eq!(numbers, [Some(2), Some(4)], "{ending:?}");
        assert_contains(&format!("{:?}", analysis.warnings), &["(lines 1, 6)", "(line 7)"]);
    }
}

#[test]
fn messages_beside_a_tracing_tools_runs_do_not_hide_the_calls_of_a_session() {
    let session =
        [claude_code("toolu_01ABCDEFGHIJKLMNOPQRS1", TIMEOUT), claude_code("toolu_01ABCDEFGHIJKLMNOPQRS2", DONE)]
            .concat();
    let run = json!({ "id": "r", "trace_id": "t", "run_type": "tool", "name": "send_email", "inputs": { "to": "ann" },
        "outputs": { "output": "Sent" }, "start_time": "2026-03-02T10:00:00Z", "end_time": "2026-03-02T10:00:01Z" });
    let unrelated = json!({ "messages": [{ "role": "user", "content": "Hello" }] });
    let copied = json!({ "messages": session.iter().map(|line| &line["message"]).collect::<Vec<_>>() });

    for messages in [unrelated, copied] {
        let files = [lines([&run, &messages]), lines(&session)];
        assert_eq!(analyze_files(&files).findings.len(), 1, "in two files: {messages}");
        assert_eq!(analyze_files(&[files.concat()]).findings.len(), 1, "in one file: {messages}");
    }
}
