//! The command line: argument types here, and one module per command.

pub mod advise;
pub mod challenge;
mod challenge_progress;
pub mod commands;
mod deprecated;
pub mod evidence;
mod examples;
pub mod export;
mod help;
pub mod import;
pub mod input;
pub mod interrupt;
pub mod lab;
mod lab_screen;
mod out;
pub mod output;
pub mod pages;
mod parse;
mod probe;
mod program;
pub mod progress;
mod quick_save;
pub mod quiz;
mod quiz_results;
pub mod room;
pub mod screen;
mod terminal;
pub mod values;

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::error::Error;
use clap::{Args, FromArgMatches as _, Parser, Subcommand};
use input::Kind;
pub use program::main;
use values::{CiFormat, Format, LookOptions, SetOptions, SummaryFormat, Which, named};

use crate::model::task::Name;
use crate::model::{Contract, Time};

/// The walkthrough options, or one of the subcommands in [`Command`].
#[derive(Debug, Parser)]
#[command(name = "retryscope", version, after_help = examples::PROGRAM, args_conflicts_with_subcommands = true)]
#[command(max_term_width = 110, disable_help_subcommand = true)]
pub struct Cli {
    #[command(flatten)]
    pub screen: Screen,
    #[command(subcommand)]
    pub command: Option<Command>,
}

#[derive(Debug, Args)]
pub struct Screen {
    #[command(flatten)]
    pub which: Which,
    /// Start on the summary
    #[arg(long, conflicts_with_all = ["lesson", "kiosk"])]
    pub matrix: bool,
    #[command(flatten)]
    pub sets: SetOptions,
    /// Start at this time, such as 00:37 or 37s
    #[arg(long, value_name = "TIME")]
    pub at: Option<Time>,
    /// Present this lesson file
    #[arg(long, value_name = "FILE")]
    pub lesson: Option<PathBuf>,
    /// Skip the optional chapters
    #[arg(long, conflicts_with = "matrix")]
    pub short: bool,
    /// Autoplay the lesson until a key is pressed
    #[arg(long = "loop")]
    pub kiosk: bool,
    #[command(flatten)]
    pub room: room::RoomOptions,
    #[command(flatten)]
    pub look: LookOptions,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Print the outcome of each strategy under each fault
    #[command(after_help = examples::SUMMARY)]
    Summary {
        #[command(flatten)]
        sets: Box<SetOptions>,
        /// Scenario to add to the table and take the settings from
        #[arg(value_name = "FILE", conflicts_with_all = ["contract", "scenario"])]
        file: Option<PathBuf>,
        /// The service's idempotency contract [default: keyed]
        #[arg(long, value_name = "CONTRACT", value_parser = named::<Contract>())]
        contract: Option<Contract>,
        /// The same as FILE
        #[arg(long, value_name = "FILE", conflicts_with = "contract")]
        scenario: Option<PathBuf>,
        /// Output format
        #[arg(long, value_name = "FORMAT", default_value = "text")]
        format: SummaryFormat,
    },
    /// Print one simulated run, event by event
    #[command(after_help = examples::RUN)]
    Run {
        #[command(flatten)]
        which: Box<Which>,
        /// Output format
        #[arg(long, value_name = "FORMAT", default_value = "text")]
        format: Format,
    },
    /// Check the outcome of scenarios or lab records
    #[command(after_help = examples::CHECK)]
    Check {
        /// Scenarios or lab records (- for standard input)
        #[arg(value_name = "FILE", required = true)]
        files: Vec<PathBuf>,
        /// Treat warnings as failures
        #[arg(long)]
        strict: bool,
        /// Output format
        #[arg(long, value_name = "FORMAT", default_value = "text")]
        format: CiFormat,
    },
    /// Print the JSON Schema of a scenario file
    Schema,
    /// List the scenario fields, with values and defaults
    #[command(after_help = examples::FIELDS)]
    Fields {
        /// Show only this field, such as strategy.key
        #[arg(value_name = "NAME")]
        name: Option<String>,
    },
    /// Create a scenario file
    Scenario {
        #[command(subcommand)]
        command: ScenarioCommand,
    },
    /// List real-world incidents and their simulated outcomes
    Cases {
        /// Output format
        #[arg(long, value_name = "FORMAT", default_value = "text")]
        format: Format,
    },
    /// Derive the idempotency key for a tool call
    #[command(after_help = examples::KEY)]
    Key {
        /// Task ID, the same for every attempt
        #[arg(long, value_name = "ID", value_parser = Name::new)]
        task: Name,
        /// The tool's name
        #[arg(long, value_name = "NAME", value_parser = Name::new)]
        tool: Name,
        /// The tool's arguments, a JSON object
        #[arg(long, value_name = "JSON")]
        args: String,
    },
    /// Create or validate a lesson file
    #[command(subcommand, after_help = examples::LESSON)]
    Lesson(LessonCommand),
    /// Solve exercises: break a strategy or fix a policy
    #[command(after_help = examples::CHALLENGE)]
    Challenge(challenge::ChallengeOptions),
    /// Answer ten questions about your system and get advice
    #[command(after_help = advise::EXAMPLES)]
    Advise(Box<advise::AdviseOptions>),
    /// Run a quiz before and after a workshop
    #[command(after_help = examples::QUIZ)]
    Quiz(Box<quiz::QuizOptions>),
    /// Show speaker notes in a second terminal
    Notes {
        #[command(flatten)]
        look: LookOptions,
    },
    /// Test a retry policy against every fault plan within bounds
    #[command(after_help = examples::EXPLORE)]
    Explore(Box<evidence::Explore>),
    /// Compute the probability of each outcome
    #[command(after_help = examples::ODDS)]
    Odds(Box<evidence::OddsOf>),
    /// Test a client: inject faults from a mock API or a proxy
    #[command(after_help = examples::LAB)]
    Lab(Box<lab::LabOptions>),
    /// Find duplicates in agent transcripts, traces and logs
    #[command(after_help = import::EXAMPLES)]
    Import(Box<import::Import>),
    /// Compare the model with a published study of agent retries
    Study {
        /// Output format
        #[arg(long, value_name = "FORMAT", default_value = "text")]
        format: Format,
    },
    /// Export a run as HTML, SVG, a recording, a trace or a table
    #[command(after_help = export::EXAMPLES)]
    Export(Box<export::Export>),
    /// Print a completion script for a shell
    Completions {
        /// The shell
        #[arg(value_name = "SHELL")]
        shell: clap_complete::Shell,
    },
    /// Print the man page (retryscope man | man -l -)
    Man,
}

