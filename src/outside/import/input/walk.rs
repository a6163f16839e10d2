//! Finds the records in a file: spans, HAR entries, events, messages and tool runs.
//!
//! Objects that only hold records are streamed, never held.

mod documents;

use std::fmt::Write as _;
use std::io::Read;
use std::ops::Range;

use retryscope_core::model::json;
use retryscope_core::model::text::{Text, fit};
use serde_json::{Map, Value};

use super::kind::{Expected, RecordKind, record_kind};
use super::stream::{JsonStream, Position, StreamError, error_at};
use super::unsupported::{self, Unsupported};
use crate::import::ImportError;
use crate::import::transcript::unread;

/// How deeply containers may be nested.
const DEPTH_MAX: usize = 32;
/// The members of a container that describe its records.
const METADATA: [&str; 5] = ["resource", "processes", "sessionId", "session_id", "conversation_id"];
const OTHER_SIGNALS: [&str; 6] =
    ["resourceMetrics", "resourceLogs", "resourceProfiles", "resource_metrics", "resource_logs", "resource_profiles"];

/// Where a record is.
#[derive(Clone, Copy, Debug)]
pub(in crate::import) struct Place<'a> {
    pub line: usize,
    /// Numbers the innermost container, whose messages form one conversation.
    pub container: usize,
    /// That container's path, such as `[3]`.
    pub container_path: &'a str,
}

/// Receives the records of one file.
pub(in crate::import) trait Sink {
    /// Takes a record. The path of an error is relative to the record.
    fn record(&mut self, kind: RecordKind, record: Map<String, Value>, place: Place<'_>) -> Result<(), ImportError>;

    /// Takes an object with one member, in which no record was expected but which may have a tool call.
    fn skipped(&mut self, member: &Value);

    /// The number of spans so far.
    fn span_count(&self) -> usize;

    /// Takes the metadata of a container that has ended. Its spans start at `first_span`.
    fn end_container(&mut self, id: usize, first_span: usize, metadata: Map<String, Value>) -> Result<(), ImportError>;

    /// Takes the numbers of lines that are not JSON. Their spans, from `first_span` on, may lack their service names.
    fn skip_damaged(&mut self, lines: Range<usize>, first_span: usize);

    /// Notes that the file is meant to be a log, even if no record follows.
    fn expect_records(&mut self);
}

/// What a walk found besides records.
#[derive(Debug, Default)]
pub(in crate::import) struct Leftovers {
    /// The error for the first top-level object that holds no record.
    pub unrecognised: Option<ImportError>,
    /// The format to report if the file has nothing else.
    pub hint: Option<Unsupported>,
}

/// Reads a file of one or more JSON values and passes its records to `sink`.
pub(in crate::import) fn walk(reader: impl Read, sink: &mut impl Sink) -> Result<Leftovers, ImportError> {
    let mut walker = Walker {
        stream: JsonStream::new(reader),
        sink,
        path: String::new(),
        depth: 0,
        container: Container::default(),
        container_count: 0,
        record_count: 0,
        leftovers: Leftovers::default(),
    };
    match walker.documents() {
        Ok(()) => Ok(walker.leftovers),
        Err(StreamError::Other(error)) => Err(error),
        Err(error) => Err(walker.locate(error)),
    }
}

#[derive(Clone, Copy, Default)]
struct Container {
    id: usize,
    path_length: usize,
}

/// What holds a value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Slot {
    /// Nothing: it is a top-level value.
    Document,
    /// An array.
    Element,
    /// The member `log`, in which a HAR file keeps its `entries`.
    Log,
    /// Any other member of an object.
    Member,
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
    leftovers: Leftovers,
}

