//! The former Odds tab: outcome probabilities and costs per strategy.

#![expect(clippy::disallowed_methods, reason = "released items take plain scenarios")]

use std::sync::atomic::AtomicBool;

use retryscope_core::model::by_name::Preset;
use retryscope_core::model::{Contract, Scenario, Strategy};
use retryscope_core::search::Chances;
use retryscope_core::search::odds::{self, odds_in_time};

use crate::keys::step::{StepDirection, wrapping_step};
use crate::runs::grid::{named_contracts, own_first};
use crate::runs::task::Task;

/// Sequences of faults that are less probable than this are not explored.
const PROBABILITY_MIN: f64 = 1e-9;

#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    pub strategy: Strategy,
    /// `None` until computed. `Some(None)` if the strategy is incompatible with the contract or its runs are too
    /// long.
    pub odds: Option<Option<odds::Odds>>,
}

#[derive(Debug, Default)]
pub struct Odds {
    /// The selectable contracts, the scenario's own first.
    pub contracts: Vec<Contract>,
    /// The index of the selected contract.
    pub contract: usize,
    /// The background task that computes a row for each strategy, the scenario's own first.
    pub task: Task<Vec<Row>>,
    /// The index of the selected row.
    pub choice: usize,
    cached_scenario: Option<Scenario>,
}

impl Odds {
    /// Computes the odds of the scenario's strategy and of every preset.
    pub fn open(&mut self, scenario: &Scenario) {
        if self.cached_scenario.as_ref() != Some(scenario) {
            self.contracts = own_first(&scenario.contract, named_contracts(&scenario.contract));
            self.contract = 0;
            self.choice = 0;
            self.cached_scenario = Some(scenario.clone());
            self.task.mark_for_restart();
        }

        let needs_starting = self.task.is_due();
        if !needs_starting {
            return;
        }

        let base = Scenario { contract: self.contracts[self.contract].clone(), ..scenario.clone() };
        let strategies = own_first(&base.strategy, Strategy::all());
        let mut rows: Vec<Row> = strategies.into_iter().map(|strategy| Row { strategy, odds: None }).collect();
        self.task.start(Some(rows.clone()), move |publisher| {
            for n in 0..rows.len() {
                let scenario = Scenario { strategy: rows[n].strategy.clone(), ..base.clone() };
                rows[n].odds = match compute_odds(&scenario, &publisher.stop) {
                    Computation::Done(odds) => Some(Some(odds)),
                    Computation::InvalidScenario | Computation::RunsTooLong => Some(None),
                    Computation::Cancelled => return,
                };
                publisher.publish(rows.clone(), (n + 1, rows.len()));
            }
        });
    }

    pub fn rows(&self) -> &[Row] {
        self.task.latest.as_deref().unwrap_or_default()
    }

    /// The selected contract.
    pub fn under(&self) -> Option<&Contract> {
        self.contracts.get(self.contract)
    }

    /// Selects the next or previous contract.
    pub fn turn_contract(&mut self, way: StepDirection) {
        self.contract = wrapping_step(self.contract, self.contracts.len(), way);
        self.task.mark_for_restart();
    }

    /// The scenario `base` with the selected strategy and contract.
    pub fn chosen(&self, base: &Scenario) -> Option<Scenario> {
        let strategy = self.rows().get(self.choice)?.strategy.clone();
        let contract = self.under()?.clone();
        Some(Scenario { strategy, contract, expect: None, about: None, ..base.clone() })
    }
}

enum Computation {
    Done(odds::Odds),
    InvalidScenario,
    RunsTooLong,
    Cancelled,
}

fn compute_odds(scenario: &Scenario, stop: &AtomicBool) -> Computation {
    if scenario.check().is_err() {
        return Computation::InvalidScenario;
    }
    // This settles for a less precise result if the work grows too large.
    match odds_in_time(scenario, &Chances::default(), PROBABILITY_MIN, stop) {
        Some(Ok(odds)) => Computation::Done(odds),
        Some(Err(_)) => Computation::RunsTooLong,
        None => Computation::Cancelled,
    }
}
