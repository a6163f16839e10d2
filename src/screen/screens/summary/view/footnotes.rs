//! The text below the summary's table. From top to bottom, it has these parts:
//!
//! | Part | Example | Appears |
//! |---|---|---|
//! | Totals | "7 of 16 runs end in a duplicate" | On a lesson page without a headline |
//! | Conclusions | The score, "Pin the key.", the handout | Outside a lesson, and on a lesson's last summary |
//! | The service | Its guarantees about keys | If the user has switched to another service |
//! | The speaker's notes | | If they are turned on |
//!
//! If there are too few rows, lines are dropped by priority: `Spacing`, then `Low`, and then `High`. `Required`
//! lines stay.

use ratatui::text::Line;
use retryscope_core::model::Fault;
use retryscope_core::model::contract::StoredOutcomes;
use retryscope_core::recipe;
use retryscope_core::sim::details::{key_reuse, sources};
use retryscope_core::trace::OutcomeKind;

use super::heading::{has_duplicate, runs_by_outcome, totals_sentence};
use super::{HEIGHT_FOR_BLANK_ROWS, rewording};
use crate::explain::wording;
use crate::lesson::input::PageInput;
use crate::lesson::page;
use crate::lesson::state::LessonState;
use crate::runs::grid::{Cell, Grid};
use crate::theme::StyleRole;
use crate::widgets::lines::{best_fit, flow_into_lines, styled, truncate, wrap_styled, wrap_to_rows};
use crate::widgets::outcome::outcome_label;
use crate::widgets::text_block::{SectionPriority, TextBlock, wrap_prose};

/// The last words of the talk, longest first.
const CLOSING: [&str; 4] = [
    "Pin the key. If the API does not honour keys, send once, and ask a person after a timeout.",
    "Pin the key. Without keys, send once, and ask a person after a timeout.",
    "Pin the key. If the API takes no keys, send once.",
    "Pin the key. Without keys, send once.",
];

const CONTRACT_NAME_MAX: usize = 40;
const HEIGHT_FOR_LONG_DESCRIPTION: u16 = 30;
const LONG_DESCRIPTION_ROWS: usize = 8;
const SHORT_DESCRIPTION_ROWS: usize = 4;

pub(super) fn text(input: &PageInput<'_>, columns: usize, screen_rows: u16) -> TextBlock {
    let mut text = TextBlock::default();
    text.add(SectionPriority::Low, [Line::default()]);

    match input.lesson_on_screen() {
        None => add_conclusions(&mut text, input, columns, screen_rows),
        Some(lesson) => {
            if lesson.staging().headline.is_none() {
                add_totals(&mut text, input, lesson, columns);
            }
            if lesson.is_on_selectable_summary() {
                add_conclusions(&mut text, input, columns, screen_rows);
            }
        }
    }

    let has_switched_service = !input.view.grid.has_own_contract();
    if has_switched_service {
        add_service(&mut text, input, columns, screen_rows);
    }
    text.add(SectionPriority::Required, page::note_lines(input, columns, page::NOTE_ROWS));

    // The text starts with a blank row. It also ends with one, unless nothing was added in between.
    if text.row_count() > 1 {
        text.add(SectionPriority::Low, [Line::default()]);
    }
    text
}

fn add_totals(text: &mut TextBlock, input: &PageInput<'_>, lesson: &LessonState, columns: usize) {
    // The lesson's last page also needs rows for the conclusions, so there the totals may be dropped.
    let priority = if lesson.is_at_end() { SectionPriority::High } else { SectionPriority::Required };
    text.add(priority, wrap_styled(input.view.appearance, StyleRole::Title, &totals_sentence(input, columns), columns));
}

fn add_conclusions(text: &mut TextBlock, input: &PageInput<'_>, columns: usize, screen_rows: u16) {
    text.add(SectionPriority::High, other_outcomes(input, columns));

    let audience_score = page::score_lines(input.view.appearance, input.lesson, columns);
    let score_priority =
        if input.lesson_on_screen().is_some() { SectionPriority::Required } else { SectionPriority::Low };
    text.add(score_priority, audience_score);

    add_advice(text, input, columns, screen_rows);
    add_note_on_server_errors(text, input, columns);
    text.add(SectionPriority::Required, page::handout_notice(input, columns));
}

/// Qualifies the row of the fault `error-after`, in which the service responds with a 500. A service that stored that
/// error under the key would replay it to every retry, and the row would have a different result.
fn add_note_on_server_errors(text: &mut TextBlock, input: &PageInput<'_>, columns: usize) {
    let grid = input.view.grid;
    let has_error_row = Fault::preset("error-after").is_some_and(|fault| grid.faults.contains(&fault));
    let contract = &grid.current_run().scenario().contract;
    if has_error_row && contract.stores_keys() && contract.stores != StoredOutcomes::Everything {
        let note = "This service stores no errors, so a retry with the same key gets past a 500.";
        text.add(SectionPriority::High, wrap_styled(input.view.appearance, StyleRole::Dim, note, columns));
    }
}

