//! Several runs that are shown side by side.

use std::sync::Arc;

use rayon::prelude::*;
use retryscope_core::trace::{Divergence, IdlePeriods, Trace, first_divergence};

use super::grid::Cell;

/// Runs that share one clock and one time axis.
#[derive(Clone, Debug)]
pub struct Runs {
    pub rows: Vec<Row>,
    /// The index of the selected row.
    pub row: usize,
    /// The earliest divergence from the first run, with the other run's index in [`Self::traces`].
    pub parts: Option<(usize, Divergence)>,
    pub idle: IdlePeriods,
}

#[derive(Clone, Debug)]
pub struct Row {
    pub name: String,
    /// The name as the subject of a sentence.
    pub subject: String,
    /// The settings that distinguish it from the other rows.
    pub note: String,
    /// `None` if the run is not part of the grid.
    pub cell: Option<Cell>,
    /// `None` if the run exceeds the event limit.
    pub trace: Option<Arc<Trace>>,
}

impl Runs {
    pub fn new(rows: Vec<Row>, row: usize) -> Self {
        let traces = || rows.iter().filter_map(|row| row.trace.as_deref());
        let compare = || (first_divergence(traces()), IdlePeriods::of_all(traces().map(Trace::events)));
        // A trace builds its index on first use. The first frame would do that for one run after the other.
        let index = || rows.par_iter().filter_map(|row| row.trace.as_deref()).for_each(|trace| _ = trace.idle());
        let ((), (parts, idle)) = rayon::join(index, compare);
        Self { rows, row, parts, idle }
    }

    /// The runs within the event limit.
    pub fn traces(&self) -> impl Iterator<Item = &Trace> {
        self.rows.iter().filter_map(|row| row.trace.as_deref())
    }
}

impl Row {
    /// A row for a run outside the grid.
    pub fn of(name: &str, subject: &str, run: &Arc<Trace>) -> Self {
        let name = name.to_owned();
        let subject = subject.to_owned();
        Self { name, subject, note: String::new(), cell: None, trace: Some(Arc::clone(run)) }
    }
}
