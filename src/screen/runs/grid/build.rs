//! Builds the grid of runs that the summary shows, with a column for each strategy and a row for each fault.
//!
//! Suppose that the user opens a scenario whose strategy, "mine", times out after 10 s. The grid *around* that scenario
//! has five columns: the four preset strategies, and "mine". All use the scenario's task, contract and network.
//!
//! The presets wait 30 s, so they might look safer than "mine" for that reason alone. The same goes if only "mine"
//! crashes, or rewords its retry. For a fair comparison, a grid can *share* these settings with the presets:
//!
//! | Constructor | Used for | Shares the timeout | Shares a crash or rewording |
//! |---|---|---|---|
//! | `around_spec` | A lesson's summary or comparison | no | no |
//! | `around` | An export, or the run on which the app starts | yes | no, until `with_shared_crash_and_rewording` |
//! | `around_spec_sharing_settings` | A run that is opened later | yes | yes |
//! | `around_edited_spec` | The run after an edit | yes | yes |

use std::sync::{Arc, OnceLock};

use retryscope_core::internal::spec::{HasSpec as _, RunSpec, circumstances_stated_in};
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::{Contract, Fault, Scenario, SimDuration, Time, number};
use retryscope_core::sim::Simulator;
use retryscope_core::trace::Trace;

use super::circumstances::Circumstances;
use super::column::Column;
use super::column_list::list_columns;
use super::specs::{OwnSpecs, SpecDetails};
use super::{Cell, Grid, Sets};

/// The inputs of a grid. To change one, take them out with `Grid::to_builder`, and `build` a new grid.
pub(super) struct GridBuilder {
    /// The preset strategies and faults to show.
    sets: Sets,
    /// The user's scenario, as opened and as last edited. Each version can add a column and a row.
    pub(super) own: OwnSpecs,
    pub(super) circumstances: Circumstances,
    /// The shared timeout. With `None`, each preset keeps its own.
    preset_timeout: Option<SimDuration>,
}

impl GridBuilder {
    /// Starts with the four standard strategies and faults, and shares nothing.
    fn new(spec: &RunSpec) -> Self {
        Self {
            sets: Sets::default(),
            own: OwnSpecs { opened: spec.clone(), edited: spec.clone() },
            circumstances: Circumstances::of(spec),
            preset_timeout: None,
        }
    }

    fn share_timeout(mut self, spec: &RunSpec) -> Self {
        self.preset_timeout = Some(spec.base_scenario().strategy.timeout);
        self
    }

    fn share_crash_and_rewording(mut self, spec: &RunSpec) -> Self {
        self.circumstances.from_strategy = circumstances_stated_in(spec.base_scenario());
        self
    }

    /// Computes every cell's outcome. `selected` becomes the current run, and supplies the task, contract and network.
    /// It need not be the user's scenario, because the user may have moved to another cell before a rebuild.
    pub(super) fn build(self, selected: &RunSpec) -> Grid {
        let Self { sets, own, circumstances, preset_timeout } = self;

        let own_columns = [&own.opened, &own.edited].map(Column::of_spec);
        let selected_column = Column::of_spec(selected);
        let columns =
            list_columns(&sets, &own_columns, &selected_column, circumstances.has_rewording(), preset_timeout);
        let (mut strategies, column_keys): (Vec<_>, Vec<_>) =
            columns.into_iter().map(|column| (column.strategy, column.key)).unzip();

        let own_scenarios = [&own.opened, &own.edited].map(|spec| spec.base_scenario().clone());
        let mut faults = list_rows(&sets, &own_scenarios);

        // `list_columns` has included the selected strategy, but the selected fault may still need a row.
        let selected_cell = Cell {
            strategy: find_or_push(&mut strategies, &selected.base_scenario().strategy),
            fault: find_or_push(&mut faults, &selected.base_scenario().fault),
        };
        let cell_count = strategies.len() * faults.len();
        let mut grid = Grid {
            base: selected.base_scenario().clone(),
            sets,
            strategies,
            faults,
            circumstances,
            preset_timeout,

            // The released field `own` holds `Scenario`s, which cannot say that a key is pinned. `details` therefore
            // keeps the full specs too.
            own: own_scenarios,
            details: SpecDetails::new(selected, own, column_keys),

            // The current run (`chosen`) and the summary's cursor (`choice`) start on the same cell.
            chosen: selected_cell,
            choice: selected_cell,
            // `select_cell` uses this to keep the user's place in time when they switch between runs.
            clock: [Time::ZERO; 2],
            // `seen` is a run that was recorded from a real client. A new grid has only simulated runs.
            seen: None,
            shows_seen: false,

            // The outcomes are computed below. The traces are simulated on first use, and so are the two extra runs
            // with which the summary compares a hashed and a pinned key.
            outcomes: Vec::new(),
            traces: vec![OnceLock::new(); cell_count],
            hashed_and_pinned_outcomes: OnceLock::new(),
        };
        let mut simulator = Simulator::default();
        grid.outcomes = grid.cells().map(|cell| grid.spec(cell).outcome_with(&mut simulator).ok()).collect();
        grid
    }
}