#[derive(Debug, Subcommand)]
pub enum LessonCommand {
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

#[derive(Clone, Copy, Debug, Subcommand)]
pub enum ScenarioCommand {
    /// Print a starter scenario that fails `check` until you fix it
    New {
        /// Use an email instead of a payment
        #[arg(long)]
        email: bool,
    },
}

impl Cli {
    /// Parses the command line. Errors are safe to print, whatever the arguments contain.
    pub fn read(args: impl IntoIterator<Item = OsString>) -> Result<Self, Error> {
        Self::from_arg_matches(&parse::parse(help::command::<Self>(), args)?)
    }
}

impl Screen {
    /// The lesson file to present, or `None` for the built-in lesson.
    pub fn lesson(&self) -> Option<&Path> {
        let is_lesson = |(file, kind)| (kind == Kind::Lesson).then_some(file);
        self.lesson.as_deref().or_else(|| self.which.file().and_then(is_lesson))
    }

    /// Whether the options select a run instead of the lesson.
    pub fn asks_for_a_run(&self) -> bool {
        let which = &self.which;
        let run = which.strategy.is_some() || which.fault.is_some() || self.at.is_some();
        let run = run || which.file().is_some_and(|(_, kind)| kind != Kind::Lesson);
        run || which.contract.is_some() || self.asks_for_the_matrix()
    }

    pub const fn asks_for_the_matrix(&self) -> bool {
        self.matrix || !self.sets.strategies.is_empty() || !self.sets.faults.is_empty()
    }
}
