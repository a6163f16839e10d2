//! Programs and files made for earlier releases keep working.
//!
//! Each release has a directory of fixtures, which `capture.py` recorded from that release's own binary.

pub(crate) mod challenges;
mod commands;
mod corrected_verdicts;
mod files;
mod json;
mod lab;
mod library;

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde::de::DeserializeOwned;

use crate::support;

const FIRST: &str = "bb32724";
const SECOND: &str = "7bc0d075";
const THIRD: &str = "4187fa44";
const FOURTH: &str = "c1799591";
const FIFTH: &str = "6debba20";
const SIXTH: &str = "761dcb7d";
const SEVENTH: &str = "fc4156b8";
const EIGHTH: &str = "fcd44bd1";
const NINTH: &str = "62daf67d";
const TENTH: &str = "53cc1689";
const ELEVENTH: &str = "2d0c0110";
const TWELFTH: &str = "6a7b9910";
const THIRTEENTH: &str = "8bba9724";
const RELEASES: [&str; 13] =
    [FIRST, SECOND, THIRD, FOURTH, FIFTH, SIXTH, SEVENTH, EIGHTH, NINTH, TENTH, ELEVENTH, TWELFTH, THIRTEENTH];
/// The releases that have the lab, challenges and saved progress.
const SINCE_SECOND: [&str; 12] =
    [SECOND, THIRD, FOURTH, FIFTH, SIXTH, SEVENTH, EIGHTH, NINTH, TENTH, ELEVENTH, TWELFTH, THIRTEENTH];
/// The releases that have the probe.
const SINCE_THIRD: [&str; 11] =
    [THIRD, FOURTH, FIFTH, SIXTH, SEVENTH, EIGHTH, NINTH, TENTH, ELEVENTH, TWELFTH, THIRTEENTH];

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
