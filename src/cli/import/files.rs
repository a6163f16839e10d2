//! Finds the files to import and reads them, with a progress bar. A bad file does not stop the others.
//!
//! A file that is named on the command line must be a log, or a *record*: a run that the lab or the simulator saved.
//! A file that is only found in a directory may be anything, and is skipped if it is neither.

use std::collections::HashMap;
use std::io::{self, BufReader, Cursor, Read};
use std::path::{Path, PathBuf};
use std::{fmt, fs};

use retryscope_core::model::Text;
use retryscope_core::model::number::counted;
use serde::Serialize;

use crate::cli::input;
use crate::cli::progress::{self, Progress};
use crate::import::{self, Analysis, FILE_BYTES_MAX, ImportError, Importer, Options};

/// In a directory, a file with another extension is read only if it starts like JSON. Further extensions may follow
/// these, as in `spans.json.1.gz`.
const EXTENSIONS: [&str; 5] = ["json", "jsonl", "ndjson", "har", "log"];
/// How much of a file is inspected to recognise a record.
const HEAD_BYTES: u64 = 4096;

/// A file that could not be read.
#[derive(Debug, Serialize)]
pub(super) struct FileError {
    file: Text,
    message: String,
}

impl FileError {
    fn new(path: &Path, problem: impl fmt::Display) -> Self {
        Self { file: input::shown(path), message: problem.to_string() }
    }
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.file, self.message)
    }
}

pub(super) fn analyze(paths: &[PathBuf], options: Options) -> (Analysis, Vec<FileError>) {
    let mut listing = Listing::default();
    for path in paths {
        listing.add_argument(&input::expand_home(path));
    }
    let Listing { files, mut errors, skipped, results, .. } = listing;
    let mut other_files: Vec<&Path> = results.iter().map(PathBuf::as_path).collect();

    let size_limit = if options.selection.trace.is_some() { u64::MAX } else { FILE_BYTES_MAX };
    let mut analysis = progress::shown("import", |progress| {
        let mut meter = Meter { progress, done: 0, total: files.iter().map(|file| file.bytes).sum() };
        let mut importer = Importer::new(options);
        for file in &files {
            let done_after = meter.done + file.bytes;
            let result = if file.bytes > size_limit {
                Err(FileError::new(&file.path, ImportError::FileTooLarge))
            } else {
                read(file, &mut importer, &mut meter)
            };
            match result {
                Ok(true) => {}
                Ok(false) => other_files.push(file.path.as_path()),
                Err(error) => errors.push(error),
            }
            meter.done = done_after;
        }
        importer.finish()
    });

    if skipped > 0 {
        analysis.warnings.push(Text::new(&format!("Skipped {} of another type than JSON.", counted(skipped, "file"))));
    }
    analysis.warnings.extend(not_logs_warning(&other_files));
    analysis.summary.skipped_files = skipped + other_files.len();
    if analysis.summary.files == 0 && errors.is_empty() {
        errors.extend(paths.iter().map(|path| FileError::new(path, "the directory has no log")));
    }
    (analysis, errors)
}

fn not_logs_warning(paths: &[&Path]) -> Option<Text> {
    const NAMED_MAX: usize = 3;
    if paths.is_empty() {
        return None;
    }

    let names = paths.iter().take(NAMED_MAX).filter_map(|path| path.file_name()).map(|name| name.to_string_lossy());
    let names = names.collect::<Vec<_>>().join(", ");
    let more = if paths.len() > NAMED_MAX { ", ..." } else { "" };
    Some(Text::new(&format!("Skipped {} without a log: {names}{more}", counted(paths.len(), "file"))))
}

/// Returns false for a file in a directory that is empty or not a log.
fn read(listed: &ListedFile, importer: &mut Importer, meter: &mut Meter<'_>) -> Result<bool, FileError> {
    let path = listed.path.as_path();
    let failed = |error: ImportError| FileError::new(path, error);
    let file = input::open_bytes(path).map_err(|error| failed(error.into()))?;
    let mut text = match import::decode(MeteredReader { reader: file, meter }) {
        // A file in a directory has a format that cannot be decoded. The importer decides whether to skip it, or to
        // report it because it may hold tool calls.
        Err(ImportError::Unsupported { .. }) if !listed.is_named => {
            let file = input::open_bytes(path).map_err(|error| failed(error.into()))?;
            return importer.read_if_log(&input::shown(path), file).map_err(failed);
        }
        result => result.map_err(failed)?,
    };

    let mut head = Vec::new();
    text.by_ref().take(HEAD_BYTES).read_to_end(&mut head).map_err(|error| failed(error.into()))?;
    // A record starts with `{"run":{`. The field name alone is not enough, because a log's event may have a `run` too.
    let is_record = input::kinds_of(head.as_slice()) == [input::Kind::Record] && starts_with_run(&head);

    let text = Cursor::new(head).chain(text);
    let name = input::shown(path);
    if is_record {
        let record = input::read_record(BufReader::new(text)).map_err(|problem| FileError::new(path, problem))?;
        importer.add_record(&name, record);
        Ok(true)
    } else if listed.is_named {
        importer.read(&name, text).map_err(failed)?;
        Ok(true)
    } else {
        importer.read_if_log(&name, text).map_err(failed)
    }
}

