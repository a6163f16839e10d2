//! The runs that one can choose from.

use std::sync::{Arc, OnceLock};

use super::clock;
use crate::model::by_name::Preset;
use crate::model::number;
use crate::model::{Contract, Fault, Participants, Scenario, Span, Strategy, Time};
use crate::sim::{Simulator, simulate};
use crate::trace::{Kind, Tally, Trace};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cell {
    pub strategy: usize,
    pub fault: usize,
}

/// Which strategies and faults the grid is made of, besides those of the scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sets {
    pub strategies: Vec<Strategy>,
    pub faults: Vec<Fault>,
    pub every_strategy: bool,
    pub every_fault: bool,
}

impl Default for Sets {
    /// Four by four.
    fn default() -> Self {
        let strategies = Strategy::presets().to_vec();
        let faults = Fault::presets().to_vec();
        Self { strategies, faults, every_strategy: false, every_fault: false }
    }
}

/// The runs that one can choose from: strategies by faults, all else as in one scenario; and one that was seen and not
/// simulated, where there is one.
#[derive(Clone, Debug)]
pub struct Grid {
    /// What all its runs have in common, besides strategy and fault.
    pub base: Scenario,
    pub sets: Sets,
    /// The scenario that was opened, and what a run of this grid became in the editor, whatever is looked at since: their
    /// strategies and faults stay in the grid, and one can go back to their contracts.
    pub own: [Scenario; 2],
    /// Those of the sets, and those of its own that are none of them.
    pub strategies: Vec<Strategy>,
    /// Those of the sets, and those of its own that are none of them.
    pub faults: Vec<Fault>,
    /// The cell of the open run, or of the one that was seen.
    pub chosen: Cell,
    /// The cell that is chosen in the summary.
    pub choice: Cell,
    pub seen: Option<Arc<Trace>>,
    /// Whether that is the open one.
    pub shows_seen: bool,
    outcomes: Vec<Option<(Tally, Kind)>>,
    /// The whole runs, each made when it is first looked at.
    runs: Vec<OnceLock<Option<Arc<Trace>>>>,
    /// Where the clock was set to, and where it stands for that in a run that is shorter, so that a wrong key loses nothing.
    pub clock: [Time; 2],
}

impl Grid {
    /// The presets with all else as in `own`, which is chosen.
    pub fn new(own: Scenario) -> Self {
        Self::of(own.clone(), Sets::default(), [own.clone(), own])
    }

    /// The same around what became of one of its runs in the editor.
    pub fn edited(&self, edited: Scenario) -> Self {
        let [opened, _] = &self.own;
        Self::of(edited.clone(), Sets::default(), [opened.clone(), edited])
    }

    /// The same around a run, which is open.
    pub fn around(run: Trace) -> Self {
        let mut grid = Self::new(run.scenario().clone());
        if run.observed().is_some() {
            grid.seen = Some(Arc::new(run));
            grid.shows_seen = true;
        } else {
            let place = grid.index(grid.chosen);
            grid.runs[place] = Some(Arc::new(run)).into();
        }
        grid
    }

    /// Those sets, and what else `own` brings, with all else as in `base`, which is chosen.
    fn of(base: Scenario, sets: Sets, own: [Scenario; 2]) -> Self {
        let mut strategies = sets.strategies.clone();
        let mut faults = sets.faults.clone();
        if sets.every_strategy {
            for strategy in &Strategy::all() {
                place(&mut strategies, strategy);
            }
        }
        if sets.every_fault {
            for fault in &Fault::all() {
                place(&mut faults, fault);
            }
        }
        for own in &own {
            place(&mut strategies, &own.strategy);
            place(&mut faults, &own.fault);
        }
        let chosen = Cell { strategy: place(&mut strategies, &base.strategy), fault: place(&mut faults, &base.fault) };
        let all = strategies.len() * faults.len();
        let mut grid = Self {
            base,
            sets,
            own,
            strategies,
            faults,
            chosen,
            choice: chosen,
            seen: None,
            shows_seen: false,
            outcomes: Vec::new(),
            runs: vec![OnceLock::new(); all],
            clock: [Time::ZERO; 2],
        };
        let mut simulator = Simulator::default();
        let judge = |cell| {
            let scenario = grid.scenario(cell);
            let tally = simulator.count(&scenario).ok()?;
            Some((tally, tally.worst(&Participants::new(&scenario))))
        };
        grid.outcomes = grid.cells().map(judge).collect();
        grid
    }

    /// How many runs it has, and which it has besides those of its sets.
    pub fn title(&self) -> String {
        let sets = &self.sets;
        let all = self.outcomes.len();
        let few = sets.strategies.len() * sets.faults.len();
        let strategies = self.strategies[sets.strategies.len()..].iter().map(Strategy::title);
        let faults = self.faults[sets.faults.len()..].iter().map(|fault| fault.name.to_string());
        let brought: Vec<String> = strategies.chain(faults).filter(|name| !name.is_empty()).collect();
        if brought.is_empty() || sets.every_strategy || sets.every_fault {
            return format!("the {all} runs");
        }
        format!("the {few} runs, plus {} with {}", all - few, brought.join(" and "))
    }

