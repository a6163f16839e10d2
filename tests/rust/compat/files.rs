//! Stored files open whole. `commands.jsonl` also runs each kind through its command.

use std::fs;

use retryscope_core::challenge::Challenge;
use retryscope_core::lesson;
use serde_json::Value;

use crate::compat::{FIRST_WITH_LAB, fixtures, program, read, stdout_of};
use crate::support::folders;
use crate::support::releases;

#[test]
fn lessons_keep_every_chapter_and_sentence() {
    for release in releases::all() {
        for name in ["files/lesson.json", "files/lesson-starter.json"] {
            let text = read(release, name);
            let opened = lesson::Lesson::from_json(&text).unwrap_or_else(|errors| panic!("{release}/{name}: {errors}"));
            let stored: Value = serde_json::from_str(&text).unwrap();
            let chapters = stored["chapters"].as_array().unwrap();
            let beats: Vec<&Value> = chapters.iter().flat_map(|chapter| chapter["beats"].as_array().unwrap()).collect();
            assert_eq!((opened.chapters.len(), opened.beats.len()), (chapters.len(), beats.len()));
            for (opened, stored) in opened.beats.iter().zip(beats) {
                // A slide may have no sentences.
                let sentences = stored.get("say").cloned().unwrap_or(Value::Array(Vec::new()));
                assert_eq!(serde_json::to_value(&opened.say).unwrap(), sentences);
                assert_eq!(opened.question.is_some(), stored.get("question").is_some());
            }
        }
    }
}

#[test]
fn saved_progress_marks_the_same_challenge_as_done() {
    for release in releases::since(FIRST_WITH_LAB) {
        let state = fixtures(release).join("files/state");
        let list = stdout_of(program(release).arg("challenge").env("XDG_STATE_HOME", state));
        let done: Vec<&str> = list.lines().filter(|line| line.contains("(done")).collect();
        assert_eq!(done, ["1. break it: Break naive retry (done, optimal)"], "{list}");
    }
}

#[test]
fn challenges_keep_their_names() {
    for release in releases::since(FIRST_WITH_LAB) {
        let files = folders::entries(fixtures(release).join("files/challenges"));
        let expected = match release {
            "62daf67d" | "53cc1689" => 13,
            "fcd44bd1" => 17,
            _ => 14,
        };
        assert_eq!(files.len(), expected);
        for file in files {
            let text = fs::read_to_string(file).unwrap();
            let stored: Value = serde_json::from_str(&text).unwrap();
            assert_eq!(Challenge::from_json(&text).unwrap().name.as_str(), stored["name"]);
        }
    }
}
