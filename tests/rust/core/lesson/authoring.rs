//! What helps the author of a lesson: its schema, the short forms, and the warnings about runs.

use std::fs;

use retryscope::model::spec::RunSpec;
use retryscope::model::{Scenario, Task};
use retryscope_core::challenge::Challenge;
use retryscope_core::lesson::{Lesson, full_text, starter, warnings};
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
    let lessons = lessons.filter(|path| !path.ends_with("lesson.schema.json"));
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
        ("focus", json!("ledger"), true),
        ("focus", json!("ledgre"), false),
        ("hide", json!("ledger"), true),
        ("run", json!({ "strategy": "naive-retry", "fault": "none", "task": { "id": "invoice-8" } }), true),
        ("run", json!({ "strategy": "naive-retry", "fault": "none", "task": { "name": "invoice-8" } }), false),
        ("note", Value::Null, false),
        ("stop", Value::Null, false),
    ] {
        let file = lesson(&json!([[{ "run": run(), "headline": "A point.", field: value }]]));

        assert_eq!(Lesson::from_json(&file.to_string()).is_ok(), is_valid, "{file}");
        assert_eq!(validates(&schema, &schema, &file), is_valid, "{file}");
    }
}

#[test]
fn a_file_may_name_its_schema_in_a_string() {
    type Accepts = fn(&str) -> bool;
    let scenario = run().to_string();
    let challenge = include_str!("../../../data/releases/c728acd9/files/challenge-starter.json");
    let readers: [(&str, &str, Accepts); 5] = [
        ("lesson schema", starter(), |text| Lesson::from_json(text).is_ok()),
        ("schema", &scenario, |text| RunSpec::from_json(text).is_ok()),
        ("schema", &scenario, |text| Scenario::from_json(text).is_ok()),
        ("challenge schema", challenge, |text| Challenge::from_json(text).is_ok()),
        ("challenge schema", challenge, |text| Challenge::from_json(text).is_ok()),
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
        Lesson::from_json(&lesson(&json!([[asking, { "screen": "text", "say": say }]])).to_string()).unwrap()
    };

    assert_eq!(talk(json!("One\u{1b}.")), talk(json!(["One\u{1b}."])));
}

#[test]
fn one_pane_means_the_same_as_a_list_of_it() {
    let talk = |panes: Value| {
        let reveal = json!({ "say": "Two.", "focus": panes });
        let asking = json!({ "run": run(), "focus": panes, "hide": panes, "question": question(&reveal) });
        Lesson::from_json(&lesson(&json!([[asking]])).to_string()).unwrap()
    };

    assert_eq!(talk(json!("wire")), talk(json!(["in-flight"])));
}

/// A lesson about an SMS, whose only run has this task.
fn talk_with_run_task(task: &Value) -> Result<Lesson, String> {
    let mut file = lesson(&json!([[{ "run": run(), "at": "end", "say": "One." }]]));
    file["task"] = json!({ "id": "parcel-7", "tool": "send_sms", "args": { "to": "100", "text": "Soon" } });
    file["chapters"][0]["beats"][0]["run"]["task"] = task.clone();
    Lesson::from_json(&file.to_string()).map_err(|errors| errors.to_string())
}

#[test]
fn a_task_without_a_tool_changes_that_of_the_lesson() {
    for (task, expected) in [
        (json!({ "id": "b" }), json!({ "id": "b", "tool": "send_sms", "args": { "to": "100", "text": "Soon" } })),
        (
            json!({ "args": { "to": "200", "from": "us" } }),
            json!({ "id": "parcel-7", "tool": "send_sms", "args": { "to": "200", "text": "Soon", "from": "us" } }),
        ),
        (json!({ "id": "b", "tool": "call", "args": {} }), json!({ "id": "b", "tool": "call", "args": {} })),
    ] {
        assert_eq!(json!(talk_with_run_task(&task).unwrap().beats[0].task()), expected);
    }
}

#[test]
fn a_task_with_its_own_tool_must_be_complete() {
    let error = talk_with_run_task(&json!({ "tool": "call", "args": {} })).unwrap_err();

    assert!(error.starts_with("chapters[0].beats[0].run.task.id: missing field"), "{error}");
}

