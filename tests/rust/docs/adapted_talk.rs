//! Follows the guide to adapting the talk, with its own blocks of JSON.

use retryscope::model::Task;
use retryscope_core::lesson::{Lesson, full_text, warnings};
use serde_json::{Value, json};

/// The lesson after the guide's last edit.
fn adapted_lesson() -> Value {
    let guide = super::read("docs/guides/adapt-the-talk.md");
    let blocks = guide.split("```json\n").skip(1).filter_map(|rest| rest.split("```").next());
    let blocks: Vec<Value> = blocks.map(|block| serde_json::from_str(block).expect(block)).collect();
    let [mut scenario, mut incident, question, ending] = blocks.try_into().expect("four blocks");
    let task: Task = serde_json::from_value(scenario["task"].take()).expect("a task");
    let mut lesson: Value = serde_json::from_str(&full_text(&task)).expect("a lesson");

    incident["beats"] = json!([question]);
    let chapters = lesson["chapters"].as_array_mut().expect("chapters");
    let naive_retry = chapters.iter().position(|chapter| chapter["title"] == "Naive retry").expect("that chapter");
    chapters.insert(naive_retry + 1, incident);
    chapters.push(ending);
    lesson
}

#[test]
fn the_adapted_talk_opens_without_warnings() {
    let text = adapted_lesson().to_string();

    assert_eq!(Lesson::from_json(&text).err(), None);
    assert_eq!(warnings(&text), []);
}

#[test]
fn every_main_chapter_of_the_adapted_talk_is_in_the_schedule() {
    let lesson = adapted_lesson();

    let main_chapters = lesson["chapters"].as_array().expect("chapters").iter().filter(|one| one["advanced"] != true);

    for chapter in main_chapters {
        assert!(chapter["duration"].is_string(), "{}", chapter["title"]);
    }
}
