//! The options that override the importer's conventions.

use clap::Args;
use retryscope_core::model::text::matches_pattern;
use serde_json::Value;

use super::format::LogFormat;
use super::pattern::Pattern;
use super::task::Task;
use super::unmatched::{MatchedValues, OptionValue};
use crate::evidence::access::{self, Access};

// Which calls to import. clap would use a doc comment here as the command's description.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Selection")]
pub struct Selection {
    /// Only these calls: "POST /orders*", a name, or attribute=value
    #[arg(long = "match", value_name = "PATTERN")]
    pub calls: Vec<Pattern>,
    /// The spans that count as effects, such as "INSERT orders"
    #[arg(long = "effect", value_name = "PATTERN")]
    pub effects: Vec<Pattern>,
    /// The field that holds the idempotency key, or "none"
    #[arg(long = "key-attribute", value_name = "NAME")]
    pub key: Option<String>,
    /// Only this trace, conversation, task or agent number
    #[arg(long, value_name = "ID")]
    pub trace: Option<String>,
}

/// All options of an import. The default relies on conventions alone.
#[derive(Clone, Debug, Default)]
pub struct Options {
    pub selection: Selection,
    /// The attribute or argument whose value identifies a task, such as `order.id`.
    pub task_field: Option<String>,
    /// Tool names or shell commands that write. `*` matches any text.
    pub write_tools: Vec<String>,
    /// Tool names or shell commands that are safe to repeat. [`Options::write_tools`] takes precedence.
    pub read_tools: Vec<String>,
    /// Leaves credentials in findings and runs. By default, those that are recognised are masked.
    pub show_secrets: bool,
}

impl Options {
    /// Whether `--read-tool` names an operation, and `--write-tool` does not.
    pub(super) fn declares_safe_to_repeat(&self, operation: &str) -> bool {
        let names = [operation, access::base_name(operation)];
        let matches = |pattern: &String| names.iter().any(|name| matches_pattern(pattern, name));
        self.read_tools.iter().any(matches) && !self.write_tools.iter().any(matches)
    }
}

/// The options of one import. It tracks which of their values have matched, to report those that matched nothing.
#[derive(Debug, Default)]
pub(super) struct TrackedOptions {
    pub given: Options,
    pub matched: MatchedValues,
}

impl TrackedOptions {
    pub(super) fn new(given: Options) -> Self {
        Self { given, matched: MatchedValues::default() }
    }

    /// Whether the user passed `--match`.
    pub(super) const fn has_match_option(&self) -> bool {
        !self.given.selection.calls.is_empty()
    }

    /// Whether the user passed `--effect`.
    pub(super) const fn has_effect_option(&self) -> bool {
        !self.given.selection.effects.is_empty()
    }

    /// The name of the field that holds the idempotency key, if the user gave one with `--key-attribute`.
    pub(super) fn key_field_name(&self) -> Option<&str> {
        self.given.selection.key.as_deref()
    }

    /// Whether the user passed `--key-attribute`.
    pub(super) const fn has_key_option(&self) -> bool {
        self.given.selection.key.is_some()
    }

    /// Whether a tool or command reads or writes, if `--write-tool` or `--read-tool` matches one of its names.
    pub(super) fn declared_access(&self, names: &[&str]) -> Option<Access> {
        let matches = |pattern: &String| names.iter().any(|name| matches_pattern(pattern, name));
        // A mistyped `--write-tool` could hide a duplicate, so its matches are tracked. A mistyped `--read-tool` hides
        // nothing.
        let is_write_tool =
            self.matched.matches_any_and_record(OptionValue::WriteTool, &self.given.write_tools, matches);
        if is_write_tool {
            Some(Access::Create)
        } else if self.given.read_tools.iter().any(matches) {
            Some(Access::Read)
        } else {
            None
        }
    }

    /// Whether `matches` holds for any pattern of `--match`. The matching patterns are remembered, because the import
    /// warns about a pattern that never matched.
    pub(super) fn matches_any_pattern_and_record(&self, matches: impl Fn(&Pattern) -> bool) -> bool {
        self.matched.matches_any_and_record(OptionValue::Match, &self.given.selection.calls, matches)
    }

    /// Whether `--match` allows a task of an event log or a saved run.
    pub(super) fn selects_task(&self, task: &Task) -> bool {
        if !self.has_match_option() {
            return true;
        }
        // An event log records no HTTP methods or paths.
        if task.format == LogFormat::EventLog && self.selects_only_requests() {
            return false;
        }
        let arguments: Vec<Value> = task.calls.iter().map(|call| call.argument_map().into()).collect();
        self.matches_any_pattern_and_record(|pattern| {
            arguments.iter().any(|arguments| pattern.matches_task(&task.operation, arguments))
        })
    }

    /// Whether `--match` is given, and has only patterns such as `POST /orders`.
    pub(super) fn selects_only_requests(&self) -> bool {
        let patterns = &self.given.selection.calls;
        !patterns.is_empty() && patterns.iter().all(|pattern| matches!(pattern, Pattern::Http(..)))
    }

    /// Whether `--trace` is absent, or is a prefix of this trace or conversation id, ignoring case.
    pub(super) fn selects_trace(&self, id: &str) -> bool {
        let Some(prefix) = &self.given.selection.trace else { return true };
        id.get(..prefix.len()).is_some_and(|start| start.eq_ignore_ascii_case(prefix))
    }
}
