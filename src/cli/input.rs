//! Reads input files up to a size limit, detects their kind, and formats their errors.
//!
//! Here a *record* is a saved run, as `lab --out` writes it.

mod detect;
mod pipe;
mod record_lines;

use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, Read};
use std::path::{Path, PathBuf};

use retryscope_core::challenge::Challenge;
use retryscope_core::lesson::check::ineffective_marks;
use retryscope_core::lesson::{self, Finding, Lesson};
use retryscope_core::model::json::error::with_schema_hints;
use retryscope_core::model::json::{self, BYTES_MAX};
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::text::reason;
use retryscope_core::model::{Scenario, Text};
use retryscope_core::report::fields;
use retryscope_core::trace::Trace;
use retryscope_io::text::{starts_as_utf16, to_utf8};
use retryscope_screen::app::lesson_file::ReloadedLesson;
use retryscope_screen::lesson::state::LessonState;
use strum::IntoStaticStr;

pub(super) use self::detect::possible_kinds;
pub(super) use self::pipe::{is_pipe, is_standard_input, take_keys_from_terminal};
use self::record_lines::RecordError;
pub(super) use self::record_lines::read_record;
use super::output::Failure;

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
    /// Another program's trace or log, for [`import`](retryscope_tools::import). A saved [`Trace`] is a `Record` instead.
    #[strum(serialize = "a trace")]
    Trace,
    /// The output of `run --format json`. It cannot be opened, but the scenario in it can.
    #[strum(serialize = "the result of a run")]
    Result,
}

/// Detects a file's kind. The fallback is a scenario, whose reader reports any error.
pub fn kind(file: &Path) -> Kind {
    possible_kinds_of_file(file).first().copied().unwrap_or(Kind::Scenario)
}

/// The possible kinds of a file. It leaves a pipe unread.
fn possible_kinds_of_file(file: &Path) -> Vec<Kind> {
    let head = if is_pipe(file) { pipe::open_head(file) } else { open_bytes(file) };
    let Ok(text) = as_text(file, head) else { return Vec::new() };
    possible_kinds(text.take(BYTES_MAX as u64))
}

