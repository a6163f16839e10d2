//! Reads input files up to a size limit, detects their kind, and formats their errors.
//!
//! Here a *record* is a saved run, as `lab --out` writes it. A *spec* is everything in a scenario or challenge file,
//! including `whatIf` and pinned or hashed keys, which `Scenario` and `Challenge` cannot hold.

use std::collections::BTreeMap;
use std::fmt;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, ErrorKind, Read};
use std::path::{Path, PathBuf};

use retryscope_core::challenge::Challenge;
use retryscope_core::internal::challenge::ChallengeSpec;
use retryscope_core::internal::json::explained;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::lesson::Talk;
use retryscope_core::model::json::{self, BYTES_MAX};
use retryscope_core::model::text::reason;
use retryscope_core::model::{Scenario, Text};
use retryscope_core::trace::Trace;
use retryscope_core::trace::record::Reader;
use retryscope_platform::encoding::{InvalidUtf16, to_utf8};
use serde::Deserializer as _;
use serde::de::{IgnoredAny, MapAccess, SeqAccess, Visitor};
use strum::IntoStaticStr;

use super::output::Failure;
use crate::report::fields;
use crate::tui::lesson::LessonState;

/// The kinds of file that the program can be given.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr)]
pub enum Kind {
    #[strum(serialize = "a scenario")]
    Scenario,
    #[strum(serialize = "the record of a run")]
    Record,
    #[strum(serialize = "a lesson")]
    Lesson,
    #[strum(serialize = "a challenge")]
    Challenge,
    /// A trace or log for [`import`](crate::import).
    #[strum(serialize = "a trace")]
    Trace,
    /// The output of `run --format json`. It cannot be opened, but the scenario in it can.
    #[strum(serialize = "the result of a run")]
    Result,
}

/// Detects a file's kind. The fallback is a scenario, whose reader reports any error.
pub fn kind(file: &Path) -> Kind {
    kinds(file).first().copied().unwrap_or(Kind::Scenario)
}

/// The possible kinds of a file. A pipe is not inspected, because it can only be read once.
fn kinds(file: &Path) -> Vec<Kind> {
    if !file.is_file() {
        return Vec::new();
    }
    let Ok(text) = open_text(file) else { return Vec::new() };
    kinds_of(text.take(BYTES_MAX as u64))
}

/// The possible kinds, judged by the top-level field names.
pub(super) fn kinds_of(from: impl Read) -> Vec<Kind> {
    let mut names = Names::default();
    // A long file is truncated here, but its first fields are enough.
    _ = serde_json::Deserializer::from_reader(from).deserialize_any(&mut names);
    let has_field = |field: &str| names.0.iter().any(|name| name == field);
    if has_field("scenario") && has_field("verdict") {
        return vec![Kind::Result];
    }

    let kinds: Vec<Kind> = names.0.iter().filter_map(|name| kind_with_field(name)).collect();
    let is_log = kinds.is_empty() && LOG_FIELDS.into_iter().any(has_field);
    if is_log { vec![Kind::Trace] } else { kinds }
}

/// The kind of file that a top-level field identifies.
fn kind_with_field(name: &str) -> Option<Kind> {
    match name {
        // A scenario with a stray field such as `data` is still a possible scenario, so its error names that field.
        "strategy" | "fault" => Some(Kind::Scenario),
        "run" => Some(Kind::Record),
        "chapters" => Some(Kind::Lesson),
        "ask" => Some(Kind::Challenge),
        "resourceSpans" | "resource_spans" | "batches" | "data" | "log" | "event" => Some(Kind::Trace),
        _ => None,
    }
}

/// Fields of transcripts and traces that are too common to outweigh those of another kind.
const LOG_FIELDS: [&str; 12] = [
    "role",
    "type",
    "messages",
    "traj",
    "simulations",
    "input",
    "observations",
    "post",
    "run_type",
    "traceId",
    "spans",
    "result",
];

/// The field names of a JSON object, as far as it could be read.
#[derive(Default)]
struct Names(Vec<String>);

