//! The files of saved workshops, in the folder `rooms` of the user's state folder.
//!
//! Each lesson has its own file, `PORT-ID.json`, in which the ID is a hash of the lesson's questions and `--short`. So
//! starting another lesson overwrites nothing. Version 1 of the file format had only `PORT.json`. A workshop
//! that has ended is set aside, and leaves `PORT-ID.ended`, from which the next start can say why it is a fresh one.

use std::fmt;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use retryscope_platform::files::{create_private_dirs, state_dir};
use serde::{Deserialize, Serialize};
use tempfile::NamedTempFile;

use super::Snapshot;
use super::lesson::{LessonOutline, SavedLesson};

/// Version 2 added the lesson's outline, and version 3 the identity of its file and of each question.
const FORMAT_VERSION: u32 = 3;
const RESUME_AGE_MAX: Duration = Duration::from_hours(12);
const DELETED_AFTER: Duration = Duration::from_hours(7 * 24);
/// A vote takes about 45 bytes, so this is enough for 2,000 devices that each vote 350 times.
const BYTES_MAX: u64 = 32 << 20;

/// The contents of a file.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SavedWorkshop {
    pub(super) version: u32,
    /// Seconds since the Unix epoch.
    pub(super) saved_at: u64,
    pub(super) lesson: SavedLesson,
    pub(super) state: Snapshot,
}

impl SavedWorkshop {
    pub(super) fn new(lesson: LessonOutline, state: Snapshot) -> Self {
        Self { version: FORMAT_VERSION, saved_at: unix_seconds(), lesson: SavedLesson::Outline(lesson), state }
    }

    pub(super) fn age(&self) -> Duration {
        Duration::from_secs(unix_seconds().saturating_sub(self.saved_at))
    }
}

/// Why a saved workshop cannot be resumed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ResumeError {
    Damaged,
    OtherVersion,
    TooOld,
}

impl fmt::Display for ResumeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Damaged => "its file is damaged",
            Self::OtherVersion => "another version of retryscope saved it",
            Self::TooOld => "it is more than 12 hours old",
        })
    }
}

/// The saved workshops of one port. Only one room can listen on a port, so two rooms do not share a file.
pub(super) struct Folder {
    path: PathBuf,
    port: u16,
}

impl Folder {
    /// Creates the folder, and deletes the files of any port that are more than a week old.
    pub(super) fn open(port: u16) -> io::Result<Self> {
        let path = state_folder()?.join("rooms");
        create_private_dirs(&path)?;

        for entry in fs::read_dir(&path)?.flatten() {
            let Ok(modified) = entry.metadata().and_then(|metadata| metadata.modified()) else { continue };
            if modified.elapsed().is_ok_and(|age| age > DELETED_AFTER) {
                _ = fs::remove_file(entry.path());
            }
        }
        Ok(Self { path, port })
    }

    pub(super) fn file_of(&self, lesson: &LessonOutline) -> StateFile {
        StateFile { path: self.path.join(format!("{}-{}.json", self.port, lesson.questions_hash)) }
    }

    /// This port's files from which a workshop may resume.
    pub(super) fn files(&self) -> Vec<StateFile> {
        self.files_with(|extension| extension == "json")
    }

    /// This port's files that [`StateFile::set_aside`] has renamed.
    pub(super) fn files_set_aside(&self) -> Vec<StateFile> {
        self.files_with(|extension| extension.starts_with("set-aside"))
    }

    fn files_with(&self, is_wanted_extension: fn(&str) -> bool) -> Vec<StateFile> {
        let Ok(entries) = fs::read_dir(&self.path) else { return Vec::new() };
        let is_wanted = |path: &PathBuf| {
            port_and_extension(path)
                .is_some_and(|(port, extension)| port == self.port && is_wanted_extension(extension))
        };
        entries.flatten().map(|entry| entry.path()).filter(is_wanted).map(|path| StateFile { path }).collect()
    }
}

/// `None` unless the file's name is `PORT.EXTENSION` or `PORT-ID.EXTENSION`. The extension starts at the first dot, as in
/// `set-aside.json`.
fn port_and_extension(file: &Path) -> Option<(u16, &str)> {
    let (stem, extension) = file.file_name()?.to_str()?.split_once('.')?;
    Some((stem.split('-').next()?.parse().ok()?, extension))
}

