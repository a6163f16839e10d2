//! A pull parser for JSON of any length. The caller steps through containers, and `serde_json` parses whole values.

mod lines;

use std::fmt;
use std::io::Read;

use retryscope_core::model::json;
use serde::Deserializer as _;
use serde::de::{DeserializeOwned, IgnoredAny, MapAccess, Visitor};
use serde_json::Value;

use super::flat_span::FlatSpan;
use crate::evidence::json_size::{self, SAFE_BYTES};
use crate::evidence::payload::repair_unicode;
use crate::import::{ImportError, limit};

/// The largest span, entry or message.
const VALUE_BYTES_MAX: usize = 64 << 20;
/// How much input is buffered ahead, unless a value is larger.
const LOOKAHEAD_BYTES: usize = 1 << 20;

/// A line and a column in bytes, both counted from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Position {
    pub line: usize,
    pub column: usize,
}

pub(super) enum StreamError {
    /// The input ends inside a value.
    Truncated,
    /// The input is not JSON.
    Syntax(json::Error),
    Other(ImportError),
}

impl<E: Into<ImportError>> From<E> for StreamError {
    fn from(error: E) -> Self {
        Self::Other(error.into())
    }
}

pub(super) struct JsonStream<R> {
    reader: R,
    buffer: Vec<u8>,
    /// The index in `buffer` of the next unread byte.
    cursor: usize,
    position: Position,
    is_exhausted: bool,
}

impl<R: Read> JsonStream<R> {
    pub(super) const fn new(reader: R) -> Self {
        Self { reader, buffer: Vec::new(), cursor: 0, position: Position { line: 1, column: 1 }, is_exhausted: false }
    }

    pub(super) const fn position(&self) -> Position {
        self.position
    }

    /// The input that is buffered ahead.
    pub(super) fn unread(&self) -> &[u8] {
        &self.buffer[self.cursor..]
    }

    /// Buffers at least `bytes` unread bytes, unless the input ends first.
    fn fill(&mut self, bytes: usize) -> Result<(), StreamError> {
        if self.unread().len() < bytes && !self.is_exhausted {
            self.buffer.drain(..self.cursor);
            self.cursor = 0;
            let wanted = bytes + LOOKAHEAD_BYTES - self.buffer.len();
            self.is_exhausted = self.reader.by_ref().take(wanted as u64).read_to_end(&mut self.buffer)? < wanted;
        }
        Ok(())
    }

    pub(super) fn advance(&mut self, bytes: usize) {
        let passed = &self.buffer[self.cursor..self.cursor + bytes];
        self.position.column += bytes;
        for newline in memchr::memchr_iter(b'\n', passed) {
            self.position = Position { line: self.position.line + 1, column: bytes - newline };
        }
        self.cursor += bytes;
    }

    /// The next byte that is not white space, or `None` at the end.
    pub(super) fn peek(&mut self) -> Result<Option<u8>, StreamError> {
        loop {
            self.fill(3)?;
            match *self.unread() {
                // Concatenated files have byte order marks in the middle, and RFC 7464 puts 0x1e before each record.
                [0xef, 0xbb, 0xbf, ..] => self.advance(3),
                [byte, ..] if byte.is_ascii_whitespace() || byte == 0x1e => {
                    let blanks = self.unread().len() - self.unread().trim_ascii_start().len();
                    self.advance(blanks.max(1));
                }
                [byte, ..] => return Ok(Some(byte)),
                [] => return Ok(None),
            }
        }
    }

    /// Like [`Self::peek`], inside a value.
    pub(super) fn peek_required(&mut self) -> Result<u8, StreamError> {
        self.peek()?.ok_or(StreamError::Truncated)
    }

    /// Moves to the next element or member of the open container. Returns false after its closing bracket.
    pub(super) fn has_next(&mut self, closing: u8, is_first: bool) -> Result<bool, StreamError> {
        match self.peek_required()? {
            byte if byte == closing => {
                self.advance(1);
                Ok(false)
            }
            _ if is_first => Ok(true),
            b',' => {
                self.advance(1);
                if self.peek_required()? == closing { Err(self.invalid("trailing comma")) } else { Ok(true) }
            }
            _ => Err(self.invalid(&format!("expected `,` or `{}`", char::from(closing)))),
        }
    }

    /// Reads a member's key and the colon after it.
    pub(super) fn key(&mut self) -> Result<String, StreamError> {
        if self.peek_required()? != b'"' {
            return Err(self.invalid("a key must be a string in double quotes"));
        }
        let key = self.parse_leniently()?;
        if self.peek_required()? != b':' {
            return Err(self.invalid("expected `:`"));
        }
        self.advance(1);
        Ok(key)
    }

    /// The keys of the next object, up to the first large member that `is_streamed`. Nothing is consumed.
    pub(super) fn peek_keys(&mut self, is_streamed: impl Fn(&str) -> bool) -> Result<Vec<String>, StreamError> {
        let mut reach = LOOKAHEAD_BYTES;
        loop {
            self.fill(reach)?;
            let ahead = &self.unread()[..self.unread().len().min(reach)];
            let mut keys: Vec<String> = Vec::new();
            // An error is reported when the object is read.
            let result = serde_json::Deserializer::from_slice(ahead).deserialize_map(KeyCollector(&mut keys));
            let is_cut = ahead.len() == reach && result.is_err_and(|error| error.is_eof());
            if !is_cut || reach >= VALUE_BYTES_MAX || keys.last().is_some_and(|key| is_streamed(key)) {
                return Ok(keys);
            }
            reach *= 4;
        }
    }

