//! The reasons why a file cannot be imported.

use std::{fmt, io};

use retryscope_core::model::json;
use retryscope_core::model::number::{counted, thousands};
use retryscope_core::model::text::reason;

use super::memory::{CALL_WEIGHT, RECORDS_MAX, TEXT_BYTES_MAX, TRACED_STEP_WEIGHT};

/// The largest file that is read without `--trace`, in bytes.
pub const FILE_BYTES_MAX: u64 = 4 << 30;

/// Why a file cannot be imported. The message does not include the file's name.
#[derive(Debug)]
pub enum ImportError {
    Io(io::Error),
    /// Invalid JSON or an invalid value, with its position.
    Invalid(json::Error),
    /// A format that is not read, and how to convert it.
    Unsupported {
        found: &'static str,
        advice: &'static str,
    },
    Empty,
    /// The file is larger than [`FILE_BYTES_MAX`].
    FileTooLarge,
    /// The files have more than [`RECORDS_MAX`] records, such as spans or events, or too much text.
    TooManyRecords,
    /// A transcript has this many tool calls, all in a shape that is not read.
    UnreadToolCalls(usize),
}

impl fmt::Display for ImportError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const REMEDY: &str = "split the log, or select one trace with --trace";
        match self {
            Self::Io(error) => f.write_str(&reason(error, "file", "read it")),
            Self::Invalid(error) => error.fmt(f),
            Self::Unsupported { found, advice } => write!(f, "found {found}; {advice}"),
            Self::Empty => f.write_str("found no spans, requests, events or messages"),
            Self::UnreadToolCalls(count) => write!(
                f,
                "found {} in a message format that is not read, such as Cursor's, Bedrock's or the AI SDK's; convert \
                 the log to OpenAI or Anthropic messages, or export OpenTelemetry spans",
                counted(*count, "tool call")
            ),
            Self::FileTooLarge => write!(f, "the file is larger than {} GiB; {REMEDY}", FILE_BYTES_MAX >> 30),
            // "Runs" is LangSmith's word for the traced steps of an agent. A tool call or a traced step takes the
            // memory of several spans, so fewer of them fit.
            Self::TooManyRecords => write!(
                f,
                "the logs exceed the limit of {spans} spans or events, {calls} tool calls or HAR entries, {runs} runs, \
                 or {mib} MiB of arguments and other text (a mixture reaches the limit sooner); {REMEDY}",
                spans = thousands(RECORDS_MAX as u64),
                calls = thousands((RECORDS_MAX / CALL_WEIGHT) as u64),
                runs = thousands((RECORDS_MAX / TRACED_STEP_WEIGHT) as u64),
                mib = TEXT_BYTES_MAX >> 20
            ),
        }
    }
}

impl std::error::Error for ImportError {}

impl From<io::Error> for ImportError {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

impl From<json::Error> for ImportError {
    fn from(error: json::Error) -> Self {
        Self::Invalid(error)
    }
}
