//! Steps through the top-level values of a file, and over the damaged lines of JSON Lines.
//!
//! A process that writes JSON Lines may be stopped in the middle of a line, and be started again. Such a line is
//! skipped. In a file that is not JSON Lines, the same damage is an error.

use std::io::Read;

use super::{Container, Sink, Slot, Walker};
use crate::import::input::kind::Expected;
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
    /// The number of spans before it.
    span: usize,
}

impl<R: Read, S: Sink> Walker<'_, R, S> {
    pub(super) fn documents(&mut self) -> Result<(), StreamError> {
        let mut layout = Layout::Unknown;
        while let Some(first_byte) = self.stream.peek()? {
            let start = Start { line: self.stream.position().line, span: self.sink.span_count() };
            layout = match self.document(first_byte, layout) {
                Ok(()) if self.stream.position().line == start.line => Layout::OneLine,
                Ok(()) => Layout::SeveralLines,
                Err(error) => {
                    self.skip_damaged(error, start, layout)?;
                    Layout::OneLine
                }
            };
        }
        Ok(())
    }

    fn document(&mut self, first_byte: u8, layout: Layout) -> Result<(), StreamError> {
        if layout == Layout::OneLine && (!b"{[".contains(&first_byte) || self.stream.is_cut_before_value()) {
            return Err(self.stream.invalid("expected a record"));
        }
        self.value(Expected::Document, Slot::Document)
    }

    /// Moves to the line after a damaged value. Returns `error` if the file does not turn out to be JSON Lines.
    fn skip_damaged(&mut self, error: StreamError, start: Start, layout: Layout) -> Result<(), StreamError> {
        let is_skippable = match error {
            StreamError::Truncated => {
                self.sink.expect_records();
                layout != Layout::Unknown
            }
            StreamError::Syntax(_) => layout == Layout::OneLine,
            StreamError::Other(_) => return Err(self.locate(error).into()),
        };
        let error = self.locate(error);

        // If the values before it do not show that the file is JSON Lines, the line after it still can.
        let lines = start.line..self.finish_line(start)?;
        let is_json_lines = is_skippable || (lines.len() == 1 && self.stream.is_at_object_line()?);
        if !is_json_lines {
            return Err(error.into());
        }

        self.sink.skip_damaged(lines, start.span);
        self.path.clear();
        self.depth = 0;
        self.container = Container::default();
        Ok(())
    }

    /// Moves past the last line of a damaged value, and returns the number of the line after it.
    fn finish_line(&mut self, start: Start) -> Result<usize, StreamError> {
        let stopped = self.stream.position();
        if stopped.line > start.line && stopped.column == 1 {
            return Ok(stopped.line);
        }
        self.stream.skip_line()?;
        Ok(stopped.line + 1)
    }
}
