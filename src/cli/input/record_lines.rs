//! Reads a [record](super), such as the file that `lab --out run.jsonl` writes, line by line.

use std::fmt;
use std::io::{self, BufRead, Read as _};

use retryscope_core::model::json::{self, BYTES_MAX};
use retryscope_core::model::text::reason;
use retryscope_core::trace::Trace;
use retryscope_core::trace::record::Reader;

/// Why a recorded run could not be read. It displays as one line, without the file's name.
#[derive(Debug)]
pub(in crate::cli) enum RecordError {
    Io(io::Error),
    NotUtf8,
    Invalid(json::Errors),
}

impl fmt::Display for RecordError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Io(error) => f.write_str(&reason(error, "file", "read it")),
            Self::NotUtf8 => f.write_str("found invalid UTF-8, allowed: UTF-8 text"),
            Self::Invalid(errors) => {
                let each: Vec<String> = errors.clone().into_iter().map(|error| error.to_string()).collect();
                f.write_str(&each.join("; "))
            }
        }
    }
}

/// Parses a record, which has one JSON value per line. The size limit applies to each line.
pub(in crate::cli) fn read_record(mut lines: impl BufRead) -> Result<Trace, RecordError> {
    let mut reader = Reader::default();
    let mut line = Vec::new();
    let mut line_number = 0;
    loop {
        line_number += 1;
        line.clear();
        let byte_count =
            lines.by_ref().take(BYTES_MAX as u64 + 1).read_until(b'\n', &mut line).map_err(RecordError::Io)?;
        if byte_count == 0 {
            return reader.finish().map_err(RecordError::Invalid);
        }

        if line.ends_with(b"\n") {
            let text = str::from_utf8(&line).map_err(|_| RecordError::NotUtf8)?;
            reader.line(text.trim_end_matches('\n')).map_err(RecordError::Invalid)?;
        } else if byte_count > BYTES_MAX {
            let error =
                json::Error::at_path("", format!("found a line that is too long, allowed: at most {BYTES_MAX} bytes"));
            return Err(RecordError::Invalid(json::Errors::from(error).on_line(line_number)));
        } else {
            // The file ends here, perhaps in the middle of a character.
            // `last_line` skips an invalid line with a note, unless that line is the header.
            reader.last_line(&String::from_utf8_lossy(&line)).map_err(RecordError::Invalid)?;
        }
    }
}
