//! How commands read a file: its kind, its encoding and its errors.

use std::fs::File;
use std::sync::LazyLock;

use retryscope::model::Scenario;
use retryscope::sim::simulate;
use retryscope::trace::record::to_text;
use serde_json::{Value, json};

use super::{capture, file, folder, program, run, stdout_of};
use crate::support::effort;
use crate::support::text::{assert_contains, assert_ends_with, assert_starts_with};

static SCENARIO: LazyLock<String> = LazyLock::new(|| stdout_of(["scenario", "new"]));
static RECORD: LazyLock<String> =
    LazyLock::new(|| to_text(&simulate(&Scenario::from_json(&SCENARIO).unwrap()).unwrap()));
static LESSON: LazyLock<String> = LazyLock::new(|| stdout_of(["lesson", "new"]));
static CHALLENGE: LazyLock<String> = LazyLock::new(|| stdout_of(["challenge", "new"]));
const TRACE_PATH: &str = "tests/data/logs/jaeger.json";

/// A command, and the kind of file that it reads.
struct Reader {
    command: &'static [&'static str],
    wanted: &'static str,
}

#[test]
fn the_kind_of_file_is_detected() {
    let scenario = file("kinds", "scenario.json", &*SCENARIO);
    let record = file("kinds", "record.json", &*RECORD);
    let lesson = file("kinds", "lesson.json", &*LESSON);
    let challenge = file("kinds", "challenge.json", &*CHALLENGE);

    assert_eq!(stdout_of([&scenario]), stdout_of(["--scenario", &scenario]));
    assert_eq!(stdout_of(["run", &scenario]), stdout_of(["run", "--scenario", &scenario]));
    assert_eq!(stdout_of([&record]), stdout_of(["--open", &record]));
    assert_eq!(stdout_of(["run", &record]), stdout_of(["run", "--open", &record]));
    assert_eq!(stdout_of([&lesson]), stdout_of(["--lesson", &lesson]));
    assert_eq!(stdout_of([&challenge]), stdout_of(["challenge", &challenge]));
    assert_eq!(stdout_of([TRACE_PATH]), stdout_of(["import", TRACE_PATH]));
}

#[test]
fn check_says_how_to_open_another_kind_of_file() {
    struct Case<'a> {
        path: &'a str,
        found: &'a str,
        more: &'a str,
    }

    let lesson = file("other-kinds", "lesson.json", &*LESSON);
    let challenge = file("other-kinds", "challenge.json", &*CHALLENGE);
    let export = format!(", and retryscope export --lesson {lesson} --format html exports it");
    for Case { path, found, more } in [
        Case { path: TRACE_PATH, found: "a trace", more: "" },
        Case { path: &lesson, found: "a lesson", more: &export },
        Case { path: &challenge, found: "a challenge", more: "" },
    ] {
        let output = run(["check", path]);

        output.assert_rejected();
        let message = format!("error: {path}: found {found}, allowed: a scenario (retryscope {path} opens it{more})\n");
        assert_eq!(output.stderr, message);
    }
}

#[test]
fn a_command_for_another_kind_of_file_rejects_a_scenario() {
    let scenario = file("unwanted-scenario", "scenario.json", &*SCENARIO);
    for Reader { command, wanted } in [
        Reader { command: &["run", "--open"], wanted: "the record of a run" },
        Reader { command: &["--lesson"], wanted: "a lesson" },
        Reader { command: &["challenge", "check"], wanted: "a challenge" },
    ] {
        let output = capture(program().args(command).arg(&scenario));

        output.assert_rejected();
        assert_contains(&output.stderr, &format!(": found a scenario, allowed: {wanted} ("));
    }
}

#[test]
fn the_result_of_a_run_is_rejected_with_advice() {
    let result = file("result", "result.json", stdout_of(["run", "--format", "json"]));
    for Reader { command, wanted } in [
        Reader { command: &[], wanted: "a scenario" },
        Reader { command: &["run", "--open"], wanted: "the record of a run" },
    ] {
        let output = capture(program().args(command).arg(&result));

        output.assert_rejected();
        assert_eq!(output.stderr.lines().count(), 1, "{}", output.stderr);
        assert_contains(
            &output.stderr,
            &format!(": found the result of a run, allowed: {wanted} (save its `scenario` "),
        );
    }
}

#[test]
fn a_byte_order_mark_does_not_change_the_detected_kind() {
    for text in [&*RECORD, &*LESSON, &*CHALLENGE] {
        let plain = file("byte-order-mark", "plain.json", text);
        let marked = file("byte-order-mark", "marked.json", format!("\u{feff}{text}"));

        assert_eq!(stdout_of([marked]), stdout_of([plain]));
    }
}

