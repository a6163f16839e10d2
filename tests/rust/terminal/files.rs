//! Reloading the scenario file, exporting a run, and saving a quiz.

use std::fs;

use rustix::process::Signal;

use crate::support::effort;
use crate::terminal::session::{CTRL_C, CTRL_S, RIGHT, Session, assert_exits, each_at_once, wait_for};

#[test]
fn the_open_file_reloads_when_saved() {
    let file = std::env::temp_dir().join(format!("retryscope-terminal-saved-{}.json", std::process::id()));
    let save = |fault: &str| {
        // Replace the file atomically, as editors do.
        let new = file.with_extension("new");
        fs::write(&new, format!(r#"{{"strategy": "naive-retry", "fault": "{fault}"}}"#)).expect("to write");
        fs::rename(&new, &file).expect("to save");
    };
    save("lost-ack");
    let mut session = Session::new().arg("--scenario").arg(&file.to_string_lossy()).start();
    wait_for("the run", || session.screen().contains("[lost-ack]"));
    save("redelivery");
    wait_for("the saved run", || session.screen().contains("[redelivery]"));
    save("redelivry");
    wait_for("the error", || session.screen().contains("Not shown: "));
    assert!(session.screen().contains("[redelivery]"), "the last good run stays");
    assert!(session.screen().contains("fault: found"), "{}", session.screen());
    save("late-commit");
    wait_for("the corrected run", || session.screen().contains("[late-commit]"));
    session.send(b"q");
    session.assert_exit(0);
    fs::remove_file(&file).expect("to remove the temporary file");
}

#[test]
fn an_html_export_never_overwrites_a_file() {
    let folder = std::env::temp_dir().join(format!("retryscope-export-{}", std::process::id()));
    fs::create_dir_all(&folder).expect("a folder");
    let page = folder.join("retryscope-naive-retry-lost-ack.html");
    fs::write(&page, "mine").expect("to write");
    let start = format!("cd '{}';", folder.display());
    let mut session = Session::new().prelude(&start).arg("--strategy=naive-retry").arg("--fault=lost-ack").start();
    session.send(CTRL_S);
    wait_for("the file name", || session.screen().contains("retryscope-naive-retry-lost-ack-2.html"));
    if effort::is_thorough() {
        session.send(CTRL_S);
        wait_for("the next file name", || session.screen().contains("retryscope-naive-retry-lost-ack-3.html"));
    }
    session.send(b"q");
    session.assert_exit(0);
    assert_eq!(fs::read_to_string(&page).expect("the first file"), "mine");
    let exported = fs::read_to_string(folder.join("retryscope-naive-retry-lost-ack-2.html")).expect("the page");
    assert!(exported.starts_with("<!doctype html>") && exported.trim_end().ends_with("</html>"));
    fs::remove_dir_all(&folder).expect("to remove the temporary file");
}

#[test]
fn a_short_talk_follows_its_file_through_a_mistake_and_a_rename() {
    let file = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("watched-talk.json");
    let talk = |word: &str| {
        let chapter = |say: &str, extra: bool| serde_json::json!({ "title": "Part", "extra": extra, "beats": [{ "screen": "text", "say": say }] });
        let chapters = [chapter("Apple", false), chapter("Skipped", true), chapter(word, false)];
        serde_json::json!({ "title": "Mine", "about": "A talk.", "chapters": chapters }).to_string()
    };
    fs::write(&file, talk("Berry")).unwrap();
    let session = Session::new().arg(file.to_str().unwrap()).arg("--short").start();

    fs::write(&file, "{\n\"title\": \"Talk\",\n}").unwrap();
    wait_for("the error", || session.screen().contains("Not shown: line 3"));

    fs::write(file.with_extension("new"), talk("Melon")).unwrap();
    fs::rename(file.with_extension("new"), &file).unwrap();
    wait_for("the edit", || session.screen().contains("Melon"));
    assert!(session.title_bar().starts_with("─ 2/2"), "{}", session.screen());
}

#[test]
fn a_piped_lesson_opens_and_takes_its_keys_from_the_terminal() {
    let beats = ["Apple", "Berry"].map(|say| serde_json::json!({ "screen": "text", "say": say }));
    let chapters = [serde_json::json!({ "title": "Part", "beats": beats })];
    let talk = serde_json::json!({ "title": "Mine", "about": "A talk.", "chapters": chapters });
    let mut session = Session::new().prelude(&format!("echo '{talk}' |")).arg("-").start();
    wait_for("the first page", || session.screen().contains("Apple"));

    session.send(RIGHT);

    wait_for("the second page", || session.screen().contains("Berry"));
    session.send(CTRL_C);
    session.assert_exit(130);
}

#[test]
fn the_export_of_a_lesson_shows_its_progress() {
    let arguments = ["export", "--lesson", "--format", "html"];

    let session = arguments.into_iter().fold(Session::new().prelude("exec >/dev/null;"), Session::arg).spawn();

    wait_for("a bar with some progress", || session.count(b"\rexport [#") > 0);
}

#[test]
fn a_quiz_saves_its_answers_however_it_ends() {
    // `None` closes the terminal.
    each_at_once([Some(Signal::TERM), Some(Signal::HUP), Some(Signal::INT), None], |signal| {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("before.json");
        let mut session = Session::new().arg("quiz").arg("--out").arg(&file.to_string_lossy()).start();
        let unanswered = session.screen();
        session.send(b"1");
        session.wait_for_change(&unanswered);

        match signal {
            Some(signal) => session.signal(signal),
            None => _ = session.close_terminal(),
        }
        assert_exits(session.program);

        let saved: serde_json::Value = serde_json::from_slice(&fs::read(&file).expect("the results")).expect("JSON");
        assert_eq!(saved["items"][0]["answered"], 1, "{signal:?}");
    });
}

#[test]
fn a_quiz_that_cannot_be_saved_anywhere_prints_its_results_and_fails() {
    each_at_once([("qq", 2), ("\x03", 130), ("", 143)], |(keys, status)| {
        let folder = tempfile::tempdir().expect("a folder");
        let (results, state) = (folder.path().join("results"), folder.path().join("state"));
        fs::create_dir(&results).unwrap();
        // No folder can be created below a file.
        fs::write(&state, "").unwrap();
        let mut session = Session::new()
            .prelude(&format!("export XDG_STATE_HOME='{}';", state.display()))
            .arg("quiz")
            .arg("--out")
            .arg(&results.join("before.json").to_string_lossy())
            .start();
        let unanswered = session.screen();
        session.send(b"1");
        session.wait_for_change(&unanswered);
        fs::remove_dir_all(&results).unwrap();

        if keys.is_empty() {
            session.signal(Signal::TERM);
        } else {
            session.send(keys.as_bytes());
        }

        session.assert_exit(status);
        let shown = session.screen().replace('\n', "");
        let json = &shown[shown.find('{').expect(&shown)..=shown.rfind('}').unwrap()];
        let printed: serde_json::Value = serde_json::from_str(json).expect(&shown);
        assert_eq!(printed["items"][0]["answered"], 1, "{shown}");
        assert!(shown.contains("before.json"), "{shown}");
    });
}
