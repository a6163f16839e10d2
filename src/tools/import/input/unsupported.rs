//! Names the formats that `import` cannot read, and says how to convert them.

use retryscope_io::text::starts_as_utf16;

use crate::import::ImportError;

const DECOMPRESS: &str = "decompress it first";
const EXTRACT: &str = "extract it and import the files or their directory";
const TO_JSON_EXPORTER: &str = "JSON is needed: set `format: json` in the OpenTelemetry Collector's file exporter";
const TO_OTLP: &str = "export the spans as OTLP JSON, for example with the OpenTelemetry Collector's file exporter";
const TO_HAR: &str = "save the requests as HAR from the browser's Network panel";
const TO_EVENTS: &str = "export it as JSON, or convert it to an event log (see retryscope import --help)";

/// Starts a colour code in a terminal's output.
const ESCAPE: u8 = 0x1b;
/// Precedes each value in a JSON text sequence (RFC 7464).
const RECORD_SEPARATOR: u8 = 0x1e;

/// How much of a file is searched for [mentions of calls](mentions_calls).
pub(in crate::import) const SEARCHED_BYTES: u64 = 1 << 20;

/// A format that `import` cannot read. It becomes an [`ImportError::Unsupported`].
#[derive(Clone, Copy, Debug)]
pub(in crate::import) struct UnsupportedFormat {
    category: Category,
    found: &'static str,
    advice: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Category {
    /// An archive, compressed data, text that mentions tool calls, or the JSON log of an unsupported tool.
    PossibleLog,
    /// Text or bytes without a signature, such as a banner before a log.
    Unidentified,
    /// A known format that is not taken for a log, such as HTML or metrics.
    Unrelated,
}

impl UnsupportedFormat {
    /// A text that [mentions calls](mentions_calls), but has no entry that can be read.
    pub(in crate::import) const UNREAD_CALLS: Self = Self {
        category: Category::PossibleLog,
        found: "tool calls in a format that is not read",
        advice: "retryscope import --help lists the formats",
    };
    pub(super) const COMPRESSED_REPEATEDLY: Self =
        Self { category: Category::PossibleLog, found: "data that is compressed several times", advice: DECOMPRESS };
    /// A collector file that has metrics or logs but no traces.
    pub(super) const OTLP_WITHOUT_SPANS: Self = Self {
        category: Category::Unrelated,
        found: "OTLP metrics or logs but no spans",
        advice: "add the file exporter to the collector's traces pipeline",
    };

    /// In a directory, a possible log is reported, because skipping it could hide a duplicate. Other files are skipped.
    pub(in crate::import) fn may_be_log(self) -> bool {
        self.category == Category::PossibleLog
    }

