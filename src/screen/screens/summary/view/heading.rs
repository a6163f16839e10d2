//! The text above the summary's table of strategies and faults. For the 16 standard runs, it is:
//!
//! ```text
//!  Of these four strategies, only the pinned key survives all three faults.    headline
//!  All 16 runs report "completed", and 7 end in a duplicate.                   totals
//! ```
//!
//! That headline is used only if the table proves it. Any other table has its totals as the headline, and up to two
//! more lines:
//!
//! ```text
//!  In each run, the agent restarts.                                            circumstances
//!  Column 5 has up to 6 attempts (not 3).                                      retry settings
//! ```
//!
//! A lesson page can also show the table. The lesson then supplies the headline, and may add sentences of its own.

use retryscope_core::judgement::caveat::{self, Caveat};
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
use crate::widgets::text_block::{SectionPriority, TextBlock};

/// The headline of the standard runs. The built-in lesson's last page has the same one.
const ONLY_THE_PINNED_KEY: &str = "Of these four strategies, only the pinned key survives all three faults.";

/// The width that is kept free around a headline.
pub(super) const HEADLINE_MARGINS: usize = 4;

/// Adds the heading of a summary that is not a lesson page.
pub(super) fn add(text: &mut TextBlock, input: &PageInput<'_>, width: usize) {
    let appearance = input.view.appearance;
    let grid = input.view.grid;
    if pinned_key_if_sole_survivor(grid).is_some() {
        headline::add(text, appearance, ONLY_THE_PINNED_KEY, width);
        text.add_optional_space();
        add_totals(text, input, width);
    } else {
        headline::add(text, appearance, &totals_sentence(input, width.saturating_sub(HEADLINE_MARGINS)), width);
        text.add(SectionPriority::Required, circumstances::line(input.view, "In each run,", width));
        // Point out if the strategies also differ in a setting, such as their number of attempts.
        let run_per_strategy = (0..grid.strategies.len()).map(|strategy| grid.run(Cell { strategy, ..grid.chosen }));
        text.add(SectionPriority::Required, retry_settings::line(appearance, "Column", run_per_strategy, width));
    }
}

/// Adds the lines that follow a lesson page's own text.
pub(super) fn add_to_lesson_page(text: &mut TextBlock, input: &PageInput<'_>, width: usize) {
    // A page with nothing but a headline gets the totals below that headline, if all runs have the same report.
    let has_only_headline = input.lesson.staging().headline.is_some() && input.lesson.narration().is_empty();
    if has_only_headline && input.view.grid.common_report().is_some() {
        add_totals(text, input, width);
    }
    text.add(SectionPriority::Required, circumstances::line(input.view, "In each run,", width));
}

fn add_totals(text: &mut TextBlock, input: &PageInput<'_>, width: usize) {
    // The sentence is wrapped here, so it never has to be shortened.
    let unlimited_width = usize::MAX;
    let sentence = totals_sentence(input, unlimited_width);
    page::add_sentences(text, input, &[Text::new(&sentence)], StyleRole::Title, width);
}

/// The column of the pinned key, if the table has the standard runs and no other strategy is right in all of them.
pub(super) fn pinned_key_if_sole_survivor(grid: &Grid) -> Option<usize> {
    if grid.has_circumstances() || !grid.has_standard_strategies() || grid.faults != Fault::presets() {
        return None;
    }

    let survivors: Vec<_> =
        (0..grid.strategies.len()).filter(|strategy| survives_every_fault(grid, *strategy)).collect();
    let [survivor] = survivors[..] else { return None };
    grid.strategies[survivor].is_pinned_key_preset().then_some(survivor)
}

fn survives_every_fault(grid: &Grid, strategy: usize) -> bool {
    (0..grid.faults.len()).all(|fault| {
        let cell = Cell { strategy, fault };
        matches!(grid.outcome(cell), Some((_, OutcomeKind::Right))) && caveat_of(grid, cell).is_none()
    })
}

/// A *caveat* is a problem that the number of charges does not show, such as a request that is still in flight.
fn caveat_of(grid: &Grid, cell: Cell) -> Option<Caveat> {
    caveat::of_run(grid.run(cell)?)
}

pub(super) fn has_duplicate(grid: &Grid, cell: Cell) -> bool {
    grid.outcome(cell).is_some_and(|(tally, _)| tally.by_task.iter().any(|effects| *effects > 1))
}

pub(super) fn runs_by_outcome(grid: &Grid) -> Counts {
    let mut counts = Counts::default();
    for (_, kind) in grid.cells().filter_map(|cell| grid.outcome(cell)) {
        counts.add(kind);
    }
    counts
}

/// Says how many runs end in a duplicate, and what the agents report.
///
/// | States a common report | Duplicates | Example |
/// |---|---|---|
/// | Yes | 0 | `All 16 runs report "completed", and none ends in a duplicate.` |
/// | Yes | 7 | `All 16 runs report "completed", and 7 end in a duplicate.` |
/// | No | 0 | `None of 16 runs ends in a duplicate.` |
/// | No | 7 | `7 of 16 runs end in a duplicate, and 5 of them report "completed".` |
///
/// Only the last of these is shortened to fit `width`.
pub(super) fn totals_sentence(input: &PageInput<'_>, width: usize) -> String {
    let grid = input.view.grid;
    let counts = runs_by_outcome(grid);
    let runs = counts.all();
    let duplicates = grid.cells().filter(|cell| has_duplicate(grid, *cell)).count() as u64;

    if super::should_state_common_report(input)
        && let Some(report) = grid.common_report()
    {
        let duplicates = match duplicates {
            0 if has_late_request(grid) => "none has a duplicate so far".to_owned(),
            0 => "none ends in a duplicate".to_owned(),
            1 => "1 ends in a duplicate".to_owned(),
            several => format!("{several} end in a duplicate"),
        };
        return format!("All {runs} runs report \"{report}\", and {duplicates}.");
    }

    if duplicates == 0 {
        let claim = if has_late_request(grid) { "has a duplicate so far" } else { "ends in a duplicate" };
        return format!("None of {runs} runs {claim}.");
    }

    let start = format!("{duplicates} of {runs} runs {} in a duplicate", if duplicates == 1 { "ends" } else { "end" });
    let report = match counts.of(OutcomeKind::QuietDuplicate) {
        0 => String::new(),
        1 if duplicates == 1 => ", and it reports \"completed\"".to_owned(),
        1 => ", and 1 of them reports \"completed\"".to_owned(),
        quiet if quiet == duplicates => format!(", and all {quiet} report \"completed\""),
        quiet => format!(", and {quiet} of them report \"completed\""),
    };
    best_fit(input.view.appearance, &[format!("{start}{report}."), format!("{start}.")], width)
}

/// Whether a run ends with a request in flight, which could still become a duplicate.
fn has_late_request(grid: &Grid) -> bool {
    grid.cells().any(|cell| matches!(caveat_of(grid, cell), Some(Caveat::LateRequest(_))))
}
