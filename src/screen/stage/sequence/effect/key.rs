//! What does the ledger say about the key of an effect? The words explain why a key did not prevent a duplicate.
//!
//! ```text
//! │▌▌ch_2 $49 DUPLICATE 00:33│
//! │▌▌with new key 5180       │   the key's line, in which `key 5180` is a coloured *chip*
//! ```

use ratatui::style::Modifier;
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{EventKind, Key};

use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::LedgerEntry;
use crate::stage::sequence::label::{FieldRank, Label};
use crate::theme::StyleRole;

/// How many earlier effects are searched for one with the same key. This bounds the cost of a frame.
const SEARCHED_EFFECTS_MAX: usize = 16;

impl Stage<'_> {
    /// The second line of an effect. `None` if it has no key.
    ///
    /// | First case that applies | Line |
    /// |---|---|
    /// | The service is known to ignore keys. | `with key 25D8 ignored` |
    /// | An earlier effect has the same key. | `with key 25D8 again` |
    /// | The effect is a duplicate, and the service is known to honour keys. | `with new key 5180` |
    /// | Otherwise | `with key 25D8` |
    pub(super) fn key_line(&self, row_index: usize, charge: &Charge) -> Option<Label> {
        let key = charge.key?;
        let trace = self.scene.trace;
        let mut earlier_effects = trace.ledger()[..charge.id.index()].iter().rev().take(SEARCHED_EFFECTS_MAX);
        let is_key_reused = earlier_effects.any(|earlier| earlier.key == Some(key));
        let is_duplicate = charge.nth > 1;
        let is_known_to_honour_keys = trace.knows_contract() && trace.scenario().contract.stores_keys();
        let is_caused_by_new_key = is_duplicate && !is_key_reused && is_known_to_honour_keys;

        // The prefixes are alternatives, longest first. If room is short, the lowest `FieldRank` is dropped first.
        let prefix: &[&str] = if is_caused_by_new_key { &["with new", "with"] } else { &["with"] };
        let label = self.empty_label().with_optional(FieldRank::Medium, StyleRole::Text, prefix.iter().copied());
        let label = self.with_stored_key_chip(label, row_index, key);
        Some(if self.is_known_to_ignore_keys() {
            label.with_optional(FieldRank::Low, StyleRole::Text, ["ignored"])
        } else if is_key_reused {
            label.with_optional(FieldRank::Low, StyleRole::Text, ["again"])
        } else {
            label
        })
    }

    /// A simulation always knows the service's contract, but a recording of a real client may not.
    pub(super) fn is_known_to_ignore_keys(&self) -> bool {
        self.scene.trace.knows_contract() && !self.scene.trace.scenario().contract.stores_keys()
    }

    /// Adds the chip of an entry's key. The chip has a solid background in two cases: while its row is the latest
    /// event, and once the service has recognised the key in a later request. Otherwise it is only coloured text.
    pub(super) fn with_stored_key_chip(&self, label: Label, row_index: usize, key: Key) -> Label {
        let is_latest_event = self.is_row_in_focus(row_index) && !self.scene.is_finished();
        let is_recognised = self.rows_in_view().filter_map(|(_, row)| row.ledger).any(|cell| match cell.entry {
            LedgerEntry::Event(EventKind::Replayed { request, .. } | EventKind::Refused { request, .. }) => {
                cell.at <= self.scene.revealed_until() && self.key_of(request) == Some(key)
            }
            _ => false,
        });

        let solid = self.key_style(key);
        let style = if is_latest_event || is_recognised { solid } else { solid.remove_modifier(Modifier::REVERSED) };
        label.with_styled(FieldRank::High, style, self.chip_forms(key))
    }
}
