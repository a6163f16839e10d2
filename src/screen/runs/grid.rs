//! The grid of runs: every strategy under every fault.
//!
//! Strategies are the columns, and faults are the rows. The standard grid has four of each, which gives the 16 runs. If
//! the user's *own* scenario has another strategy or fault, that adds a column or a row. Every cell's outcome is
//! computed at once, and its full trace only when it is shown.
//!
//! A `RunSpec` is the complete input of a run. Its *plain* part is the `Scenario`, without the circumstances and
//! without a hashed or pinned key, which that type cannot hold. The public fields have only plain parts, so private
//! fields beside them keep the rest.

mod circumstances;
mod columns;

use std::sync::{Arc, OnceLock};

use circumstances::Circumstances;
use columns::Column;
use retryscope_core::internal::circumstance::CircumstanceKind;
use retryscope_core::internal::names;
use retryscope_core::internal::spec::{HasSpec as _, KeySource, Policy, RunSpec};
use retryscope_core::model::by_name::Preset;
use retryscope_core::model::{Contract, Fault, Scenario, SimDuration, Strategy, Time, number};
use retryscope_core::sim::Simulator;
use retryscope_core::trace::{OutcomeKind, Report, Tally, Trace};

use super::clock;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cell {
    pub strategy: usize,
    pub fault: usize,
}

/// The grid's strategies and faults, in addition to the scenario's own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sets {
    pub strategies: Vec<Strategy>,
    pub faults: Vec<Fault>,
    pub every_strategy: bool,
    pub every_fault: bool,
}

impl Default for Sets {
    /// The four standard strategies and faults.
    fn default() -> Self {
        let strategies = Strategy::presets().to_vec();
        let faults = Fault::presets().to_vec();
        Self { strategies, faults, every_strategy: false, every_fault: false }
    }
}

/// Variations of one scenario by strategy and fault, and optionally a recorded run.
#[derive(Clone, Debug)]
pub struct Grid {
    /// The settings that all runs share.
    pub base: Scenario,
    pub sets: Sets,
    /// The scenario as opened and as last edited. Their strategies, faults and contracts always stay selectable.
    pub own: [Scenario; 2],
    /// The columns: those of `sets`, then those of `own`.
    pub strategies: Vec<Strategy>,
    /// The rows: those of `sets`, then those of `own`.
    pub faults: Vec<Fault>,
    /// The cell of the current run.
    pub chosen: Cell,
    /// The cursor of the summary.
    pub choice: Cell,
    /// A run that was recorded from a real client. It belongs to no cell.
    pub seen: Option<Arc<Trace>>,
    /// Whether the current run is the recorded one, `seen`.
    pub shows_seen: bool,
    /// How each of `strategies` makes its key. `None` is the pinned key, which is set up for each run.
    keys: Vec<Option<KeySource>>,
    /// The run from which the grid was made, for the keys of its other agents.
    origin: RunSpec,
    /// The complete inputs of the two scenarios in `own`.
    own_runs: [RunSpec; 2],
    circumstances: Circumstances,
    outcomes: Vec<Option<(Tally, OutcomeKind)>>,
    /// The outcomes of a hashed and of a pinned key after a reworded retry, simulated on first use.
    reworded_retry: OnceLock<Option<[(Tally, OutcomeKind); 2]>>,
    /// Full traces, simulated on first use.
    runs: Vec<OnceLock<Option<Arc<Trace>>>>,
    /// The requested time and the actual one. Switching at 90 s to a run that ends at 34 s gives 90 s and 34 s, so that
    /// switching back restores the clock.
    pub clock: [Time; 2],
}

impl Grid {
    /// The standard grid around `own`, which is selected.
    pub fn new(own: Scenario) -> Self {
        Self::around_spec(&RunSpec::of(own))
    }

    pub(crate) fn around_spec(own: &RunSpec) -> Self {
        Self::of(own, Sets::default(), [own.clone(), own.clone()], Circumstances::of(own))
    }

    /// The standard grid around an edited scenario.
    pub fn edited(&self, edited: Scenario) -> Self {
        self.with_edit(&RunSpec::of(edited))
    }

    pub(crate) fn with_edit(&self, edited: &RunSpec) -> Self {
        // An edit that keeps its name, as in a challenge, replaces the original, because nobody could tell them apart.
        let [opened, _] = self.own_specs();
        let opened = opened.with(|opened| {
            if opened.plain.strategy.name == edited.plain().strategy.name {
                opened.set_policy(edited.policy());
            }
            if opened.plain.fault.name == edited.plain().fault.name {
                opened.plain.fault = edited.plain().fault.clone();
            }
        });
        Self::of(edited, Sets::default(), [opened, edited.clone()], Circumstances::sharing(edited))
    }

