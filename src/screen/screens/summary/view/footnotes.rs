//! The text below the summary's table: the score, the recipe with its next step, and the service.

use ratatui::text::Line;
use retryscope_core::internal::recipe;
use retryscope_core::model::Fault;
use retryscope_core::model::contract::StoredOutcomes;
use retryscope_core::model::strategy::KeyPolicy;
use retryscope_core::sim::details::{key_reuse, sources};
use retryscope_core::trace::OutcomeKind;

use super::heading::{count, is_duplicate, totals};
use super::{GAPS_FROM, rewording};
use crate::explain::wording;
use crate::lesson::input::PageInput;
use crate::lesson::page;
use crate::lesson::state::LessonState;
use crate::runs::grid::{Cell, Grid};
use crate::theme::StyleRole;
use crate::widgets::lines::{best_fit, cut, flow, styled, wrap_to_rows, wrapped};
use crate::widgets::outcome::outcome_label;
use crate::widgets::text_block::{Priority, TextBlock, prose};

/// The last words of the talk, longest first.
const CLOSING: [&str; 4] = [
    "Pin the key. If the API does not honour keys, send once, and ask a person after a timeout.",
    "Pin the key. Without keys, send once, and ask a person after a timeout.",
    "Pin the key. If the API takes no keys, send once.",
    "Pin the key. Without keys, send once.",
];
const CONTRACT_NAME_MAX: usize = 40;
/// The rows from which a terminal has room for more about the service.
const TALL: u16 = 30;

pub(super) fn text(input: &PageInput<'_>, columns: usize, screen_rows: u16) -> TextBlock {
    let appearance = input.view.appearance;
    let grid = input.view.grid;
    let mut text = TextBlock::default();
    text.add(Priority::Low, [Line::default()]);

    // The totals ("7 of 16 runs end in a duplicate") go below the table only on a lesson page without a headline.
    if let Some(lesson) = input.open_lesson().filter(|lesson| lesson.staging().headline.is_none()) {
        let priority = if lesson.is_at_end() { Priority::High } else { Priority::Required };
        text.add(priority, wrapped(appearance, StyleRole::Title, &totals(input, columns), columns));
    }

    // The *final pane* is the lesson's last summary.
    if !input.view.is_lesson_page() || input.is_final_pane() {
        text.add(Priority::High, other_outcomes(input, columns));
        let score = page::score(appearance, input.lesson, columns);
        text.add(if input.view.is_lesson_page() { Priority::Required } else { Priority::Low }, score);
        add_fix(&mut text, input, columns, screen_rows);
        add_stored_errors(&mut text, input, columns);
        text.add(Priority::Required, page::handout_notice(input, columns));
    }

    if !grid.has_own_contract() {
        let rows = if screen_rows < TALL { 4 } else { 8 };
        text.add(Priority::Required, contract(input, columns, rows));
        if !input.view.is_lesson_page() {
            let reuse = grid.base.task.effect().reword(&key_reuse(&grid.base.contract));
            text.add(Priority::Required, wrapped(appearance, StyleRole::Dim, &reuse, columns));
        }
    }

    text.add(Priority::Required, page::notes(input, columns, page::NOTE_ROWS));
    // The first row is the blank one above. If nothing follows it, a second blank row is not needed.
    if text.rows() > 1 {
        text.add(Priority::Low, [Line::default()]);
    }
    text
}

/// The recipe and where to get it, unless the table shows that a fixed key is not enough with this service.
fn add_fix(text: &mut TextBlock, input: &PageInput<'_>, columns: usize, screen_rows: u16) {
    let appearance = input.view.appearance;
    if !is_key_enough(input.view.grid) {
        let warning = "With this service, a key alone does not prevent every duplicate.";
        return text.add(Priority::High, wrapped(appearance, StyleRole::Late, warning, columns));
    }

    let Some(rewording) = rewording::line(input, columns) else {
        // This is not the table of the 16 standard runs, so state the recipe in place of the talk's closing words.
        let mut lines = wrapped(appearance, StyleRole::Good, recipe::SUMMARY, columns);
        lines.extend(prose(appearance, StyleRole::Text, recipe::NEXT_STEP, columns));
        let priority = if input.view.is_lesson_page() { Priority::Required } else { Priority::High };
        return text.add(priority, lines);
    };

    text.add(Priority::Required, [rewording]);
    text.add_space();
    let closing = best_fit(appearance, &CLOSING, columns);
    text.add(Priority::Required, [Line::styled(closing, appearance.style(StyleRole::Good))]);

    // `NEXT_STEP` names the command that writes the code. A lesson with a recipe page has shown it already.
    if !input.open_lesson().is_some_and(LessonState::has_recipe) {
        let yields_to_gaps = screen_rows >= GAPS_FROM && !input.view.is_lesson_page();
        let priority = if yields_to_gaps { Priority::Spacing } else { Priority::Required };
        text.add(priority, prose(appearance, StyleRole::Text, recipe::NEXT_STEP, columns));
    }
}

