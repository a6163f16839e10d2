//! The words that name the circumstances in force, such as a restart or a reworded retry.

use ratatui::text::Line;
use retryscope_core::internal::names;
use retryscope_core::model::FaultPlan;
use retryscope_core::model::text::{capital, width};

use crate::explain::wording;
use crate::frame::input::ViewInput;
use crate::frame::titles;
use crate::runs::grid::Cell;
use crate::theme::StyleRole;
use crate::widgets::lines::{LineBuilder, best_fit};

/// The title of a run, such as `naive retry × lost-ack`. If the run has circumstances but no fault, it names only the
/// strategy: `× none` beside "the agent restarts" would seem to say that nothing goes wrong.
pub(crate) fn run_name(input: &ViewInput<'_>) -> String {
    let has_no_fault = input.spec().plain().fault.plan == FaultPlan::default();
    if input.grid.has_circumstances() && has_no_fault {
        names::of_client(input.trace())
    } else {
        titles::run_name(input.appearance, input.trace())
    }
}

/// The circumstances as a clause that fits in `columns`. `None` if there are none.
///
/// It is the first of these forms that fits: all in full, all in brief, or the newest with a count of the others, as in
/// `the agent restarts, and 2 more`.
pub(crate) fn clause(input: &ViewInput<'_>, columns: usize) -> Option<String> {
    let all = wording::circumstances(input.grid);
    let task = &input.grid.base.task;
    let circumstances = wording::simulated_circumstances(input.grid);
    let mut short: Vec<String> = Vec::new();
    for circumstance in &circumstances {
        let [_, brief] = circumstance.kind().clauses(task);
        short.push(brief.to_owned());
    }

    // The newest are named first, because the audience has just asked about them.
    let shorter = (1..all.len()).map(|older| format!("{}, and {older} more", short[older..].join(", ")));
    let forms: Vec<String> = [wording::listed(&all), wording::listed(&short)].into_iter().chain(shorter).collect();
    (!all.is_empty()).then(|| best_fit(input.appearance, &forms, columns))
}

/// The sentence that begins with `start` and names the circumstances, if there are any.
pub(crate) fn line(input: &ViewInput<'_>, start: &str, columns: usize) -> Option<Line<'static>> {
    let clause = clause(input, columns.saturating_sub(width(start) + 3))?;
    let line = LineBuilder::new(input.appearance).text(StyleRole::Text, format!(" {start} "));
    Some(line.text(StyleRole::Late, clause).text(StyleRole::Text, ".").line())
}

/// `The arguments change only in the retry of run 2.`, for runs that are shown side by side.
///
/// A strategy can have a `drift`: other arguments that it sends on a retry. Unlike the circumstance of a rewording,
/// that applies to one run only, so the viewer has to be told.
pub(crate) fn unshared_change(input: &ViewInput<'_>, columns: usize) -> Option<Line<'static>> {
    let grid = input.grid;
    let changes = |index: &usize| {
        grid.strategies[*index].drift.is_some()
            && grid.run(Cell { strategy: *index, ..grid.chosen }).is_some_and(|run| wording::has_changed_call(run))
    };
    let numbers: Vec<String> =
        (0..grid.strategies.len()).filter(changes).map(|index| (index + 1).to_string()).collect();
    if numbers.is_empty() || grid.has_rewording() {
        return None;
    }
    let subject = if numbers.len() == 1 { "the retry of run" } else { "the retries of runs" };
    let sentence = capital(&format!("the arguments change only in {subject} {}.", wording::listed(&numbers)));
    Some(LineBuilder::new(input.appearance).cut(StyleRole::Late, &format!(" {sentence}"), columns).line())
}
