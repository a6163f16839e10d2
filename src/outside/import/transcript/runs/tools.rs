//! Decides which steps of an agent, as traced by Langfuse or `LangSmith`, are tool calls.
//!
//! Most exports *mark* a tool's step with the type `tool`. Others log it as a general `SPAN`, like the framework's own
//! steps. Whether such a span is a tool call depends on the rest of the export.
//!
//! For example, a span named `create_order` is a `WriteSpan`. In an export without marked steps, it is a tool call.
//! A span whose name suggests no write, such as `sync_ledger`, is a `FunctionSpan`, and needs more evidence.

use std::collections::HashSet;

use super::{StepKind, TracedStep, TracedSteps};
use crate::import::tool::parse_named_arguments;

impl TracedSteps {
    /// The names of the steps that count as tool calls. If one span counts, so do all others with its name.
    pub(super) fn tool_names(&self) -> HashSet<&str> {
        let marked_tools = self.marked_tool_names();
        let export_marks_tools = !marked_tools.is_empty();

        // A model's output names the tools that it requested. If it requested `pay`, and no marked step has that name,
        // a general span named `pay` is taken for the call.
        let is_marked = |tool: &str| marked_tools.iter().any(|name| is_named_after(name, tool));
        let unmarked_requested_tools: Vec<&String> =
            self.call_ids_by_requested_tool.keys().filter(|tool| !is_marked(tool)).collect();

        let tool_calls = self.all.iter().filter(|step| match step.kind {
            StepKind::MarkedTool => true,
            StepKind::WriteSpan | StepKind::FunctionSpan => {
                step.looks_like_tool_call(export_marks_tools)
                    || unmarked_requested_tools.iter().any(|tool| is_named_after(step.name(), tool))
            }
            StepKind::Model | StepKind::Other | StepKind::Unknown => false,
        });
        tool_calls.map(TracedStep::name).collect()
    }

    /// Keeps only the tool calls and the model's steps, which together make up the conversation.
    ///
    /// One call of `pay` may be logged both as a marked step and as a general span. To count it only once, a tool's
    /// general spans are kept only if the tool has no marked steps.
    pub(super) fn drop_spans_that_are_not_tool_calls(&mut self) {
        let marked_tools = self.marked_tool_names();
        let tools_without_marked_steps: HashSet<String> =
            self.tool_names().difference(&marked_tools).map(|name| (*name).to_owned()).collect();
        self.all.retain(|step| {
            matches!(step.kind, StepKind::MarkedTool | StepKind::Model)
                || tools_without_marked_steps.contains(step.name())
        });
    }

    fn marked_tool_names(&self) -> HashSet<&str> {
        self.all.iter().filter(|step| step.kind == StepKind::MarkedTool).map(TracedStep::name).collect()
    }
}

impl TracedStep {
    /// Guesses whether a general span is a tool call. The guess favours failed spans, because a failure may lead to a
    /// retry, and so to a duplicate.
    fn looks_like_tool_call(&self, export_marks_tools: bool) -> bool {
        let is_named_like_write = self.kind == StepKind::WriteSpan;
        let has_failed = self.has_error_level;
        if export_marks_tools {
            // This export would normally have marked a tool, so the span needs both signs.
            return is_named_like_write && has_failed;
        }
        is_named_like_write || (has_failed && self.looks_like_function_call())
    }

    /// Whether the step has arguments, and a name such as `sync_ledger`. A name that the framework generates, such as
    /// `ChannelWrite<my_node>`, does not count.
    fn looks_like_function_call(&self) -> bool {
        let is_snake_case = self.name().contains('_') && !self.name().contains(['<', ' ']);
        is_snake_case && !parse_named_arguments(self.input.value()).is_empty()
    }
}

/// Whether a step's name means the tool that a model requested.
pub(super) fn is_named_after(step: &str, tool: &str) -> bool {
    // The tool's name may be one word of the step's: the step `pay (retry)` matches the tool `pay`.
    let mut words_of_step = step.split(|letter: char| !letter.is_alphanumeric() && !"_-".contains(letter));
    if words_of_step.any(|word| word == tool) {
        return true;
    }
    // Either name may have a prefix that the other lacks, as with `shop_pay` and `pay`.
    step.ends_with(tool) || (!step.is_empty() && tool.ends_with(step))
}
