//! Removes the *framing* that a client puts around a tool's result, and keeps what that framing states.
//!
//! The reader of each format calls its function once, before any rule reads the result. So a conversation gets the same
//! verdict in every client's log.
//!
//! | Client | Framing | It states |
//! |---|---|---|
//! | Claude Code | `Exit code 7` | An exit code |
//! | Codex | `Wall time: 1.5 seconds`, `Output:` | A duration, and perhaps an exit code |
//! | Codex | `tool call error: …`, `Caused by:` | An error |
//! | Copilot CLI | `MCP server 'shop': ` | Nothing |
//! | Copilot CLI | `<exited with exit code 7>` | An exit code |
//! | Gemini CLI | `MCP tool 'pay' reported tool error …` | An error |
//! | Gemini CLI | `<untrusted_context>` | Nothing |
//! | Gemini CLI | `Output: `, `Exit Code: 7`, `Process Group PGID: 41` | An exit code |
//! | The Responses API | `{"stdout": …, "outcome": …}` | An exit code, or a timeout |
//! | `LangSmith` | `ToolException('…')`, and a stack trace | Nothing |
//!
//! Each function returns the result in a form that [`super::content`] unwraps, or `None` if there is no framing.

use serde::de::IgnoredAny;
use serde_json::{Value, json};

use super::content::message_text;
use crate::evidence::json_size;
use crate::import::failure::command::EXIT_TIMED_OUT;
use crate::import::shell;

/// The form in which Codex once logged every command.
pub(super) fn command_output(output: impl Into<Value>, exit_code: Option<i64>) -> Value {
    json!({ "output": output.into(), "metadata": { "exit_code": exit_code } })
}

/// Claude Code starts the output of a failed command with its exit code.
pub(super) fn without_claude_code_header(error: &Value) -> Option<Value> {
    let text = message_text(error);
    let (header, output) = text.split_once('\n').unwrap_or((&text, ""));
    Some(command_output(output, Some(header.strip_prefix("Exit code ")?.parse().ok()?)))
}

/// The header is the start of a text, or else the first of several content items. It stays if it has any other line,
/// such as `Process running with session ID 7`, which says that there is no result yet.
pub(super) fn without_codex_header(output: &Value) -> Option<Value> {
    let items = output.as_array().map(Vec::as_slice);
    let first_text = output.as_str().or_else(|| items?.first()?["text"].as_str())?;
    let (header, rest) = first_text.split_once("\nOutput:")?;
    let rest = if rest.is_empty() { rest } else { rest.strip_prefix('\n')? };

    let mut seconds: Option<f64> = None;
    let mut exit_code = None;
    let mut has_failed = false;
    for line in header.lines() {
        let after = |labels: &[&str]| labels.iter().find_map(|label| line.strip_prefix(label));
        if let Some(duration) = after(&["Wall time: ", "Wall time "]) {
            seconds = Some(duration.split_once(" seconds")?.0.parse().ok()?);
        } else if let Some(code) = after(&["Exit code: ", "Process exited with code "]) {
            exit_code = Some(code.parse().ok()?);
        } else if line == "Script failed" {
            has_failed = true;
        } else {
            after(&["Script completed", "Chunk ID: ", "Original token count: ", "Total output lines: "])?;
        }
    }

    let content = match items {
        Some([_, later @ ..]) if rest.is_empty() => Value::from(later),
        Some([_, later @ ..]) => [json!({ "type": "text", "text": rest })].iter().chain(later).cloned().collect(),
        _ => Value::from(rest),
    };
    let mut unframed = command_output(if content == json!([]) { Value::Null } else { content }, exit_code);
    unframed["metadata"]["duration_seconds"] = seconds?.into();
    unframed["isError"] = has_failed.into();
    unframed["endsScript"] = header.starts_with("Script completed").into();
    Some(unframed)
}

/// The cause of an MCP call for which Codex got no result, with a JSON-RPC error spelt as the official SDK spells it.
pub(super) fn without_codex_error_label(text: &str) -> Option<String> {
    let (_, indented) =
        text.strip_prefix("tool call error: tool call failed for `")?.split_once("`\n\nCaused by:\n")?;
    let lines: Vec<&str> = indented.lines().map(|line| line.strip_prefix("    ").unwrap_or(line)).collect();
    let cause = lines.join("\n");
    Some(match cause.strip_prefix("Mcp error: ") {
        Some(code_and_message) => format!("MCP error {code_and_message}"),
        None => cause,
    })
}

pub(super) fn without_copilot_label(error: &str) -> Option<Value> {
    let (server, message) = error.strip_prefix("MCP server '")?.split_once("': ")?;
    (!server.contains('\n')).then(|| message.into())
}

