//! Names the formats that are not read, and says how to convert them.

use crate::import::ImportError;

const DECOMPRESS: &str = "decompress it first";
const EXTRACT: &str = "extract it and import the files or their directory";
const TO_JSON_EXPORTER: &str = "JSON is needed: set `format: json` in the OpenTelemetry Collector's file exporter";
const TO_OTLP: &str = "export the spans as OTLP JSON, for example with the OpenTelemetry Collector's file exporter";
const TO_EVENTS: &str = "export it as JSON, or convert it to an event log (see retryscope import --help)";

/// Starts a colour code in a terminal's output.
const ESCAPE: u8 = 0x1b;
/// Precedes each value in a JSON text sequence (RFC 7464).
const RECORD_SEPARATOR: u8 = 0x1e;

/// How much of a file is searched for [mentions of calls](mentions_calls).
pub(in crate::import) const SEARCHED_BYTES: u64 = 1 << 20;

/// A format that is not read. It becomes an [`ImportError::Unsupported`], which has only the words.
#[derive(Clone, Copy, Debug)]
pub(in crate::import) struct Unsupported {
    category: Category,
    found: &'static str,
    advice: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Category {
    /// An archive or compressed data, which may hold anything.
    Packed,
    /// Text that mentions tool calls.
    UnreadCalls,
    /// Text or bytes without a signature, such as a banner before a log.
    Unidentified,
    /// A known format that may hold calls.
    OtherFormat,
    /// A known format that never holds calls.
    NoLog,
}

impl Unsupported {
    /// A text that [mentions calls](mentions_calls), but has no record.
    pub(in crate::import) const UNREAD_CALLS: Self = Self {
        category: Category::UnreadCalls,
        found: "tool calls in a format that is not read",
        advice: "retryscope import --help lists the formats",
    };
    pub(super) const COMPRESSED_REPEATEDLY: Self =
        Self { category: Category::Packed, found: "data that is compressed several times", advice: DECOMPRESS };
    /// A collector file that has metrics or logs but no traces.
    pub(super) const OTHER_SIGNALS: Self = Self {
        category: Category::NoLog,
        found: "OTLP metrics or logs but no spans",
        advice: "add the file exporter to the collector's traces pipeline",
    };

    /// Whether such a file may have tool calls if it is named like a log, so that it must not be skipped.
    pub(in crate::import) const fn may_hide_calls(self) -> bool {
        matches!(self.category, Category::Packed | Category::UnreadCalls)
    }

    /// Whether a result of [`by_first_bytes`] may only concern the start of the file.
    pub(super) fn may_be_preamble(self) -> bool {
        self.category == Category::Unidentified
    }

