//! Classifies one step of an agent, as traced by Langfuse or `LangSmith`.
//!
//! If a step is not [marked](super) as a tool's, only its name and input suggest whether it could be one:
//!
//! | General span | Kind | Later counts as a tool call |
//! |---|---|---|
//! | `create_order` | `WriteSpan` | By its name alone, if the export marks no tools |
//! | `sync_ledger`, `ChannelWrite<...>` | `FunctionSpan` | Only with more evidence, such as a model that asked for it |
//! | Any span with the argument `messages` | `Other` | Never |

use serde_json::Value;

use crate::evidence::access::{self, Access};
use crate::evidence::words;
use crate::import::format::LogFormat;
use crate::import::input::item::trim_punctuation;
use crate::import::options::TrackedOptions;
use crate::import::tool::parse_named_arguments;

const LANGFUSE_TYPES: [&str; 10] =
    ["TOOL", "SPAN", "GENERATION", "EVENT", "AGENT", "CHAIN", "RETRIEVER", "EVALUATOR", "EMBEDDING", "GUARDRAIL"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StepKind {
    /// A step with the type of a tool, or one that `--match` names.
    MarkedTool,
    /// A general span that is named like a write, such as `create_order`.
    WriteSpan,
    /// Any other general span that could be a tool, such as `sync_ledger`.
    FunctionSpan,
    Model,
    Other,
    /// The step is known only from a *patch*: a record that completes another record, and has no type.
    Unknown,
}

/// `None` if the record is not a step.
pub(super) fn format_and_kind(record: &Value, options: &TrackedOptions) -> Option<(LogFormat, StepKind)> {
    if let Some(run_type) = record["run_type"].as_str() {
        return Some((LogFormat::LangSmith, StepKind::of(run_type, record, options)));
    }
    let Some(logged_type) = record["type"].as_str() else {
        // A record without any type is a patch.
        return Some((LogFormat::LangSmith, StepKind::Unknown));
    };

    let langfuse_type = trim_punctuation(logged_type).to_uppercase();
    if !LANGFUSE_TYPES.contains(&langfuse_type.as_str()) {
        return None;
    }
    Some((LogFormat::Langfuse, StepKind::of(&langfuse_type, record, options)))
}

impl StepKind {
    /// `run_type` is in lower case in `LangSmith`, and in upper case in Langfuse.
    fn of(run_type: &str, record: &Value, options: &TrackedOptions) -> Self {
        match run_type {
            "tool" | "TOOL" => return Self::MarkedTool,
            "llm" | "GENERATION" => return Self::Model,
            _ => {}
        }
        // With `--match NAME`, the user says that a step is a tool. No arguments are passed, so only names match.
        // The match is recorded, because the import warns about a pattern that never matched.
        if let Some(name) = record["name"].as_str()
            && options.matches_any_pattern_and_record(|pattern| pattern.matches_tool(name, &Value::Null))
        {
            return Self::MarkedTool;
        }
        if run_type == "SPAN" { Self::of_general_span(record) } else { Self::Other }
    }

    fn of_general_span(span: &Value) -> Self {
        let arguments = parse_named_arguments(span["input"].clone());
        // A span that gets the whole conversation is a step of the framework, not a tool.
        if arguments.contains_key("messages") {
            return Self::Other;
        }

        let full_name = span["name"].as_str().unwrap_or_default();
        // The framework generates names such as `ChannelWrite<...>`, so their words are no evidence of a write.
        if full_name.contains(['<', '>']) {
            return Self::FunctionSpan;
        }
        // In `email.render`, only `render` says what the function does.
        let name = full_name.rsplit(['.', ':']).next().unwrap_or_default();
        if !Access::name_suggests_write(name) {
            return Self::FunctionSpan;
        }
        // Without arguments, the name is the only evidence, so it must pass a stricter test.
        if arguments.is_empty() && !is_write_verb_with_object(name) {
            return Self::FunctionSpan;
        }
        Self::WriteSpan
    }
}

/// True for `send_report`, but false for `report_send` and `update-13`.
fn is_write_verb_with_object(name: &str) -> bool {
    let mut words = words::split(name);
    words.retain(|word| word.starts_with(char::is_alphabetic));
    words.len() > 1 && access::starts_with_write(&words)
}
