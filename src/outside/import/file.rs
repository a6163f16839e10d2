//! Passes the records of one file to their readers, and keeps what they return.
//!
//! A *record* is one JSON object of a log: a span, a HAR entry, an event, a message, or a run from a tracing tool such
//! as Langfuse. A *container* is an object around records, which may name their service or session. [`walk`] finds
//! both, and hands them to a [`FileSink`].
//!
//! A directory may also hold files such as `package.json`. Those may be skipped, but an unreadable log must be
//! reported, so a [`ReadError`] says whether the file looked like a log.

use std::collections::BTreeSet;
use std::io::Read;
use std::ops::Range;

use retryscope_core::model::json::Error;
use serde_json::{Map, Value};

use super::error::ImportError;
use super::format::Format;
use super::input::decode::{DecodeError, open_text, with_line_feeds};
use super::input::kind::RecordKind;
use super::input::time::LATEST_NS;
use super::input::unsupported::{self, UnsupportedFormat};
use super::input::walk::{FormatProblems, Place, Sink, walk};
use super::memory::Usage;
use super::options::TrackedOptions;
use super::readers::events::EventLog;
use super::readers::{har, jaeger, otlp, zipkin};
use super::secrets;
use super::spans::record::SpanRecord;
use super::spans::span::{Interner, Span, SpanSource};
use super::transcript::Transcripts;
use crate::evidence::spelling;

/// The contents of one file.
#[derive(Debug, Default)]
pub(super) struct FileContents {
    pub spans: Vec<Span>,
    /// The number of spans and HAR entries, including those that `--trace` excludes.
    pub span_count: usize,
    pub span_formats: BTreeSet<Format>,
    pub events: EventLog,
    pub transcripts: Transcripts,
    /// The line numbers that were skipped, because their text is not JSON.
    pub damaged_lines: Vec<Range<usize>>,
}

/// Why a file was not read.
#[derive(Debug)]
pub(super) struct ReadError {
    pub error: ImportError,
    /// False if the file is empty, or nothing in it suggests a log.
    pub is_log: bool,
}

impl FileContents {
    fn has_records(&self) -> bool {
        self.span_count > 0 || self.events.len() > 0 || self.transcripts.is_recognised
    }
}

/// Reads the file with index `file`. `usage` is only updated if that succeeds.
pub(super) fn read(
    reader: impl Read,
    file: usize,
    options: &TrackedOptions,
    usage: &mut Usage,
) -> Result<FileContents, ReadError> {
    let mut sink = FileSink {
        contents: FileContents::default(),
        file,
        options,
        strings: Interner::default(),
        usage: *usage,
        has_typed_object: false,
        looks_like_log: false,
    };

    // The start of the text is kept, so that it can be searched for signs of a log after an error.
    let mut head = Vec::new();
    let text = open_text(reader);
    // A format that cannot be opened, such as an archive, may still contain a log.
    let may_contain_log =
        matches!(&text, Err(DecodeError::Unsupported(format)) if format.is_packed_or_mentions_calls());
    let result = text.map_err(ImportError::from).and_then(|mut text| {
        text.by_ref().take(unsupported::SEARCHED_BYTES).read_to_end(&mut head)?;
        let format_problems = walk(with_line_feeds(&head, text), &mut sink)?;
        sink.refuse_if_unread(format_problems)
    });

    let Err(mut error) = result else {
        *usage = sink.usage;
        return Ok(sink.contents);
    };

    if let ImportError::Invalid(error) = &mut error
        && !options.given.show_secrets
    {
        error.message = secrets::mask_text(&error.message);
    }

    let mentions_calls = unsupported::mentions_calls(&head) || sink.unread_calls() > 0;
    Err(match error {
        // The file only seemed empty, because no reader understands its format.
        ImportError::Empty if mentions_calls => {
            ReadError { error: UnsupportedFormat::UNREAD_CALLS.into(), is_log: true }
        }
        ImportError::Empty => ReadError { error, is_log: false },
        // A file such as `package.json` causes these errors too, so look for any sign of a log.
        ImportError::Invalid(_) | ImportError::Unsupported { .. } => {
            let is_log = mentions_calls || sink.looks_like_log || sink.contents.has_records() || may_contain_log;
            ReadError { error, is_log }
        }
        _ => ReadError { error, is_log: true },
    })
}

struct FileSink<'a> {
    contents: FileContents,
    file: usize,
    options: &'a TrackedOptions,
    strings: Interner,
    usage: Usage,
    /// Whether any object looked like a message or a run, even if no reader understood it.
    has_typed_object: bool,
    /// Whether the file has the outline of a log, even if no record was read.
    looks_like_log: bool,
}

