//! Reads any number of files, and finds the tasks in all of them.
//!
//! All files are read before any task is judged, because a call may be in one file and its retry in another. There
//! are four kinds of input:
//!
//! | Input | Holds | Can a task continue in another file? |
//! |---|---|---|
//! | Saved run | A run of the lab or the simulator | No |
//! | Event log | Lines such as `{"event":"sent","at":0,"call":"a"}` | No |
//! | Transcript | An agent's conversations, with their tool calls | Yes |
//! | Spans | The timed steps of distributed traces, or the HTTP requests in a HAR file | Yes, except in HAR |
//!
//! An *orphan* is a tool's result or a server's span whose call is in none of the files. An *unread* call has a shape
//! that no reader knows. Both make the check incomplete, and the summary counts both in `unread_tool_calls`.

use std::collections::HashSet;
use std::io::Read;
use std::mem;
use std::ops::Range;
use std::sync::Arc;

use retryscope_core::model::Text;
use retryscope_core::model::number::counted;
use retryscope_core::trace::Trace;

use super::analysis::{Analysis, AnalysisBuilder};
use super::error::ImportError;
use super::file::{self, FileContents, ReadError};
use super::format::LogFormat;
use super::limit::LimitHit;
use super::memory::MemoryUsage;
use super::options::{Options, TrackedOptions};
use super::readers::record;
use super::source_file::SourceFile;
use super::spans::{self, span::Span};
use super::task::Task;
use super::transcript::{self, CallOwners, OrphanCallCounts, Transcripts};
use super::unmatched::{self, ExcludedFiles};

/// Collects logs for one [`Analysis`].
///
/// ```
/// use retryscope_outside::import::{FindingKind, Importer, Options};
///
/// let log = r#"{"event":"sent","at":0,"call":"a"}
///              {"event":"timed-out","at":5000,"call":"a"}
///              {"event":"sent","at":6000,"call":"b"}
///              {"event":"answered","at":6050,"call":"b","status":201}"#;
/// let mut importer = Importer::new(Options::default());
/// importer.read("agent.jsonl", log.as_bytes())?;
/// assert_eq!(importer.finish().findings[0].kind, FindingKind::PossibleDuplicate);
/// # Ok::<(), retryscope_outside::import::ImportError>(())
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

/// The spans of files that are analysed together, such as a client's and a service's log of the same traces.
#[derive(Default)]
struct SpanBatch {
    spans: Vec<Span>,
    /// The ids of the traces whose root span is among `spans`.
    rooted_traces: HashSet<Arc<str>>,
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

        // If an agent resumes the conversation in `monday.jsonl`, then `tuesday.jsonl` starts with a copy of Monday's
        // calls. Each call must count only once. So one of the conversations becomes the call's *owner*, and counts it.
        let owners = if options.given.selection.trace.is_some() {
            // `--trace ID` limits the import to the conversation with that ID, which may not be the owner. So no owners
            // are assigned, and the selected conversation counts all its calls.
            CallOwners::default()
        } else {
            CallOwners::new(contents.iter().map(|contents| &contents.transcripts))
        };
        let orphan_call_counts = OrphanCallCounts::new(contents.iter().map(|contents| &contents.transcripts));

        let mut search = TaskSearch::new(&options, owners, orphan_call_counts, files.len());
        for (index, (source, contents)) in files.iter().zip(contents).enumerate() {
            search.add_file(index, source, contents);
        }
        let builder = search.finish(&files);
        builder.finish(files, &options.given)
    }

    /// The format of the first file, unless it is a transcript.
    pub(super) fn first_format(&self) -> Option<LogFormat> {
        let contents = self.contents.first()?;
        if let Some(format) = contents.span_formats.first() {
            return Some(*format);
        }
        (contents.events.len() > 0).then_some(LogFormat::EventLog)
    }
}

/// Finds the tasks file by file. Those that may continue in another file wait until every file has been added.
struct TaskSearch<'a> {
    options: &'a TrackedOptions,
    /// Which conversation counts a call that several conversations have a copy of.
    owners: CallOwners,
    /// Shows whether a result's call is in another conversation.
    orphan_call_counts: OrphanCallCounts,
    file_count: usize,
    builder: AnalysisBuilder,
    limit_hits: Vec<LimitHit>,
    orphan_spans: Vec<spans::OrphanSpan>,
    /// How many files have a format in which the user's filters can never match.
    excluded: ExcludedFiles,
    /// These tasks wait for the other files, because a retry may be in another transcript.
    transcript_tasks: Vec<Task>,
    batches: Vec<SpanBatch>,
}

