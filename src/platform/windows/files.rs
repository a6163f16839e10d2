//! Per-user directories and private files. The functions mirror those for Unix, but set no permissions: a file below
//! `%LOCALAPPDATA%` inherits an access list that already excludes other users.

use std::env;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// The directory for saved progress: below `XDG_STATE_HOME` if that is set, otherwise below `%LOCALAPPDATA%`.
pub fn state_dir() -> Option<PathBuf> {
    Some(absolute_path_from_env("XDG_STATE_HOME").or_else(local_app_data)?.join("retryscope"))
}

/// Creates and returns the private directory through which this user's retryscope processes find each other.
pub fn runtime_dir() -> io::Result<PathBuf> {
    let base = local_app_data().ok_or_else(|| io::Error::other("LOCALAPPDATA is not set"))?;
    let dir = base.join(r"retryscope\run");
    ensure_private_dir(&dir)?;
    Ok(dir)
}

/// Creates `dir` if needed, with the access list of its parent.
pub fn ensure_private_dir(dir: &Path) -> io::Result<()> {
    fs::create_dir_all(dir)
}

/// Creates a new file, with the access list of its directory.
pub fn create_private(path: &Path) -> io::Result<File> {
    File::create_new(path)
}

/// Creates `dir` and any missing parents, with the access list of the nearest existing one.
pub fn create_private_dirs(dir: &Path) -> io::Result<()> {
    fs::create_dir_all(dir)
}

/// Only checks that the file exists. It keeps the access list of its directory.
pub fn restrict_to_owner(path: &Path) -> io::Result<()> {
    fs::metadata(path).map(drop)
}

/// Takes an exclusive lock for `dir` until the returned file is dropped. Windows can only lock files, so this uses one
/// beside the directory.
pub fn lock_dir(dir: &Path) -> io::Result<File> {
    let file = File::options().create(true).truncate(false).write(true).open(dir.with_extension("lock"))?;
    file.lock()?;
    Ok(file)
}

/// Always `None`: Windows has no path such as `/dev/stdout` that leads to a redirected file.
pub fn inherited_output(_path: &Path) -> io::Result<Option<File>> {
    Ok(None)
}

fn local_app_data() -> Option<PathBuf> {
    absolute_path_from_env("LOCALAPPDATA").or_else(|| Some(env::home_dir()?.join(r"AppData\Local")))
}

fn absolute_path_from_env(variable: &str) -> Option<PathBuf> {
    env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute())
}
