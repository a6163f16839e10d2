//! Decides whether two responses describe the same result.
//!
//! Field names are a poor guide: `order_number` identifies a result and `response_id` does not. So the probe measures it.
//! A field is an *identifier* if it differs between separate operations and stays the same on a retry.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::reply::Reply;
use crate::evidence::{Fingerprint, fields};
use crate::model::json::plain;

/// Bounds the memory that one response takes.
const FIELDS_MAX: usize = 5_000;
/// A clock may tick between two responses, so two prove nothing.
pub(super) const SAMPLES_MIN: usize = 3;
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
        match value {
            _ if self.0.len() >= FIELDS_MAX => {}
            Value::Object(object) => {
                // An equal timestamp is weak evidence of an equal result, so it must not outweigh a different id.
                let is_time = |name: &str| name.ends_with("_at") || name.ends_with("At") || fields::is_volatile(name);
                for (name, field) in object.iter().filter(|(name, _)| !is_time(name)) {
                    self.add(&format!("{path}/{name:.64}"), field);
                }
            }
            Value::Array(items) => {
                items.iter().enumerate().for_each(|(index, item)| self.add(&format!("{path}/{index}"), item));
            }
            scalar => {
                for (index, word) in plain(scalar).split_whitespace().take(FIELDS_MAX).enumerate() {
                    self.0.insert(format!("{path}#{index}"), Fingerprint::of(word));
                }
            }
        }
    }

    /// `None` unless both have the field.
    fn agree(&self, other: &Self, path: &str) -> Option<bool> {
        Some(self.0.get(path)? == other.0.get(path)?)
    }

    pub(super) fn has_same_paths(&self, other: &Self) -> bool {
        self.0.keys().eq(other.0.keys())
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
        let paths = |replies: &[&Reply]| -> Vec<String> {
            replies.first().map(|reply| reply.fields.0.keys().cloned().collect()).unwrap_or_default()
        };
        let differs = |pair: &[&Reply], path: &str| pair[0].fields.agree(&pair[1].fields, path) == Some(false);
        let volatile: BTreeSet<_> =
            paths(repeated).into_iter().filter(|path| repeated.windows(2).any(|pair| differs(pair, path))).collect();
        let is_identifier = |path: &String| {
            separate.len() >= SAMPLES_MIN
                && !volatile.contains(path)
                && separate.windows(2).all(|pair| differs(pair, path))
        };
        let has_other_id = |pair: &[&Reply]| pair[0].names_other_object(pair[1]);
        Self {
            identifiers: paths(separate).into_iter().filter(is_identifier).collect(),
            has_unique_ids: separate.len() > 1 && separate.windows(2).all(has_other_id),
            has_stable_ids: !repeated.windows(2).any(has_other_id),
            volatile,
        }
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
        let any = |agrees| self.identifiers.iter().any(|path| one.fields.agree(&other.fields, path) == Some(agrees));
        // A top-level `id` belongs to an envelope only if the result has an `id` of its own.
        let has_other_id = one.fields.agree(&other.fields, ID) == Some(false)
            && !self.identifiers.iter().any(|path| path.ends_with(ID) && path != ID);
        match (any(true), any(false), one.evidence.same_object(&other.evidence)) {
            _ if has_other_id => Relation::Different,
            (true, false, _) => Relation::Same,
            (true, true, _) if !self.has_stable_ids => Relation::Unclear,
            (_, _, Some(true)) if self.has_unique_ids => Relation::Same,
            (false, true, _) => Relation::Different,
            // Without identifiers, an id that changes on a retry is all there is to go by.
            (_, _, Some(false)) if self.has_stable_ids || self.identifiers.is_empty() => Relation::Different,
            _ => Relation::Unclear,
        }
    }

    /// Whether two responses are equal, apart from the fields that change on every retry.
    pub(super) fn has_same_content(&self, one: &Reply, other: &Reply) -> bool {
        let is_equal =
            |path: &String| self.volatile.contains(path) || one.fields.agree(&other.fields, path) == Some(true);
        one.has_same_content(other)
            || (self.relation(one, other) == Relation::Same
                && one.fields.has_same_paths(&other.fields)
                && one.fields.0.keys().all(is_equal))
    }
}
