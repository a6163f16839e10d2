//! Shared by all areas: starting the program, finding files, generating cases, and checking text.

pub(crate) mod effort;
pub(crate) mod folders;
pub(crate) mod generators;
pub(crate) mod releases;
pub(crate) mod text;

use retryscope::model::Scenario;
use retryscope::model::spec::RunSpec;
use retryscope::search::map::Map;
use retryscope::trace::Trace;
use retryscope_core::lesson::{BeatStaging, Lesson};
use retryscope_core::report;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The path of the program under test, for a shell or another program that starts it.
pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_retryscope");

/// The program under test, without arguments.
pub(crate) fn program() -> Command {
    Command::new(PROGRAM)
}

/// A file or folder of the repository.
pub(crate) fn repository(path: impl AsRef<Path>) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

/// A file or folder in `tests/data`.
pub(crate) fn data(path: impl AsRef<Path>) -> PathBuf {
    repository("tests/data").join(path)
}

/// Runs a command on a scenario file, which it reads from standard input. Returns its exit code and all that it prints.
pub(crate) fn run_on_file(command: &str, file: &serde_json::Value) -> (i32, String) {
    use std::io::Write as _;
    use std::process::Stdio;

    let mut program = program();
    program.args(command.split(' ')).arg("-").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = program.spawn().unwrap();
    child.stdin.take().unwrap().write_all(file.to_string().as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

/// The run of a scenario without circumstances.
pub(crate) fn spec_of(scenario: &Scenario) -> RunSpec {
    RunSpec::from_scenario(scenario.clone())
}

/// The built-in lesson without its staging, and without its advanced chapters.
pub(crate) fn main_lesson() -> Lesson {
    let mut lesson = Lesson::built_in();
    lesson.chapters.truncate(lesson.main_chapters);
    lesson.beats.retain(|beat| beat.chapter < lesson.main_chapters);
    for beat in &mut lesson.beats {
        beat.staging = BeatStaging::default();
    }
    lesson
}

/// The output of `retryscope run --format json`.
pub(crate) fn run_json(run: &Trace) -> Value {
    let mut written = Vec::new();
    report::json::write_run(run, &mut written).unwrap();
    serde_json::from_slice(&written).unwrap()
}

/// Simulates every cell of a map.
pub(crate) fn finished(mut map: Map) -> Map {
    let (_, cells) = map.progress();
    map.advance(cells);
    map
}
