//! `--page`: its errors, and the line that names it when a talk is abandoned.

use std::fs;
use std::path::Path;

use rustix::process::Signal;
use serde_json::json;

use crate::support;
use crate::terminal::session::{CTRL_C, RIGHT, Session, each_at_once, wait_for};

/// Writes `talk.json`, which has four slides, or three with `--short`.
fn folder_with_talk() -> tempfile::TempDir {
    let chapter =
        |say: &str| json!({ "title": "Part", "extra": say == "Berry", "beats": [{ "screen": "text", "say": say }] });
    let chapters = ["Apple", "Berry", "Cherry", "Date"].map(chapter);
    let folder = tempfile::tempdir().unwrap();
    let talk = json!({ "title": "Mine", "about": "A talk.", "chapters": chapters });
    fs::write(folder.path().join("talk.json"), talk.to_string()).unwrap();
    folder
}

fn session(folder: &Path, arguments: &str) -> Session {
    let folder = folder.to_str().unwrap();
    let session = Session::new().prelude(&format!("cd '{folder}';"));
    arguments.split(' ').fold(session.env("XDG_STATE_HOME", folder).env("XDG_RUNTIME_DIR", folder), Session::arg)
}

#[test]
fn the_page_opens_and_quitting_names_it() {
    let cases = [
        ("--page 10", "10/27", 10),
        ("--short --page 2", "2/20", 2),
        ("talk.json --page 2 --page 3", "3/4", 3),
        ("--lesson talk.json --short --page 2", "2/3", 2),
    ];
    each_at_once(cases, |(arguments, title, page)| {
        let folder = folder_with_talk();
        let mut session = session(folder.path(), arguments).start();
        assert!(session.title_bar().contains(title), "{}", session.screen());

        session.send(CTRL_C);

        session.assert_exit(130);
        let advice = format!("To continue the talk, add --page {page} to the same command.");
        assert_eq!(session.screen().lines().next(), Some(advice.as_str()), "{arguments}");
    });
}

#[test]
fn a_command_that_cannot_take_a_page_is_not_told_to_add_one() {
    // The keys before the first page stop autoplay, close the join screen, or open the lesson.
    each_at_once([("--loop", "."), ("--room --port 0", "."), ("--fault lost-ack", "l")], |(options, keys)| {
        let folder = folder_with_talk();
        let mut session = session(folder.path(), &format!("--lesson talk.json {options}")).start();
        session.send(keys.as_bytes());
        session.send(RIGHT);
        wait_for("a later page", || ["2/4", "3/4"].iter().any(|page| session.title_bar().contains(page)));

        session.send(CTRL_C);

        session.assert_exit(130);
        assert!(!session.screen().contains("--page"), "{options}: {}", session.screen());
    });
}

#[test]
fn a_signal_names_no_page() {
    let folder = folder_with_talk();
    let session = session(folder.path(), "talk.json --page 2").start();

    session.signal(Signal::TERM);

    session.assert_exit(143);
    assert!(!session.screen().contains("--page"), "{}", session.screen());
}

#[test]
fn a_page_that_cannot_open_is_an_error() {
    const NOT_A_LESSON: &str = "--page only works with a lesson";
    let folder = folder_with_talk();
    let level = fs::read(support::repository("assets/level-starter.json")).unwrap();
    fs::write(folder.path().join("level.json"), level).unwrap();
    fs::write(folder.path().join("run.json"), r#"{"strategy": "naive-retry", "fault": "none"}"#).unwrap();
    fs::write(folder.path().join("log.json"), r#"{"resourceSpans": []}"#).unwrap();

    for (arguments, error) in [
        ("--page 0", "found 0, allowed: 1 to 27"),
        ("--page 28", "found 28, allowed: 1 to 27"),
        ("--page 21 --short", "found 21, allowed: 1 to 20"),
        ("--page 5 talk.json", "found 5, allowed: 1 to 4"),
        ("--page two", "invalid value 'two'"),
        ("--page 2 talk.json", "--page needs a terminal"),
        ("--page 2 missing.json", "missing.json"),
        ("--page 2 run.json", NOT_A_LESSON),
        ("--page 2 level.json", NOT_A_LESSON),
        ("--page 2 log.json", NOT_A_LESSON),
        ("--page 2 talk.json --matrix", NOT_A_LESSON),
        ("--page 2 talk.json --at 5s", NOT_A_LESSON),
        ("--page 2 --lesson talk.json --fault none", NOT_A_LESSON),
        ("--page 2 talk.json --faults all", NOT_A_LESSON),
        ("--page 2 talk.json --loop", "--page does not work with --loop"),
        ("--page 2 talk.json --room --port 0", "a room resumes on its page by itself"),
    ] {
        let output = support::program().current_dir(folder.path()).args(arguments.split(' ')).output().unwrap();

        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{arguments}: {stderr}");
        assert!(stderr.contains(error) && output.stdout.is_empty(), "{arguments}: {stderr}");
    }
}

#[test]
fn the_help_and_the_completions_have_the_option() {
    for arguments in ["-h", "completions bash", "completions zsh"] {
        let output = support::program().args(arguments.split(' ')).output().unwrap();

        assert!(String::from_utf8_lossy(&output.stdout).contains("--page"), "{arguments}");
    }
}
