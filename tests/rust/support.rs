//! Shared by all areas: starting the program, finding files, and generating cases.

pub(crate) mod effort;
pub(crate) mod generators;

use std::path::{Path, PathBuf};
use std::process::Command;

/// The path of the program under test, for a shell or another program that starts it.
pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_retryscope");

/// The program under test, without arguments.
pub(crate) fn program() -> Command {
    Command::new(PROGRAM)
}

/// A file or folder of the repository.
pub(crate) fn repository(path: impl AsRef<Path>) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

/// A file or folder in `tests/data`.
pub(crate) fn data(path: impl AsRef<Path>) -> PathBuf {
    repository("tests/data").join(path)
}
