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

    /// A tool may be logged both as a marked step and as a general span. To count its calls only once, its general
    /// spans are kept only if it has no marked steps.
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
