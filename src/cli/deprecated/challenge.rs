//! The released options of `challenge`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use crate::cli::challenge::{ChallengeArgs, ChallengeSubcommand, run};
use crate::cli::output::Failure;
use crate::cli::values::LookOptions;

#[derive(Debug, Default, Args)]
#[command(args_conflicts_with_subcommands = true)]
#[deprecated = "run the program, or call `cli::main`"]
pub struct ChallengeOptions {
    /// Without a subcommand, the list of challenges opens.
    #[command(subcommand)]
    pub command: Option<ChallengeCommand>,
    /// Challenge files to play instead of the built-in ones
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Delete saved progress
    #[arg(long)]
    pub reset: bool,
    /// Do not load or save progress
    #[arg(long, conflicts_with = "reset")]
    pub no_save: bool,
    #[command(flatten)]
    pub look: LookOptions,
}

#[derive(Debug, Subcommand)]
#[deprecated = "run the program, or call `cli::main`"]
pub enum ChallengeCommand {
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

#[deprecated = "run the program, or call `cli::main`"]
pub fn open(options: &ChallengeOptions) -> Result<u8, Failure> {
    let command = options.command.as_ref().map(|command| match command {
        ChallengeCommand::New => ChallengeSubcommand::New,
        ChallengeCommand::Schema => ChallengeSubcommand::Schema,
        ChallengeCommand::Check { files } => ChallengeSubcommand::Check { files: files.clone() },
    });
    run(&ChallengeArgs {
        room: None,
        command,
        files: options.files.clone(),
        reset: options.reset,
        no_save: options.no_save,
        display: options.look.clone(),
    })
}