#[derive(Clone, PartialEq, Eq)]
pub(super) struct StateFile {
    path: PathBuf,
}

impl StateFile {
    pub(super) fn read(&self) -> Result<SavedWorkshop, ResumeError> {
        #[derive(Deserialize)]
        struct Versioned {
            version: u32,
        }

        // The path might be a named pipe, and opening one blocks until it has a writer.
        if !self.path.is_file() {
            return Err(ResumeError::Damaged);
        }
        let mut text = String::new();
        let file = File::open(&self.path).map_err(|_| ResumeError::Damaged)?;
        file.take(BYTES_MAX).read_to_string(&mut text).map_err(|_| ResumeError::Damaged)?;

        // Read the version alone first, so that a newer format is not reported as damaged.
        let Versioned { version } = serde_json::from_str(&text).map_err(|_| ResumeError::Damaged)?;
        if !(1..=FORMAT_VERSION).contains(&version) {
            return Err(ResumeError::OtherVersion);
        }
        let saved: SavedWorkshop = serde_json::from_str(&text).map_err(|_| ResumeError::Damaged)?;
        if saved.age() > RESUME_AGE_MAX {
            return Err(ResumeError::TooOld);
        }
        Ok(saved)
    }

    pub(super) fn write(&self, saved: &SavedWorkshop) -> io::Result<()> {
        replace_atomically(&self.path, &serde_json::to_vec(saved)?)?;
        _ = fs::remove_file(self.end_marker_path());
        Ok(())
    }

    pub(super) fn modified_at(&self) -> Option<SystemTime> {
        modified_at(&self.path)
    }

    /// Notes that the workshop has ended. The note lasts until the next workshop is written.
    pub(super) fn mark_ended(&self) -> io::Result<()> {
        touch(&self.end_marker_path())
    }

    /// Whether the previous workshop has ended, and would otherwise be recent enough to resume.
    pub(super) fn has_recently_ended(&self) -> bool {
        modified_at(&self.end_marker_path()).is_some_and(|time| time.elapsed().unwrap_or_default() <= RESUME_AGE_MAX)
    }

    /// Renames the file, so that later starts ignore it. Succeeds also if the file does not exist.
    pub(super) fn set_aside(&self) -> io::Result<()> {
        ignore_missing_file(fs::rename(&self.path, self.free_set_aside_path()))
    }

    /// Like [`Self::set_aside`], but the file stays too, so that a crash cannot leave the workshop without one.
    pub(super) fn set_copy_aside(&self) -> io::Result<()> {
        replace_atomically(&self.free_set_aside_path(), &fs::read(&self.path)?)
    }

    /// `NAME.set-aside.json` or, if that is taken, `NAME.set-aside-2.json` and so on.
    fn free_set_aside_path(&self) -> PathBuf {
        let mut path = self.path.with_extension("set-aside.json");
        let mut number = 1_u64;
        while path.symlink_metadata().is_ok() {
            number += 1;
            path = self.path.with_extension(format!("set-aside-{number}.json"));
        }
        path
    }

    /// Succeeds also if the file does not exist.
    pub(super) fn remove(&self) -> io::Result<()> {
        ignore_missing_file(fs::remove_file(&self.path))
    }

    fn end_marker_path(&self) -> PathBuf {
        self.path.with_extension("ended")
    }
}

fn ignore_missing_file(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(()),
        result => result,
    }
}

pub(super) fn state_folder() -> io::Result<PathBuf> {
    state_dir().ok_or_else(|| io::Error::other("there is no home folder"))
}

pub(super) fn modified_at(path: &Path) -> Option<SystemTime> {
    fs::metadata(path).ok()?.modified().ok()
}

/// Creates or rewrites a file of which only the modification time matters.
pub(super) fn touch(path: &Path) -> io::Result<()> {
    replace_atomically(path, &[])
}

/// A crash leaves either the old contents or the new ones. Only this user can read the new file, and it replaces a link
/// instead of following it.
fn replace_atomically(path: &Path, contents: &[u8]) -> io::Result<()> {
    let mut file = NamedTempFile::new_in(path.parent().ok_or(ErrorKind::InvalidInput)?)?;
    file.write_all(contents)?;
    file.as_file().sync_data()?;
    file.persist(path)?;
    Ok(())
}

fn unix_seconds() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}