/// Reads a scenario file, and refuses one with a pinned key, a hashed key or `whatIf`. It is for commands such as
/// `lab`, in which a real client replaces the simulated agent.
pub fn scenario(file: &Path) -> Result<Scenario, String> {
    let spec = read_spec(file)?;
    if spec.is_bare_scenario() {
        return Ok(spec.base_scenario().clone());
    }

    // Name the part of the file that is refused. Without `whatIf`, the key must be the problem.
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

/// Reads any scenario file, including those that [`scenario`] refuses.
pub(super) fn read_spec(file: &Path) -> Result<RunSpec, String> {
    parse_spec(file, &text(file)?)
}

/// Parses the text of a scenario file.
pub(super) fn parse_spec(file: &Path, text: &str) -> Result<RunSpec, String> {
    RunSpec::from_json(text).map_err(|errors| {
        // Add the allowed values, or a misplaced field's correct position, from the schema.
        let explain = |error: json::Error| {
            let allowed_values = fields::allowed(&error.path);
            let correct_position = fields::home(&error.path);
            with_schema_hints(error, allowed_values.as_deref(), correct_position.as_deref())
        };
        describe_errors(Kind::Scenario, file, errors.into_iter().map(explain).collect::<Vec<_>>().into())
    })
}

/// Runs a scenario file.
pub fn run(file: &Path) -> Result<Trace, String> {
    read_spec(file)?.simulate().map_err(|error| format!("{}: {error}", shown(file)))
}

/// Reads a saved run.
pub fn record(file: &Path) -> Result<Trace, String> {
    record_from(file, open_text(file)?)
}

/// Reads a record, or runs a scenario.
pub(super) fn read_record_or_simulate(file: &Path) -> Result<Trace, String> {
    if kind(file) == Kind::Record { record(file) } else { run(file) }
}

/// Reads a recorded run from `lines`. `file` names it in errors.
pub fn record_from(file: &Path, lines: impl BufRead) -> Result<Trace, String> {
    read_record(lines).map_err(|error| match error {
        RecordError::Invalid(errors) => describe_errors(Kind::Record, file, errors),
        other => format!("{}: {other}", shown(file)),
    })
}

pub(super) fn read_challenge_spec(file: &Path) -> Result<Challenge, String> {
    Challenge::from_json(&text(file)?).map_err(|errors| describe_errors(Kind::Challenge, file, errors))
}

/// Loads a lesson file or the built-in lesson. `short` skips the optional chapters.
pub fn lesson_state(file: Option<&Path>, short: bool) -> Result<LessonState, Failure> {
    let Some(file) = file else {
        return Ok(if short { LessonState::built_in_short() } else { LessonState::built_in() });
    };
    let talk = Lesson::from_json(&text(file)?).map_err(|errors| describe_errors(Kind::Lesson, file, errors))?;
    Ok(state_of_talk(talk, short)?)
}

/// Reads a lesson that its author has just saved. The screen has room for one error.
pub(super) fn reread_lesson(file: &Path, short: bool) -> Result<ReloadedLesson, String> {
    let text = text(file)?;
    let talk = Lesson::from_json(&text)
        .map_err(|errors| with_position_first(errors.into_iter().next().expect("a refused file has an error")))?;
    let findings = ineffective_marks(&text).into_iter().chain(lesson::warnings(&text));
    Ok(ReloadedLesson { lesson: state_of_talk(talk, short)?, warnings: findings.map(with_position_first).collect() })
}

/// The screen may cut the end of a message.
fn with_position_first(mut finding: Finding) -> String {
    match finding.at.take() {
        Some((line, column)) => format!("line {line}, column {column}: {finding}"),
        None => finding.to_string(),
    }
}

fn state_of_talk(talk: Lesson, short: bool) -> Result<LessonState, String> {
    let talk = if short { talk.short() } else { talk };
    if talk.beats.is_empty() {
        let problem = "--short leaves nothing to show, because every chapter is marked extra";
        return Err(problem.to_owned());
    }
    Ok(LessonState::new(talk))
}

/// Reads several files, and reports the errors of all of them.
pub(super) fn read_all<T>(files: &[PathBuf], read: impl Fn(&Path) -> Result<T, String>) -> Result<Vec<T>, Failure> {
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

/// Reads a whole text file, or standard input for `-`.
pub fn text(file: &Path) -> Result<String, String> {
    decode_utf8(file, read_within_limit(file, open_text(file)?)?)
}

fn decode_utf8(file: &Path, bytes: Vec<u8>) -> Result<String, String> {
    json::utf8(bytes).map_err(|error| format!("{}: {error}", shown(file)))
}

fn read_within_limit(file: &Path, reader: impl Read) -> Result<Vec<u8>, String> {
    // Read one byte past the limit instead of trusting the file's reported length.
    let mut bytes = Vec::new();
    reader.take(BYTES_MAX as u64 + 1).read_to_end(&mut bytes).map_err(|error| describe_read_error(file, &error))?;
    if bytes.len() > BYTES_MAX {
        return Err(format!("{}: the file is larger than the limit of {} MiB", shown(file), BYTES_MAX >> 20));
    }
    Ok(bytes)
}

/// Replaces a leading `~` by the home directory, because Windows shells leave that to the program. A path that
/// exists as written is kept, because a directory can really be called `~`.
pub(super) fn expand_home(path: &Path) -> PathBuf {
    match (path.strip_prefix("~"), std::env::home_dir()) {
        (Ok(rest), Some(home)) if !path.exists() => home.join(rest),
        _ => path.to_owned(),
    }
}

/// Opens a text file in any supported encoding, and reads it as UTF-8.
fn open_text(file: &Path) -> Result<impl BufRead, String> {
    as_text(file, open_bytes(file))
}

fn as_text(file: &Path, opened: io::Result<Box<dyn Read>>) -> Result<impl BufRead, String> {
    let describe = |error| describe_read_error(file, &error);
    let mut text = to_utf8(opened.map_err(describe)?);

    let mut head = Vec::new();
    text.by_ref().take(4).read_to_end(&mut head).map_err(describe)?;
    if starts_as_utf16(&head) {
        return Err(format!("{}: found UTF-16 without a byte order mark; save the file as UTF-8", shown(file)));
    }
    Ok(BufReader::new(io::Cursor::new(head).chain(text)))
}

/// Opens a file, or standard input for `-`, without decoding it.
pub(super) fn open_bytes(file: &Path) -> io::Result<Box<dyn Read>> {
    if is_pipe(file) {
        return pipe::open(file);
    }
    // Windows reports a directory as "access denied".
    if file.is_dir() {
        return Err(ErrorKind::IsADirectory.into());
    }
    Ok(Box::new(BufReader::with_capacity(64 * 1024, File::open(file)?)))
}

/// Formats errors, one per line, each prefixed with the file's name.
pub fn in_file(file: &Path, errors: json::Errors) -> String {
    let lines: Vec<String> = errors.into_iter().map(|error| format!("{}: {error}", shown(file))).collect();
    lines.join("\n")
}

/// If the file cannot be of the `wanted` kind, one line replaces all its errors, as in "mine.json: found a lesson,
/// allowed: a scenario". A file that could be of either kind keeps its errors.
pub(super) fn describe_errors(wanted: Kind, file: &Path, errors: json::Errors) -> String {
    let kinds = possible_kinds_of_file(file);
    let found = match kinds.first() {
        Some(found) if !kinds.contains(&wanted) => found,
        _ => return in_file(file, errors),
    };
    // A command needs `-`, and not the words "standard input".
    let argument = Text::new(&file.to_string_lossy());
    let hint = match found {
        Kind::Result => "save its `scenario` field as a file to open it".to_owned(),
        Kind::Lesson => format!(
            "retryscope {argument} opens it, and retryscope export --lesson {argument} --format html exports it"
        ),
        _ => format!("retryscope {argument} opens it"),
    };
    let found: &str = found.into();
    let wanted: &str = wanted.into();
    format!("{}: found {found}, allowed: {wanted} ({hint})", shown(file))
}

/// Prefixes a message with the file name, if there is one.
pub(super) fn prefix_with_file_name(file: Option<&Path>, message: &str) -> String {
    file.map_or_else(|| message.to_owned(), |file| format!("{}: {message}", shown(file)))
}

/// The file's name, safe to print.
pub fn shown(file: &Path) -> Text {
    if is_standard_input(file) { Text::new("standard input") } else { Text::new(&file.to_string_lossy()) }
}

pub(super) fn describe_read_error(file: &Path, error: &io::Error) -> String {
    format!("{}: {}", shown(file), reason(error, "file", "read it"))
}
