//! The contracts that the user can select for all cells of a grid.
//!
//! For example, the user opens a scenario with the contract "mine", and selects a service that ignores keys. The
//! grid's `base` scenario then has the selected contract, but "mine" stays first in the list, to be selected again.

use retryscope_core::model::Contract;
use retryscope_core::model::by_name::Preset as _;

use super::Grid;

impl Grid {
    /// Whether the user has switched to a contract that the scenario does not state, either as opened or as edited.
    pub(crate) fn is_contract_switched(&self) -> bool {
        let [opened, edited] = &self.own;
        self.base.contract != opened.contract && self.base.contract != edited.contract
    }

    /// The selectable contracts: that of the scenario as opened, that of the edited scenario, and then the presets.
    pub fn contracts(&self) -> Vec<Contract> {
        let [opened, edited] = &self.own;
        let presets = named_contracts(&edited.contract);
        let edited_and_presets = own_first(&edited.contract, presets);
        own_first(&opened.contract, edited_and_presets)
    }

    /// The index of the current contract in [`Self::contracts`].
    pub fn contract_index(&self) -> usize {
        self.contracts().iter().position(|contract| *contract == self.base.contract).unwrap_or(0)
    }

    /// Whether the cells use the contract of the user's scenario, either as opened or as edited.
    pub fn has_own_contract(&self) -> bool {
        !self.is_contract_switched()
    }
}

/// The preset contracts. A contract also lists the effects that exist before the run, and each preset takes that list
/// from `own`.
pub fn named_contracts(own: &Contract) -> Vec<Contract> {
    Contract::all().into_iter().map(|named| Contract { ledger: own.ledger.clone(), ..named }).collect()
}

/// Moves or inserts `own` at the front.
pub fn own_first<T: Clone + PartialEq>(own: &T, mut all: Vec<T>) -> Vec<T> {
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
        assert_eq!(Grid::new(base()).contracts().len(), Contract::names().len());
        let mine = Contract { name: retryscope_core::model::Text::new("mine"), ..Contract::default() };
        let grid = Grid::new(Scenario { contract: mine.clone(), ..base() });
        assert_eq!(grid.contracts().len(), Contract::names().len() + 1);
        assert_eq!((&grid.contracts()[0], grid.contract_index()), (&mine, 0));
    }

    #[test]
    fn a_custom_strategy_survives_a_change_of_contract() {
        let mine = Strategy { name: retryscope_core::model::Text::new("mine"), ..Strategy::presets()[1].clone() };
        let mut grid = Grid::new(Scenario { strategy: mine, ..base() });
        grid.chosen.strategy = 0;
        for contract in [&grid.contracts()[3], &grid.base.contract] {
            let again = grid.with_contract_and_sets(contract.clone(), Sets::default());
            assert_eq!((again.chosen, &again.strategies), (grid.chosen, &grid.strategies));
        }
    }
}
