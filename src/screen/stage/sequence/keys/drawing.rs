//! Draws the extra parts of a lesson page that compares idempotency keys.
//!
//! ```text
//! │    █ key of request 1 █     │
//! ├────█     6 E 9 C      █────▶│   a *large key* on its *card*, a solid box on top of the arrow
//! │    ████████████████████     │
//! │     ≠  a different key      │   the *comparison* of two successive keys
//! ├╌╌╌╌╌╌╌╌╌[ key ? ]           │   a *withheld* key, which would give away the answer to a question
//! │        just leaving         │   a note about its request
//! ```
//!
//! Either every key on a page has a card, or none has. Without cards, a key is part of its arrow's label. A [`KeyRow`]
//! is a row with the arrow of a request that carries a key.

mod comparison;

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::style::{Modifier, Style};
use retryscope_core::model::text::width;
use retryscope_core::trace::Message;

use super::KeyRow;
use crate::explain::wording::key_name;
use crate::stage::sequence::Stage;
use crate::stage::sequence::columns::LARGE_KEY_IN_FLIGHT_WIDTH;
use crate::stage::sequence::diagram::CARD_MARGIN;
use crate::stage::sequence::messages::is_network_copy;
use crate::theme::StyleRole;
use crate::theme::symbols::{LEFT, RIGHT, Stroke};
use crate::widgets::geometry::{centered_columns, split_at_column};
use crate::widgets::key_font;
use crate::widgets::lines::{best_fit, capped_u16, replacing_modifiers, skip_rows, write_centered, write_clipped};
use crate::widgets::pane::{PaneBorder, fill};

/// The width of a card: four large characters and their padding.
const CARD_COLUMNS: u16 = 27;
/// A caption leaves a corner and a space free on each side.
const CAPTION_COLUMNS: u16 = CARD_COLUMNS - 4;
const WITHHELD_NOTE: &str = "just leaving";

