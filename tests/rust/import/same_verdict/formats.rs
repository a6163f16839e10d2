//! Writes a conversation as each client logs it. Every function names its source.

use serde_json::{Value, json};

use super::{Ending, Step};

pub(super) struct Format {
    pub name: &'static str,
    pub has_shell: bool,
    pub write: fn(&[Step]) -> String,
}

pub(super) const FORMATS: [Format; 12] = [
    Format { name: "Claude Code", has_shell: true, write: claude_code },
    Format { name: "Anthropic messages", has_shell: true, write: |steps| json!(anthropic_messages(steps)).to_string() },
    Format { name: "OpenAI chat", has_shell: false, write: openai_chat },
    Format { name: "OpenAI Responses", has_shell: true, write: openai_responses },
    Format { name: "Codex, with text", has_shell: true, write: |steps| codex_rollout(steps, CodexLog::Text) },
    Format { name: "Codex, with items", has_shell: true, write: |steps| codex_rollout(steps, CodexLog::Items) },
    Format { name: "Codex, with events", has_shell: true, write: |steps| codex_rollout(steps, CodexLog::Events) },
    Format { name: "codex exec", has_shell: true, write: codex_exec },
    Format { name: "Gemini CLI", has_shell: true, write: gemini_cli },
    Format { name: "Copilot CLI", has_shell: true, write: copilot_cli },
    Format { name: "Langfuse", has_shell: false, write: langfuse },
    Format { name: "LangSmith", has_shell: false, write: langsmith },
];

/// The records of each step, which gets its number.
fn each<const N: usize>(steps: &[Step], records: impl Fn(usize, &Step) -> [Value; N]) -> Vec<Value> {
    steps.iter().enumerate().flat_map(|(number, step)| records(number, step)).collect()
}

fn lines(records: impl IntoIterator<Item = Value>) -> String {
    records.into_iter().map(|record| record.to_string() + "\n").collect()
}

fn time(minute: usize, second: u8) -> String {
    format!("2026-03-01T12:{minute:02}:{second:02}.000Z")
}

fn blocks(kind: &str, texts: &[String]) -> Value {
    texts.iter().map(|text| json!({"type": kind, "text": text})).collect()
}

impl Ending {
    /// The texts that a client on MCP's TypeScript SDK gets: a result's blocks, or the message of an `McpError`.
    fn texts(&self) -> Vec<String> {
        match self {
            Self::Success(texts) | Self::ToolError(texts) => texts.clone(),
            Self::ProtocolError { code, message } => vec![format!("MCP error {code}: {message}")],
            Self::Timeout => vec!["MCP error -32001: Request timed out".to_owned()],
        }
    }

    fn text(&self) -> String {
        self.texts().join("\n")
    }

    const fn is_error(&self) -> bool {
        !matches!(self, Self::Success(_))
    }

    /// `None` if the server sent no result.
    fn mcp_result(&self) -> Option<Value> {
        let (Self::Success(texts) | Self::ToolError(texts)) = self else { return None };
        Some(json!({"content": blocks("text", texts), "isError": self.is_error()}))
    }

    /// `codex-rs/core/src/mcp_tool_call.rs` prints the error of `rmcp` in the debug form of `anyhow`.
    fn codex_error(&self, tool: &str) -> String {
        let cause = match self {
            Self::ProtocolError { code, message } => format!("Mcp error: {code}: {message}"),
            _ => "timed out awaiting tools/call after 60s".to_owned(),
        };
        format!("tool call error: tool call failed for `chat/{tool}`\n\nCaused by:\n    {cause}")
    }
}

/// Anthropic's Messages API, with the tools of Claude Code. That program's source is not public, so this follows its logs.
fn anthropic_messages(steps: &[Step]) -> Vec<Value> {
    each(steps, |id, step| {
        let (name, input, content, is_error) = match step {
            Step::Tool { name, arguments, ending } => {
                (format!("mcp__chat__{name}"), arguments.clone(), blocks("text", &ending.texts()), ending.is_error())
            }
            Step::Command { line, output, exit_code } => {
                let header = if *exit_code == 0 { String::new() } else { format!("Exit code {exit_code}\n") };
                ("Bash".to_owned(), json!({"command": line}), (header + output).trim_end().into(), *exit_code != 0)
            }
        };
        let result = json!({"type": "tool_result", "tool_use_id": id, "content": content, "is_error": is_error});
        [
            json!({"role": "assistant", "content": [{"type": "tool_use", "id": id, "name": name, "input": input}]}),
            json!({"role": "user", "content": [result]}),
        ]
    })
}

fn claude_code(steps: &[Step]) -> String {
    lines(anthropic_messages(steps).into_iter().enumerate().map(|(number, message)| {
        json!({"type": message["role"], "sessionId": "s", "timestamp": time(number, 0), "message": message})
    }))
}

