//! Steps through the top-level values of a file, and over the damaged lines of JSON Lines.
//!
//! A process that writes JSON Lines may be stopped in the middle of a line, and be started again. The damaged line is
//! skipped. If a file ends in the middle of a value, that value is skipped too, provided that another value came before
//! it. Any other damage is an error.
//!
//! A *document* is one top-level value. The walker passes the log entries in it, such as spans, to its `sink`.

use std::io::Read;

use super::{Container, Parent, Walker};
use crate::import::input::kind::ExpectedContent;
use crate::import::input::sink::RecordSink;
use crate::import::input::stream::StreamError;

/// The layout of the previous top-level value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Layout {
    /// There is no previous value.
    Unknown,
    /// It took one line, as in JSON Lines.
    OneLine,
    SeveralLines,
}

/// Where a top-level value starts.
#[derive(Clone, Copy)]
struct Start {
    line: usize,
    /// The number of spans before this value. If the value is damaged, the spans that were read from it are dropped.
    spans_before: usize,
}

impl<R: Read, S: RecordSink> Walker<'_, R, S> {
    pub(super) fn read_documents(&mut self) -> Result<(), StreamError> {
        let mut previous_layout = Layout::Unknown;
        while let Some(first_byte) = self.stream.peek()? {
            let start = Start { line: self.stream.position().line, spans_before: self.sink.kept_span_count() };
            previous_layout = match self.read_document(first_byte, previous_layout) {
                Ok(()) if self.stream.position().line == start.line => Layout::OneLine,
                Ok(()) => Layout::SeveralLines,
                Err(error) => {
                    self.skip_damaged(error, start, previous_layout)?;
                    Layout::OneLine
                }
            };
        }
        Ok(())
    }

    fn read_document(&mut self, first_byte: u8, previous_layout: Layout) -> Result<(), StreamError> {
        // In JSON Lines, two kinds of damage could still parse: the tail of a record, such as `42}`, and a line such as
        // `{"args":`, which would take the next line for its value.
        if previous_layout == Layout::OneLine && (!b"{[".contains(&first_byte) || self.stream.line_ends_before_value())
        {
            return Err(self.stream.syntax_error("expected a record"));
        }
        self.read_value(ExpectedContent::Document, Parent::File)
    }

    /// Moves to the line after a damaged value. Returns `error` if the value must not be skipped.
    fn skip_damaged(&mut self, error: StreamError, start: Start, previous_layout: Layout) -> Result<(), StreamError> {
        let previous_value_allows_skip = match error {
            StreamError::Truncated => {
                // The import of a directory silently ignores files that are not logs, such as `package.json`. A
                // truncated file may be a broken log, so this call keeps the file from being ignored.
                self.sink.mark_file_as_log();
                // The values before the truncated value are still usable, if there are any.
                previous_layout != Layout::Unknown
            }
            StreamError::Syntax(_) => previous_layout == Layout::OneLine,
            StreamError::Fatal(_) => return Err(self.with_location(error).into()),
        };
        let error = self.with_location(error);

        let next_line = self.finish_line(start)?;
        let lines = start.line..next_line;

        // The next line can also show that the file is JSON Lines. For example, line 1 is a program's banner, and line
        // 2 is a whole object.
        let may_skip = previous_value_allows_skip || (lines.len() == 1 && self.stream.is_at_object_line()?);
        if !may_skip {
            return Err(error.into());
        }

        self.sink.on_damaged_lines(lines, start.spans_before);

        // The error left the walker inside the damaged value.
        self.path.clear();
        self.depth = 0;
        self.container = Container::default();
        Ok(())
    }

    /// Moves past the last line of a damaged value, and returns the number of the line after it.
    fn finish_line(&mut self, start: Start) -> Result<usize, StreamError> {
        let stopped = self.stream.position();
        let is_at_start_of_later_line = stopped.line > start.line && stopped.column == 1;
        if is_at_start_of_later_line {
            return Ok(stopped.line);
        }
        self.stream.skip_line()?;
        Ok(stopped.line + 1)
    }
}
