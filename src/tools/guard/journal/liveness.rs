//! Tells which guards are alive. Each holds a lock on a file of its own, which the OS releases however it exits.
//!
//! A lease, which has to be renewed in time, could expire during a slow write. The write would then look abandoned.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use retryscope_platform::files;

use crate::guard::record::GuardProcessId;

#[derive(Debug)]
pub(super) struct Liveness {
    directory: PathBuf,
    /// This process's id and its locked file, once [`Self::mark_alive`] has run.
    own_lock: Option<(GuardProcessId, File)>,
}

impl Liveness {
    /// `journal` must be canonical, so that all processes use the same directory.
    pub(super) fn new(journal: &Path) -> Self {
        let mut directory = journal.as_os_str().to_owned();
        directory.push("-locks");
        Self { directory: directory.into(), own_lock: None }
    }

    /// For a test in which only `process` is alive. Any open file can stand for its lock.
    #[cfg(test)]
    pub(super) fn alive_without_file(process: GuardProcessId) -> Self {
        let program = std::env::current_exe().unwrap();
        Self { directory: program.with_extension("no-locks"), own_lock: Some((process, File::open(&program).unwrap())) }
    }

    /// Takes this process's lock, and removes the files of dead processes.
    ///
    /// Call it within a write transaction of the journal, so that no other process is between creating its file and
    /// locking it.
    pub(super) fn mark_alive(&mut self, process: GuardProcessId) -> io::Result<()> {
        if self.own_lock.is_some() {
            return Ok(());
        }
        files::create_private_dirs(&self.directory)?;
        for entry in fs::read_dir(&self.directory)?.flatten() {
            let is_lock_file = entry.file_name().to_str().is_some_and(|name| name.parse::<GuardProcessId>().is_ok());
            if is_lock_file && !is_locked(&entry.path()) {
                _ = fs::remove_file(entry.path());
            }
        }
        let file = files::create_private(&self.lock_path(process))?;
        file.lock()?;
        self.own_lock = Some((process, file));
        Ok(())
    }

    pub(super) fn is_alive(&self, process: GuardProcessId) -> bool {
        self.own_lock.as_ref().is_some_and(|(own_process, _)| *own_process == process)
            || is_locked(&self.lock_path(process))
    }

    fn lock_path(&self, process: GuardProcessId) -> PathBuf {
        self.directory.join(process.to_string())
    }
}

/// Returns `false` after an I/O error too. The process then counts as dead, so its running calls have an unknown
/// outcome. That may make a person check a call needlessly, but does not let a repeat through as a new write.
fn is_locked(path: &Path) -> bool {
    File::open(path).is_ok_and(|file| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

impl Drop for Liveness {
    fn drop(&mut self) {
        if let Some((process, _)) = self.own_lock.take() {
            _ = fs::remove_file(self.lock_path(process));
        }
    }
}
