//! The journal: an `SQLite` database of recent tool calls, which all guards of a user share. It lets a guard recognise
//! a retry, even if another process sent the first call.

mod file;
mod liveness;
mod row;
mod search;
mod server;
mod table;

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, path};

use rusqlite::{Connection, TransactionBehavior};

use self::liveness::Liveness;
pub(super) use self::server::{ServerIdentity, working_directory_id};
pub(super) use self::table::CallsTable;
use super::clock::Clock;
use super::error::{Error, ErrorKind, JournalError};
use super::record::GuardProcessId;
use super::store::{Durability, JournalStore, JournalTable, Result};

/// How long to wait for another process's transaction.
const LOCK_TIMEOUT: Duration = Duration::from_secs(5);
/// The shorter wait that applies after a timeout, so that a journal that stays locked does not hold up other messages.
const LOCK_RETRY_TIMEOUT: Duration = Duration::from_millis(20);

/// The absolute path of the journal: `chosen`, or else the one in the user's state directory.
pub fn journal_path(chosen: Option<&Path>) -> std::result::Result<PathBuf, Error> {
    match chosen {
        Some(path) => Ok(path::absolute(path).unwrap_or_else(|_| path.to_owned())),
        None => Ok(retryscope_platform::files::state_dir().ok_or(ErrorKind::NoStateDirectory)?.join("guard.db")),
    }
}

/// The first transaction opens the journal's file. If that fails, the next transaction tries again.
#[derive(Debug)]
pub(super) struct Journal {
    path: PathBuf,
    /// The MCP server behind this guard.
    server: ServerIdentity,
    /// The ID of this guard. It is `None` for `guard list` and `guard resolve`, which send no calls.
    process: Option<GuardProcessId>,
    open: Option<OpenJournal>,
    /// Stays set once the file has vanished. A new file would lack the earlier calls, and let their retries through.
    is_deleted: bool,
    lock_timeout: Duration,
    clock: &'static dyn Clock,
}

#[derive(Debug)]
struct OpenJournal {
    connection: Connection,
    /// Tells which guards are still running.
    liveness: Liveness,
    /// The connection's current setting. `None` before the first transaction.
    durability: Option<Durability>,
}

impl Journal {
    pub(super) fn for_guard(
        path: &Path,
        server: ServerIdentity,
        process: GuardProcessId,
        clock: &'static dyn Clock,
    ) -> Self {
        Self { server, process: Some(process), ..Self::for_review(path, clock) }
    }

    /// The journal for `guard list` and `guard resolve`, which belong to no server.
    pub(super) fn for_review(path: &Path, clock: &'static dyn Clock) -> Self {
        Self {
            path: path.to_owned(),
            server: ServerIdentity::default(),
            process: None,
            open: None,
            is_deleted: false,
            lock_timeout: clock.timeout(LOCK_TIMEOUT),
            clock,
        }
    }

    /// Runs `work` in a transaction, with every query of the table. [`JournalStore::transaction`] does the same, but
    /// offers only the queries of the trait [`JournalTable`].
    pub(super) fn with_calls_table<T>(
        &mut self,
        durability: Durability,
        work: impl FnOnce(&mut CallsTable<'_>) -> Result<T>,
    ) -> Result<T> {
        let result = self.open_and_transact(durability, work);
        let is_locked = matches!(result, Err(JournalError::Locked));
        self.lock_timeout = self.clock.timeout(if is_locked { LOCK_RETRY_TIMEOUT } else { LOCK_TIMEOUT });
        result
    }

    fn open_and_transact<T>(
        &mut self,
        durability: Durability,
        work: impl FnOnce(&mut CallsTable<'_>) -> Result<T>,
    ) -> Result<T> {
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
        open.set_durability(durability)?;

        let transaction = open.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        // A newer retryscope may have upgraded the file since it was opened.
        file::check_version(&transaction)?;
        if let Some(process) = self.process {
            open.liveness.mark_alive(process)?;
        }
        let result = work(&mut CallsTable {
            connection: &transaction,
            server: &self.server,
            liveness: &open.liveness,
            clock: self.clock,
        })?;
        transaction.commit()?;
        Ok(result)
    }

    pub(super) fn purge_expired(&mut self) -> Result<()> {
        let deleted = self.with_calls_table(Durability::SurvivesProcessCrash, |calls| calls.delete_expired())?;
        if let Some(open) = &self.open
            && deleted > 0
        {
            // Clear the write-ahead log, which still has the deleted arguments, because they may be private. If the log
            // is busy now, a later purge clears it.
            open.connection.busy_timeout(self.clock.timeout(LOCK_RETRY_TIMEOUT))?;
            open.connection.execute_batch("PRAGMA wal_checkpoint(TRUNCATE)")?;
        }
        Ok(())
    }

    /// Deletes the expired records, and this guard's finished calls that were never retried. A retried call stays,
    /// because another guard may have yet to read its result.
    pub(super) fn close(mut self) {
        if let Some(process) = self.process
            && self.open.is_some()
        {
            _ = self.with_calls_table(Durability::SurvivesProcessCrash, |calls| {
                calls.delete_expired()?;
                calls.delete_finished_calls_on_exit(process)
            });
        }
    }
}

impl OpenJournal {
    fn set_durability(&mut self, durability: Durability) -> Result<()> {
        if self.durability != Some(durability) {
            // See https://sqlite.org/pragma.html#pragma_synchronous for what each level means in WAL mode.
            let level = match durability {
                Durability::SurvivesPowerLoss => "FULL",
                Durability::SurvivesProcessCrash => "NORMAL",
            };
            self.connection.pragma_update(None, "synchronous", level)?;
            self.durability = Some(durability);
        }
        Ok(())
    }
}

impl JournalStore for Journal {
    fn transaction<T>(
        &mut self,
        durability: Durability,
        work: impl FnOnce(&mut dyn JournalTable) -> Result<T>,
    ) -> Result<T> {
        self.with_calls_table(durability, |calls| work(calls))
    }

    fn read<T>(&self, work: impl FnOnce(&dyn JournalTable) -> Result<T>) -> Option<T> {
        // Opening the file may have to wait, so that is left to the next transaction.
        let open = self.open.as_ref()?;
        work(&CallsTable {
            connection: &open.connection,
            server: &self.server,
            liveness: &open.liveness,
            clock: self.clock,
        })
        .ok()
    }
}
