//! Decides whether two responses describe the same result.
//!
//! Field names are a poor guide: `order_number` identifies a result and `response_id` does not. So the probe measures
//! it. A field is an *identifier* if it differs between separate operations and stays the same on a retry.
//!
//! | Field | Three separate orders | One order and its retry | So the field is |
//! |---|---|---|---|
//! | `order_number` | 7, 8, 9 | 7, 7 | an identifier |
//! | `response_id` | a, b, c | a, d | *volatile* |
//! | `currency` | EUR, EUR, EUR | EUR, EUR | neither |
//!
//! Names still count in two ways. A different top-level `id` usually decides at once. And a response's *named id*, a
//! field that is named like an id or else its `Location`, decides if it is unique and equal, or if the identifiers do
//! not. `Reply::names_same_object` and `Reply::names_other_object` compare named ids.

use std::collections::{BTreeMap, BTreeSet};

use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

use super::reply::Reply;
use crate::evidence::{Fingerprint, fields};

/// Bounds the memory that one response takes.
const FIELDS_MAX: usize = 5_000;
const NAME_CHARS_MAX: usize = 64;
/// The separate operations that it takes to find an identifier. With only two, a clock that ticked would look like one.
pub(super) const SAMPLES_MIN: usize = 3;
/// The path of the first word of a top-level `id`. The path of a nested `id` ends with it.
const ID_PATH: &str = "/id#0";

/// A fingerprint of each word of a response, by JSON pointer and position in the value.
///
/// For example, `{"note": "order 7"}` has "order" at the path `/note#0`, and "7" at `/note#1`.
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
                    self.add(&format!("{path}/{name:.NAME_CHARS_MAX$}"), field);
                }
            }
            Value::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    self.add(&format!("{path}/{index}"), item);
                }
            }
            scalar => {
                for (index, word) in unquoted_text(scalar).split_whitespace().take(FIELDS_MAX).enumerate() {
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

/// Whether two responses describe the same result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    Same,
    Different,
    Unclear,
}

/// The roles of the fields in one service's responses.
#[derive(Debug, Default)]
pub(super) struct Comparison {
    identifiers: BTreeSet<String>,
    /// Fields that change on a retry.
    volatile: BTreeSet<String>,
    /// Whether the named id differs between separate operations.
    has_unique_ids: bool,
    /// Whether the named id stays the same on a retry.
    has_stable_ids: bool,
}

impl Comparison {
    /// `separate` are successes of separate operations, and `repeated` those of one operation.
    pub(super) fn learn(separate: &[&Reply], repeated: &[&Reply]) -> Self {
        // A field is volatile if any retry changes it.
        let mut volatile = BTreeSet::new();
        if let Some(first) = repeated.first() {
            for path in first.fields.paths() {
                if neighbours(repeated).any(|(one, next)| one.fields.differs_at(&next.fields, path)) {
                    volatile.insert(path.clone());
                }
            }
        }

        // Any other field is an identifier if every new operation changes it.
        let mut identifiers = BTreeSet::new();
        if separate.len() >= SAMPLES_MIN {
            for path in separate[0].fields.paths() {
                let always_differs = neighbours(separate).all(|(one, next)| one.fields.differs_at(&next.fields, path));
                if always_differs && !volatile.contains(path) {
                    identifiers.insert(path.clone());
                }
            }
        }

        let has_unique_ids = separate.len() > 1 && neighbours(separate).all(|(one, next)| one.names_other_object(next));
        let has_stable_ids = !neighbours(repeated).any(|(one, next)| one.names_other_object(next));
        Self { identifiers, volatile, has_unique_ids, has_stable_ids }
    }

    /// Whether a result can be recognised by its named id. An id that the request supplied does not qualify.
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
        let has_nested_id = self.identifiers.iter().any(|path| path.ends_with(ID_PATH) && path != ID_PATH);
        if !has_nested_id && one.fields.differs_at(&other.fields, ID_PATH) {
            return Relation::Different;
        }

        let some_agree = self.identifiers.iter().any(|path| one.fields.agrees_at(&other.fields, path));
        let some_differ = self.identifiers.iter().any(|path| one.fields.differs_at(&other.fields, path));
        match (some_agree, some_differ) {
            (true, false) => Relation::Same,
            // An equal named id outweighs differing identifiers.
            (false, true) if self.share_unique_id(one, other) => Relation::Same,
            (false, true) => Relation::Different,
            // The identifiers contradict each other. The named id can break the tie only if it survives a retry.
            (true, true) if self.has_stable_ids => self.relation_by_named_id(one, other),
            (true, true) => Relation::Unclear,
            // No identifier is in both responses.
            (false, false) => self.relation_by_named_id(one, other),
        }
    }

    fn relation_by_named_id(&self, one: &Reply, other: &Reply) -> Relation {
        if self.share_unique_id(one, other) {
            return Relation::Same;
        }
        // An id that changes even on a retry is weak evidence, and counts only if the service has no identifiers.
        let trusts_named_id = self.has_stable_ids || self.identifiers.is_empty();
        if trusts_named_id && one.names_other_object(other) { Relation::Different } else { Relation::Unclear }
    }

    fn share_unique_id(&self, one: &Reply, other: &Reply) -> bool {
        self.has_unique_ids && one.names_same_object(other)
    }

    /// Whether two responses are equal, apart from the fields that change on every retry.
    pub(super) fn is_equal_ignoring_retry_changes(&self, one: &Reply, other: &Reply) -> bool {
        if one.has_same_content(other) {
            return true;
        }
        self.relation(one, other) == Relation::Same
            && one.fields.has_same_paths(&other.fields)
            && one.fields.paths().all(|path| self.volatile.contains(path) || one.fields.agrees_at(&other.fields, path))
    }
}

/// Each response, paired with the next one.
fn neighbours<'a>(replies: &[&'a Reply]) -> impl Iterator<Item = (&'a Reply, &'a Reply)> {
    replies.windows(2).map(|pair| (pair[0], pair[1]))
}
