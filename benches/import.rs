//! Import speed and memory: `cargo bench --bench import [-- SPANS]`.
//!
//! The targets are 1,000,000 spans in under 1 GB, time linear in size, and at most 3 times the time that
//! `serde_json` takes to parse the same bytes into `Value`s.

use std::fs::{self, File};
use std::hint::black_box;
use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::time::{Duration, Instant};

use retryscope_tools::import::Importer;
use serde_json::{Value, json};

const SPANS_PER_BATCH: usize = 500;
/// One task in this many has a lost response and a retry.
const DUPLICATE_EVERY: u64 = 100;

fn main() {
    let largest = std::env::args().find_map(|argument| argument.parse().ok()).unwrap_or(1_000_000);
    let files = [largest / 10, largest].map(|spans| {
        let path = std::env::temp_dir().join(format!("retryscope-bench-{}-{spans}.jsonl", std::process::id()));
        let duplicates = write_log(&path, spans);
        (path, duplicates)
    });
    // All imports come first, so that the peak memory is theirs.
    let imports = files.each_ref().map(|(path, duplicates)| import(path, *duplicates));
    let peak_memory = peak_memory().unwrap_or_else(|| "not measured on this system".to_owned());
    println!("    spans      MB    import    per span     Value   ratio");
    for ((path, _), (spans, import)) in files.iter().zip(imports) {
        let bytes = fs::read(path).expect("the log is readable");
        let baseline = parse(&bytes);
        println!(
            "{spans:>9} {:>7} {:>7.2} s {:>8.1} µs {:>7.2} s {:>7.2}",
            bytes.len() / 1_000_000,
            import.as_secs_f64(),
            (import / u32::try_from(spans).expect("a small count")).as_secs_f64() * 1e6,
            baseline.as_secs_f64(),
            import.div_duration_f64(baseline),
        );
        fs::remove_file(path).expect("the log can be removed");
    }
    println!("peak memory of the imports: {peak_memory}");
}

/// Returns the number of spans and the time taken.
fn import(path: &Path, duplicates: usize) -> (usize, Duration) {
    let start = Instant::now();
    let mut importer = Importer::default();
    importer.read("bench", File::open(path).expect("the log is readable")).expect("the log is valid");
    let analysis = importer.finish();
    let elapsed = start.elapsed();
    assert_eq!((analysis.summary.duplicates, analysis.findings.len()), (duplicates, duplicates));
    (analysis.summary.spans, elapsed)
}

/// Parses one line at a time, from memory.
fn parse(bytes: &[u8]) -> Duration {
    let start = Instant::now();
    for value in serde_json::Deserializer::from_slice(bytes).into_iter::<Value>() {
        black_box(value.expect("the log is valid"));
    }
    start.elapsed()
}

fn peak_memory() -> Option<String> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    let kibibytes: u64 = line.split_whitespace().next()?.parse().ok()?;
    Some(format!("{} MB", kibibytes * 1_024 / 1_000_000))
}

/// Writes batches as the OpenTelemetry Collector's file exporter does. Returns the number of duplicates.
fn write_log(path: &Path, span_count: usize) -> usize {
    let mut file = BufWriter::new(File::create(path).expect("the log can be created"));
    let mut written = 0;
    let mut duplicates = 0;
    let mut tasks = 1..;
    while written < span_count {
        let mut client_spans = Vec::new();
        let mut server_spans = Vec::new();
        while client_spans.len() + server_spans.len() < SPANS_PER_BATCH {
            let task = tasks.next().expect("the range is endless");
            let attempts = if task % DUPLICATE_EVERY == 0 { 2 } else { 1 };
            duplicates += usize::from(attempts == 2);
            add_task(task, attempts, &mut client_spans, &mut server_spans);
        }
        written += client_spans.len() + server_spans.len();
        let resource = |service: &str, spans: Vec<Value>| json!({"resource": {"attributes": attributes(&[("service.name", service)])}, "scopeSpans": [{"spans": spans}]});
        let batch = json!({"resourceSpans": [resource("agent", client_spans), resource("shop", server_spans)]});
        writeln!(file, "{batch}").expect("the log can be written");
    }
    duplicates
}

fn attributes(pairs: &[(&str, &str)]) -> Value {
    pairs.iter().map(|(key, value)| json!({"key": key, "value": {"stringValue": value}})).collect()
}

/// A job with a client span, a server span and an insert for each attempt.
fn add_task(task: u64, attempts: u64, client_spans: &mut Vec<Value>, server_spans: &mut Vec<Value>) {
    let span = |id: u64, parent: u64, kind: u8, name: &str, times: [u64; 2], pairs: &[(&str, &str)]| {
        let [start, end] = times.map(|ms| format!("{}000000", 1_780_000_000_000 + task * 100 + ms));
        let span_id = |id: u64| if id == 0 { String::new() } else { format!("{:016x}", task * 100 + id) };
        json!({"traceId": format!("{task:032x}"), "spanId": span_id(id), "parentSpanId": span_id(parent), "kind": kind,
            "name": name, "startTimeUnixNano": start, "endTimeUnixNano": end, "attributes": attributes(pairs)})
    };
    client_spans.push(span(1, 0, 1, "checkout", [0, 9_000], &[]));
    for attempt in 1..=attempts {
        let id = attempt * 10;
        let at = attempt * 2_000;
        let key = format!("order-{task}-{attempt}");
        let method = ("http.request.method", "POST");
        let created = ("http.response.status_code", "201");
        let (result, duration) = if attempt < attempts { (("error.type", "timeout"), 1_500) } else { (created, 50) };
        let request = [
            method,
            ("url.full", "https://shop.test/orders"),
            ("http.request.header.idempotency-key", &key),
            ("app.region", "north"),
            result,
        ];
        client_spans.push(span(id, 1, 3, "POST", [at, at + duration], &request));
        let handler = [method, ("url.path", "/orders"), ("http.route", "/orders"), created];
        server_spans.push(span(id + 1, id, 2, "POST /orders", [at + 5, at + 45], &handler));
        let insert = [("db.system.name", "postgresql"), ("db.query.text", "INSERT INTO orders (item) VALUES ($1)")];
        server_spans.push(span(id + 2, id + 1, 3, "INSERT orders", [at + 10, at + 15], &insert));
    }
}
