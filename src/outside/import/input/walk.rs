//! Finds the records in a JSON file, and passes them to a [`RecordSink`] one at a time.
//!
//! A *record* is an object that is parsed as a whole: a span, a HAR entry, an event, a message or a traced step. A
//! *container* is an object or array around records. It is streamed, and never held in memory. A *document* is a
//! top-level value, so JSON Lines has one on each line. This document is a container with one record:
//!
//! ```text
//! {"session_id": "s1",                                  metadata, passed to `RecordSink::end_container`
//!  "messages": [{"role": "user", "content": "Hi"}],     a record, passed to `RecordSink::record`
//!  "version": 2}                                        skipped
//! ```

mod documents;
mod problems;

use std::fmt::Write as _;
use std::io::Read;
use std::ops::Range;

use retryscope_core::model::json;
use retryscope_core::model::text::{Text, fit};
use serde_json::{Map, Value};

pub(in crate::import) use self::problems::FormatProblems;
use super::kind::{ExpectedContent, RecordKind, record_kind};
use super::stream::{JsonStream, Position, StreamError, fatal_error_at};
use crate::import::ImportError;
use crate::import::transcript::call_search;

/// How deeply containers may be nested.
const DEPTH_MAX: usize = 32;
/// The members of a container that describe its records.
const METADATA_KEYS: [&str; 5] = ["resource", "processes", "sessionId", "session_id", "conversation_id"];
/// The members in which OTLP, OpenTelemetry's format, keeps data other than spans.
const OTLP_NON_SPAN_KEYS: [&str; 6] =
    ["resourceMetrics", "resourceLogs", "resourceProfiles", "resource_metrics", "resource_logs", "resource_profiles"];

#[derive(Clone, Copy, Debug)]
pub(in crate::import) struct RecordLocation<'a> {
    pub line: usize,
    /// The innermost container. Messages with the same container form one conversation.
    pub container_id: usize,
    /// That container's path, such as `[3]`.
    pub container_path: &'a str,
}

/// Receives the records of one file.
pub(in crate::import) trait RecordSink {
    /// Takes a record. The path of an error is relative to the record.
    fn record(
        &mut self,
        kind: RecordKind,
        record: Map<String, Value>,
        location: RecordLocation<'_>,
    ) -> Result<(), ImportError>;

    /// Takes a skipped member of a container, as `{key: value}`, if its text suggests that it has a tool call. The
    /// sink can then warn of calls that were not read.
    fn on_skipped_member(&mut self, member: &Value);

    /// How many of the records so far are spans that the sink has kept.
    ///
    /// Each span needs the name of its service, but that name may come later in the container than the spans do. So the
    /// walker notes this count when a container starts, and passes it to `end_container` as `first_span`.
    fn kept_span_count(&self) -> usize;

    /// Takes the metadata of a container that has ended, such as the service name for the spans from `first_span` on.
    fn end_container(&mut self, id: usize, first_span: usize, metadata: Map<String, Value>) -> Result<(), ImportError>;

    /// Takes the line numbers of text that is not JSON. The spans from index `first_span` on came from those lines. The
    /// sink must drop them, because their container may have broken off before it named their service.
    fn on_damaged_lines(&mut self, lines: Range<usize>, first_span: usize);

    /// Notes that the file is meant to be a log, even if no record follows.
    fn mark_file_as_log(&mut self);
}

/// Reads a file of one or more JSON values and passes its records to `sink`.
pub(in crate::import) fn walk(reader: impl Read, sink: &mut impl RecordSink) -> Result<FormatProblems, ImportError> {
    let mut walker = Walker {
        stream: JsonStream::new(reader),
        sink,
        path: String::new(),
        depth: 0,
        container: Container::default(),
        container_count: 0,
        record_count: 0,
        format_problems: FormatProblems::default(),
    };
    match walker.read_documents() {
        Ok(()) => Ok(walker.format_problems),
        Err(StreamError::Fatal(error)) => Err(error),
        Err(error) => Err(walker.with_location(error)),
    }
}