/// `OpenAI`'s Chat Completions API, as an application fills it in.
fn openai_chat(steps: &[Step]) -> String {
    lines(each(steps, |id, step| {
        let Step::Tool { name, arguments, ending } = step else { unreachable!("this format has no shell") };
        let function = json!({"name": name, "arguments": arguments.to_string()});
        [
            json!({"role": "assistant", "tool_calls": [{"id": id, "type": "function", "function": function}]}),
            json!({"role": "tool", "tool_call_id": id, "content": ending.text()}),
        ]
    }))
}

/// The items `function_call` and `shell_call` of `OpenAI`'s Responses API.
fn openai_responses(steps: &[Step]) -> String {
    lines(each(steps, |id, step| match step {
        Step::Tool { name, arguments, ending } => [
            json!({"type": "function_call", "call_id": id, "name": name, "arguments": arguments.to_string()}),
            json!({"type": "function_call_output", "call_id": id, "output": ending.text()}),
        ],
        Step::Command { line, output, exit_code } => {
            let outcome = if *exit_code == 124 {
                json!({"type": "timeout"})
            } else {
                json!({"type": "exit", "exit_code": exit_code})
            };
            [
                json!({"type": "shell_call", "call_id": id, "action": {"commands": [line]}}),
                json!({"type": "shell_call_output", "call_id": id, "output": [{"stdout": output, "stderr": "", "outcome": outcome}]}),
            ]
        }
    }))
}

#[derive(Clone, Copy, PartialEq)]
enum CodexLog {
    /// The blocks are JSON in a string, and commands run in `exec_command`.
    Text,
    /// The blocks are content items, and commands run in `shell_command`.
    Items,
    /// Like `Text`, with the event `mcp_tool_call_end`.
    Events,
}

/// `McpToolOutput` and `ExecCommandToolOutput` in `codex-rs/core/src/tools/context.rs` of openai/codex.
fn codex_rollout(steps: &[Step], log: CodexLog) -> String {
    const HEADER: &str = "Wall time: 1.0012 seconds\nOutput:";

    let items = each(steps, |id, step| {
        let mut event = json!({"type": "token_count"});
        let (name, arguments, output) = match step {
            Step::Tool { name, arguments, ending } => {
                let result = ending.mcp_result();
                let texts = if result.is_some() { ending.texts() } else { vec![ending.codex_error(name)] };
                if log == CodexLog::Events {
                    let result = result.map_or_else(|| json!({"Err": texts[0]}), |result| json!({"Ok": result}));
                    let invocation = json!({"server": "chat", "tool": name, "arguments": arguments});
                    event =
                        json!({"type": "mcp_tool_call_end", "call_id": id, "invocation": invocation, "result": result});
                }
                let output = if log == CodexLog::Items {
                    blocks("input_text", &[vec![HEADER.to_owned()], texts].concat())
                } else {
                    format!("{HEADER}\n{}", blocks("text", &texts)).into()
                };
                (format!("mcp__chat__{name}"), arguments.clone(), output)
            }
            Step::Command { line, output, exit_code } if log == CodexLog::Items => {
                let output = format!("Exit code: {exit_code}\n{HEADER}\n{output}");
                ("shell_command".to_owned(), json!({"command": line}), output.into())
            }
            Step::Command { line, output, exit_code } => {
                let output = format!(
                    "Chunk ID: a1b2c{id}\nWall time: 1.0012 seconds\nProcess exited with code {exit_code}\n\
                     Original token count: 4\nOutput:\n{output}"
                );
                ("exec_command".to_owned(), json!({"cmd": line}), output.into())
            }
        };
        let call = json!({"type": "function_call", "call_id": id, "name": name, "arguments": arguments.to_string()});
        let output = json!({"type": "function_call_output", "call_id": id, "output": output});
        [("response_item", call), ("event_msg", event), ("response_item", output)]
            .map(|(kind, payload)| json!({"timestamp": time(id, 0), "type": kind, "payload": payload}))
    });
    lines([json!({"type": "session_meta", "payload": {"id": "s"}})].into_iter().chain(items))
}

/// The items of `codex-rs/exec/src/exec_events.rs` in openai/codex.
fn codex_exec(steps: &[Step]) -> String {
    let status = |has_failed| if has_failed { "failed" } else { "completed" };
    let items = each(steps, |id, step| {
        let item = match step {
            Step::Tool { name, arguments, ending } => {
                let result = ending.mcp_result().map(|result| json!({"content": result["content"]}));
                let error = result.is_none().then(|| json!({"message": ending.codex_error(name)}));
                json!({"id": id, "type": "mcp_tool_call", "server": "chat", "tool": name, "arguments": arguments,
                    "result": result, "error": error, "status": status(ending.is_error())})
            }
            Step::Command { line, output, exit_code } => json!({"id": id, "type": "command_execution", "command": line,
                "aggregated_output": output, "exit_code": exit_code, "status": status(*exit_code != 0)}),
        };
        [json!({"type": "item.completed", "item": item})]
    });
    lines([json!({"type": "thread.started", "thread_id": "s"})].into_iter().chain(items))
}

