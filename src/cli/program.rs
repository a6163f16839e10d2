//! The top-level parser and the program's entry point.

use std::ffi::OsString;
use std::process::ExitCode;
use std::{panic, thread};

use clap::{FromArgMatches as _, Parser};

use super::output::Failure;
use super::screen::{self, WalkthroughArgs};
use super::subcommand::{Clock, Command, SystemClock};
use super::{help, parse};

/// What Linux and macOS give a main thread. Windows gives it only 1 MiB, and an unoptimised parser takes most of that.
const STACK_BYTES: usize = 8 << 20;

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
    ExitCode::from(run_program(std::env::args_os().collect(), &SystemClock))
}

/// Runs the program, and returns its exit status. `arguments` start with the program's name.
pub fn run_program(arguments: Vec<OsString>, guard_clock: &'static dyn Clock) -> u8 {
    retryscope_platform::signals::init();
    let run_and_report = move || run(arguments, guard_clock).unwrap_or_else(Failure::print_and_return_status);

    // The system fixes the size of the main thread's stack, so the program runs on a thread of its own.
    match thread::Builder::new().name("program".to_owned()).stack_size(STACK_BYTES).spawn(run_and_report.clone()) {
        Ok(program) => program.join().unwrap_or_else(|payload| panic::resume_unwind(payload)),
        // The system allows no more threads, but most commands need none.
        Err(_) => run_and_report(),
    }
}

fn run(arguments: Vec<OsString>, guard_clock: &'static dyn Clock) -> Result<u8, Failure> {
    let matches = parse::parse(command(), arguments).map_err(Failure::Usage)?;
    let arguments = Arguments::from_arg_matches(&matches).map_err(Failure::Usage)?;
    match arguments.command {
        Some(command) => command.run(guard_clock),
        None => screen::walkthrough(&arguments.walkthrough),
    }
}
