//! Exports: every format reflects the run, is deterministic, and stays small.
//!
//! `.ci/browser` tests the pages and diagrams in a browser.

mod long_arguments;
mod pages;
mod pictures;

use std::collections::BTreeSet;

use insta::assert_snapshot;
use retryscope::export::screen::Screen;
use retryscope::export::{cast, mermaid, otlp, page, perfetto, svg, table};
use retryscope::model::{Fault, Scenario, Strategy, Time, gallery};
use retryscope::sim::simulate;
use retryscope::trace::{EventKind, Snapshot, Trace};
use retryscope_screen::theme::Appearance;
use retryscope_screen::widgets::picture::Picture;
use serde_json::Value;

const SIZE: (u16, u16) = (80, 24);

fn scenario(strategy: &str, fault: &str) -> Scenario {
    Scenario::new(Strategy::preset(strategy).expect("a strategy"), Fault::preset(fault).expect("a fault"))
}

fn all() -> Vec<Scenario> {
    Scenario::presets().chain(gallery::cases().map(|(_, scenario)| scenario)).collect()
}

fn run(scenario: &Scenario) -> Trace {
    simulate(scenario).expect("a short run")
}

fn screen(scenario: &Scenario, at: Option<Time>) -> retryscope_screen::app::App {
    Screen::Run.open(run(scenario), at, Appearance::default())
}

/// All formats of one run.
fn formats(scenario: &Scenario) -> Vec<(&'static str, String)> {
    let run = run(scenario);
    vec![
        ("html", page::run(&run, false).expect("few instants")),
        ("svg", svg::picture(&mut screen(scenario, None), SIZE, None, "a run")),
        ("svg", svg::animation(&mut screen(scenario, None), SIZE, None, "a run").expect("few instants")),
        ("cast", cast::cast(&mut screen(scenario, None), SIZE, "a run").expect("few instants")),
        ("txt", Picture::of(&screen(scenario, None), SIZE).text()),
        ("ansi", Picture::of(&screen(scenario, None), SIZE).ansi()),
        ("mermaid", mermaid::diagram(&run)),
        ("perfetto", perfetto::trace(&run)),
        ("otlp", otlp::trace(&run)),
        ("csv", table::csv(&run)),
        ("jsonl", table::jsonl(&run)),
    ]
}

#[test]
#[ignore = "slow: it exports a lesson or a long run"]
fn exports_are_deterministic() {
    let scenario = scenario("pinned-intent-key", "redelivery");
    assert_eq!(formats(&scenario), formats(&scenario));
}

#[test]
fn user_text_never_becomes_markup() {
    let hostile = r#"{"name": "</script><script>x</script>", "strategy": "naive-retry", "fault": "redelivery",
        "task": {"id": "=1+1<b>", "tool": "</style>", "args": {"customer": "</pre><i>\u0007", "amountCents": 1}}}"#;
    let scenario = Scenario::from_json(hostile).expect("a scenario");
    for (format, text) in formats(&scenario) {
        assert!(!text.contains('\u{7}'), "{format} holds a bell");
        if ["html", "svg"].contains(&format) {
            for word in ["<script>x", "1<b>", "</style></", "</pre><i>"] {
                assert!(!text.contains(word), "{format} holds {word}");
            }
        }
    }
    let keyed = Scenario { strategy: Strategy::preset("pinned-intent-key").expect("a strategy"), ..scenario };
    let csv = table::csv(&run(&keyed));
    assert!(csv.contains(",'=1+1<b>:"), "no formula: {csv}");
}

#[test]
fn spans_form_one_tree_that_matches_the_run() {
    // This run lasts 600 years, and OTLP timestamps can represent only 554 of them.
    let long = r#"{"strategy":{"key":"none","maxAttempts":300,"timeout":"8784h","backoff":"8784h"},"fault":"none",
        "network":{"latency":"8784h"}}"#;
    for scenario in all().into_iter().chain(Scenario::from_json(long)) {
        let run = run(&scenario);
        let name = format!("{} under {}", scenario.strategy.title(), scenario.fault.name);
        let trace: Value = serde_json::from_str(&otlp::trace(&run)).expect("JSON");
        let mut spans: Vec<&Value> = Vec::new();
        for resource in trace["resourceSpans"].as_array().expect("resources") {
            spans.extend(resource["scopeSpans"][0]["spans"].as_array().expect("spans"));
        }
        let id = |span: &Value| span["spanId"].as_str().expect("an id").to_owned();
        let ids: BTreeSet<String> = spans.iter().map(|span| id(span)).collect();
        assert_eq!(ids.len(), spans.len(), "{name}: ids are unique");
        let of_kind = |prefix: &str| {
            spans.iter().filter(|span| span["name"].as_str().expect("a name").starts_with(prefix)).count()
        };
        for span in &spans {
            let parent = span["parentSpanId"].as_str().expect("a parent or nothing");
            assert!(parent.is_empty() || ids.contains(parent), "{name}: {span}");
            for link in span["links"].as_array().expect("links") {
                assert!(ids.contains(link["spanId"].as_str().expect("an id")), "{name}: {span}");
                assert_ne!(id(span), link["spanId"], "{name}: no span is linked to itself");
            }
            let at = |key: &str| span[key].as_str().expect("digits").parse::<u64>().expect("a number");
            assert!(at("startTimeUnixNano") <= at("endTimeUnixNano"), "{name}: {span}");
        }
        assert_eq!(of_kind("commit "), run.tally().charges as usize, "{name}");
        // Calls and lookups follow the HTTP semantic conventions. Span kind 3 is a client.
        let of_client = |method: &str| {
            let named = |span: &&&Value| span["name"].as_str().is_some_and(|name| name.starts_with(method));
            spans.iter().filter(named).filter(|span| span["kind"] == 3).count()
        };
        assert_eq!(of_client("POST /"), Snapshot::at(&run, run.end()).attempts().len(), "{name}");
        let replays = run.events().iter().filter(|event| matches!(event.what, EventKind::Replayed { .. }));
        assert_eq!(of_kind("replay "), replays.count(), "{name}");
        assert_eq!(of_client("GET /"), Snapshot::at(&run, run.end()).lookups().len(), "{name}");
    }
}