    /// Makes a reloaded file the scenario as opened.
    pub(crate) fn reopen(&mut self, opened: RunSpec) {
        self.own[0] = opened.plain().clone();
        self.own_runs[0] = opened;
    }

    /// The standard grid around an existing run. The other strategies take its timeout.
    pub fn around(run: Trace) -> Self {
        let own = run.spec();
        let mut grid = Self::of(own, Sets::default(), [own.clone(), own.clone()], Circumstances::with_timeout_of(own));
        if run.observed().is_some() {
            grid.seen = Some(Arc::new(run));
            grid.shows_seen = true;
        } else {
            let index = grid.index(grid.chosen);
            grid.runs[index] = Some(Arc::new(run)).into();
        }
        grid
    }

    /// Builds the grid with `base` selected, and computes every cell's outcome.
    fn of(base: &RunSpec, sets: Sets, own_runs: [RunSpec; 2], circumstances: Circumstances) -> Self {
        let own_columns = [&own_runs[0], &own_runs[1], base].map(Column::of_run);
        let columns = columns::list(&sets, &own_columns, circumstances.has_rewording(), circumstances.timeout);
        let (mut strategies, keys): (Vec<_>, Vec<_>) =
            columns.into_iter().map(|column| (column.strategy, column.key)).unzip();

        let own = own_runs.each_ref().map(|run| run.plain().clone());
        let mut faults = sets.faults.clone();
        let more = if sets.every_fault { Fault::known() } else { &[] };
        for fault in more.iter().chain(own.iter().map(|own| &own.fault)) {
            find_or_push(&mut faults, fault);
        }

        let chosen = Cell {
            strategy: find_or_push(&mut strategies, &base.plain().strategy),
            fault: find_or_push(&mut faults, &base.plain().fault),
        };
        let all = strategies.len() * faults.len();
        let mut grid = Self {
            base: base.plain().clone(),
            keys,
            // `drift`, the arguments that a retry changes, may be large, and each cell would copy it.
            origin: base.with(|parts| parts.plain.strategy.drift = None),
            own_runs,
            sets,
            own,
            strategies,
            faults,
            chosen,
            choice: chosen,
            seen: None,
            shows_seen: false,
            circumstances,
            outcomes: Vec::new(),
            reworded_retry: OnceLock::new(),
            runs: vec![OnceLock::new(); all],
            clock: [Time::ZERO; 2],
        };
        let mut simulator = Simulator::default();
        grid.outcomes = grid.cells().map(|cell| grid.spec(cell).outcome_with(&mut simulator).ok()).collect();
        grid
    }

    /// The number of runs, naming any custom strategy or fault.
    pub fn title(&self) -> String {
        let sets = &self.sets;
        let all = self.outcomes.len();
        let standard = sets.strategies.len() * sets.faults.len();
        let strategies = self.strategies.iter().skip(sets.strategies.len()).map(names::of_strategy);
        let faults = self.faults[sets.faults.len()..].iter().map(|fault| fault.name.to_string());
        let custom_names: Vec<String> = strategies.chain(faults).filter(|name| !name.is_empty()).collect();
        if custom_names.is_empty() || sets.every_strategy || sets.every_fault {
            return format!("the {all} runs");
        }
        format!("the {standard} runs, plus {} with {}", all - standard, custom_names.join(" and "))
    }

    /// This grid with another contract or other sets. The selection is kept if possible.
    pub fn with(&self, contract: Contract, sets: Sets) -> Self {
        let base = self.plain(self.chosen).with(|parts| parts.plain.contract = contract);
        let grid = Self::of(&base, sets, self.own_specs(), self.circumstances.clone());
        let strategy = &self.strategies[self.choice.strategy];
        let fault = &self.faults[self.choice.fault];
        let choice = Cell {
            strategy: grid.column_of(strategy).unwrap_or(grid.chosen.strategy),
            fault: grid.faults.iter().position(|other| other == fault).unwrap_or(grid.chosen.fault),
        };
        Self { choice, shows_seen: self.shows_seen, ..grid }
    }

