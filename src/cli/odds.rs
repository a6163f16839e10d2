//! `odds`: computes the probability of each outcome. An interrupted search prints its partial result.
//!
//! The input is the *chances* of the faults, such as 0.01 for a lost request. The report has one row for each policy.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use clap::Args;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Contract, Fault, Strategy};
use retryscope_core::report;
use retryscope_core::report::odds::Row;
use retryscope_core::search::Chances;
use retryscope_core::search::odds::USUAL_CUT as UNLIKELY_BELOW;

use super::interrupt::INTERRUPTED;
use super::output::{EXIT_OK, Failure, print};
use super::presets::{preset_parser, spec_from_presets};
use super::progress::Progress;
use super::values::Format;
use super::{input, interrupt, progress};

#[derive(Debug, Args)]
pub(super) struct OddsArgs {
    /// Scenario file; its fault is ignored
    #[arg(value_name = "FILE", conflicts_with_all = ["strategy", "contract", "scenario"])]
    pub(super) file: Option<PathBuf>,
    /// Strategies to compare [default: the four main presets]
    #[arg(long, value_name = "STRATEGY", value_delimiter = ',', value_parser = preset_parser::<Strategy>())]
    pub(super) strategy: Vec<Strategy>,
    /// Service contract [default: keyed]
    #[arg(long, value_name = "CONTRACT", value_parser = preset_parser::<Contract>())]
    pub(super) contract: Option<Contract>,
    /// Scenario file, the same as FILE
    #[arg(long, value_name = "FILE", conflicts_with_all = ["strategy", "contract"])]
    pub(super) scenario: Option<PathBuf>,
    /// JSON file of fault probabilities
    #[arg(long, value_name = "FILE")]
    pub(super) odds: Option<PathBuf>,
    /// Sample N runs instead of enumerating
    ///
    /// 1 to 1,000,000,000.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=1_000_000_000))]
    pub(super) samples: Option<u64>,
    /// Random seed for --samples
    #[arg(long, value_name = "N", default_value_t = 0, requires = "samples")]
    pub(super) seed: u32,
    /// Output format
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    pub(super) format: Format,
    /// Threads, 1 to 1,024 [default: one per core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1_024))]
    pub(super) jobs: Option<u16>,
}

pub(super) fn run(args: &OddsArgs) -> Result<u8, Failure> {
    let specs = args.specs()?;
    let chances = match &args.odds {
        None => Chances::default(),
        Some(file) => {
            let text = input::text(file)?;
            Chances::from_json(&text).map_err(|errors| input::in_file(file, errors))?
        }
    };

    progress::start_thread_pool(args.jobs)?;
    let stop = interrupt::flag()?;
    let file_name = args.file().map(input::shown);
    let file = file_name.as_deref();
    let rows = progress::with_bar(file.unwrap_or("odds"), |progress| args.rows(&specs, &chances, progress, &stop))?;

    // All policies have the same contract, and a file gives only one policy.
    let first_spec = &specs[0];
    let partial = stop.load(Ordering::Relaxed);
    let odds = report::odds::OddsReport {
        file,
        contract: &first_spec.settings().contract.name,
        chances: &chances,
        assumed: args.odds.is_none(),
        rows: &rows,
        partial,
    };
    // The report on a file also describes its key, service and circumstances.
    let setup = if file.is_some() { Some(first_spec.describe_setup()) } else { None };
    let text = match args.format {
        Format::Text => report::odds::text(&odds, setup.as_ref()),
        Format::Json => report::odds::json(&odds, setup.as_ref()),
    };
    print(&text)?;
    Ok(if partial { INTERRUPTED } else { EXIT_OK })
}

impl OddsArgs {
    /// The probabilities for each policy, until `stop` is set.
    ///
    /// With `--samples`, they are estimated from random runs. Otherwise the likely combinations of faults are
    /// enumerated, and the unlikely ones are approximated. The threshold between the two starts at the probability
    /// `UNLIKELY_BELOW`, and rises if the work grows too large.
    fn rows(
        &self,
        specs: &[RunSpec],
        chances: &Chances,
        progress: &Progress,
        stop: &AtomicBool,
    ) -> Result<Vec<Row>, String> {
        let mut rows = Vec::new();
        for spec in specs {
            if stop.load(Ordering::Relaxed) {
                break;
            }
            let (done, total) = (rows.len(), specs.len());
            progress.set(done, total);

            let strategy = &spec.settings().strategy;
            let row = if let Some(runs) = self.samples {
                Row::sampled(strategy, spec.sample(chances, runs, self.seed, stop))
            } else {
                match spec.odds_within_work_limit(chances, UNLIKELY_BELOW, stop) {
                    Some(Ok(odds)) => Row::exact(strategy, odds),
                    Some(Err(error)) => {
                        return Err(input::prefix_with_file_name(self.file(), &format!("{}: {error}", strategy.name)));
                    }
                    // Ctrl-C came before the first result.
                    None => continue,
                }
            };
            rows.push(row);
        }
        Ok(rows)
    }

    fn file(&self) -> Option<&Path> {
        self.file.as_deref().or(self.scenario.as_deref())
    }

    /// The policies to compare: the file's, or one for each strategy. There is always at least one.
    fn specs(&self) -> Result<Vec<RunSpec>, String> {
        if let Some(file) = self.file() {
            return Ok(vec![input::read_spec(file)?]);
        }
        let strategies = if self.strategy.is_empty() { Strategy::presets().to_vec() } else { self.strategy.clone() };
        strategies
            .into_iter()
            .map(|strategy| spec_from_presets(Some(strategy), Fault::preset("none"), self.contract.as_ref()))
            .collect()
    }
}
