//! The record of a run, saved as it goes: whatever was shown is in the file, even if the lab is killed.

use std::fs::{File, OpenOptions, remove_file};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use super::engine::Engine;
use crate::model::{Text, Time, text};
use crate::trace::record::Writer;

const RUNS_MAX: u32 = 10_000;

/// Follows a lab, and gives its runs as records.
#[derive(Debug, Default)]
pub(super) struct Follower {
    writer: Writer,
    run: Option<u32>,
}

impl Follower {
    /// The lines for what has happened since, whether they begin a fresh run, and the run's time.
    pub(super) fn catch_up(&mut self, engine: &Engine) -> (String, bool, Time) {
        engine.see_run(|run, live, now| {
            let is_fresh = self.run.replace(run) != Some(run);
            if is_fresh {
                self.writer = Writer::default();
            }
            (self.writer.lines(live.trace()), is_fresh, now)
        })
    }
}

/// Saves each run of a lab: the first in the file that was asked for, the next beside it with a number.
#[derive(Debug)]
pub struct Save {
    path: PathBuf,
    /// None where it could not be written any more.
    file: Option<File>,
    follower: Follower,
}

impl Save {
    /// Begins a file that must not be there yet.
    pub fn begin(path: &Path, engine: &Engine) -> Result<Self, String> {
        let mut follower = Follower::default();
        let (lines, ..) = follower.catch_up(engine);
        let file = new_file(path, &lines).map_err(|error| problem(path, &error))?;
        Ok(Self { path: path.to_owned(), file: Some(file), follower })
    }

    /// Writes what has happened since. Where that fails, the run goes on without, and this says so once.
    pub fn catch_up(&mut self, engine: &Engine) -> Option<String> {
        let file = self.file.as_mut()?;
        let (lines, is_fresh, _) = self.follower.catch_up(engine);
        let written = if is_fresh {
            numbered(&self.path, 2..RUNS_MAX, &lines).map(|(_, fresh)| *file = fresh)
        } else {
            file.write_all(lines.as_bytes())
        };
        let trouble = format!("the record is not saved any more: {}", problem(&self.path, &written.err()?));
        self.file = None;
        // That is no doubt of the run itself.
        engine.note_trouble(trouble.clone(), false);
        Some(trouble)
    }
}

/// A new file under the first name that is free: `run.json` is number 1, then come `run-2.json` and `run-3.json`.
pub fn numbered(path: &Path, numbers: impl IntoIterator<Item = u32>, text: &str) -> io::Result<(PathBuf, File)> {
    let ending = path.extension().map_or_else(String::new, |ending| format!(".{}", ending.to_string_lossy()));
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    for n in numbers {
        let path = if n == 1 { path.to_owned() } else { path.with_file_name(format!("{stem}-{n}{ending}")) };
        match new_file(&path, text) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            done => return done.map(|file| (path, file)),
        }
    }
    Err(io::ErrorKind::AlreadyExists.into())
}

/// A new file that begins with this text. Where that cannot be written, there is none.
pub fn new_file(path: &Path, text: &str) -> io::Result<File> {
    // Where files are read, this is standard input; nobody means a file of that name.
    if path.as_os_str() == "-" {
        return Err(io::ErrorKind::InvalidInput.into());
    }
    let mut file = OpenOptions::new().write(true).create_new(true).open(path)?;
    file.write_all(text.as_bytes()).inspect_err(|_| _ = remove_file(path))?;
    Ok(file)
}

/// Why a new file cannot be written, in a sentence.
pub fn problem(path: &Path, error: &io::Error) -> String {
    let reason = match error.kind() {
        io::ErrorKind::AlreadyExists => "it is there already; allowed: a file that is not".to_owned(),
        io::ErrorKind::InvalidInput => "found what is no file's name, allowed: one, such as ./-".to_owned(),
        _ => format!("it cannot be written: {}", self::reason(error)),
    };
    format!("{}: {reason}", Text::new(&path.to_string_lossy()))
}

/// Why something cannot be written, in plain words.
pub fn reason(error: &io::Error) -> String {
    text::reason(error, "folder", "write there")
}
