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

/// The name of a run whose circumstances the screen states. The fault `none` would seem to deny those, so it is left
/// out.
pub(crate) fn run_name(input: &ViewInput<'_>) -> String {
    if input.grid.has_circumstances() && input.spec().plain().fault.plan == FaultPlan::default() {
        names::of_client(input.trace())
    } else {
        titles::run_name(input.appearance, input.trace())
    }
}

/// The circumstances as a clause that fits in `columns`. `None` if there are none.
pub(crate) fn clause(input: &ViewInput<'_>, columns: usize) -> Option<String> {
    let all = wording::circumstances(input.grid);
    let task = &input.grid.base.task;
    let circumstances = wording::simulated_circumstances(input.grid);
    let short: Vec<String> = circumstances.iter().map(|one| one.kind().clauses(task)[1].to_owned()).collect();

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

/// The sentence for a comparison in which only some strategies change their arguments, which is no circumstance.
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