#[test]
fn an_unknown_field_does_not_change_the_detected_kind() {
    for name in ["log", "verdict"] {
        let scenario = format!(r#"{{"strategy": "guard", "fault": "none", "{name}": true}}"#);

        let output = run(["check", &file("unknown-field", "odd.json", scenario)]);

        output.assert_rejected();
        assert_contains(&output.stderr, &format!("{name}: unknown field"));
    }
}

#[test]
fn an_option_for_a_lesson_is_rejected_with_a_scenario() {
    let scenario = file("loop", "scenario.json", &*SCENARIO);

    let output = run([scenario.as_str(), "--loop"]);

    output.assert_rejected();
    assert_eq!(output.stderr, "error: --loop only works with a lesson, not with a run\n");
}

#[test]
fn a_lesson_that_does_not_parse_gets_its_position_whatever_the_options() {
    let lesson = file("no-comma", "mine.json", "{\n\"title\": \"Mine\"\n\"about\": \"A test.\", \"chapters\": []}");

    for options in [&[][..], &["--room"], &["--loop"], &["--room", "--loop"], &["--room", "--short"], &["--matrix"]] {
        let output = run([lesson.as_str()].iter().chain(options).copied());

        output.assert_rejected();
        assert_contains(&output.stderr, "line 3, column 1");
    }
}

#[test]
fn an_invalid_file_gets_a_one_line_error() {
    struct Case {
        name: &'static str,
        content: Vec<u8>,
        error: &'static str,
    }

    let many_copies: Vec<Value> = (1..=100)
        .map(|call| json!({"call": call, "request": {"copies": 100, "apart": "0s"}, "response": "lose"}))
        .collect();
    let endless = json!({"strategy": "naive-retry", "fault": many_copies, "task": null});
    let patient = json!({"strategy": {"key": "none", "verify": "none", "maxAttempts": 1000, "timeout": "1ms", "backoff": "0s",
        "onRefused": "fail", "onExhausted": "failed"}, "fault": many_copies});
    let cases = [
        Case {
            name: "empty.json",
            content: b"".to_vec(),
            error: "found nothing, allowed: a JSON value (line 1, column 1)",
        },
        Case {
            name: "bytes.json",
            content: b"{\"a\": \"\xff\"}".to_vec(),
            error: "found invalid UTF-8, allowed: text in UTF-8 (line 1, column 8)",
        },
        Case {
            name: "large.json",
            content: vec![b' '; (1 << 20) + 1],
            error: "the file is larger than the limit of 1 MiB",
        },
        Case {
            name: "keyless.json",
            content: br#"{"strategy": {"verify": "none"}, "fault": "none"}"#.to_vec(),
            error: "strategy.key: missing field, allowed: none | per-attempt | per-intent | per-run | after-first | hashed | pinned (line 1, column 14)",
        },
        Case {
            name: "misplaced.json",
            content: br#"{"strategy": "guard", "fault": "none", "timeout": "9s"}"#.to_vec(),
            error: "timeout: unknown field here, it belongs in strategy; allowed: name, task,",
        },
        Case {
            name: "nested.json",
            content: br#"{"strategy": {"key": "none", "fault": "none"}, "fault": "none"}"#.to_vec(),
            error: "strategy.fault: unknown field here, it belongs at the top of the file; allowed: name, key,",
        },
        // The field exists in fault entries, but not in a pause.
        Case {
            name: "entry.json",
            content: br#"{"strategy": "guard", "fault": [{"pause": 1, "lasts": "3s", "request": "lose"}]}"#.to_vec(),
            error: "fault[0].request: unknown field; allowed: pause,",
        },
        Case {
            name: "null.json",
            content: endless.to_string().into_bytes(),
            error: "task: found null, allowed: an object (line 1, column",
        },
        Case {
            name: "endless.json",
            content: patient.to_string().into_bytes(),
            error: "the run has more than 10,000 events; use fewer attempts or fewer copies",
        },
    ];

    for Case { name, content, error } in effort::sampled(cases, 3) {
        let path = file("refused", name, content);
        let commands = [&["check"] as &[&str], &["run", "--scenario"], &["--scenario"], &["run"], &[]];
        for command in effort::sampled(commands, 5) {
            let output = capture(program().args(command).arg(&path));

            output.assert_rejected();
            assert_starts_with(&output.stderr, &format!("error: {path}: {error}"));
            assert_eq!(output.stderr.lines().count(), 1, "{}", output.stderr);
        }
    }
}

#[test]
fn a_directory_is_rejected() {
    let output = run(["check", env!("CARGO_TARGET_TMPDIR")]);

    output.assert_rejected();
    assert_ends_with(&output.stderr, ": it is a directory, not a file\n");
}

#[cfg(unix)]
#[test]
fn an_endless_file_is_rejected_at_the_size_limit() {
    let output = run(["check", "/dev/zero"]);

    output.assert_rejected();
    assert_contains(&output.stderr, "1 MiB");
}

/// The text as Windows saves it: with CRLF and a byte order mark, in UTF-8 and in both byte orders of UTF-16.
fn windows_encodings(text: &str) -> [Vec<u8>; 3] {
    let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let utf16 = |order: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(order).collect();
    [utf16(u16::to_le_bytes), utf16(u16::to_be_bytes), text.clone().into_bytes()]
}

#[test]
fn files_and_standard_input_are_read_as_windows_saves_them() {
    struct Case<'a> {
        command: &'a str,
        text: &'a str,
    }

    let lesson = stdout_of(["lesson", "new", "--full"]);
    for Case { command, text } in effort::sampled(
        [
            Case { command: "run FILE", text: &SCENARIO },
            Case { command: "check FILE", text: &SCENARIO },
            Case { command: "check -", text: &SCENARIO },
            Case { command: "check -", text: &RECORD },
            Case { command: "run FILE", text: &RECORD },
            Case { command: "lesson check FILE", text: &lesson },
            Case { command: "challenge check FILE", text: &CHALLENGE },
            Case {
                command: "key --task order-7 --tool pay --args @FILE",
                text: "{\"customer\": \"Zo\u{eb} \u{1f511}\"}\n",
            },
        ],
        3,
    ) {
        let output = |bytes: &[u8]| {
            let path = file("encodings", "mine.json", bytes);
            let args = command.split(' ').map(|arg| arg.replace("FILE", &path));
            capture(program().args(args).stdin(File::open(&path).unwrap()))
        };

        let expected = output(text.as_bytes());

        assert!(expected.status < 2, "{command}: {expected:?}");
        assert_ne!(expected.stdout, "", "{command}");
        for bytes in windows_encodings(text) {
            assert_eq!(output(&bytes), expected, "{command}");
        }
    }
}

