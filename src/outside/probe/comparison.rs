//! `retryscope probe` has sent an order twice, and got two responses. Do they describe one order or two?
//!
//! Comparing whole bodies would not do, because some fields change in every response. So the probe first sends separate
//! orders and a retry, and learns what each field does:
//!
//! | Field | Three separate orders | One order and its retry | So the field is |
//! |---|---|---|---|
//! | `order_number` | 7, 8, 9 | 7, 7 | *distinguishing* |
//! | `served_by` | a, b, c | a, d | *changed by a retry* |
//! | `currency` | EUR, EUR, EUR | EUR, EUR | neither |
//!
//! [`ResponseComparison::compare_results`] then compares two responses by three clues, in this order:
//!
//! 1. A top-level field with the exact name `id`. If it differs, there are normally two orders.
//! 2. The distinguishing fields.
//! 3. The *object id*, which is a looser guess at the id of the order. It is the outermost field with any name such as
//!    `id` or `order_id`, or else the `Location` header.

use std::collections::{BTreeMap, BTreeSet};

use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

use super::reply::Reply;
use crate::evidence::{Fingerprint, fields};

/// Bounds the memory that one response takes.
const FIELDS_MAX: usize = 5_000;
const NAME_CHARS_MAX: usize = 64;
/// How many separate orders the probe needs to find the distinguishing fields. With only two orders, a clock
/// that happened to tick between them would look like an order number.
pub(super) const OPERATIONS_TO_LEARN_FROM: usize = 3;

/// The fields of a response, as hashes. Each word of a value counts as a field of its own. A field's *path* is the JSON
/// pointer of the value, followed by the position of the word.
///
/// For example, `{"note": "order 7"}` has "order" at the path `/note#0`, and "7" at `/note#1`.
#[derive(Clone, Debug, Default)]
pub(super) struct FieldFingerprints(BTreeMap<String, Fingerprint>);

/// The path of `7` in `{"id": 7}`.
const TOP_LEVEL_ID_PATH: &str = "/id#0";
/// How the path of an `id` ends at any depth, as in `/order/id#0`.
const ID_PATH_SUFFIX: &str = "/id#0";

impl FieldFingerprints {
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
                // Skip timestamps and trace ids, such as `created_at`. Two separate orders may have the same timestamp,
                // which must not make them look like one order.
                let is_weak_evidence =
                    |name: &str| name.ends_with("_at") || name.ends_with("At") || fields::is_volatile(name);
                for (name, field) in object.iter().filter(|(name, _)| !is_weak_evidence(name)) {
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

/// Whether two responses describe the same order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ResultRelation {
    ProbablySame,
    Different,
    Unclear,
}

/// The roles of the fields in one service's responses.
#[derive(Debug, Default)]
pub(super) struct ResponseComparison {
    /// The paths of the fields that change with each order, and stay the same on a retry.
    distinguishing: BTreeSet<String>,
    /// The paths of the fields that change on a retry.
    changed_by_retry: BTreeSet<String>,
    /// Whether the object id differs between separate orders.
    has_unique_object_ids: bool,
    /// Whether even a retry of the same order gets a new object id. A new id then does not show a new order.
    object_id_is_per_response: bool,
}

impl ResponseComparison {
    /// Learns from the successful responses to several `separate` orders, and to one `repeated` order.
    pub(super) fn learn(separate: &[&Reply], repeated: &[&Reply]) -> Self {
        let mut changed_by_retry = BTreeSet::new();
        if let Some(first) = repeated.first() {
            for path in first.fields.paths() {
                if neighbours(repeated).any(|(one, next)| one.fields.differs_at(&next.fields, path)) {
                    changed_by_retry.insert(path.clone());
                }
            }
        }

        // Any other field is distinguishing if every new order changes it.
        let mut distinguishing = BTreeSet::new();
        if separate.len() >= OPERATIONS_TO_LEARN_FROM {
            for path in separate[0].fields.paths() {
                let always_differs = neighbours(separate).all(|(one, next)| one.fields.differs_at(&next.fields, path));
                if always_differs && !changed_by_retry.contains(path) {
                    distinguishing.insert(path.clone());
                }
            }
        }

        let has_unique_object_ids =
            separate.len() > 1 && neighbours(separate).all(|(one, next)| one.has_different_object_id(next));
        let retry_changes_object_id = neighbours(repeated).any(|(one, next)| one.has_different_object_id(next));

        // If a retry changes the object id but keeps a distinguishing field, the id belongs to the response and not to
        // the order. For example, `/receipts/a` becomes `/receipts/b`, while `order_number` stays 7.
        let has_distinguishing_field = !distinguishing.is_empty();
        let object_id_is_per_response = retry_changes_object_id && has_distinguishing_field;
        Self { distinguishing, changed_by_retry, has_unique_object_ids, object_id_is_per_response }
    }

