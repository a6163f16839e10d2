//! The animation of a summary, in which all runs play on one clock. It changes the table's cells, and has no picture.

use retryscope_core::internal::names;
use retryscope_core::trace::{Payload, Report, Snapshot, Trace};
use retryscope_screen::internal::page_schedule;

use crate::export::film::{CellProgress, Step};
use crate::export::playback::page_frames;
use crate::tui::app::App;
use crate::tui::grid::Cell;

pub(super) fn steps(app: &App) -> Vec<Step> {
    let grid = app.grid();
    let row = |fault| (0..grid.strategies.len()).map(move |strategy| Cell { strategy, fault });
    let cells: Vec<Option<&Trace>> =
        (0..grid.faults.len()).flat_map(row).map(|cell| grid.run(cell).map(|run| &**run)).collect();
    let runs: Vec<&Trace> = cells.iter().copied().flatten().collect();

    let mut steps = Vec::new();
    for frame in page_frames(&page_schedule(app.lesson_state(), &runs)) {
        let states: Vec<Option<RunState<'_>>> = cells
            .iter()
            .map(|run| run.map(|run| RunState { run, world: Snapshot::at(run, frame.position.at) }))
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
    let duplicates = states().filter(|state| state.world.is_duplicate()).count();
    let in_flight: usize = states().map(RunState::requests_in_flight).sum();
    format!("Completed: {completed} · Duplicates: {duplicates} · Requests in flight: {in_flight}")
}

struct RunState<'a> {
    run: &'a Trace,
    world: Snapshot<'a>,
}

impl RunState<'_> {
    fn reports(&self) -> impl Iterator<Item = Option<Report>> {
        self.run.agents().map(|agent| self.world.report_of(agent).map(|(_, report)| report))
    }

    fn requests_in_flight(&self) -> usize {
        let messages = self.world.wire.iter().map(|in_flight| &in_flight.message);
        messages
            .filter(|message| matches!(message.payload, Payload::Request { .. }) && message.arrives_at().is_some())
            .count()
    }

    /// `None` once the run has ended, and its cell shows the outcome.
    fn progress(&self) -> Option<CellProgress> {
        if self.world.ended {
            return None;
        }
        let effect = self.run.scenario().task.effect();
        let count = self.world.charged();
        let noun = if count == 1 { effect.noun.as_str() } else { effect.plural.as_str() };
        let reports: Option<Vec<_>> = self.reports().map(|report| report.map(names::of_report)).collect();

        let (tone, noun) = if self.world.is_duplicate() {
            ("bad", noun)
        } else if reports.is_some() && self.requests_in_flight() > 0 {
            ("late", "so far")
        } else {
            ("", noun)
        };
        let status = reports.map_or_else(|| "no report yet".to_owned(), |all| format!("reported: {}", all.join(" / ")));
        Some(CellProgress { tone, count, noun: noun.to_owned(), status })
    }
}
