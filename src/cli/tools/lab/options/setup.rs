//! Turns the options of `lab` into the scenario that it simulates, and the settings of its engine.
//!
//! For example, `--fault lost-ack --every 3` gives a mock service that honours keys, behind a network that has no
//! latency and loses every third response. If the lab is a *proxy* for a real service, only the faults are simulated.

use std::path::Path;
use std::time::Duration;

use retryscope_core::model::contract::Keys;
use retryscope_core::model::json::quote;
use retryscope_core::model::{Contract, Scenario, SimDuration, Strategy, Text};
use retryscope_core::sim::live::FaultSchedule;
use retryscope_tools::lab::contract::KEYED_ANY_BODY;
use retryscope_tools::lab::engine::Setup;
use retryscope_tools::lab::options::Options;
use retryscope_tools::lab::scale;
use retryscope_tools::lab::upstream::{self, Count, Pattern, Upstream};

use super::{LabOptions, no_fault};
use crate::cli::input;

impl LabOptions {
    /// The scenario, and when and how its faults are injected.
    pub(in crate::cli::tools::lab) fn setup(&self) -> Result<Setup, String> {
        let fault_schedule = match (self.every, self.probability) {
            (Some(n), _) => FaultSchedule::Every(n),
            (None, Some(probability)) => FaultSchedule::Chance(probability),
            (None, None) => FaultSchedule::AsPlanned,
        };
        let lost = self.lost.unwrap_or_default();
        let time_scale = self.time_scale;
        let annotations = self.mcp.annotations;
        let errors = self.mcp.error_style();
        let scenario = scale::scaled(self.build_scenario()?, time_scale);
        Ok(Setup { scenario, when: fault_schedule, lost, annotations, errors, time_scale })
    }

    fn build_scenario(&self) -> Result<Scenario, String> {
        let mut scenario = if let Some(file) = &self.scenario {
            input::scenario(file)?
        } else {
            let fault = self.fault.clone().unwrap_or_else(no_fault);
            let contract = self.contract.clone().unwrap_or_else(|| self.default_contract());
            // A scenario needs a strategy, but the real client does the retrying.
            let unused_strategy = Strategy::presets()[0].clone();
            Scenario { contract, ..Scenario::new(unused_strategy, fault) }
        };

        // Simulate latency only if a scenario file gives it. With `--upstream`, the real network has its own latency.
        let simulates_latency = self.scenario.is_some() && self.upstream.is_none();
        if !simulates_latency {
            scenario.network.latency = SimDuration::ZERO;
        }
        // A scenario also needs a contract. A real service treats keys in its own way, so it gets a placeholder.
        if self.is_proxy() {
            scenario.contract = Contract { name: Text::new("upstream"), ..Contract::default() };
        }
        // By default, the screen describes an effect by its customer and amount. An unknown API may have neither, so
        // show the request's body or arguments instead. Over HTTP, the effect is still called a "charge".
        let is_unknown_api = self.is_proxy() || self.any_path.is_some();
        if is_unknown_api {
            let effect_noun = if self.mcp_stdio { "execution" } else { "charge" };
            scenario.task.effect = Some(upstream::effect(effect_noun));
        }
        // The lab simulates no other agents.
        scenario.others.clear();
        scenario.seed = self.seed.unwrap_or(scenario.seed);
        Ok(scenario)
    }

    /// The mock's contract if the user gave no `--contract`.
    ///
    /// Normally the mock honours keys. But `--at-most-once --any-path` stands in for a vendor that does not support
    /// keys. If that mock honoured keys, a client that relies on them would pass here, and duplicate in production.
    fn default_contract(&self) -> Contract {
        if self.at_most_once && self.any_path.is_some() {
            Contract { name: Text::new("no keys"), keys: Keys::Ignored, ..Contract::default() }
        } else {
            Contract::default()
        }
    }

    pub(in crate::cli::tools::lab) fn engine_options(&self) -> Result<Options, String> {
        let mut options = Options { expect: self.expect, ..Options::default() };
        options.key.clone_from(&self.key);
        options.count_command.clone_from(&self.count_command);
        options.pointer = self.pointer.clone().unwrap_or_default();
        options.settle = self.settle.map(|settle| Duration::from_millis(settle.as_ms()));
        options.ca_cert.clone_from(&self.ca_cert);
        options.strict = self.strict;
        options.mcp = self.mcp.settings();
        // If a fault is still delaying a request to a real service when the run ends, wait for the full delay.
        options.real_time = true;
        options.keep_host = self.keep_host;
        if let Some(body) = &self.any_path {
            options.any_path = Some(text_or_file(body)?);
            options.any_path_writes = parse_patterns(&self.patterns)?;
        }

        options.at_most_once = self.at_most_once;
        options.https = self.https;
        options.error_body = self.error_body.as_deref().map(text_or_file).transpose()?;
        options.typed_patterns.clone_from(&self.patterns);
        options.listed_faults.clone_from(&self.faults);
        if let Some(fault) = &self.fault {
            options.listed_faults.push(fault.name.to_string());
            options.single_run_options.push("--fault");
        }
        if self.out.is_some() {
            options.single_run_options.push("--out");
        }
        options.is_mcp_stdio = self.mcp_stdio;
        options.copies_in_all_faults = self.copies_in_all_faults();

        // `keyed` is the default contract, but typing it makes a difference: only then does the mock of `--any-path`
        // accept a task field, as in `--key order_id`, in place of an idempotency key.
        options.has_default_contract = self.contract.is_none() && self.scenario.is_none();
        options.has_explicit_keyed_contract =
            self.contract.as_ref().is_some_and(|contract| matches!(contract.name.as_str(), "keyed" | KEYED_ANY_BODY));
        Ok(options)
    }

    /// The real service behind the lab. `None` without `--upstream`.
    pub(in crate::cli::tools::lab) fn upstream(&self) -> Result<Option<Upstream>, String> {
        let Some(address) = self.upstream.clone() else { return Ok(None) };
        let write_patterns = parse_patterns(&self.write_patterns())?;
        let count = match &self.count {
            Some(request) => {
                let count = Count::new(&text_or_file(request)?, self.pointer.as_deref().unwrap_or_default())?;
                Some(Count { headers: self.count_header.clone(), ..count })
            }
            None => None,
        };
        // Faults strike only the writes. Other requests pass through.
        Ok(Some(Upstream { address, match_patterns: write_patterns, count, key: self.key.clone() }))
    }

    /// The patterns of `--match`, or their default. Many a PUT or PATCH only sets a value, and is safe to repeat. Only
    /// a count can tell those from one that adds something.
    fn write_patterns(&self) -> Vec<String> {
        if !self.patterns.is_empty() {
            self.patterns.clone()
        } else if self.count.is_some() || self.count_command.is_some() || self.mcp.settings().count_tool.is_some() {
            ["POST /*", "PUT /*", "PATCH /*"].map(str::to_owned).into()
        } else {
            vec!["POST /*".to_owned()]
        }
    }
}

fn parse_patterns(patterns: &[String]) -> Result<Vec<Pattern>, String> {
    let parse = |text: &String| text.parse().map_err(|error| format!("--match: found {}, {error}", quote(text)));
    patterns.iter().map(parse).collect()
}

/// The argument itself, or the content of the file that `@FILE` names. Some shells mangle the quotes of inline JSON.
fn text_or_file(argument: &str) -> Result<String, String> {
    let Some(file) = argument.strip_prefix('@') else { return Ok(argument.to_owned()) };
    Ok(input::text(Path::new(file))?.trim_end_matches(['\r', '\n']).to_owned())
}
