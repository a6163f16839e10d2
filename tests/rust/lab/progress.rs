//! Lets a test's client learn which run of `--faults` it is in. It can then time out only in a run that withholds its
//! response, and never because the machine is slow.

use std::process::Command;
use std::{env, fs};

use tempfile::NamedTempFile;

const PROGRESS_FILE: &str = "RETRYSCOPE_TEST_PROGRESS_FILE";

/// A file with the lab's standard error.
pub(super) struct Progress(NamedTempFile);

impl Progress {
    pub(super) fn of(lab: &mut Command) -> Self {
        let file = NamedTempFile::new().expect("a file");
        lab.env(PROGRESS_FILE, file.path()).stderr(file.as_file().try_clone().expect("a handle"));
        Self(file)
    }

    pub(super) fn text(&self) -> String {
        fs::read_to_string(self.0.path()).expect("the lab's standard error")
    }
}

/// In the client, the name of its run's fault. `None` without `--faults`.
pub(super) fn current_run() -> Option<String> {
    latest_progress()?.split(" on ").next().map(str::to_owned)
}

/// In the client, the name of the write that its run is aimed at.
pub(super) fn current_write() -> Option<String> {
    latest_progress()?.split_once(" on ").map(|(_, write)| write.to_owned())
}

/// The end of a line such as `2 of 19: lost-ack on POST /orders`.
fn latest_progress() -> Option<String> {
    let progress = fs::read_to_string(env::var(PROGRESS_FILE).expect("a path")).expect("the lab's progress");
    progress.lines().rev().find_map(|line| {
        if line.starts_with("Running the client once more") {
            return Some("none".to_owned());
        }
        let (number, run) = line.split_once(": ")?;
        number.split(" of ").all(|part| part.parse::<u32>().is_ok()).then(|| run.to_owned())
    })
}