#[test]
fn an_edit_of_the_task_of_a_new_lesson_reaches_every_run() {
    let tasks = [
        json!(Task::default()),
        json!({ "id": "parcel-7", "tool": "send_sms", "args": { "customer": "acme", "text": "It arrives soon" } }),
        json!({ "id": "order-7", "tool": "ship", "args": { "customer": "acme", "order": "order-7" } }),
    ];
    for task in tasks {
        let mut file: Value = serde_json::from_str(&full_text(&serde_json::from_value(task).unwrap())).unwrap();
        file["task"]["tool"] = json!("edited");
        file["task"]["args"]["customer"] = json!("globex");
        // This chapter puts a copy of the arguments in the ledger, as the guide says.
        file["chapters"].as_array_mut().unwrap().retain(|chapter| chapter["title"] != "Can a lookup be wrong?");

        let talk = Lesson::from_json(&file.to_string()).unwrap();

        let runs = talk.beats.iter().map(|beat| beat.run.settings()).filter(|run| &*run.task.tool != "create_cluster");
        for run in runs {
            for task in run.others.iter().filter_map(|other| other.task.as_ref()).chain([&run.task]) {
                assert_eq!((&*task.tool, &task.args.map()["customer"]), ("edited", &json!("globex")));
            }
        }
    }
}

#[test]
fn a_line_break_gets_a_warning_wherever_it_would_be_shown_as_an_escape() {
    let page = |field: &str, value: Value| json!({ "run": run(), "at": "end", "headline": "A point.", field: value });
    for (beat, expected) in [
        (page("say", json!("One.\nTwo.")), Some(("say", "use a list"))),
        (json!({ "screen": "text", "say": ["One.", "Two.\r\nThree."] }), Some(("say[1]", "use a list"))),
        (page("stop", json!({ "at": "30s", "say": "One.\nTwo." })), Some(("stop.say", "with a space"))),
        (page("note", json!("One.\nTwo.")), Some(("note", "with a space"))),
        (page("say", json!("It prints \\u{a}.")), None),
        (page("code", json!({ "lines": ["one()\ntwo()"] })), None),
    ] {
        let found = warnings(&lesson(&json!([[beat]])).to_string());

        assert_eq!(found.len(), usize::from(expected.is_some()), "{beat}");
        if let Some((field, advice)) = expected {
            assert_eq!(found[0].path, format!("chapters[0].beats[0].{field}"));
            assert!(found[0].message.contains(advice), "{}", found[0]);
        }
    }
}

/// Every object within a schema.
fn nested(value: &Value) -> Vec<&Value> {
    match value {
        Value::Object(members) => members.values().flat_map(nested).chain([value]).collect(),
        Value::Array(items) => items.iter().flat_map(nested).collect(),
        _ => Vec::new(),
    }
}

/// The schemas that apply to the same value as `schema`. An editor prefers their descriptions.
fn inner_schemas<'a>(root: &'a Value, schema: &'a Value) -> Vec<&'a Value> {
    let target = schema["$ref"].as_str().map(|reference| root.pointer(&reference[1..]).unwrap());
    let alternatives = ["anyOf", "oneOf", "allOf"].into_iter().filter_map(|word| schema[word].as_array()).flatten();
    let direct = target.into_iter().chain(alternatives);
    direct.flat_map(|inner| inner_schemas(root, inner).into_iter().chain([inner])).collect()
}

#[test]
fn an_editor_can_explain_every_field_preset_and_pattern() {
    for command in ["lesson schema", "schema", "challenge schema"] {
        let root = printed_schema(command);
        for schema in nested(&root) {
            for (name, field) in schema["properties"].as_object().into_iter().flatten() {
                assert!(field["description"].as_str().is_some_and(|text| !text.is_empty()), "{command}: {name}");
                let is_hidden = inner_schemas(&root, field).iter().any(|inner| inner["description"].is_string());
                assert!(!is_hidden, "{command}: {name}");
            }
            assert_eq!(schema["pattern"].is_string(), schema["patternErrorMessage"].is_string(), "{schema}");
        }
        for presets in ["StrategyByName", "FaultByName", "ContractByName", "Circumstance"] {
            let count = |word: &str| root["$defs"][presets]["anyOf"][0][word].as_array().unwrap().len();
            assert_eq!(count("enumDescriptions"), count("enum"), "{command}: {presets}");
        }
    }
}

fn warned_paths(chapters: &Value) -> Vec<String> {
    let text = lesson(chapters).to_string();
    Lesson::from_json(&text).unwrap();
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