    /// Whether each order gets an object id of its own.
    pub(super) const fn has_unique_object_ids(&self) -> bool {
        self.has_unique_object_ids
    }

    pub(super) fn can_tell_results_apart(&self) -> bool {
        self.has_unique_object_ids || !self.distinguishing.is_empty()
    }

    /// Whether two responses describe the same order.
    pub(super) fn compare_results(&self, one: &Reply, other: &Reply) -> ResultRelation {
        // Clue 1: `{"id": 7}` and `{"id": 8}` are two orders.
        if one.fields.differs_at(&other.fields, TOP_LEVEL_ID_PATH) && !self.has_nested_order_id() {
            return ResultRelation::Different;
        }

        // Clues 2 and 3. Suppose that there are two distinguishing fields, `order_number` and `invoice_number`.
        let some_agree = self.distinguishing.iter().any(|path| one.fields.agrees_at(&other.fields, path));
        let some_differ = self.distinguishing.iter().any(|path| one.fields.differs_at(&other.fields, path));
        match (some_agree, some_differ) {
            // Both responses have order 7 and invoice 70.
            (true, false) => ResultRelation::ProbablySame,
            // Order 7 with invoice 70, and order 8 with invoice 80. These are two orders, unless they share an object
            // id.
            (false, true) => match self.compare_object_ids(one, other) {
                ResultRelation::ProbablySame => ResultRelation::ProbablySame,
                ResultRelation::Different | ResultRelation::Unclear => ResultRelation::Different,
            },
            // Order 7 with invoice 70, and order 7 with invoice 80. The object id breaks the tie. But if that id only
            // names the response, not even two equal ids are trusted here.
            (true, true) => {
                if self.object_id_is_per_response {
                    ResultRelation::Unclear
                } else {
                    self.compare_object_ids(one, other)
                }
            }
            // There is no distinguishing field to compare, so the object id is the only clue.
            (false, false) => self.compare_object_ids(one, other),
        }
    }

    /// Whether a nested `id` distinguishes the orders, as in `{"id": "msg_2", "order": {"id": 7}}`. The top-level `id`
    /// may then belong to the message, so a change in it proves nothing.
    fn has_nested_order_id(&self) -> bool {
        self.distinguishing.iter().any(|path| path.ends_with(ID_PATH_SUFFIX) && path != TOP_LEVEL_ID_PATH)
    }

    fn compare_object_ids(&self, one: &Reply, other: &Reply) -> ResultRelation {
        // Equal ids show one order, provided that separate orders get different ids.
        if one.has_same_object_id(other) && self.has_unique_object_ids {
            return ResultRelation::ProbablySame;
        }
        // Different ids show two orders, unless even a retry of the same order gets a new id.
        if one.has_different_object_id(other) && !self.object_id_is_per_response {
            return ResultRelation::Different;
        }
        ResultRelation::Unclear
    }

    /// Whether two responses are equal, apart from the fields that a retry was seen to change.
    pub(super) fn is_equal_ignoring_retry_changes(&self, one: &Reply, other: &Reply) -> bool {
        if one.has_same_content(other) {
            return true;
        }
        self.compare_results(one, other) == ResultRelation::ProbablySame
            && one.fields.has_same_paths(&other.fields)
            && one
                .fields
                .paths()
                .all(|path| self.changed_by_retry.contains(path) || one.fields.agrees_at(&other.fields, path))
    }
}

/// Each response, paired with the next one.
fn neighbours<'a>(replies: &[&'a Reply]) -> impl Iterator<Item = (&'a Reply, &'a Reply)> {
    replies.windows(2).map(|pair| (pair[0], pair[1]))
}
