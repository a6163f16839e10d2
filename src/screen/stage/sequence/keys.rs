//! The idempotency keys on the arrows of requests. A lesson page that compares keys also says whether two are equal.
//!
//! ```text
//! ├─── req 1  6E9C ────▶│
//! │   a different key   │
//! ├─── req 2  5180 ────▶│
//! ```
//!
//! A key is drawn as a *chip*, a short text on a solid background, or if there is room as a *card* in large type. If a
//! question stops the run just as a request leaves, its key would be the answer. It is then *withheld*: `[ key ? ]`.
//!
//! A *lane* is the vertical line down which a slow message runs. A *copy* is a request that the network duplicated.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::style::Modifier;
use retryscope_core::internal::names;
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::lesson::Pane;
use retryscope_core::model::text::width;
use retryscope_core::trace::{Key, Message, Payload};

use super::Stage;
use super::columns::CARD_LANE_COLUMNS;
use super::diagram::{CARD_MARGIN, Highlight, Row, SIGN_ROWS};
use super::label::{Label, Rank};
use crate::explain::wording::key_name;
use crate::runs::schedule::FRAME;
use crate::theme::StyleRole;
use crate::theme::symbols::{LEFT, RIGHT, Stroke};
use crate::widgets::geometry::{centered_columns, split};
use crate::widgets::key_type::{self, NOT_EQUAL};
use crate::widgets::lines::{best_fit, capped_u16, centered, put, replacing, skip_rows};
use crate::widgets::pane::{Border, fill};

/// The width of a card: four large characters and their padding.
const CARD_COLUMNS: u16 = 27;
/// The width of an In flight column in which a request's name fits on the arrow beside its key.
const NAME_BESIDE_KEY_FROM: u16 = 30;
/// The narrowest In flight column whose arrows usually show keys. It holds `req 1 no key` beside one lane.
const KEYS_FROM: u16 = 19;
const WITHHELD: &str = "just leaving";

/// A row in which a request with a key crosses, leaves or lands.
#[derive(Clone, Copy)]
struct KeyRow<'a> {
    index: usize,
    message: &'a Message,
    key: Key,
}