    pub(super) fn value(&mut self) -> Result<Value, StreamError> {
        self.parse_leniently()
    }

    /// Like [`Self::value`], but faster for an OTLP span.
    pub(super) fn span(&mut self) -> Result<Value, StreamError> {
        match self.parse() {
            Ok((FlatSpan(members), length)) => {
                self.advance(length);
                Ok(members.into())
            }
            Err(error @ StreamError::Other(_)) => Err(error),
            Err(_) => self.value(),
        }
    }

    /// Parses the next value if it is an array or an object whose text `is_wanted`, and else skips it.
    pub(super) fn value_if(&mut self, is_wanted: impl Fn(&[u8]) -> bool) -> Result<Option<Value>, StreamError> {
        let is_container = matches!(self.peek_required()?, b'[' | b'{');
        let length = self.measure()?;
        if is_container && is_wanted(&self.unread()[..length]) {
            return self.value().map(Some);
        }
        self.advance(length);
        Ok(None)
    }

    pub(super) fn skip(&mut self) -> Result<(), StreamError> {
        self.peek_required()?;
        let length = self.measure()?;
        self.advance(length);
        Ok(())
    }

    /// Parses the next value. Logs that cut strings short contain invalid Unicode, which is replaced.
    fn parse_leniently<T: DeserializeOwned>(&mut self) -> Result<T, StreamError> {
        self.peek_required()?;
        let (value, length) = match self.parse() {
            Ok(parsed) => parsed,
            Err(error @ StreamError::Other(_)) => return Err(error),
            Err(error) => {
                let length = self.measure()?;
                let repaired = repair_unicode(&self.unread()[..length]);
                let Ok(value) = serde_json::from_str(&repaired) else { return Err(error) };
                (value, length)
            }
        };
        self.advance(length);
        Ok(value)
    }

    /// Parses the next value without consuming it, and returns it with its length in bytes.
    fn parse<T: DeserializeOwned>(&mut self) -> Result<(T, usize), StreamError> {
        self.fill(LOOKAHEAD_BYTES)?;
        // Most values are too short to exceed a limit, and are read only once.
        let start = &self.unread()[..self.unread().len().min(SAFE_BYTES)];
        let mut values = serde_json::Deserializer::from_slice(start).into_iter();
        match values.next() {
            Some(Ok(value)) if values.byte_offset() < start.len() => return Ok((value, values.byte_offset())),
            Some(Err(error)) if !error.is_eof() => return Err(self.syntax_error(&error)),
            _ => {}
        }
        let length = self.measure()?;
        let text = &self.unread()[..length];
        if json_size::is_too_large(text) {
            let message = format!("found one record with more than {}; remove it from the log", limit::parsed_size());
            return Err(error_at(self.position, message));
        }
        serde_json::from_slice(text).map(|value| (value, length)).map_err(|error| self.syntax_error(&error))
    }

    /// The length of the next value in bytes. The whole value is then in the buffer.
    fn measure(&mut self) -> Result<usize, StreamError> {
        let mut wanted = LOOKAHEAD_BYTES;
        loop {
            self.fill(wanted)?;
            let available = self.unread().len();
            let mut values = serde_json::Deserializer::from_slice(self.unread()).into_iter();
            match values.next() {
                // A number at the end of the buffer may continue.
                Some(Ok(IgnoredAny)) if values.byte_offset() < available || self.is_exhausted => {
                    return Ok(values.byte_offset());
                }
                Some(Err(error)) if !error.is_eof() => return Err(self.syntax_error(&error)),
                _ if self.is_exhausted => return Err(StreamError::Truncated),
                _ if available > VALUE_BYTES_MAX => {
                    let message = format!("found one value of more than {} MiB", VALUE_BYTES_MAX >> 20);
                    return Err(error_at(self.position, message));
                }
                _ => wanted = (4 * available).min(VALUE_BYTES_MAX),
            }
        }
    }

    fn syntax_error(&self, error: &serde_json::Error) -> StreamError {
        let text = error.to_string();
        let problem = text.rsplit_once(" at line ").map_or(text.as_str(), |(problem, _)| problem);
        let column =
            if error.line() > 1 { error.column() } else { self.position.column + error.column().saturating_sub(1) };
        let position = Position { line: self.position.line + error.line().saturating_sub(1), column };
        syntax_error_at(position, problem)
    }

    pub(super) fn invalid(&self, problem: &str) -> StreamError {
        syntax_error_at(self.position, problem)
    }
}

fn syntax_error_at(position: Position, problem: &str) -> StreamError {
    let mut error = json::Error::at_path("", format!("invalid JSON: {problem}"));
    error.at = Some((position.line, position.column));
    StreamError::Syntax(error)
}

pub(super) fn error_at(position: Position, message: impl Into<String>) -> StreamError {
    let mut error = json::Error::at_path("", message);
    error.at = Some((position.line, position.column));
    error.into()
}

struct KeyCollector<'a>(&'a mut Vec<String>);

impl<'de> Visitor<'de> for KeyCollector<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<(), A::Error> {
        while let Some(key) = members.next_key::<String>()? {
            // Nothing else has this key, and its value is most of the file.
            let is_decisive = key == "resourceSpans";
            self.0.push(key);
            if is_decisive {
                break;
            }
            members.next_value::<IgnoredAny>()?;
        }
        Ok(())
    }
}
