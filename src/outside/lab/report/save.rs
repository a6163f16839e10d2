//! Saves a run's record incrementally, so that killing the lab loses nothing that was shown.

use std::fs::{File, OpenOptions, remove_file};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

pub use crate::lab::deprecated::save::*;
use crate::lab::engine::Engine;
use crate::model::{Text, Time, text};
use crate::trace::record::Writer;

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
        let error = format!("the record is no longer being saved: {}", problem(&self.path, &written.err()?));
        self.file = None;
        engine.record_error(error.clone());
        Some(error)
    }
}

/// Creates the first free name among `run.json` (number 1), `run-2.json`, `run-3.json` and so on.
pub fn numbered(path: &Path, numbers: impl IntoIterator<Item = u32>, text: &str) -> io::Result<(PathBuf, File)> {
    let extension = path.extension().map_or_else(String::new, |extension| format!(".{}", extension.to_string_lossy()));
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    for n in numbers {
        let path = if n == 1 { path.to_owned() } else { path.with_file_name(format!("{stem}-{n}{extension}")) };
        match new_file(&path, text) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            done => return done.map(|file| (path, file)),
        }
    }
    Err(io::ErrorKind::AlreadyExists.into())
}

/// Creates a file with this text, and removes it again if the write fails.
pub fn new_file(path: &Path, text: &str) -> io::Result<File> {
    // `-` means standard input elsewhere, so it is unlikely to be meant as a file name.
    if path.as_os_str() == "-" {
        return Err(io::ErrorKind::InvalidInput.into());
    }
    let mut file = OpenOptions::new().write(true).create_new(true).open(path)?;
    file.write_all(text.as_bytes()).inspect_err(|_| _ = remove_file(path))?;
    Ok(file)
}

/// The message for a failure to create a file.
pub fn problem(path: &Path, error: &io::Error) -> String {
    let reason = match error.kind() {
        io::ErrorKind::AlreadyExists => "the file already exists; choose another name".to_owned(),
        io::ErrorKind::InvalidInput => "not a valid file name; for a file named -, write ./-".to_owned(),
        _ => format!("it cannot be written: {}", self::reason(error)),
    };
    format!("{}: {reason}", Text::new(&path.to_string_lossy()))
}

/// The cause of a write error, without the OS error number.
pub fn reason(error: &io::Error) -> String {
    text::reason(error, "folder", "write there")
}
