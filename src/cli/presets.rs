//! Parses the names of presets, such as `lost-ack`.

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use retryscope_core::model::by_name::Preset;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Contract, Fault, Scenario, Strategy};

const ALL: &str = "all";

pub(super) fn preset_parser<T: Preset + Clone + Send + Sync>() -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(T::names().into_iter().map(with_help))
        .map(|name| T::named(&name).expect("only names get here"))
}

fn with_help(name: &'static str) -> PossibleValue {
    let value = PossibleValue::new(name);
    if name == "pinned-intent-key" { value.help("The article's form, without a record; use pinned-key") } else { value }
}

/// Unlike [`preset_parser`], this only checks the name, because `all` is not one preset. [`distinct_presets`] resolves
/// it.
pub(super) fn preset_or_all_parser<T: Preset>() -> PossibleValuesParser {
    PossibleValuesParser::new(T::names().into_iter().chain([ALL]).map(with_help))
}

/// Resolves preset names in order, without duplicates. Clap has already refused any unknown name.
///
/// The name `all` stands for `all_names`.
pub(super) fn distinct_presets<T: Preset>(names: &[String], all_names: &[&str]) -> Vec<T> {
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
    Ok(RunSpec::from_command_line(scenario))
}
