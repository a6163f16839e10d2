//! Lets a pipe be inspected like a file, although it can be read only once.
//!
//! A *pipe* is standard input (`-`), or a path such as the `/dev/fd/63` for which a shell's `<(command)` stands. Its
//! *head* is kept in memory, so that its kind can be detected before and after it is read. A long log still streams.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fs::File;
use std::io::{self, Cursor, IsTerminal as _, Read};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use retryscope_core::model::json::BYTES_MAX;
use retryscope_platform::terminal;

/// Detection reads up to [`BYTES_MAX`] of text, which UTF-16 doubles.
const HEAD_BYTES: usize = 2 * BYTES_MAX;

/// The pipes that have been opened. Like standard input itself, they belong to the whole process.
static PIPES: Mutex<BTreeMap<PathBuf, Pipe>> = Mutex::new(BTreeMap::new());

struct Pipe {
    head: Arc<[u8]>,
    /// `None` once a reader has taken it.
    rest: Option<Box<dyn Read + Send>>,
}

impl Pipe {
    fn read_head(mut source: Box<dyn Read + Send>) -> io::Result<Self> {
        let mut head = Vec::new();
        source.by_ref().take(HEAD_BYTES as u64).read_to_end(&mut head)?;
        Ok(Self { head: head.into(), rest: Some(source) })
    }
}

pub(in crate::cli) fn is_standard_input(file: &Path) -> bool {
    file.as_os_str() == "-"
}

pub(in crate::cli) fn is_pipe(file: &Path) -> bool {
    is_standard_input(file) || file.metadata().is_ok_and(|metadata| !metadata.is_file() && !metadata.is_dir())
}

/// Reads the head of a pipe, as often as needed.
pub(super) fn open_head(file: &Path) -> io::Result<Box<dyn Read>> {
    with_pipe(file, |pipe| Ok(Box::new(Cursor::new(Arc::clone(&pipe.head)))))
}

/// Reads a whole pipe. If it is longer than its head, that works only once.
pub(super) fn open(file: &Path) -> io::Result<Box<dyn Read>> {
    with_pipe(file, |pipe| {
        let head = Cursor::new(Arc::clone(&pipe.head));
        if pipe.head.len() < HEAD_BYTES {
            return Ok(Box::new(head));
        }
        let rest = pipe.rest.take().ok_or_else(|| io::Error::other("a pipe of this size can be read only once"))?;
        Ok(Box::new(head.chain(rest)))
    })
}

/// If a file is piped to a program that runs in a terminal, takes the keys from that terminal, as a pager does. The
/// piped file remains `-`.
pub(in crate::cli) fn take_keys_from_terminal() -> io::Result<()> {
    if io::stdin().is_terminal() || !io::stdout().is_terminal() {
        return Ok(());
    }
    if let Some(piped) = terminal::replace_standard_input() {
        pipes().insert("-".into(), Pipe::read_head(Box::new(piped))?);
    }
    Ok(())
}

fn with_pipe(file: &Path, open: impl FnOnce(&mut Pipe) -> io::Result<Box<dyn Read>>) -> io::Result<Box<dyn Read>> {
    match pipes().entry(file.to_owned()) {
        Entry::Occupied(known) => open(known.into_mut()),
        Entry::Vacant(unopened) => {
            let source: Box<dyn Read + Send> =
                if is_standard_input(file) { Box::new(io::stdin()) } else { Box::new(File::open(file)?) };
            open(unopened.insert(Pipe::read_head(source)?))
        }
    }
}

fn pipes() -> MutexGuard<'static, BTreeMap<PathBuf, Pipe>> {
    PIPES.lock().unwrap_or_else(PoisonError::into_inner)
}
