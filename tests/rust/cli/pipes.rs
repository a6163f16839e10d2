//! A file that is piped in is treated like one that is named.

use std::io::Write as _;
use std::thread;

use super::{Output, capture, file, program, run, stdout_of};
use crate::support::effort;
use crate::support::text::assert_contains;

const LOG: &str = r#"{"event":"sent","at":0,"call":"a","task":"t"}
{"event":"effect","at":25,"call":"a"}
{"event":"effect","at":35,"call":"a"}
"#;

fn run_with_piped(args: &[&str], content: &[u8]) -> Output {
    let (reader, mut writer) = std::io::pipe().unwrap();
    thread::scope(|scope| {
        scope.spawn(move || writer.write_all(content).unwrap());
        capture(program().args(args).stdin(reader))
    })
}

/// `name` is the argument that stands for the pipe, and `shown` its name in the output.
#[track_caller]
fn assert_piped_is_like_named(test: &str, content: &[u8], [name, shown]: [&str; 2]) -> Output {
    let path = file(test, "input.json", content);
    let named = run([&path]);

    let piped = run_with_piped(&[name], content);

    assert_eq!(piped.status, named.status, "{}", piped.stderr);
    assert_eq!(piped.stdout, named.stdout.replace(&path, shown));
    assert_eq!(piped.stderr, named.stderr.replace(&path, shown));
    piped
}

fn record(test: &str) -> String {
    let path = super::empty_folder(test).join("run.jsonl");
    stdout_of(["import", &file(test, "log.jsonl", LOG), "--out", path.to_str().unwrap()]);
    std::fs::read_to_string(path).unwrap()
}

#[test]
fn every_kind_of_file_opens_from_a_pipe() {
    let templates = ["scenario", "lesson", "challenge"].map(|kind| stdout_of([kind, "new"]));

    for text in templates.into_iter().chain([LOG.to_owned(), record("piped_kinds")]) {
        let utf16: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        for content in effort::sampled([text.as_bytes(), &utf16], 2) {
            assert_piped_is_like_named("piped_kinds", content, ["-", "standard input"]).assert_status(0);
        }
    }
}

#[cfg(unix)]
#[test]
fn a_pipe_with_a_path_is_inspected_too() {
    let challenge = stdout_of(["challenge", "new"]);

    assert_piped_is_like_named("piped_path", challenge.as_bytes(), ["/dev/stdin"; 2]).assert_status(0);
}

#[test]
fn a_log_or_a_record_of_several_megabytes_is_read_to_its_end() {
    let blank_lines = format!("{}\n", " ".repeat(1_000)).repeat(3_000);

    for text in [LOG.to_owned(), record("piped_long")] {
        let padded = text.replacen('\n', &format!("\n{blank_lines}"), 1);

        let piped = assert_piped_is_like_named("piped_long", padded.as_bytes(), ["-", "standard input"]);

        assert_contains(&piped.stdout, "2 effects");
    }
}

#[test]
fn a_piped_lesson_gets_the_errors_of_a_lesson() {
    let lesson = br#"{"title": "Mine", "about": "A talk.", "chapters": [{"title": "One"}]}"#;

    let piped = assert_piped_is_like_named("piped_invalid", lesson, ["-", "standard input"]);

    piped.assert_rejected();
    assert_contains(&piped.stderr, "standard input: chapters[0].beats: missing field");
}

#[test]
fn a_command_for_another_kind_says_what_was_piped() {
    let output = run_with_piped(&["check", "-"], LOG.as_bytes());

    output.assert_rejected();
    assert_contains(&output.stderr, "standard input: found a trace, allowed: a scenario (retryscope - opens it)");
}
