//! Hashes a response's body, so that it can be compared with later bodies without being kept.
//!
//! For example, "Created order 1" and "Created order 2" have the same `wording` and different `numbers`.

use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

use super::ids::candidate_ids;
use crate::evidence::{Fingerprint, fields, outline};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct BodyFingerprints {
    /// The words that contain a digit.
    pub numbers: Fingerprint,
    /// All other words.
    pub wording: Fingerprint,
    /// All ids that could be the returned object's, such as both `authorId` and `commentId`.
    pub candidate_ids: Fingerprint,
    pub has_several_ids: bool,
    /// The candidates without ids such as `reqId`, which probably identify only the request. `None` if fewer than two
    /// remain.
    pub non_tracing_ids: Option<IdList>,
    pub field_names: Option<Fingerprint>,
}

impl BodyFingerprints {
    pub(super) fn of(value: &Value) -> Self {
        let ignore_nothing = |_: &str| false;
        let ids = candidate_ids(value, ignore_nothing);
        let non_tracing_ids = candidate_ids(value, fields::is_for_tracing);
        let mut body = Self {
            numbers: Fingerprint::of(()),
            wording: Fingerprint::of(()),
            candidate_ids: Fingerprint::of(&ids),
            has_several_ids: ids.len() > 1,
            non_tracing_ids: (non_tracing_ids.len() > 1).then(|| IdList::of(&non_tracing_ids)),
            field_names: outline::field_names_fingerprint(value),
        };
        body.add(value);
        body
    }

    /// Hashes each word of `value` into either `numbers` or `wording`.
    fn add(&mut self, value: &Value) {
        match value {
            Value::Object(object) => {
                for (name, field) in object {
                    let is_time = ["_at", "At", "time", "Time", "_ms", "Ms"].iter().any(|end| name.ends_with(end));
                    if !is_time && !fields::is_volatile(name) {
                        self.wording = Fingerprint::of((self.wording, name));
                        self.add(field);
                    }
                }
            }
            Value::Array(items) => items.iter().for_each(|item| self.add(item)),
            scalar => {
                for word in unquoted_text(scalar).split(|letter: char| !letter.is_alphanumeric() && letter != '-') {
                    let has_digit = word.bytes().any(|byte| byte.is_ascii_digit());
                    let part = if has_digit { &mut self.numbers } else { &mut self.wording };
                    *part = Fingerprint::of((*part, word));
                }
            }
        }
    }
}

/// A hash of each id, in order. It has a fixed size, because a `Response` is `Copy`, and one is kept for every call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct IdList {
    /// Padded with the hash of `null`.
    first: [u32; Self::SEPARATE_IDS_MAX],
    /// All remaining ids together.
    rest: Fingerprint,
    length: usize,
}

impl IdList {
    const SEPARATE_IDS_MAX: usize = 16;

    fn of(ids: &[String]) -> Self {
        Self {
            first: std::array::from_fn(|index| Self::short_hash(ids.get(index).map_or("null", String::as_str))),
            rest: Fingerprint::of(ids.get(Self::SEPARATE_IDS_MAX..)),
            length: ids.len(),
        }
    }

    fn short_hash(id: &str) -> u32 {
        (Fingerprint::of(id).bits() >> 32) as u32
    }

    /// Whether `later` differs only at the positions at which this list has `null`.
    pub(super) fn is_completed_by(&self, later: &Self) -> bool {
        let null = Self::short_hash("null");
        let keeps_set_ids = self.first.into_iter().zip(later.first).all(|(id, later)| id == null || id == later);
        keeps_set_ids && self.rest == later.rest && self.length == later.length
    }
}
