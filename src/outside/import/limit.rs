//! The limits that keep the work for one call in proportion to its size.
//!
//! What lies beyond such a limit is not examined, and may hide a write or a retry. Each call that reaches one is
//! therefore reported, and `--check` does not pass.

use std::collections::BTreeMap;
use std::fmt::{self, Display};

use retryscope_core::model::number::{counted, thousands};

use super::source_file::SourceFile;
use crate::evidence::json_size::{OBJECTS_MAX, VALUES_MAX};

/// How many different writes in one command line are followed.
pub(super) const WRITES_MAX: usize = 16;
/// How deeply wrappers, inline scripts and command substitutions may be nested.
pub(super) const SHELL_DEPTH_MAX: usize = 8;
/// How many words and operators one command line may have.
pub(super) const WORDS_MAX: usize = 500_000;
/// How many clients are examined among an unknown program's arguments, such as `curl` in `mytool curl`.
pub(super) const CLIENTS_MAX: usize = 12;
/// By what factor variables, or scripts that are run again, may lengthen a command line.
pub(super) const GROWTH_MAX: usize = 16;
/// How many wrappers around a tool's result are removed.
pub(super) const RESULT_DEPTH_MAX: usize = 8;
/// How many spans that only wrap a call are read.
pub(super) const SPAN_DEPTH_MAX: usize = 16;
/// How many of a span's own attributes are kept.
pub(super) const ATTRIBUTES_MAX: usize = 40;
/// How many calls are tried for a server's span whose parent is not in the log.
pub(super) const CALLERS_MAX: usize = 32;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Limit {
    Writes,
    /// A span is one call, so only the first write of its command line is followed.
    WritesInSpan,
    ShellDepth,
    Words,
    Clients,
    Growth,
    /// The arguments are JSON in a string, and are too deep or too large to parse.
    ArgumentSize,
    ResultDepth,
    SpanDepth,
    Attributes,
    Callers,
    /// A call that may have taken effect was not compared in full with every call that may be its retry.
    Comparisons,
}

impl Limit {
    /// What the user can do to get a complete check.
    const fn remedy(self) -> &'static str {
        match self {
            Self::Writes | Self::WritesInSpan | Self::ShellDepth | Self::Words | Self::Clients | Self::Growth => {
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

/// Completes "reached the limit of".
impl Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Writes => write!(f, "{WRITES_MAX} writes in one command line"),
            Self::WritesInSpan => f.write_str("one write in the command line of a span"),
            Self::ShellDepth => write!(f, "{SHELL_DEPTH_MAX} nested wrappers or substitutions"),
            Self::Words => write!(f, "{} words in one command line", thousands(WORDS_MAX as u64)),
            Self::Clients => write!(f, "{CLIENTS_MAX} client programs among the arguments of one command"),
            Self::Growth => write!(f, "variables and scripts that make a command line {GROWTH_MAX} times as long"),
            // The limit on nesting is that of `serde_json`.
            Self::ArgumentSize => write!(f, "127 levels of nesting, {} in the arguments", json_size_text()),
            Self::ResultDepth => write!(f, "{RESULT_DEPTH_MAX} wrappers around a result"),
            Self::SpanDepth => write!(f, "{SPAN_DEPTH_MAX} nested spans around one request"),
            Self::Attributes => write!(f, "{ATTRIBUTES_MAX} identifying attributes on one span"),
            Self::Callers => write!(f, "{CALLERS_MAX} possible callers of a span without a parent"),
            Self::Comparisons => f.write_str("the search for a retry"),
        }
    }
}

/// A call that reached a limit.
#[derive(Clone, Copy, Debug)]
pub(super) struct LimitHit {
    pub limit: Limit,
    /// The index of its file.
    pub file: usize,
    /// The line of the call in that file, or 0 if it is unknown.
    pub line: usize,
}

/// One warning for each file and limit.
pub(super) fn warnings(reached: &[LimitHit], files: &[SourceFile]) -> Vec<String> {
    let mut lines: BTreeMap<(usize, Limit), Vec<usize>> = BTreeMap::new();
    for call in reached {
        lines.entry((call.file, call.limit)).or_default().push(call.line);
    }
    let warning = |((file, limit), lines): ((usize, Limit), Vec<usize>)| {
        let first_line = lines.iter().filter(|line| **line > 0).min();
        let line = first_line.map(|line| format!(":{line}")).unwrap_or_default();
        let calls = counted(lines.len(), "call");
        format!(
            "{}{line}: Not checked in full: {calls} reached the limit of {limit}. {}",
            files[file].name,
            limit.remedy()
        )
    };
    lines.into_iter().map(warning).collect()
}
