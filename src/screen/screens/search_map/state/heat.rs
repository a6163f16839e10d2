//! The state of the map tab, which shows how the outcome of a run depends on two of its parameters.
//!
//! Each *cell* of the map is the current run with one value of the x parameter and one of the y
//! parameter. For example, x is the timeout, and y is the delay of the late request. The map then shows the boundary
//! beyond which a retry causes a duplicate. The cells are simulated in the background, and the cursor selects one of
//! them.
//!
//! A cell is *blank* (`None`) if its run has too many events, or has a caveat, such as a request
//! that is still in flight when the run ends.

mod axis;

use ratatui::layout::{Rect, Size};
use retryscope_core::judgement::caveat;
use retryscope_core::model::Scenario;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::search::map::{Axis, Map, PARAMETERS, Parameter};
use retryscope_core::trace::OutcomeKind;

use super::heat_layout::MapAreas;
use crate::keys::Direction;
use crate::keys::step::{StepDirection, wrapping_step};
use crate::runs::task::{Spawner, Task};
use crate::theme::Appearance;
use axis::{axis_through, nearest_index};

const COLUMNS_MIN: usize = 4;
const COLUMNS_MAX: usize = 160;
const ROWS_MIN: usize = 3;
const ROWS_MAX: usize = 120;
/// The title bar, the tab bar and the key bar.
const ROWS_OUTSIDE_TAB: u16 = 3;

/// Indices into [`HeatMap::parameters`].
pub(crate) const X_AXIS: usize = 0;
pub(crate) const Y_AXIS: usize = 1;

/// Cells computed between cancellation checks.
const CHUNK_CELLS: usize = 256;

#[derive(Debug)]
pub struct HeatMap {
    /// The x and y parameters, as indices into [`PARAMETERS`].
    pub parameters: [usize; 2],
    /// Whether to use half-height cells, if the terminal supports colour and Unicode.
    pub fine: bool,
    /// The background work that fills the map.
    pub task: Task<Map>,
    /// The selected column and row, counted from the top left.
    pub cursor: (usize, usize),
}

impl Default for HeatMap {
    fn default() -> Self {
        let (client_timeout, lateness) = (0, 1);
        Self { parameters: [client_timeout, lateness], fine: false, task: Task::default(), cursor: (0, 0) }
    }
}

impl HeatMap {
    /// The number of map rows in one terminal row.
    pub(crate) fn per_row(&self, appearance: Appearance) -> usize {
        if self.fine && !appearance.lacks_colours_or_unicode() { 2 } else { 1 }
    }

    /// Starts to compute a map that fills the screen, unless the same map is finished or in progress.
    pub(crate) fn start_unless_cached(
        &mut self,
        spec: &RunSpec,
        screen: Size,
        appearance: Appearance,
        spawner: &Spawner,
    ) {
        // The axes vary the base scenario. A circumstance such as a longer timeout would override the axis of that
        // setting. So first turn such circumstances into settings of the base scenario.
        let spec = spec.with_circumstances_inlined();
        let scenario = spec.base_scenario();
        let [x, y] = self.axes(scenario, screen, appearance);

        // The previous map matters only if it varies the same parameters of the same scenario.
        let previous =
            self.task.latest.as_ref().filter(|map| {
                map.base == *scenario && map.x.parameter == x.parameter && map.y.parameter == y.parameter
            });
        let has_same_axes = previous.is_some_and(|map| (&map.x, &map.y) == (&x, &y));
        // Even an unchanged map is computed again if, for example, the user left the tab before it was finished.
        let needs_restart = self.task.is_due();
        if has_same_axes && !needs_restart {
            return;
        }

        // After a resize, keep the cursor at the same values. Otherwise start on the current run, if the map has it.
        let (column, row) = self.cursor;
        let selected_values = previous.map(|map| (map.x.values[column], map.y.values[row]));
        let mut map = Map::new(scenario.clone(), x, y);
        let selected_cell = selected_values.and_then(|(x, y)| nearest_cell(&map, x, y));
        let bottom_left = (0, map.y.values.len() - 1);
        self.cursor = selected_cell.or(current_cell(&map)).unwrap_or(bottom_left);

        self.task.start_with(spawner, Some(map.clone()), move |publisher| {
            while compute_next_cells(&mut map) {
                let is_still_wanted = publisher.publish(map.clone(), map.progress());
                if !is_still_wanted {
                    break;
                }
            }
            publisher.publish(map.clone(), map.progress());
        });
    }

