//! Saving a lesson file while it is open.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use retryscope_core::lesson::{Lesson, warnings};
use retryscope_screen::app::App;
use retryscope_screen::app::lesson_file::ReloadedLesson;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::lesson::voting::Phones;
use retryscope_screen::terminal::Program as _;
use retryscope_screen::terminal::runtime::Runtime;
use serde_json::{Value, json};

use super::{page, start};
use crate::room::gate::NoServer;
use crate::tui::paint::{press, screen, words};

const SLIDE: &str = "/chapters/0/beats/0/say";
const RUN: &str = "/chapters/1/beats/0/say";
const ASK: &str = "/chapters/2/beats/0/question/ask";
const PREPARED_ANSWER: &str = "/chapters/3/beats/0/say";
const TO_QUESTION: &str = "} } →";

struct Author {
    runtime: Runtime,
    path: PathBuf,
    file: Value,
    saved_at: SystemTime,
}

impl Author {
    /// A slide, a run, a question with its answer, and a prepared answer.
    fn new() -> Self {
        let run = json!({ "strategy": "naive-retry", "fault": "lost-ack" });
        let options = json!([{ "text": "One", "why": "No." }, { "text": "Two", "why": "Yes.", "right": true }]);
        let question = json!({ "ask": "How many?", "options": options, "reveal": { "say": "Two." } });
        let file = json!({ "title": "Mine", "about": "A talk.", "chapters": [
            { "title": "Slide", "beats": [{ "screen": "text", "say": "Apple" }] },
            { "title": "Run", "beats": [{ "run": run, "at": "end", "say": "Berry", "note": "Smile." }] },
            { "title": "Vote", "beats": [{ "run": run, "at": "30s", "question": question }] },
            { "title": "More", "advanced": true, "beats": [{ "screen": "text", "say": "Cherry" }] },
        ] });
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!(
            "reload-{}-{:?}.json",
            std::process::id(),
            std::thread::current().id()
        ));
        fs::write(&path, file.to_string()).unwrap();

        let runtime = Runtime::new(start(read(&path).unwrap().lesson), |_, _| Ok(String::new()));
        Self { runtime: runtime.with_watched_lesson(&path, read), path, file, saved_at: SystemTime::now() }
    }

    fn app(&mut self) -> &mut App {
        self.runtime.app_mut()
    }

    fn edit(&mut self, pointer: &str, text: &str) {
        *self.file.pointer_mut(pointer).unwrap() = json!(text);
        self.save();
    }

    fn save(&mut self) {
        fs::write(&self.path, self.file.to_string()).unwrap();
        // A test saves more often than a file system's clock ticks.
        self.saved_at += Duration::from_secs(2);
        File::options().write(true).open(&self.path).unwrap().set_modified(self.saved_at).unwrap();
        self.runtime.advance(Duration::ZERO);
    }

    fn shows(&mut self, text: &str) -> bool {
        words(&screen(self.app())).contains(text)
    }
}

impl Drop for Author {
    fn drop(&mut self) {
        _ = fs::remove_file(&self.path);
    }
}

fn read(path: &Path) -> Result<ReloadedLesson, String> {
    let text = fs::read_to_string(path).unwrap();
    let lesson = Lesson::from_json(&text).map(LessonState::new).map_err(|errors| errors.to_string())?;
    Ok(ReloadedLesson { lesson, warnings: warnings(&text).iter().map(ToString::to_string).collect() })
}

#[test]
fn a_save_opens_the_changed_page_finished() {
    for (pointer, text, expected_page) in [
        (RUN, "Melon", 2),
        ("/chapters/1/title", "Melon", 2),
        ("/chapters/1/beats/0/note", "Wave.", 2),
        ("/chapters/1/beats/0/run/fault", "none", 2),
        (ASK, "How often?", 3),
        ("/chapters/2/beats/0/question/options/0/why", "Never.", 4),
    ] {
        let mut author = Author::new();

        author.edit(pointer, text);

        assert_eq!(page(author.app()), expected_page, "{pointer}");
        assert!(author.shows("<[ step back"), "{pointer}");
    }
}

#[test]
fn a_save_opens_the_moment_that_shows_the_edited_words() {
    let stop = json!({ "at": { "event": "timed-out" }, "say": "Wait." });
    let summary_stop = json!({ "at": { "event": "reported" }, "say": "Wait." });
    let summary = json!({ "screen": "summary", "setup": "All.", "stop": summary_stop, "say": "Done." });
    let chat = json!({ "at": "end", "setup": "Talk.", "chat": { "user": "Hi", "agent": "Done", "records": "Bill" }, "say": "Two." });
    for pointer in [
        "1/beats/0/setup",
        "1/beats/0/stop/say",
        "1/beats/1/setup",
        "1/beats/1/stop/say",
        "1/beats/2/setup",
        "2/beats/0/setup",
        "2/beats/0/stop/say",
        "2/beats/0/question/reveal/stop/say",
        "2/beats/0/question/options/0/why",
        "2/beats/0/question/options/1/why",
    ] {
        let mut author = Author::new();
        let chapters = &mut author.file["chapters"];
        for chapter in [1, 2] {
            chapters[chapter]["beats"][0]["at"] = json!("end");
            chapters[chapter]["beats"][0]["setup"] = json!("Watch.");
            chapters[chapter]["beats"][0]["stop"] = stop.clone();
        }
        chapters[1]["beats"].as_array_mut().unwrap().extend([summary.clone(), chat.clone()]);
        chapters[2]["beats"][0]["question"]["reveal"] = json!({ "headline": "Two.", "stop": stop });
        author.save();

        author.edit(&format!("/chapters/{pointer}"), "Melon");
        author.runtime.advance(Duration::from_secs(60));

        assert!(author.shows("Melon"), "{pointer}\n{}", screen(author.app()));
    }
}