/// `mcp-tool.ts`, `mcp-client.ts` and `shell.ts` in `packages/core/src/tools` of google-gemini/gemini-cli.
fn gemini_cli(steps: &[Step]) -> String {
    let untrusted = |text: &str| format!("<untrusted_context>\n{text}\n</untrusted_context>");
    let messages = each(steps, |id, step| {
        let (name, args, response) = match step {
            Step::Tool { name, arguments, ending } if ending.is_error() => {
                let result = ending
                    .mcp_result()
                    .unwrap_or_else(|| json!({"error": {"message": ending.text(), "isError": true}}));
                let call = json!({"name": name, "args": arguments});
                let parts = json!([{"functionResponse": {"name": name, "response": result}}]);
                let error =
                    format!("MCP tool '{name}' reported tool error for function call: {call} with response: {parts}");
                (format!("mcp_chat_{name}"), arguments.clone(), json!({"error": error}))
            }
            Step::Tool { name, arguments, ending } => {
                let texts: Vec<String> = ending.texts().iter().map(|text| untrusted(text)).collect();
                (format!("mcp_chat_{name}"), arguments.clone(), json!({"output": texts.join("\n")}))
            }
            Step::Command { line, output, exit_code } => {
                let output = if output.is_empty() { "(empty)" } else { output };
                let code = if *exit_code == 0 { String::new() } else { format!("\nExit Code: {exit_code}") };
                let output = untrusted(&format!("Output: {output}{code}\nProcess Group PGID: 410{id}"));
                ("run_shell_command".to_owned(), json!({"command": line}), json!({"output": output}))
            }
        };
        let status = if response["error"].is_null() { "success" } else { "error" };
        let result = json!([{"functionResponse": {"id": id, "name": name, "response": response}}]);
        let call = json!({"id": id, "name": name, "args": args, "result": result, "status": status});
        [
            json!({"id": format!("m{id}"), "timestamp": time(id, 0), "type": "gemini", "content": "", "toolCalls": [call]}),
        ]
    });
    json!({"sessionId": "s", "messages": messages}).to_string()
}

/// The source of Copilot CLI is not public. The footer is from published sessions, and the label from third-party notes.
fn copilot_cli(steps: &[Step]) -> String {
    let events = each(steps, |id, step| {
        let (name, arguments, text, is_error) = match step {
            Step::Tool { name, arguments, ending } => {
                (format!("chat-{name}"), arguments.clone(), ending.text(), ending.is_error())
            }
            Step::Command { line, output, exit_code } => {
                let subject = if id % 2 == 0 { "exited" } else { "shellId: 0 completed" };
                let text = format!("{output}\n<{subject} with exit code {exit_code}>");
                ("bash".to_owned(), json!({"command": line}), text.trim_start().to_owned(), false)
            }
        };
        let end = if is_error {
            json!({"toolCallId": id, "success": false, "error": {"message": format!("MCP server 'chat': {text}")}})
        } else {
            json!({"toolCallId": id, "success": true, "result": {"content": text}})
        };
        let start = json!({"toolCallId": id, "toolName": name, "arguments": arguments});
        [
            json!({"type": "tool.execution_start", "timestamp": time(id, 0), "data": start}),
            json!({"type": "tool.execution_complete", "timestamp": time(id, 1), "data": end}),
        ]
    });
    lines([json!({"type": "session.start", "data": {"sessionId": "s"}})].into_iter().chain(events))
}

/// The observations of Langfuse's public API, with an exception's text as `statusMessage`.
fn langfuse(steps: &[Step]) -> String {
    let observations = each(steps, |id, step| {
        let Step::Tool { name, arguments, ending } = step else { unreachable!("this format has no shell") };
        let (level, field) = if ending.is_error() { ("ERROR", "statusMessage") } else { ("DEFAULT", "output") };
        [json!({"id": format!("o{id}"), "traceId": "s", "type": "TOOL", "name": name, "input": arguments,
            "startTime": time(id, 0), "endTime": time(id, 1), "level": level, field: ending.text()})]
    });
    json!({"id": "s", "observations": observations}).to_string()
}

/// The runs of `langchain_core/tracers/core.py` in langchain-ai/langchain, whose `_get_stacktrace` writes the error.
fn langsmith(steps: &[Step]) -> String {
    lines(each(steps, |id, step| {
        let Step::Tool { name, arguments, ending } = step else { unreachable!("this format has no shell") };
        let text = ending.text();
        let (field, value) = if ending.is_error() {
            let literal = text.replace('\\', r"\\").replace('\'', r"\'").replace('\n', r"\n");
            let trace = "Traceback (most recent call last):\n\n\n  File \"base.py\", line 9, in run\n\n\n";
            (
                "error",
                json!(format!("ToolException('{literal}'){trace}langchain_core.tools.base.ToolException: {text}")),
            )
        } else {
            ("outputs", json!({"output": text}))
        };
        [json!({"id": format!("r{id}"), "trace_id": "s", "run_type": "tool", "name": name, "inputs": arguments,
            "start_time": time(id, 0), "end_time": time(id, 1), field: value})]
    }))
}
