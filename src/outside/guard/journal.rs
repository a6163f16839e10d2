//! The journal: an `SQLite` database that all guards of a user share.

mod file;
mod liveness;
mod table;

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, path};

use rusqlite::{Connection, TransactionBehavior};

use self::liveness::Liveness;
pub(super) use self::table::Calls;
use super::error::{Error, ErrorKind, JournalError};
use super::record::{BRIEF_RETENTION, ProcessId, now};
use super::request::digest;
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

/// The server whose calls a guard records.
#[derive(Clone, Debug, Default)]
pub(super) struct Server {
    digest: String,
    name: String,
}

impl Server {
    pub(super) fn new(command: &[OsString]) -> Self {
        let locate = |(index, word): (usize, &OsString)| {
            let located = if is_path(word, index == 0) { path::absolute(word).ok() } else { None };
            located.map_or_else(|| word.clone(), PathBuf::into_os_string).to_string_lossy().into_owned()
        };
        let words: Vec<String> = command.iter().enumerate().map(locate).collect();
        Self { digest: digest(&words.join("\0")), name: name(command) }
    }
}

/// `node server.js` is another server in another directory, but `npx server` is not.
///
/// Only the spelling counts: a server must stay the same after it has created a file that its command line names.
fn is_path(word: &OsStr, is_program: bool) -> bool {
    let path = Path::new(word);
    let text = word.to_string_lossy();
    if is_program {
        return path.components().count() > 1;
    }
    let is_suffix = |extension: &OsStr| extension.as_encoded_bytes().first().is_some_and(u8::is_ascii_alphabetic);
    let is_file_name = path.extension().is_some_and(is_suffix) && !text.starts_with('-') && !text.contains([':', '@']);
    is_file_name || path.starts_with(".") || path.starts_with("..")
}

/// The program and its script or package. The rest of a command line may hold credentials.
fn name(command: &[OsString]) -> String {
    let is_plain = |word: &&str| word.chars().all(|c| c.is_alphanumeric() || "@/\\._- ".contains(c));
    let mut words = command.iter().filter_map(|word| word.to_str()).filter(|word| *word != "-y");
    let program = words.next();
    let script = words.next().filter(|word| !word.starts_with('-')).filter(is_plain);
    let names = program.into_iter().chain(script).filter_map(|word| word.rsplit(['/', '\\']).next());
    names.collect::<Vec<_>>().join(" ")
}

/// A journal that is opened when it is needed, and again after a failure to open it.
#[derive(Debug)]
pub(super) struct Journal {
    path: PathBuf,
    server: Server,
    /// `None` for a command that sends no calls.
    process: Option<ProcessId>,
    open: Option<OpenJournal>,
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
        Self { path: path.to_owned(), server: Server::default(), process: None, open: None, lock_timeout: LOCK_TIMEOUT }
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
        self.access(Durability::ProcessCrash, |calls| calls.delete_expired(now()))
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

#[cfg(test)]
mod tests {
    use super::*;

    fn server(line: &str) -> Server {
        Server::new(&line.split(' ').map(OsString::from).collect::<Vec<_>>())
    }

    #[test]
    fn a_server_name_omits_credentials() {
        for (line, name) in [
            ("npx -y @acme/mail --token s3cret", "npx mail"),
            ("/usr/bin/db-server postgres://me:s3cret@db/app", "db-server"),
            ("mail --token s3cret", "mail"),
        ] {
            assert_eq!(server(line).name, name);
        }
    }

    /// The digest is stored, so it is part of the format.
    #[test]
    fn a_server_is_its_command_line_with_local_files_made_absolute() {
        for line in ["npx -y mail@1.2", "npx @acme/mail.js", "npx mcp-remote https://example.com/mcp.json"] {
            assert_eq!(server(line).digest, digest(&line.replace(' ', "\0")));
        }
        for file in ["Cargo.toml", "not-yet-created.db", "./data"] {
            let absolute = path::absolute(file).unwrap();
            assert_eq!(server(&format!("node {file}")).digest, digest(&format!("node\0{}", absolute.display())));
        }
    }
}