    /// Every cell, row by row.
    pub fn cells(&self) -> impl Iterator<Item = Cell> + use<> {
        let strategies = self.strategies.len();
        let faults = self.faults.len();
        (0..faults).flat_map(move |fault| (0..strategies).map(move |strategy| Cell { strategy, fault }))
    }

    /// A cell's counts and its worst outcome for any agent. `None` if it exceeds the event limit.
    pub fn outcome(&self, cell: Cell) -> Option<(Tally, OutcomeKind)> {
        self.outcomes[self.index(cell)]
    }

    /// A cell's trace. `None` if it exceeds the event limit.
    pub fn run(&self, cell: Cell) -> Option<&Arc<Trace>> {
        let simulated = || self.spec(cell).simulate().ok().map(Arc::new);
        self.runs[self.index(cell)].get_or_init(simulated).as_ref()
    }

    /// The current run.
    pub fn open(&self) -> &Arc<Trace> {
        match &self.seen {
            Some(recorded) if self.shows_seen => recorded,
            _ => self.run(self.chosen).expect("a run with too many events is never opened"),
        }
    }

    /// Selects a cell and returns the last clock stop of its run at or before `at`.
    pub fn choose(&mut self, cell: Cell, at: Time) -> Time {
        self.chosen = cell;
        self.shows_seen = false;

        // If the clock has not moved since a shorter run cut it off, it returns to the time that was requested.
        let [last_requested, last_actual] = self.clock;
        let requested = if at == last_actual { last_requested } else { at };
        // `stop_before` excludes its own time, so the extra millisecond admits a stop at exactly the requested time.
        let actual = clock::stop_before(&[self.open()], requested.min(self.open().end()) + SimDuration::ms(1));
        self.clock = [requested, actual];
        actual
    }

    /// The cell of `other` with the current strategy and fault, as far as it has them.
    pub(crate) fn chosen_cell_in(&self, other: &Self) -> Cell {
        let strategy = other.column_of(&self.strategies[self.chosen.strategy]);
        let fault = other.faults.iter().position(|fault| *fault == self.faults[self.chosen.fault]);
        Cell { strategy: strategy.unwrap_or(other.chosen.strategy), fault: fault.unwrap_or(other.chosen.fault) }
    }

    /// The column with this strategy. Failing that, `pinned-key` and `pinned-intent-key` match each other.
    fn column_of(&self, strategy: &Strategy) -> Option<usize> {
        let exact = self.strategies.iter().position(|other| other == strategy);
        exact.or_else(|| self.strategies.iter().position(|other| Policy::is_same_column(other, strategy)))
    }

    /// The column that a lesson means by this name.
    pub(crate) fn column_named(&self, name: &str) -> Option<usize> {
        self.strategies.iter().position(|strategy| Policy::names_column(name, strategy))
    }

    /// Whether the columns are the talk's four strategies.
    pub(crate) fn has_standard_strategies(&self) -> bool {
        let standard = Strategy::presets();
        let mut pairs = self.strategies.iter().zip(&standard);
        self.strategies.len() == standard.len() && pairs.all(|(own, preset)| Policy::is_same_column(own, preset))
    }

    const fn index(&self, cell: Cell) -> usize {
        cell.fault * self.strategies.len() + cell.strategy
    }

    /// The settings of a cell's run. Simulating them again can give another run; use [`Self::run`].
    pub fn scenario(&self, cell: Cell) -> Scenario {
        Scenario::clone(self.spec(cell).settings())
    }

    /// The outcomes of a hashed and of a pinned key, if a response is lost and the model rewords its retry.
    pub(crate) fn reworded_retry(&self) -> Option<&[(Tally, OutcomeKind); 2]> {
        let simulate = || {
            let reworded = self.plain(self.chosen).under(Fault::preset("lost-ack")?).with(|parts| {
                parts.add(CircumstanceKind::Rewording.usual(&parts.plain));
            });
            let runs = [
                reworded.with(|parts| parts.set_policy(Policy::hashed())),
                reworded.with_column(&Policy::recipe().strategy),
            ];
            let [hashed, pinned] = runs.map(|run| run.outcome_with(&mut Simulator::default()).ok());
            Some([hashed?, pinned?])
        };
        self.reworded_retry.get_or_init(simulate).as_ref()
    }

    /// The status that every agent reports in every run, if there is one.
    pub(crate) fn common_report(&self) -> Option<Report> {
        let mut reports = self.outcomes.iter().map(|outcome| outcome.as_ref()?.0.reports[0]);
        let first = reports.next()??;
        let is_alone = self.open().agents().len() == 1;
        (is_alone && reports.all(|report| report == Some(first))).then_some(first)
    }

