//! Does a request's key fit on its arrow, and how does it share the arrow with the request's name?
//!
//! ```text
//! ├───── request 1  key 6E9C ─────▶│   a wide In flight column
//! ├─── req 1  6E9C ────▶│              a medium one
//! ├─── req 1 ───▶│                     a narrow one, which leaves the key to the Agent column
//! ```
//!
//! A lesson page that compares calls always puts the key on the arrow, if necessary in place of the name.

use retryscope_core::lesson::Pane;
use retryscope_core::model::text::width;
use retryscope_core::trace::{Key, Message, Payload};

use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::Row;
use crate::stage::sequence::label::{FieldRank, Label};
use crate::stage::sequence::messages::{is_network_copy, is_sdk_resend};
use crate::theme::StyleRole;

/// The width of an In flight column in which even a long name, such as a lost request's, fits beside a key.
const LONG_NAME_AND_KEY_WIDTH: u16 = 30;
/// The width of an In flight column that holds `req 1 no key` beside one lane, the vertical line of a slow message.
const SHORT_NAME_AND_KEY_WIDTH: u16 = 19;

impl Stage<'_> {
    /// Whether the key of the request in `row` goes on its arrow, instead of in the Agent column.
    pub(in crate::stage::sequence) fn arrow_shows_key(&self, row: &Row) -> bool {
        self.diagram.message_in(row).is_some_and(|id| self.key_fits_on_arrow(self.scene.trace.message(id)))
    }

    /// Whether a request's arrow has a place for the key beside the request's name. A request without a key can say
    /// `no key` in that place.
    pub(in crate::stage::sequence) fn key_fits_on_arrow(&self, message: &Message) -> bool {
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
        let is_lost = message.arrives_at().is_none();
        let has_long_name = is_lost || is_sdk_resend(trace, message) || trace.agents().len() > 1;
        let is_crowded = has_long_name || self.diagram.lanes.len() > 1;
        let needed_columns = if is_crowded { LONG_NAME_AND_KEY_WIDTH } else { SHORT_NAME_AND_KEY_WIDTH };
        self.columns.in_flight.width >= needed_columns
    }

    /// Adds two parts to the label of a request's arrow: the request's name and its key, as in `req 1  6E9C`.
    ///
    /// Each part has alternative texts, called *forms*. Both parts start in their shortest forms. Spare width then
    /// lengthens the key first, because the key has the higher [`FieldRank`].
    pub(in crate::stage::sequence) fn keyed_label(
        &self,
        label: Label,
        message: &Message,
        key: Key,
        role: StyleRole,
    ) -> Label {
        if self.has_key_cards() {
            // A box with the key in large type covers the arrow, and names the request itself.
            return self.empty_label();
        }

        let in_flight_width = self.columns.in_flight.width;
        let style = self.key_style(key);
        // A page that compares calls shows the key even in a column that has no room for the name as well.
        if self.compares_calls() && in_flight_width < SHORT_NAME_AND_KEY_WIDTH {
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
}
