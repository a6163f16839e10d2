//! What helps the author of a lesson: its schema, the short forms, and the warnings about runs.

use std::fs;

use retryscope::challenge::{self, Challenge};
use retryscope::lesson::{Talk, full_text, starter, warnings};
use retryscope::model::{Scenario, Task};
use retryscope_core::internal::challenge::ChallengeSpec;
use retryscope_core::internal::spec::RunSpec;
use serde_json::{Value, json};

use crate::core::schema::validates;
use crate::support::{self, releases};

fn lesson(chapters: &Value) -> Value {
    let chapters: Vec<_> =
        chapters.as_array().unwrap().iter().map(|beats| json!({ "title": "Part", "beats": beats })).collect();
    json!({ "title": "Mine", "about": "A talk.", "chapters": chapters })
}

fn run() -> Value {
    json!({ "strategy": "naive-retry", "fault": "lost-ack" })
}

fn printed_schema(command: &str) -> Value {
    serde_json::from_slice(&support::program().args(command.split(' ')).output().unwrap().stdout).unwrap()
}

#[test]
fn every_released_lesson_passes_the_schema() {
    let schema = printed_schema("lesson schema");
    let folders = releases::all().into_iter().map(|release| support::data(format!("releases/{release}/files")));
    let files = folders.flat_map(support::folders::entries);
    let lessons = files.filter(|path| path.file_name().unwrap().to_string_lossy().starts_with("lesson"));
    let mut texts: Vec<_> = lessons.map(|path| fs::read_to_string(path).unwrap()).collect();
    assert!(texts.len() >= 2 * releases::all().len());
    texts.extend([starter().to_owned(), full_text(&Task::default())]);

    for text in texts {
        assert!(validates(&schema, &schema, &serde_json::from_str(&text).unwrap()), "{text}");
    }
}

#[test]
fn the_schema_and_the_reader_agree_on_the_forms_of_a_field() {
    let schema = printed_schema("lesson schema");
    for (field, value, is_valid) in [
        ("say", json!("One."), true),
        ("say", json!(7), false),
        ("say", Value::Null, false),
        ("sya", json!("One."), false),
        ("at", json!("00:30"), true),
        ("at", json!("middle"), false),
        ("at", json!({ "event": "time-out" }), false),
        ("focus", json!(["wire", "timeline"]), true),
        ("note", Value::Null, false),
        ("stop", Value::Null, false),
    ] {
        let file = lesson(&json!([[{ "run": run(), "headline": "A point.", field: value }]]));

        assert_eq!(Talk::from_json(&file.to_string()).is_ok(), is_valid, "{file}");
        assert_eq!(validates(&schema, &schema, &file), is_valid, "{file}");
    }
}

#[test]
fn a_file_may_name_its_schema_in_a_string() {
    type Accepts = fn(&str) -> bool;
    let scenario = run().to_string();
    let readers: [(&str, &str, Accepts); 5] = [
        ("lesson schema", starter(), |text| Talk::from_json(text).is_ok()),
        ("schema", &scenario, |text| RunSpec::from_json(text).is_ok()),
        ("schema", &scenario, |text| Scenario::from_json(text).is_ok()),
        ("challenge schema", challenge::STARTER, |text| ChallengeSpec::from_json(text).is_ok()),
        ("challenge schema", challenge::STARTER, |text| Challenge::from_json(text).is_ok()),
    ];
    for (command, text, accepts) in readers {
        let schema = printed_schema(command);
        for location in [json!("./my.schema.json"), json!(7)] {
            let mut file: Value = serde_json::from_str(text).unwrap();
            file["$schema"] = location.clone();

            assert_eq!(accepts(&file.to_string()), location.is_string(), "{file}");
            assert_eq!(validates(&schema, &schema, &file), location.is_string(), "{file}");
        }
    }
}

fn question(reveal: &Value) -> Value {
    let options = json!([{ "text": "One", "why": "No." }, { "text": "Two", "why": "Yes.", "right": true }]);
    json!({ "ask": "How many?", "options": options, "reveal": reveal })
}

#[test]
fn one_string_means_the_same_as_a_list_of_it() {
    let talk = |say: Value| {
        let asking = json!({ "run": run(), "say": say, "question": question(&json!({ "say": say })) });
        Talk::from_json(&lesson(&json!([[asking, { "screen": "text", "say": say }]])).to_string()).unwrap()
    };

    assert_eq!(talk(json!("One\u{1b}.")), talk(json!(["One\u{1b}."])));
}

fn warned_paths(chapters: &Value) -> Vec<String> {
    let text = lesson(chapters).to_string();
    Talk::from_json(&text).unwrap();
    warnings(&text).into_iter().map(|warning| warning.path).collect()
}

#[test]
fn the_first_page_that_draws_the_run_of_another_chapter_gets_a_warning() {
    let stating = json!({ "run": run(), "at": "end", "say": "One." });
    let inheriting = json!({ "at": "end", "say": "Two." });
    let slide = json!({ "screen": "text", "say": "Words." });

    assert_eq!(warned_paths(&json!([[stating, slide, inheriting], [slide], [slide, stating]])), [""; 0]);
    assert_eq!(warned_paths(&json!([[stating], [slide, inheriting, inheriting]])), ["chapters[1].beats[1]"]);
}

#[test]
fn a_page_without_at_gets_a_warning_unless_its_run_plays() {
    let page = json!({ "run": run(), "say": "One." });
    let other_run = json!({ "run": { "strategy": "pinned-key", "fault": "none" }, "at": "end", "say": "Two." });
    let slide = json!({ "screen": "text", "say": "Words." });
    for (beats, warns) in [
        (json!([page]), true),
        (json!([page, slide, other_run]), true),
        (json!([{ "run": run(), "question": question(&other_run) }]), true),
        (json!([page, slide, { "at": "end", "say": "Two." }]), false),
        (json!([{ "run": run(), "at": "start", "say": "One." }]), false),
        (json!([{ "run": run(), "screen": "summary", "say": "All." }]), false),
        (json!([{ "run": run(), "question": question(&json!({ "say": "Two." })) }]), false),
    ] {
        assert_eq!(warned_paths(&json!([beats])), Vec::from_iter(warns.then_some("chapters[0].beats[0]")), "{beats}");
    }
}