impl<'de> Visitor<'de> for &mut Names {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    /// A log may be an array of entries. Its first element is enough.
    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<(), A::Error> {
        let first: Option<BTreeMap<String, IgnoredAny>> = elements.next_element()?;
        self.0
            .extend(first.into_iter().flat_map(BTreeMap::into_keys).filter(|name| LOG_FIELDS.contains(&name.as_str())));
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<(), A::Error> {
        while let Some(name) = members.next_key()? {
            self.0.push(name);
            members.next_value::<IgnoredAny>()?;
        }
        Ok(())
    }
}

/// Reads a scenario file, and refuses one with a pinned key, a hashed key or `whatIf`. It is for commands such as
/// `lab`, in which a real client replaces the simulated agent.
pub fn scenario(file: &Path) -> Result<Scenario, String> {
    let spec = spec(file)?;
    if spec.is_plain() {
        return Ok(spec.plain().clone());
    }

    let (field, remedy) = match spec.circumstances() {
        [] => ("a pinned or hashed key", "use the key \"per-intent\""),
        _ => ("`whatIf`", "remove it, and use no pinned or hashed key"),
    };
    Err(format!(
        "{}: this command cannot use {field}, because it does not run the file's harness and model. Test the file \
         with `run`, `check` or `explore`, or {remedy}",
        shown(file)
    ))
}

/// Reads a scenario file.
pub(super) fn spec(file: &Path) -> Result<RunSpec, String> {
    spec_in(file, &text(file)?)
}

/// Parses the text of a scenario file.
pub(super) fn spec_in(file: &Path, text: &str) -> Result<RunSpec, String> {
    RunSpec::from_json(text).map_err(|errors| {
        // Add the allowed values, or a misplaced field's correct position, from the schema.
        let explain = |error: json::Error| {
            let allowed = fields::allowed(&error.path);
            let home = fields::home(&error.path);
            explained(error, allowed.as_deref(), home.as_deref())
        };
        in_a(Kind::Scenario, file, errors.into_iter().map(explain).collect::<Vec<_>>().into())
    })
}

/// Runs a scenario file.
pub fn run(file: &Path) -> Result<Trace, String> {
    run_text(file, &text(file)?)
}

fn run_text(file: &Path, text: &str) -> Result<Trace, String> {
    spec_in(file, text)?.simulate().map_err(|error| format!("{}: {error}", shown(file)))
}

pub fn record(file: &Path) -> Result<Trace, String> {
    record_from(file, open_text(file)?)
}

/// The run of a file that `check` reads.
pub(super) struct FileRun {
    pub(super) run: Trace,
    /// Whether the file's author chose a `horizon`: how long messages can still arrive after the last report.
    pub(super) states_horizon: bool,
}

/// Reads a record, or runs a scenario. The file is opened only once, so it may be a pipe.
pub(super) fn record_or_run(file: &Path) -> Result<FileRun, String> {
    let mut from = open_text(file)?;
    let mut head = Vec::new();
    from.by_ref().take(BYTES_MAX as u64).read_to_end(&mut head).map_err(|error| unreadable(file, &error))?;
    let is_record = kinds_of(head.as_slice()).first() == Some(&Kind::Record);
    let from = Cursor::new(head).chain(from);
    if is_record {
        // A record lists every setting, even the defaults, so only another value shows that someone chose it.
        let run = record_from(file, from)?;
        return Ok(FileRun { states_horizon: run.scenario().horizon != Scenario::HORIZON, run });
    }
    let text = text_from(file, from)?;
    let run = run_text(file, &text)?;
    let horizon = json::Document::parse(&text).ok().and_then(|document| document.read_at("horizon").ok());
    Ok(FileRun { run, states_horizon: matches!(horizon, Some(serde_json::Value::String(_))) })
}

/// Reads a recorded run from `lines`. `file` names it in errors.
pub fn record_from(file: &Path, lines: impl BufRead) -> Result<Trace, String> {
    read_record(lines).map_err(|error| match error {
        RecordError::Invalid(errors) => in_a(Kind::Record, file, errors),
        other => format!("{}: {other}", shown(file)),
    })
}

/// Why a recorded run could not be read. It displays as one line, without the file's name.
#[derive(Debug)]
pub(super) enum RecordError {
    Io(io::Error),
    NotUtf8,
    Invalid(json::Errors),
}

impl std::fmt::Display for RecordError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Io(error) => f.write_str(&reason(error, "file", "read it")),
            Self::NotUtf8 => f.write_str("found invalid UTF-8, allowed: UTF-8 text"),
            Self::Invalid(errors) => {
                let each: Vec<String> = errors.clone().into_iter().map(|error| error.to_string()).collect();
                f.write_str(&each.join("; "))
            }
        }
    }
}

pub(super) fn read_record(mut lines: impl BufRead) -> Result<Trace, RecordError> {
    let mut reader = Reader::default();
    let mut line = Vec::new();
    loop {
        line.clear();
        let read = lines.by_ref().take(BYTES_MAX as u64 + 1).read_until(b'\n', &mut line);
        if read.map_err(RecordError::Io)? == 0 {
            return reader.finish().map_err(RecordError::Invalid);
        }

        if line.ends_with(b"\n") {
            let text = str::from_utf8(&line).map_err(|_| RecordError::NotUtf8)?;
            reader.line(text.trim_end_matches('\n')).map_err(RecordError::Invalid)?;
        } else {
            // An interrupted write may end in the middle of a character.
            reader.last_line(&String::from_utf8_lossy(&line)).map_err(RecordError::Invalid)?;
        }
    }
}

/// Reads several files, and reports the errors of all of them.
pub(super) fn all<T>(files: &[PathBuf], read: impl Fn(&Path) -> Result<T, String>) -> Result<Vec<T>, Failure> {
    let mut all = Vec::new();
    let mut problems = Vec::new();
    for file in files {
        match read(file) {
            Ok(one) => all.push(one),
            Err(problem) => problems.push(problem),
        }
    }
    if problems.is_empty() { Ok(all) } else { Err(problems.join("\n").into()) }
}

pub fn in_file(file: &Path, errors: json::Errors) -> String {
    let lines: Vec<String> = errors.into_iter().map(|error| format!("{}: {error}", shown(file))).collect();
    lines.join("\n")
}

