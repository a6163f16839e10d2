//! Builds a [`Grid`], and rebuilds it after a change.
//!
//! Suppose that the user opens a scenario whose strategy, "mine", times out after 10 s. The grid for that scenario has
//! five columns: the four preset strategies, and "mine". All use the scenario's task, contract and network.
//!
//! The presets wait 30 s, so they might look safer than "mine" for that reason alone. For a fair comparison, a grid can
//! *share* three settings of the user's strategy with the presets: its timeout, whether the agent crashes, and whether
//! the model rewords a retry. If the timeout is shared, all five columns wait 10 s.
//!
//! | Constructor | Is used for | Shares |
//! |---|---|---|
//! | `with_unchanged_presets` | A lesson's summary | Nothing |
//! | `around` | The run with which the app starts | The timeout |
//! | `with_presets_adapted_to` | A run that is opened later | All three settings |
//! | `around_edited_spec` | A run that the user has edited | All three settings |

use std::sync::{Arc, OnceLock};

use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Contract, Fault, Scenario, SimDuration, Time};
use retryscope_core::sim::Simulator;
use retryscope_core::trace::Trace;
use retryscope_core::what_if::RunChange;

use super::circumstances::GridCircumstances;
use super::column::{StrategyColumn, list_columns};

use super::user_specs::UserSpecs;
use super::{Cell, Grid, Sets};

impl Grid {
    /// The grid for `spec` in which the presets keep their own settings, as in a lesson's summary.
    pub fn with_unchanged_presets(spec: &RunSpec) -> Self {
        GridBuilder::new(spec).build(spec)
    }

    /// The grid for `spec` that shares its timeout, crash and rewording with the presets.
    pub(crate) fn with_presets_adapted_to(spec: &RunSpec) -> Self {
        GridBuilder::new(spec).share_timeout(spec).share_crash_and_rewording(spec).build(spec)
    }

    /// The grid for an existing run, either simulated or recorded from a real client. It shares only the timeout.
    ///
    /// To share the other two settings as well, call `with_shared_crash_and_rewording` on the result.
    pub fn around(run: Trace) -> Self {
        let spec = run.spec();
        let mut grid = GridBuilder::new(spec).share_timeout(spec).build(spec);
        let is_recorded = run.observed().is_some();
        if is_recorded {
            grid.seen = Some(Arc::new(run));
            grid.shows_seen = true;
        } else {
            // Cache the trace, so that its cell need not be simulated again.
            let index = grid.index(grid.chosen);
            grid.traces[index] = Some(Arc::new(run)).into();
        }
        grid
    }

    /// The grid for `latest`, the scenario that the user has just edited. It shares the timeout, crash and rewording.
    ///
    /// The strategy and the fault that the user first opened stay in the grid if the edited ones have other names.
    /// If the user edits "mine" into "mine-2", both strategies have a column.
    pub(crate) fn around_edited_spec(&self, latest: &RunSpec) -> Self {
        let mut builder = GridBuilder::new(latest).share_timeout(latest).share_crash_and_rewording(latest);
        let opened = self.user_specs.opened.clone();
        builder.user_specs.opened = replace_parts_with_same_name(&opened, latest);
        builder.build(latest)
    }

    /// Rebuilds this grid with another contract, or other sets of preset strategies and faults. The cursor stays on the
    /// same strategy and fault if possible.
    ///
    /// If this grid has a recording, the caller passes it on with `inherit_recorded_run`. The new grid already keeps
    /// the flag that says whether the recording is on screen.
    pub(crate) fn with_contract_and_sets(&self, contract: Contract, preset_sets: Sets) -> Self {
        let chosen_run = self.spec_without_circumstances(self.chosen).edited(|scenario| scenario.contract = contract);
        let grid = GridBuilder { preset_sets, ..self.to_builder() }.build(&chosen_run);
        let cursor = self.matching_cell_in(&grid, self.cursor());
        let shows_recorded_run = self.shows_seen;
        Self { choice: cursor, shows_seen: shows_recorded_run, ..grid }
    }

    /// Rebuilds this grid to share the chosen strategy's crash and rewording. `None` if the grid stays as it is.
    pub(crate) fn with_shared_crash_and_rewording(&self) -> Option<Self> {
        // A recording must stay on screen, but `build` would open a simulated run in its place.
        if self.has_recorded_run() {
            return None;
        }

        let chosen_run = self.spec_without_circumstances(self.chosen);
        let is_already_shared = self.circumstances.has_any_from_user_strategy();
        let has_nothing_to_share = chosen_run.base_scenario().crash_and_rewording_of_strategy().is_empty();
        if is_already_shared || has_nothing_to_share {
            return None;
        }
        Some(self.to_builder().share_crash_and_rewording(&chosen_run).build(&chosen_run))
    }

    fn to_builder(&self) -> GridBuilder {
        GridBuilder {
            preset_sets: self.sets.clone(),
            user_specs: self.user_specs.clone(),
            circumstances: self.circumstances.clone(),
            preset_timeout: self.preset_timeout,
        }
    }

    // ── Whether a grid can be reused ─────────────────────────────────────────────────────────────

