//! The top-level parser and the program's entry point.

use std::process::ExitCode;

use clap::{FromArgMatches as _, Parser};

use super::output::Failure;
use super::screen::{self, WalkthroughArgs};
use super::subcommand::Command;
use super::{help, parse};

#[derive(Debug, Parser)]
struct Arguments {
    #[command(flatten)]
    walkthrough: WalkthroughArgs,
    #[command(subcommand)]
    command: Option<Command>,
}

/// The complete parser.
pub(super) fn command() -> clap::Command {
    help::command::<Arguments>()
}

/// Runs the program with the arguments of this process.
pub fn main() -> ExitCode {
    retryscope_platform::signals::init();
    ExitCode::from(run().unwrap_or_else(Failure::print_and_return_status))
}

fn run() -> Result<u8, Failure> {
    let matches = parse::parse(command(), std::env::args_os()).map_err(Failure::Usage)?;
    let arguments = Arguments::from_arg_matches(&matches).map_err(Failure::Usage)?;
    match arguments.command {
        Some(command) => command.run(),
        None => screen::walkthrough(&arguments.walkthrough),
    }
}