/// Formats a file's errors. If the file is of another kind than `wanted`, reports only that.
pub fn in_a(wanted: Kind, file: &Path, errors: json::Errors) -> String {
    let kinds = kinds(file);
    let found = match kinds.first() {
        Some(found) if !kinds.contains(&wanted) => found,
        _ => return in_file(file, errors),
    };
    let hint = match found {
        Kind::Result => "save its `scenario` field as a file to open it".to_owned(),
        Kind::Lesson => {
            format!("retryscope {0} opens it, and retryscope export --lesson {0} --format html exports it", shown(file))
        }
        _ => format!("retryscope {} opens it", shown(file)),
    };
    let [found, wanted] = [*found, wanted].map(<&str>::from);
    format!("{}: found {found}, allowed: {wanted} ({hint})", shown(file))
}

fn talk(file: &Path) -> Result<Talk, String> {
    Talk::from_json(&text(file)?).map_err(|errors| in_a(Kind::Lesson, file, errors))
}

pub(super) fn challenge_spec(file: &Path) -> Result<ChallengeSpec, String> {
    ChallengeSpec::from_json(&text(file)?).map_err(|errors| in_a(Kind::Challenge, file, errors))
}

/// Reads a challenge file that has no pinned or hashed key, and no `whatIf`.
pub fn challenge(file: &Path) -> Result<Challenge, String> {
    Challenge::from_json(&text(file)?).map_err(|errors| in_a(Kind::Challenge, file, errors))
}

pub fn text(file: &Path) -> Result<String, String> {
    text_from(file, open_text(file)?)
}

fn text_from(file: &Path, from: impl Read) -> Result<String, String> {
    utf8(file, bytes_from(file, from)?)
}

pub(super) fn utf8(file: &Path, bytes: Vec<u8>) -> Result<String, String> {
    json::utf8(bytes).map_err(|error| format!("{}: {error}", shown(file)))
}

/// The bytes of a text file, which need not be valid UTF-8. UTF-16 is converted.
pub(super) fn text_bytes(file: &Path) -> Result<Vec<u8>, String> {
    bytes_from(file, open_text(file)?)
}

fn bytes_from(file: &Path, from: impl Read) -> Result<Vec<u8>, String> {
    // Read one byte past the limit instead of trusting the file's reported length.
    let mut bytes = Vec::new();
    from.take(BYTES_MAX as u64 + 1).read_to_end(&mut bytes).map_err(|error| unreadable(file, &error))?;
    if bytes.len() > BYTES_MAX {
        return Err(format!("{}: the file is larger than the limit of {} MiB", shown(file), BYTES_MAX >> 20));
    }
    Ok(bytes)
}

/// Loads a lesson file or the built-in lesson. `short` skips the optional chapters.
pub fn lesson_state(file: Option<&Path>, short: bool) -> Result<LessonState, Failure> {
    let Some(file) = file else {
        return Ok(if short { LessonState::built_in_short() } else { LessonState::built_in() });
    };
    let talk = talk(file)?;
    let talk = if short { talk.short() } else { talk };
    if talk.lesson.beats.is_empty() {
        let problem = "--short leaves nothing to show, because every chapter is marked extra";
        return Err(problem.to_owned().into());
    }
    Ok(LessonState::of_talk(talk))
}

/// Prefixes a message with the file name, if there is one.
pub(super) fn of(file: Option<&Path>, message: &str) -> String {
    file.map_or_else(|| message.to_owned(), |file| format!("{}: {message}", shown(file)))
}

/// The file's name, safe to print.
pub fn shown(file: &Path) -> Text {
    match file.to_string_lossy() {
        name if name == "-" => Text::new("standard input"),
        name => Text::new(&name),
    }
}

/// Replaces a leading `~` by the home directory, because Windows shells leave that to the program.
pub(super) fn expand_home(path: &Path) -> PathBuf {
    match (path.strip_prefix("~"), std::env::home_dir()) {
        (Ok(rest), Some(home)) if !path.exists() => home.join(rest),
        _ => path.to_owned(),
    }
}

fn unreadable(file: &Path, error: &io::Error) -> String {
    format!("{}: {}", shown(file), reason(error, "file", "read it"))
}

/// Opens a text file in any supported encoding, and reads it as UTF-8.
fn open_text(file: &Path) -> Result<impl BufRead, String> {
    let text = open_bytes(file).and_then(|bytes| to_utf8(bytes, InvalidUtf16::KeepInvalid));
    text.map(BufReader::new).map_err(|error| unreadable(file, &error))
}

/// Opens a file, or standard input for `-`, without decoding it.
pub(super) fn open_bytes(file: &Path) -> io::Result<Box<dyn Read>> {
    if file.as_os_str() == "-" {
        return Ok(Box::new(io::stdin().lock()));
    }
    // Windows reports a directory as "access denied".
    if file.is_dir() {
        return Err(ErrorKind::IsADirectory.into());
    }
    Ok(Box::new(BufReader::with_capacity(1 << 16, File::open(file)?)))
}
