//! Tests one fault on each write of the fault-free run, and gives the fault one result.
//!
//! | Runs of `lost-ack` | Its result |
//! |---|---|
//! | The order passes, and the payment duplicates | The payment's run. Any later write is not tested. |
//! | Both pass | The order's run, with the names and the warnings of both |

use retryscope_core::model::Text;

use super::RunSummary;
use crate::lab::engine::{TooManyWrites, Write, untested_warning};
use crate::lab::report::request_facts::RequestFacts;

/// A run whose fault goes to one write.
#[derive(Clone, Copy, Debug)]
pub struct WriteRun<'a> {
    pub write: &'a Write,
    /// The write's index among those that are tested.
    pub index: usize,
    /// Whether the previous run has missed this write, because it came at another position.
    pub is_repeat: bool,
}

/// Calls `run` for each of `writes` until a run fails, and returns the fault's result. `None` if there are no writes.
pub fn test_each_write<E>(
    writes: &[Write],
    mut run: impl FnMut(WriteRun<'_>) -> Result<RunSummary, E>,
) -> Result<Option<RunSummary>, E> {
    let mut pass: Option<RunSummary> = None;
    for (index, write) in writes.iter().enumerate() {
        let mut summary = run(WriteRun { write, index, is_repeat: false })?;
        if let Some(moved) = summary.write_to_repeat() {
            summary = run(WriteRun { write: &moved, index, is_repeat: true })?;
            summary.has_further_runs = true;
        }
        summary.has_further_runs |= index > 0;

        if summary.failure_ignoring_scenario_expect().is_some() || summary.result.trouble.is_some() {
            return Ok(Some(summary));
        }
        match &mut pass {
            Some(pass) => pass.add_pass(summary),
            None => pass = Some(summary),
        }
    }
    Ok(pass)
}

impl RunSummary {
    /// The writes of this fault-free run that each get a run under an aimed fault. If there are none, as after a
    /// failure, each fault runs once.
    pub fn writes_to_test(&self) -> Result<&[Write], TooManyWrites> {
        // A test suite resets the lab between tests, so its last run says nothing about the next.
        let has_failed = self.failure_ignoring_scenario_expect().is_some() || self.result.trouble.is_some();
        if has_failed || self.suite.is_some() {
            return Ok(&[]);
        }
        match &self.baseline.too_many_writes {
            Some(error) => Err(error.clone()),
            None => Ok(&self.baseline.writes),
        }
    }

    /// The aimed write at its new position, unless this run has shown a problem that a repeat would hide.
    fn write_to_repeat(&self) -> Option<Write> {
        let has_only_missed = self.write_may_be_untested()
            && self.failure_ignoring_scenario_expect() == self.untested_write_failure()
            && !self.result.is_false_failure()
            && self.result.trouble.is_none();
        if has_only_missed { self.moved_write.clone() } else { None }
    }

    fn add_pass(&mut self, mut later: Self) {
        // Each run lists the same untouched tasks under other numbers, unless its client stopped early.
        if later.untested_tasks.len() > self.untested_tasks.len() {
            self.remove_untested_warning();
            self.untested_tasks = later.untested_tasks;
        } else {
            later.remove_untested_warning();
        }

        add_new(&mut self.result.notes, later.result.notes);
        add_new(&mut self.uncounted_tasks, later.uncounted_tasks);
        add_new(&mut self.faulted_writes, later.faulted_writes);
        self.result.refused.add(later.result.refused.requests, &later.result.refused.why);
        self.request_facts = RequestFacts::of_all([&self.request_facts, &later.request_facts].into_iter());
        self.has_further_runs = true;
        self.delay_too_short |= later.delay_too_short;
        self.has_possible_retry |= later.has_possible_retry;
        // A kind of fault was tried only if every write got it.
        self.coverage.tried.retain(|kind| later.coverage.tried.contains(kind));
    }

    fn remove_untested_warning(&mut self) {
        if let Some(warning) = untested_warning(&self.untested_tasks) {
            let warning = Text::new(&warning);
            self.result.notes.retain(|note| *note != warning);
        }
    }
}

fn add_new<T: PartialEq>(list: &mut Vec<T>, items: Vec<T>) {
    for item in items {
        if !list.contains(&item) {
            list.push(item);
        }
    }
}
