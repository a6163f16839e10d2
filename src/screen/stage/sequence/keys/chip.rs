//! Shows an idempotency key as a *chip*: a short text on a solid background, such as `key 25D8`.
//!
//! Successive keys alternate between two colours, so that a new key looks different.

use ratatui::style::Style;
use retryscope_core::model::text::width;
use retryscope_core::trace::Key;

use crate::explain::wording::key_name;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::Highlight;
use crate::stage::sequence::label::{FieldRank, Label};
use crate::theme::StyleRole;

/// A real client's key is shown in full up to this width.
const FULL_KEY_COLUMNS_MAX: usize = 40;

impl Stage<'_> {
    /// Appends a chip. A label that is too long drops its parts of the lowest `rank` first.
    pub(in crate::stage::sequence) fn with_key_chip(&self, label: Label, rank: FieldRank, key: Key) -> Label {
        label.with_styled(rank, self.key_style(key), self.chip_forms(key))
    }

    /// The alternative texts of a chip, longest first.
    pub(in crate::stage::sequence) fn chip_forms(&self, key: Key) -> impl Iterator<Item = String> {
        let trace = self.scene.trace;
        let name = key_name(trace, key);
        // Users recognise the keys of their own client, so those are shown in full if they fit.
        let is_from_real_client = trace.observed().is_some() && matches!(key, Key::Given(_));
        let client_text = if is_from_real_client { Some(trace.key_text(key)) } else { None };
        let full = client_text.filter(|text| width(text) <= FULL_KEY_COLUMNS_MAX).map(|text| format!(" key {text} "));

        let usual = [format!(" key {name} "), format!(" {name} ")];
        let unpadded = if self.columns.is_for_phone { Some(name) } else { None };
        full.into_iter().chain(usual).chain(unpadded)
    }

    pub(in crate::stage::sequence) fn key_style(&self, key: Key) -> Style {
        let appearance = self.scene.appearance;
        let has_first_colour = ordinal(key) % 2 == 1;
        if has_first_colour {
            return appearance.first_key_chip();
        }
        // A lesson page that compares arguments shows operation IDs in the second colour. A key must not look like an
        // ID, so it borrows the colour of late messages.
        if self.highlight == Highlight::Arguments {
            return appearance.filled(StyleRole::Late);
        }
        appearance.alternate_key_chip()
    }
}

/// Numbers successive keys 1, 2, 3 and so on.
///
/// If agents generate their own keys, the second agent starts at 2, so that its first key has the other colour.
fn ordinal(key: Key) -> usize {
    match key {
        // A key that is derived from the arguments. The trace lists each version of the arguments, from index 0.
        Key::Intent(arguments_id) => arguments_id.index() + 1,
        // A key that is stored as text, such as a real client's. The trace lists these texts, from index 0.
        Key::Given(text_id) => text_id.index() + 1,
        // A key that an agent generated for attempt 1, 2 and so on.
        Key::Attempt(agent, attempt) => attempt as usize + agent.index(),
        // A key that an agent keeps until a restart loses it. `generation` is 1 at first, and 2 after such a restart.
        Key::Run(agent, generation) => usize::from(generation) + agent.index(),
    }
}