impl FileSink<'_> {
    /// How many tool calls no reader understood, judging by the calls themselves or by their results.
    fn unread_calls(&self) -> usize {
        let transcripts = &self.contents.transcripts;
        transcripts.unread_calls().max(transcripts.calls_with_only_results())
    }

    /// Refuses a file whose calls were not read.
    ///
    /// `unrecognised` is the error for the first top-level object without a record.
    fn refuse_if_unread(
        &mut self,
        FormatProblems { unrecognised, unsupported_format }: FormatProblems,
    ) -> Result<(), ImportError> {
        let transcripts = &self.contents.transcripts;
        let unread_calls = self.unread_calls();
        if unread_calls > 0 && !transcripts.has_calls() {
            return Err(ImportError::UnreadToolCalls(unread_calls));
        }

        if !self.contents.has_records() {
            self.looks_like_log |= unsupported_format.is_some_and(UnsupportedFormat::can_hold_calls);
            if let Some(format) = unsupported_format {
                return Err(format.into());
            }
            if let Some(error) = unrecognised {
                return Err(error);
            }
            if self.has_typed_object {
                return Err(ImportError::Unsupported {
                    found: "JSON objects with a `type` in no known format",
                    advice: "retryscope import --help lists the formats",
                });
            }
            return Err(ImportError::Empty);
        }

        // Transcripts have many lines that are not messages. Anywhere else, a skipped line could hide an effect.
        match unrecognised {
            Some(error) if !transcripts.is_recognised => Err(error),
            _ => Ok(()),
        }
    }

    fn add_span(&mut self, mut record: SpanRecord, format: Format, line: usize) -> Result<(), ImportError> {
        if record.start.max(record.end.unwrap_or_default()) > LATEST_NS {
            return Err(Error::at_path("", "found a time after the year 2261").into());
        }
        self.contents.span_count += 1;
        self.contents.span_formats.insert(format);

        // `--trace` may give the id in base64, while the span has it in hexadecimal.
        let wanted = self.options.given.selection.trace.as_deref();
        let is_wanted_in_base64 = || wanted.is_some_and(|id| otlp::hex_id(id.to_owned()) == record.id.trace);
        if !self.options.selects_trace(&record.id.trace) && !is_wanted_in_base64() {
            return Ok(());
        }

        record.normalize_spelling(self.options);
        let span = Span::new(&record, SpanSource { format, file: self.file, line }, self.options, &mut self.strings);
        self.usage.add(span.usage())?;
        self.contents.spans.push(span);
        Ok(())
    }

    /// Fills in the service of the spans from `first_span` on. Until their container ends, they have a placeholder:
    /// an empty name in OTLP, or a process id such as `p1` in Jaeger. `name_of` maps that to the service's name.
    fn name_services<'n>(&mut self, first_span: usize, name_of: impl Fn(&str) -> Option<&'n str>) {
        for span in &mut self.contents.spans[first_span..] {
            if let Some(name) = name_of(&span.service) {
                span.service = self.strings.intern(&spelling::normalized_text(name));
            }
        }
    }
}

