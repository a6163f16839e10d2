//! Limits on how much work the import spends on one logged tool call or request.
//!
//! For example, an agent runs a shell line with 17 writes, and the import examines only the first 16. The unexamined
//! part may hide a duplicate. So the user is warned, and `import --check`, the mode for CI, does not pass.

use std::collections::BTreeMap;
use std::fmt::{self, Display};

use retryscope_core::model::number::{counted, thousands};

use super::source_file::SourceFile;
use crate::evidence::json_size::{OBJECTS_MAX, VALUES_MAX};

/// The most different writes that are examined in one command line.
pub(super) const WRITES_MAX: usize = 16;
/// How deeply commands may be nested in other commands, by a wrapper such as `sudo`, a substitution `$(...)`, a
/// function or a loop.
pub(super) const SHELL_DEPTH_MAX: usize = 8;
/// How many words and operators one command line may have.
pub(super) const TOKENS_MAX: usize = 500_000;
/// An unknown program may run a known client program, as in `mytool curl URL`. At most this many client names are
/// examined among one program's arguments.
pub(super) const CLIENTS_MAX: usize = 12;
/// The import expands the variables in a command line, and parses each nested script again. The text that it processes
/// in this way may be this many times as long as the line.
pub(super) const EXPANSION_FACTOR_MAX: usize = 16;
/// The most JSON wrappers, such as `{"content": ...}`, that are removed from a tool's result.
pub(super) const RESULT_DEPTH_MAX: usize = 8;
/// A request's span may be nested in other spans, such as an SDK's and a tool's. This is the most levels that are read.
pub(super) const SPAN_DEPTH_MAX: usize = 16;
/// The most identifying attributes, such as `order.id`, that are kept for one span.
pub(super) const ATTRIBUTES_MAX: usize = 40;
/// If a server's span has no parent in the log, the import looks for the call that caused the span. This is the most
/// candidates that it compares.
pub(super) const CANDIDATE_CALLS_MAX: usize = 32;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Limit {
    Writes,
    /// A span logs a command line with several writes. The import examines only one write for each span.
    WritesInSpan,
    ShellDepth,
    Tokens,
    Clients,
    Expansion,
    /// The arguments are JSON in a string, and are too deep or too large to parse.
    ArgumentSize,
    ResultDepth,
    SpanDepth,
    Attributes,
    /// An ancestor of a span is missing, and more than [`CANDIDATE_CALLS_MAX`] calls could have caused it.
    Callers,
    /// The search for the retry of a failed call stopped before it had compared every candidate.
    Comparisons,
}

impl Limit {
    /// What the user can do to get a complete check.
    const fn remedy(self) -> &'static str {
        match self {
            Self::Writes | Self::WritesInSpan | Self::ShellDepth | Self::Tokens | Self::Clients | Self::Expansion => {
                "Read the command, and pass --read-tool if it is safe to repeat."
            }
            Self::ArgumentSize | Self::ResultDepth => "Read the call, and pass --read-tool if it is safe to repeat.",
            Self::SpanDepth | Self::Attributes | Self::Callers => "Check the service for a second effect.",
            Self::Comparisons => "Pass --task-field to name the argument or attribute that identifies a task.",
        }
    }
}

/// The size limit of one JSON value, in words for a message.
pub(super) fn json_size_text() -> String {
    format!("{} objects or {} values", thousands(OBJECTS_MAX as u64), thousands(VALUES_MAX as u64))
}

/// The text that follows "reached the limit of".
impl Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Writes => write!(f, "{WRITES_MAX} writes in one command line"),
            Self::WritesInSpan => f.write_str("one write in the command line of a span"),
            Self::ShellDepth => write!(f, "{SHELL_DEPTH_MAX} nested wrappers, substitutions or loops"),
            Self::Tokens => write!(f, "{} words in one command line", thousands(TOKENS_MAX as u64)),
            Self::Clients => write!(f, "{CLIENTS_MAX} client programs among the arguments of one command"),
            Self::Expansion => {
                write!(f, "variables and scripts that make a command line {EXPANSION_FACTOR_MAX} times as long")
            }
            // The limit on nesting is that of `serde_json`.
            Self::ArgumentSize => write!(f, "127 levels of nesting, {} in the arguments", json_size_text()),
            Self::ResultDepth => write!(f, "{RESULT_DEPTH_MAX} wrappers around a result"),
            Self::SpanDepth => write!(f, "{SPAN_DEPTH_MAX} nested spans around one request"),
            Self::Attributes => write!(f, "{ATTRIBUTES_MAX} identifying attributes on one span"),
            Self::Callers => write!(f, "{CANDIDATE_CALLS_MAX} possible callers of a span without a parent"),
            Self::Comparisons => f.write_str("the search for a retry"),
        }
    }
}

/// A call that reached a limit.
#[derive(Clone, Copy, Debug)]
pub(super) struct LimitHit {
    pub limit: Limit,
    pub file_index: usize,
    /// The line of the call in that file, or 0 if it is unknown.
    pub line: usize,
}

/// One warning for each file and limit.
pub(super) fn warnings(hits: &[LimitHit], files: &[SourceFile]) -> Vec<String> {
    let mut lines: BTreeMap<(usize, Limit), Vec<usize>> = BTreeMap::new();
    for hit in hits {
        lines.entry((hit.file_index, hit.limit)).or_default().push(hit.line);
    }
    let warning = |((file_index, limit), lines): ((usize, Limit), Vec<usize>)| {
        let first_line = lines.iter().filter(|line| **line > 0).min();
        let line = first_line.map_or_default(|line| format!(":{line}"));
        let calls = counted(lines.len(), "call");
        format!(
            "{}{line}: Not checked in full: {calls} reached the limit of {limit}. {}",
            files[file_index].name,
            limit.remedy()
        )
    };
    lines.into_iter().map(warning).collect()
}
