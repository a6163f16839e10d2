//! The keys on a lesson page that compares calls.
//!
//! ```text
//! │    █ key of request 1 █     │
//! ├────█     6 E 9 C      █────▶│   a *card*: the key in large type, on top of its arrow
//! │    ████████████████████     │
//! │     ≠  a different key      │   the *comparison* of two successive keys
//! ├╌╌╌╌╌╌╌╌╌[ key ? ]           │   a *withheld* key, which the audience is being asked to predict
//! │      about to be sent       │
//! ```
//!
//! Either every key on a page has a card, or none has. Without cards, a key is a [chip](super::keys) on its arrow.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::style::{Modifier, Style};
use retryscope_core::lesson::Pane;
use retryscope_core::model::text::width;
use retryscope_core::trace::{Key, Message, Payload, names};

use super::Stage;
use super::columns::LARGE_KEY_IN_FLIGHT_WIDTH;
use super::diagram::{AgentEntry, CARD_MARGIN, Highlight, SIGN_ROWS};
use super::messages::is_network_copy;
use crate::explain::wording::key_name;
use crate::runs::schedule::FRAME_INTERVAL;
use crate::theme::StyleRole;
use crate::theme::symbols::{LEFT, RIGHT, Stroke};
use crate::widgets::geometry::{centered_columns, middle_item, split_at_column};
use crate::widgets::key_font::{self, NOT_EQUAL};
use crate::widgets::lines::{
    best_fit, capped_u16, first_fitting, replacing_modifiers, skip_rows, write_centered, write_clipped,
};
use crate::widgets::pane::{PaneBorder, fill};

/// The width of a card: four large characters and their padding.
const CARD_COLUMNS: u16 = 27;
/// A caption leaves a corner and a space free on each side.
const CAPTION_COLUMNS: u16 = CARD_COLUMNS - 4;
/// The columns between a large `=` or `≠` and its words.
const SIGN_GAP: u16 = 2;
const WITHHELD_NOTE: &str = "about to be sent";
const SHORT_WITHHELD_NOTE: &str = "not sent yet";

/// A row that has the arrow of a request with a key. A slow request has two: its departure and its arrival.
#[derive(Clone, Copy)]
struct KeyRow<'a> {
    row_index: usize,
    message: &'a Message,
    key: Key,
}

// What a page shows.
impl Stage<'_> {
    /// Whether the lesson page compares calls, by their keys or by their arguments.
    pub(super) fn compares_calls(&self) -> bool {
        match self.highlight {
            // Each comparison puts the keys on the arrows, so it needs the In flight column.
            Highlight::Keys | Highlight::LargeKeys | Highlight::Arguments => self.shows(Pane::InFlight),
            Highlight::None => false,
        }
    }

    /// The key of a request on a page that compares calls.
    pub(super) fn compared_key(&self, message: &Message) -> Option<Key> {
        match message.payload {
            Payload::Request { key, .. } if self.compares_calls() => key,
            _ => None,
        }
    }

    pub(super) fn hides_key_for_question(&self) -> bool {
        self.compares_calls() && self.key_rows().any(|row| self.is_key_withheld(row.message))
    }

    pub(super) fn is_key_withheld(&self, message: &Message) -> bool {
        if !self.scene.is_question {
            return false;
        }
        // The page plays the run, and stops just as the request in question leaves. Earlier requests leave while
        // playback is still going, and their keys stay visible.
        let playback_time_left = self.scene.playback_position.map(|playback| playback.remaining);
        let is_still_playing = playback_time_left.is_some_and(|time_left| time_left >= FRAME_INTERVAL);
        let is_leaving_now = message.sent_at == self.scene.revealed_until();
        !is_still_playing && is_leaving_now && self.compared_key(message).is_some()
    }

    /// Whether cards suit this page, judged on a stage that is laid out with them.
    pub(super) fn may_have_cards(&self) -> bool {
        let is_narrow = self.columns.in_flight.width < LARGE_KEY_IN_FLIGHT_WIDTH;
        let is_scrolled = self.first_row_in_view > 0;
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

    /// The rows in view that have a compared key, from the top.
    fn key_rows(&self) -> impl Iterator<Item = KeyRow<'_>> {
        self.rows_in_view().filter_map(|(row_index, row)| {
            let message = self.scene.trace.message(self.diagram.message_in(row)?);
            Some(KeyRow { row_index, message, key: self.compared_key(message)? })
        })
    }
}

