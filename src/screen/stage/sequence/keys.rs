//! The idempotency keys on the arrows of requests. A lesson page that compares keys also says whether two are equal.
//!
//! ```text
//! ├─── req 1  6E9C ────▶│
//! │   a different key   │
//! ├─── req 2  5180 ────▶│
//! ```
//!
//! A key is drawn as a *chip*, a short text on a solid background, or if there is room as a *card* in large type. If a
//! lesson stops to ask the audience which key a departing request carries, that key is *withheld*: `[ key ? ]`.
//! This file decides which keys are shown, and makes the labels with chips. [`drawing`] draws the rest.
//!
//! A *lane* is the vertical line down which a slow message runs. A *copy* is a request that the network duplicated.

mod chip;
mod drawing;

use retryscope_core::internal::names;
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::lesson::Pane;
use retryscope_core::model::text::width;
use retryscope_core::trace::{Key, Message, Payload};

use super::Stage;
use super::diagram::{Highlight, Row};
use super::label::{FieldRank, Label};
use super::messages::is_network_copy;
use crate::runs::schedule::FRAME_INTERVAL;
use crate::theme::StyleRole;

/// The width of an In flight column in which even a long name, such as a lost request's, fits beside a key.
const LONG_NAME_AND_KEY_WIDTH: u16 = 30;
/// The width of an In flight column that holds `req 1 no key` beside one lane.
const SHORT_NAME_AND_KEY_WIDTH: u16 = 19;

/// A row in which a request with a key crosses, leaves or lands.
#[derive(Clone, Copy)]
struct KeyRow<'a> {
    row_index: usize,
    message: &'a Message,
    key: Key,
}

impl Stage<'_> {
    /// Whether the lesson page compares calls. Either comparison puts the keys in the In flight column (`Pane::Wire`).
    pub(super) fn compares_keys_or_arguments(&self) -> bool {
        self.highlight != Highlight::None && self.shows(Pane::Wire)
    }

    /// The key of a request on a page that compares keys.
    fn compared_key(&self, message: &Message) -> Option<Key> {
        match message.payload {
            Payload::Request { key, .. } if self.compares_keys_or_arguments() => key,
            _ => None,
        }
    }

    /// Whether a request's arrow has a place for the key beside the request's name. A request without a key can say
    /// `no key` in that place. If the arrow has no such place, the Agent column shows the key.
    pub(super) fn arrow_has_place_for_key(&self, message: &Message) -> bool {
        let trace = self.scene.trace;
        if !matches!(message.payload, Payload::Request { .. }) || !self.shows(Pane::Wire) {
            return false;
        }
        if self.compared_key(message).is_some() {
            return true;
        }
        // A real client's keys are too long for an arrow.
        if self.scene.is_real_client() {
            return false;
        }

        // The name is longer if it says that the request is lost or resent, or which agent sent it.
        let is_resend = !is_network_copy(message) && names::is_resend_or_copy(trace, message.id);
        let has_long_name = message.arrives_at().is_none() || is_resend || trace.agents().len() > 1;
        let is_crowded = has_long_name || self.diagram.lanes.len() > 1;
        let needed_columns = if is_crowded { LONG_NAME_AND_KEY_WIDTH } else { SHORT_NAME_AND_KEY_WIDTH };
        self.columns.in_flight.width >= needed_columns
    }

    /// Whether the key of the request in `row` goes on its arrow, instead of in the Agent column.
    pub(super) fn arrow_shows_key(&self, row: &Row) -> bool {
        self.diagram.message_in(row).is_some_and(|id| self.arrow_has_place_for_key(self.scene.trace.message(id)))
    }

    /// Whether to hide a request's key, because the audience is being asked to predict it.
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

    pub(super) fn hides_key_for_question(&self) -> bool {
        self.compares_keys_or_arguments() && self.key_rows().any(|row| self.is_key_withheld(row.message))
    }

    /// Alternative texts for how the harness makes an attempt's key, longest first. On a page that compares keys, the
    /// Agent column says this, because the key itself is on the arrow.
    pub(super) fn key_source_forms(&self, attempt: u32, key: Option<Key>) -> Option<&'static [&'static str]> {
        if !self.compares_keys_or_arguments() {
            return None;
        }
        let is_hashed = self.scene.trace.spec().key_source().is_hashed();
        match key? {
            Key::Attempt(..) if attempt == 1 => Some(&["makes a key", "new key"]),
            Key::Attempt(..) => Some(&["makes a new key", "new key"]),
            Key::Intent(_) | Key::Given(_) if is_hashed => Some(&["hashes the call", "hashed key"]),
            // Any other key is reused between attempts, or comes from a real client.
            _ => None,
        }
    }

    /// Adds two parts to the label of a request's arrow: the request's name and its key, as in `req 1  6E9C`.
    ///
    /// Each part has alternative texts, called *forms*. Both parts start in their shortest forms. Spare width then
    /// lengthens the key first, because the key has the higher [`FieldRank`].
    pub(super) fn keyed_label(&self, label: Label, message: &Message, key: Key, role: StyleRole) -> Label {
        if self.highlight == Highlight::LargeKeys {
            // A card covers the arrow, and names the request itself.
            return self.empty_label();
        }

        let in_flight_width = self.columns.in_flight.width;
        let style = self.key_style(key);
        // A page that compares keys shows them even in a column that has no room for the name as well.
        if self.compares_keys_or_arguments() && in_flight_width < SHORT_NAME_AND_KEY_WIDTH {
            return label.with_styled(FieldRank::Required, style, self.chip_forms(key));
        }

        let label = label.with_optional(FieldRank::High, role, self.names_beside_key(message));
        if in_flight_width >= LONG_NAME_AND_KEY_WIDTH {
            label.with_styled(FieldRank::Required, style, self.chip_forms(key))
        } else {
            // The key's longest form, `key 6E9C`, would crowd out the name. Start with the next form, `6E9C`.
            label.with_styled(FieldRank::Required, style, self.chip_forms(key).skip(1))
        }
    }

    /// The alternative names of a request that shares its arrow with a key, longest first.
    fn names_beside_key(&self, request: &Message) -> Vec<String> {
        const NAME_COLUMNS_MIN: usize = 4;

        let mut names = self.message_name_forms(request);
        if is_network_copy(request) {
            // An abbreviation such as `1c` means nothing to an audience.
            names.retain(|name| name.contains("copy"));
            names.push("copy".to_owned());
        }
        // Do not let a name such as `req 1` shrink to a bare `1`.
        if names.iter().any(|name| width(name) >= NAME_COLUMNS_MIN) {
            names.retain(|name| width(name) >= NAME_COLUMNS_MIN);
        }
        names
    }

    /// The rows in view that have a compared key, from the top.
    fn key_rows(&self) -> impl Iterator<Item = KeyRow<'_>> {
        self.rows_in_view().filter_map(|(row_index, row)| {
            let message = self.scene.trace.message(self.diagram.message_in(row)?);
            Some(KeyRow { row_index, message, key: self.compared_key(message)? })
        })
    }
}