impl Sink for FileSink<'_> {
    fn record(&mut self, kind: RecordKind, record: Map<String, Value>, place: Place<'_>) -> Result<(), ImportError> {
        let line = place.line;
        self.looks_like_log |= match kind {
            // Any JSON file may have an `event` or a `type`, so those alone do not show a log.
            RecordKind::Event => record.contains_key("call"),
            RecordKind::Message | RecordKind::Run => false,
            RecordKind::Span | RecordKind::ZipkinSpan | RecordKind::HarEntry => true,
        };
        match kind {
            // Jaeger spells it `spanID`, and OTLP `spanId`.
            RecordKind::Span if record.contains_key("spanID") => {
                self.add_span(jaeger::span(record)?, Format::Jaeger, line)
            }
            RecordKind::Span => self.add_span(otlp::span(record)?, Format::Otlp, line),
            RecordKind::ZipkinSpan => self.add_span(zipkin::span(record)?, Format::Zipkin, line),
            RecordKind::HarEntry => {
                let entry_number = self.contents.span_count + 1;
                self.add_span(har::entry(record, entry_number)?, Format::Har, line)
            }
            RecordKind::Event => {
                let text_bytes = self.contents.events.add(record, line, self.options)?;
                self.usage.add(Usage { records: 1, text_bytes })
            }
            RecordKind::Message => {
                let usage = self.contents.transcripts.add_message(record, place, self.options);
                self.has_typed_object = true;
                self.usage.add(usage)
            }
            RecordKind::Run => {
                let usage = self.contents.transcripts.add_run(record, line, self.options);
                self.has_typed_object = true;
                self.usage.add(usage)
            }
        }
    }

    fn skipped(&mut self, member: &Value) {
        self.contents.transcripts.add_skipped(member);
    }

    fn kept_span_count(&self) -> usize {
        self.contents.spans.len()
    }

    fn end_container(
        &mut self,
        container: usize,
        first_span: usize,
        metadata: Map<String, Value>,
    ) -> Result<(), ImportError> {
        let has_spans = first_span < self.kept_span_count();
        for (key, value) in metadata {
            match key.as_str() {
                // OTLP names one service for all spans of the container.
                "resource" if has_spans => {
                    let name = otlp::service_name(value)?;
                    self.name_services(
                        first_span,
                        |placeholder| if placeholder.is_empty() { name.as_deref() } else { None },
                    );
                }
                "resource" => {}
                // Jaeger has a table from process ids to services.
                "processes" => self.name_services(first_span, |process| value[process]["serviceName"].as_str()),
                // The other keys are spellings of the session id, such as `sessionId` and `conversation_id`.
                _ => {
                    if let Some(session) = value.as_str() {
                        self.contents.transcripts.set_session_id(container, session);
                    }
                }
            }
        }
        Ok(())
    }

    fn skip_damaged(&mut self, lines: Range<usize>, first_span: usize) {
        // The spans from the damaged lines may lack their service names.
        self.contents.spans.truncate(first_span);
        match self.contents.damaged_lines.last_mut() {
            Some(previous) if previous.end >= lines.start => previous.end = lines.end,
            _ => self.contents.damaged_lines.push(lines),
        }
    }

    fn mark_as_log(&mut self) {
        self.looks_like_log = true;
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_har_entry_and_a_tool_span_each_weigh_as_much_as_two_spans() {
        let span = |attributes: Value| json!({"traceId": "1", "spanId": "2", "name": "pay", "startTimeUnixNano": "1", "attributes": attributes});
        let tool = json!({"gen_ai.operation.name": "execute_tool", "gen_ai.tool.call.arguments": r#"{"cents":1}"#});
        let entry = json!({
            "startedDateTime": "2026-01-01T00:00:00Z",
            "time": 1,
            "request": {"method": "GET", "url": "http://shop.test/"},
            "response": {"status": 200},
        });
        for (log, records) in [(span(json!({})), 1), (span(tool), 2), (json!({"log": {"entries": [entry]}}), 2)] {
            assert_eq!(usage_of(&log).records, records, "{log}");
        }
    }

    fn usage_of(log: &Value) -> Usage {
        let mut usage = Usage::default();
        read(log.to_string().as_bytes(), 0, &TrackedOptions::default(), &mut usage).expect("a valid log");
        usage
    }

    fn tool_use(name: &str, input: &Value) -> Value {
        json!({"role": "assistant", "content": [{"type": "tool_use", "id": "1", "name": name, "input": input}]})
    }

    #[test]
    fn a_long_text_counts_wherever_it_is_kept() {
        let long = "z".repeat(5_000);
        let span = |name: &str| {
            let attributes = json!({"http.request.method": "POST", name: long});
            json!({"traceId": "1", "spanId": "2", "kind": 3, "startTimeUnixNano": "1", "attributes": attributes})
        };
        for (place, log) in [
            ("path", span("url.path")),
            ("span's key", span("idempotency_key")),
            ("call id", json!({"event": "sent", "at": 0, "call": long})),
            ("event's key", json!({"event": "sent", "at": 0, "call": "a", "key": long})),
            ("tool's key", tool_use("pay", &json!({"idempotency_key": long}))),
            ("error", json!({"id": "1", "run_type": "tool", "name": "pay", "error": long})),
        ] {
            assert!(usage_of(&log).text_bytes > 4_800, "{place}");
        }
    }

    #[test]
    fn a_conversation_and_each_write_of_a_command_weigh_as_much_as_two_spans() {
        for (writes, records) in [(1, 4), (3, 8)] {
            let command: Vec<String> = (0..writes).map(|number| format!("curl -d a=1 shop.test/{number}")).collect();
            assert_eq!(usage_of(&tool_use("Bash", &json!({"command": command.join("; ")}))).records, records);
        }
    }

    #[test]
    fn a_million_spans_fit_if_every_fourth_is_a_request_with_attributes() {
        let attributes = json!({"http.request.method": "POST", "url.full": "http://shop.test/", "app.region": "north"});
        let log = json!({"traceId": "1", "spanId": "2", "kind": 3, "startTimeUnixNano": "1", "attributes": attributes});
        let request = usage_of(&log);
        let times = |count| Usage { records: request.records * count, text_bytes: request.text_bytes * count };
        assert!(Usage { records: 750_000, text_bytes: 0 }.add(times(255_000)).is_ok());
        assert!(Usage::default().add(times(1_200_000)).is_err());
    }
}
