//! Builds the *spec* of a cell: the complete input of its run.
//!
//! A spec is a `Scenario` plus the circumstances and a hashed or pinned key. For example,
//! the cell "pinned key, lost-ack" is the grid's base scenario with that column's strategy and key, that row's fault,
//! and the circumstances of the whole grid. `spec.with(|parts| …)` returns a changed copy.
//!
//! A column's key is `Given` once for all its runs, or `PinnedPerRun`: set up anew from each run's circumstances.

use retryscope_core::internal::spec::{Policy, RunSpec};
use retryscope_core::model::Scenario;

use super::circumstances::Circumstances;
use super::columns::ColumnKey;
use super::{Cell, Grid};

impl Grid {
    /// A cell's run, in the circumstances that are in force.
    pub(crate) fn spec(&self, cell: Cell) -> RunSpec {
        self.in_circumstances(&self.spec_without_circumstances(cell), cell, &self.circumstances)
    }

    /// Adds `circumstances` to a spec that has the strategy of `cell`.
    pub(super) fn in_circumstances(&self, spec: &RunSpec, cell: Cell, circumstances: &Circumstances) -> RunSpec {
        if circumstances.is_empty() {
            return spec.clone();
        }
        spec.with(|parts| {
            circumstances.add_to(parts);
            // A rewording affects which arguments count as material, so the key must be pinned again.
            if self.keys.get(cell.strategy) == Some(&ColumnKey::PinnedPerRun) {
                parts.pin_key();
            }
        })
    }

    pub(super) fn spec_without_circumstances(&self, cell: Cell) -> RunSpec {
        self.base_spec.with(|parts| {
            // `..self.base.clone()` would also copy the base's strategy, which may be large.
            let Scenario { name, task, contract, network, horizon, seed, others, about, expect, .. } = &self.base;
            parts.base_scenario = Scenario {
                strategy: self.strategies[cell.strategy].clone(),
                fault: self.faults[cell.fault].clone(),
                name: name.clone(),
                task: task.clone(),
                contract: contract.clone(),
                network: *network,
                horizon: *horizon,
                seed: *seed,
                others: others.clone(),
                about: about.clone(),
                expect: expect.clone(),
            };
            parts.circumstances.clear();

            match self.keys.get(cell.strategy) {
                Some(ColumnKey::PinnedPerRun) => parts.pin_key(),
                Some(ColumnKey::Given(key)) if key.to_key_policy() == parts.base_scenario.strategy.key => {
                    parts.set_key(key.clone());
                }
                // A user of the library has changed or extended the public field `strategies`, so `keys` is out of
                // date. Use the key that the strategy itself names.
                Some(ColumnKey::Given(_)) | None => parts.set_policy(Policy::of(parts.base_scenario.strategy.clone())),
            }
        })
    }

    /// A column's strategy, and the source of its key.
    pub(crate) fn policy(&self, strategy: usize) -> Policy {
        self.spec_without_circumstances(Cell { strategy, ..self.chosen }).policy()
    }

    /// The specs of the user's scenario, as opened and as last edited. `own_runs` holds both, but their scenarios
    /// come from the public field `own`, which a user of the library may have changed.
    pub(super) fn own_specs(&self) -> [RunSpec; 2] {
        [0, 1].map(|index| self.own_runs[index].with(|parts| parts.base_scenario = self.own[index].clone()))
    }
}