    /// Whether this grid has the same runs as a fresh grid for `spec`.
    ///
    /// A *fresh* grid for a spec has the four preset strategies and faults, unchanged. If the spec's strategy or fault
    /// is not among those, it adds a column or a row.
    ///
    /// When a speaker presses `s`, the app needs a fresh grid, to show the talk's 16 runs. A grid may be open already,
    /// but the speaker may have changed its contract or its timeout. Building a fresh grid to compare with would
    /// simulate every cell, so this compares only the inputs.
    pub(crate) fn matches_fresh_grid_for(&self, spec: &RunSpec) -> bool {
        let has_standard_presets = self.sets == Sets::default();
        // A fresh grid has only simulated runs, and none that was recorded from a real client.
        !self.has_recorded_run()
            && has_standard_presets
            && self.circumstances() == spec.circumstances()
            && self.has_keys_and_timeouts_for(spec)
            && self.has_cell_for(spec.base_scenario())
            && !self.has_custom_cells_besides(spec.base_scenario())
    }

    /// Whether each column has the same kind of key and the same timeout as in a fresh grid.
    ///
    /// For example, editing the timeout to 10 s changes the presets of the open grid too. In a fresh grid, the presets
    /// always wait 30 s.
    fn has_keys_and_timeouts_for(&self, spec: &RunSpec) -> bool {
        let columns_from_edits = [];
        let timeout_override = None;
        // If the model rewords its retries, a grid also gets a column with a hashed key, to show that key failing.
        let model_rewords = self.has_rewording();
        let fresh_columns = list_columns(
            &self.sets,
            &columns_from_edits,
            &StrategyColumn::of_spec(spec),
            model_rewords,
            timeout_override,
        );

        let columns = self.strategies.iter().zip(&self.pins_each_run);
        fresh_columns.len() == self.strategies.len()
            && fresh_columns.iter().zip(columns).all(|(fresh, (strategy, pins_each_run))| {
                let has_same_key =
                    fresh.pins_each_run == *pins_each_run && (*pins_each_run || fresh.strategy.key == strategy.key);
                has_same_key && fresh.strategy.timeout == strategy.timeout
            })
    }

    /// Whether a cell is `scenario`, apart from circumstances. It takes its strategy from its column, its fault from its
    /// row, and all other settings from `self.base`.
    fn has_cell_for(&self, scenario: &Scenario) -> bool {
        let Scenario { strategy, fault, circumstances, .. } = scenario;
        if !self.strategies.iter().any(|column| column.is_variant_of(strategy)) || !self.faults.contains(fault) {
            return false;
        }
        // The column and the row exist. Their cell may still differ in another setting, such as the contract.
        let cell = Scenario {
            strategy: strategy.clone(),
            fault: fault.clone(),
            circumstances: circumstances.clone(),
            ..self.base.clone()
        };
        cell == *scenario
    }

    /// Whether the user's scenario adds a column or a row that a fresh grid for `wanted` would lack.
    fn has_custom_cells_besides(&self, wanted: &Scenario) -> bool {
        let presets = &self.sets;
        let user_scenarios = self.user_specs.scenarios();
        user_scenarios.iter().any(|Scenario { strategy, fault, .. }| {
            let adds_column =
                !presets.strategies.iter().chain([&wanted.strategy]).any(|known| known.is_variant_of(strategy));
            let adds_row = *fault != wanted.fault && !presets.faults.contains(fault);
            adds_column || adds_row
        })
    }

    // ── Changes from the "What if" screen ────────────────────────────────────────────────────────

    /// The whole grid after a change.
    ///
    /// A new fault, such as a lost request, moves the current run (the cell `chosen`) to that fault's row. A new
    /// circumstance, such as a restart, applies to every cell.
    pub(crate) fn with_change(&self, change: &RunChange) -> Self {
        let mut builder = self.to_builder();
        builder.circumstances = self.circumstances_after(change);
        if let RunChange::Fault(fault) = change {
            // A grid has rows for the preset faults, and for the fault of the user's own scenario. Record the new fault
            // as an edit of that scenario, so that its row stays even after the user moves to another row.
            builder.user_specs.latest = builder.user_specs.latest.with_fault(fault.clone());
        }
        builder.build(&self.spec_with_fault_after(change))
    }

    /// The current run's whole spec after a change. This builds no grid, and simulates nothing.
    pub(crate) fn spec_after(&self, change: &RunChange) -> RunSpec {
        let spec = self.spec_with_fault_after(change);
        self.in_circumstances(&spec, self.chosen.strategy, &self.circumstances_after(change))
    }

    fn spec_with_fault_after(&self, change: &RunChange) -> RunSpec {
        let current = self.spec_without_circumstances(self.chosen);
        match change {
            RunChange::Fault(fault) => current.with_fault(fault.clone()),
            RunChange::Circumstance(_) => current,
        }
    }

    fn circumstances_after(&self, change: &RunChange) -> GridCircumstances {
        let mut circumstances = self.circumstances.clone();
        // A scenario file can state the result that it expects. That result may no longer hold after the change.
        circumstances.clears_expectation = true;
        if let RunChange::Circumstance(added) = change {
            circumstances.choose(added.clone());
        }
        circumstances
    }
}