#[test]
fn utf16_without_a_byte_order_mark_is_named_as_the_cause() {
    let log = include_str!("../../data/logs/claude-code.jsonl");
    for (command, text) in [("check", SCENARIO.as_str()), ("run", RECORD.as_str()), ("import", log)] {
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            let bytes: Vec<u8> = text.encode_utf16().flat_map(order).collect();

            let output = run([command, &file("unmarked", "mine.json", bytes)]);

            output.assert_status(2);
            assert_contains(&output.stderr, "UTF-16 without a byte order mark");
        }
    }
}

/// If both letters were replaced by U+FFFD, the second payment would look like a repeat of the first.
#[test]
fn two_names_in_windows_1252_stay_two_tasks() {
    let call = |id: &str| {
        let function = r#"{"name": "create_payment", "arguments": "{\"customer\": \"M@ller\"}"}"#;
        format!(
            r#"{{"role": "assistant", "tool_calls": [{{"id": "{id}", "type": "function", "function": {function}}}]}}"#
        )
    };
    let result =
        |id: &str| format!(r#"{{"role": "tool", "tool_call_id": "{id}", "content": "{{\"id\": \"pay_{id}\"}}"}}"#);
    let import = |letters: [u8; 2]| {
        let mut log = Vec::new();
        for (id, letter) in ["1", "2"].into_iter().zip(letters) {
            let lines = format!("{}\n{}\n", call(id), result(id));
            log.extend(lines.bytes().map(|byte| if byte == b'@' { letter } else { byte }));
        }
        run(["import", "--check", &file("windows-1252", "log.jsonl", log)]).status
    };

    assert_eq!(import([0xfc, 0xf6]), 0);
    assert_ne!(import([0xfc, 0xfc]), 0);
}

#[test]
fn import_finds_the_home_directory_without_a_unix_shell() {
    let log = file("home", "log.jsonl", include_str!("../../data/logs/claude-code.jsonl"));
    let home = &folder("home");

    let from_home = capture(program().args(["import", "~/log.jsonl"]).env("HOME", home).env("USERPROFILE", home));

    from_home.assert_status(0);
    assert_eq!(from_home, run(["import", &log]));
}
