//! The animation of a summary, in which all runs play on one clock. It changes the table's cells, and has no picture.
//!
//! Each *step* of the animation holds the text of the cells at one time, and a caption with the totals.

use retryscope_core::trace::{Report, Snapshot, Trace, names};
use retryscope_screen::app::App;
use retryscope_screen::runs::grid::Cell;
use retryscope_screen::stage::pending::requests_in_flight;

use crate::export::film::{CellProgress, Step};
use crate::export::playback::page_frames;

pub(super) fn steps(app: &App) -> Vec<Step> {
    let grid = app.grid();
    let row = |fault| (0..grid.strategies.len()).map(move |strategy| Cell { strategy, fault });
    // The run of each cell, row by row. A cell has none if its run is too long to simulate.
    let cell_runs: Vec<Option<&Trace>> =
        (0..grid.faults.len()).flat_map(row).map(|cell| grid.run(cell).map(|run| &**run)).collect();
    let runs: Vec<&Trace> = cell_runs.iter().copied().flatten().collect();

    let mut steps = Vec::new();
    for frame in page_frames(&runs, &app.lesson_state().page_schedule(&runs)) {
        let states: Vec<Option<RunState<'_>>> = cell_runs
            .iter()
            .map(|run| run.map(|run| RunState { run, snapshot: Snapshot::at(run, frame.position.clock_time) }))
            .collect();
        let mut step = Step::without_picture(frame);
        step.caption = totals(&states);
        step.cells = states.iter().map(|state| state.as_ref()?.progress()).collect();
        steps.push(step);
    }
    steps
}

fn totals(states: &[Option<RunState<'_>>]) -> String {
    let states = || states.iter().flatten();
    let completed = states().filter(|state| state.reports().all(|report| report == Some(Report::Completed))).count();
    let duplicates = states().filter(|state| state.snapshot.is_duplicate()).count();
    let in_flight = states().flat_map(|state| requests_in_flight(&state.snapshot)).count();
    format!("Completed: {completed} · Duplicates: {duplicates} · Requests in flight: {in_flight}")
}

/// A run at one time on the shared clock.
struct RunState<'a> {
    run: &'a Trace,
    snapshot: Snapshot<'a>,
}

impl RunState<'_> {
    /// Each agent's report, or `None` if it has not reported yet.
    fn reports(&self) -> impl Iterator<Item = Option<Report>> {
        self.run.agents().map(|agent| self.snapshot.report_of(agent).map(|(_, report)| report))
    }

    /// The cell's content while its run is going on. `None` once the run has ended: the cell then shows the outcome.
    fn progress(&self) -> Option<CellProgress> {
        if self.snapshot.ended {
            return None;
        }
        let effect = self.run.scenario().task.effect();
        let count = self.snapshot.charged();
        let noun = if count == 1 { effect.noun.as_str() } else { effect.plural.as_str() };
        let all_reports: Option<Vec<_>> = self.reports().map(|report| report.map(names::status_word)).collect();

        let (css_class, words_after_count) = if self.snapshot.is_duplicate() {
            ("bad", noun)
        } else if all_reports.is_some() && requests_in_flight(&self.snapshot).next().is_some() {
            // Every agent has reported, but a late request may still charge. The cell reads "1 so far".
            ("late", "so far")
        } else {
            ("", noun)
        };
        let status = match all_reports {
            Some(reports) => format!("reported: {}", reports.join(" / ")),
            None => "no report yet".to_owned(),
        };
        Some(CellProgress { tone: css_class, count, noun: words_after_count.to_owned(), status })
    }
}
