//! Turns the options of `lab` into the scenario that it simulates.
//!
//! For example, `--fault lost-ack --every 3` gives a mock service that honours keys, behind a network that has no
//! latency and loses every third response. If the lab is a *proxy* for a real service, only the faults are simulated.

use retryscope_core::model::contract::Keys;
use retryscope_core::model::{Contract, Scenario, SimDuration, Strategy, Text};
use retryscope_core::sim::live::FaultSchedule;

use super::{LabOptions, no_fault};
use crate::cli::input;
use crate::lab::engine::Setup;
use crate::lab::{scale, upstream};

impl LabOptions {
    /// The scenario, and when and how its faults are injected.
    pub(in crate::cli::lab) fn setup(&self) -> Result<Setup, String> {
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
}
