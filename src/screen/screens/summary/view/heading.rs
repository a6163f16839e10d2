//! The text above the summary's table, which states only what the table shows.

use retryscope_core::internal::caveat::{self, Caveat};
use retryscope_core::internal::spec::Policy;
use retryscope_core::model::{Fault, Text};
use retryscope_core::search::explore::Counts;
use retryscope_core::trace::OutcomeKind;

use crate::lesson::input::PageInput;
use crate::lesson::page;
use crate::runs::grid::{Cell, Grid};
use crate::stage::{circumstances, retry_settings};
use crate::theme::StyleRole;
use crate::widgets::headline;
use crate::widgets::lines::best_fit;
use crate::widgets::text_block::{Priority, TextBlock};

/// The headline of the standard runs. The built-in lesson's last page has the same one.
const ONLY_THE_PINNED_KEY: &str = "Of these four strategies, only the pinned key survives all three faults.";

/// Adds the headline, and the totals if they are not the headline.
pub(super) fn add(text: &mut TextBlock, input: &PageInput<'_>, columns: usize) {
    let appearance = input.view.appearance;
    if sole_survivor(input.view.grid).is_none() {
        headline::add(text, appearance, &totals(input, columns.saturating_sub(4)), columns);
        text.add(Priority::Required, circumstances::line(input.view, "In each run,", columns));
        let grid = input.view.grid;
        let row = (0..grid.strategies.len()).map(|strategy| grid.run(Cell { strategy, ..grid.chosen }));
        return text.add(Priority::Required, retry_settings::line(appearance, "Column", row, columns));
    }
    headline::add(text, appearance, ONLY_THE_PINNED_KEY, columns);
    text.add_space();
    add_totals(text, input, columns);
}

/// Adds the circumstances to a lesson page, and the totals if it has a headline and no sentences.
pub(super) fn add_to_page(text: &mut TextBlock, input: &PageInput<'_>, columns: usize) {
    if super::states_report(input) && input.lesson.staging().headline.is_some() {
        add_totals(text, input, columns);
    }
    text.add(Priority::Required, circumstances::line(input.view, "In each run,", columns));
}

fn add_totals(text: &mut TextBlock, input: &PageInput<'_>, columns: usize) {
    page::add_sentences(text, input, &[Text::new(&totals(input, usize::MAX))], StyleRole::Title, columns);
}

/// The column of the pinned key, if the table has the standard runs and no other strategy is right in all of them.
pub(super) fn sole_survivor(grid: &Grid) -> Option<usize> {
    if grid.has_circumstances() || !grid.has_standard_strategies() || grid.faults != Fault::presets() {
        return None;
    }

    let is_right = |cell| {
        grid.outcome(cell).is_some_and(|(_, kind)| kind == OutcomeKind::Right) && caveat_of(grid, cell).is_none()
    };
    let survives = |strategy: &usize| (0..grid.faults.len()).all(|fault| is_right(Cell { strategy: *strategy, fault }));
    match (0..grid.strategies.len()).filter(survives).collect::<Vec<_>>()[..] {
        [only] if Policy::stands_for_recipe(&grid.strategies[only]) => Some(only),
        _ => None,
    }
}

fn caveat_of(grid: &Grid, cell: Cell) -> Option<Caveat> {
    caveat::of_run(grid.run(cell)?)
}

pub(super) fn is_duplicate(effects_by_task: &[u16]) -> bool {
    effects_by_task.iter().any(|effects| *effects > 1)
}

/// The number of runs by outcome, and the number with a duplicate.
pub(super) fn count(grid: &Grid) -> (Counts, u64) {
    let mut counts = Counts::default();
    let mut duplicates = 0;
    for (tally, kind) in grid.cells().filter_map(|cell| grid.outcome(cell)) {
        counts.add(kind);
        duplicates += u64::from(is_duplicate(&tally.by_task));
    }
    (counts, duplicates)
}

/// The table's point, in one row: how many runs end in a duplicate, and how many of those hide it.
pub(super) fn totals(input: &PageInput<'_>, columns: usize) -> String {
    let (counts, duplicates) = count(input.view.grid);
    let runs = counts.all();

    if let Some(report) = input.view.grid.common_report()
        && super::states_report(input)
    {
        let duplicates = match duplicates {
            0 if has_late_request(input.view.grid) => "none has a duplicate so far".to_owned(),
            0 => "none ends in a duplicate".to_owned(),
            1 => "1 ends in a duplicate".to_owned(),
            several => format!("{several} end in a duplicate"),
        };
        return format!("All {runs} runs report \"{report}\", and {duplicates}.");
    }

    if duplicates == 0 {
        let claim = if has_late_request(input.view.grid) { "has a duplicate so far" } else { "ends in a duplicate" };
        return format!("None of {runs} runs {claim}.");
    }

    let start = format!("{duplicates} of {runs} runs {} in a duplicate", if duplicates == 1 { "ends" } else { "end" });
    let report = match counts.of(OutcomeKind::QuietDuplicate) {
        0 => String::new(),
        1 if duplicates == 1 => ", and it reports \"completed\"".to_owned(),
        1 => ", and 1 of them reports \"completed\"".to_owned(),
        hidden if hidden == duplicates => format!(", and all {hidden} report \"completed\""),
        hidden => format!(", and {hidden} of them report \"completed\""),
    };
    best_fit(input.view.appearance, &[format!("{start}{report}."), format!("{start}.")], columns)
}

/// Whether a run ends with a request in flight, which could still become a duplicate.
fn has_late_request(grid: &Grid) -> bool {
    grid.cells().any(|cell| matches!(caveat_of(grid, cell), Some(Caveat::LateRequest(_))))
}
