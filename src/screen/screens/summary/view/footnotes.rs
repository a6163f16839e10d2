//! The text below the summary's table. For the 16 standard runs, it gives the talk's advice:
//!
//! ```text
//!  Reworded retry: hashed key 2 CHARGES, pinned key ✓ 1 charge
//!  Pin the key. Without keys, send once, and ask a person after a timeout.
//! ```
//!
//! It can also have the audience's score, a description of the service, and the speaker's notes. If rows are short,
//! the parts get them in the order of their `Priority`: `Required`, `High`, `Low`, and last `Spacing`.

use ratatui::text::Line;
use retryscope_core::internal::recipe;
use retryscope_core::model::Fault;
use retryscope_core::model::contract::StoredOutcomes;
use retryscope_core::model::strategy::KeyPolicy;
use retryscope_core::sim::details::{key_reuse, sources};
use retryscope_core::trace::OutcomeKind;

use super::heading::{has_duplicate, runs_by_outcome, totals_sentence};
use super::{GAPS_FROM, rewording};
use crate::explain::wording;
use crate::lesson::input::PageInput;
use crate::lesson::page;
use crate::lesson::state::LessonState;
use crate::runs::grid::{Cell, Grid};
use crate::theme::StyleRole;
use crate::widgets::lines::{best_fit, flow, styled, truncate, wrap_to_rows, wrapped};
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
const LONG_DESCRIPTION_FROM: u16 = 30;

pub(super) fn text(input: &PageInput<'_>, columns: usize, screen_rows: u16) -> TextBlock {
    let appearance = input.view.appearance;
    let grid = input.view.grid;
    let mut text = TextBlock::default();
    text.add(Priority::Low, [Line::default()]);

    // The totals ("7 of 16 runs end in a duplicate") go below the table only on a lesson page without a headline.
    if let Some(lesson) = input.open_lesson()
        && lesson.staging().headline.is_none()
    {
        let priority = if lesson.is_at_end() { Priority::High } else { Priority::Required };
        text.add(priority, wrapped(appearance, StyleRole::Title, &totals_sentence(input, columns), columns));
    }

    // A lesson can show the summary several times. Only the last one is selectable, and draws conclusions.
    if !input.view.is_lesson_page() || input.is_selectable_summary() {
        text.add(Priority::High, other_outcomes(input, columns));
        let score = page::score_lines(appearance, input.lesson, columns);
        text.add(if input.view.is_lesson_page() { Priority::Required } else { Priority::Low }, score);
        add_advice(&mut text, input, columns, screen_rows);
        add_note_on_server_errors(&mut text, input, columns);
        text.add(Priority::Required, page::handout_notice(input, columns));
    }

    let has_switched_service = !grid.has_own_contract();
    if has_switched_service {
        let rows = if screen_rows < LONG_DESCRIPTION_FROM { 4 } else { 8 };
        text.add(Priority::Required, service_description(input, columns, rows));
        if !input.view.is_lesson_page() {
            let reuse = grid.base.task.effect().substitute_nouns(&key_reuse(&grid.base.contract));
            text.add(Priority::Required, wrapped(appearance, StyleRole::Dim, &reuse, columns));
        }
    }

    text.add(Priority::Required, page::note_lines(input, columns, page::NOTE_ROWS));

    // The text starts with a blank row. It also ends with one, unless nothing was added in between.
    if text.rows() > 1 {
        text.add(Priority::Low, [Line::default()]);
    }
    text
}

/// Recommends the pinned key, unless the table shows that a key is not enough with this service.
fn add_advice(text: &mut TextBlock, input: &PageInput<'_>, columns: usize, screen_rows: u16) {
    let appearance = input.view.appearance;
    if !is_key_enough(input.view.grid) {
        let warning = "With this service, a key alone does not prevent every duplicate.";
        text.add(Priority::High, wrapped(appearance, StyleRole::Late, warning, columns));
    } else if let Some(hashed_versus_pinned) = rewording::line(input, columns) {
        // The usual case, as in the example at the top of this file.
        text.add(Priority::Required, [hashed_versus_pinned]);
        text.add_space();
        add_closing_words(text, input, columns, screen_rows);
    } else {
        // Without that comparison, as in a table whose runs have a circumstance, state the recipe itself.
        let mut lines = wrapped(appearance, StyleRole::Good, recipe::SUMMARY, columns);
        lines.extend(prose(appearance, StyleRole::Text, recipe::NEXT_STEP, columns));
        let priority = if input.view.is_lesson_page() { Priority::Required } else { Priority::High };
        text.add(priority, lines);
    }
}

