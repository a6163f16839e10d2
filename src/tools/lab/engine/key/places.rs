//! Collects the [places](super) in which a run's requests had their idempotency keys, for the report.

use std::collections::BTreeSet;

use retryscope_core::model::Text;
use retryscope_core::model::text::truncated_name;

use super::candidates::can_be_passed_to_key_option;
use super::{FoundKey, Placement};
use crate::lab::engine::Engine;

/// How many different places a run lists.
const PLACES_MAX: usize = 4;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum KeyPlace {
    Header(String),
    /// A field of the body, or a tool's argument. The path to a nested one has dots.
    Field(String),
    Query(String),
}

/// The kind of write request that a client sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Protocol {
    Http,
    /// An MCP tool call, over any transport.
    Mcp,
}

impl KeyPlace {
    pub(crate) fn name(&self) -> &str {
        let (Self::Header(name) | Self::Field(name) | Self::Query(name)) = self;
        name
    }

    /// As in `the Idempotency-Key header`.
    pub(crate) fn describe(&self, protocol: Protocol) -> String {
        let (name, kind) = match self {
            Self::Header(name) => (name, "header"),
            Self::Field(name) if protocol == Protocol::Mcp => (name, "argument"),
            Self::Field(name) => (name, "field of the body"),
            Self::Query(name) => (name, "query parameter"),
        };
        format!("the {} {kind}", truncated_name(&Text::new(name)))
    }
}

/// Where the keys of a run were.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyPlaces {
    accepted: BTreeSet<KeyPlace>,
    /// The first misplaced key.
    misplaced: Option<FoundKey>,
}

impl KeyPlaces {
    pub(in crate::lab::engine) fn add(&mut self, key: FoundKey) {
        if key.is_misplaced() {
            self.misplaced.get_or_insert(key);
        } else {
            self.add_accepted(key.place);
        }
    }

    fn add_accepted(&mut self, place: KeyPlace) {
        if self.accepted.len() < PLACES_MAX {
            self.accepted.insert(place);
        }
    }

    /// Whether a key was accepted in a place with this name.
    pub(in crate::lab::engine) fn has_place_named(&self, name: &str) -> bool {
        self.accepted.iter().any(|place| place.name().eq_ignore_ascii_case(name))
    }

    /// The name of the place of all accepted keys, if `--key` can take it.
    pub(in crate::lab::engine) fn only_name(&self) -> Option<&str> {
        let name = self.accepted.first().filter(|_| self.accepted.len() == 1)?.name();
        can_be_passed_to_key_option(name).then_some(name)
    }

    /// The places of the accepted keys.
    pub(crate) fn describe(&self, protocol: Protocol) -> Vec<String> {
        self.accepted.iter().map(|place| place.describe(protocol)).collect()
    }

    /// Two sentences that say where a misplaced key was, and where it belongs.
    pub(crate) fn misplacement_warning(&self, protocol: Protocol) -> Option<String> {
        let FoundKey { place, placement, .. } = self.misplaced.as_ref()?;
        let Placement::Misplaced { belongs_in } = placement else { return None };
        let [found, required] = [place, belongs_in].map(|place| place.describe(protocol));
        Some(format!("The key in {found} does not count. Send the key in {required}."))
    }
}

impl Engine {
    /// Records where the mock payment API has found a key, which may be misplaced.
    pub(crate) fn record_key(&self, key: FoundKey) {
        self.lock().current_run.key_places.add(key);
    }

    /// Records the place of an accepted key.
    pub(crate) fn record_accepted_key_place(&self, place: KeyPlace) {
        self.lock().current_run.key_places.add_accepted(place);
    }
}