/// The inputs of a grid. To change one, take them out with `Grid::to_builder`, and `build` a new grid.
struct GridBuilder {
    /// Which preset strategies and faults are shown.
    preset_sets: Sets,
    /// The user's scenario, as opened and as last edited. Each version can add a column and a row.
    user_specs: UserSpecs,
    /// The circumstances for every cell. They include the crash and the rewording, if those are shared.
    circumstances: GridCircumstances,
    /// The shared timeout. With `None`, each preset keeps its own.
    preset_timeout: Option<SimDuration>,
}

impl GridBuilder {
    /// Starts with the four standard strategies and faults, and shares nothing.
    fn new(spec: &RunSpec) -> Self {
        Self {
            preset_sets: Sets::default(),
            user_specs: UserSpecs { opened: spec.clone(), latest: spec.clone() },
            circumstances: GridCircumstances::of(spec),
            preset_timeout: None,
        }
    }

    fn share_timeout(mut self, spec: &RunSpec) -> Self {
        self.preset_timeout = Some(spec.base_scenario().strategy.timeout);
        self
    }

    fn share_crash_and_rewording(mut self, spec: &RunSpec) -> Self {
        self.circumstances.share_from_strategy_of(spec);
        self
    }

    /// Builds the grid, and computes every cell's outcome.
    ///
    /// `chosen_run` is the run to open on screen. It always gets a column and a row. Every cell takes its task,
    /// contract and network from `chosen_run`, and its circumstances from this builder.
    fn build(self, chosen_run: &RunSpec) -> Grid {
        let Self { preset_sets, user_specs, circumstances, preset_timeout } = self;

        let user_columns = [&user_specs.opened, &user_specs.latest].map(StrategyColumn::of_spec);
        let chosen_column = StrategyColumn::of_spec(chosen_run);
        let columns =
            list_columns(&preset_sets, &user_columns, &chosen_column, circumstances.has_rewording(), preset_timeout);
        let (strategies, pins_each_run): (Vec<_>, Vec<_>) =
            columns.into_iter().map(|column| (column.strategy, column.pins_each_run)).unzip();

        let mut faults = list_rows(&preset_sets, &user_specs);

        let column = strategies.iter().position(|strategy| *strategy == chosen_column.strategy);
        let chosen_cell = Cell {
            strategy: column.expect("`list_columns` always includes the chosen column"),
            fault: find_or_push(&mut faults, &chosen_run.base_scenario().fault),
        };
        let cell_count = strategies.len() * faults.len();

        // The fields `choice` and `seen` hold these.

        let cursor = chosen_cell;
        let recorded_run = None;
        let mut grid = Grid {
            base: Scenario { circumstances: Vec::new(), ..chosen_run.base_scenario().clone() },
            strategies,
            pins_each_run,
            faults,

            circumstances,
            preset_timeout,

            sets: preset_sets,
            user_specs,

            chosen: chosen_cell,
            choice: cursor,
            seen: recorded_run,
            shows_seen: false,
            clock: [Time::ZERO; 2],

            // `outcomes` is filled below. The other fields are caches, which are filled on first use.
            outcomes: Vec::new(),
            traces: vec![OnceLock::new(); cell_count],
            fixed_by_preset: vec![OnceLock::new(); cell_count],
            fixes: vec![OnceLock::new(); cell_count],
            hashed_and_pinned_outcomes: OnceLock::new(),
        };
        let mut simulator = Simulator::default();
        grid.outcomes = grid.cells().map(|cell| grid.spec(cell).outcome_with(&mut simulator).ok()).collect();
        grid
    }
}

/// Returns `opened`, with the strategy and the fault of `latest` in place of any that have the same name.
///
/// For example, the user edits the strategy "mine" without renaming it. The edited strategy then replaces the opened
/// one, because otherwise two columns would be called "mine". The same goes for the fault.
fn replace_parts_with_same_name(opened: &RunSpec, latest: &RunSpec) -> RunSpec {
    opened.edited(|copy| {
        if copy.strategy.name == latest.base_scenario().strategy.name {
            copy.strategy = latest.base_scenario().strategy.clone();
        }
        if copy.fault.name == latest.base_scenario().fault.name {
            copy.fault = latest.base_scenario().fault.clone();
        }
    })
}

/// The preset faults, and then any other fault of the user's scenarios.
fn list_rows(sets: &Sets, user_specs: &UserSpecs) -> Vec<Fault> {
    let mut faults = sets.faults.clone();
    let extra_presets = if sets.every_fault { Fault::known() } else { &[] };
    let user_faults = user_specs.scenarios().map(|scenario| &scenario.fault);
    for fault in extra_presets.iter().chain(user_faults) {
        find_or_push(&mut faults, fault);
    }
    faults
}

/// The index of `wanted` in `items`, appending it if it is missing.
fn find_or_push<T: Clone + PartialEq>(items: &mut Vec<T>, wanted: &T) -> usize {
    if let Some(index) = items.iter().position(|item| item == wanted) {
        return index;
    }
    items.push(wanted.clone());
    items.len() - 1
}
