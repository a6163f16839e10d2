//! Creates and validates the database file. A file that is not a usable journal is left unchanged.

use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, thread};

use retryscope_platform::files;
use rusqlite::{Connection, OpenFlags, TransactionBehavior};

use crate::guard::error::JournalError;
use crate::guard::store::Result;

/// `rsgd` in ASCII. See <https://sqlite.org/pragma.html#pragma_application_id>.
const APPLICATION_ID: i64 = 0x7273_6764;
const VERSION: i64 = 4;
/// Each older version, and the statements that upgrade it to the next.
const UPGRADES: [(i64, &str); 3] = [
    (1, include_str!("upgrade-to-2.sql")),
    (2, include_str!("upgrade-to-3.sql")),
    (3, include_str!("upgrade-to-4.sql")),
];
/// `SQLite` would take some files that are shorter than its header for empty databases.
const HEADER_BYTES: u64 = 100;
/// Each set of changed columns has a statement of its own.
const CACHED_STATEMENTS_MAX: usize = 64;
/// `secure_delete` overwrites deleted arguments, and macOS only flushes to the disk with `fullfsync`.
const SETTINGS: &str = "PRAGMA secure_delete = ON; PRAGMA fullfsync = ON; PRAGMA journal_size_limit = 8388608;";

pub(super) fn open(path: &Path, lock_timeout: Duration) -> Result<Connection> {
    create(path)?;
    let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let mut connection = Connection::open_with_flags(path, flags)?;
    connection.busy_timeout(lock_timeout)?;
    connection.set_prepared_statement_cache_capacity(CACHED_STATEMENTS_MAX);
    let is_new = is_empty(&connection)?;
    let needs_upgrade = !is_new && (1..VERSION).contains(&version(&connection)?);
    if !is_new {
        if !needs_upgrade {
            check_version(&connection)?;
        }
        if connection.query_row("PRAGMA quick_check(1)", [], |row| row.get::<_, String>(0))? != "ok" {
            return Err(JournalError::Corrupt);
        }
    }
    files::restrict_to_owner(path)?;
    enable_write_ahead_log(&connection, lock_timeout)?;
    connection.execute_batch(SETTINGS)?;
    if is_new || needs_upgrade {
        update_schema(&mut connection)?;
    }
    Ok(connection)
}

/// `SQLite` gives its `-wal` and `-shm` files the permissions of this one.
fn create(path: &Path) -> Result<()> {
    if !path.exists() {
        path.parent().map_or(Ok(()), files::create_private_dirs)?;
        if let Err(error) = files::create_private(path)
            && error.kind() != ErrorKind::AlreadyExists
        {
            return Err(error.into());
        }
    }
    match fs::metadata(path)? {
        found if found.is_dir() => Err(io::Error::from(ErrorKind::IsADirectory).into()),
        found if !found.is_file() || (1..HEADER_BYTES).contains(&found.len()) => Err(JournalError::Foreign),
        _ => Ok(()),
    }
}

/// Fails if the database is neither empty nor a journal.
fn is_empty(connection: &Connection) -> Result<bool> {
    let query = "SELECT application_id, user_version, (SELECT count(*) FROM sqlite_schema) \
        FROM pragma_application_id, pragma_user_version";
    match connection.query_row(query, [], |row| <(i64, i64, i64)>::try_from(row))? {
        (0, 0, 0) => Ok(true),
        (APPLICATION_ID, ..) => Ok(false),
        _ => Err(JournalError::Foreign),
    }
}

fn version(connection: &Connection) -> Result<i64> {
    Ok(connection.prepare_cached("PRAGMA user_version")?.query_row([], |row| row.get(0))?)
}

pub(super) fn check_version(connection: &Connection) -> Result<()> {
    match version(connection)? {
        VERSION => Ok(()),
        version if version > VERSION => Err(JournalError::Newer(version)),
        _ => Err(JournalError::Corrupt),
    }
}

/// If two processes switch a new file at once, one fails without waiting for the lock.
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
    // Another process may have been first.
    if is_empty(&transaction)? {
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
    Ok(transaction.commit()?)
}