#[test]
fn edited_feedback_is_shown_only_until_the_page_turns_and_picks_no_answer() {
    let mut author = Author::new();
    author.edit("/chapters/2/beats/0/question/options/0/why", "Melon");
    assert!(author.shows("Melon"));

    press(author.app(), "PgUp End");

    assert_eq!(page(author.app()), 4);
    assert!(!author.shows("Melon"));
    assert!(author.app().lesson_state().poll().is_unanswered());
}

#[test]
fn a_save_shows_its_first_warning_and_counts_the_others() {
    let mut author = Author::new();

    author.edit(RUN, "One.\nTwo.");
    assert!(author.shows("Warning: chapters[1].beats[0].say: a line break"));
    author.edit(ASK, "How\nmany?");
    assert!(author.shows("Warning (and 1 other): chapters[1].beats[0].say"));

    author.edit(RUN, "One.");
    author.edit(ASK, "How many?");
    assert!(!author.shows("Warning"));
}

#[test]
fn a_save_that_changes_no_page_keeps_the_paused_moment() {
    let mut author = Author::new();
    press(author.app(), "→ ] ]");
    let before = screen(author.app());

    author.edit("/about", "Another summary.");

    assert_eq!(screen(author.app()), before);
}

#[test]
fn deleting_the_open_last_pages_shows_the_last_page_of_the_talk() {
    for (keys, chapters, expected) in [("End", 2..3, "2/2 Run"), ("End A 1", 1..4, "1/1 Slide")] {
        let mut author = Author::new();
        press(author.app(), keys);

        author.file["chapters"].as_array_mut().unwrap().drain(chapters);
        author.save();

        assert!(author.shows(expected), "{keys}");
    }
}

#[test]
fn an_edited_prepared_answer_opens_over_the_talk() {
    let mut author = Author::new();
    press(author.app(), "→");

    for word in ["Melon", "Lemon"] {
        author.edit(PREPARED_ANSWER, word);
        assert!(author.shows(word));
    }

    press(author.app(), "Esc");
    assert!(author.shows("Berry"));
}

#[test]
fn a_save_waits_until_the_user_returns_to_the_page() {
    for visit in ["x", "2", "m", "?"] {
        let mut author = Author::new();
        press(author.app(), &format!("→ → {visit}"));
        let before = screen(author.app());

        author.edit(SLIDE, "Melon");
        assert_eq!(screen(author.app()), before);

        press(author.app(), "Esc");
        author.runtime.advance(Duration::ZERO);
        assert!(author.shows("Melon"), "{visit}");
    }
}

#[test]
fn an_error_is_shown_on_every_kind_of_page_until_the_next_valid_save() {
    for keys in ["", "→", TO_QUESTION, "End"] {
        let mut author = Author::new();
        press(author.app(), keys);

        author.edit(RUN, " ");
        assert!(author.shows("Not shown: chapters[1].beats[0].say"), "{keys}");
        assert!(author.shows("saved file not shown"), "{keys}");

        author.edit(RUN, "Berry");
        assert!(!author.shows("ot shown"), "{keys}");
    }
}

#[test]
fn the_timer_and_an_answer_outlast_an_inserted_page() {
    let mut author = Author::new();
    press(author.app(), &format!("{TO_QUESTION} 2 →"));
    author.runtime.advance(Duration::from_secs(90));

    author.file["chapters"][0]["beats"].as_array_mut().unwrap().push(json!({ "screen": "text", "say": "Melon" }));
    author.save();

    assert!(author.shows("Melon"));
    assert_eq!(author.app().lesson_state().score().right, 1);
    assert_eq!(author.app().presenter_notes().talked_s, 90);
}

#[test]
fn hands_a_quiz_and_the_lock_keep_the_lesson_and_say_so_once() {
    let quiz = format!("m {}Enter 1", "↓ ".repeat(7));
    for (keys, loses_votes) in [("Ctrl-L", false), ("v 1", true), ("v 1 v", true), (&quiz, true)] {
        let mut author = Author::new();
        press(author.app(), &format!("{TO_QUESTION} {keys}"));
        let before = screen(author.app());

        author.edit(SLIDE, "Melon");
        assert!(author.shows("A restart loads it"), "{keys}");
        assert_eq!(author.shows("loses the votes"), loses_votes, "{keys}");

        press(author.app(), "Esc");
        author.edit(SLIDE, "Lemon");
        assert_eq!(screen(author.app()), before, "{keys}");
    }
}

#[test]
fn a_workshop_warns_about_its_votes_only_if_a_question_with_votes_has_changed() {
    let mut author = Author::new();
    author.app().open_room(Phones::new(NoServer, String::new(), ""));
    author.app().host_workshop(NoServer);
    press(author.app(), &format!("Enter {TO_QUESTION} +"));

    author.edit(SLIDE, "Melon");
    assert!(author.shows("A restart loads it."));

    author.edit(ASK, "How often?");
    assert!(!author.shows("loses the votes"));

    author.edit("/chapters/2/beats/0/question/options/0/text", "Melon");
    assert!(author.shows("loses the votes on changed questions"));
    assert!(author.shows("How many?"));

    author.edit("/title", "Another");
    assert!(author.shows("as another lesson"));
}
