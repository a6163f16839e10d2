//! The released options of `explore`, `odds` and `study`.

use std::path::PathBuf;

// This attribute only informs the reader, because Rust does not warn about a deprecated re-export.
// A type alias would warn, but would break `use Asked::All`.
#[deprecated = "use `FaultSelector`"]
pub use FaultSelector as Asked;
use clap::Args;
use retryscope_core::model::{Contract, SimDuration, Strategy};
use retryscope_core::search::{Bounds, Forbid};

use crate::cli::commands;
pub use crate::cli::explore::FaultSelector;
use crate::cli::explore::{self, ExploreArgs, outcomes_help};
use crate::cli::odds::{self, OddsArgs};
use crate::cli::output::Failure;
use crate::cli::presets::{preset_parser, strategy_parser};
use crate::cli::values::{CiFormat, Format};

#[derive(Debug, Args)]
#[deprecated = "run the program, or call `cli::main`"]
pub struct Explore {
    /// Scenario files to search, ignoring their faults (- for stdin)
    #[arg(value_name = "FILE", conflicts_with_all = ["strategy", "contract", "scenario", "table"])]
    pub files: Vec<PathBuf>,
    /// Retry strategy [default: verify-then-retry]
    #[arg(long, value_name = "STRATEGY", value_parser = strategy_parser())]
    pub strategy: Option<Strategy>,
    /// Service contract [default: keyed]
    #[arg(long, value_name = "CONTRACT", value_parser = preset_parser::<Contract>())]
    pub contract: Option<Contract>,
    /// Scenario file, the same as FILE
    #[arg(long, value_name = "FILE", conflicts_with_all = ["strategy", "contract"])]
    pub scenario: Option<PathBuf>,
    /// Inject into the first N calls and lookups
    ///
    /// 1 to 100.
    #[arg(long, value_name = "N", default_value_t = 4, help_heading = "Search bounds",
          value_parser = clap::value_parser!(u32).range(1..=i64::from(Bounds::CALLS_MAX)))]
    pub calls: u32,
    /// Maximum faults per plan, 0 to 8
    #[arg(long, value_name = "N", default_value_t = 3, help_heading = "Search bounds",
          value_parser = clap::value_parser!(u32).range(0..=i64::from(Bounds::FAULTS_MAX)))]
    pub faults: u32,
    /// Fault kinds to inject, comma-separated, or all
    #[arg(long, value_name = "NAMES", value_delimiter = ',', long_help = outcomes_help(), help_heading = "Search bounds")]
    pub outcomes: Vec<FaultSelector>,
    /// Try only these delays, such as 90s,5m
    ///
    /// By default, every delay that changes the order of events is tried.
    #[arg(long, value_name = "TIMES", help_heading = "Search bounds", value_delimiter = ',')]
    pub delays: Vec<SimDuration>,
    /// Jittered backoff delays to search
    ///
    /// The first N are tried at every significant length, and later ones use the scenario's seed. 0 to 16.
    #[arg(long, value_name = "N", default_value_t = 4, help_heading = "Search bounds",
          value_parser = clap::value_parser!(u32).range(0..=i64::from(Bounds::PAUSES_MAX)))]
    pub pauses: u32,
    /// Outcomes that fail the search
    ///
    /// Comma-separated: duplicate, missing, or an outcome name. [default: duplicate,false-success]
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub forbid: Vec<Forbid>,
    /// Output format
    #[arg(long, value_name = "FORMAT", default_value = "text", help_heading = "Output")]
    pub format: CiFormat,
    /// Save the counterexample as a scenario file
    #[arg(long, value_name = "FILE", help_heading = "Output")]
    pub out: Option<PathBuf>,
    /// Allow very large searches, and overwrite --out
    #[arg(long)]
    pub force: bool,
    /// Threads, 1 to 1,024 [default: one per core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1_024))]
    pub jobs: Option<u16>,
    /// Print results for all preset strategies and contracts
    #[arg(long, conflicts_with_all = ["strategy", "contract", "scenario", "calls", "faults", "outcomes", "delays", "pauses", "forbid", "out"])]
    pub table: bool,
}

#[deprecated = "run the program, or call `cli::main`"]
pub fn explore(options: &Explore) -> Result<u8, Failure> {
    explore::run(&ExploreArgs {
        files: options.files.clone(),
        no_copies: false,
        details: true,
        strategy: options.strategy.clone(),
        contract: options.contract.clone(),
        scenario: options.scenario.clone(),
        calls: Some(options.calls),
        faults: Some(options.faults),
        selected_faults: options.outcomes.clone(),
        delays: options.delays.clone(),
        pauses: Some(options.pauses),
        forbid: options.forbid.clone(),
        format: options.format,
        out: options.out.clone(),
        force: options.force,
        jobs: options.jobs,
        table: options.table,
    })
}

#[derive(Debug, Args)]
#[deprecated = "run the program, or call `cli::main`"]
pub struct OddsOf {
    /// Scenario file; its fault is ignored
    #[arg(value_name = "FILE", conflicts_with_all = ["strategy", "contract", "scenario"])]
    pub file: Option<PathBuf>,
    /// Strategies to compare [default: the four main presets]
    #[arg(long, value_name = "STRATEGY", value_delimiter = ',', value_parser = strategy_parser())]
    pub strategy: Vec<Strategy>,
    /// Service contract [default: keyed]
    #[arg(long, value_name = "CONTRACT", value_parser = preset_parser::<Contract>())]
    pub contract: Option<Contract>,
    /// Scenario file, the same as FILE
    #[arg(long, value_name = "FILE", conflicts_with_all = ["strategy", "contract"])]
    pub scenario: Option<PathBuf>,
    /// JSON file of fault probabilities
    #[arg(long, value_name = "FILE")]
    pub odds: Option<PathBuf>,
    /// Sample N runs instead of enumerating
    ///
    /// 1 to 1,000,000,000.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=1_000_000_000))]
    pub samples: Option<u64>,
    /// Random seed for --samples
    #[arg(long, value_name = "N", default_value_t = 0, requires = "samples")]
    pub seed: u32,
    /// Output format
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    pub format: Format,
    /// Threads, 1 to 1,024 [default: one per core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1_024))]
    pub jobs: Option<u16>,
}

#[deprecated = "run the program, or call `cli::main`"]
pub fn odds_of(options: &OddsOf) -> Result<u8, Failure> {
    odds::run(&OddsArgs {
        file: options.file.clone(),
        strategy: options.strategy.clone(),
        contract: options.contract.clone(),
        scenario: options.scenario.clone(),
        odds: options.odds.clone(),
        samples: options.samples,
        seed: options.seed,
        format: options.format,
        jobs: options.jobs,
    })
}

#[deprecated = "use `report::study`"]
pub fn study(format: Format) -> String {
    commands::study(format)
}
