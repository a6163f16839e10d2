//! Options shared by several commands.
//!
//! [`Which`] selects one run, from a file or from presets. [`SetOptions`] selects the strategies and faults of a
//! summary, and [`LookOptions`] the theme.

use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use retryscope_core::model::by_name::Preset;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Contract, Fault, Scenario, Strategy};
use retryscope_core::trace::Trace;
use retryscope_screen::theme::Theme;

use super::input::{self, Kind};
use super::presets::{distinct_presets, preset_or_all_parser, preset_parser, spec_from_presets};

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
    #[arg(long, value_name = "STRATEGY,...", value_delimiter = ',', value_parser = preset_or_all_parser::<Strategy>())]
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
    #[arg(long, value_name = "STRATEGY", value_parser = preset_parser::<Strategy>())]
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
    /// The selected file, and what it holds, such as a scenario or a recorded run.
    pub fn file(&self) -> Option<(&Path, Kind)> {
        if let Some(file) = self.scenario.as_deref() {
            return Some((file, Kind::Scenario));
        }
        if let Some(file) = self.open.as_deref() {
            return Some((file, Kind::Record));
        }
        // The positional FILE does not say what it holds, so its kind has to be detected.
        let file = self.file.as_deref()?;
        Some((file, input::kind(file)))
    }

    /// Loads the run if it is a recorded one, and otherwise simulates it.
    pub fn run(&self) -> Result<Trace, String> {
        match self.file() {
            Some((file, Kind::Record)) => input::record(file),
            Some((file, _)) => input::run(file),
            None => self.spec_from_presets()?.simulate().map_err(|error| error.to_string()),
        }
    }

    /// Like `run`, but treats `--strategy pinned-intent-key` as `pinned-key`, because the screens do so too. A file
    /// runs as it is written.
    pub(super) fn run_for_screen(&self) -> Result<Trace, String> {
        if self.file().is_some() {
            return self.run();
        }
        let spec = self.spec_from_presets()?;
        // This is true for both presets. `pinned-key` has a record already, so pinning it again does no harm.
        let is_pinned_preset = spec.base_scenario().strategy.is_pinned_key_preset();
        let spec = if is_pinned_preset { spec.edited(Scenario::pin_key) } else { spec };
        spec.simulate().map_err(|error| error.to_string())
    }

    /// The run that `--strategy`, `--fault` and `--contract` select.
    pub(super) fn spec_from_presets(&self) -> Result<RunSpec, String> {
        spec_from_presets(self.strategy.clone(), self.fault.clone(), self.contract.as_ref())
    }
}

impl SetOptions {
    /// The selected strategies without duplicates, or the main four.
    pub fn strategies(&self) -> Vec<Strategy> {
        if self.strategies.is_empty() {
            let main_four = Strategy::presets();
            return main_four.to_vec();
        }

        let plain = Strategy::plain_presets().map(Strategy::name);
        let names_selected_by_all: Vec<&str> = plain.chain(["pinned-key", "hashed-key"]).collect();
        distinct_presets(&self.strategies, &names_selected_by_all)
    }

    /// The selected faults without duplicates, or the main four.
    pub fn faults(&self) -> Vec<Fault> {
        if self.faults.is_empty() {
            let main_four = Fault::presets();
            return main_four.to_vec();
        }
        let names_selected_by_all = Fault::names();
        distinct_presets(&self.faults, &names_selected_by_all)
    }

    /// The first selected strategy under the first selected fault.
    pub(super) fn first_scenario(&self, contract: Option<Contract>) -> Scenario {
        // Neither list is empty, because both default to the main four.
        let strategy = self.strategies().swap_remove(0);
        let fault = self.faults().swap_remove(0);
        Scenario { contract: contract.unwrap_or_default(), ..Scenario::new(strategy, fault) }
    }
}