impl<'a> TaskSearch<'a> {
    fn new(
        options: &'a TrackedOptions,
        owners: CallOwners,
        orphan_call_counts: OrphanCallCounts,
        file_count: usize,
    ) -> Self {
        Self {
            options,
            owners,
            orphan_call_counts,
            file_count,
            builder: AnalysisBuilder::default(),
            limit_hits: Vec::new(),
            orphan_spans: Vec::new(),
            excluded: ExcludedFiles::default(),
            transcript_tasks: Vec::new(),
            batches: Vec::new(),
        }
    }

    fn add_file(&mut self, index: usize, source: &SourceFile, contents: FileContents) {
        let is_har = contents.span_formats.contains(&LogFormat::Har);
        self.count_if_excluded(&contents);
        let orphan_result_lines = self.orphan_result_lines(&contents);
        let FileContents { spans, span_count, events, transcripts, damaged_lines, .. } = contents;

        // The tasks of a saved run or an event log do not continue in other files, so they are added at once.
        let mut add_task = |task| {
            if self.options.selects_task(&task) {
                self.builder.add(Task { file_index: index, ..task });
            }
        };
        if let Some(saved_run) = &source.saved_run {
            for task in record::tasks(saved_run, self.options) {
                add_task(task);
            }
        }
        let event_log_warning = events.analyze(self.options, &mut add_task);

        let mut warnings = Vec::from_iter(event_log_warning);
        // A transcript without tool calls deserves a warning only if there are no other files or spans to check.
        let warn_if_no_tool_calls = self.file_count == 1 && span_count == 0;
        warnings.extend(self.add_transcripts(index, transcripts, warn_if_no_tool_calls));

        self.builder.summary.unread_tool_calls += orphan_result_lines.len();
        self.builder.summary.damaged_lines += damaged_lines.iter().map(Range::len).sum::<usize>();
        warnings.extend(damage_warning(&damaged_lines));
        warnings.extend(orphan_results_warning(orphan_result_lines));
        self.builder.warnings.extend(warnings.iter().map(|warning| format!("{}: {warning}", source.name)));

        self.builder.summary.spans += span_count;
        // A HAR file has no traces that another file could continue.
        if is_har {
            self.analyze_spans(spans);
        } else {
            add_to_batch(&mut self.batches, spans, self.file_count);
        }
    }

    /// Counts a file in which the user's filter can never match, for a later warning. For example, a HAR file has no
    /// IDs for `--trace ID`, and a transcript has no HTTP requests for `--match "POST /orders"`.
    fn count_if_excluded(&mut self, contents: &FileContents) {
        if contents.span_formats.contains(&LogFormat::Har) && self.options.given.selection.trace.is_some() {
            self.excluded.without_traces += 1;
        }
        let is_transcript_or_event_log = contents.transcripts.understood_any_record || contents.events.len() > 0;
        if is_transcript_or_event_log && self.options.selects_only_requests() {
            self.excluded.without_requests += 1;
        }
    }

    /// The line of each tool result whose call is in none of the files.
    fn orphan_result_lines(&self, FileContents { events, transcripts, .. }: &FileContents) -> Vec<usize> {
        let mut lines = events.orphan_result_lines(self.options);
        // The result of a call in an unknown shape looks like an orphan, so that call would be reported twice. To
        // prevent that, skip one orphan for each such call. With 3 orphans and 2 such calls, 1 orphan is reported.
        // The log does not say which orphans to skip, so the count is right, but the lines may be wrong.
        let in_transcripts = transcripts.orphan_result_lines(&self.orphan_call_counts, self.options);
        lines.extend(in_transcripts.into_iter().skip(transcripts.unread_call_count()));
        lines
    }

    /// Collects the tasks of a file's transcripts, and returns the warnings about them.
    fn add_transcripts(&mut self, index: usize, transcripts: Transcripts, warn_if_no_tool_calls: bool) -> Vec<String> {
        let is_transcript = transcripts.understood_any_record;
        let unread_calls = transcripts.unread_call_count();
        let rerun_commands = transcripts.rerun_command_count(self.options);
        let mut collect = |task| self.transcript_tasks.push(Task { file_index: index, ..task });
        let tool_calls = transcripts.analyze(index, &self.owners, self.options, &mut self.limit_hits, &mut collect);

        let summary = &mut self.builder.summary;
        summary.transcripts += usize::from(is_transcript);
        summary.tool_calls += tool_calls;
        summary.unread_tool_calls += unread_calls;
        summary.rerun_commands += rerun_commands;

        let mut warnings = Vec::new();
        if is_transcript && tool_calls == 0 && warn_if_no_tool_calls {
            warnings.push("The transcript has no tool calls.".to_owned());
        }
        if unread_calls > 0 {
            warnings.push(format!("Skipped {} in a shape that is not read.", counted(unread_calls, "tool call")));
        }
        warnings
    }

