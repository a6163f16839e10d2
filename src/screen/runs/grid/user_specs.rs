//! The user's own scenario, which a grid keeps so that its strategy, fault and contract stay selectable.

use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Contract, Scenario};

use super::Grid;

/// The user's scenario, as it was opened and after the latest edit.
#[derive(Clone, Debug)]
pub(super) struct UserSpecs {
    pub(super) opened: RunSpec,
    pub(super) latest: RunSpec,
}

impl UserSpecs {
    pub(super) fn scenarios(&self) -> [&Scenario; 2] {
        [self.opened.base_scenario(), self.latest.base_scenario()]
    }
}

impl Grid {
    pub(crate) fn scenario_as_opened(&self) -> &Scenario {
        self.user_specs.opened.base_scenario()
    }

    /// Replaces the opened version of the user's scenario, after its file was reloaded. The latest edit stays.
    pub(crate) fn set_scenario_from_file(&mut self, reloaded: RunSpec) {
        self.user_specs.opened = reloaded;
    }

    /// Whether the user has switched to a contract that the scenario does not state, either as opened or as edited.
    pub(crate) fn is_contract_switched(&self) -> bool {
        let [opened, edited] = self.user_specs.scenarios();
        self.base.contract != opened.contract && self.base.contract != edited.contract
    }

    /// The selectable contracts: that of the scenario as opened, that of the edited scenario, and then the presets.
    ///
    /// For example, the user opens a scenario with the contract "mine", and selects a service that ignores keys. The
    /// grid's `base` scenario then has the selected contract, but "mine" stays first in the list, to be selected again.
    pub(crate) fn contracts(&self) -> Vec<Contract> {
        let [opened, edited] = self.user_specs.scenarios();
        let presets = named_contracts(&edited.contract);
        let edited_and_presets = own_first(&edited.contract, presets);
        own_first(&opened.contract, edited_and_presets)
    }

    /// The index of the current contract in [`Self::contracts`].
    pub(crate) fn contract_index(&self) -> usize {
        self.contracts().iter().position(|contract| *contract == self.base.contract).unwrap_or(0)
    }

    /// Whether the cells use the contract of the user's scenario, either as opened or as edited.
    pub fn has_own_contract(&self) -> bool {
        !self.is_contract_switched()
    }
}

/// The preset contracts. A contract also lists the effects that exist before the run, and each preset takes that list
/// from `own`.
pub(crate) fn named_contracts(own: &Contract) -> Vec<Contract> {
    Contract::all().into_iter().map(|named| Contract { ledger: own.ledger.clone(), ..named }).collect()
}

/// Moves or inserts `own` at the front.
pub(crate) fn own_first<T: Clone + PartialEq>(own: &T, mut all: Vec<T>) -> Vec<T> {
    all.retain(|one| one != own);
    all.insert(0, own.clone());
    all
}

#[cfg(test)]
mod tests {
    use retryscope_core::model::{Fault, Scenario, Strategy};

    use super::*;
    use crate::runs::grid::Sets;

    fn base() -> Scenario {
        Scenario::new(Strategy::presets()[1].clone(), Fault::presets()[2].clone())
    }

    #[test]
    fn the_scenarios_own_contract_comes_first_and_each_other_once() {
        assert_eq!(
            Grid::with_unchanged_presets(&RunSpec::from_scenario(base())).contracts().len(),
            Contract::names().len()
        );
        let mine = Contract { name: retryscope_core::model::Text::new("mine"), ..Contract::default() };
        let grid = Grid::with_unchanged_presets(&RunSpec::from_scenario(Scenario { contract: mine.clone(), ..base() }));
        assert_eq!(grid.contracts().len(), Contract::names().len() + 1);
        assert_eq!((&grid.contracts()[0], grid.contract_index()), (&mine, 0));
    }

    #[test]
    fn a_custom_strategy_survives_a_change_of_contract() {
        let mine = Strategy { name: retryscope_core::model::Text::new("mine"), ..Strategy::presets()[1].clone() };
        let mut grid = Grid::with_unchanged_presets(&RunSpec::from_scenario(Scenario { strategy: mine, ..base() }));
        grid.chosen.strategy = 0;
        for contract in [&grid.contracts()[3], &grid.base.contract] {
            let again = grid.with_contract_and_sets(contract.clone(), Sets::default());
            assert_eq!((again.chosen, &again.strategies), (grid.chosen, &grid.strategies));
        }
    }
}
