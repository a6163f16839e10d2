//! The advice below the summary's table. For the 16 standard runs, it compares two keys and closes the talk:
//!
//! ```text
//!  Reworded retry: hashed key 2 CHARGES, pinned key ✓ 1 charge
//!  Pin the key. Without keys, send once, and ask a person after a timeout.
//! ```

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
        // Without that comparison, as in a table whose runs have a circumstance, state the recipe itself.
        let mut lines = wrap_styled(appearance, StyleRole::Good, recipe::PINNING_SUMMARY, columns);
        lines.extend(wrap_prose(appearance, StyleRole::Text, recipe::STARTER_HINT, columns));
        let priority =
            if input.lesson_on_screen().is_some() { SectionPriority::Required } else { SectionPriority::High };
        text.add(priority, lines);
    }
}

/// Names the command that writes the recipe's code.
fn add_starter_hint(text: &mut TextBlock, input: &PageInput<'_>, columns: usize, screen_rows: u16) {
    let priority = match input.lesson_on_screen() {
        // The lesson's recipe page has named the command already.
        Some(lesson) if lesson.has_recipe() => return,
        Some(_) => SectionPriority::Required,
        None => {
            // A tall window keeps blank rows around the table, which this line must not take.
            let has_blank_rows = screen_rows >= HEIGHT_FOR_BLANK_ROWS;
            if has_blank_rows { SectionPriority::Spacing } else { SectionPriority::Required }
        }
    };
    text.add(priority, wrap_prose(input.view.appearance, StyleRole::Text, recipe::STARTER_HINT, columns));
}

/// Whether the service stores no keys, or the table has strategies that reuse their key and each has a duplicate.
fn keys_fall_short(grid: &Grid) -> bool {
    if !grid.scenario(grid.chosen).contract.stores_keys() {
        return true;
    }

    let mut reusing_key =
        (0..grid.strategies.len()).filter(|index| grid.strategies[*index].key == KeyPolicy::PerIntent).peekable();
    let ever_duplicates = |strategy| (0..grid.faults.len()).any(|fault| has_duplicate(grid, Cell { strategy, fault }));
    reusing_key.peek().is_some() && reusing_key.all(ever_duplicates)
}
