//! Span formats, encodings, and the messages for files that cannot be read.

use std::io::Write as _;

use base64::Engine as _;
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::{Value, json};

use crate::import::harness::{analyze_with, assert_contains, fixture, retryscope, tally, text, verdicts};
use crate::import::spans::{Attempt, Span, lost_ack, otlp, span, success};
use crate::support::effort;

fn duplicate() -> Vec<Span> {
    [lost_ack("a1", 0).spans(), success("a2", 2_000).spans()].concat()
}

fn jaeger_trace(spans: &[Span]) -> Value {
    let convert = |span: &Span| {
        let mut tags: Vec<Value> =
            span.attributes.iter().map(|(key, value)| json!({"key": key, "value": value})).collect();
        tags.extend([
            json!({"key": "span.kind", "value": span.kind}),
            json!({"key": "error", "value": span.error.is_some()}),
        ]);
        let logs: Value =
            span.error.iter().map(|error| json!({"fields": [{"key": "event", "value": error}]})).collect();
        json!({"traceID": "a", "spanID": span.id, "operationName": span.name, "processID": span.service, "tags": tags, "logs": logs,
            "startTime": span.times.start * 1_000 + 1, "duration": (span.times.end - span.times.start) * 1_000,
            "references": [{"refType": "CHILD_OF", "traceID": "a", "spanID": span.parent}]})
    };
    let processes = json!({"agent": {"serviceName": "agent"}, "shop": {"serviceName": "shop"}});
    json!({"traceID": "a", "spans": spans.iter().map(convert).collect::<Value>(), "processes": processes})
}

pub(crate) fn zipkin(spans: &[Span]) -> Value {
    let convert = |span: &Span| {
        let tags =
            span.attributes.iter().map(|(key, value)| (key.clone(), retryscope::model::json::unquoted_text(value)));
        let tags: Value = tags.chain(span.error.clone().map(|error| ("error".to_owned(), error))).collect();
        json!({"traceId": "a", "id": span.id, "parentId": span.parent, "name": span.name, "kind": span.kind.to_uppercase(),
            "timestamp": span.times.start * 1_000 + 1, "duration": (span.times.end - span.times.start) * 1_000,
            "localEndpoint": {"serviceName": span.service}, "tags": tags})
    };
    spans.iter().map(convert).collect()
}

/// The run, without the overview and the lines that name the file.
fn story(log: impl AsRef<[u8]>) -> String {
    let text = text(log);
    assert!(text.starts_with("1 duplicate in 1 task."), "{text}");
    text.split_once("\nFault:").unwrap().1.to_owned()
}