impl Stage<'_> {
    /// Draws the cards, withheld keys and comparisons, in the rows that playback has revealed.
    pub(in crate::stage::sequence) fn draw_keys(&self, frame: &mut Frame<'_>) {
        let has_cards = self.has_key_cards();
        let mut previous: Option<KeyRow<'_>> = None;
        for row in self.key_rows().filter(|row| self.diagram.rows[row.row_index].at <= self.scene.revealed_until()) {
            let is_withheld = self.is_key_withheld(row.message);
            match (has_cards, is_withheld) {
                (true, false) => self.draw_card(frame, row),
                (true, true) => self.draw_withheld_card(frame, row),
                (false, true) => self.draw_withheld_key(frame, row.row_index),
                // The arrow's label shows the key.
                (false, false) => {}
            }

            if let Some(previous) = previous
                && self.is_first_row_of_request(row)
                && !is_withheld
            {
                self.draw_key_comparison(frame, previous, row);
            }
            previous = Some(row);
        }
    }

    /// A slow request has one row where it leaves and one where it lands. Its key is compared only in the first.
    fn is_first_row_of_request(&self, row: KeyRow<'_>) -> bool {
        let first = self.key_rows().find(|other| other.message.id == row.message.id);
        first.is_some_and(|first| first.row_index == row.row_index)
    }

    /// Whether cards suit this page. The caller first lays the stage out with cards, and starts again without them if
    /// this returns false.
    pub(in crate::stage::sequence) fn may_have_cards(&self) -> bool {
        let is_narrow = self.columns.in_flight.width < LARGE_KEY_IN_FLIGHT_WIDTH;
        let is_scrolled = self.first_row_in_view > 0;
        // A slow message runs down a vertical line, its *lane*, in the column that the cards would cover.
        let would_hide_lane = !self.diagram.lanes.is_empty();
        if is_narrow || is_scrolled || would_hide_lane {
            return false;
        }

        // A page may end before its run does. Only the page's part has to fit.
        let end = self.scene.page_end.unwrap_or(self.scene.picture_end);
        let rows: Vec<KeyRow<'_>> = self.key_rows().filter(|row| row.message.sent_at <= end).collect();
        // A comparison needs at least two keys.
        let [_first, .., last] = rows[..] else { return false };

        // The layout makes room for one card each time that the agent sends. A copy that the network makes would need
        // a second card, for which no room is made.
        let network_duplicates_a_request = rows.iter().any(|row| is_network_copy(row.message));
        if network_duplicates_a_request {
            return false;
        }

        // The last card may end below the last event.
        let below_last_card = last.row_index + CARD_MARGIN + 1;
        let rows_needed = self.diagram.height_needed_at(end).max(below_last_card);
        rows_needed <= self.row_indices_in_view().len()
    }

    /// A card is centred on the arrow in its row, and covers `CARD_MARGIN` rows above and below it.
    fn card_area(&self, row_index: usize) -> Rect {
        let column = self.columns.in_flight_rows();
        let top = self.row_area(column, row_index - CARD_MARGIN);
        Rect { x: card_x(top), y: top.y, width: CARD_COLUMNS, height: capped_u16(2 * CARD_MARGIN + 1) }
            .intersection(column)
    }

    fn draw_card(&self, frame: &mut Frame<'_>, KeyRow { row_index, message, key }: KeyRow<'_>) {
        let card = self.card_area(row_index);
        // The monochrome theme underlines some keys. On a card, that would draw a line under every row.
        let without_underline = self.key_style(key).remove_modifier(Modifier::UNDERLINED);
        // The card must not inherit modifiers, such as bold, from the arrow that it covers.
        let style = replacing_modifiers(without_underline);
        fill(frame, card, " ", style);
        self.draw_card_text(frame, card, message, &key_name(self.scene.trace, key), style);
    }

    /// Draws an outline with a large question mark. Its bottom border is one row below the card, and has the note.
    fn draw_withheld_card(&self, frame: &mut Frame<'_>, KeyRow { row_index, message, .. }: KeyRow<'_>) {
        let appearance = self.scene.appearance;
        let column = self.columns.in_flight_rows();
        let card = self.card_area(row_index);
        let outline = Rect { height: card.height + 1, ..card }.intersection(column);
        let bottom_border = skip_rows(outline, card.height.into());

        self.draw_stub(frame, self.row_area(column, row_index), card.x);
        PaneBorder { role: StyleRole::Request, ..PaneBorder::new(appearance, "") }.draw(frame, outline);
        write_centered(frame, bottom_border, &format!(" {WITHHELD_NOTE} "), appearance.style(StyleRole::Text));
        self.draw_card_text(frame, card, message, "?", appearance.style(StyleRole::Title));
    }

    /// Draws the caption `key of request 1`, and `text` in large type below it.
    fn draw_card_text(&self, frame: &mut Frame<'_>, card: Rect, request: &Message, text: &str, style: Style) {
        let appearance = self.scene.appearance;
        let captions: Vec<String> =
            self.message_name_forms(request).iter().map(|name| format!("key of {name}")).collect();
        let caption = best_fit(appearance, &captions, CAPTION_COLUMNS.into());
        write_centered(frame, card, &format!(" {caption} "), style);

        let margin = card.width.saturating_sub(key_font::columns(text)) / 2;
        key_font::draw(frame, skip_rows(card, 1).inner(Margin::new(margin, 0)), appearance, text, style);
    }

    /// Draws `[ key ? ]` in place of the arrow in its row.
    fn draw_withheld_key(&self, frame: &mut Frame<'_>, row_index: usize) {
        let appearance = self.scene.appearance;
        let column = self.columns.in_flight_rows();
        let line = self.row_area(column, row_index);
        let width_inside_margins = line.width.saturating_sub(2);
        let mark = best_fit(appearance, &["[ key ? ]", "[?]"], width_inside_margins.into());

        self.draw_stub(frame, line, centered_columns(line, capped_u16(width(&mark))).x);
        write_centered(frame, line, &mark, appearance.style(StyleRole::Title));
        if width(WITHHELD_NOTE) <= line.width.into() {
            let line_below = self.row_area(column, row_index + 1);
            write_centered(frame, line_below, WITHHELD_NOTE, appearance.style(StyleRole::Text));
        }
    }

    /// The dashed start of an arrow, from the Agent column up to `x`.
    fn draw_stub(&self, frame: &mut Frame<'_>, line: Rect, x: u16) {
        let appearance = self.scene.appearance;
        let style = appearance.line_style(StyleRole::Request);
        let [stub, _] = split_at_column(line, x - line.x);
        fill(frame, stub, appearance.line_symbol(Stroke::Dashed, LEFT | RIGHT), style);

        // The `├` sits on the Agent column's border.
        let border_x = line.x - 1;
        write_clipped(frame, (border_x, line.y), appearance.side_tee_symbol(Stroke::Dashed, RIGHT), 1, style);
    }
}

/// The left edge of a card that is centred in `line`.
const fn card_x(line: Rect) -> u16 {
    line.x + line.width.saturating_sub(CARD_COLUMNS) / 2
}
