//! The state of the Compare screen: every strategy under one fault, or one strategy under every fault.
//!
//! The runs come from the [grid](crate::runs::grid). Each compared run is a [`Row`], although the screen draws the runs
//! side by side.

use rayon::prelude::*;

use crate::explain::wording;
use crate::runs::grid::{Cell, Grid};
use crate::runs::side_by_side::{Row, Runs};

/// The dimension that varies between the compared runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CompareBy {
    /// The strategies, under one fault.
    Strategies,
    /// The faults, under one strategy.
    Faults,
}

#[derive(Clone, Debug)]
pub struct Compare {
    pub by: CompareBy,
    opened_from: Cell,
    pub runs: Runs,
}

impl Compare {
    /// Compares the runs that share the fault or the strategy of `base`. If the open run was recorded from a real
    /// client, it comes first.
    pub fn new(grid: &Grid, base: Cell, by: CompareBy) -> Self {
        let cells: Vec<Cell> = match by {
            CompareBy::Strategies => (0..grid.strategies.len()).map(|strategy| Cell { strategy, ..base }).collect(),
            CompareBy::Faults => (0..grid.faults.len()).map(|fault| Cell { fault, ..base }).collect(),
        };
        let has_recorded_run = grid.shows_seen;
        let selected = if has_recorded_run { 0 } else { cells.iter().position(|cell| *cell == base).unwrap_or(0) };

        let mut rows = Vec::new();
        if has_recorded_run {
            rows.push(Row::of("as recorded", "the recorded run", grid.current_run()));
        }
        // Simulating long runs is slow enough to do in parallel.
        rows.par_extend(cells.into_par_iter().map(|cell| simulated_row(grid, cell, by)));
        Self { by, opened_from: base, runs: Runs::new(rows, selected) }
    }

    /// The cell of the selected row. A recorded run has no cell, so it gets the one that the screen opened on.
    pub fn base(&self) -> Cell {
        self.runs.rows[self.runs.row].cell.unwrap_or(self.opened_from)
    }
}

/// The run of one cell, named after the strategy or the fault that sets it apart.
fn simulated_row(grid: &Grid, cell: Cell, by: CompareBy) -> Row {
    let fault = &grid.faults[cell.fault];
    let name = match by {
        CompareBy::Strategies => strategy_name(grid, cell),
        CompareBy::Faults => fault_name(grid, cell),
    };

    // The fault "none" needs quotes, or "goes wrong under none" would read as "never goes wrong".
    let needs_quotes = by == CompareBy::Faults && fault.plan.is_empty();
    let subject = if needs_quotes { format!("\"{name}\"") } else { name.clone() };
    Row { name, subject, cell: Some(cell), trace: grid.run(cell).cloned() }
}

/// The title of a cell's strategy. The user's own variant of a preset is `own pinned key`, as on the run screen.
pub(super) fn strategy_name(grid: &Grid, cell: Cell) -> String {
    let [title, _short_name] = wording::strategy_names(&grid.strategies).swap_remove(cell.strategy);
    title
}

/// The name of a cell's fault, which no earlier fault of the grid has.
fn fault_name(grid: &Grid, cell: Cell) -> String {
    let fault = &grid.faults[cell.fault];
    if grid.has_only_circumstances(fault) {
        return "no other fault".to_owned();
    }
    let is_taken = grid.faults[..cell.fault].iter().any(|earlier| earlier.name == fault.name);
    if is_taken { format!("own {}", fault.name) } else { fault.name.to_string() }
}
