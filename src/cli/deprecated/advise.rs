//! The released options of `advise`.

use std::path::PathBuf;

use clap::Args;
use retryscope_core::model::Contract;

use crate::cli::advise::{AdviseArgs, answers_help, run};
use crate::cli::output::Failure;
use crate::cli::presets::preset_parser;
use crate::cli::values::{LookOptions, SummaryFormat};

#[derive(Debug, Args)]
#[deprecated = "run the program, or call `cli::main`"]
pub struct AdviseOptions {
    /// Same as --scenario
    #[arg(value_name = "FILE", conflicts_with_all = ["contract", "scenario"])]
    pub file: Option<PathBuf>,
    /// Start from this service contract
    #[arg(long, value_name = "CONTRACT", value_parser = preset_parser::<Contract>())]
    pub contract: Option<Contract>,
    /// Start from a scenario file, ignoring its fault
    #[arg(long, value_name = "FILE", conflicts_with = "contract")]
    pub scenario: Option<PathBuf>,
    /// Answer a question (repeatable; see --help)
    #[arg(long = "answer", value_name = "QUESTION=ANSWER", long_help = answers_help())]
    pub answers: Vec<String>,
    /// Print the advice instead of opening the TUI
    #[arg(long, value_name = "FORMAT")]
    pub format: Option<SummaryFormat>,
    /// Write the recommended scenario to a new file
    #[arg(long, value_name = "FILE")]
    pub scenario_out: Option<PathBuf>,
    /// Overwrite the --scenario-out file
    #[arg(long, requires = "scenario_out")]
    pub force: bool,
    #[command(flatten)]
    pub look: LookOptions,
}

#[deprecated = "run the program, or call `cli::main`"]
pub fn open(options: &AdviseOptions) -> Result<u8, Failure> {
    run(&AdviseArgs {
        file: options.file.clone(),
        contract: options.contract.clone(),
        scenario: options.scenario.clone(),
        answers: options.answers.clone(),
        format: options.format,
        // The released options have no `--details`, so print the whole report.
        details: true,
        scenario_out: options.scenario_out.clone(),
        force: options.force,
        display: options.look.clone(),
    })
}