impl<R: Read, S: Sink> Walker<'_, R, S> {
    fn value(&mut self, expected: Expected, slot: Slot) -> Result<(), StreamError> {
        let first_byte = self.stream.peek_required()?;
        if self.depth > DEPTH_MAX {
            return Err(error_at(self.stream.position(), format!("found more than {DEPTH_MAX} levels of nesting")));
        }
        if matches!(expected, Expected::Groups | Expected::Records(_)) {
            self.sink.expect_records();
        }
        self.depth += 1;
        match (first_byte, expected) {
            (b'[', _) => self.array(expected, slot)?,
            (b'{', Expected::Groups) => self.container(expected, slot)?,
            (b'{', Expected::Records(kind)) => self.record(kind)?,
            (b'{', _) => self.object(expected, slot)?,
            (_, Expected::Anything) | (b'n', Expected::Groups | Expected::Records(_)) => self.stream.skip()?,
            _ => {
                let position = self.stream.position();
                let found = json::described(&self.stream.value()?);
                return Err(error_at(position, format!("found {found}, allowed: an object or an array of objects")));
            }
        }
        self.depth -= 1;
        Ok(())
    }

    fn array(&mut self, expected: Expected, slot: Slot) -> Result<(), StreamError> {
        let outer = self.container;
        // The members of one object share a conversation, as `input` and `output` do. Other arrays start their own.
        if matches!(slot, Slot::Document | Slot::Element) {
            self.enter_container();
        }
        let path_length = self.path.len();
        self.stream.advance(1);
        let mut index = 0_u64;
        while self.stream.has_next(b']', index == 0)? {
            _ = write!(self.path, "[{index}]");
            self.value(expected, Slot::Element)?;
            self.path.truncate(path_length);
            index += 1;
        }
        self.container = outer;
        Ok(())
    }

    fn object(&mut self, expected: Expected, slot: Slot) -> Result<(), StreamError> {
        let keys = self.stream.peek_keys(|key| Expected::under(key).is_some())?;
        if let Some(kind) = record_kind(&keys, expected) {
            return self.record(kind);
        }
        let position = self.stream.position();
        let records_before = self.record_count;
        self.container(expected, slot)?;
        if self.leftovers.hint.is_none() {
            self.leftovers.hint = unsupported::by_keys(&keys);
        }
        if self.record_count == records_before {
            self.note_unrecognised(&keys, position, expected);
        }
        Ok(())
    }

    fn note_unrecognised(&mut self, keys: &[String], position: Position, expected: Expected) {
        if keys.iter().any(|key| OTHER_SIGNALS.contains(&key.as_str())) {
            self.leftovers.hint.get_or_insert(Unsupported::OTHER_SIGNALS);
            return;
        }

        let is_empty_container = keys.iter().all(|key| Expected::under(key).is_some())
            || keys.iter().any(|key| matches!(Expected::under(key), Some(Expected::Groups | Expected::Records(_))));
        if expected == Expected::Document && !is_empty_container && self.leftovers.unrecognised.is_none() {
            let keys = fit(&Text::new(&keys.join(", ")), 80, "...");
            let message = format!(
                "found an object in no known format, with the keys {keys}; allowed: an agent transcript, OTLP, Jaeger \
                 or Zipkin spans, HAR, or an event log (see retryscope import --help)"
            );
            self.leftovers.unrecognised = Some(self.locate(error_at(position, message)));
        }
    }

    fn enter_container(&mut self) {
        self.container_count += 1;
        self.container = Container { id: self.container_count, path_length: self.path.len() };
    }

    fn container(&mut self, expected: Expected, slot: Slot) -> Result<(), StreamError> {
        let outer = self.container;
        self.enter_container();
        let first_span = self.sink.span_count();
        let path_length = self.path.len();
        let joint = if slot == Slot::Document { "" } else { "." };

        let mut metadata = Map::new();
        self.stream.advance(1);
        let mut has_member = self.stream.has_next(b'}', true)?;
        while has_member {
            let key = self.stream.key()?;
            _ = write!(self.path, "{joint}{}", fit(&Text::new(&key), 60, "..."));
            match self.expected_under(&key, expected, slot)? {
                Some(inner) => self.value(inner, if key == "log" { Slot::Log } else { Slot::Member })?,
                None if METADATA.contains(&key.as_str()) => _ = metadata.insert(key, self.stream.value()?),
                None => self.skip_member(key)?,
            }
            self.path.truncate(path_length);
            has_member = self.stream.has_next(b'}', false)?;
        }

        self.sink.end_container(self.container.id, first_span, metadata)?;
        self.container = outer;
        Ok(())
    }

    /// What the next member of a container may hold. `None` if it holds no records.
    fn expected_under(&mut self, key: &str, container: Expected, slot: Slot) -> Result<Option<Expected>, StreamError> {
        if key == "entries" && slot != Slot::Log {
            return Ok(None);
        }
        if let Some(expected) = Expected::under(key) {
            return Ok(Some(expected));
        }
        // A program may keep its messages under any name.
        let may_hold_messages =
            container == Expected::Document && !OTHER_SIGNALS.contains(&key) && self.stream.peek_required()? == b'[';
        Ok(may_hold_messages.then_some(Expected::Anything))
    }

    fn skip_member(&mut self, key: String) -> Result<(), StreamError> {
        if let Some(value) = self.stream.value_if(unread::may_have_call)? {
            self.sink.skipped(&Value::Object(Map::from_iter([(key, value)])));
        }
        Ok(())
    }

    fn record(&mut self, kind: RecordKind) -> Result<(), StreamError> {
        let position = self.stream.position();
        let value = if kind == RecordKind::Span { self.stream.span()? } else { self.stream.value()? };
        let Value::Object(record) = value else { return Ok(()) };
        self.record_count += 1;
        let container_path = &self.path[..self.container.path_length];
        let place = Place { line: position.line, container: self.container.id, container_path };
        self.sink.record(kind, record, place).map_err(|mut error| {
            if let ImportError::Invalid(error) = &mut error {
                error.at = Some((position.line, position.column));
            }
            error.into()
        })
    }

    /// Adds the current path to an error, and the current position if it has none.
    fn locate(&self, error: StreamError) -> ImportError {
        let mut error = match error {
            StreamError::Truncated => json::Error::at_path("", "the file is truncated: it ends inside a JSON value"),
            StreamError::Syntax(error) | StreamError::Other(ImportError::Invalid(error)) => error,
            StreamError::Other(other) => return other,
        };
        let joint = if self.path.is_empty() || error.path.is_empty() { "" } else { "." };
        error.path = format!("{}{joint}{}", self.path, error.path);
        let Position { line, column } = self.stream.position();
        error.at.get_or_insert((line, column));
        error.into()
    }
}
