//! No screen, export or command drops a run's record or its circumstances.
//!
//! The run has two workers, a service that ignores keys, and a key lifetime of 0. With its record it has one charge.
//! Without the record, it has three.

use std::process::Output;

use retryscope::model::spec::RunSpec;
use retryscope::model::strategy::KeySource;
use retryscope_core::lesson::Lesson;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::screens::reply::SaveRequest;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use super::paint::{open_file, press, press_unchecked, screen};
use crate::support;
use crate::support::effort;

const FILE: &str = r#"{"strategy": {"name": "mine", "key": "pinned", "keyLifetime": "0s", "onExhausted": "escalate"},
    "fault": "lost-ack", "whatIf": ["second-worker", "keys-ignored"], "expect": {"outcome": "honest-unknown"}}"#;

fn spec() -> RunSpec {
    RunSpec::from_json(FILE).expect("a scenario")
}

fn is_whole(run: &RunSpec) -> bool {
    run.key_source() == spec().key_source()
        && run.settings().others.len() == 1
        && !run.settings().contract.stores_keys()
}

#[test]
fn the_result_depends_on_the_pinned_key() {
    let without_record = spec().edited(|scenario| scenario.strategy.key = KeySource::PerIntent);

    assert_eq!(spec().simulate().unwrap().ledger().len(), 1);
    assert_eq!(without_record.simulate().unwrap().ledger().len(), 3);
}

#[test]
fn every_screen_keeps_it() {
    let ways = [
        "w Esc",
        "c",
        "c c",
        "x",
        "x 1 Enter",
        "x Tab Enter",
        "s Enter",
        "1 5",
        "f f f f",
        "i",
        "d",
        "e",
        "e 2",
        "s z Z",
    ];
    for keys in ways {
        let mut app = open_file(FILE);
        press_unchecked(&mut app, keys);
        app.finish_tasks();
        assert!(is_whole(app.trace().spec()), "{keys}\n{}", screen(&app));
        let own = app.visible_runs().into_iter().filter(|run| &*run.scenario().strategy.name == "mine");
        assert!(own.into_iter().all(|run| is_whole(run.spec())), "{keys}\n{}", screen(&app));
    }
}

#[test]
fn the_editor_saves_it_after_an_edit() {
    let mut app = open_file(FILE);
    press(&mut app, "i ↓");
    while !screen(&app).lines().any(|line| line.starts_with('▸') && line.contains("Attempts")) {
        press(&mut app, "↓");
    }
    press(&mut app, "→");
    press_unchecked(&mut app, "Ctrl-S");
    assert_eq!(app.take_save(), Some(SaveRequest::Scenario));
    let saved = serde_json::to_string(&app.scenario_to_save().unwrap()).unwrap();
    let saved = RunSpec::from_json(&saved).unwrap();
    assert!(is_whole(&saved) && saved.base_scenario().strategy.max_attempts.get() == 4, "{saved:?}");
}

fn run(words: &str) -> Output {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("whole-spec");
    std::fs::create_dir_all(&folder).unwrap();
    let file = folder.join(format!("{}.json", words.replace([' ', ',', '-'], "")));
    std::fs::write(&file, FILE).unwrap();
    let words = words.split(' ').map(|word| if word == "FILE" { file.to_str().unwrap() } else { word });
    support::program().args(words).output().unwrap()
}

fn json(words: &str) -> Value {
    serde_json::from_slice(&run(&format!("{words} --format json")).stdout).expect(words)
}

#[test]
fn every_command_keeps_it() {
    for result in [json("run FILE"), json("check FILE"), json("summary FILE")["runs"][9].take()] {
        assert_eq!((&result["charges"], &result["strategy"]), (&1.into(), &"mine".into()), "{result}");
        assert!(is_whole(&RunSpec::from_json(&result["scenario"].to_string()).unwrap()), "{result}");
    }
    assert_eq!(json("explore FILE --outcomes response-lost,request-late")["certificate"], true);
    let copied = json("explore FILE --outcomes copied");
    assert!(is_whole(&RunSpec::from_json(&copied["counterexample"]["scenario"].to_string()).unwrap()), "{copied}");

    // Without the record, two workers always charge twice.
    for words in ["odds FILE", "odds FILE --samples 2000"] {
        let text = String::from_utf8(run(words).stdout).unwrap();
        assert!(text.lines().any(|line| line.trim_start().starts_with("right") && line.contains(" 9")), "{text}");
    }
}

#[test]
fn every_export_keeps_it() {
    for format in
        effort::sampled(["txt", "html", "svg", "cast", "ansi", "mermaid", "perfetto", "otlp", "csv", "jsonl"], 5)
    {
        let text = String::from_utf8(run(&format!("export FILE --format {format}")).stdout).unwrap();
        assert!(text.contains("ch_1") && !text.contains("ch_2"), "{format}: {text}");
    }
}

#[test]
fn advise_keeps_it() {
    let advice: serde_json::Value = serde_json::from_slice(&run("advise FILE --format json").stdout).unwrap();
    for field in ["counterexample", "recipe"] {
        assert!(is_whole(&RunSpec::from_json(&advice[field].to_string()).unwrap()), "{advice}");
    }
}

#[test]
fn a_command_that_cannot_keep_it_says_so() {
    let output = run("lab --port 0 --scenario FILE");
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(2) && error.contains("cannot use `whatIf`"), "{error}");
}

fn search_screen(file: &Value) -> String {
    let (_, text) = support::run_on_file("export --format txt --screen search --size 120x40", file);
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
#[ignore = "slow: the command cannot lower the bounds of its two searches"]
fn search_names_the_circumstances_and_claims_only_what_it_tried() {
    let text = search_screen(&json!({ "strategy": { "key": "pinned" }, "fault": "none", "whatIf": ["rejected"] }));
    assert!(text.contains("In each run, the service rejects every request."), "{text}");
    assert!(text.contains("every attempt failing") && !text.contains("an agent crash"), "{text}");

    let text = search_screen(&json!({ "strategy": { "key": "hashed" }, "fault": "none" }));
    assert!(text.contains("A reworded retry ends in a duplicate"), "{text}");
}

#[test]
fn a_question_leaves_an_old_drift_as_its_file_states_it() {
    let drift = json!({ "fromAttempt": 2, "args": { "description": "Other words" }, "keyFollows": true });
    let file = json!({ "strategy": { "key": "per-intent", "drift": drift }, "fault": "none", "others": [{ "startsAt": "1m" }] });
    let mut app = open_file(&file.to_string());
    // The ninth question is "we wait longer", which changes nothing in a run without a timeout.
    press(&mut app, "x ↓ ↓ ↓ ↓ ↓ ↓ ↓ ↓ Enter");
    assert_eq!(app.trace().spec().describe_setup().circumstances, ["we wait 2 min"]);
    assert_eq!(app.trace().ledger().len(), 1);
}

#[test]
fn a_lessons_summary_names_the_circumstances() {
    let run = json!({ "strategy": "naive-retry", "fault": "lost-ack", "whatIf": ["agent-restarts"] });
    let beat = json!({ "run": run, "screen": "summary", "headline": "All runs" });
    let lesson = json!({ "title": "T", "about": "A", "chapters": [{ "title": "C", "beats": [beat] }] });
    let state = LessonState::new(Lesson::from_json(&lesson.to_string()).expect("a lesson"));
    let app = App::with_lesson(state, Appearance::default()).expect("a lesson");
    assert!(screen(&app).contains("In each run, the agent restarts."));
}
