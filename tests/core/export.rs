//! Exports: every format reflects the run, is deterministic, and stays small.
//!
//! `.ci/browser` tests the pages and diagrams in a browser.

use std::collections::BTreeSet;

use clap::ValueEnum as _;
use insta::assert_snapshot;
use retryscope::export::screen::Screen;
use retryscope::export::{cast, mermaid, otlp, page, perfetto, svg, table};
use retryscope::model::{Fault, Scenario, Strategy, Time, gallery};
use retryscope::sim::simulate;
use retryscope::trace::{EventKind, Snapshot, Trace};
use retryscope::tui::lesson::LessonState;
use retryscope::tui::picture::Picture;
use retryscope::tui::theme::{Appearance, Theme};
use serde_json::Value;

const BYTES_MAX: usize = 500_000;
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

fn screen(scenario: &Scenario, at: Option<Time>) -> retryscope::tui::app::App {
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
fn exports_are_deterministic() {
    for scenario in [scenario("verify-then-retry", "late-commit"), gallery::cases().next().expect("a case").1] {
        assert_eq!(formats(&scenario), formats(&scenario));
    }
}

#[test]
fn pages_are_small_and_self_contained() {
    let lesson = LessonState::built_in();
    let mut pages = vec![
        ("matrix".to_owned(), page::matrix(false).expect("few instants")),
        ("lesson".to_owned(), page::lesson(&lesson, false).expect("few instants")),
    ];
    // One with two agents, one that waits a day.
    for (name, scenario) in gallery::cases().filter(|(name, _)| name.starts_with("13") || name.starts_with("16")) {
        pages.push((name.to_owned(), page::run(&run(&scenario), false).expect("few instants")));
    }
    for (name, page) in &pages {
        assert!(page.len() <= BYTES_MAX, "{name}: {} bytes", page.len());
        let markup = page.split("<script type=\"application/json\"").next().expect("a head");
        for word in ["<link", "src=", "@import", "url("] {
            assert!(!markup.contains(word), "{name} holds {word}");
        }
        assert!(page.contains("default-src 'none'"), "{name}");
    }
}

#[test]
fn user_text_never_becomes_markup() {
    let hostile = r#"{"name": "</script><script>x</script>", "strategy": "naive-retry", "fault": "lost-ack",
        "task": {"id": "=1+1<b>", "tool": "</style>", "args": {"customer": "</pre><i>\u0007", "amountCents": 1}}}"#;
    let scenario = Scenario::from_json(hostile).expect("a scenario");
    for (format, text) in formats(&scenario) {
        assert!(!text.contains('\u{7}'), "{format} holds a bell");
        if ["html", "svg"].contains(&format) {
            for word in ["<script>x", "<b>", "</style></", "<i>"] {
                assert!(!text.contains(word), "{format} holds {word}");
            }
        }
    }
    let keyed = Scenario { strategy: Strategy::preset("pinned-intent-key").expect("a strategy"), ..scenario };
    let csv = table::csv(&run(&keyed));
    assert!(csv.contains(",'=1+1<b>:"), "no formula: {csv}");
}

#[test]
fn a_recording_ends_on_the_final_screen() {
    for scenario in [scenario("verify-then-retry", "late-commit"), scenario("pinned-intent-key", "redelivery")] {
        let mut app = screen(&scenario, Some(Time::ZERO));
        let cast = cast::cast(&mut app, SIZE, "a run").expect("few instants");
        let mut lines = cast.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON a line"));
        let header = lines.next().expect("a header");
        assert_eq!((&header["version"], &header["width"], &header["height"]), (&2.into(), &80.into(), &24.into()));
        let mut terminal = vt100::Parser::new(SIZE.1, SIZE.0, 0);
        let mut last = 0.0;
        for line in lines {
            let at = line[0].as_f64().expect("a time");
            assert!(at >= last && line[1] == "o");
            last = at;
            terminal.process(line[2].as_str().expect("what is written").as_bytes());
        }
        let right = Picture::of(&screen(&scenario, None), SIZE).text();
        let shown: Vec<String> = terminal.screen().rows(0, SIZE.0).map(|row| row.trim_end().to_owned()).collect();
        assert_eq!(shown.join("\n") + "\n", right);
    }
}

#[test]
fn ansi_output_matches_the_plain_text() {
    let app = screen(&scenario("naive-retry", "lost-ack"), None);
    let picture = Picture::of(&app, SIZE);
    let mut terminal = vt100::Parser::new(SIZE.1 + 1, SIZE.0, 0);
    terminal.process(picture.ansi().replace('\n', "\r\n").as_bytes());
    let shown: Vec<String> = terminal.screen().rows(0, SIZE.0).map(|row| row.trim_end().to_owned()).collect();
    assert_eq!(shown[..usize::from(SIZE.1)].join("\n") + "\n", picture.text());
    assert!(picture.ansi().contains("\u{1b}[38;5;"), "with colours, whatever NO_COLOR says");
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

#[test]
fn the_pictures_are_up_to_date() {
    let open =
        |screen: Screen| screen.open(run(&scenario("verify-then-retry", "late-commit")), None, Appearance::default());
    let title = "verify then retry under late-commit";
    for (name, right) in [
        ("late-commit", svg::animation(&mut open(Screen::Run), (100, 30), None, title).expect("few instants")),
        ("map", svg::picture(&mut open(Screen::Map), SIZE, None, title)),
    ] {
        let file = format!("{}/assets/pictures/{name}.svg", env!("CARGO_MANIFEST_DIR"));
        if std::env::var_os("UPDATE_README").is_some() {
            std::fs::write(&file, &right).expect("to write the picture");
        }
        let found = std::fs::read_to_string(&file).expect("the picture").replace("\r\n", "\n");
        assert!(found == right, "{name} has changed: UPDATE_README=1 cargo test --test core regenerates it");
    }
}

#[test]
fn an_explicit_theme_disables_the_color_scheme_query() {
    let mut app = screen(&scenario("naive-retry", "lost-ack"), None);
    for theme in Theme::value_variants().iter().copied() {
        let svg = svg::picture(&mut app, SIZE, Some(theme), "a run");
        assert!(!svg.contains("prefers-color-scheme"), "{theme:?}");
    }
    assert!(svg::picture(&mut app, SIZE, None, "a run").contains("@media(prefers-color-scheme:light)"));
}