/// Copilot CLI ends a command's output with `<exited with exit code 7>` or `<shellId: 0 completed with exit code 7>`.
/// A poll may end with `<command with id: 0 exited with exit code 7>`.
pub(super) fn without_copilot_footer(text: &str) -> Option<Value> {
    let (output, footer) = text.trim_end().rsplit_once('\n').unwrap_or(("", text.trim_end()));
    let (subject, code) = footer.strip_prefix('<')?.strip_suffix('>')?.split_once(" with exit code ")?;
    if subject != "exited" && !subject.starts_with("shellId: ") && !subject.starts_with("command with ") {
        return None;
    }
    Some(command_output(output, Some(code.parse().ok()?)))
}

/// Gemini CLI describes a failed MCP call in one sentence, which has the call and the response as JSON.
pub(super) fn without_gemini_error_sentence(error: &str) -> Option<Value> {
    let (_, from_call) = error.strip_prefix("MCP tool '")?.split_once("' reported tool error for function call: ")?;
    // The arguments may contain any words, so the end of the call is found by reading it.
    let mut values = serde_json::Deserializer::from_str(from_call).into_iter::<IgnoredAny>();
    values.next()?.ok()?;
    let parts: Value =
        json_size::parse_within_limits(from_call[values.byte_offset()..].strip_prefix(" with response: ")?)?;

    // An exception has only a message. Earlier versions put an MCP result under `error` too.
    let response = parts.get(0)?.get("functionResponse")?.get("response")?;
    let result = response.get("error").unwrap_or(response);
    Some(result.get("message").unwrap_or(result).clone())
}

/// Removes the tags around each text block, and the labels around the output of a command.
pub(super) fn without_gemini_labels(output: &str, is_command: bool) -> Value {
    // Gemini CLI escapes any closing tag in a block, so each piece has one block, and its first tag is Gemini's.
    let mut pieces: Vec<&str> = output.split("\n</untrusted_context>").collect();
    let after_last_block = pieces.pop().unwrap_or_default();
    let blocks = pieces.into_iter().map(|piece| {
        // The tag may have attributes, such as `source="shell_remote"`.
        let (before, from_tag) = piece.split_once("<untrusted_context").unwrap_or_default();
        from_tag.split_once(">\n").map_or_else(|| piece.to_owned(), |(_, block)| format!("{before}{block}"))
    });
    let text = blocks.collect::<String>() + after_last_block;

    let command = if is_command { gemini_command_output(&text) } else { None };
    command.unwrap_or_else(|| text.into())
}

fn gemini_command_output(text: &str) -> Option<Value> {
    const NONE: &str = "(none)";

    // Earlier versions start with the command and its directory, and write every label.
    let mut output = match text.strip_prefix("Command: ") {
        Some(from_command) => from_command.split_once("\nDirectory: ")?.1.split_once("\nOutput: ")?.1,
        None => text.strip_prefix("Output: ")?,
    };
    let mut take_last_line = |label: &str| {
        let (before, line) = output.rsplit_once('\n')?;
        let value = line.strip_prefix(label)?;
        output = before;
        Some(value)
    };
    take_last_line("Process Group PGID: ");
    take_last_line("Background PIDs: ");
    let signal = take_last_line("Signal: ").filter(|signal| *signal != NONE);
    let exit_code = take_last_line("Exit Code: ").and_then(|code| code.parse().ok());

    let output = output.strip_suffix("\nError: (none)").unwrap_or(output);
    let output = if output == "(empty)" { "" } else { output };
    Some(match signal {
        // No exit code stands for a signal's name, so this line stays.
        Some(signal) => command_output(format!("{output}\nSignal: {signal}"), exit_code),
        None => command_output(output, exit_code),
    })
}

/// `LangChain` logs an exception as its `repr`, followed by its stack trace.
pub(super) fn without_langsmith_stack_trace(error: &str) -> Option<Value> {
    let (exception, _) = error.split_once(")Traceback (most recent call last):")?;
    let (class, arguments) = exception.split_once('(')?;
    let [message] = <[String; 1]>::try_from(shell::string_literals(arguments)).ok()?;
    // These two classes only carry a tool's error. Any other name, such as `TimeoutError`, may be the cause.
    let is_only_argument = arguments.starts_with(['\'', '"']) && arguments.ends_with(['\'', '"']);
    (matches!(class, "ToolException" | "McpError") && is_only_argument).then(|| message.into())
}

/// The Responses API has a list with the output and the outcome of each command in a `shell_call`.
pub(super) fn without_shell_call_outcomes(output: &Value) -> Option<Value> {
    let commands = output.as_array().filter(|commands| commands.iter().all(|it| it["outcome"].is_object()))?;
    let streams = commands.iter().flat_map(|it| [&it["stdout"], &it["stderr"]]).filter_map(Value::as_str);
    let printed: Vec<&str> = streams.filter(|text| !text.is_empty()).collect();

    let has_timed_out = commands.iter().any(|it| it["outcome"]["type"] == "timeout");
    let codes = commands.iter().filter_map(|it| it["outcome"]["exit_code"].as_i64());
    // Any failure counts, whichever command it was.
    let exit_code = if has_timed_out { Some(EXIT_TIMED_OUT) } else { codes.max_by_key(|code| code.unsigned_abs()) };
    Some(command_output(printed.join("\n"), exit_code))
}