    fn analyze_spans(&mut self, spans: Vec<Span>) {
        let mut add_task = |task| self.builder.add(task);
        let warnings = spans::analyze(spans, self.options, &mut self.limit_hits, &mut self.orphan_spans, &mut add_task);
        self.builder.warnings.extend(warnings);
    }

    fn warn_of_orphan_spans(&mut self, files: &[SourceFile]) {
        self.builder.summary.unread_tool_calls += self.orphan_spans.len();
        self.orphan_spans.sort_unstable();
        for orphans in self.orphan_spans.chunk_by(|first, second| first.file_index == second.file_index) {
            let mut lines: Vec<usize> = orphans.iter().map(|orphan| orphan.line).collect();
            lines.dedup();
            self.builder.warnings.push(format!(
                "{}: The client's span is missing for {} that may have been repeated ({}). If another file has the \
                 missing spans, import both. Otherwise, check the service for a second effect.",
                files[orphans[0].file_index].name,
                counted(orphans.len(), "write"),
                list_lines(lines.iter().copied(), lines.len()),
            ));
        }
    }

    /// Adds the tasks that had to wait for the other files.
    fn finish(mut self, files: &[SourceFile]) -> AnalysisBuilder {
        for task in transcript::join_retries(mem::take(&mut self.transcript_tasks)) {
            self.builder.add(task);
        }
        for batch in mem::take(&mut self.batches) {
            self.analyze_spans(batch.spans);
        }
        self.warn_of_orphan_spans(files);
        self.builder.warnings.extend(self.excluded.warnings());

        // Warn about each option value that the user gave, but that matched nothing, such as a mistyped `--match`.
        let TrackedOptions { given, matched } = self.options;
        self.builder.warnings.extend(unmatched::warnings(given, matched, self.builder.summary.spans > 0));
        self.builder.limit_hits.append(&mut self.limit_hits);
        self.builder
    }
}

fn damage_warning(lines: &[Range<usize>]) -> Option<String> {
    let count: usize = lines.iter().map(Range::len).sum();
    let listed = list_lines(lines.iter().cloned().flatten(), count);
    (count > 0).then(|| format!("Skipped {} ({listed}).", counted(count, "damaged line")))
}

fn orphan_results_warning(mut lines: Vec<usize>) -> Option<String> {
    let results = counted(lines.len(), "result");
    lines.sort_unstable();
    lines.dedup();
    let listed = list_lines(lines.iter().copied(), lines.len());
    let remedy = "If the log continues another file, import both.";
    (!lines.is_empty()).then(|| format!("Found {results} without a call ({listed}). {remedy}"))
}

/// The first few of `count` lines, as in `lines 3, 8`.
fn list_lines(lines: impl Iterator<Item = usize>, count: usize) -> String {
    const LISTED_MAX: usize = 5;
    let listed: Vec<String> = lines.take(LISTED_MAX).map(|line| line.to_string()).collect();
    let more = if count > LISTED_MAX { ", ..." } else { "" };
    let label = if count == 1 { "line" } else { "lines" };
    format!("{label} {}{more}", listed.join(", "))
}

/// A trace may be spread over files, so files are analysed together. A trace has only one root, though: two files
/// that each have a root for the same trace are separate batches, such as a log and its copy.
fn add_to_batch(batches: &mut Vec<SpanBatch>, mut spans: Vec<Span>, file_count: usize) {
    if spans.is_empty() {
        return;
    }
    // A single file is compared with no other, so its roots are not collected.
    let rooted_traces: HashSet<Arc<str>> = if file_count > 1 {
        spans.iter().filter(|span| span.is_root()).map(|span| Arc::clone(&span.trace_id)).collect()
    } else {
        HashSet::new()
    };
    match batches.iter_mut().find(|batch| batch.rooted_traces.is_disjoint(&rooted_traces)) {
        Some(batch) => {
            batch.spans.append(&mut spans);
            batch.rooted_traces.extend(rooted_traces);
        }
        None => batches.push(SpanBatch { spans, rooted_traces }),
    }
}
