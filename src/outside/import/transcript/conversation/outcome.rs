//! Reads how a write ended, from its result and from what was asked.

use super::Write;
use crate::evidence::classifier::text;
use crate::import::failure::command::Output;
use crate::import::task::Outcome;
use crate::import::transcript::ToolResult;
use crate::import::{access, failure};

impl Write {
    pub(super) fn outcome(&self, result: &ToolResult) -> Outcome {
        if let Some(step) = &self.command {
            return step.outcome(Output { is_whole: self.call.end.is_none(), ..result.output() });
        }
        let outcome = failure::of_tool_result(&result.text, result.is_error);
        if outcome.is_success() {
            outcome
        } else if !result.is_error && (self.only_quotes_error(&result.text) || self.reports_progress(result, outcome)) {
            Outcome::SUCCESS
        } else if !outcome.is_ambiguous() && failure::names_other_step(&result.text, &self.operation) {
            Outcome::Declined
        } else {
            outcome
        }
    }

    /// Whether the error words are the call's own, such as the title of a bug report.
    fn only_quotes_error(&self, result: &str) -> bool {
        self.call.arguments.as_ref().is_some_and(|arguments| {
            failure::of_tool_result(&failure::without_echoes(result, &arguments.to_map()), false).is_success()
        })
    }

    /// Whether "running" is the answer that the tool was asked for.
    fn reports_progress(&self, result: &ToolResult, outcome: Outcome) -> bool {
        let is_running = outcome == Outcome::TimedOut && text::named_failure(&result.text).is_none();
        is_running && !result.text.contains("timeout") && access::reports_status(&self.operation)
    }
}