impl Grid {
    /// A grid in which the presets keep their own settings.
    pub(crate) fn around_spec(spec: &RunSpec) -> Self {
        GridBuilder::new(spec).build(spec)
    }

    /// A grid in which the presets take the timeout, crash and rewording of `spec`.
    pub(crate) fn around_spec_sharing_settings(spec: &RunSpec) -> Self {
        GridBuilder::new(spec).share_timeout(spec).share_crash_and_rewording(spec).build(spec)
    }

    /// The standard grid around an existing run. The other strategies take its timeout.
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

    /// The standard grid around an edited scenario. The scenario as opened stays selectable.
    pub(crate) fn around_edited_spec(&self, edited: &RunSpec) -> Self {
        let mut builder = GridBuilder::new(edited).share_timeout(edited).share_crash_and_rewording(edited);
        // In a challenge, an edited strategy or fault keeps its name. The user could not tell two columns or rows with
        // the same name apart, so the edited one replaces the original.
        builder.own.opened = self.own_specs().opened.with(|opened| {
            if opened.base_scenario.strategy.name == edited.base_scenario().strategy.name {
                opened.set_policy(edited.policy());
            }
            if opened.base_scenario.fault.name == edited.base_scenario().fault.name {
                opened.base_scenario.fault = edited.base_scenario().fault.clone();
            }
        });
        builder.build(edited)
    }

    pub(super) fn to_builder(&self) -> GridBuilder {
        GridBuilder {
            sets: self.sets.clone(),
            own: self.own_specs(),
            circumstances: self.circumstances.clone(),
            preset_timeout: self.preset_timeout,
        }
    }

    /// Rebuilds this grid with another contract or other presets. The selection is kept if possible.
    pub(crate) fn with_contract_and_sets(&self, contract: Contract, sets: Sets) -> Self {
        let selected =
            self.spec_without_circumstances(self.chosen).with(|parts| parts.base_scenario.contract = contract);
        let grid = GridBuilder { sets, ..self.to_builder() }.build(&selected);
        let cursor = self.matching_cell_in(&grid, self.cursor());
        Self { choice: cursor, shows_seen: self.shows_seen, ..grid }
    }

    /// Rebuilds this grid to share the selected strategy's crash and rewording. `None` if the grid stays as it is.
    pub(crate) fn with_shared_crash_and_rewording(&self) -> Option<Self> {
        let selected = self.spec_without_circumstances(self.chosen);
        let is_already_shared = !self.circumstances.from_strategy.is_empty();
        let has_nothing_to_share = circumstances_stated_in(selected.base_scenario()).is_empty();
        if self.has_recorded_run() || is_already_shared || has_nothing_to_share {
            return None;
        }
        Some(self.to_builder().share_crash_and_rewording(&selected).build(&selected))
    }
}

/// The preset faults, and then any other fault of the user's scenarios.
fn list_rows(sets: &Sets, own: &[Scenario]) -> Vec<Fault> {
    let mut faults = sets.faults.clone();
    let extra_presets = if sets.every_fault { Fault::known() } else { &[] };
    for fault in extra_presets.iter().chain(own.iter().map(|scenario| &scenario.fault)) {
        find_or_push(&mut faults, fault);
    }
    faults
}

/// The index of `wanted` in `items`, appending it if it is missing.
fn find_or_push<T: Clone + PartialEq>(items: &mut Vec<T>, wanted: &T) -> usize {
    number::find_or_push(items, |item| item == wanted, || wanted.clone())
}
