//! Files from outside, read with a limit; what is wrong with one is said in a sentence.

use std::borrow::Cow;
use std::fmt;
use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, Read};
use std::path::{Path, PathBuf};

use serde::Deserializer as _;
use serde::de::{IgnoredAny, MapAccess, Visitor};
use strum::IntoStaticStr;

use super::output::Failure;
use crate::challenge::Challenge;
use crate::lesson::{self, Lesson};
use crate::model::json::{self, BYTES_MAX};
use crate::model::text::reason;
use crate::model::{Scenario, Text};
use crate::report::fields;
use crate::sim::simulate;
use crate::trace::Trace;
use crate::trace::record::Reader;
use crate::tui::lesson::LessonState;

/// What files there are that can be opened.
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
    /// What [`import`](crate::import) reads.
    #[strum(serialize = "a trace")]
    Trace,
    /// Printed for programs, with the scenario in it. What a lab saw is more than that.
    #[strum(serialize = "the result of a run")]
    Result,
}

/// What a file is. What cannot be read is a scenario: whoever reads that says what is wrong.
pub fn kind(file: &Path) -> Kind {
    kinds(file).first().copied().unwrap_or(Kind::Scenario)
}

/// What a file may be. Nothing is taken from a pipe, which can be read once.
fn kinds(file: &Path) -> Vec<Kind> {
    let from = if file.is_file() { opened(file).ok() } else { None };
    from.map_or_else(Vec::new, |(from, _)| kinds_of(from.take(BYTES_MAX as u64)))
}

/// The same by names that each of a kind has.
pub(super) fn kinds_of(from: impl Read) -> Vec<Kind> {
    let mut names = Names::default();
    // Of what breaks off, as a long file does here, the first names tell enough.
    _ = serde_json::Deserializer::from_reader(from).deserialize_map(&mut names);
    if ["scenario", "verdict"].iter().all(|of_it| names.0.iter().any(|name| name == of_it)) {
        return vec![Kind::Result];
    }
    let kind = |name: &String| {
        Some(match name.as_str() {
            // Whatever else stands beside these is wrong there.
            "strategy" | "fault" => Kind::Scenario,
            "run" => Kind::Record,
            "chapters" => Kind::Lesson,
            "ask" => Kind::Challenge,
            "resourceSpans" | "resource_spans" | "batches" | "data" | "log" | "event" => Kind::Trace,
            _ => return None,
        })
    };
    names.0.iter().filter_map(kind).collect()
}

/// The names in an object, as far as it was read.
#[derive(Default)]
struct Names(Vec<String>);

impl<'de> Visitor<'de> for &mut Names {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<(), A::Error> {
        while let Some(name) = members.next_key()? {
            self.0.push(name);
            members.next_value::<IgnoredAny>()?;
        }
        Ok(())
    }
}

pub fn scenario(file: &Path) -> Result<Scenario, String> {
    Scenario::from_json(&text(file)?).map_err(|errors| {
        // What is missing, misplaced or in a list, the schema knows; the types know only its name.
        let told = |mut error: json::Error| {
            if let Some(allowed) = fields::allowed(&error.path) {
                if error.is_missing() {
                    error.message = format!("{}, allowed: {allowed}", error.message);
                } else if let Some(found) = error.message.strip_suffix("an array") {
                    error.message = format!("{found}{allowed}");
                }
            } else if let Some(rest) = error.message.strip_prefix("unknown field;")
                && let Some(home) = fields::home(&error.path)
            {
                error.message = format!("unknown field here, it belongs {home};{rest}");
            }
            error
        };
        in_a(Kind::Scenario, file, errors.into_iter().map(told).collect::<Vec<_>>().into())
    })
}

/// Runs a scenario file.
pub fn run(file: &Path) -> Result<Trace, String> {
    simulate(&scenario(file)?).map_err(|error| format!("{}: {error}", shown(file)))
}

pub fn record(file: &Path) -> Result<Trace, String> {
    let (from, _) = opened(file).map_err(|error| format!("{}: {}", shown(file), reason(&error, "file", "read it")))?;
    record_from(file, from)
}

/// Reads the record of a run that has been opened; `file` is its name.
pub fn record_from(file: &Path, mut lines: impl BufRead) -> Result<Trace, String> {
    let named = |problem: &dyn std::fmt::Display| format!("{}: {problem}", shown(file));
    let mut reader = Reader::default();
    let mut line = Vec::new();
    loop {
        line.clear();
        let read = lines.by_ref().take(BYTES_MAX as u64 + 1).read_until(b'\n', &mut line);
        if read.map_err(|error| named(&reason(&error, "file", "read it")))? == 0 {
            return reader.finish().map_err(|errors| in_a(Kind::Record, file, errors));
        }
        let is_whole = line.ends_with(b"\n");
        // Of the last line, the last character may be torn as well.
        let text =
            if is_whole { str::from_utf8(&line).ok().map(Cow::from) } else { Some(String::from_utf8_lossy(&line)) };
        let text = text.ok_or_else(|| named(&"found bytes that are no text, allowed: text in UTF-8"))?;
        let taken = if is_whole { reader.line(text.trim_end_matches('\n')) } else { reader.last_line(&text) };
        taken.map_err(|errors| in_a(Kind::Record, file, errors))?;
    }
}