// Drawing.
impl Stage<'_> {
    /// Draws the cards, withheld keys and comparisons, in the rows that playback has revealed.
    pub(super) fn draw_keys(&self, frame: &mut Frame<'_>) {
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

    fn is_first_row_of_request(&self, row: KeyRow<'_>) -> bool {
        let first = self.key_rows().find(|other| other.message.id == row.message.id);
        first.is_some_and(|first| first.row_index == row.row_index)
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

    /// Draws `[ key ? ]` in place of the arrow in its row.
    fn draw_withheld_key(&self, frame: &mut Frame<'_>, row_index: usize) {
        let appearance = self.scene.appearance;
        let column = self.columns.in_flight_rows();
        let line = self.row_area(column, row_index);
        let width_inside_margins = line.width.saturating_sub(2);
        let mark = best_fit(appearance, &["[ key ? ]", "[?]"], width_inside_margins.into());

        self.draw_stub(frame, line, centered_columns(line, capped_u16(width(&mark))).x);
        write_centered(frame, line, &mark, appearance.style(StyleRole::Title));
        if let Some(note) = first_fitting([WITHHELD_NOTE, SHORT_WITHHELD_NOTE], line.width.into()) {
            let line_below = self.row_area(column, row_index + 1);
            write_centered(frame, line_below, note, appearance.style(StyleRole::Text));
        }
    }

    /// A card is centred on the arrow in its row, and covers `CARD_MARGIN` rows above and below it.
    fn card_area(&self, row_index: usize) -> Rect {
        let column = self.columns.in_flight_rows();
        let top = self.row_area(column, row_index - CARD_MARGIN);
        Rect { x: card_x(top), y: top.y, width: CARD_COLUMNS, height: capped_u16(2 * CARD_MARGIN + 1) }
            .intersection(column)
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

    /// Says whether two requests have the same key, in the middle of the free rows between them.
    fn draw_key_comparison(&self, frame: &mut Frame<'_>, first: KeyRow<'_>, second: KeyRow<'_>) {
        let trace = self.scene.trace;
        let comparison = if trace.key_text(first.key) == trace.key_text(second.key) { &SAME } else { &DIFFERENT };
        let style = self.scene.appearance.line_style(comparison.role).add_modifier(Modifier::BOLD);

        let margin = if self.has_key_cards() { CARD_MARGIN } else { 0 };
        let mut rows_between = (first.row_index + margin + 1)..(second.row_index - margin);
        // If a row compares the arguments of two operations, their keys are compared beside it.
        let compares_arguments =
            |index: &usize| matches!(self.diagram.rows[*index].agent_entry(), Some(AgentEntry::ComparedArguments(_)));
        if let Some(index) = rows_between.clone().rfind(compares_arguments) {
            rows_between = index..index + 1;
        }
        // Beside words that were never sent, `= the same key` would seem to be about those words.
        let free_lines: Vec<Rect> = rows_between
            .filter(|index| !self.has_ignored_words(*index))
            .filter_map(|index| self.free_in_flight_line(index))
            .collect();

        if self.has_key_cards() {
            let places_for_sign = free_lines.windows(SIGN_ROWS).filter(|lines| are_adjacent(lines));
            if let Some([top_line, ..]) = middle_item(places_for_sign) {
                return self.draw_large_comparison(frame, top_line.y, comparison, style);
            }
        }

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

/// The ways to state the result of a comparison.
struct Comparison {
    role: StyleRole,
    large_sign: char,
    beside_large_sign: &'static str,
    /// Longest first.
    single_row_texts: &'static [&'static str],
}

const SAME: Comparison = Comparison {
    role: StyleRole::IdempotencyKey,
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

/// The left edge of a card that is centred in `line`.
const fn card_x(line: Rect) -> u16 {
    line.x + line.width.saturating_sub(CARD_COLUMNS) / 2
}

fn are_adjacent(lines: &[Rect]) -> bool {
    lines.iter().zip(lines.iter().skip(1)).all(|(above, below)| below.y == above.y + 1)
}