fn starts_with_run(head: &[u8]) -> bool {
    const START: &[u8] = br#"{"run":{"#;
    head.iter().filter(|byte| !byte.is_ascii_whitespace()).take(START.len()).eq(START)
}

struct ListedFile {
    path: PathBuf,
    /// 0 if unknown.
    bytes: u64,
    /// Whether it is on the command line, and not only in a directory.
    is_named: bool,
}

#[derive(Default)]
struct Listing {
    files: Vec<ListedFile>,
    /// The index in `files` of each canonical path. A file that is found twice is read once.
    positions: HashMap<PathBuf, usize>,
    /// How many files were found, including repeats.
    found_count: usize,
    errors: Vec<FileError>,
    /// How many files have another extension.
    skipped: usize,
    /// The files in which an agent saved long tool results. They are not read.
    results: Vec<PathBuf>,
}

impl Listing {
    fn add_argument(&mut self, path: &Path) {
        if path.as_os_str() == "-" || !path.is_dir() {
            self.add_file(path).is_named = true;
            return;
        }
        let found_before = self.found_count + self.errors.len();
        self.add_directory(path);
        if self.found_count + self.errors.len() == found_before {
            self.errors.push(FileError::new(path, "the directory has no JSON file"));
        }
    }

    fn add_file(&mut self, path: &Path) -> &mut ListedFile {
        self.found_count += 1;
        let canonical = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
        let position = *self.positions.entry(canonical).or_insert(self.files.len());
        if position == self.files.len() {
            let bytes = fs::metadata(path).map_or(0, |metadata| metadata.len());
            self.files.push(ListedFile { path: path.to_owned(), bytes, is_named: false });
        }
        &mut self.files[position]
    }

    /// Adds files in order of their names. Links to directories are not followed, so there are no cycles.
    fn add_directory(&mut self, directory: &Path) {
        let mut entries = match fs::read_dir(directory).and_then(Iterator::collect::<io::Result<Vec<_>>>) {
            Ok(entries) => entries,
            Err(error) => return self.errors.push(FileError::new(directory, ImportError::Io(error))),
        };
        entries.sort_by_key(fs::DirEntry::file_name);

        for entry in entries {
            let path = entry.path();
            let name = entry.file_name().to_string_lossy().to_lowercase();
            if is_metadata(&name) {
                continue;
            }
            // Claude Code saves long results there. They may look like anything, even like a log.
            let is_result = directory.ends_with("tool-results");
            let has_log_name = name.split('.').skip(1).any(|extension| EXTENSIONS.contains(&extension));
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                self.add_directory(&path);
            } else if is_result {
                self.results.push(path);
            } else if (has_log_name && is_file_or_inaccessible(&path)) || starts_like_json(&path) {
                self.add_file(&path);
            } else {
                self.skipped += 1;
            }
        }
    }
}

/// An entry that cannot be inspected counts too, so that reading it reports the error. A broken link does not.
fn is_file_or_inaccessible(path: &Path) -> bool {
    path.is_file() || (!path.exists() && !path.is_symlink())
}

fn starts_like_json(path: &Path) -> bool {
    const START_BYTES: u64 = 64;
    // Opening a named pipe would wait for a writer.
    if !path.is_file() {
        return false;
    }
    let Ok(file) = fs::File::open(path) else { return false };
    let Ok(text) = import::decode(file.take(HEAD_BYTES)) else { return false };

    let mut start = Vec::new();
    _ = text.take(START_BYTES).read_to_end(&mut start);
    start.retain(|byte| !byte.is_ascii_whitespace());
    start.starts_with(b"{\"") || start.starts_with(b"[{")
}

/// Files that describe another file: macOS's `._name`, and `agent-ID.meta.json` beside a Claude Code subagent's
/// transcript.
fn is_metadata(name: &str) -> bool {
    name.starts_with("._") || (name.starts_with("agent-") && name.ends_with(".meta.json"))
}

/// Counts the bytes that were read from all files.
struct Meter<'a> {
    progress: &'a Progress,
    done: u64,
    total: u64,
}

struct MeteredReader<'a, 'b, R> {
    reader: R,
    meter: &'a mut Meter<'b>,
}

impl<R: Read> Read for MeteredReader<'_, '_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.reader.read(buffer)?;
        let Meter { progress, done, total } = self.meter;
        *done += count as u64;
        // Kilobytes fit in a `usize` on any machine.
        let kilobytes = |bytes: u64| usize::try_from(bytes / 1_000).unwrap_or(usize::MAX);
        progress.say((kilobytes(*done.min(total)), kilobytes(*total)));
        Ok(count)
    }
}