/// The outcomes that are neither correct nor a duplicate, with their counts.
fn other_outcomes(input: &PageInput<'_>, columns: usize) -> Vec<Line<'static>> {
    let appearance = input.view.appearance;
    let counts = runs_by_outcome(input.view.grid);
    let others =
        [OutcomeKind::FalseSuccess, OutcomeKind::FalseFailure, OutcomeKind::HonestFailure, OutcomeKind::HonestUnknown];
    let others = others.into_iter().filter(|kind| counts.of(*kind) > 0);
    let labels = others
        .map(|kind| outcome_label(appearance, kind, format!("{}: {}", wording::outcome_text(kind), counts.of(kind))));
    flow_into_lines(appearance, labels.collect(), columns)
}

/// Recommends the pinned key, unless the table shows that a key is not enough with this service.
///
/// ```text
///  Reworded retry: hashed key 2 CHARGES, pinned key ✓ 1 charge
///  Pin the key. Without keys, send once, and ask a person after a timeout.
/// ```
///
/// `Spacing` is the lowest priority: such a line gets a row only after the blank rows around the table.
fn add_advice(text: &mut TextBlock, input: &PageInput<'_>, columns: usize, screen_rows: u16) {
    let appearance = input.view.appearance;
    if keys_fall_short(input.view.grid) {
        let warning = "With this service, a key alone does not prevent every duplicate.";
        text.add(SectionPriority::High, wrap_styled(appearance, StyleRole::WARNING, warning, columns));
    } else if let Some(hashed_versus_pinned) = rewording::line(input, columns) {
        text.add(SectionPriority::Required, [hashed_versus_pinned]);
        text.add_optional_space();
        let closing = best_fit(appearance, &CLOSING, columns);
        text.add(SectionPriority::Required, [Line::styled(closing, appearance.style(StyleRole::Good))]);
        add_starter_hint(text, input, columns, screen_rows);
    } else {
        // Some tables do not compare the two keys, such as one in which the agent restarts. State the recipe instead.
        let mut lines = wrap_styled(appearance, StyleRole::Good, recipe::PINNING_SUMMARY, columns);
        lines.extend(wrap_prose(appearance, StyleRole::Text, recipe::STARTER_HINT, columns));
        // In a lesson, this is the conclusion of the talk, so it must stay.
        let priority =
            if input.lesson_on_screen().is_some() { SectionPriority::Required } else { SectionPriority::High };
        text.add(priority, lines);
    }
}

/// Names `retryscope starter`, the command that writes the recipe's code.
fn add_starter_hint(text: &mut TextBlock, input: &PageInput<'_>, columns: usize, screen_rows: u16) {
    let lesson = input.lesson_on_screen();
    if let Some(lesson) = lesson
        && lesson.has_recipe()
    {
        // The lesson's recipe page has named the command already.
        return;
    }

    // The hint is normally required, even if it takes the blank rows around the table. Outside a lesson, a window that
    // is tall enough for those blank rows keeps them, and shows the hint only if a further row is free.
    let keeps_blank_rows = lesson.is_none() && screen_rows >= HEIGHT_FOR_BLANK_ROWS;
    let priority = if keeps_blank_rows { SectionPriority::Spacing } else { SectionPriority::Required };
    text.add(priority, wrap_prose(input.view.appearance, StyleRole::Text, recipe::STARTER_HINT, columns));
}

/// Whether a key is not enough: the service stores no keys, or every strategy that reuses its key still has a
/// duplicate.
fn keys_fall_short(grid: &Grid) -> bool {
    if !grid.scenario(grid.chosen).contract.stores_keys() {
        return true;
    }

    let mut reusing_key = (0..grid.strategies.len()).filter(|index| grid.strategies[*index].key.is_stable()).peekable();
    let ever_duplicates = |strategy| (0..grid.faults.len()).any(|fault| has_duplicate(grid, Cell { strategy, fault }));
    let is_any_key_reused = reusing_key.peek().is_some();
    is_any_key_reused && reusing_key.all(ever_duplicates)
}

/// Describes the service, after the user has switched to another one.
fn add_service(text: &mut TextBlock, input: &PageInput<'_>, columns: usize, screen_rows: u16) {
    let description_rows =
        if screen_rows >= HEIGHT_FOR_LONG_DESCRIPTION { LONG_DESCRIPTION_ROWS } else { SHORT_DESCRIPTION_ROWS };
    text.add(SectionPriority::Required, description(input, columns, description_rows));

    if !input.view.is_lesson_page() {
        let scenario = &input.view.grid.base;
        // For example: "The same idempotency key reused for another amount: charged again."
        let key_reuse_sentence = scenario.task.effect().substitute_nouns(&key_reuse(&scenario.contract));
        let lines = wrap_styled(input.view.appearance, StyleRole::Dim, &key_reuse_sentence, columns);
        text.add(SectionPriority::Required, lines);
    }
}

/// The service's guarantees, their source in the vendor's documentation, and what that source leaves open.
fn description(input: &PageInput<'_>, columns: usize, rows: usize) -> Vec<Line<'static>> {
    let appearance = input.view.appearance;
    let grid = input.view.grid;
    let contract = &grid.base.contract;
    let guarantees = format!(
        "Service {} of {}: {}. {}",
        grid.contract_index() + 1,
        grid.contracts().len(),
        truncate(appearance, &wording::service_name(contract), CONTRACT_NAME_MAX),
        grid.base.task.effect().substitute_nouns(&contract.brief()),
    );

    let (source, assumptions) = sources(contract);
    let source_lines: Vec<_> = [source, assumptions]
        .iter()
        .flatten()
        .flat_map(|text| wrap_styled(appearance, StyleRole::Dim, text, columns))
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
        lines.extend(wrap_styled(appearance, StyleRole::Dim, &pointer, columns));
    }
    lines
}
