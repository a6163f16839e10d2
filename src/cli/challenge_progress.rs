//! The file that records which challenges are solved.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use retryscope_core::model::json;
use retryscope_core::model::text::cause;
use retryscope_core::report::json::pretty;
use retryscope_io::files;
use retryscope_screen::screens::challenges::state::Progress;

use super::input;
use super::output_file::write_atomically;

/// The file's path, or `None` if the user has no state directory.
pub(super) fn path() -> Option<PathBuf> {
    Some(retryscope_platform::files::state_dir()?.join("challenges.json"))
}

/// The saved progress, or empty progress if the file cannot be read.
pub(super) fn load_or_default() -> Progress {
    path().and_then(|path| load(&path).ok()).unwrap_or_default()
}

/// Reads the saved progress. A missing file means no progress.
pub(super) fn load(path: &Path) -> Result<Progress, String> {
    if path.try_exists().is_ok_and(|exists| !exists) {
        return Ok(Progress::default());
    }
    json::from_str(&input::text(path)?)
        .map_err(|errors| format!("{}; --reset deletes the file, --no-save ignores it", input::in_file(path, errors)))
}

/// Merges `progress` into the file. A file that cannot be read is not overwritten.
pub(super) fn save(progress: &Progress) -> Result<(), String> {
    let Some(path) = path() else { return Ok(()) };
    let not_saved = |reason: String| format!("Progress was not saved: {reason}.");
    let mut merged = load(&path).map_err(not_saved)?;
    for (name, is_optimal) in progress {
        // A challenge that was once solved optimally keeps that mark.
        *merged.entry(name.clone()).or_insert(false) |= is_optimal;
    }

    if let Some(directory) = path.parent() {
        fs::create_dir_all(directory).map_err(|error| not_saved(files::problem(&path, &error)))?;
    }
    write_atomically(&path, &pretty(&merged)).map_err(|error| not_saved(files::problem(&path, &error)))
}

pub(super) fn delete(path: &Path) -> Result<(), String> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(format!("cannot delete the saved progress: {}", cause(&error)))
        }
        _ => Ok(()),
    }
}