    /// Whether JSON may still follow the bytes that [`by_first_bytes`] judged, as it does after a banner.
    pub(super) fn may_be_preamble(self) -> bool {
        self.category == Category::Unidentified
    }
}

impl From<UnsupportedFormat> for ImportError {
    fn from(UnsupportedFormat { found, advice, .. }: UnsupportedFormat) -> Self {
        Self::Unsupported { found, advice }
    }
}

/// Whether the text has a quoted name such as `"tool_calls"`. That tells an unreadable log from an unrelated file.
pub(in crate::import) fn mentions_calls(text: &[u8]) -> bool {
    const MEMBERS: &str = "tool tool_name toolName tool_use tool_use_id tool_calls tool_call_id toolCallId call_id \
        functionCall function_call tools/call spanId";
    // The backslash is for JSON inside a string: `\"tool_calls\"`.
    let is_quote = |byte: Option<&u8>| matches!(byte, Some(b'"' | b'\'' | b'\\'));
    MEMBERS.split(' ').any(|member| {
        let mut places = memchr::memmem::find_iter(text, member).filter(|at| *at > 0);
        places.any(|at| is_quote(text.get(at - 1)) && is_quote(text.get(at + member.len())))
    })
}

/// The format of a file that cannot be JSON, judged by its first bytes. `None` if the file starts like JSON.
pub(super) fn by_first_bytes(head: &[u8]) -> Option<UnsupportedFormat> {
    if starts_as_utf16(head) {
        let may_be_json = head.iter().any(|byte| b"{[".contains(byte));
        let category = if may_be_json { Category::PossibleLog } else { Category::Unrelated };
        return Some(UnsupportedFormat {
            category,
            found: "UTF-16 without a byte order mark",
            advice: "save it as UTF-8",
        });
    }

    let text = head.trim_ascii_start();
    let is_binary = head.iter().copied().any(is_binary_byte);
    let starts_like_json = matches!(text.first().copied(), None | Some(b'{' | b'[' | RECORD_SEPARATOR));
    // OTLP protobuf starts with 0x0a, which is a newline, and then a length. A length of 123 is the byte `{`.
    let may_be_protobuf = head.starts_with(b"\n") && is_binary;
    if starts_like_json && !may_be_protobuf {
        return None;
    }

    if let Some(format) = by_signature(head) {
        return Some(format);
    }

    let first_line = text.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let column_count = first_line.split(|byte| b",;\t".contains(byte)).count();
    let (category, found, advice) = if is_binary {
        (Category::Unidentified, "binary data, perhaps OTLP protobuf", TO_JSON_EXPORTER)
    } else if text.starts_with(b"<") {
        (Category::Unrelated, "XML or HTML", TO_EVENTS)
    } else if column_count >= 3 {
        (Category::Unidentified, "text that may be CSV", TO_EVENTS)
    } else {
        (Category::Unidentified, "plain text, not JSON", TO_EVENTS)
    };
    Some(UnsupportedFormat { category, found, advice })
}

/// Recognises a binary format by its magic number.
fn by_signature(head: &[u8]) -> Option<UnsupportedFormat> {
    let (category, found, advice) = if head.starts_with(b"PK\x03\x04") {
        (Category::PossibleLog, "a zip archive", EXTRACT)
    } else if head.get(257..262) == Some(b"ustar") {
        (Category::PossibleLog, "a tar archive", EXTRACT)
    } else if head.starts_with(b"BZh") {
        (Category::PossibleLog, "bzip2 data", DECOMPRESS)
    } else if head.starts_with(b"\xfd7zXZ") {
        (Category::PossibleLog, "xz data", DECOMPRESS)
    } else if head.starts_with(b"PAR1") {
        (Category::Unrelated, "a Parquet file", "export its rows as JSON Lines")
    } else if head.starts_with(b"SQLite format") {
        (Category::Unrelated, "a SQLite database", "export the conversation or spans as JSON")
    } else if head.starts_with(b"\xd4\xc3\xb2\xa1") || head.starts_with(b"\x0a\x0d\x0d\x0a") {
        (Category::Unrelated, "a packet capture", "record the requests as HAR, with a browser or mitmproxy")
    } else {
        return None;
    };
    Some(UnsupportedFormat { category, found, advice })
}

/// Whether a byte is a control character that a log in text form does not have.
const fn is_binary_byte(byte: u8) -> bool {
    byte < b' ' && !byte.is_ascii_whitespace() && byte != ESCAPE && byte != RECORD_SEPARATOR
}

/// The known format of a JSON object that `import` cannot read, judged by its keys.
pub(super) fn detect_by_keys(keys: &[String]) -> Option<UnsupportedFormat> {
    let has_all = |wanted: &[&str]| wanted.iter().all(|wanted| keys.iter().any(|key| key == wanted));
    let (category, found, advice) = if has_all(&["traceEvents"]) || has_all(&["ph", "pid", "ts"]) {
        (Category::PossibleLog, "a Chrome or Perfetto trace", TO_HAR)
    } else if has_all(&["constants", "events"]) {
        (Category::PossibleLog, "a Chromium NetLog", TO_HAR)
    } else if has_all(&["context", "start_time", "kind"]) || has_all(&["traceId", "id", "attributes"]) {
        (Category::PossibleLog, "the output of OpenTelemetry's console exporter", TO_OTLP)
    } else if has_all(&["binaryAnnotations"]) {
        (Category::PossibleLog, "Zipkin v1 JSON", "fetch the traces from Zipkin's /api/v2/traces")
    } else if has_all(&["Segments"]) || has_all(&["Traces"]) || has_all(&["trace_id", "subsegments"]) {
        (Category::PossibleLog, "an AWS X-Ray trace", TO_OTLP)
    } else if has_all(&["trace_id", "span_id", "resource", "service"]) {
        (Category::PossibleLog, "a Datadog trace", TO_OTLP)
    } else if has_all(&["mapping", "current_node"]) {
        (Category::PossibleLog, "a ChatGPT data export", "convert it to an array of OpenAI chat messages")
    } else if has_all(&["strategy", "fault"]) {
        (Category::Unrelated, "a scenario or the result of a run", "a scenario opens with `retryscope FILE`")
    } else {
        return None;
    };
    Some(UnsupportedFormat { category, found, advice })
}
