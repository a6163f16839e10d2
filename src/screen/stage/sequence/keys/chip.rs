//! Shows an idempotency key as a *chip*: a short text on a solid background, such as `key 25D8`.
//!
//! Successive keys alternate between two colours, so that a new key looks different.

use ratatui::style::Style;
use retryscope_core::model::text::width;
use retryscope_core::trace::Key;

use crate::explain::wording::key_name;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::Highlight;
use crate::stage::sequence::label::{Label, Rank};
use crate::theme::StyleRole;

/// A real client's key is shown in full up to this width.
const FULL_KEY_COLUMNS_MAX: usize = 40;

impl Stage<'_> {
    /// Appends a chip. A label that is too long drops its parts of the lowest `rank` first.
    pub(in crate::stage::sequence) fn with_key_chip(&self, label: Label, rank: Rank, key: Key) -> Label {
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
        // An even index selects the first colour, and an odd index the second.
        let colour_index = match key {
            Key::Intent(args) => args.index(),
            // `number` counts an agent's keys from 1, so adding 1 makes the first key even. Adding the agent's index
            // makes two agents start with different colours.
            Key::Attempt(agent, number) => agent.index() + number as usize + 1,
            Key::Run(agent, number) => agent.index() + usize::from(number) + 1,
            Key::Given(id) => id.index(),
        };
        // On a page that compares arguments, operation IDs already use the second colour. Keys then use the colour of
        // late messages in its place.
        let clashes_with_ids = self.highlight == Highlight::Arguments && colour_index % 2 == 1;
        if clashes_with_ids {
            self.scene.appearance.filled(StyleRole::Late)
        } else {
            self.scene.appearance.key_chip(colour_index)
        }
    }
}
