//! Decides whether two responses describe the same result.
//!
//! Field names are a poor guide: `order_number` identifies a result and `response_id` does not. So the probe measures
//! it. A field is an *identifier* if it differs between separate operations and stays the same on a retry.

use std::collections::{BTreeMap, BTreeSet};

use retryscope_core::model::json::plain;
use serde_json::Value;

use super::reply::Reply;
use crate::evidence::{Fingerprint, fields};

/// Bounds the memory that one response takes.
const FIELDS_MAX: usize = 5_000;
/// A clock may tick between two responses, so two prove nothing.
pub(super) const SAMPLES_MIN: usize = 3;
/// The path of the first word of a top-level `id`.
const ID: &str = "/id#0";

/// A fingerprint of each word of a response, by JSON pointer and position in the value.
#[derive(Clone, Debug, Default)]
pub(super) struct Fields(BTreeMap<String, Fingerprint>);

impl Fields {
    pub(super) fn new(body: &Value, location: Option<&str>) -> Self {
        let mut fields = Self::default();
        if let Some(location) = location {
            fields.add("location", &location.into());
        }
        fields.add("", body);
        fields
    }

    fn add(&mut self, path: &str, value: &Value) {
        if self.0.len() >= FIELDS_MAX {
            return;
        }
        match value {
            Value::Object(object) => {
                // An equal timestamp is weak evidence of an equal result, so it must not outweigh a different id.
                let is_time = |name: &str| name.ends_with("_at") || name.ends_with("At") || fields::is_volatile(name);
                for (name, field) in object.iter().filter(|(name, _)| !is_time(name)) {
                    self.add(&format!("{path}/{name:.64}"), field);
                }
            }
            Value::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    self.add(&format!("{path}/{index}"), item);
                }
            }
            scalar => {
                for (index, word) in plain(scalar).split_whitespace().take(FIELDS_MAX).enumerate() {
                    self.0.insert(format!("{path}#{index}"), Fingerprint::of(word));
                }
            }
        }
    }

    fn paths(&self) -> impl Iterator<Item = &String> {
        self.0.keys()
    }

    /// Whether both have the field, with the same value.
    fn agrees_at(&self, other: &Self, path: &str) -> bool {
        matches!((self.0.get(path), other.0.get(path)), (Some(own), Some(theirs)) if own == theirs)
    }

    /// Whether both have the field, with different values.
    fn differs_at(&self, other: &Self, path: &str) -> bool {
        matches!((self.0.get(path), other.0.get(path)), (Some(own), Some(theirs)) if own != theirs)
    }

    pub(super) fn has_same_paths(&self, other: &Self) -> bool {
        self.paths().eq(other.paths())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    Same,
    Different,
    Unclear,
}

/// What the calibration requests show about a service's responses.
#[derive(Debug, Default)]
pub(super) struct Comparison {
    identifiers: BTreeSet<String>,
    /// Fields that change on a retry.
    volatile: BTreeSet<String>,
    /// Whether the field that is named like an id differs between separate operations.
    has_unique_ids: bool,
    /// Whether that field stays the same on a retry.
    has_stable_ids: bool,
}

impl Comparison {
    /// `separate` are successes of separate operations, and `repeated` those of one operation.
    pub(super) fn learn(separate: &[&Reply], repeated: &[&Reply]) -> Self {
        // A field is volatile if any retry changes it.
        let mut volatile = BTreeSet::new();
        if let Some(first) = repeated.first() {
            for path in first.fields.paths() {
                if repeated.windows(2).any(|pair| pair[0].fields.differs_at(&pair[1].fields, path)) {
                    volatile.insert(path.clone());
                }
            }
        }

        // Any other field is an identifier if every new operation changes it.
        let mut identifiers = BTreeSet::new();
        if separate.len() >= SAMPLES_MIN {
            for path in separate[0].fields.paths() {
                let always_differs = separate.windows(2).all(|pair| pair[0].fields.differs_at(&pair[1].fields, path));
                if always_differs && !volatile.contains(path) {
                    identifiers.insert(path.clone());
                }
            }
        }

        let has_unique_ids = separate.len() > 1 && separate.windows(2).all(|pair| pair[0].names_other_object(pair[1]));
        let has_stable_ids = !repeated.windows(2).any(|pair| pair[0].names_other_object(pair[1]));
        Self { identifiers, volatile, has_unique_ids, has_stable_ids }
    }

    /// Whether a result can be recognised by an id. An id that the request supplied does not qualify.
    pub(super) const fn has_unique_ids(&self) -> bool {
        self.has_unique_ids
    }

    /// Whether any field tells results apart, whatever its name.
    pub(super) fn has_identifiers(&self) -> bool {
        self.has_unique_ids || !self.identifiers.is_empty()
    }

    pub(super) fn relation(&self, one: &Reply, other: &Reply) -> Relation {
        // Another top-level `id` means another result, unless the result has an `id` of its own further down. In
        // `{"id": "msg_2", "order": {"id": 7}}`, the outer one only numbers the response.
        let has_nested_id = self.identifiers.iter().any(|path| path.ends_with(ID) && path != ID);
        if !has_nested_id && one.fields.differs_at(&other.fields, ID) {
            return Relation::Different;
        }

        let some_agree = self.identifiers.iter().any(|path| one.fields.agrees_at(&other.fields, path));
        let some_differ = self.identifiers.iter().any(|path| one.fields.differs_at(&other.fields, path));
        if some_agree && !some_differ {
            return Relation::Same;
        }
        // If the identifiers contradict each other, only an id that survives a retry can decide.
        if some_agree && some_differ && !self.has_stable_ids {
            return Relation::Unclear;
        }
        if self.has_unique_ids && one.names_same_object(other) {
            return Relation::Same;
        }
        if some_differ && !some_agree {
            return Relation::Different;
        }

        // Without identifiers, an id that changes on a retry is all there is to go by.
        let trusts_id = self.has_stable_ids || self.identifiers.is_empty();
        if trusts_id && one.names_other_object(other) { Relation::Different } else { Relation::Unclear }
    }

    /// Whether two responses are equal, apart from the fields that change on every retry.
    pub(super) fn has_same_content(&self, one: &Reply, other: &Reply) -> bool {
        if one.has_same_content(other) {
            return true;
        }
        self.relation(one, other) == Relation::Same
            && one.fields.has_same_paths(&other.fields)
            && one.fields.paths().all(|path| self.volatile.contains(path) || one.fields.agrees_at(&other.fields, path))
    }
}
