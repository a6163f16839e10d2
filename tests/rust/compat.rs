//! The files of every release still open, and the commands of the latest release keep working.
//!
//! Each release has a directory of fixtures, which `capture.py` recorded from that release's own binary.

pub(crate) mod challenges;
mod commands;
mod corrected_verdicts;
mod files;
mod json;
mod lab;

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde::de::DeserializeOwned;

use crate::support;

/// The first release with the lab, challenges and saved progress.
const FIRST_WITH_LAB: &str = "7bc0d075";
/// The first release whose challenge files have `rules`.
const FIRST_WITH_RULES: &str = "62daf67d";

fn fixtures(release: &str) -> PathBuf {
    support::data("releases").join(release)
}

fn read(release: &str, name: &str) -> String {
    fs::read_to_string(fixtures(release).join(name)).unwrap_or_else(|error| panic!("{release}/{name}: {error}"))
}

fn read_lines<T: DeserializeOwned>(release: &str, name: &str) -> Vec<T> {
    let values: Vec<T> = read(release, name).lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert!(!values.is_empty(), "{release}/{name} is empty");
    values
}

/// The current program, to be run in a release's directory.
fn program(release: &str) -> Command {
    let mut program = support::program();
    program.current_dir(fixtures(release)).stdin(Stdio::null());
    program
}

/// The standard output of a command that must succeed.
fn stdout_of(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}