    /// The x and y axes, with as many values as the screen has room for.
    fn axes(&self, scenario: &Scenario, screen: Size, appearance: Appearance) -> [Axis; 2] {
        let tab = Rect::new(0, 0, screen.width, screen.height.saturating_sub(ROWS_OUTSIDE_TAB));
        let cells = MapAreas::new(tab).cells;
        let columns = usize::from(cells.width).clamp(COLUMNS_MIN, COLUMNS_MAX);
        let rows = (usize::from(cells.height).max(ROWS_MIN) * self.per_row(appearance)).min(ROWS_MAX);

        let x = axis_through(scenario, PARAMETERS[self.parameters[X_AXIS]], columns);
        let mut y = axis_through(scenario, PARAMETERS[self.parameters[Y_AXIS]], rows);
        // The top row has the largest value.
        y.values.reverse();
        [x, y]
    }

    /// The outcomes so far, if the map is *uniform*: all its runs have the same outcome, or all end in a duplicate of
    /// some kind. A uniform map shows no boundary, so the view replaces it with a sentence.
    pub(crate) fn uniform_outcomes(&self) -> Option<Vec<OutcomeKind>> {
        let map = self.task.latest.as_ref()?;
        let cells_with_outcome = map.counts.all();
        // `map.cells` holds the cells that have been computed so far, and `map.counts` leaves out the blank ones.
        let has_blank_cell = cells_with_outcome != map.cells.len() as u64;
        // A sentence about all runs would not be true of a blank cell.
        if has_blank_cell {
            return None;
        }

        let kinds: Vec<OutcomeKind> = OutcomeKind::ALL.into_iter().filter(|kind| map.counts.of(*kind) > 0).collect();
        let are_all_duplicates = map.counts.duplicates() == cells_with_outcome;
        if kinds.len() <= 1 || are_all_duplicates { Some(kinds) } else { None }
    }

    pub fn step(&mut self, direction: Direction) {
        let Some(map) = &self.task.latest else { return };
        self.cursor = direction.step(self.cursor, (map.x.values.len(), map.y.values.len()));
    }

    pub(crate) fn move_to_current_run(&mut self) {
        self.cursor = self.task.latest.as_ref().and_then(current_cell).unwrap_or(self.cursor);
    }

    /// The scenario under the cursor, or `None` if there is no map yet.
    pub fn scenario_at_cursor(&self) -> Option<Scenario> {
        let map = self.task.latest.as_ref()?;
        let (column, row) = self.cursor;
        let has_current_value = |axis: &Axis, index: usize| axis.parameter.get(&map.base) == Some(axis.values[index]);
        // The current run keeps its name and description, which the scenario of any other cell loses.
        let is_current_run = has_current_value(&map.x, column) && has_current_value(&map.y, row);
        Some(if is_current_run { map.base.clone() } else { map.scenario(column, row) })
    }

    /// The run under the cursor. `current` is the run from which the map was computed.
    pub(crate) fn spec_at_cursor(&self, current: &RunSpec) -> Option<RunSpec> {
        let inlined = current.with_circumstances_inlined();
        let chosen = self.scenario_at_cursor()?;
        // On the current run's own cell, return that run with its circumstances still listed, and not inlined.
        Some(if chosen == *inlined.base_scenario() { current.clone() } else { RunSpec::from_scenario(chosen) })
    }

    /// Cycles the parameter of the x (0) or y (1) axis, skipping the other axis's and any that do not apply.
    pub(crate) fn cycle_axis_parameter(&mut self, axis: usize, direction: StepDirection) {
        let Some(map) = &self.task.latest else { return };
        let other_axis = 1 - axis;
        let mut candidate = self.parameters[axis];
        for _ in 0..PARAMETERS.len() {
            candidate = wrapping_step(candidate, PARAMETERS.len(), direction);
            if candidate != self.parameters[other_axis] && applies(&PARAMETERS[candidate], &map.base) {
                self.parameters[axis] = candidate;
                return;
            }
        }
    }
}

