//! The command line: output, errors and exit codes.
//!
//! `help`, `input`, `streams` and `whole_run` cover rules that the commands share. `changed_arguments`, `false_failure`
//! and `split_keys` cover runs about which `check`, `explore` and `advise` must agree. Each of the other modules covers
//! one command.

mod advise;
mod challenge;
mod changed_arguments;
mod check;
mod explore;
mod export;
mod false_failure;
mod help;
mod input;
mod key;
mod lesson;
mod pipes;
mod run;
mod split_keys;
mod streams;
mod summary;
mod whole_run;

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use retryscope::model::text::is_hidden;
use serde_json::{Value, json};

use crate::support;
use crate::support::text::assert_lacks;

#[derive(Debug, PartialEq, Eq)]
struct Output {
    status: i32,
    stdout: String,
    stderr: String,
}

impl Output {
    #[track_caller]
    fn assert_status(&self, expected: i32) {
        assert_eq!(self.status, expected, "the exit code, after:\n{}{}", self.stdout, self.stderr);
    }

    /// Invalid input exits with 2, and prints no result.
    #[track_caller]
    fn assert_rejected(&self) {
        self.assert_status(2);
        assert_eq!(self.stdout, "", "{}", self.stderr);
    }
}

/// A row of a table: invalid arguments, and a part of their error message.
struct Rejection<'a> {
    args: &'a [&'a str],
    error: &'a str,
}

fn program() -> Command {
    let mut program = support::program();
    program.stdin(Stdio::null()).env("LC_ALL", "C");
    program
}

fn run<S: AsRef<OsStr>>(args: impl IntoIterator<Item = S>) -> Output {
    capture(program().args(args))
}

/// Runs a command and asserts that its output has no control characters or raw OS errors.
fn capture(command: &mut Command) -> Output {
    let output = command.output().unwrap();
    let status = output.status.code().expect("an exit status");
    let stdout = String::from_utf8(output.stdout).expect("output is UTF-8");
    let stderr = String::from_utf8(output.stderr).expect("output is UTF-8");

    for printed in [&stdout, &stderr] {
        let hidden = printed.chars().find(|c| *c != '\n' && is_hidden(*c));
        assert_eq!(hidden, None, "{printed}");
        assert_lacks(printed, "Os {");
        assert_lacks(printed, "os error");
        assert_lacks(printed, "panicked");
    }
    Output { status, stdout, stderr }
}

/// The standard output of a command that must succeed without warnings.
#[track_caller]
fn stdout_of<S: AsRef<OsStr>>(args: impl IntoIterator<Item = S>) -> String {
    let output = run(args);
    output.assert_status(0);
    assert_eq!(output.stderr, "");
    output.stdout
}

fn parsed(json: &str) -> Value {
    serde_json::from_str(json).unwrap_or_else(|error| panic!("{error}: {json}"))
}

/// The directory of one test. Tests run concurrently, so each needs its own name.
fn folder(test: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("cli").join(test);
    fs::create_dir_all(&folder).unwrap();
    folder
}

/// The test's [`folder`], without the files of an earlier run.
fn empty_folder(test: &str) -> PathBuf {
    fs::remove_dir_all(folder(test)).unwrap();
    folder(test)
}

/// Writes a file in the test's [`folder`], and returns its path.
fn file(test: &str, name: &str, content: impl AsRef<[u8]>) -> String {
    let path = folder(test).join(name);
    fs::write(&path, content).unwrap();
    path.into_os_string().into_string().expect("a path in UTF-8")
}

/// A file with a scenario of two presets.
fn preset(test: &str, strategy: &str, fault: &str) -> String {
    let scenario = json!({"strategy": strategy, "fault": fault}).to_string();
    file(test, &format!("{strategy}-{fault}.json"), scenario)
}
