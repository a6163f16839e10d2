//! `lesson`: creates and checks lesson files.
//!
//! A *beat* is one entry of a lesson file: a page, or a question with its answer. *Drift* is the model's rewording of
//! the arguments in a retry.

mod rewording;

use std::path::{Path, PathBuf};

use clap::Subcommand;
use retryscope_core::internal::lesson::{OwnLesson, full_text_with_drift, idle_marks};
use retryscope_core::lesson;
use retryscope_core::model::by_name::present;
use retryscope_core::model::{Task, Text, json};
use rewording::Rewording;
use serde::Deserialize;

use super::examples;
use super::input::{self, Kind};
use super::output::{Failure, print, print_json_file, warn, with_lf};

#[derive(Debug, Subcommand)]
pub(super) enum LessonSubcommand {
    /// Report errors and warnings in a lesson file
    #[command(after_help = examples::LESSON)]
    Check {
        /// The lesson file; - is standard input
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
    /// Print a lesson to start from
    New {
        /// Print the whole built-in lesson instead of a small example
        #[arg(long)]
        full: bool,
        /// With --full: use this file's task in every run, sentence and question. It needs no other field
        #[arg(long, value_name = "FILE", requires = "full")]
        scenario: Option<PathBuf>,
    },
}

pub(super) fn run(command: &LessonSubcommand) -> Result<u8, Failure> {
    match command {
        LessonSubcommand::Check { file } => check(file),
        LessonSubcommand::New { full: false, .. } => print_json_file(&with_lf(lesson::starter())).map(|()| 0),
        LessonSubcommand::New { full: true, scenario } => {
            print_json_file(&with_lf(&full_text(scenario.as_deref())?)).map(|()| 0)
        }
    }
}

/// The built-in lesson, about the task of a scenario file if there is one.
fn full_text(scenario: Option<&Path>) -> Result<String, String> {
    let Some(file) = scenario else { return Ok(lesson::full_text(&Task::default())) };
    let scenario = input::text(file)?;
    let rewording = Rewording::read(&scenario).map_err(|errors| input::in_a(Kind::Scenario, file, errors))?;
    let mut task = task(file, &scenario)?;
    let in_file = |problem| format!("{}: {problem}", input::shown(file));
    task.args =
        task.args.patched(&rewording.first).map_err(|problem| in_file(format!("model-rewords.first: {problem}")))?;

    let OwnLesson { text, unused } = full_text_with_drift(&task, &rewording.retry);
    for field in rewording.unused_fields(&unused) {
        let problem = "the lesson rewords one text of the task, and does not use this change";
        warn(&in_file(format!("{}: {problem}", Text::new(&field))));
    }
    match lesson::from_str(&text) {
        Ok(_) => Ok(text),
        Err(errors) => {
            let problem = errors.into_iter().next().map(|error| error.message).unwrap_or_default();
            Err(format!("{}: the task does not fit in a lesson ({problem}); shorten its arguments", input::shown(file)))
        }
    }
}

/// The task of a scenario file. The other fields are not needed, so a file may omit them.
fn task(file: &Path, text: &str) -> Result<Task, String> {
    #[derive(Deserialize)]
    struct WithTask {
        #[serde(default, deserialize_with = "present")]
        task: Option<Task>,
    }
    let read = json::Document::parse(text).map_err(json::Errors::from).and_then(|document| document.read());
    match read {
        Ok(WithTask { task: Some(task) }) => Ok(task),
        // A whole scenario has the default task. Anything else gets the errors of a scenario file.
        Ok(WithTask { task: None }) => input::spec_in(file, text).map(|spec| spec.plain().task.clone()),
        Err(errors) => Err(input::in_a(Kind::Scenario, file, errors)),
    }
}

/// `lesson check`: fails on errors. Advice on style is only a warning.
pub fn check(file: &Path) -> Result<u8, Failure> {
    let text = input::text(file)?;
    match checked(&text) {
        Ok(lesson) => {
            for warning in lesson::warnings(&text) {
                warn(&format!("{}: {warning}", input::shown(file)));
            }
            let chapters = lesson.chapters.len();
            let beats = lesson.beats.len();
            let questions = lesson.beats.iter().filter(|beat| beat.question.is_some()).count();
            let all = format!("chapters={chapters}, beats={beats}, questions={questions}");
            print(&format!("{}: valid, {all}\n", input::shown(file))).map(|()| 0)
        }
        Err(errors) => print(&(input::in_a(Kind::Lesson, file, errors) + "\n")).map(|()| 1),
    }
}

/// Parses a lesson more strictly than opening it does: a `mark` that highlights no cell of the summary is an error.
fn checked(text: &str) -> Result<lesson::Lesson, json::Errors> {
    let mut errors = idle_marks(text);
    match lesson::from_str(text) {
        Ok(lesson) if errors.is_empty() => return Ok(lesson),
        Ok(_) => {}
        Err(others) => errors.extend(others),
    }
    errors.sort_by_key(|error| error.at);
    Err(errors.into())
}