fn add_closing_words(text: &mut TextBlock, input: &PageInput<'_>, columns: usize, screen_rows: u16) {
    let appearance = input.view.appearance;
    let closing = best_fit(appearance, &CLOSING, columns);
    text.add(Priority::Required, [Line::styled(closing, appearance.style(StyleRole::Good))]);

    // `NEXT_STEP` names the command that writes the code. A lesson with a recipe page has shown it already.
    if !input.open_lesson().is_some_and(LessonState::has_recipe) {
        // Outside a lesson, a tall window would rather drop this line than the blank rows around the table.
        let is_optional = screen_rows >= GAPS_FROM && !input.view.is_lesson_page();
        let priority = if is_optional { Priority::Spacing } else { Priority::Required };
        text.add(priority, prose(appearance, StyleRole::Text, recipe::NEXT_STEP, columns));
    }
}

/// Whether an idempotency key prevents duplicates with this service, as far as the table shows.
fn is_key_enough(grid: &Grid) -> bool {
    if !grid.scenario(grid.chosen).contract.stores_keys() {
        return false;
    }

    // A `PerIntent` key stays the same on every attempt. Only a strategy with such a key can disprove the claim.
    let mut with_fixed_key =
        (0..grid.strategies.len()).filter(|index| grid.strategies[*index].key == KeyPolicy::PerIntent).peekable();
    let is_untested = with_fixed_key.peek().is_none();
    is_untested || with_fixed_key.any(|strategy| never_duplicates(grid, strategy))
}

fn never_duplicates(grid: &Grid, strategy: usize) -> bool {
    (0..grid.faults.len()).all(|fault| !has_duplicate(grid, Cell { strategy, fault }))
}

/// Qualifies the row of the fault `error-after`, in which the service responds with a 500. A service that stored that
/// error under the key would replay it to every retry, and the row would have a different result.
fn add_note_on_server_errors(text: &mut TextBlock, input: &PageInput<'_>, columns: usize) {
    let grid = input.view.grid;
    let has_error_row = grid.faults.iter().any(|fault| Fault::preset("error-after").is_some_and(|one| one == *fault));
    let contract = &grid.current_run().scenario().contract;
    if has_error_row && contract.stores_keys() && contract.stores != StoredOutcomes::Everything {
        let note = "This service stores no errors, so a retry with the same key gets past a 500.";
        text.add(Priority::High, wrapped(input.view.appearance, StyleRole::Dim, note, columns));
    }
}

/// The guarantees of a service that the user switched to, and their source.
fn service_description(input: &PageInput<'_>, columns: usize, rows: usize) -> Vec<Line<'static>> {
    let appearance = input.view.appearance;
    let grid = input.view.grid;
    let contract = &grid.base.contract;
    let guarantees = format!(
        "Service {} of {}: {}. {}",
        grid.contract_index() + 1,
        grid.contracts().len(),
        truncate(appearance, &wording::service(contract), CONTRACT_NAME_MAX),
        grid.base.task.effect().substitute_nouns(&contract.brief()),
    );

    let (source, assumptions) = sources(contract);
    let source_lines: Vec<_> = [source, assumptions]
        .iter()
        .flatten()
        .flat_map(|text| wrapped(appearance, StyleRole::Dim, text, columns))
        .collect();

    // The guarantees leave at least one row for the source. If the source needs more, that row says where to find it.
    let guarantee_rows = if source_lines.is_empty() { rows } else { rows - 1 };
    let mut lines: Vec<_> =
        styled(appearance, StyleRole::Text, wrap_to_rows(appearance, &guarantees, columns, guarantee_rows)).collect();
    if lines.len() + source_lines.len() <= rows {
        lines.extend(source_lines);
    } else {
        let button_or_key = if input.view.is_seat() { "Details" } else { "d" };
        let pointer = format!("{button_or_key} shows the source and the assumptions.");
        lines.extend(wrapped(appearance, StyleRole::Dim, &pointer, columns));
    }
    lines
}

/// The outcomes that are neither correct nor a duplicate, with their counts.
fn other_outcomes(input: &PageInput<'_>, columns: usize) -> Vec<Line<'static>> {
    let appearance = input.view.appearance;
    let counts = runs_by_outcome(input.view.grid);
    let others =
        [OutcomeKind::FalseSuccess, OutcomeKind::FalseFailure, OutcomeKind::HonestFailure, OutcomeKind::HonestUnknown];
    let others = others.into_iter().filter(|kind| counts.of(*kind) > 0);
    let labels =
        others.map(|kind| outcome_label(appearance, kind, format!("{}: {}", wording::outcome(kind), counts.of(kind))));
    flow(appearance, labels.collect(), columns)
}
