//! The errors of the guard's commands and of its journal.

use std::path::{Path, PathBuf};
use std::{fmt, io};

use retryscope_core::model::Text;
use retryscope_core::model::text::{cause, reason};
use rusqlite::ErrorCode;

use super::record::CallId;
use super::reply::quote_result;
use crate::process::StartError;

/// The reason that a guard command failed.
#[derive(Debug)]
pub struct Error(pub(super) ErrorKind);

#[derive(Debug)]
pub(super) enum ErrorKind {
    NoStateDirectory,
    RepeatedIdentity {
        tool: String,
    },
    Server(StartError),
    Journal(PathBuf, JournalError),
    NoSuchCall(PathBuf, CallId),
    /// `guard resolve` was given a call that the server did not run, so there is nothing for a person to decide.
    HadNoEffect(CallId),
    /// `guard resolve --not-applied` was given a call whose success the server has reported. Secrets are masked.
    Succeeded {
        call: CallId,
        response: String,
    },
}

impl From<ErrorKind> for Error {
    fn from(kind: ErrorKind) -> Self {
        Self(kind)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            ErrorKind::NoStateDirectory => f.write_str("there is no home directory for the journal; pass --journal"),
            ErrorKind::RepeatedIdentity { tool } => {
                write!(f, "--identity names {} twice; list its arguments once, separated by commas", Text::new(tool))
            }
            ErrorKind::Server(error) => error.fmt(f),
            ErrorKind::Journal(path, error) => write!(f, "{}: {error}", printable_path(path)),
            ErrorKind::NoSuchCall(path, id) => {
                let (journal, option) = (printable_path(path), journal_option(path));
                write!(f, "{journal}: there is no call {id}; see `retryscope guard list {option}`")
            }
            ErrorKind::HadNoEffect(id) => write!(f, "call {id} needs no resolution: the server did not run it"),
            ErrorKind::Succeeded { call, response } => write!(
                f,
                "nothing was resolved, because the server has reported that call {call} succeeded: {}. If you are sure \
                 that it had no effect, resolve it with --applied, and then with --not-applied",
                quote_result(&Text::new(response))
            ),
        }
    }
}

impl std::error::Error for Error {}

pub(super) fn printable_path(path: &Path) -> Text {
    Text::new(&path.to_string_lossy())
}

/// The option that selects a journal in a suggested command, quoted for the shell.
pub fn journal_option(journal: &Path) -> String {
    let path = printable_path(journal);
    let is_shell_safe = path.chars().all(|c| c.is_alphanumeric() || "/._-".contains(c));
    let path = if is_shell_safe { path.to_string() } else { retryscope_platform::process::quoted(&path) };
    format!("--journal {path}")
}

#[derive(Debug)]
pub(super) enum JournalError {
    Locked,
    Full,
    Corrupt,
    /// The file was removed while the guard had it open.
    Deleted,
    NotAJournal,
    NewerVersion(i64),
    File(io::Error),
    Database(rusqlite::Error),
}

impl fmt::Display for JournalError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Locked => f.write_str("the journal is locked by another program; close it and try again"),
            Self::Full => f.write_str("the journal cannot grow because the disk is full; free some space"),
            Self::Corrupt => f.write_str(
                "the journal is corrupt; check any recent writes by hand, move the file away and restart the guard",
            ),
            Self::Deleted => {
                f.write_str("the journal was deleted; check any recent writes by hand and restart the guard")
            }
            Self::NotAJournal => {
                f.write_str("the file is corrupt or is not a guard journal; move it away, or pass another --journal")
            }
            Self::NewerVersion(version) => {
                write!(f, "the journal has format version {version}, which needs a newer retryscope; upgrade")
            }
            // `reason` gives a text such as "there is no such file" or "permission denied: cannot write it".
            Self::File(error) => write!(f, "the journal cannot be opened: {}", reason(error, "file", "write it")),
            Self::Database(error) => write!(
                f,
                "the journal cannot be used: {}; check its permissions and whether the disk is full",
                Text::new(&cause(error))
            ),
        }
    }
}

impl From<io::Error> for JournalError {
    fn from(error: io::Error) -> Self {
        if error.kind() == io::ErrorKind::StorageFull { Self::Full } else { Self::File(error) }
    }
}

impl From<rusqlite::Error> for JournalError {
    fn from(error: rusqlite::Error) -> Self {
        match error.sqlite_error_code() {
            Some(ErrorCode::DatabaseBusy | ErrorCode::DatabaseLocked) => Self::Locked,
            Some(ErrorCode::DiskFull) => Self::Full,
            Some(ErrorCode::NotADatabase) => Self::NotAJournal,
            // An error without a code comes from rusqlite itself, for example if a column has the wrong type.
            Some(ErrorCode::DatabaseCorrupt) | None => Self::Corrupt,
            Some(_) => Self::Database(error),
        }
    }
}
