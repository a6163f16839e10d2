//! Describes the service below the summary's table, after the user has switched to another one.

use ratatui::text::Line;
use retryscope_core::sim::details::{key_reuse, sources};

use crate::explain::wording;
use crate::lesson::input::PageInput;
use crate::theme::StyleRole;
use crate::widgets::lines::{styled, truncate, wrap_styled, wrap_to_rows};
use crate::widgets::text_block::{SectionPriority, TextBlock};

const CONTRACT_NAME_MAX: usize = 40;
const HEIGHT_FOR_LONG_DESCRIPTION: u16 = 30;
const LONG_DESCRIPTION_ROWS: usize = 8;
const SHORT_DESCRIPTION_ROWS: usize = 4;

pub(super) fn add(text: &mut TextBlock, input: &PageInput<'_>, columns: usize, screen_rows: u16) {
    let description_rows =
        if screen_rows >= HEIGHT_FOR_LONG_DESCRIPTION { LONG_DESCRIPTION_ROWS } else { SHORT_DESCRIPTION_ROWS };
    text.add(SectionPriority::Required, description(input, columns, description_rows));

    if !input.view.is_lesson_page() {
        let scenario = &input.view.grid.base;
        // For example: "The same idempotency key reused for another amount: charged again." If the effect is not a
        // charge, `substitute_nouns` adapts the wording.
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
