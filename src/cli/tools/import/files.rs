//! Finds the files to import and reads them, with a progress bar. A bad file does not stop the others.
//!
//! A file that is named on the command line must be a log, or a *record*: a run that the lab or the simulator saved.
//! A file that is only found in a directory may be anything, and is skipped if it is neither.

mod listing;

use std::fmt;
use std::io::{self, BufReader, Cursor, Read};
use std::path::{Path, PathBuf};

use retryscope_core::model::Text;
use retryscope_core::model::number::counted;
use retryscope_tools::import::{self, Analysis, FILE_BYTES_MAX, ImportError, Importer, Options};
use serde::Serialize;

use self::listing::{ListedFile, Listing};
use crate::cli::input;
use crate::cli::progress::{self, Progress};

/// How much of a file is inspected to recognise its format.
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

/// Imports `paths`, each of which is a file or a directory.
pub(super) fn analyze(paths: &[PathBuf], options: Options) -> (Analysis, Vec<FileError>) {
    let mut listing = Listing::default();
    for path in paths {
        listing.add_argument(&input::expand_home(path));
    }
    // Only `files` are read. The listing has set aside the files whose type is not JSON, and those in which an agent
    // saved a long tool result.
    let Listing { files, mut errors, non_json_count, tool_result_files, .. } = listing;
    let mut files_without_log: Vec<&Path> = tool_result_files.iter().map(PathBuf::as_path).collect();

    // With `--trace ID`, the importer keeps only the entries with that trace ID, so the file may have any size.
    let size_limit = if options.selection.trace.is_some() { u64::MAX } else { FILE_BYTES_MAX };
    let mut analysis = progress::with_bar("import", |progress| {
        let mut counter = ByteCounter { progress, bytes_read: 0, total: files.iter().map(|file| file.bytes).sum() };
        let mut importer = Importer::new(options);
        for file in &files {
            let bytes_after_file = counter.bytes_read + file.bytes;
            let result = if file.bytes > size_limit {
                Err(FileError::new(&file.path, ImportError::FileTooLarge))
            } else {
                read(file, &mut importer, &mut counter)
            };
            match result {
                Ok(ReadOutcome::Imported) => {}
                Ok(ReadOutcome::NotALog) => files_without_log.push(file.path.as_path()),
                Err(error) => errors.push(error),
            }
            // Move the progress bar to the end of this file, even if reading stopped early.
            counter.bytes_read = bytes_after_file;
        }
        importer.finish()
    });

    if non_json_count > 0 {
        let skipped = counted(non_json_count, "file");
        analysis.warnings.push(Text::new(&format!("Skipped {skipped} of another type than JSON.")));
    }
    analysis.warnings.extend(files_without_log_warning(&files_without_log));
    analysis.summary.skipped_files = non_json_count + files_without_log.len();

    // A named file is either imported or an error. If neither happened, all the paths must be directories.
    if analysis.summary.files == 0 && errors.is_empty() {
        errors.extend(paths.iter().map(|path| FileError::new(path, "the directory has no log")));
    }
    analysis.summary.unreadable_files = errors.len();
    (analysis, errors)
}

fn files_without_log_warning(paths: &[&Path]) -> Option<Text> {
    const NAMED_MAX: usize = 3;
    if paths.is_empty() {
        return None;
    }

    let names = paths.iter().take(NAMED_MAX).filter_map(|path| path.file_name()).map(|name| name.to_string_lossy());
    let names = names.collect::<Vec<_>>().join(", ");
    let more = if paths.len() > NAMED_MAX { ", ..." } else { "" };
    Some(Text::new(&format!("Skipped {} without a log: {names}{more}", counted(paths.len(), "file"))))
}

enum ReadOutcome {
    Imported,
    /// The file was only found in a directory, and is empty or holds something else.
    NotALog,
}

/// Reads one file into the importer, as a record or as a log.
fn read(listed: &ListedFile, importer: &mut Importer, counter: &mut ByteCounter<'_>) -> Result<ReadOutcome, FileError> {
    let path = listed.path.as_path();
    let file_error = |error: ImportError| FileError::new(path, error);
    let file = input::open_bytes(path).map_err(|error| file_error(error.into()))?;

    // `decode` decompresses the file if necessary, and converts it to UTF-8.
    let mut text = match import::decode(CountingReader { reader: file, counter }) {
        Ok(text) => text,
        // In a directory, a zip archive is an error, because it may hold a log, but an HTML page is skipped. `decode`
        // calls both `Unsupported`. Only the importer tells them apart, so give it the file from the start.
        Err(ImportError::Unsupported { .. }) if !listed.is_named_by_user => {
            let reopened = input::open_bytes(path).map_err(|error| file_error(error.into()))?;
            return read_if_log(path, reopened, importer);
        }
        Err(error) => return Err(file_error(error)),
    };

    let mut head = Vec::new();
    text.by_ref().take(HEAD_BYTES).read_to_end(&mut head).map_err(|error| file_error(error.into()))?;
    let is_record = is_record(&head);

    // Put the inspected bytes back in front of the rest.
    let text = Cursor::new(head).chain(text);
    let name = input::shown(path);
    if is_record {
        let record = input::read_record(BufReader::new(text)).map_err(|problem| FileError::new(path, problem))?;
        importer.add_record(&name, record);
        Ok(ReadOutcome::Imported)
    } else if listed.is_named_by_user {
        importer.read(&name, text).map_err(file_error)?;
        Ok(ReadOutcome::Imported)
    } else {
        read_if_log(path, text, importer)
    }
}

/// Imports a log, and skips an unrelated file. Fails if the file looks like a log, but cannot be read.
fn read_if_log(path: &Path, content: impl Read, importer: &mut Importer) -> Result<ReadOutcome, FileError> {
    let is_log = importer.read_if_log(&input::shown(path), content).map_err(|error| FileError::new(path, error))?;
    Ok(if is_log { ReadOutcome::Imported } else { ReadOutcome::NotALog })
}

/// Whether a file that begins with `head` is a record. Every record starts with `{"run":{`, but a log may do so too.
/// So the file must also have no top-level field that belongs to another kind of file, such as a log's `event`.
fn is_record(head: &[u8]) -> bool {
    const START: &[u8] = br#"{"run":{"#;
    let starts_like_record = head.iter().filter(|byte| !byte.is_ascii_whitespace()).take(START.len()).eq(START);
    starts_like_record && input::possible_kinds(head) == [input::Kind::Record]
}

/// Counts the bytes that were read from all files, for the progress bar.
struct ByteCounter<'a> {
    progress: &'a Progress,
    bytes_read: u64,
    total: u64,
}

/// A reader that advances the progress bar.
struct CountingReader<'a, 'b, R> {
    reader: R,
    counter: &'a mut ByteCounter<'b>,
}

impl<R: Read> Read for CountingReader<'_, '_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.reader.read(buffer)?;
        let ByteCounter { progress, bytes_read, total } = self.counter;
        *bytes_read += count as u64;
        // Kilobytes fit in a `usize` on any machine.
        let kilobytes = |bytes: u64| usize::try_from(bytes / 1_000).unwrap_or(usize::MAX);
        progress.set(kilobytes(*bytes_read.min(total)), kilobytes(*total));
        Ok(count)
    }
}
