//! The subcommands, and dispatch to their modules.

use std::path::PathBuf;

use clap::Subcommand;
use retryscope_core::model::task::Name;
use retryscope_core::model::{Contract, Scenario};

use super::input;
use super::output::{EXIT_OK, Failure, print, with_lf_line_endings};
use super::presets::preset_parser;
pub(super) use super::tools::{Clock, SystemClock};
use super::tools::{guard, import, lab, lab_fault_names, probe};
use super::values::{CiFormat, Format, LookOptions, SetOptions, SummaryFormat, Which};
use super::{
    advise, challenge, commands, examples, explore, export, lesson, odds, pages, quiz, screen, starter, summary,
};

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Print the outcome of each strategy under each fault
    #[command(after_help = examples::SUMMARY)]
    Summary {
        #[command(flatten)]
        selected: Box<SetOptions>,
        /// Scenario to add to the table and take the settings from
        #[arg(value_name = "FILE", conflicts_with_all = ["contract", "scenario"])]
        file: Option<PathBuf>,
        /// The service's idempotency contract [default: keyed]
        #[arg(long, value_name = "CONTRACT", value_parser = preset_parser::<Contract>())]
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
        selected_run: Box<Which>,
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
        /// Print every warning, and the whole fix
        #[arg(long)]
        details: bool,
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
        command: ScenarioSubcommand,
    },
    /// List real-world incidents and their simulated outcomes
    Cases {
        /// Output format
        #[arg(long, value_name = "FORMAT", default_value = "text")]
        format: Format,
    },
    /// Derive the idempotency key for a tool call
    #[command(after_help = examples::key())]
    Key {
        /// Task ID, the same for every attempt
        #[arg(long, value_name = "ID", value_parser = Name::new)]
        task: Name,
        /// The tool's name
        #[arg(long, value_name = "NAME", value_parser = Name::new)]
        tool: Name,
        /// The tool's arguments: a JSON object, or @FILE
        #[arg(long, value_name = "JSON")]
        args: String,
    },
    /// Create or validate a lesson file
    #[command(subcommand, after_help = examples::LESSON)]
    Lesson(lesson::LessonSubcommand),
    /// Play the network: break a strategy, or fix one
    #[command(after_help = examples::CHALLENGE)]
    Challenge(challenge::ChallengeArgs),
    /// Answer ten questions about your system and get advice
    #[command(after_help = advise::EXAMPLES)]
    Advise(Box<advise::AdviseArgs>),
    /// Run a quiz before and after a workshop
    #[command(after_help = examples::QUIZ)]
    Quiz(Box<quiz::QuizArgs>),
    /// Show speaker notes in a second terminal
    Notes {
        #[command(flatten)]
        display: LookOptions,
    },
    /// Search for faults that break a simulated retry policy
    #[command(after_help = examples::EXPLORE)]
    Explore(Box<explore::ExploreArgs>),
    /// Compute the probability of each outcome
    #[command(after_help = examples::ODDS)]
    Odds(Box<odds::OddsArgs>),
    /// Test a client: inject faults from a mock API or a proxy
    #[command(after_help = examples::lab(lab_fault_names()))]
    Lab(Box<lab::LabOptions>),
    /// Test how your service or MCP tool handles idempotency keys
    Probe(Box<probe::ProbeArgs>),
    /// Investigate a suspected duplicate in transcripts and traces
    #[command(after_help = import::EXAMPLES)]
    Import(Box<import::ImportArgs>),
    /// Stop an MCP agent's retries from repeating a write
    Guard(Box<guard::GuardArgs>),
    /// Write an agent and a service to fix, with solutions
    #[command(after_help = starter::EXAMPLES)]
    Starter(starter::StarterArgs),
    /// Compare the simulator with a study of agent retries
    Study {
        /// Output format
        #[arg(long, value_name = "FORMAT", default_value = "text")]
        format: Format,
    },
    /// Export a run as HTML, SVG, a recording, a trace or a table
    #[command(after_help = export::EXAMPLES)]
    Export(Box<export::ExportArgs>),
    /// Print a completion script for a shell
    Completions {
        /// The shell
        #[arg(value_name = "SHELL")]
        shell: clap_complete::Shell,
    },
    /// Print the man page (retryscope man | man -l -)
    Man,
}

#[derive(Clone, Copy, Debug, Subcommand)]
pub(super) enum ScenarioSubcommand {
    /// Print a starter scenario that fails `check` until you fix it
    New {
        /// Use an email instead of a payment
        #[arg(long)]
        email: bool,
    },
}

impl Command {
    /// Runs the command and returns its exit status.
    pub(super) fn run(self, guard_clock: &'static dyn Clock) -> Result<u8, Failure> {
        let printed = |text: String| print(&text).map(|()| EXIT_OK);
        match self {
            Self::Summary { selected, file, contract, scenario, format } => {
                let text = match file.or(scenario) {
                    Some(file) => summary::render(&selected, &input::read_spec(&file)?, format)?,
                    None => summary::render_default(&selected, contract, format)?,
                };
                printed(text)
            }
            Self::Run { selected_run, format } => commands::run(&selected_run, format),
            Self::Check { files, strict, details, format } => {
                commands::check_files(&files, commands::CheckFlags { strict, details }, format)
            }
            Self::Schema => printed(with_lf_line_endings(Scenario::SCHEMA)),
            Self::Fields { name } => printed(commands::fields(name.as_deref())?),
            Self::Scenario { command: ScenarioSubcommand::New { email } } => printed(commands::scenario_new(email)),
            Self::Cases { format } => printed(commands::cases(format)?),
            Self::Key { task, tool, args } => printed(commands::key(&task, &tool, &args)?),
            Self::Lesson(command) => lesson::run(&command),
            Self::Challenge(args) => challenge::run(&args),
            Self::Advise(args) => advise::run(&args),
            Self::Quiz(args) => quiz::run(&args),
            Self::Notes { display } => screen::notes(&display),
            Self::Explore(args) => explore::run(&args),
            Self::Odds(args) => odds::run(&args),
            Self::Lab(args) => lab::open(&args),
            Self::Probe(args) => probe::run(&args),
            Self::Import(args) => import::run(&args),
            Self::Guard(args) => guard::run(&args, guard_clock),
            Self::Starter(args) => starter::run(&args),
            Self::Study { format } => printed(commands::study(format)),
            Self::Export(args) => args.write().map(|()| EXIT_OK),
            Self::Completions { shell } => printed(pages::completions(shell)),
            Self::Man => printed(pages::man()),
        }
    }
}
