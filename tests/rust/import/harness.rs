//! Runs imports, in this process or through the binary.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use retryscope_tools::import::{Analysis, Importer, Options};
use serde_json::{Value, json};

use crate::support;

pub(crate) fn analyze(log: &str) -> Analysis {
    analyze_with(log, |_| {})
}

pub(crate) fn analyze_with(log: &str, configure: impl FnOnce(&mut Options)) -> Analysis {
    let mut options = Options::default();
    configure(&mut options);
    let mut importer = Importer::new(options);
    importer.read("log", log.as_bytes()).unwrap_or_else(|error| panic!("{error}\n{log}"));
    importer.finish()
}

/// The number of tasks with each verdict, such as `1 duplicate, 2 once`.
pub(crate) fn tally(analysis: &Analysis) -> String {
    let summary = &analysis.summary;
    let counts = [
        (summary.duplicates, "duplicate"),
        (summary.possible_duplicates, "possible"),
        (summary.missing, "missing"),
        (summary.unknown, "unknown"),
        (summary.exactly_once, "once"),
    ];
    let counts = counts.iter().filter(|(count, _)| *count > 0).map(|(count, verdict)| format!("{count} {verdict}"));
    counts.collect::<Vec<_>>().join(", ")
}

pub(crate) fn verdicts(log: &str) -> String {
    tally(&analyze(log))
}

pub(crate) struct Output {
    pub status: i32,
    pub stdout: String,
    pub stderr: String,
}

pub(crate) fn retryscope(args: &[&str], input: impl AsRef<[u8]>) -> Output {
    let mut child = support::program()
        .args(args)
        .env_remove("COLUMNS")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    // The program stops reading when it refuses the input.
    _ = child.stdin.take().unwrap().write_all(input.as_ref());
    let output = child.wait_with_output().unwrap();
    Output {
        status: output.status.code().unwrap(),
        stdout: String::from_utf8(output.stdout).unwrap(),
        stderr: String::from_utf8(output.stderr).unwrap(),
    }
}

/// The output of a command that must succeed.
pub(crate) fn stdout(args: &[&str], input: impl AsRef<[u8]>) -> String {
    let output = retryscope(args, input);
    assert_eq!(output.status, 0, "{}", output.stderr);
    output.stdout
}

/// The exit status of `import --check --strict`.
pub(crate) fn strict_status(log: &str, options: &[&str]) -> i32 {
    retryscope(&[&["import", "-", "--check", "--strict"], options].concat(), log).status
}

/// What `retryscope import` prints for a log, with its run.
pub(crate) fn text(log: impl AsRef<[u8]>) -> String {
    stdout(&["import", "-", "--show-run"], log)
}

pub(crate) fn import_json(log: impl AsRef<[u8]>) -> Value {
    serde_json::from_str(&stdout(&["import", "-", "--format", "json"], log)).unwrap()
}

#[track_caller]
pub(crate) fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in\n{text}");
    }
}

#[track_caller]
pub(crate) fn assert_refused(output: &Output, message: &str) {
    assert_eq!(output.status, 2, "{}{}", output.stdout, output.stderr);
    assert_contains(&output.stderr, &[message]);
}

pub(crate) fn fixture(name: &str) -> String {
    fs::read_to_string(support::data("logs").join(name)).unwrap()
}

/// A directory that is removed when the test ends.
pub(crate) struct Scratch(PathBuf);

impl Scratch {
    pub(crate) fn new(test: &str) -> Self {
        let path = std::env::temp_dir().join(format!("retryscope-import-{test}-{}", std::process::id()));
        fs::create_dir_all(&path).unwrap();
        Self(path)
    }

    pub(crate) fn path(&self, name: &str) -> String {
        self.0.join(name).to_str().unwrap().to_owned()
    }

    pub(crate) fn write(&self, name: &str, contents: impl AsRef<[u8]>) -> String {
        let path = self.path(name);
        fs::create_dir_all(Path::new(&path).parent().unwrap()).unwrap();
        fs::write(&path, contents).unwrap();
        path
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        _ = fs::remove_dir_all(&self.0);
    }
}

/// One call of an event log. Each step is a time in milliseconds, an event and perhaps a status or `replayed`:
/// `0 sent, 10 replied 200 replayed`. `fields` are added to every event.
pub(crate) fn call(id: &str, fields: &Value, steps: &str) -> String {
    let event = |step: &str| {
        let words: Vec<&str> = step.split_whitespace().collect();
        let mut event = json!({"at": words[0].parse::<u64>().unwrap(), "event": words[1], "call": id});
        for word in &words[2..] {
            match (*word, word.parse::<u16>()) {
                (_, Ok(status)) => event["status"] = status.into(),
                ("replayed", _) => event["replayed"] = true.into(),
                (report, _) => event["report"] = report.into(),
            }
        }
        event.as_object_mut().unwrap().extend(fields.as_object().cloned().unwrap_or_default());
        format!("{event}\n")
    };
    steps.split(',').map(event).collect()
}

/// An event log whose calls have no fields but their steps.
pub(crate) fn calls(steps: &[&str]) -> String {
    steps.iter().enumerate().map(|(index, steps)| call(&index.to_string(), &Value::Null, steps)).collect()
}

/// An event log in which each call has an idempotency key, or `""` for none.
pub(crate) fn keyed_calls(calls: &[(&str, &str)]) -> String {
    let events =
        calls.iter().enumerate().map(|(index, (key, steps))| call(&index.to_string(), &json!({"key": key}), steps));
    events.collect()
}

/// Attempts at one task that each take effect and time out.
pub(crate) fn lost_responses(count: u64, key: &str) -> String {
    let attempt = |index: u64| {
        let at = index * 1_000;
        let steps = format!("{at} sent, {} received, {} effect, {} timed-out", at + 20, at + 25, at + 1_000);
        call(&index.to_string(), &json!({"task": "a", "key": key}), &steps)
    };
    (0..count).map(attempt).collect()
}
