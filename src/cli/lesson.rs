//! `lesson`: creates and checks lesson files.

use std::path::{Path, PathBuf};

use clap::Subcommand;

use super::examples;
use super::input::{self, Kind};
use super::output::{Failure, print, warn, with_lf};
use crate::lesson;

#[derive(Debug, Subcommand)]
pub(super) enum LessonSubcommand {
    /// Report errors and warnings in a lesson file
    #[command(after_help = examples::LESSON)]
    Check {
        /// The lesson file; - is standard input
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
    /// Print a small lesson to start from
    New,
}

pub(super) fn run(command: &LessonSubcommand) -> Result<u8, Failure> {
    match command {
        LessonSubcommand::Check { file } => check(file),
        LessonSubcommand::New => print(&with_lf(lesson::starter())).map(|()| 0),
    }
}

/// `lesson check`: fails on errors. Advice on style is only a warning.
pub fn check(file: &Path) -> Result<u8, Failure> {
    let text = input::text(file)?;
    match lesson::from_str(&text) {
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
