//! `lesson`: creates and checks lesson files.

mod rewording;

use std::path::{Path, PathBuf};

use clap::Subcommand;
use retryscope_core::lesson;
use retryscope_core::lesson::check::ineffective_marks;
use retryscope_core::lesson::form::SCHEMA;
use retryscope_core::lesson::template::{AdaptedLesson, full_text_with_rewording};
use retryscope_core::model::by_name::present;
use retryscope_core::model::{Task, Text, json};
use rewording::Rewording;
use serde::Deserialize;

use super::examples;
use super::input::{self, Kind};
use super::output::{EXIT_FAILED, EXIT_OK, Failure, print, print_json_file, warn, with_lf_line_endings};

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
    /// Print the JSON Schema for lesson files
    Schema,
}

pub(super) fn run(command: &LessonSubcommand) -> Result<u8, Failure> {
    match command {
        LessonSubcommand::Check { file } => check(file),
        LessonSubcommand::Schema => print(&with_lf_line_endings(SCHEMA)).map(|()| EXIT_OK),
        LessonSubcommand::New { full: false, .. } => {
            print_json_file(&with_lf_line_endings(lesson::starter())).map(|()| EXIT_OK)
        }
        LessonSubcommand::New { full: true, scenario } => {
            print_json_file(&with_lf_line_endings(&full_lesson_text(scenario.as_deref())?)).map(|()| EXIT_OK)
        }
    }
}

/// The text of the built-in lesson. With a scenario file, the lesson is about that file's task, such as an email.
fn full_lesson_text(scenario_file: Option<&Path>) -> Result<String, String> {
    let Some(file) = scenario_file else { return Ok(lesson::full_text(&Task::default())) };
    let name = input::shown(file);
    let scenario_text = input::text(file)?;
    let rewording =
        Rewording::read(&scenario_text).map_err(|errors| input::describe_errors(Kind::Scenario, file, errors))?;
    let mut task = parse_task(file, &scenario_text)?;
    // A rewording can set the arguments of the first call, as well as those of the retry.
    task.args = task
        .args
        .patched(&rewording.first_call)
        .map_err(|problem| format!("{name}: model-rewords.first: {problem}"))?;

    let AdaptedLesson { text, reworded_argument } = full_text_with_rewording(&task, &rewording.rewording_of(&task));
    for path in rewording.ignored_paths(reworded_argument.as_deref()) {
        let problem = "the lesson rewords one text of the task, and does not use this change";
        warn(&format!("{name}: {}: {problem}", Text::new(&path)));
    }

    // Long arguments can make the generated lesson invalid.
    match lesson::Lesson::from_json(&text) {
        Ok(_) => Ok(text),
        Err(errors) => {
            let problem = errors.into_iter().next().map_or_default(|error| error.message);
            Err(format!("{name}: the task does not fit in a lesson ({problem}); shorten its arguments"))
        }
    }
}

/// The task of a scenario file. If the file has a `task` field, it may omit all other fields.
fn parse_task(file: &Path, text: &str) -> Result<Task, String> {
    #[derive(Deserialize)]
    struct WithTask {
        // `present` accepts an omitted field, but rejects `null`.
        #[serde(default, deserialize_with = "present")]
        task: Option<Task>,
    }

    let parsed = json::Document::parse(text).map_err(json::Errors::from).and_then(|document| document.read());
    match parsed {
        Ok(WithTask { task: Some(task) }) => Ok(task),
        // Without a `task` field, the file must be a valid scenario, which then has the default task.
        Ok(WithTask { task: None }) => input::parse_spec(file, text).map(|spec| spec.base_scenario().task.clone()),
        Err(errors) => Err(input::describe_errors(Kind::Scenario, file, errors)),
    }
}

/// `lesson check`: fails on errors. Advice on style is only a warning.
pub fn check(file: &Path) -> Result<u8, Failure> {
    let text = input::text(file)?;
    match parse_strictly(&text) {
        Ok(lesson) => {
            for warning in lesson::warnings(&text) {
                warn(&format!("{}: {warning}", input::shown(file)));
            }
            let chapters = lesson.chapters.len();
            let beats = lesson.beats.len();
            let questions = lesson.beats.iter().filter(|beat| beat.question.is_some()).count();
            let counts = format!("chapters={chapters}, beats={beats}, questions={questions}");
            print(&format!("{}: valid, {counts}\n", input::shown(file))).map(|()| EXIT_OK)
        }
        Err(errors) => print(&(input::describe_errors(Kind::Lesson, file, errors) + "\n")).map(|()| EXIT_FAILED),
    }
}

/// Parses a lesson, and also rejects each `mark` field that highlights no cell of the summary. The walkthrough
/// accepts such marks, because earlier releases did.
fn parse_strictly(text: &str) -> Result<lesson::Lesson, json::Errors> {
    let mut errors = ineffective_marks(text);
    match lesson::Lesson::from_json(text) {
        Ok(lesson) if errors.is_empty() => return Ok(lesson),
        Ok(_) => {}
        Err(others) => errors.extend(others),
    }
    errors.sort_by_key(|error| error.at);
    Err(errors.into())
}
