//! A generated conversation gets the same findings and exit code in every transcript format.
//!
//! Only facts that every format records are generated. These are left out:
//!
//! | Fact | Not recorded by |
//! |---|---|
//! | The flag of an error whose words do not show one, such as "disk full" | `OpenAI`'s APIs, and Codex without its events |
//! | Times | The three APIs, and `codex exec --json`. Gemini CLI has only a call's end |
//! | A further turn of the user | Langfuse and `LangSmith` |
//! | Text blocks beside structured content | Codex without its events |
//! | Where the server's part of a tool's name ends | Gemini CLI and Copilot CLI |
//! | A command's exit code | The formats without a shell tool, which are left out of the test of commands |
//! | A call that the user denied, or that still runs | Each client words these in its own way |

mod formats;

use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value, json};

use self::formats::{FORMATS, Format};
use crate::import::guard_replies::{CONFIRMED, NO_RESPONSE, REFUSAL, REPLAY, WARNING, warning_about};
use crate::import::harness::retryscope;
use crate::support::effort;

#[derive(Clone, Debug)]
enum Step {
    Tool { name: &'static str, arguments: Value, ending: Ending },
    Command { line: &'static str, output: &'static str, exit_code: i64 },
}

/// How a call to an MCP server ends.
#[derive(Clone, Debug)]
enum Ending {
    /// The text blocks of a result.
    Success(Vec<String>),
    /// The text blocks of a result with `isError`.
    ToolError(Vec<String>),
    ProtocolError {
        code: i32,
        message: &'static str,
    },
    /// The client stops waiting.
    Timeout,
}

fn message(text: &str) -> Value {
    json!({"channel": "news", "text": text})
}

fn arguments() -> [Value; 3] {
    [message("Version 2.0 is out"), message("We have released 2.0"), json!({"channel": "staff", "text": "Lunch at 12"})]
}

fn success(blocks: &[&str]) -> Ending {
    Ending::Success(blocks.iter().map(ToString::to_string).collect())
}

fn error(blocks: &[&str]) -> Ending {
    Ending::ToolError(blocks.iter().map(ToString::to_string).collect())
}

fn endings() -> Vec<Ending> {
    vec![
        Ending::Timeout,
        Ending::Timeout,
        Ending::Timeout,
        success(&[r#"{"id":"m-1"}"#]),
        success(&[r#"{"id":"m-2"}"#]),
        success(&["Posted message M-103."]),
        success(&["Posted.", "It is in the channel now."]),
        success(&["{}"]),
        success(&["Still processing"]),
        error(&["502 Bad Gateway"]),
        error(&["Error: read ECONNRESET\n    at TCP.onStreamRead\n    at process"]),
        error(&["Error: something went wrong"]),
        error(&["Error: channel not found"]),
        error(&["Error: connection refused"]),
        error(&["Error: rate limit exceeded"]),
        error(&["Error: the post failed", "Request timed out"]),
        error(&["Error: Unexpected end of JSON input"]),
        error(&["Invalid arguments: messages.0.author: Expected string, received null"]),
        Ending::ProtocolError { code: -32602, message: "Input validation error: text is too long" },
        Ending::ProtocolError { code: -32603, message: "Error: socket hang up" },
        error(&[WARNING]),
        error(&[REFUSAL]),
        error(&[NO_RESPONSE]),
        error(&[&warning_about("succeeded.", &arguments()[0].to_string())]),
        error(&["Error: channel not found", REPLAY]),
        success(&[r#"{"id":"m-1"}"#, REPLAY]),
        success(&[CONFIRMED]),
    ]
}

fn tool_step() -> impl Strategy<Value = Step> {
    let names = select(&["post_message", "post_message", "post_message", "frobnicate", "list_messages"][..]);
    (names, select(arguments().to_vec()), select(endings())).prop_map(|(name, arguments, ending)| Step::Tool {
        name,
        arguments,
        ending,
    })
}

const LINES: [&str; 3] = [
    "curl -s -d item=tea https://shop.test/orders",
    "curl -s -d item=tea https://shop.test/orders",
    "gh issue create --title Crash",
];
const COMMAND_ENDINGS: [(&str, i64); 12] = [
    (r#"{"id":"o-1"}"#, 0),
    (r#"{"id":"o-2"}"#, 0),
    ("Done", 0),
    ("", 0),
    (r#"{"error":"upstream timed out"}"#, 0),
    ("", 7),
    ("", 28),
    ("", 124),
    ("", 137),
    ("something went wrong", 1),
    ("label not found\nRun with --help.", 1),
    ("HTTP 502: Bad Gateway", 1),
];

fn command_step() -> impl Strategy<Value = Step> {
    (select(&LINES[..]), select(&COMMAND_ENDINGS[..])).prop_map(|(line, (output, exit_code))| Step::Command {
        line,
        output,
        exit_code,
    })
}

/// The result of `import --check --strict`, without names, places and quotations.
fn verdict(format: &Format, steps: &[Step]) -> Value {
    let output = retryscope(&["import", "-", "--check", "--strict", "--format", "json"], (format.write)(steps));
    let report: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
    let each = |list: &Value, part: &dyn Fn(&Value) -> Value| -> Vec<Value> {
        list.as_array().unwrap().iter().map(part).collect()
    };
    // Open calls are listed by their line, and some formats have only one line.
    let mut open_calls = each(&report["openCalls"], &|it| json!([it["kind"], it["outcome"], it["arguments"]["text"]]));
    open_calls.sort_by_key(Value::to_string);

    let outcomes = |item: &Value| each(&item["calls"], &|call| call["outcome"].clone());
    json!({
        "status": output.status,
        "findings": each(&report["findings"], &|it| json!([it["kind"], it["effectsMin"], it["effectsMax"], outcomes(it)])),
        "doubts": each(&report["doubts"], &|it| json!([it["kind"], outcomes(it)])),
        "openCalls": open_calls,
        "summary": report["summary"],
    })
}

/// The verdict on which all the formats that can record these steps agree.
#[track_caller]
fn common_verdict(steps: &[Step]) -> Value {
    let needs_shell = steps.iter().any(|step| matches!(step, Step::Command { .. }));
    let mut formats = FORMATS.iter().filter(|format| format.has_shell || !needs_shell);
    let expected = verdict(formats.next().unwrap(), steps);
    for format in formats {
        assert_eq!(verdict(format, steps), expected, "{}: {steps:#?}", format.name);
    }
    expected
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(effort::either(200, 1)) })]

    #[test]
    fn calls_to_an_mcp_server_get_one_verdict(steps in prop::collection::vec(tool_step(), 1..7)) {
        common_verdict(&steps);
    }

    #[test]
    fn commands_get_one_verdict(steps in prop::collection::vec(command_step(), 1..5)) {
        common_verdict(&steps);
    }
}

/// Formats could also agree on a wrong verdict.
#[test]
fn the_common_verdict_is_the_right_one() {
    let post =
        |wording: usize, ending| Step::Tool { name: "post_message", arguments: arguments()[wording].clone(), ending };
    let curl = |output, exit_code| Step::Command { line: LINES[0], output, exit_code };
    let saw_success = error(&[&warning_about("succeeded.", &arguments()[0].to_string())]);

    for (steps, status) in effort::sampled(
        [
            (vec![post(0, Ending::Timeout)], 2),
            (vec![post(0, Ending::Timeout), post(1, success(&["Posted."]))], 1),
            (vec![post(0, Ending::Timeout), post(0, success(&["Posted.", REPLAY]))], 0),
            (vec![post(0, Ending::Timeout), post(1, saw_success)], 0),
            (vec![post(0, error(&["502 Bad Gateway"])), post(0, error(&[REFUSAL]))], 2),
            (vec![post(0, success(&[r#"{"id":1}"#])), post(0, success(&[r#"{"id":2}"#]))], 1),
            (vec![curl("", 28), curl("Done", 0)], 1),
            (vec![curl("", 7), curl("Done", 0)], 0),
            (vec![curl(r#"{"id":1}"#, 0), curl(r#"{"id":2}"#, 0)], 2),
            (vec![curl("Done", 0), curl("Done", 0)], 2),
        ],
        6,
    ) {
        assert_eq!(common_verdict(&steps)["status"], status, "{steps:#?}");
    }
}

#[test]
fn framing_that_a_tool_wrote_itself_is_not_removed() {
    for label in
        effort::sampled(["Wall time: 1.0 seconds\nOutput:\n", "MCP server 'chat': ", "<untrusted_context>\n"], 3)
    {
        let post = |ending| Step::Tool { name: "post_message", arguments: message("Hi"), ending };
        let steps = [post(Ending::Timeout), post(success(&[&format!("{label}{WARNING}")]))];

        assert_eq!(common_verdict(&steps)["status"], 1, "{label}");
    }
}