impl Stage<'_> {
    pub(super) fn compares_keys(&self) -> bool {
        self.highlight != Highlight::None && self.shows(Pane::Wire)
    }

    /// The key of a request on a page that compares keys.
    pub(super) fn compared_key(&self, message: &Message) -> Option<Key> {
        match message.payload {
            Payload::Request { key, .. } if self.compares_keys() => key,
            _ => None,
        }
    }

    /// Whether the arrow of a request shows its key, or that it has none. Otherwise the Agent column does.
    pub(super) fn carries_key(&self, message: &Message) -> bool {
        let trace = self.scene.trace;
        let is_resend =
            matches!(message.payload, Payload::Request { copy_of: None, .. }) && names::is_repeat(trace, message.id);
        // These leave less room for the key: the longer name of a lost or resent request, the name of its agent, and a
        // second lane.
        let needs_more_room =
            message.arrives_at().is_none() || is_resend || trace.agents().len() > 1 || self.diagram.lanes.len() > 1;
        let needed = if needs_more_room { NAME_BESIDE_KEY_FROM } else { KEYS_FROM };
        // A real client's key is too long for an arrow.
        let has_room = self.columns.in_flight.width >= needed && trace.observed().is_none();
        let is_drawn = matches!(message.payload, Payload::Request { .. }) && self.shows(Pane::Wire);
        is_drawn && (has_room || self.compared_key(message).is_some())
    }

    pub(super) fn has_key_on_arrow(&self, row: &Row) -> bool {
        self.diagram.message_in(row).is_some_and(|id| self.carries_key(self.scene.trace.message(id)))
    }

    /// Whether a request leaves at the moment of a question, to which its key would be the answer.
    pub(super) fn is_withheld(&self, message: &Message) -> bool {
        // While the page still plays towards its question, earlier requests must show their keys. So a key is withheld
        // only once less than a frame of playback is left.
        let is_at_question = self.scene.is_question && self.scene.position.is_none_or(|position| position.left < FRAME);
        is_at_question && message.sent_at == self.scene.revealed() && self.compared_key(message).is_some()
    }

    pub(super) fn withholds_a_key(&self) -> bool {
        self.compares_keys() && self.key_rows().any(|row| self.is_withheld(row.message))
    }

    /// How the harness makes the key of an attempt. The Agent column says this if the key itself is on the arrow.
    pub(super) fn source_of_key(&self, attempt: u32, key: Option<Key>) -> Option<&'static [&'static str]> {
        if !self.compares_keys() {
            return None;
        }
        match key? {
            Key::Attempt(..) if attempt == 1 => Some(&["makes a key", "new key"]),
            Key::Attempt(..) => Some(&["makes a new key", "new key"]),
            Key::Intent(_) | Key::Given(_) if self.scene.trace.spec().key().is_hashed() => {
                Some(&["hashes the call", "hashed key"])
            }
            Key::Intent(_) | Key::Run(..) | Key::Given(_) => None,
        }
    }

    /// The label of a request's arrow with its key. A card covers the arrow instead, and names the request itself.
    pub(super) fn keyed_label(&self, label: Label, message: &Message, key: Key, role: StyleRole) -> Label {
        if self.highlight == Highlight::LargeKeys {
            // An empty label.
            return self.label();
        }
        // A page that compares keys shows them even in a column that has no room for the name as well.
        let is_key_alone = self.compares_keys() && self.columns.in_flight.width < KEYS_FROM;
        let mut name = if is_key_alone { Vec::new() } else { self.message_words(message) };
        if !name.is_empty() && matches!(message.payload, Payload::Request { copy_of: Some(_), .. }) {
            // An abbreviation such as `1c` means nothing to an audience.
            name.retain(|form| form.contains("copy"));
            name.push("copy".to_owned());
        }

        // Drop names as short as `1`. It is better to keep `req 1`, and shorten `key 6E9C` to `6E9C`.
        let name_columns = name.iter().map(|form| width(form)).filter(|columns| *columns >= 4).min().unwrap_or(0);
        name.retain(|form| width(form) >= name_columns);
        let label = label.with_optional(Rank::High, role, name);

        // The key gets its columns before the name. If the two share a tight column, skip the key's longest form,
        // `key 6E9C`, to leave some for the name.
        let allows_longest = is_key_alone || self.columns.in_flight.width >= NAME_BESIDE_KEY_FROM;
        let forms = self.chip_forms(key).skip(usize::from(!allows_longest));
        label.with_styled(Rank::Required, self.chip_style(key), forms)
    }

    /// Whether the page has several keys to compare, and its whole picture is in view.
    pub(super) fn has_room_for_cards(&self) -> bool {
        let is_wide = self.columns.in_flight.width >= CARD_LANE_COLUMNS;
        let is_scrolled = self.top > 0;
        is_wide && !is_scrolled && self.rows_with_cards().is_some_and(|rows| rows <= self.in_view().len())
    }

    /// The height of the picture with its cards, up to the end of the lesson page or else of the run. `None` if it gets
    /// no cards: there are fewer than two keys to compare, cards would hide a lane, or a request is a copy.
    fn rows_with_cards(&self) -> Option<usize> {
        let end = self.scene.page_end.unwrap_or(self.scene.until);
        let rows: Vec<KeyRow<'_>> = self.key_rows().filter(|row| row.message.sent_at <= end).collect();
        let is_copy = |row: &KeyRow<'_>| matches!(row.message.payload, Payload::Request { copy_of: Some(_), .. });
        // A card extends `CARD_MARGIN` rows below its arrow, so the last one may end below the last event.
        let below_cards = rows.last().map_or(0, |row| row.index + CARD_MARGIN + 1);
        let has_cards = rows.len() > 1 && self.diagram.lanes.is_empty() && !rows.iter().any(is_copy);
        has_cards.then(|| self.diagram.rows_until(end).max(below_cards))
    }

    pub(super) fn draw_keys(&self, frame: &mut Frame<'_>) {
        let mut previous: Option<KeyRow<'_>> = None;
        for row in self.key_rows().filter(|row| self.diagram.rows[row.index].at <= self.scene.revealed()) {
            if self.highlight == Highlight::LargeKeys {
                self.draw_card(frame, row);
            } else {
                self.draw_withheld_key(frame, row);
            }
            // A slow request has one row where it leaves and one where it lands. Only the first gets a statement.
            let is_new = self
                .key_rows()
                .find(|first| first.message.id == row.message.id)
                .is_some_and(|first| first.index == row.index);
            if let Some(previous) = previous
                && is_new
                && !self.is_withheld(row.message)
            {
                self.draw_statement(frame, previous, row);
            }
            previous = Some(row);
        }
    }

    fn key_rows(&self) -> impl Iterator<Item = KeyRow<'_>> {
        self.rows().filter_map(|(index, row)| {
            let message = self.scene.trace.message(self.diagram.message_in(row)?);
            Some(KeyRow { index, message, key: self.compared_key(message)? })
        })
    }

    /// Draws a question mark in place of an arrow whose key is withheld.
    fn draw_withheld_key(&self, frame: &mut Frame<'_>, KeyRow { index, message, .. }: KeyRow<'_>) {
        let appearance = self.scene.appearance;
        let column = self.columns.in_flight_rows();
        if self.is_withheld(message) {
            let line = self.line_of(column, index);
            let mark = best_fit(appearance, &["[ key ? ]", "[?]"], line.width.saturating_sub(2).into());
            self.draw_stub(frame, line, centered_columns(line, capped_u16(width(&mark))).x);
            centered(frame, line, &mark, appearance.style(StyleRole::Title));
            if width(WITHHELD) <= line.width.into() {
                centered(frame, self.line_of(column, index + 1), WITHHELD, appearance.style(StyleRole::Text));
            }
        }
    }

    /// The dashed start of an arrow, from the Agent column up to `x`.
    fn draw_stub(&self, frame: &mut Frame<'_>, line: Rect, x: u16) {
        let appearance = self.scene.appearance;
        let style = appearance.line_style(StyleRole::Request);
        let [stub, _] = split(line, x - line.x);
        fill(frame, stub, appearance.stroke_of(Stroke::Dashed, LEFT | RIGHT), style);
        put(frame, (line.x - 1, line.y), appearance.tee(Stroke::Dashed, RIGHT), 1, style);
    }

    fn draw_card(&self, frame: &mut Frame<'_>, KeyRow { index, message, key }: KeyRow<'_>) {
        let appearance = self.scene.appearance;
        let column = self.columns.in_flight_rows();
        let top = self.line_of(column, index - CARD_MARGIN);
        let x = top.x + top.width.saturating_sub(CARD_COLUMNS) / 2;
        let card = Rect { x, width: CARD_COLUMNS, height: capped_u16(2 * CARD_MARGIN + 1), ..top }.intersection(column);
        let names: Vec<String> = self.message_words(message).iter().map(|name| format!("key of {name}")).collect();
        let caption = best_fit(appearance, &names, usize::from(CARD_COLUMNS) - 4);

        let is_withheld = self.is_withheld(message);
        let (text, style) = if is_withheld {
            ("?".to_owned(), appearance.style(StyleRole::Title))
        } else {
            (key_name(self.scene.trace, key), replacing(self.chip_style(key).remove_modifier(Modifier::UNDERLINED)))
        };
        if is_withheld {
            let outline = Rect { height: card.height + 1, ..card }.intersection(column);
            self.draw_stub(frame, self.line_of(column, index), card.x);
            Border { role: StyleRole::Request, ..Border::new(appearance, "") }.draw(frame, outline);
            centered(
                frame,
                skip_rows(outline, card.height.into()),
                &format!(" {WITHHELD} "),
                appearance.style(StyleRole::Text),
            );
        } else {
            fill(frame, card, " ", style);
        }
        centered(frame, card, &format!(" {caption} "), style);
        let letters = skip_rows(card, 1).inner(Margin::new(card.width.saturating_sub(key_type::columns(&text)) / 2, 0));
        key_type::draw(frame, letters, appearance, &text, style);
    }

    /// Says whether two requests have the same key, in the middle of the free rows between them.
    fn draw_statement(&self, frame: &mut Frame<'_>, first: KeyRow<'_>, second: KeyRow<'_>) {
        let appearance = self.scene.appearance;
        let is_same = self.scene.trace.key_text(first.key) == self.scene.trace.key_text(second.key);
        let forms: &[&str] =
            if is_same { &["the same key", "same key"] } else { &["a different key", "different key", "other key"] };
        let style = appearance
            .line_style(if is_same { StyleRole::Other } else { StyleRole::Title })
            .add_modifier(Modifier::BOLD);

        let is_large = self.highlight == Highlight::LargeKeys;
        let between = if is_large {
            first.index + CARD_MARGIN + 1..second.index - CARD_MARGIN
        } else {
            first.index + 1..second.index
        };
        let free: Vec<Rect> = between.filter_map(|index| self.free_part(index)).collect();

        if is_large && let Some(rows) = middle(free.windows(SIGN_ROWS).filter(|rows| is_block(rows))) {
            let sign = if is_same { '=' } else { NOT_EQUAL }.to_string();
            let block = Rect { height: key_type::ROWS, ..self.line_of(self.columns.in_flight_rows(), 0) };
            let block = Rect { x: block.x + block.width.saturating_sub(CARD_COLUMNS) / 2, y: rows[0].y, ..block };
            let [sign_area, words] = split(block, key_type::columns(&sign) + 2);
            key_type::draw(frame, sign_area, appearance, &sign, style);
            put(frame, (words.x, words.y + 1), forms[0], usize::from(self.columns.in_flight.right() - words.x), style);
        } else if let Some(mut line) = middle(free.iter().copied()) {
            // A copy's arrow branches off its original about an eighth of the way across. Skipping a sixth keeps the
            // words clear of that branch. A resend by the SDK counts as a repeat too, and gets the same indent.
            if names::is_repeat(self.scene.trace, second.message.id) {
                [_, line] = split(line, line.width / 6 + 1);
            }
            // `≠ a different key` would read as "not a different key".
            let sign = if is_same { "= " } else { "" };
            let mut texts = forms.iter().map(|form| format!("{sign}{form}")).chain([forms[forms.len() - 1].to_owned()]);
            if let Some(text) = texts.find(|text| width(text) < line.width.into()) {
                centered(frame, Rect { width: line.width - 1, ..line }, &text, style);
            }
        }
    }
}

/// Whether rows follow each other without a gap.
fn is_block(rows: &[Rect]) -> bool {
    rows.windows(2).all(|pair| pair[1].y == pair[0].y + 1)
}

pub(super) fn middle<T>(items: impl Iterator<Item = T>) -> Option<T> {
    let mut items: Vec<T> = items.collect();
    (!items.is_empty()).then(|| items.swap_remove(items.len() / 2))
}