/// Reads several files, or tells all that is wrong with any.
pub(super) fn all<T>(files: &[PathBuf], read: impl Fn(&Path) -> Result<T, String>) -> Result<Vec<T>, Failure> {
    let mut all = Vec::new();
    let mut problems = Vec::new();
    for file in files {
        read(file).map_or_else(|problem| problems.push(problem), |one| all.push(one));
    }
    if problems.is_empty() { Ok(all) } else { Err(problems.join("\n").into()) }
}

pub fn in_file(file: &Path, errors: json::Errors) -> String {
    let lines: Vec<String> = errors.into_iter().map(|error| format!("{}: {error}", shown(file))).collect();
    lines.join("\n")
}

/// What is wrong with a file that is to be of a kind; where it is of another, that alone.
pub fn in_a(wanted: Kind, file: &Path, errors: json::Errors) -> String {
    let kinds = kinds(file);
    let Some(found) = kinds.first().filter(|_| !kinds.contains(&wanted)) else { return in_file(file, errors) };
    let hint = match found {
        Kind::Result => "its `scenario`, in a file of its own, can be opened".to_owned(),
        _ => format!("retryscope {} opens it", shown(file)),
    };
    let [found, wanted] = [*found, wanted].map(<&str>::from);
    format!("{}: found {found}, allowed: {wanted} ({hint})", shown(file))
}

fn lesson(file: &Path) -> Result<Lesson, String> {
    lesson::from_str(&text(file)?).map_err(|errors| in_a(Kind::Lesson, file, errors))
}

pub fn challenge(file: &Path) -> Result<Challenge, String> {
    Challenge::from_json(&text(file)?).map_err(|errors| in_a(Kind::Challenge, file, errors))
}

pub fn text(file: &Path) -> Result<String, String> {
    let named = |problem: String| format!("{}: {problem}", shown(file));
    // As much as is allowed and one byte more, whatever the length that the file claims to have.
    let mut bytes = Vec::new();
    let read = opened(file).and_then(|(from, _)| from.take(BYTES_MAX as u64 + 1).read_to_end(&mut bytes));
    read.map_err(|error| named(reason(&error, "file", "read it")))?;
    if bytes.len() > BYTES_MAX {
        return Err(named(format!("found a file of more than {} MiB, allowed: at most that", BYTES_MAX >> 20)));
    }
    json::utf8(bytes).map_err(|error| named(error.to_string()))
}

/// A lesson to be given, from a file or the built-in one; `short`: without what a talk of 15 minutes can do without.
pub fn lesson_state(file: Option<&Path>, short: bool) -> Result<LessonState, Failure> {
    let lesson = file.map_or_else(|| Ok(Lesson::built_in()), lesson)?;
    let lesson = if short { lesson.short() } else { lesson };
    if lesson.beats.is_empty() {
        let problem = "chapters: found only extra ones, allowed: with --short, at least one that is not";
        return Err(problem.to_owned().into());
    }
    Ok(if file.is_some() { LessonState::new(lesson) } else { LessonState::with_advanced_chapters(lesson) })
}

/// What is said of a file, where there is one.
pub(super) fn of(file: Option<&Path>, said: &str) -> String {
    file.map_or_else(|| said.to_owned(), |file| format!("{}: {said}", shown(file)))
}

/// The file's name, safe to print.
pub fn shown(file: &Path) -> Text {
    match file.to_string_lossy() {
        name if name == "-" => Text::new("standard input"),
        name => Text::new(&name),
    }
}

/// The file past its byte order mark, and how many bytes it has; 0 where nobody knows.
pub(super) fn opened(file: &Path) -> io::Result<(BufReader<Box<dyn Read>>, u64)> {
    let (from, bytes): (Box<dyn Read>, _) = if file.as_os_str() == "-" {
        (Box::new(io::stdin().lock()), 0)
    } else {
        let opened = File::open(file)?;
        let found = opened.metadata()?;
        if found.is_dir() {
            return Err(ErrorKind::IsADirectory.into());
        }
        (Box::new(opened), found.len())
    };
    let mut from = BufReader::with_capacity(1 << 16, from);
    if from.fill_buf()?.starts_with("\u{feff}".as_bytes()) {
        from.consume(3);
    }
    Ok((from, bytes))
}
