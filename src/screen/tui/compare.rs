//! Several runs at the same clock, and the state of the screen that compares those of the grid.

use std::sync::Arc;

use rayon::prelude::*;

use super::choice::{Way, turned};
use super::grid::{Cell, Grid};
use crate::trace::{Divergence, Idle, Trace, first_divergence};

/// Runs beside each other.
#[derive(Clone, Debug)]
pub struct Runs {
    pub rows: Vec<Row>,
    /// The chosen one.
    pub row: usize,
    /// Where any two of them part first: the first that can be shown, and the one of that place among those.
    pub parts: Option<(usize, Divergence)>,
    pub idle: Idle,
}

#[derive(Clone, Debug)]
pub struct Row {
    pub name: String,
    /// The same in a sentence.
    pub subject: String,
    /// What tells it from the others, besides its name.
    pub note: String,
    /// Which cell of the grid; none where it is no run of that.
    pub cell: Option<Cell>,
    /// None where it has too many events.
    pub trace: Option<Arc<Trace>>,
}

impl Runs {
    pub fn new(rows: Vec<Row>, row: usize) -> Self {
        let traces = || rows.iter().filter_map(|row| row.trace.as_deref());
        let (parts, idle) = rayon::join(|| first_divergence(traces()), || Idle::of_all(traces().map(Trace::events)));
        Self { rows, row, parts, idle }
    }

    /// Those that can be shown.
    pub fn traces(&self) -> impl Iterator<Item = &Trace> {
        self.rows.iter().filter_map(|row| row.trace.as_deref())
    }
}

impl Row {
    /// A run that is none of the grid.
    pub fn of(name: &str, subject: &str, run: &Arc<Trace>) -> Self {
        let name = name.to_owned();
        let subject = subject.to_owned();
        Self { name, subject, note: String::new(), cell: None, trace: Some(Arc::clone(run)) }
    }
}

/// What the rows differ in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum By {
    /// The strategies, under one fault.
    Strategies,
    /// The faults, under one strategy.
    Faults,
}

#[derive(Clone, Debug)]
pub struct Compare {
    pub by: By,
    /// The cell that they were chosen around.
    base: Cell,
    pub runs: Runs,
}

impl Compare {
    /// The runs that have one thing in common with a cell; that cell's is chosen. First the run that was seen, where that is
    /// open.
    pub fn new(grid: &Grid, base: Cell, by: By) -> Self {
        let cells: Vec<Cell> = match by {
            By::Strategies => (0..grid.strategies.len()).map(|strategy| Cell { strategy, ..base }).collect(),
            By::Faults => (0..grid.faults.len()).map(|fault| Cell { fault, ..base }).collect(),
        };
        let row = if grid.shows_seen { 0 } else { cells.iter().position(|cell| *cell == base).unwrap_or(0) };
        let recorded = grid.shows_seen.then(|| Row::of("as recorded", "the recorded run", grid.open()));
        // To simulate and fold a long run takes a while, and several may be new.
        let simulated = cells.into_par_iter().map(|cell| {
            let strategy = &grid.strategies[cell.strategy];
            let fault = &grid.faults[cell.fault];
            let (name, note) = match by {
                By::Strategies => (strategy.title(), strategy.brief()),
                By::Faults => (fault.name.to_string(), String::new()),
            };
            // A plain none would make another sentence.
            let is_none = by == By::Faults && fault.plan.is_empty();
            let subject = if is_none { format!("\"{name}\"") } else { name.clone() };
            // Whatever is asked first folds the run.
            let trace = grid.run(cell).cloned().inspect(|trace| _ = trace.idle());
            Row { name, subject, note, cell: Some(cell), trace }
        });
        Self { by, base, runs: Runs::new(recorded.into_iter().chain(simulated.collect::<Vec<Row>>()).collect(), row) }
    }

    /// The cell of the chosen row; where that is the run that was seen, the one that they were chosen around.
    pub fn base(&self) -> Cell {
        self.runs.rows[self.runs.row].cell.unwrap_or(self.base)
    }

    /// The cell that differs from the chosen one in what all rows have in common.
    pub fn turned(&self, grid: &Grid, way: Way) -> Cell {
        let cell = self.base();
        match self.by {
            By::Strategies => Cell { fault: turned(cell.fault, grid.faults.len(), way), ..cell },
            By::Faults => Cell { strategy: turned(cell.strategy, grid.strategies.len(), way), ..cell },
        }
    }
}
