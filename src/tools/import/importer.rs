//! Reads any number of files, and finds the tasks in all of them.
//!
//! All files are read before any task is judged, because a call may be in one file and its retry in another.

mod batches;
mod search;

use std::io::Read;

use retryscope_core::model::Text;
use retryscope_core::trace::Trace;

use super::analysis::Analysis;
use super::error::ImportError;
use super::file::{self, FileContents, ReadError};
use super::memory::MemoryUsage;
use super::options::{Options, TrackedOptions};
use super::source_file::SourceFile;

/// Collects logs for one [`Analysis`].
///
/// ```
/// use retryscope_tools::import::{FindingKind, Importer, Options};
///
/// let log = r#"{"event":"sent","at":0,"call":"a"}
///              {"event":"timed-out","at":5000,"call":"a"}
///              {"event":"sent","at":6000,"call":"b"}
///              {"event":"answered","at":6050,"call":"b","status":201}"#;
/// let mut importer = Importer::new(Options::default());
/// importer.read("agent.jsonl", log.as_bytes())?;
/// assert_eq!(importer.finish().findings[0].kind, FindingKind::PossibleDuplicate);
/// # Ok::<(), retryscope_tools::import::ImportError>(())
/// ```
#[derive(Debug, Default)]
pub struct Importer {
    options: TrackedOptions,
    files: Vec<SourceFile>,
    /// The contents of each of `files`, in the same order.
    contents: Vec<FileContents>,
    /// How much of the memory limit the files have used.
    usage: MemoryUsage,
}

impl Importer {
    pub fn new(options: Options) -> Self {
        Self { options: TrackedOptions::new(options), ..Self::default() }
    }

    /// Reads a log in any supported format, compressed or not. `name` identifies it in findings.
    ///
    /// After an error, the importer is as it was before.
    pub fn read(&mut self, name: &str, reader: impl Read) -> Result<(), ImportError> {
        self.read_file(name, reader).map_err(|failure| failure.error)
    }

    /// Like [`Self::read`], for a file that may be something else. Returns false if it is empty or not a log.
    pub fn read_if_log(&mut self, name: &str, reader: impl Read) -> Result<bool, ImportError> {
        match self.read_file(name, reader) {
            Ok(()) => Ok(true),
            Err(ReadError { looks_like_log: false, .. }) => Ok(false),
            Err(ReadError { error, .. }) => Err(error),
        }
    }

    fn read_file(&mut self, name: &str, reader: impl Read) -> Result<(), ReadError> {
        let contents = file::read(reader, self.files.len(), &self.options, &mut self.usage)?;
        self.files.push(SourceFile { name: Text::new(name), saved_run: None });
        self.contents.push(contents);
        Ok(())
    }

    /// Adds a run that the lab or the simulator saved.
    pub fn add_record(&mut self, name: &str, record: Trace) {
        self.files.push(SourceFile { name: Text::new(name), saved_run: Some(record) });
        self.contents.push(FileContents::default());
    }

    /// Judges every task.
    pub fn finish(self) -> Analysis {
        let Self { options, files, contents, .. } = self;
        let builder = search::find_tasks(&files, contents, &options);
        builder.finish(files, &options.given)
    }
}