/// The current run's cell, if both of its values are on the map.
pub fn current_cell(map: &Map) -> Option<(usize, usize)> {
    nearest_cell(map, map.x.parameter.get(&map.base)?, map.y.parameter.get(&map.base)?)
}

/// The column and the row for these values, unless they are off the map.
fn nearest_cell(map: &Map, x: u64, y: u64) -> Option<(usize, usize)> {
    Some((nearest_index(&map.x, x)?, nearest_index(&map.y, y)?))
}

/// A parameter applies to a scenario if two of its values give different scenarios.
fn applies(parameter: &Parameter, scenario: &Scenario) -> bool {
    let with_value = |value| {
        let mut changed = scenario.clone();
        parameter.set(&mut changed, value);
        changed
    };
    let (minimum, _) = parameter.range;
    with_value(minimum) != with_value(minimum + 1)
}

/// Computes the next cells, and returns whether any remain.
fn compute_next_cells(map: &mut Map) -> bool {
    let first_new = map.cells.len();
    let earlier_counts = map.counts;
    let has_more = map.advance(CHUNK_CELLS);

    for index in first_new..map.cells.len() {
        if has_caveat(map, index) {
            map.cells[index] = None;
        }
    }

    // `advance` also counted the cells that are now blank, so count the new cells again.
    map.counts = earlier_counts;
    for cell in map.cells[first_new..].iter().flatten() {
        map.counts.add(cell.kind);
    }
    has_more
}

fn has_caveat(map: &Map, index: usize) -> bool {
    let Some(cell) = map.cells[index] else { return false };
    // A run with a false report already shows as wrong and has no caveat, so it need not be simulated again.
    if !cell.kind.is_honest() {
        return false;
    }

    let columns = map.x.values.len();
    let cell_spec = RunSpec::from_scenario(map.scenario(index % columns, index / columns));
    cell_spec.simulate().is_ok_and(|run| caveat::of_run(&run).is_some())
}

#[cfg(test)]
mod tests {
    use retryscope_core::model::{Fault, Strategy};

    use super::*;
    use crate::runs::task::Job;

    fn late() -> Scenario {
        Scenario::new(Strategy::preset("verify-then-retry").unwrap(), Fault::preset("late-commit").unwrap())
    }

    #[test]
    fn values_are_round_and_reach_the_run() {
        for parameter in PARAMETERS {
            for cells in [4, 14, 60, 120] {
                let current = parameter.get(&late()).unwrap_or(0);
                let values = axis::values(&parameter, current, cells);
                assert!(values.windows(2).all(|pair| pair[0] < pair[1]), "{} {values:?}", parameter.name);
                let (least, most) = parameter.range;
                assert!(values.iter().all(|value| (least..=most).contains(value)), "{} {values:?}", parameter.name);
                // An axis does not stretch to an extreme value.
                let is_extreme = current > 100_000_000;
                let reaches = values.last().is_some_and(|last| *last >= current) || is_extreme;
                assert!(reaches, "{} {current} {values:?}", parameter.name);
            }
        }
    }

    #[test]
    fn inapplicable_parameters_are_skipped() {
        let mut heat = HeatMap::default();
        let spec = RunSpec::from_scenario(late());
        heat.start_unless_cached(&spec, Size::new(80, 24), Appearance::default(), &Spawner::new(Job::run));
        let mut visited = Vec::new();
        for _ in 0..PARAMETERS.len() {
            heat.cycle_axis_parameter(0, StepDirection::Forward);
            visited.push(PARAMETERS[heat.parameters[0]].name);
        }
        assert!(!visited.contains(&"resends") && !visited.contains(&"lateness"), "{visited:?}");
        assert!(visited.contains(&"timeout") && visited.contains(&"seed"), "{visited:?}");
    }
}
