//! Steps over damaged lines in JSON Lines.

use std::io::Read;

use serde::de::IgnoredAny;

use super::{JsonStream, LOOKAHEAD_BYTES, StreamError};

impl<R: Read> JsonStream<R> {
    /// Moves to the start of the next line, or to the end of the input.
    pub(in crate::import::input) fn skip_line(&mut self) -> Result<(), StreamError> {
        loop {
            self.fill(1)?;
            let newline = memchr::memchr(b'\n', self.unread());
            let length = newline.map_or(self.unread().len(), |newline| newline + 1);
            self.advance(length);
            if newline.is_some() || length == 0 {
                return Ok(());
            }
        }
    }

    /// Whether the rest of the line is one JSON object. A very long line only has to start like one.
    pub(in crate::import::input) fn is_at_object_line(&mut self) -> Result<bool, StreamError> {
        self.fill(LOOKAHEAD_BYTES)?;
        let line = self.unread().split(|byte| *byte == b'\n').next().unwrap_or_default();
        Ok(line.starts_with(b"{")
            && (line.len() >= LOOKAHEAD_BYTES || serde_json::from_slice::<IgnoredAny>(line).is_ok()))
    }

    /// Whether the line stops where a value is due, so that the parser would take the next line for that value.
    pub(in crate::import::input) fn is_cut_before_value(&self) -> bool {
        let Some(newline) = memchr::memchr(b'\n', self.unread()) else { return false };
        let (line, rest) = self.unread().split_at(newline);
        let is_open = line.starts_with(b"{") && matches!(line.trim_ascii_end().last(), Some(b':' | b'[' | b','));
        // An element on a line of its own is followed by a comma.
        let is_record = |next: &[u8]| next.starts_with(b"{") && !next.trim_ascii_end().ends_with(b",");
        is_open && rest.split(|byte| *byte == b'\n').nth(1).is_some_and(is_record)
    }
}
