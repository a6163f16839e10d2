//! The top-level parser, and dispatch to the commands.

use std::process::ExitCode;

use clap::{ArgMatches, FromArgMatches as _, Parser, Subcommand};

use super::output::{Failure, print, with_lf};
use super::{
    Command, LessonCommand, ScenarioCommand, Screen, advise, challenge, commands, evidence, export, help, import, lab,
    pages, parse, probe, quiz, screen,
};
use crate::lesson;
use crate::model::Scenario;

#[derive(Debug, Parser)]
struct Arguments {
    #[command(flatten)]
    screen: Screen,
    #[command(subcommand)]
    command: Option<AnyCommand>,
}

// `Command` is public and exhaustive, so a new variant would break its users. New commands go here.
#[derive(Debug, Subcommand)]
enum AnyCommand {
    #[command(flatten)]
    Public(Box<Command>),
    /// Test how your HTTP service handles idempotency keys
    Probe(Box<probe::ProbeArgs>),
}

/// The complete parser.
pub(super) fn command() -> clap::Command {
    help::command::<Arguments>()
        .mut_subcommand("export", |command| command.arg(export::animate_option()))
        .mut_subcommand("import", import::with_more_options)
}

/// Runs the program with the arguments of this process.
pub fn main() -> ExitCode {
    retryscope_platform::signals::init();
    let matches = parse::parse(command(), std::env::args_os()).map_err(Failure::Usage);
    ExitCode::from(matches.and_then(|matches| dispatch(&matches)).unwrap_or_else(Failure::tell))
}

/// Runs the chosen command and returns its exit status.
fn dispatch(matches: &ArgMatches) -> Result<u8, Failure> {
    let arguments = Arguments::from_arg_matches(matches).map_err(Failure::Usage)?;
    match arguments.command {
        None => screen::open(&arguments.screen),
        Some(AnyCommand::Public(command)) => run(*command, matches),
        Some(AnyCommand::Probe(args)) => probe::run(&args),
    }
}

fn run(command: Command, matches: &ArgMatches) -> Result<u8, Failure> {
    let text = match command {
        Command::Notes { look } => return screen::notes(&look),
        Command::Check { files, strict, format } => return commands::check(&files, strict, format),
        Command::Lesson(LessonCommand::Check { file }) => return commands::lesson_check(&file),
        Command::Quiz(options) => return quiz::open(&options),
        Command::Advise(options) => return advise::open(&options),
        Command::Challenge(options) => return challenge::open(&options),
        Command::Lesson(LessonCommand::New) => with_lf(lesson::starter()),
        Command::Explore(options) => return evidence::explore(&options),
        Command::Odds(options) => return evidence::odds_of(&options),
        Command::Lab(options) => return lab::open(&options),
        Command::Import(options) => {
            let matches = matches.subcommand().map_or(matches, |(_, matches)| matches);
            return import::run(&options, &import::MoreOptions::from_arg_matches(matches).map_err(Failure::Usage)?);
        }
        Command::Export(options) => {
            let animate = matches.subcommand().is_some_and(|(_, matches)| matches.get_flag(export::ANIMATE));
            return export::ExportJob { options: &options, animate }.write().map(|()| 0);
        }
        Command::Study { format } => evidence::study(format),
        Command::Summary { sets, file, contract, scenario, format } => {
            commands::summary(&sets, sets.around(contract, file.or(scenario).as_deref())?, format)?
        }
        Command::Run { which, format } => return commands::run(&which, format),
        Command::Schema => with_lf(Scenario::SCHEMA),
        Command::Fields { name } => commands::fields(name.as_deref())?,
        Command::Scenario { command: ScenarioCommand::New { email } } => commands::scenario_new(email),
        Command::Cases { format } => commands::cases(format)?,
        Command::Key { task, tool, args } => commands::key(&task, &tool, &args)?,
        Command::Completions { shell } => pages::completions(shell),
        Command::Man => pages::man(),
    };
    print(&text).map(|()| 0)
}
