//! The guard's own replies in a log. These texts are those of released versions, which must stay readable.

use serde_json::{Value, json};

use crate::import::harness::strict_status;
use crate::import::spans::{otlp, tool};
use crate::import::transcripts::{TIMEOUT, call, chat};

const WARNING: &str = "retryscope guard: This call was not sent, because it is the same as an earlier one.\nCall 7 at \
    2026-03-02T10:00:00Z (12 s ago) was stopped, but may have taken effect.";
const REPLAY: &str = "retryscope guard: This call was not sent, because it is the same as call 7 at \
    2026-03-02T10:00:00Z (12 s ago), which had already ended. The tool ran once, and this is a replay of its result.";
const CONFIRMED: &str = "retryscope guard: This call was not sent, because it is the same as call 7 at \
    2026-03-02T10:00:00Z (12 s ago), which took effect, as a person confirmed. Its result is not available.";
const NO_RESPONSE: &str = "retryscope guard: unknown: escalate. Call 7 at 2026-03-02T10:00:00Z (12 s ago) was sent, but \
    the server gave no usable response.";

const PASS: i32 = 0;
const FINDING: i32 = 1;
const INCOMPLETE: i32 = 2;

fn check(tool: &str, input: &Value, results: &[&str]) -> i32 {
    let steps: Vec<_> = results.iter().map(|result| call(tool, input, result)).collect();
    strict_status(&chat(&steps), &[])
}

#[test]
fn a_note_counts_only_in_its_own_place() {
    let input = json!({"name": "Sales"});
    for (reply, expected) in [
        (WARNING.to_owned(), INCOMPLETE),
        (format!("McpError: MCP error -32603: {WARNING}"), INCOMPLETE),
        (format!("Created chart c-1\n{REPLAY}"), PASS),
        (format!("content=[TextContent(type='text', text='ok'), TextContent(type='text', text='{REPLAY}')]"), PASS),
        (format!("Error: disk full\n{REPLAY}"), INCOMPLETE),
        (CONFIRMED.to_owned(), PASS),
        (NO_RESPONSE.to_owned(), FINDING),
        (format!("Saved: {WARNING}"), FINDING),
        (format!("Saved this text:\n{WARNING}"), FINDING),
        (format!("Saved: {REPLAY}"), FINDING),
        (format!("Saved\n{REPLAY}\nin chart c-2"), FINDING),
        (format!("{REPLAY}\nSaved in chart c-2"), FINDING),
        (json!({"id": 2, "text": REPLAY}).to_string(), FINDING),
    ] {
        let first = tool("a1", "create_chart", &input, 0..1_000).failed("timed out");
        let second = tool("a2", "create_chart", &input, 2_000..2_100).with("gen_ai.tool.call.result", reply.as_str());

        assert_eq!(check("create_chart", &input, &[TIMEOUT, &reply]), expected, "{reply}");
        assert_eq!(strict_status(&otlp(&[first, second]), &[]), expected, "in a trace: {reply}");
    }
}

#[test]
fn a_note_that_a_tool_echoes_or_a_shell_prints_proves_nothing() {
    let command = json!({"command": "curl -d item=tea shop.test/orders"});

    assert_eq!(check("send_message", &json!({ "text": REPLAY }), &[TIMEOUT, REPLAY]), FINDING);
    assert_eq!(check("Bash", &command, &[TIMEOUT, REPLAY]), FINDING);
    assert_eq!(check("mcp__host__run_command", &command, &[TIMEOUT, REPLAY]), PASS);
}

#[test]
fn a_replay_accounts_for_only_one_call() {
    let replay = format!("{}\n{REPLAY}", json!({"id": 2}));
    for tool in ["create_chart", "frobnicate"] {
        for first in [TIMEOUT, r#"{"id":1}"#] {
            assert_ne!(check(tool, &json!({"name": "Sales"}), &[first, TIMEOUT, &replay]), PASS, "{tool}: {first}");
        }
    }
}