#[test]
fn chrome_trace_slices_nest_within_each_thread() {
    for scenario in all() {
        let trace: Value = serde_json::from_str(&perfetto::trace(&run(&scenario))).expect("JSON");
        let events = trace["traceEvents"].as_array().expect("events");
        let number = |event: &Value, key: &str| event[key].as_u64().expect("a number");
        let slices: Vec<(u64, u64, u64, u64)> = events
            .iter()
            .filter(|event| event["ph"] == "X")
            .map(|event| (number(event, "pid"), number(event, "tid"), number(event, "ts"), number(event, "dur")))
            .collect();
        assert!(slices.len() > 1);
        for a in &slices {
            for b in slices.iter().filter(|b| (a.0, a.1) == (b.0, b.1)) {
                let a = (a.2, a.2 + a.3);
                let b = (b.2, b.2 + b.3);
                let apart = a.1 <= b.0 || b.1 <= a.0;
                let within = (a.0 <= b.0 && b.1 <= a.1) || (b.0 <= a.0 && a.1 <= b.1);
                assert!(apart || within, "{a:?} and {b:?} under {}", scenario.fault.name);
            }
        }
    }
}

#[test]
fn tables_have_all_events() {
    for scenario in all() {
        let run = run(&scenario);
        let events = run.events().len();
        let jsonl = table::jsonl(&run);
        let lines: Vec<Value> = jsonl.lines().map(|line| serde_json::from_str(line).expect("JSON a line")).collect();
        assert_eq!(lines.len(), events);
        let csv = table::csv(&run);
        let mut reader = csv::Reader::from_reader(csv.as_bytes());
        let headings = reader.headers().expect("a heading").clone();
        let rows: Vec<csv::StringRecord> = reader.records().map(|row| row.expect("a row")).collect();
        assert_eq!(rows.len(), events);
        for (line, row) in lines.iter().zip(&rows) {
            for (field, value) in line.as_object().expect("an object") {
                assert!(!field.ends_with("Ms") || value.is_u64(), "{field} is in milliseconds: {value}");
                let column = headings.iter().position(|heading| heading == field);
                let cell = &row[column.unwrap_or_else(|| panic!("a column for {field}"))];
                let right = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
                assert_eq!(cell, right, "{field}");
            }
        }
    }
}

#[test]
fn a_replayed_copy_as_a_diagram() {
    assert_snapshot!(mermaid::diagram(&run(&scenario("pinned-intent-key", "redelivery"))));
}

#[test]
fn a_run_without_a_fault_as_a_table() {
    assert_snapshot!(table::csv(&run(&scenario("naive-retry", "none"))));
}

#[test]
fn a_run_without_a_fault_as_chrome_events() {
    assert_snapshot!(perfetto::trace(&run(&scenario("naive-retry", "none"))));
}

#[test]
fn a_crash_does_not_extend_spans_that_had_already_ended() {
    let scenario = r#"{"strategy": {"key": "none", "verify": "look-alike", "timeout": "30s", "crash": {"at": "32s", "resumeAfter": "1s",
        "key": "lost", "progress": "lost"}}, "fault": [{"call": 1, "response": "lose"}]}"#;
    let spans = retryscope::export::spans::spans(&run(&Scenario::from_json(scenario).expect("a scenario")));
    let end = |name: &str| {
        let span = spans.iter().find(|span| span.name == name).expect(name);
        (span.to.as_ms(), span.error.as_deref())
    };
    assert_eq!(end("attempt 1"), (30_000, Some("attempt 1 timed out")));
    assert_eq!(end("look up after attempt 1"), (32_000, Some("the agent crashed")));
}
