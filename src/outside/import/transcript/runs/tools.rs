//! Decides which steps of an agent, as traced by Langfuse or `LangSmith`, are tool calls.
//!
//! Most exports *mark* a tool's step with the type `tool`. Others log it as a general `SPAN`, like the framework's own
//! steps. [`StepKind::of`] classifies each step as it is read, and [`TracedSteps::tool_names`] decides at the end.
//!
//! For example, a span named `create_order` is a `WriteSpan`. In an export without marked steps, it is a tool call.
//! A span whose name suggests no write, such as `sync_ledger`, is a `FunctionSpan`, and needs more evidence.

use std::collections::HashSet;

use serde_json::Value;

use super::{StepKind, TracedStep, TracedSteps};
use crate::evidence::words;
use crate::import::access::{self, Access};
use crate::import::options::TrackedOptions;
use crate::import::tool::parse_named_arguments;

impl StepKind {
    /// `run_type` is in lower case in `LangSmith`, and in upper case in Langfuse.
    pub(super) fn of(run_type: &str, record: &Value, options: &TrackedOptions) -> Self {
        match run_type {
            "tool" | "TOOL" => return Self::MarkedTool,
            "llm" | "GENERATION" => return Self::Model,
            _ => {}
        }
        // `--match` makes any other step a tool.
        if let Some(name) = record["name"].as_str()
            && options.any_match_pattern(|pattern| pattern.matches_tool(name, &Value::Null))
        {
            return Self::MarkedTool;
        }
        match run_type {
            "SPAN" if is_write_span(record) => Self::WriteSpan,
            // A span that gets the whole conversation is a step of the framework, not a tool.
            "SPAN" if !parse_named_arguments(record["input"].clone()).contains_key("messages") => Self::FunctionSpan,
            _ => Self::Other,
        }
    }
}

/// Whether a general span looks like a tool that writes, and not like one of the framework's own steps, such as
/// `ChannelWrite<...>` or `agent.update-13`.
fn is_write_span(span: &Value) -> bool {
    let full_name = span["name"].as_str().unwrap_or_default();
    let name = full_name.rsplit(['.', ':']).next().unwrap_or_default();
    if full_name.contains(['<', '>']) || !Access::name_suggests_write(name) {
        return false;
    }

    let mut words = words::split(name);
    words.retain(|word| word.starts_with(char::is_alphabetic));
    let arguments = parse_named_arguments(span["input"].clone());
    if arguments.is_empty() {
        // The name alone must convince: `send_report` does, and `update-13` does not.
        return words.len() > 1 && access::starts_with_write(&words);
    }
    !arguments.contains_key("messages")
}

impl TracedSteps {
    /// The names of the steps that count as tool calls. If one span counts, so do all others with its name.
    ///
    /// A general span counts if a model asked for that tool, and the tool has no marked step. Otherwise:
    ///
    /// | Span | The export marks some tools | The export marks none |
    /// |---|---|---|
    /// | `WriteSpan` | Counts if it failed | Counts |
    /// | `FunctionSpan` | Does not count | Counts if it failed, and looks like a function call |
    ///
    /// This heuristic favours failed spans, because a failure may lead to a retry, and so to a duplicate.
    pub(super) fn tool_names(&self) -> HashSet<&str> {
        let mut names = self.marked_tool_names();
        let export_marks_tools = !names.is_empty();

        let unmarked_requested_tools: Vec<&String> = self
            .call_ids_by_requested_tool
            .keys()
            .filter(|tool| !names.iter().any(|name| is_named_after(name, tool)))
            .collect();
        let was_requested =
            |step: &TracedStep| unmarked_requested_tools.iter().any(|tool| is_named_after(step.name(), tool));

        for step in &self.all {
            let is_tool = match step.kind {
                StepKind::WriteSpan => !export_marks_tools || step.has_error_level || was_requested(step),
                StepKind::FunctionSpan => was_requested(step) || (!export_marks_tools && step.is_failed_function()),
                _ => false,
            };
            if is_tool {
                names.insert(step.name());
            }
        }
        names
    }

    pub(super) fn marked_tool_names(&self) -> HashSet<&str> {
        self.all.iter().filter(|step| step.kind == StepKind::MarkedTool).map(TracedStep::name).collect()
    }
}

impl TracedStep {
    /// Whether the step failed, has arguments, and is named like a function, such as `sync_ledger`.
    fn is_failed_function(&self) -> bool {
        let is_snake_case = self.name().contains('_') && !self.name().contains(['<', ' ']);
        self.has_error_level && is_snake_case && !parse_named_arguments(self.input.value()).is_empty()
    }
}

/// Whether two names mean the same tool. Either may have a prefix: the step `execute_tool pay` matches the tool
/// `pay`, and the step `pay` matches the tool `shop_pay`.
pub(super) fn is_named_after(step: &str, tool: &str) -> bool {
    step.split(|letter: char| !letter.is_alphanumeric() && !"_-".contains(letter)).any(|part| part == tool)
        || step.ends_with(tool)
        || (!step.is_empty() && tool.ends_with(step))
}
