//! The text below the summary's table. From top to bottom, it has these parts:
//!
//! | Part | Example | Appears |
//! |---|---|---|
//! | Totals | "7 of 16 runs end in a duplicate" | On a lesson page without a headline |
//! | Conclusions | The score, "Pin the key.", the handout | Outside a lesson, and on a lesson's last summary |
//! | The [`service`] | Its guarantees about keys | If the user has switched to another service |
//! | The speaker's notes | | If they are turned on |
//!
//! If there are too few rows, lines are dropped by priority: `Spacing`, then `Low`, and then `High`. `Required`
//! lines stay.

mod advice;
mod service;

use ratatui::text::Line;
use retryscope_core::model::Fault;
use retryscope_core::model::contract::StoredOutcomes;
use retryscope_core::trace::OutcomeKind;

use super::heading::{runs_by_outcome, totals_sentence};
use crate::explain::wording;
use crate::lesson::input::PageInput;
use crate::lesson::page;
use crate::lesson::state::LessonState;
use crate::theme::StyleRole;
use crate::widgets::lines::{flow_into_lines, wrap_styled};
use crate::widgets::outcome::outcome_label;
use crate::widgets::text_block::{SectionPriority, TextBlock};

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
        service::add(&mut text, input, columns, screen_rows);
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

    advice::add(text, input, columns, screen_rows);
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
