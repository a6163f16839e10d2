//! Saves a run's record incrementally, so that killing the lab loses nothing that was shown.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};

use retryscope_core::model::Time;
use retryscope_core::trace::record::Writer;

pub use crate::files::{new_file, numbered, problem, reason};
pub use crate::lab::deprecated::save::*;
use crate::lab::engine::Engine;

const RUNS_MAX: u32 = 10_000;

/// Turns a lab's runs into record lines.
#[derive(Debug, Default)]
pub(in crate::lab) struct Follower {
    writer: Writer,
    run: Option<u32>,
}

impl Follower {
    /// Returns the new lines, whether they start a new run, and the run's time.
    pub(in crate::lab) fn catch_up(&mut self, engine: &Engine) -> (String, bool, Time) {
        engine.inspect_run(|run, live, now| {
            let is_fresh = self.run.replace(run) != Some(run);
            if is_fresh {
                self.writer = Writer::default();
            }
            (self.writer.lines(live.trace()), is_fresh, now)
        })
    }
}

/// Saves the first run at the given path, and later runs in numbered files next to it.
#[derive(Debug)]
pub struct RecordFile {
    path: PathBuf,
    /// `None` after a write has failed.
    file: Option<File>,
    follower: Follower,
}

impl RecordFile {
    /// Creates the file, which must not exist.
    pub fn begin(path: &Path, engine: &Engine) -> Result<Self, String> {
        let mut follower = Follower::default();
        let (lines, ..) = follower.catch_up(engine);
        let file = new_file(path, &lines).map_err(|error| problem(path, &error))?;
        Ok(Self { path: path.to_owned(), file: Some(file), follower })
    }

    /// Appends the new events. A failure is returned once, and the run continues unsaved.
    pub fn catch_up(&mut self, engine: &Engine) -> Option<String> {
        let file = self.file.as_mut()?;
        let (lines, is_fresh, _) = self.follower.catch_up(engine);
        let written = if is_fresh {
            numbered(&self.path, 2..RUNS_MAX, &lines).map(|(_, fresh)| *file = fresh)
        } else {
            file.write_all(lines.as_bytes())
        };
        let Err(cause) = written else { return None };

        let error = format!("the record is no longer being saved: {}", problem(&self.path, &cause));
        self.file = None;
        engine.record_error(error.clone());
        Some(error)
    }
}
