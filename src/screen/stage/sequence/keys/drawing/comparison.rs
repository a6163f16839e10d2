//! Says whether two successive requests have the same idempotency key, in the rows between their arrows.
//!
//! ```text
//! ├─── req 1  6E9C ────▶│
//! │   a different key   │
//! ├─── req 2  5180 ────▶│
//! ```
//!
//! A page with enough room draws each key in large type, on a *card* that covers its arrow. The comparison then starts
//! with a large `=` or `≠`, if that fits between the cards.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};
use retryscope_core::internal::names;

use super::{KeyRow, card_x};
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{CARD_MARGIN, SIGN_ROWS};
use crate::theme::StyleRole;
use crate::widgets::geometry::{middle_item, split_at_column};
use crate::widgets::key_font::{self, NOT_EQUAL};
use crate::widgets::lines::{first_fitting, write_centered, write_clipped};

/// The columns between a large `=` or `≠` and its words.
const SIGN_GAP: u16 = 2;

/// The ways to state the result of a comparison.
struct Comparison {
    role: StyleRole,
    large_sign: char,
    beside_large_sign: &'static str,
    /// Alternative texts for a single row, longest first.
    single_row_texts: &'static [&'static str],
}

const SAME: Comparison = Comparison {
    role: StyleRole::IDEMPOTENCY_KEY,
    large_sign: '=',
    beside_large_sign: "the same key",
    single_row_texts: &["= the same key", "= same key", "same key"],
};
const DIFFERENT: Comparison = Comparison {
    role: StyleRole::Title,
    large_sign: NOT_EQUAL,
    beside_large_sign: "a different key",
    // In normal type, `≠ a different key` would read as "not a different key".
    single_row_texts: &["a different key", "different key", "other key"],
};

impl Stage<'_> {
    /// Says whether two requests have the same key, in the middle of the free rows between them.
    pub(super) fn draw_key_comparison(&self, frame: &mut Frame<'_>, first: KeyRow<'_>, second: KeyRow<'_>) {
        let trace = self.scene.trace;
        let comparison = if trace.key_text(first.key) == trace.key_text(second.key) { &SAME } else { &DIFFERENT };
        let style = self.scene.appearance.line_style(comparison.role).add_modifier(Modifier::BOLD);

        // A card also covers some rows above and below its arrow.
        let margin = if self.has_key_cards() { CARD_MARGIN } else { 0 };
        let rows_between = (first.row_index + margin + 1)..(second.row_index - margin);
        // A line is free if it has no arrow, such as a response's, and no other text.
        let free_lines: Vec<Rect> = rows_between.filter_map(|index| self.free_in_flight_line(index)).collect();

        if self.has_key_cards() {
            // A large sign needs `SIGN_ROWS` free lines with no arrow between them.
            let places_for_sign = free_lines.windows(SIGN_ROWS).filter(|lines| are_adjacent(lines));
            if let Some([top_line, ..]) = middle_item(places_for_sign) {
                return self.draw_large_comparison(frame, top_line.y, comparison, style);
            }
        }

        // Without a large sign, the comparison takes a single line.
        let Some(line) = middle_item(free_lines.iter().copied()) else { return };
        // The words are indented if `second` is no new attempt, but a resend by the SDK or a copy by the network. Only
        // a copy needs the room, for the line that joins it to its original:
        //
        // ├──┬─ req 1  6E9C ───▶│
        // │  │  = the same key  │
        // │  └─ copy  6E9C ────▶│
        //
        // That line is about an eighth of the way across, so a sixth of the width clears it.
        let indent = if names::is_resend_or_copy(trace, second.message.id) { line.width / 6 + 1 } else { 0 };
        let [_, line] = split_at_column(line, indent);
        let clear_of_border = Rect { width: line.width.saturating_sub(1), ..line };
        if let Some(text) = first_fitting(comparison.single_row_texts, clear_of_border.width.into()) {
            write_centered(frame, clear_of_border, text, style);
        }
    }

    /// Draws the sign in large type with its top at `y`, in line with the cards, and the words beside it.
    fn draw_large_comparison(&self, frame: &mut Frame<'_>, y: u16, comparison: &Comparison, style: Style) {
        // `first_line` supplies only `x` and the width. Row 0 is in view, because a stage with cards does not scroll.
        let first_line = self.row_area(self.columns.in_flight_rows(), 0);
        let area = Rect { x: card_x(first_line), y, width: first_line.width, height: key_font::ROWS };
        let sign = comparison.large_sign.to_string();
        let [sign_area, words_area] = split_at_column(area, key_font::columns(&sign) + SIGN_GAP);

        key_font::draw(frame, sign_area, self.scene.appearance, &sign, style);
        let columns = usize::from(self.columns.in_flight.right() - words_area.x);
        let second_row_of_sign = words_area.y + 1;
        write_clipped(frame, (words_area.x, second_row_of_sign), comparison.beside_large_sign, columns, style);
    }
}

fn are_adjacent(lines: &[Rect]) -> bool {
    lines.iter().zip(lines.iter().skip(1)).all(|(above, below)| below.y == above.y + 1)
}
