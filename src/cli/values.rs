//! Options shared by several commands.
//!
//! [`Which`] selects one run, from a file or from presets. [`SetOptions`] selects the strategies and faults of a
//! summary, and [`LookOptions`] the theme. A *preset* is a built-in strategy, fault or contract, such as `lost-ack`.
//!
//! The released types `Strategy` and `Scenario` cannot hold a pinned or hashed key, but `Policy` and `RunSpec` can. So
//! `--strategy hashed-key` finds the `Policy` of that name, and stores only its `Strategy`. When the run is built,
//! [`RunSpec::of_presets`] recognises the preset and restores its key.

use std::path::{Path, PathBuf};

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueEnum};
use retryscope_core::internal::spec::{Policy, RunSpec};
use retryscope_core::model::by_name::Preset;
use retryscope_core::model::{Contract, Fault, Scenario, Strategy};
use retryscope_core::trace::Trace;

use super::input::{self, Kind};
use crate::tui::theme::Theme;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Plain text
    Text,
    /// JSON
    Json,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum CiFormat {
    /// Plain text
    Text,
    /// JSON
    Json,
    #[value(help = "JUnit XML for CI")]
    Junit,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum SummaryFormat {
    /// Plain text
    Text,
    /// JSON
    Json,
    /// Markdown
    Markdown,
}

#[derive(Clone, Debug, Default, Args)]
pub struct LookOptions {
    /// Colours.
    #[arg(long, value_name = "THEME", help = "Colour theme [default: like the terminal; mono if NO_COLOR is set]")]
    pub theme: Option<Theme>,
    /// Draw with ASCII characters only
    #[arg(long)]
    pub ascii: bool,
}

#[derive(Clone, Debug, Default, Args)]
pub struct SetOptions {
    /// Strategies to compare, or all [default: the main four]
    #[arg(long, value_name = "STRATEGY,...", value_delimiter = ',', value_parser = preset_or_all_parser::<Policy>())]
    pub strategies: Vec<String>,
    /// Faults to compare, or all [default: the main four]
    #[arg(long, value_name = "FAULT,...", value_delimiter = ',', value_parser = preset_or_all_parser::<Fault>())]
    pub faults: Vec<String>,
}

#[derive(Clone, Debug, Args)]
pub struct Which {
    /// Scenario or recorded run
    #[arg(value_name = "FILE", conflicts_with_all = ["strategy", "fault", "contract", "scenario", "open"])]
    pub file: Option<PathBuf>,
    /// Retry strategy [default: verify-then-retry]
    #[arg(long, value_name = "STRATEGY", value_parser = strategy_parser())]
    pub strategy: Option<Strategy>,
    /// Fault to inject [default: late-commit]
    #[arg(long, value_name = "FAULT", value_parser = preset_parser::<Fault>())]
    pub fault: Option<Fault>,
    /// The service's idempotency contract [default: keyed]
    #[arg(long, value_name = "CONTRACT", value_parser = preset_parser::<Contract>())]
    pub contract: Option<Contract>,
    /// Read a scenario file
    #[arg(long, value_name = "FILE", conflicts_with_all = ["strategy", "fault", "contract"])]
    pub scenario: Option<PathBuf>,
    /// Read a recorded run, such as from `lab --out`
    #[arg(long, value_name = "FILE", conflicts_with_all = ["strategy", "fault", "contract", "scenario"])]
    pub open: Option<PathBuf>,
}

impl Which {
    /// The selected file and its kind.
    pub fn file(&self) -> Option<(&Path, Kind)> {
        if let Some(file) = self.scenario.as_deref() {
            return Some((file, Kind::Scenario));
        }
        if let Some(file) = self.open.as_deref() {
            return Some((file, Kind::Record));
        }
        let file = self.file.as_deref()?;
        Some((file, input::kind(file)))
    }

    /// Simulates or loads the selected run.
    pub fn run(&self) -> Result<Trace, String> {
        match self.file() {
            Some((file, Kind::Record)) => input::record(file),
            Some((file, _)) => input::run(file),
            None => self.spec_from_presets()?.simulate().map_err(|error| error.to_string()),
        }
    }

    /// Like `run`, but `--strategy pinned-intent-key` becomes `pinned-key`, which saves its key in a record. That makes
    /// the run match the fourth column of the summary screen.
    pub(super) fn trace_for_screen(&self) -> Result<Trace, String> {
        if self.file().is_some() {
            return self.run();
        }
        let spec = self.spec_from_presets()?;
        let chosen_strategy = &spec.base_scenario().strategy;
        spec.with_summary_strategy(chosen_strategy).simulate().map_err(|error| error.to_string())
    }

    /// The run that `--strategy`, `--fault` and `--contract` select.
    pub(super) fn spec_from_presets(&self) -> Result<RunSpec, String> {
        spec_from_presets(self.strategy.clone(), self.fault.clone(), self.contract.as_ref())
    }
}

/// Builds a run from presets. The defaults are verify-then-retry and late-commit.
pub(super) fn spec_from_presets(
    strategy: Option<Strategy>,
    fault: Option<Fault>,
    contract: Option<&Contract>,
) -> Result<RunSpec, String> {
    let strategy = strategy.or_else(|| Strategy::preset("verify-then-retry")).expect("a preset");
    let fault = fault.or_else(|| Fault::preset("late-commit")).expect("a preset");
    let scenario = Scenario { contract: contract.cloned().unwrap_or_default(), ..Scenario::new(strategy, fault) };
    scenario.check().map_err(|errors| errors.to_string())?;
    Ok(RunSpec::of_presets(scenario))
}

impl SetOptions {
    /// The selected strategies without duplicates, or the main four.
    pub fn strategies(&self) -> Vec<Strategy> {
        if self.strategies.is_empty() {
            return Strategy::presets().to_vec();
        }
        // As in earlier releases, `all` leaves out `pinned-key` and `hashed-key`, which only `Policy` lists.
        let policies: Vec<Policy> = distinct_presets(&self.strategies, &Strategy::names());
        policies.into_iter().map(|policy| policy.strategy).collect()
    }

    /// The selected faults without duplicates, or the main four.
    pub fn faults(&self) -> Vec<Fault> {
        if self.faults.is_empty() { Fault::presets().to_vec() } else { distinct_presets(&self.faults, &Fault::names()) }
    }

    /// The run whose settings all cells of a summary share, if there is no file.
    ///
    /// If the base has a pinned or hashed key, the summary turns its column `pinned-intent-key` into `pinned-key`. So
    /// a run with neither key is preferred. For `--strategies hashed-key,pinned-intent-key`, the base
    /// has the second strategy, and both columns stay as they were typed.
    pub(super) fn base_run(&self, contract: Option<Contract>) -> Result<RunSpec, String> {
        let first_run = RunSpec::of_presets(self.around(contract, None)?);
        let strategies = self.strategies();
        let first_scenario_only =
            strategies.iter().map(|strategy| first_run.with_preset(strategy)).find(RunSpec::is_scenario_only);
        Ok(first_scenario_only.unwrap_or(first_run))
    }

    /// The base scenario of a summary: the one in `file`, or else the first strategy and fault under `contract`.
    pub fn around(&self, contract: Option<Contract>, file: Option<&Path>) -> Result<Scenario, String> {
        if let Some(file) = file {
            return input::scenario(file);
        }
        let strategy = self.strategies().swap_remove(0);
        let fault = self.faults().swap_remove(0);
        Ok(Scenario { contract: contract.unwrap_or_default(), ..Scenario::new(strategy, fault) })
    }
}

const ALL: &str = "all";

pub(super) fn preset_or_all_parser<T: Preset>() -> PossibleValuesParser {
    PossibleValuesParser::new(T::names().into_iter().chain([ALL]))
}

/// Resolves preset names in order, without duplicates. The name `all` stands for `all_names`.
fn distinct_presets<T: Preset>(names: &[String], all_names: &[&str]) -> Vec<T> {
    let mut presets = Vec::new();
    for name in names {
        let expanded = if name == ALL { all_names } else { &[name.as_str()] };
        for preset in expanded.iter().copied().filter_map(T::named) {
            if !presets.contains(&preset) {
                presets.push(preset);
            }
        }
    }
    presets
}

/// A parser for the names of all strategies, including `pinned-key` and `hashed-key`.
pub(super) fn strategy_parser() -> impl TypedValueParser<Value = Strategy> {
    preset_parser::<Policy>().map(|policy| policy.strategy)
}

/// A parser for preset names.
pub(super) fn preset_parser<T: Preset + Clone + Send + Sync>() -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(T::names()).map(|name| T::named(&name).expect("only names get here"))
}
