//! Several runs that are shown side by side.
//!
//! Each [`Row`] is one whole run with its name, and not a row of the screen.

use std::sync::Arc;

use rayon::prelude::*;
use retryscope_core::trace::{Divergence, Trace, first_divergence};

use super::grid::Cell;

/// Runs that share one clock and one time axis.
#[derive(Clone, Debug)]
pub struct Runs {
    pub rows: Vec<Row>,
    /// The index of the selected row.
    pub row: usize,
    /// Where the runs part ways: the index in [`Self::traces`] of the run that diverges soonest from the first run, and
    /// that divergence.
    pub parts: Option<(usize, Divergence)>,
}

#[derive(Clone, Debug)]
pub struct Row {
    pub name: String,
    /// The name as the subject of a sentence.
    pub subject: String,
    /// `None` if the run is not part of the grid of strategies and faults.
    pub cell: Option<Cell>,
    /// `None` if the run exceeds the event limit.
    pub trace: Option<Arc<Trace>>,
}

impl Runs {
    pub fn new(rows: Vec<Row>, row: usize) -> Self {
        let traces = rows.iter().filter_map(|row| row.trace.as_deref());
        let ((), divergence) = rayon::join(|| build_trace_indices(&rows), || first_divergence(traces));
        Self { rows, row, parts: divergence }
    }

    /// The runs within the event limit.
    pub fn traces(&self) -> impl Iterator<Item = &Trace> {
        self.rows.iter().filter_map(|row| row.trace.as_deref())
    }
}

/// Makes all traces build their indices now, in parallel. A trace does that on its first query, such as `ledger`, so the
/// first frame would otherwise build them one after the other.
fn build_trace_indices(rows: &[Row]) {
    rows.par_iter().filter_map(|row| row.trace.as_deref()).for_each(|trace| _ = trace.ledger());
}

impl Row {
    /// A row for a run outside the grid.
    pub fn of(name: &str, subject: &str, run: &Arc<Trace>) -> Self {
        let name = name.to_owned();
        let subject = subject.to_owned();
        Self { name, subject, cell: None, trace: Some(Arc::clone(run)) }
    }
}
