//! The journal: an `SQLite` database that all guards of a user share.

mod file;
mod liveness;
mod row;
mod server;
mod table;

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, path};

use rusqlite::{Connection, TransactionBehavior};

use self::liveness::Liveness;
pub(super) use self::server::{Server, directory};
pub(super) use self::table::Calls;
use super::error::{Error, ErrorKind, JournalError};
use super::record::{BRIEF_RETENTION, ProcessId, now};
use super::store::{Durability, Result, Store, Table};

/// How long to wait for another process's transaction.
const LOCK_TIMEOUT: Duration = Duration::from_secs(5);
/// The same after that wait has failed, so that a journal that stays locked does not hold up other messages.
const LOCK_RETRY_TIMEOUT: Duration = Duration::from_millis(20);

/// The absolute path of the journal: `chosen`, or else the one in the user's state directory.
pub fn journal_path(chosen: Option<&Path>) -> std::result::Result<PathBuf, Error> {
    match chosen {
        Some(path) => Ok(path::absolute(path).unwrap_or_else(|_| path.to_owned())),
        None => Ok(retryscope_platform::files::state_dir().ok_or(ErrorKind::NoStateDirectory)?.join("guard.db")),
    }
}

/// A journal that is opened when it is needed, and again after a failure to open it.
#[derive(Debug)]
pub(super) struct Journal {
    path: PathBuf,
    server: Server,
    /// `None` for a command that sends no calls.
    process: Option<ProcessId>,
    open: Option<OpenJournal>,
    is_deleted: bool,
    lock_timeout: Duration,
}

#[derive(Debug)]
struct OpenJournal {
    connection: Connection,
    liveness: Liveness,
    durability: Option<Durability>,
}

impl Journal {
    pub(super) fn for_guard(path: &Path, server: Server, process: ProcessId) -> Self {
        Self { server, process: Some(process), ..Self::for_review(path) }
    }

    pub(super) fn for_review(path: &Path) -> Self {
        Self {
            path: path.to_owned(),
            server: Server::default(),
            process: None,
            open: None,
            is_deleted: false,
            lock_timeout: LOCK_TIMEOUT,
        }
    }

    /// Like [`Store::transaction`], with access to the queries that only the journal has.
    pub(super) fn access<T>(
        &mut self,
        durability: Durability,
        work: impl FnOnce(&mut Calls<'_>) -> Result<T>,
    ) -> Result<T> {
        let result = self.try_access(durability, work);
        self.lock_timeout = if matches!(result, Err(JournalError::Locked)) { LOCK_RETRY_TIMEOUT } else { LOCK_TIMEOUT };
        result
    }

    fn try_access<T>(&mut self, durability: Durability, work: impl FnOnce(&mut Calls<'_>) -> Result<T>) -> Result<T> {
        // SQLite would go on writing to the deleted file, which no later guard can read.
        if self.open.is_some() && !self.path.exists() {
            self.is_deleted = true;
        }
        if self.is_deleted {
            return Err(JournalError::Deleted);
        }

        let open = if let Some(open) = &mut self.open {
            open
        } else {
            let connection = file::open(&self.path, self.lock_timeout)?;
            let liveness = Liveness::new(&fs::canonicalize(&self.path)?);
            self.open.insert(OpenJournal { connection, liveness, durability: None })
        };
        open.connection.busy_timeout(self.lock_timeout)?;
        if open.durability != Some(durability) {
            // See https://sqlite.org/pragma.html#pragma_synchronous for what each level means in WAL mode.
            let level = if durability == Durability::PowerLoss { "FULL" } else { "NORMAL" };
            open.connection.pragma_update(None, "synchronous", level)?;
            open.durability = Some(durability);
        }

        let transaction = open.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        // A newer retryscope may have upgraded the file since it was opened.
        file::check_version(&transaction)?;
        if let Some(process) = self.process {
            open.liveness.announce(process)?;
        }
        let result = work(&mut Calls { connection: &transaction, server: &self.server, liveness: &open.liveness })?;
        transaction.commit()?;
        Ok(result)
    }

    /// Deletes the records whose retention has ended.
    pub(super) fn purge(&mut self) -> Result<()> {
        let deleted = self.access(Durability::ProcessCrash, |calls| calls.delete_expired(now()))?;
        if let Some(open) = &self.open
            && deleted > 0
        {
            // The write-ahead log still has their arguments. If another process is busy, a later purge clears it.
            open.connection.busy_timeout(LOCK_RETRY_TIMEOUT)?;
            open.connection.execute_batch("PRAGMA wal_checkpoint(TRUNCATE)")?;
        }
        Ok(())
    }

    /// Also deletes the finished calls that no other request has joined, because nothing can ask for them any more.
    pub(super) fn close(mut self) {
        if let (Some(process), Some(_)) = (self.process, &self.open) {
            _ = self.access(Durability::ProcessCrash, |calls| {
                calls.delete_expired(now())?;
                calls.delete_unshared(process, now() + BRIEF_RETENTION)
            });
        }
    }
}

impl Store for Journal {
    fn transaction<T>(&mut self, durability: Durability, work: impl FnOnce(&mut dyn Table) -> Result<T>) -> Result<T> {
        self.access(durability, |calls| work(calls))
    }
}