/// Whether the service stores keys and, if the table has strategies with a fixed key, one of them has no duplicate.
fn is_key_enough(grid: &Grid) -> bool {
    if !grid.scenario(grid.chosen).contract.stores_keys() {
        return false;
    }

    let mut with_key =
        (0..grid.strategies.len()).filter(|index| grid.strategies[*index].key == KeyPolicy::PerIntent).peekable();
    with_key.peek().is_none() || with_key.any(|strategy| !has_duplicate(grid, strategy))
}

fn has_duplicate(grid: &Grid, strategy: usize) -> bool {
    let mut outcomes = (0..grid.faults.len()).filter_map(|fault| grid.outcome(Cell { strategy, fault }));
    outcomes.any(|(tally, _)| is_duplicate(&tally.by_task))
}

/// Notes that this service stores no errors. The What if screen has one that does, with a different result.
fn add_stored_errors(text: &mut TextBlock, input: &PageInput<'_>, columns: usize) {
    let grid = input.view.grid;
    let has_error_row = grid.faults.iter().any(|fault| Fault::preset("error-after").is_some_and(|one| one == *fault));
    let contract = &grid.open().scenario().contract;
    if has_error_row && contract.stores_keys() && contract.stores != StoredOutcomes::Everything {
        let note = "This service stores no errors, so a retry with the same key gets past a 500.";
        text.add(Priority::High, wrapped(input.view.appearance, StyleRole::Dim, note, columns));
    }
}

/// The guarantees of a service that the user switched to, and their source.
fn contract(input: &PageInput<'_>, columns: usize, rows: usize) -> Vec<Line<'static>> {
    let appearance = input.view.appearance;
    let grid = input.view.grid;
    let contract = &grid.base.contract;
    let text = format!(
        "Service {} of {}: {}. {}",
        grid.contract_index() + 1,
        grid.contracts().len(),
        cut(appearance, &wording::service(contract), CONTRACT_NAME_MAX),
        grid.base.task.effect().reword(&contract.brief()),
    );

    let (source, assumptions) = sources(contract);
    let mut sources: Vec<_> = [source, assumptions]
        .iter()
        .flatten()
        .flat_map(|text| wrapped(appearance, StyleRole::Dim, text, columns))
        .collect();

    let guarantees = wrap_to_rows(appearance, &text, columns, rows - sources.len().min(1));
    if guarantees.len() + sources.len() > rows {
        let details = if input.view.is_seat() { "Details" } else { "d" };
        sources =
            wrapped(appearance, StyleRole::Dim, &format!("{details} shows the source and the assumptions."), columns);
    }
    styled(appearance, StyleRole::Text, guarantees).chain(sources).collect()
}

/// The outcomes that are neither correct nor a duplicate, with their counts.
fn other_outcomes(input: &PageInput<'_>, columns: usize) -> Vec<Line<'static>> {
    let appearance = input.view.appearance;
    let (counts, _) = count(input.view.grid);
    let others =
        [OutcomeKind::FalseSuccess, OutcomeKind::FalseFailure, OutcomeKind::HonestFailure, OutcomeKind::HonestUnknown];
    let others = others.into_iter().filter(|kind| counts.of(*kind) > 0);
    let labels =
        others.map(|kind| outcome_label(appearance, kind, format!("{}: {}", wording::outcome(kind), counts.of(kind))));
    flow(appearance, labels.collect(), columns)
}