#[test]
fn every_span_format_gives_the_same_run() {
    let spans = duplicate();
    let plain = otlp(&spans);
    let snake_case = ["resourceSpans", "scopeSpans", "traceId", "parentSpanId", "spanId", "startTimeUnixNano"]
        .iter()
        .zip(["resource_spans", "scope_spans", "trace_id", "parent_span_id", "span_id", "start_time_unix_nano"])
        .fold(plain.clone(), |log, (camel, snake)| log.replace(camel, snake));
    let expected = story(&plain);
    for (name, log) in [
        ("exported twice", plain.repeat(2)),
        ("in an array", format!("[{plain}]")),
        ("Tempo", plain.replace("resourceSpans", "batches")),
        ("Jaeger v3", format!(r#"{{"result":{plain}}}"#)),
        ("mixed signals", format!("{{\"resourceMetrics\":[{{}}]}}\n{plain}\n{{\"resourceLogs\":[]}}")),
        ("protobuf field names", snake_case),
        ("numeric kinds", plain.replace("\"client\"", "3.0").replace("\"server\"", "2")),
        ("lower-case method", plain.replace("\"POST\"", "\"post\"")),
        ("Jaeger", json!({"data": [jaeger_trace(&spans)]}).to_string()),
        ("bare Jaeger trace", jaeger_trace(&spans).to_string()),
        ("Zipkin", zipkin(&spans).to_string()),
        ("Zipkin traces", json!([zipkin(&spans)]).to_string()),
        ("Zipkin with shared ids", zipkin(&spans).to_string().replace("a1s\"", "a1\"").replace("a2s\"", "a2\"")),
    ] {
        assert_eq!(story(log), expected, "{name}");
    }
}

#[test]
fn an_http_span_without_a_kind_is_not_ignored() {
    let conventional = |attempt: Attempt| attempt.with("url.full", "http://shop.test/pay").spans();
    let spans = [conventional(lost_ack("a1", 0)), conventional(success("a2", 2_000))].concat();
    let expected = story(otlp(&spans));
    let without_kind = |spans: &[Span], index: usize| {
        let mut spans = spans.to_vec();
        spans[index].kind = "";
        let otlp = otlp(&spans);
        let with = |kind: &str| otlp.replace(r#""kind":"""#, &format!(r#""kind":{kind}"#));
        let others = [jaeger_trace(&spans).to_string(), zipkin(&spans).to_string()];
        ["null", "0", r#""SPAN_KIND_UNSPECIFIED""#].map(with).into_iter().chain(others)
    };
    for index in effort::sampled(0..spans.len(), 3) {
        for log in without_kind(&spans, index) {
            assert_eq!(story(&log), expected, "{log}");
        }
        // These client spans have only a path, so they look like a server's.
        for log in without_kind(&duplicate(), index) {
            assert_eq!(retryscope(&["import", "--check", "-"], &log).status, 1, "{log}");
        }
    }
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

/// A zstd frame with one uncompressed block (RFC 8878, section 3.1.1).
fn zstd(bytes: &[u8]) -> Vec<u8> {
    let block_header = (u32::try_from(bytes.len()).unwrap() << 3 | 1).to_le_bytes();
    [&[0x28, 0xb5, 0x2f, 0xfd, 0x00, 0x38], &block_header[..3], bytes].concat()
}

#[test]
fn every_encoding_gives_the_same_run() {
    let log = fixture("otlp.json").replace("k-1", "k-\u{1f511}");
    let utf16 = |unit: fn(u16) -> [u8; 2], mark: &str| {
        (mark.to_owned() + &log).encode_utf16().flat_map(unit).collect::<Vec<u8>>()
    };
    let (head, tail) = log.as_bytes().split_at(100);
    let expected = story(&log);
    for (name, bytes) in [
        ("BOM", format!("\u{feff}{log}\u{feff}{log}").into_bytes()),
        ("CRLF", log.replace('\n', "\r\n").into_bytes()),
        ("UTF-16 LE", utf16(u16::to_le_bytes, "\u{feff}")),
        ("UTF-16 BE", utf16(u16::to_be_bytes, "\u{feff}")),
        ("gzip members", [gzip(head), gzip(tail)].concat()),
        ("zstd frames", [zstd(head), zstd(tail)].concat()),
        ("zstd after a skippable frame", [b"\x50\x2a\x4d\x18\x01\0\0\0x".to_vec(), zstd(log.as_bytes())].concat()),
    ] {
        assert_eq!(story(bytes), expected, "{name}");
    }
}

#[test]
fn invalid_unicode_in_a_string_is_tolerated() {
    let log = fixture("otlp.json");
    assert_contains(&story(log.replace("k-1", r"k-\ud83d")), &["k-\u{fffd}"]);
    let latin1: Vec<u8> =
        log.replace("k-1", "k-@").bytes().map(|byte| if byte == b'@' { 0xe9 } else { byte }).collect();
    assert_contains(&story(latin1), &["k-\u{e9}"]);
}

#[test]
fn a_base64_trace_id_is_shown_and_selected_in_hex() {
    let encoded = base64::engine::general_purpose::STANDARD.encode([0xab; 16]);
    let log = otlp(&duplicate()).replace(r#""traceId":"a""#, &format!(r#""traceId":"{encoded}""#));
    for id in ["ABAB", &encoded] {
        let analysis = analyze_with(&log, |options| options.selection.trace = Some(id.to_owned()));
        assert_eq!(analysis.findings[0].trace.as_deref(), Some("ab".repeat(16).as_str()));
    }
}

/// As requests, axios and fetch write them.
#[test]
fn the_cause_of_a_transport_error_is_read_from_its_words() {
    for (status, kind, message, expected) in [
        (0, "ECONNABORTED", "timeout of 600ms exceeded", "Attempt 1 times out."),
        (0, "requests.exceptions.ConnectionError", "Read timed out.", "Attempt 1 times out."),
        (0, "ConnectionError", "Remote end closed connection without response", "was reset"),
        // Only the head of the response arrived.
        (201, "23", "The operation was aborted due to timeout", "Attempt 1 times out."),
        (201, "UND_ERR_SOCKET", "other side closed", "was reset"),
    ] {
        let call = span("client", "a1", "POST /pay", 0..500).status(status).failed("");
        assert_contains(
            &text(otlp(&[call.with("exception.type", kind).with("exception.message", message)])),
            &[expected],
        );
    }
}

#[test]
fn a_truncated_last_line_is_ignored_with_a_warning() {
    for log in [otlp(&duplicate()), fixture("lines.jsonl")] {
        let half = &log[..40];
        let text = text(format!("{log}\n{half}"));
        assert_contains(&text, &["1 duplicate in 1 task.", "Skipped 1 damaged line"]);
    }
}

#[test]
fn a_refusal_names_the_format_and_a_remedy() {
    let truncated_gzip = gzip(fixture("otlp.json").as_bytes())[..60].to_vec();
    for (input, expected) in [
        (&b"\x0a\x7b\x03\x0a\x1a\x0a\x18"[..], "binary data, perhaps OTLP protobuf; JSON is needed"),
        (b"PK\x03\x04", "a zip archive; extract it"),
        (b"time,tool,status\n1,pay,200\n", "CSV"),
        (b"<html>", "XML or HTML"),
        (br#"{"traceEvents":[]}"#, "a Chrome or Perfetto trace"),
        (br#"{"name":"a","context":{},"kind":"SpanKind.CLIENT","start_time":"x"}"#, "console exporter"),
        (br#"{"resourceLogs":[]}"#, "metrics or logs but no spans"),
        (br#"{"name":"app","type":"module"}"#, "no known format"),
        (br#"{"a":1,"b":2}"#, "with the keys a, b"),
        (b"", "found no spans"),
        (&truncated_gzip, "damaged or truncated"),
    ] {
        let output = retryscope(&["import", "-"], input);
        assert_eq!((output.status, output.stdout.as_str()), (2, ""), "{expected}");
        assert_contains(&output.stderr, &["error: standard input: ", expected]);
    }
}

#[test]
fn an_error_has_its_path_and_position() {
    for (input, expected) in [
        (
            "{\"resourceSpans\":[{\"scopeSpans\":[{\"spans\":[\n  {\"spanId\":\"1\"}]}]}]}",
            ["spans[0].startTimeUnixNano: missing", "line 2, column 3"],
        ),
        ("{\"data\":[{\"spans\":[\n{\"x\": tru}]}]}", ["data[0].spans[0]: invalid JSON", "line 2, column 10"]),
        ("{\"log\":{\"entries\":[1]}}", ["log.entries[0]: found 1", "line 1, column 20"]),
        ("{\"log\":{\"entries\":[],}}", ["trailing comma", "line 1, column 22"]),
        ("{\"resourceSpans\":[", ["resourceSpans", "truncated"]),
        (&"[".repeat(100_000), ["levels of nesting", "line 1"]),
    ] {
        let output = retryscope(&["import", "-"], input);
        assert_eq!(output.status, 2);
        assert_contains(&output.stderr, &expected);
    }
}

#[test]
fn extreme_times_are_read_or_refused() {
    let latest = i64::MAX.unsigned_abs() / 1_000_000 - 1_700_000_000_000;
    let call = |id, times| span("client", id, "POST /pay", times).failed("timeout");
    assert_contains(
        &text(otlp(&[call("a1", 1..2), call("a2", 3..latest), call("a3", 4..latest)])),
        &["possible duplicate"],
    );
    let output = retryscope(&["import", "-"], otlp(&[call("a1", 1..latest + 1)]));
    assert_contains(&output.stderr, &["spans[0]: found a time after the year 2261"]);
}

#[test]
fn a_log_larger_than_the_read_buffer_is_streamed() {
    let count: u64 = effort::count(3_000);
    // Padding is much cheaper to read than spans.
    let padding = "x".repeat(usize::try_from((4 << 20) / count).unwrap());
    let healthy = (0..count).flat_map(|index| {
        let attempt = success(&format!("b{index}x"), 10_000 + index * 200).path("/notes");
        Attempt { client: attempt.client.clone().with("http.padding", padding.as_str()), ..attempt }.spans()
    });
    let log = otlp(&healthy.chain(duplicate()).collect::<Vec<_>>());
    assert!(log.len() > 4 << 20);
    assert_eq!(verdicts(&log), format!("1 duplicate, {count} once"));
    assert_eq!(tally(&analyze_with(&log, |options| options.selection.trace = Some("a".into()))), "1 duplicate");
}
