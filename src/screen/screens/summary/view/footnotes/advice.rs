//! The advice below the summary's table. For the 16 standard runs, it compares two keys and closes the talk:
//!
//! ```text
//!  Reworded retry: hashed key 2 CHARGES, pinned key ✓ 1 charge
//!  Pin the key. Without keys, send once, and ask a person after a timeout.
//! ```
//!
//! Each line has a priority, in case rows are short. A `Required` line always stays, and a `High` line stays if it
//! fits. `Spacing` is the lowest priority: such a line gets a row only after the blank rows around the table.

use ratatui::text::Line;
use retryscope_core::internal::recipe;
use retryscope_core::model::strategy::KeyPolicy;

use crate::lesson::input::PageInput;
use crate::runs::grid::{Cell, Grid};
use crate::screens::summary::view::heading::has_duplicate;
use crate::screens::summary::view::{HEIGHT_FOR_BLANK_ROWS, rewording};
use crate::theme::StyleRole;
use crate::widgets::lines::{best_fit, wrap_styled};
use crate::widgets::text_block::{SectionPriority, TextBlock, wrap_prose};

/// The last words of the talk, longest first.
const CLOSING: [&str; 4] = [
    "Pin the key. If the API does not honour keys, send once, and ask a person after a timeout.",
    "Pin the key. Without keys, send once, and ask a person after a timeout.",
    "Pin the key. If the API takes no keys, send once.",
    "Pin the key. Without keys, send once.",
];

/// Recommends the pinned key, unless the table shows that a key is not enough with this service.
pub(super) fn add(text: &mut TextBlock, input: &PageInput<'_>, columns: usize, screen_rows: u16) {
    let appearance = input.view.appearance;
    if keys_fall_short(input.view.grid) {
        let warning = "With this service, a key alone does not prevent every duplicate.";
        text.add(SectionPriority::High, wrap_styled(appearance, StyleRole::WARNING, warning, columns));
    } else if let Some(hashed_versus_pinned) = rewording::line(input, columns) {
        // The usual case, as in the example at the top of this file.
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

    let mut reusing_key =
        (0..grid.strategies.len()).filter(|index| grid.strategies[*index].key == KeyPolicy::PerIntent).peekable();
    let ever_duplicates = |strategy| (0..grid.faults.len()).any(|fault| has_duplicate(grid, Cell { strategy, fault }));
    let is_any_key_reused = reusing_key.peek().is_some();
    is_any_key_reused && reusing_key.all(ever_duplicates)
}
