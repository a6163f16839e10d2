//! Steps over damaged lines in JSON Lines.

use std::io::Read;

use serde::de::IgnoredAny;

use super::{JsonStream, LOOKAHEAD_BYTES, StreamError};

impl<R: Read> JsonStream<R> {
    /// Moves to the start of the next line, or to the end of the input.
    pub(in crate::import::input) fn skip_line(&mut self) -> Result<(), StreamError> {
        loop {
            self.fill(1)?;
            let newline = memchr::memchr(b'\n', self.buffered_input());
            let length = newline.map_or(self.buffered_input().len(), |newline| newline + 1);
            self.advance(length);
            let is_at_end_of_input = length == 0;
            if newline.is_some() || is_at_end_of_input {
                return Ok(());
            }
        }
    }

    /// Whether the rest of the line is one JSON object. A very long line only has to start like one.
    pub(in crate::import::input) fn is_at_object_line(&mut self) -> Result<bool, StreamError> {
        self.fill(LOOKAHEAD_BYTES)?;
        let line = first_line(self.buffered_input());
        Ok(line.starts_with(b"{")
            && (line.len() >= LOOKAHEAD_BYTES || serde_json::from_slice::<IgnoredAny>(line).is_ok()))
    }

    /// Whether this line was cut off just before a value, and a new record follows. A parser would take that record
    /// for the missing value:
    ///
    /// ```text
    /// {"event": "sent", "args":
    /// {"event": "sent", "args": {}}
    /// ```
    pub(in crate::import::input) fn line_ends_before_value(&self) -> bool {
        let Some(newline) = memchr::memchr(b'\n', self.buffered_input()) else { return false };
        let line = &self.buffered_input()[..newline];
        let awaits_value = line.starts_with(b"{") && matches!(line.trim_ascii_end().last(), Some(b':' | b'[' | b','));
        if !awaits_value {
            return false;
        }

        // If the next line ends with a comma, it is an element of an array that spans several lines, and no new record.
        let next_line = first_line(&self.buffered_input()[newline + 1..]);
        next_line.starts_with(b"{") && !next_line.trim_ascii_end().ends_with(b",")
    }
}

fn first_line(text: &[u8]) -> &[u8] {
    text.split(|byte| *byte == b'\n').next().unwrap_or_default()
}
