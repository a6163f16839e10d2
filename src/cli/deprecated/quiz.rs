//! The released options of `quiz`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use crate::cli::output::Failure;
use crate::cli::quiz::{Form, QuizArgs, QuizSubcommand, run};
use crate::cli::room;
use crate::cli::values::LookOptions;

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
#[deprecated = "run the program, or call `cli::main`"]
pub struct QuizOptions {
    /// Without a subcommand, the quiz starts.
    #[command(subcommand)]
    pub command: Option<QuizCommand>,
    /// Question set: a before the workshop, b after it
    #[arg(long, value_name = "FORM", default_value = "a")]
    pub form: Form,
    /// Save the results to a new file
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Mark the right answers in a printed quiz
    #[arg(long)]
    pub answers: bool,
    #[command(flatten)]
    pub room: room::RoomOptions,
    #[command(flatten)]
    pub look: LookOptions,
}

#[derive(Debug, Subcommand)]
#[deprecated = "run the program, or call `cli::main`"]
pub enum QuizCommand {
    /// Compare two saved results, question by question
    Compare {
        /// Results of the first quiz
        #[arg(value_name = "BEFORE")]
        before: PathBuf,
        /// Results of the second quiz
        #[arg(value_name = "AFTER")]
        after: PathBuf,
    },
}

#[deprecated = "run the program, or call `cli::main`"]
pub fn open(options: &QuizOptions) -> Result<u8, Failure> {
    let command = options.command.as_ref().map(|QuizCommand::Compare { before, after }| QuizSubcommand::Compare {
        before: before.clone(),
        after: after.clone(),
    });
    run(&QuizArgs {
        command,
        form: options.form,
        out: options.out.clone(),
        answers: options.answers,
        room: options.room.clone(),
        display: options.look.clone(),
    })
}