    /// The same around the open run under another contract, or made of other sets. What is chosen stays so, where it is there.
    pub fn with(&self, contract: Contract, sets: Sets) -> Self {
        let grid = Self::of(Scenario { contract, ..self.scenario(self.chosen) }, sets, self.own.clone());
        let Scenario { strategy, fault, .. } = self.scenario(self.choice);
        let choice = Cell {
            strategy: grid.strategies.iter().position(|other| *other == strategy).unwrap_or(grid.chosen.strategy),
            fault: grid.faults.iter().position(|other| *other == fault).unwrap_or(grid.chosen.fault),
        };
        Self { choice, shows_seen: self.shows_seen, ..grid }
    }

    /// Every cell: each fault in turn, and under it each strategy.
    pub fn cells(&self) -> impl Iterator<Item = Cell> + use<> {
        let strategies = self.strategies.len();
        let faults = self.faults.len();
        (0..faults).flat_map(move |fault| (0..strategies).map(move |strategy| Cell { strategy, fault }))
    }

    /// What the run of a cell comes to, and the worst of that for any agent; none where it has too many events.
    pub fn outcome(&self, cell: Cell) -> Option<(Tally, Kind)> {
        self.outcomes[self.index(cell)]
    }

    /// The whole run of a cell; none where it has too many events.
    pub fn run(&self, cell: Cell) -> Option<&Arc<Trace>> {
        let simulated = || simulate(&self.scenario(cell)).ok().map(Arc::new);
        self.runs[self.index(cell)].get_or_init(simulated).as_ref()
    }

    pub fn open(&self) -> &Arc<Trace> {
        match &self.seen {
            Some(recorded) if self.shows_seen => recorded,
            _ => self.run(self.chosen).expect("a run with too many events is never opened"),
        }
    }

    /// Opens the run of a cell, while the clock stands at `at`. Gives the last stop of that run up to the same instant.
    pub fn choose(&mut self, cell: Cell, at: Time) -> Time {
        self.chosen = cell;
        self.shows_seen = false;
        let set = if at == self.clock[1] { self.clock[0] } else { at };
        let stands = clock::stop_before(&[self.open()], set.min(self.open().end()) + Span::ms(1));
        self.clock = [set, stands];
        stands
    }

    const fn index(&self, cell: Cell) -> usize {
        cell.fault * self.strategies.len() + cell.strategy
    }

    pub fn scenario(&self, cell: Cell) -> Scenario {
        Scenario {
            strategy: self.strategies[cell.strategy].clone(),
            fault: self.faults[cell.fault].clone(),
            ..self.base.clone()
        }
    }

    pub fn is_under_own(&self) -> bool {
        self.own.iter().any(|own| own.contract == self.base.contract)
    }

    /// The contracts to go through: the scenario's own, what it became in the editor, then those that have a name.
    pub fn contracts(&self) -> Vec<Contract> {
        let [opened, edited] = &self.own;
        own_first(&opened.contract, own_first(&edited.contract, named_contracts(&edited.contract)))
    }

    /// Which of the contracts its runs are under, counted from 0.
    pub fn contract_place(&self) -> usize {
        self.contracts().iter().position(|contract| *contract == self.base.contract).unwrap_or(0)
    }
}

/// The contracts that have a name, for a scenario with this one. Charges that stood in the ledger are the world's and no
/// promise, so they stand there under each.
pub fn named_contracts(own: &Contract) -> Vec<Contract> {
    Contract::all().into_iter().map(|named| Contract { ledger: own.ledger.clone(), ..named }).collect()
}

/// What a scenario brings, then all others.
pub fn own_first<T: Clone + PartialEq>(own: &T, mut all: Vec<T>) -> Vec<T> {
    all.retain(|one| one != own);
    all.insert(0, own.clone());
    all
}

/// Where `own` stands in `presets`, at their end if it is none of them.
fn place<T: Clone + PartialEq>(presets: &mut Vec<T>, own: &T) -> usize {
    number::place(presets, |preset| preset == own, || own.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn base() -> Scenario {
        Scenario::new(Strategy::presets()[1].clone(), Fault::presets()[2].clone())
    }

    #[test]
    fn the_scenarios_own_contract_comes_first_and_each_other_once() {
        assert_eq!(Grid::new(base()).contracts().len(), Contract::names().len());
        let mine = Contract { name: crate::model::Text::new("mine"), ..Contract::default() };
        let grid = Grid::new(Scenario { contract: mine.clone(), ..base() });
        assert_eq!(grid.contracts().len(), Contract::names().len() + 1);
        assert_eq!((&grid.contracts()[0], grid.contract_place()), (&mine, 0));
    }

    #[test]
    fn what_the_scenario_brings_stays_whatever_is_chosen() {
        let mine = Strategy { name: crate::model::Text::new("mine"), ..Strategy::presets()[1].clone() };
        let mut grid = Grid::new(Scenario { strategy: mine, ..base() });
        grid.chosen.strategy = 0;
        for contract in [&grid.contracts()[3], &grid.base.contract] {
            let again = grid.with(contract.clone(), Sets::default());
            assert_eq!((again.chosen, &again.strategies), (grid.chosen, &grid.strategies));
        }
    }
}
