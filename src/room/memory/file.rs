//! The file with the state of a workshop: `rooms/PORT.json` in the user's state folder.

use std::fmt;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::path::PathBuf;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use retryscope_platform::files::{create_private, create_private_dirs, state_dir};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::Snapshot;
use crate::tui::lesson::LessonState;

const FORMAT_VERSION: u32 = 1;
const RESUMES_WITHIN: Duration = Duration::from_secs(12 * 3_600);
/// A vote takes about 45 bytes, so this is enough for 2,000 devices in 350 rounds.
const BYTES_MAX: u64 = 32 << 20;

/// The fields beside the state, which say whether it can be used.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Contents<State> {
    version: u32,
    /// Seconds since the Unix epoch.
    saved_at: u64,
    /// A hash of the lesson.
    lesson: String,
    state: State,
}

/// Why a saved workshop cannot be resumed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unusable {
    Damaged,
    OtherVersion,
    OtherLesson,
    TooOld,
}

impl fmt::Display for Unusable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Damaged => "its file is damaged",
            Self::OtherVersion => "another version of retryscope saved it",
            Self::OtherLesson => "it has another lesson",
            Self::TooOld => "it is more than 12 hours old",
        })
    }
}

#[derive(Debug)]
pub(crate) struct StateFile {
    path: PathBuf,
    lesson_hash: String,
}

impl StateFile {
    /// Creates the folder, but not the file. `lesson` must be as it was loaded, on its first page.
    ///
    /// Only one room can listen on a port, so two rooms do not share a file.
    pub(crate) fn of(lesson: &LessonState, port: u16) -> io::Result<Self> {
        let folder = state_dir().ok_or_else(|| io::Error::other("there is no home folder"))?.join("rooms");
        create_private_dirs(&folder)?;

        // A lesson has no serialised form. This one covers its words, its questions and its presentation.
        let lesson_hash = STANDARD.encode(Sha256::digest(format!("{lesson:?}")));
        Ok(Self { path: folder.join(format!("{port}.json")), lesson_hash })
    }

    /// `None` if there is no file.
    pub(super) fn read(&self, now: SystemTime) -> Option<Result<Snapshot, Unusable>> {
        // Opening a pipe would wait for ever.
        if !fs::metadata(&self.path).ok()?.is_file() {
            return Some(Err(Unusable::Damaged));
        }
        let mut text = String::new();
        let read = File::open(&self.path).and_then(|file| file.take(BYTES_MAX).read_to_string(&mut text));
        Some(read.map_err(|_| Unusable::Damaged).and_then(|_| self.parse(&text, now)))
    }

    fn parse(&self, text: &str, now: SystemTime) -> Result<Snapshot, Unusable> {
        #[derive(Deserialize)]
        struct Versioned {
            version: u32,
        }

        let Versioned { version } = serde_json::from_str(text).map_err(|_| Unusable::Damaged)?;
        if version != FORMAT_VERSION {
            return Err(Unusable::OtherVersion);
        }
        let contents: Contents<Snapshot> = serde_json::from_str(text).map_err(|_| Unusable::Damaged)?;
        if unix_seconds(now).saturating_sub(contents.saved_at) > RESUMES_WITHIN.as_secs() {
            return Err(Unusable::TooOld);
        }
        if contents.lesson != self.lesson_hash {
            return Err(Unusable::OtherLesson);
        }
        Ok(contents.state)
    }

    /// Replaces the file atomically, so that a crash leaves either the old state or the new one.
    pub(super) fn write(&self, state: &Snapshot, now: SystemTime) -> io::Result<()> {
        let lesson = self.lesson_hash.clone();
        let json =
            serde_json::to_vec(&Contents { version: FORMAT_VERSION, saved_at: unix_seconds(now), lesson, state })?;

        // A crash may have left the temporary file behind.
        let temporary = self.temporary();
        _ = fs::remove_file(&temporary);
        let mut file = create_private(&temporary)?;
        file.write_all(&json)?;
        file.sync_data()?;
        drop(file);
        fs::rename(&temporary, &self.path)
    }

    /// Renames the file to `PORT.set-aside.json`. If that fails, the next write replaces it.
    pub(super) fn set_aside(&self) {
        _ = fs::rename(&self.path, self.path.with_extension("set-aside.json"));
    }

    pub(super) fn remove(&self) -> io::Result<()> {
        _ = fs::remove_file(self.temporary());
        match fs::remove_file(&self.path) {
            Err(error) if !matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Err(error),
            _ => Ok(()),
        }
    }

    fn temporary(&self) -> PathBuf {
        self.path.with_extension("new")
    }
}

fn unix_seconds(time: SystemTime) -> u64 {
    time.duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}
