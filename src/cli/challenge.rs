//! `retryscope challenge`: play challenges, check challenge files, and manage saved progress.

mod solution;

use std::fmt::Write as _;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use retryscope_core::challenge::Challenge;
use retryscope_core::internal::challenge::{ChallengeSpec, HEADINGS};
use retryscope_core::model::{Fault, Scenario, Strategy};

#[expect(deprecated, reason = "keeps the released paths")]
pub use super::deprecated::challenge::{ChallengeCommand, ChallengeOptions, open};
use super::output::{EXIT_FAILED, EXIT_OK, Failure, print, warn, with_lf_line_endings};
use super::room::{self, RoomOptions};
use super::terminal::{self, appearance, on_a_terminal, runtime_with_saving};
use super::values::LookOptions;
use super::{challenge_progress, input};
use crate::tui::app::App;
use crate::tui::challenges::{Challenges, Progress};
use crate::tui::lesson::LessonState;

/// The level that `challenge new` prints.
const TEMPLATE: &str = include_str!("../../assets/level-starter.json");

#[derive(Debug, Default, Args)]
#[command(args_conflicts_with_subcommands = true)]
#[command(mut_arg("room", |room| room.help("Give everyone in the room a seat in their browser")))]
#[command(mut_arg("bind", |bind| bind.help("Address of the seats' page [default: 127.0.0.1]")))]
#[command(mut_arg("port", |port| port.help("Port of the seats' page; 0 picks one")))]
pub(super) struct ChallengeArgs {
    /// Without a subcommand, the list of challenges opens.
    #[command(subcommand)]
    pub(super) command: Option<ChallengeSubcommand>,
    /// Challenge files to play instead of the built-in ones
    #[arg(value_name = "FILE")]
    pub(super) files: Vec<PathBuf>,
    /// Delete saved progress
    #[arg(long)]
    pub(super) reset: bool,
    /// Do not load or save progress
    #[arg(long, conflicts_with = "reset")]
    pub(super) no_save: bool,
    #[command(flatten)]
    pub(super) room: Option<RoomOptions>,
    #[command(flatten)]
    pub(super) display: LookOptions,
}

#[derive(Debug, Subcommand)]
pub(super) enum ChallengeSubcommand {
    /// Print a template challenge
    New,
    /// Print the JSON Schema for challenge files
    Schema,
    /// Check that challenges are valid and solvable
    Check {
        /// Challenge files
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
    },
}

pub(super) fn run(options: &ChallengeArgs) -> Result<u8, Failure> {
    match &options.command {
        Some(ChallengeSubcommand::New) => print(&with_lf_line_endings(TEMPLATE)).map(|()| EXIT_OK),
        Some(ChallengeSubcommand::Schema) => print(&with_lf_line_endings(Challenge::SCHEMA)).map(|()| EXIT_OK),
        Some(ChallengeSubcommand::Check { files }) => check(files),
        None => play(options),
    }
}

/// Opens the list of challenges. Without a terminal, prints the list instead.
fn play(options: &ChallengeArgs) -> Result<u8, Failure> {
    let from_files = read_challenges(&options.files)?;
    if options.room.is_some() && !on_a_terminal() {
        return Err("--room needs a terminal to show its address in".to_owned().into());
    }
    let saves_progress = !options.no_save;
    let progress_file = if saves_progress { challenge_progress::path() } else { None };
    if options.reset {
        if let Some(file) = &progress_file {
            challenge_progress::delete(file)?;
        }
        if !on_a_terminal() {
            return print("Challenge progress has been reset.\n").map(|()| EXIT_OK);
        }
    }

    let progress = match &progress_file {
        Some(file) => challenge_progress::load(file)?,
        None => Progress::default(),
    };
    // If `from_files` is empty, this lists the built-in challenges.
    let mut challenges = retryscope_screen::internal::challenges(from_files, progress);
    challenges.is_kept = saves_progress;
    if !on_a_terminal() {
        // Only the built-in challenges are grouped under headings.
        let headings = if options.files.is_empty() { HEADINGS.as_slice() } else { &[] };
        return print(&list(&challenges, headings)).map(|()| EXIT_OK);
    }

    // The app always needs a run, even though it opens on the list of challenges.
    let placeholder = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[0].clone());
    let look = appearance(&options.display);
    let mut app = App::new(&placeholder, LessonState::built_in(), look).map_err(|error| error.to_string())?;
    app.show_challenges(challenges);
    if let Some(room) = &options.room {
        room::open_seats(room, &mut app)?;
    }
    terminal::run_walkthrough(&mut runtime_with_saving(app), &options.display)
}

/// The numbered challenges with their instructions. Each heading comes with the index of its first challenge.
fn list(challenges: &Challenges, headings: &[(usize, &str)]) -> String {
    let mut text = String::new();
    for (index, (challenge, is_optimal_if_solved)) in challenges.each().enumerate() {
        if let Some((_, heading)) = headings.iter().find(|(first, _)| *first == index) {
            _ = writeln!(text, "{}{heading}", if index > 0 { "\n" } else { "" });
        }
        let done = match is_optimal_if_solved {
            Some(true) => " (done, optimal)",
            Some(false) => " (done)",
            None => "",
        };
        _ = writeln!(text, "{}. {}: {}{done}\n  {}", index + 1, challenge.kind.word(), challenge.name, challenge.ask);
    }
    text
}

fn read_challenges(files: &[PathBuf]) -> Result<Vec<ChallengeSpec>, Failure> {
    let all = input::read_all(files, input::read_challenge_spec)?;

    // Progress is saved by name, so names must be unique.
    for (index, spec) in all.iter().enumerate() {
        let name = &spec.challenge().name;
        if all[..index].iter().any(|earlier| earlier.challenge().name == *name) {
            let file = input::shown(&files[index]);
            let problem = format!("{file}: name: found \"{name}\" again, allowed: a unique name for each challenge");
            return Err(problem.into());
        }
    }
    Ok(all)
}

fn check(files: &[PathBuf]) -> Result<u8, Failure> {
    let mut failed = false;
    for (file, spec) in files.iter().zip(read_challenges(files)?) {
        let file = input::shown(file);
        for warning in spec.challenge().warnings() {
            warn(&format!("{file}: {warning}"));
        }
        match solution::solve(&spec) {
            Ok(solution) => print(&format!("pass  {file}: {solution}\n"))?,
            Err(problem) => {
                failed = true;
                print(&format!("FAIL  {file}: {problem}\n"))?;
            }
        }
    }
    Ok(if failed { EXIT_FAILED } else { EXIT_OK })
}
