//! The limits of an import, and the reasons why a file cannot be imported.

use std::{fmt, io};

use crate::model::json;
use crate::model::number::{counted, thousands};
use crate::model::text::reason;

/// The most spans and events that one import keeps. A tool call counts as several.
pub const RECORDS_MAX: usize = 1_200_000;
/// A span or an event takes about 1 kB of memory. So do this many bytes of arguments, once a finding has copied them.
const ARGUMENT_BYTES_PER_RECORD: usize = 512;
/// How many records stand for a tool call or a HAR entry, and for a run of Langfuse or `LangSmith`, which may need a
/// conversation of its own.
pub(super) const CALL_WEIGHT: usize = 2;
pub(super) const RUN_WEIGHT: usize = 4;
/// What a request's own attributes take besides their text, in bytes of arguments.
pub(super) const ATTRIBUTES_OVERHEAD_BYTES: usize = 320;
/// The most bytes of arguments that one import keeps.
const TEXT_BYTES_MAX: usize = 512 << 20;
/// The largest file that is read without `--trace`, in bytes.
pub const FILE_BYTES_MAX: u64 = 4 << 30;

/// How much an import keeps in memory.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Usage {
    pub records: usize,
    pub text_bytes: usize,
}

impl Usage {
    pub(super) const fn add(&mut self, more: Self) -> Result<(), ImportError> {
        self.records += more.records;
        self.text_bytes += more.text_bytes;
        if self.records + self.text_bytes / ARGUMENT_BYTES_PER_RECORD > RECORDS_MAX || self.text_bytes > TEXT_BYTES_MAX
        {
            Err(ImportError::TooManyRecords)
        } else {
            Ok(())
        }
    }
}

/// Why a file cannot be imported. The message does not include the file's name.
#[derive(Debug)]
#[non_exhaustive]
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
    /// The files have more than [`RECORDS_MAX`] records, or too much text.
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
            Self::TooManyRecords => write!(
                f,
                "the logs exceed the limit of {} spans or events, {} tool calls or HAR entries, {} runs, or {} MiB of \
                 arguments (a mixture reaches the limit sooner); {REMEDY}",
                thousands(RECORDS_MAX as u64),
                thousands((RECORDS_MAX / CALL_WEIGHT) as u64),
                thousands((RECORDS_MAX / RUN_WEIGHT) as u64),
                TEXT_BYTES_MAX >> 20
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_record_beyond_a_limit_is_refused() {
        let of = |records, text_bytes| Usage { records, text_bytes };
        for (at_limit, one_more) in [
            (of(1_200_000, 0), of(1, 0)),
            (of(1, 512 << 20), of(0, 1)),
            (of(1_000_000, 200_000 * 512), of(1, 0)),
            (of(1_000_000, 200_000 * 512), of(0, 512)),
        ] {
            let mut usage = Usage::default();
            usage.add(at_limit).unwrap();
            assert!(usage.add(one_more).unwrap_err().to_string().contains("the limit of 1,200,000"));
        }
    }
}
