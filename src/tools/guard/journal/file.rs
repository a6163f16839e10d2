//! Creates and validates the file of the guard's journal of tool calls. A file that is not a usable journal is left
//! unchanged.

use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, thread};

use retryscope_platform::files;
use rusqlite::{Connection, OpenFlags, TransactionBehavior};

use super::search;
use crate::guard::error::JournalError;
use crate::guard::store::Result;

/// `rsgd` in ASCII. See <https://sqlite.org/pragma.html#pragma_application_id>.
const APPLICATION_ID: i64 = 0x7273_6764;
const VERSION: i64 = 5;
/// Each older version, and the statements that upgrade it to the next.
const UPGRADES: [(i64, &str); 4] = [
    (1, include_str!("upgrade-to-2.sql")),
    (2, include_str!("upgrade-to-3.sql")),
    (3, include_str!("upgrade-to-4.sql")),
    (4, include_str!("upgrade-to-5.sql")),
];
/// The size of a database's header. `SQLite` may mistake a shorter file for an empty database.
const HEADER_BYTES: u64 = 100;
/// Saving a record uses a different `UPDATE` statement for each set of changed columns, so the cache must be large.
const CACHED_STATEMENTS_MAX: usize = 64;
/// `secure_delete` overwrites deleted arguments, and macOS only flushes to the disk with `fullfsync`.
/// `journal_size_limit` shrinks `SQLite`'s own write-ahead log to at most 8 MiB when the log is reset.
const SETTINGS: &str = "PRAGMA secure_delete = ON; PRAGMA fullfsync = ON; PRAGMA journal_size_limit = 8388608;";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Contents {
    Empty,
    OlderJournal,
    CurrentJournal,
}

pub(super) fn open(path: &Path, lock_timeout: Duration) -> Result<Connection> {
    ensure_database_file(path)?;
    let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let mut connection = Connection::open_with_flags(path, flags)?;
    connection.busy_timeout(lock_timeout)?;
    connection.set_prepared_statement_cache_capacity(CACHED_STATEMENTS_MAX);

    let contents = inspect(&connection)?;

    // The file is now known to be empty or a journal, so it may be changed.
    files::restrict_to_owner(path)?;
    enable_write_ahead_log(&connection, lock_timeout)?;
    connection.execute_batch(SETTINGS)?;
    if contents != Contents::CurrentJournal {
        update_schema(&mut connection)?;
    }
    Ok(connection)
}

/// If the file is missing, creates an empty one that only its owner can read. `SQLite` gives its `-wal` and `-shm`
/// files the same permissions. Fails if the path names something that cannot be a database.
fn ensure_database_file(path: &Path) -> Result<()> {
    if !path.exists() {
        if let Some(directory) = path.parent() {
            files::create_private_dirs(directory)?;
        }
        // Another guard may create the file at the same moment.
        if let Err(error) = files::create_private(path)
            && error.kind() != ErrorKind::AlreadyExists
        {
            return Err(error.into());
        }
    }

    let metadata = fs::metadata(path)?;
    if metadata.is_dir() {
        return Err(io::Error::from(ErrorKind::IsADirectory).into());
    }
    let is_too_short = (1..HEADER_BYTES).contains(&metadata.len());
    if !metadata.is_file() || is_too_short {
        return Err(JournalError::NotAJournal);
    }
    Ok(())
}

/// | The database | Result |
/// |---|---|
/// | Has no schema, version or application ID | `Empty` |
/// | Belongs to another program | The error `NotAJournal` |
/// | Has a version above [`VERSION`] | The error `NewerVersion` |
/// | Has a version below 1, or fails the integrity check | The error `Corrupt` |
/// | Is any other journal | `OlderJournal` or `CurrentJournal` |
fn inspect(connection: &Connection) -> Result<Contents> {
    // This check also fails for another program's database.
    if needs_initial_schema(connection)? {
        return Ok(Contents::Empty);
    }
    let contents = if (1..VERSION).contains(&version(connection)?) {
        Contents::OlderJournal
    } else {
        check_version(connection)?;
        Contents::CurrentJournal
    };
    let integrity: String = connection.query_row("PRAGMA quick_check(1)", [], |row| row.get(0))?;
    if integrity == "ok" { Ok(contents) } else { Err(JournalError::Corrupt) }
}

/// `true` for an empty database and `false` for a journal. Fails for the database of another program.
fn needs_initial_schema(connection: &Connection) -> Result<bool> {
    let query = "SELECT application_id, user_version, (SELECT count(*) FROM sqlite_schema) \
        FROM pragma_application_id, pragma_user_version";
    let (application_id, version, schema_entries) =
        connection.query_row(query, [], |row| <(i64, i64, i64)>::try_from(row))?;
    let is_empty = application_id == 0 && version == 0 && schema_entries == 0;
    if !is_empty && application_id != APPLICATION_ID {
        return Err(JournalError::NotAJournal);
    }
    Ok(is_empty)
}

fn version(connection: &Connection) -> Result<i64> {
    Ok(connection.prepare_cached("PRAGMA user_version")?.query_row([], |row| row.get(0))?)
}

pub(super) fn check_version(connection: &Connection) -> Result<()> {
    match version(connection)? {
        VERSION => Ok(()),
        version if version > VERSION => Err(JournalError::NewerVersion(version)),
        _ => Err(JournalError::Corrupt),
    }
}

/// Retries in a loop, because if two processes switch a new file at once, one fails without waiting for the lock.
fn enable_write_ahead_log(connection: &Connection, lock_timeout: Duration) -> Result<()> {
    let started = Instant::now();
    loop {
        match connection.pragma_update(None, "journal_mode", "WAL").map_err(JournalError::from) {
            Err(JournalError::Locked) if started.elapsed() < lock_timeout => thread::sleep(Duration::from_millis(5)),
            result => return result,
        }
    }
}

/// Creates or upgrades the table in one transaction.
fn update_schema(connection: &mut Connection) -> Result<()> {
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    // Check again under the lock, because another process may have created or upgraded the table in the meantime.
    if needs_initial_schema(&transaction)? {
        transaction.execute_batch(include_str!("schema.sql"))?;
        transaction.pragma_update(None, "application_id", APPLICATION_ID)?;
        transaction.pragma_update(None, "user_version", VERSION)?;
    }
    for (from, statements) in UPGRADES {
        if version(&transaction)? == from {
            transaction.execute_batch(statements)?;
            transaction.pragma_update(None, "user_version", from + 1)?;
        }
    }
    search::index_upgraded_calls(&transaction)?;
    Ok(transaction.commit()?)
}