    /// Whether the format may hold calls.
    pub(in crate::import) fn is_log(self) -> bool {
        self.category != Category::NoLog
    }
}

impl From<Unsupported> for ImportError {
    fn from(Unsupported { found, advice, .. }: Unsupported) -> Self {
        Self::Unsupported { found, advice }
    }
}

/// Whether text quotes a name that logs of calls have, so that it is a log that cannot be read and not some other file.
pub(in crate::import) fn mentions_calls(text: &[u8]) -> bool {
    const MEMBERS: &str = "tool tool_name toolName tool_use tool_use_id tool_calls tool_call_id toolCallId call_id \
        functionCall function_call tools/call spanId";
    let is_quote = |byte: Option<&u8>| matches!(byte, Some(b'"' | b'\'' | b'\\'));
    MEMBERS.split(' ').any(|member| {
        let mut places = memchr::memmem::find_iter(text, member).filter(|at| *at > 0);
        places.any(|at| is_quote(text.get(at - 1)) && is_quote(text.get(at + member.len())))
    })
}

/// The format of a file that cannot be JSON, judged by its first bytes.
pub(super) fn by_first_bytes(head: &[u8]) -> Option<Unsupported> {
    use Category::{OtherFormat, Packed, Unidentified};

    let text = head.trim_ascii_start();
    let is_binary = head.iter().copied().any(is_binary_byte);
    let starts_like_json = matches!(text.first().copied(), None | Some(b'{' | b'[' | RECORD_SEPARATOR));
    // In protobuf, 0x0a starts the first field, and the length after it may happen to be a bracket.
    let may_be_protobuf = head.starts_with(b"\n") && is_binary;
    if starts_like_json && !may_be_protobuf {
        return None;
    }

    let first_line = text.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let has_columns = first_line.split(|byte| b",;\t".contains(byte)).nth(2).is_some();
    let (category, found, advice) = match head {
        [b'P', b'K', 3, 4, ..] => (Packed, "a zip archive", EXTRACT),
        _ if head.get(257..262) == Some(b"ustar") => (Packed, "a tar archive", EXTRACT),
        [b'B', b'Z', b'h', ..] => (Packed, "bzip2 data", DECOMPRESS),
        [0xfd, b'7', b'z', b'X', b'Z', ..] => (Packed, "xz data", DECOMPRESS),
        [b'P', b'A', b'R', b'1', ..] => (OtherFormat, "a Parquet file", "export its rows as JSON Lines"),
        _ if head.starts_with(b"SQLite format") => {
            (OtherFormat, "a SQLite database", "export the conversation or spans as JSON")
        }
        [0xd4, 0xc3, 0xb2, 0xa1, ..] | [0x0a, 0x0d, 0x0d, 0x0a, ..] => {
            (OtherFormat, "a packet capture", "record the requests as HAR, with a browser or mitmproxy")
        }
        _ if is_binary => (Unidentified, "binary data, perhaps OTLP protobuf", TO_JSON_EXPORTER),
        _ if text.starts_with(b"<") => (OtherFormat, "XML or HTML", TO_EVENTS),
        _ if has_columns => (Unidentified, "text that may be CSV", TO_EVENTS),
        _ => (Unidentified, "plain text, not JSON", TO_EVENTS),
    };
    Some(Unsupported { category, found, advice })
}

/// Whether a byte is a control character that a log in text form does not have.
const fn is_binary_byte(byte: u8) -> bool {
    byte < b' ' && !byte.is_ascii_whitespace() && byte != ESCAPE && byte != RECORD_SEPARATOR
}

/// The known format of a JSON object that is not read, judged by its keys.
pub(super) fn by_keys(keys: &[String]) -> Option<Unsupported> {
    let has = |wanted: &[&str]| wanted.iter().all(|wanted| keys.iter().any(|key| key == wanted));
    let (found, advice) = if has(&["traceEvents"]) || has(&["ph", "pid", "ts"]) {
        ("a Chrome or Perfetto trace", "save the requests as HAR from the browser's Network panel")
    } else if has(&["constants", "events"]) {
        ("a Chromium NetLog", "save the requests as HAR from the browser's Network panel")
    } else if has(&["context", "start_time", "kind"]) || has(&["traceId", "id", "attributes"]) {
        ("the output of OpenTelemetry's console exporter", TO_OTLP)
    } else if has(&["binaryAnnotations"]) {
        ("Zipkin v1 JSON", "fetch the traces from Zipkin's /api/v2/traces")
    } else if has(&["Segments"]) || has(&["Traces"]) || has(&["trace_id", "subsegments"]) {
        ("an AWS X-Ray trace", TO_OTLP)
    } else if has(&["trace_id", "span_id", "resource", "service"]) {
        ("a Datadog trace", TO_OTLP)
    } else if has(&["mapping", "current_node"]) {
        ("a ChatGPT data export", "convert it to an array of OpenAI chat messages")
    } else if has(&["strategy"]) && has(&["fault"]) {
        let found = "a scenario or the result of a run";
        return Some(Unsupported {
            category: Category::NoLog,
            found,
            advice: "a scenario opens with `retryscope FILE`",
        });
    } else {
        return None;
    };
    Some(Unsupported { category: Category::OtherFormat, found, advice })
}