    /// A cell's run, in the circumstances that are in force.
    pub(crate) fn spec(&self, cell: Cell) -> RunSpec {
        self.in_circumstances(&self.plain(cell), cell, &self.circumstances)
    }

    fn in_circumstances(&self, plain: &RunSpec, cell: Cell, circumstances: &Circumstances) -> RunSpec {
        if circumstances.is_empty() {
            return plain.clone();
        }
        plain.with(|parts| {
            circumstances.add_to(parts);
            // This column has the pinned key, which is set up again now that the run has its circumstances.
            if self.keys.get(cell.strategy) == Some(&None) {
                parts.pin_key();
            }
        })
    }

    /// A cell's run without the circumstances.
    fn plain(&self, cell: Cell) -> RunSpec {
        self.origin.with(|parts| {
            // The base's own strategy may be large, so it is not copied.
            let Scenario { name, task, contract, network, horizon, seed, others, about, expect, .. } = &self.base;
            parts.plain = Scenario {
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
                Some(None) => parts.pin_key(),
                // The public field `strategies` may have been changed, and then states its own key.
                Some(Some(key)) if key.to_key_policy() == parts.plain.strategy.key => parts.set_key(key.clone()),
                Some(Some(_)) | None => parts.set_policy(Policy::of(parts.plain.strategy.clone())),
            }
        })
    }

    /// A column's strategy, and the source of its key.
    pub(crate) fn policy(&self, strategy: usize) -> Policy {
        self.plain(Cell { strategy, ..self.chosen }).policy()
    }

    /// The runs of `own`, which is public and may have been changed.
    fn own_specs(&self) -> [RunSpec; 2] {
        [0, 1].map(|index| self.own_runs[index].with(|parts| parts.plain = self.own[index].clone()))
    }

    /// Whether these are the runs of the standard grid around `own`, whichever of them is selected.
    pub(crate) fn has_runs_around(&self, run: &RunSpec) -> bool {
        let own = run.plain();
        let standard = columns::list(&self.sets, &[Column::of_run(run)], self.has_rewording(), None);
        let base = Scenario { strategy: own.strategy.clone(), fault: own.fault.clone(), ..self.base.clone() };
        let is_listed = |other: &Scenario| {
            (other.strategy == own.strategy || self.sets.strategies.contains(&other.strategy))
                && (other.fault == own.fault || self.sets.faults.contains(&other.fault))
        };
        self.seen.is_none()
            && self.circumstances() == run.circumstances()
            && standard.iter().map(|column| &column.key).eq(&self.keys)
            && standard.iter().zip(&self.strategies).all(|(column, shown)| column.strategy.timeout == shown.timeout)
            && self.sets == Sets::default()
            && base == *own
            && self.strategies.contains(&own.strategy)
            && self.faults.contains(&own.fault)
            && self.own.iter().all(is_listed)
    }

    pub fn has_own_contract(&self) -> bool {
        self.own.iter().any(|own| own.contract == self.base.contract)
    }

    /// The selectable contracts: the original, the edited one, then the presets.
    pub fn contracts(&self) -> Vec<Contract> {
        let [opened, edited] = &self.own;
        own_first(&opened.contract, own_first(&edited.contract, named_contracts(&edited.contract)))
    }

    /// The index of the current contract in [`Self::contracts`].
    pub fn contract_index(&self) -> usize {
        self.contracts().iter().position(|contract| *contract == self.base.contract).unwrap_or(0)
    }
}

/// The preset contracts, each with the pre-existing ledger entries of `own`.
pub fn named_contracts(own: &Contract) -> Vec<Contract> {
    Contract::all().into_iter().map(|named| Contract { ledger: own.ledger.clone(), ..named }).collect()
}

/// Moves or inserts `own` at the front.
pub fn own_first<T: Clone + PartialEq>(own: &T, mut all: Vec<T>) -> Vec<T> {
    all.retain(|one| one != own);
    all.insert(0, own.clone());
    all
}

/// The index of `own` in `presets`, appending it if it is missing.
fn find_or_push<T: Clone + PartialEq>(presets: &mut Vec<T>, own: &T) -> usize {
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
            let again = grid.with(contract.clone(), Sets::default());
            assert_eq!((again.chosen, &again.strategies), (grid.chosen, &grid.strategies));
        }
    }
}