#[derive(Clone, Copy, Default)]
struct Container {
    id: usize,
    /// The length of the container's path, which is a prefix of the walker's `path`.
    path_length: usize,
}

/// What holds a value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Parent {
    /// The file itself, for a top-level value.
    File,
    Array,
    /// The member `log`, in which a HAR file keeps its `entries`.
    LogMember,
    OtherMember,
}

struct Walker<'a, R, S> {
    stream: JsonStream<R>,
    sink: &'a mut S,
    /// The path of the current value, for errors and names. It is left in place on an error.
    path: String,
    depth: usize,
    container: Container,
    container_count: usize,
    record_count: usize,
    format_problems: FormatProblems,
}

impl<R: Read, S: RecordSink> Walker<'_, R, S> {
    /// Reads a document, or a value inside one. The value's place decides what is `expected`:
    ///
    /// | Place | Expected | Implies a log |
    /// |---|---|---|
    /// | At the top level, or in an array there | `Document` | No |
    /// | Under a common key, such as `data` or `messages` | `Anything` | No |
    /// | Under OTLP's `resourceSpans` | `SpanGroups` | Yes |
    /// | Under `spans` | `Records` | Yes |
    fn read_value(&mut self, expected: ExpectedContent, parent: Parent) -> Result<(), StreamError> {
        let first_byte = self.stream.peek_required()?;
        if self.depth > DEPTH_MAX {
            return Err(fatal_error_at(
                self.stream.position(),
                format!("found more than {DEPTH_MAX} levels of nesting"),
            ));
        }
        if expected.implies_log() {
            self.sink.mark_file_as_log();
        }

        self.depth += 1;
        match (first_byte, expected) {
            (b'[', _) => self.read_array(expected, parent)?,
            (b'{', ExpectedContent::SpanGroups) => self.read_container(expected, parent)?,
            (b'{', ExpectedContent::Records(kind)) => self.read_record(kind)?,
            (b'{', ExpectedContent::Document | ExpectedContent::Anything) => {
                self.read_record_or_container(expected, parent)?;
            }
            // An `n` starts `null`, which counts as an empty list.
            (_, ExpectedContent::Anything) | (b'n', ExpectedContent::SpanGroups | ExpectedContent::Records(_)) => {
                self.stream.skip_value()?;
            }
            _ => {
                let position = self.stream.position();
                let found = json::described(&self.stream.read_value()?);
                return Err(fatal_error_at(
                    position,
                    format!("found {found}, allowed: an object or an array of objects"),
                ));
            }
        }
        self.depth -= 1;
        Ok(())
    }

    fn read_array(&mut self, expected: ExpectedContent, parent: Parent) -> Result<(), StreamError> {
        let outer = self.container;
        // In `{"input": [...], "output": [...]}`, both arrays are one conversation, so the object stays their
        // container. An array that is not a member of an object is a container itself.
        if matches!(parent, Parent::File | Parent::Array) {
            self.enter_container();
        }
        let path_length = self.path.len();
        let mut index = 0_u64;
        let mut has_element = self.stream.enter_array()?;
        while has_element {
            _ = write!(self.path, "[{index}]");
            self.read_value(expected, Parent::Array)?;
            self.path.truncate(path_length);
            index += 1;
            has_element = self.stream.advance_to_next_element()?;
        }
        self.container = outer;
        Ok(())
    }

    /// An object's keys show whether it is a record, in any order. For example, `role` with `content` makes a message,
    /// but `{"role": "user", "messages": [...]}` is a container.
    fn read_record_or_container(&mut self, expected: ExpectedContent, parent: Parent) -> Result<(), StreamError> {
        // A member that holds records may fill most of the file. So the keys after it are not seen if it reaches beyond
        // the lookahead of at least 1 MiB, or if it is OTLP's `resourceSpans`.
        let holds_records = |key: &str| ExpectedContent::of_member(key).is_some();
        let keys = self.stream.peek_keys(holds_records)?;
        if let Some(kind) = record_kind(&keys, expected) {
            return self.read_record(kind);
        }

        let position = self.stream.position();
        let records_before = self.record_count;
        self.read_container(expected, parent)?;
        self.note_if_unsupported_format(&keys);
        if self.record_count == records_before {
            self.note_object_without_records(&keys, position, expected);
        }
        Ok(())
    }

    fn enter_container(&mut self) {
        self.container_count += 1;
        self.container = Container { id: self.container_count, path_length: self.path.len() };
    }

    fn read_container(&mut self, expected: ExpectedContent, parent: Parent) -> Result<(), StreamError> {
        let outer = self.container;
        self.enter_container();
        let first_span = self.sink.kept_span_count();
        let path_length = self.path.len();
        let separator = if parent == Parent::File { "" } else { "." };

        let mut metadata = Map::new();
        let mut has_member = self.stream.enter_object()?;
        while has_member {
            let key = self.stream.read_key()?;
            _ = write!(self.path, "{separator}{}", fit(&Text::new(&key), 60, "..."));
            match self.expected_under(&key, expected, parent)? {
                Some(inner) => {
                    self.read_value(inner, if key == "log" { Parent::LogMember } else { Parent::OtherMember })?;
                }
                None if METADATA_KEYS.contains(&key.as_str()) => _ = metadata.insert(key, self.stream.read_value()?),
                None => self.skip_member(key)?,
            }
            self.path.truncate(path_length);
            has_member = self.stream.advance_to_next_member()?;
        }

        self.sink.end_container(self.container.id, first_span, metadata)?;
        self.container = outer;
        Ok(())
    }

    /// What the next member of a container may hold. `None` if it holds no records.
    fn expected_under(
        &mut self,
        key: &str,
        container: ExpectedContent,
        parent: Parent,
    ) -> Result<Option<ExpectedContent>, StreamError> {
        // Only `log.entries` holds HAR entries.
        if key == "entries" && parent != Parent::LogMember {
            return Ok(None);
        }
        if let Some(expected) = ExpectedContent::of_member(key) {
            return Ok(Some(expected));
        }
        // A program may keep its messages under any name, so the other arrays of a document are searched too.
        let may_hold_messages = container == ExpectedContent::Document
            && !OTLP_NON_SPAN_KEYS.contains(&key)
            && self.stream.peek_required()? == b'[';
        Ok(may_hold_messages.then_some(ExpectedContent::Anything))
    }

    fn skip_member(&mut self, key: String) -> Result<(), StreamError> {
        if let Some(value) = self.stream.read_value_if(call_search::may_have_call)? {
            self.sink.on_skipped_member(&Value::Object(Map::from_iter([(key, value)])));
        }
        Ok(())
    }

    fn read_record(&mut self, kind: RecordKind) -> Result<(), StreamError> {
        let position = self.stream.position();
        // Spans have their own parser only for speed.
        let value = if kind == RecordKind::Span { self.stream.read_span()? } else { self.stream.read_value()? };
        let Value::Object(record) = value else { return Ok(()) };
        self.record_count += 1;
        let container_path = &self.path[..self.container.path_length];
        let location = RecordLocation { line: position.line, container_id: self.container.id, container_path };
        self.sink.record(kind, record, location).map_err(|mut error| {
            if let ImportError::Invalid(error) = &mut error {
                error.at = Some((position.line, position.column));
            }
            error.into()
        })
    }

    /// Adds the current path to an error, and the current position if it has none.
    fn with_location(&self, error: StreamError) -> ImportError {
        let mut error = match error {
            StreamError::Truncated => json::Error::at_path("", "the file is truncated: it ends inside a JSON value"),
            StreamError::Syntax(error) | StreamError::Fatal(ImportError::Invalid(error)) => error,
            StreamError::Fatal(other) => return other,
        };
        let separator = if self.path.is_empty() || error.path.is_empty() { "" } else { "." };
        error.path = format!("{}{separator}{}", self.path, error.path);
        let Position { line, column } = self.stream.position();
        error.at.get_or_insert((line, column));
        error.into()
    }
}
