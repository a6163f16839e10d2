//! Guesses where a vendor's own idempotency key may be, in a request that has none under a usual name.
//!
//! If a request and its retry both have `X-Acme-Payload-ID: 1b9d6bcd-…`, the report names that header, so that the user
//! can pass it to `--key`. The guess never changes a verdict, and no value is shown.

use serde_json::Value;

use super::sources::unquote;
use super::{KeyPlace, KeySources};
use crate::evidence::{Fingerprint, fields, words};
use crate::http::client::header_pairs;

const CANDIDATES_MAX: usize = 256;
const PLACES_SHOWN_MAX: usize = 3;
const NAME_BYTES_MAX: usize = 100;
/// A shorter ID is probably a counter, which starts again in each session.
const UNIQUE_BYTES_MIN: usize = 8;
/// A name with one of these words holds a digest, a tracing ID or a setting. A retry repeats it, but it is no key.
const UNRELATED_WORDS: &str =
    "md5 sha1 sha256 checksum digest signature traceparent tracestate trace host agent version model";
/// A name with one of these words holds an ID that many requests share, however random it looks.
const SHARED_WORDS: &str = "device session tenant project workspace app installation";

/// The headers, fields and query parameters of one request that hold something like an ID.
#[derive(Default)]
pub(in crate::lab::engine) struct CandidateIds(Vec<CandidateId>);

#[derive(PartialEq)]
struct CandidateId {
    place: KeyPlace,
    value: Fingerprint,
    looks_unique: bool,
}

impl CandidateIds {
    pub(in crate::lab::engine) fn of(request: KeySources<'_>) -> Self {
        let mut ids = Self::default();
        for (name, value) in header_pairs(request.headers) {
            ids.add(KeyPlace::Header, name, unquote(value));
        }
        ids.add_fields(KeyPlace::Query, "", request.query);
        ids.add_fields(KeyPlace::Field, "", request.payload);
        ids
    }

    /// The places in which a retry has the same ID, with the likeliest key first.
    pub(in crate::lab::engine) fn repeated_in(&self, retry: &Self) -> Vec<KeyPlace> {
        let mut repeated: Vec<_> = self.0.iter().filter(|id| retry.0.contains(id)).collect();
        // `false` sorts first. Among the values that look unique, names such as `request_id` lead.
        repeated.sort_by_key(|id| (!id.looks_unique, !fields::may_identify_request(id.place.name())));
        repeated.into_iter().take(PLACES_SHOWN_MAX).map(|id| id.place.clone()).collect()
    }

    /// Adds every value in a tree under its dotted path. The path has no index for a list (`items.id`, not
    /// `items.0.id`), because `--key` then reads the first item that has the field.
    fn add_fields(&mut self, make_place: fn(String) -> KeyPlace, path: &str, value: &Value) {
        if path.len() > NAME_BYTES_MAX {
            return;
        }
        match value {
            Value::Object(members) => {
                let separator = if path.is_empty() { "" } else { "." };
                for (name, member) in members {
                    self.add_fields(make_place, &format!("{path}{separator}{name}"), member);
                }
            }
            Value::Array(items) => items.iter().for_each(|item| self.add_fields(make_place, path, item)),
            Value::String(text) => self.add(make_place, path, text),
            Value::Number(number) => self.add(make_place, path, &number.to_string()),
            Value::Null | Value::Bool(_) => {}
        }
    }

    fn add(&mut self, make_place: fn(String) -> KeyPlace, name: &str, value: &str) {
        if self.0.len() == CANDIDATES_MAX || !can_be_passed_to_key_option(name) || !may_be_key(name, value) {
            return;
        }
        let place = make_place(name.to_owned());
        if self.0.iter().all(|known| known.place != place) {
            let looks_unique = value.len() >= UNIQUE_BYTES_MIN && !has_word_in(SHARED_WORDS, name);
            self.0.push(CandidateId { place, value: Fingerprint::of(value), looks_unique });
        }
    }
}

/// Whether the report can suggest `--key name`.
pub(super) fn can_be_passed_to_key_option(name: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&name.len())
        && !name.starts_with('-')
        && name.chars().all(|letter| letter.is_alphanumeric() || "-_.$".contains(letter))
}

fn may_be_key(name: &str, value: &str) -> bool {
    // An empty value, 0 and the nil UUID all mean that there is no ID.
    if value.chars().all(|letter| "0-. ".contains(letter)) {
        return false;
    }
    if fields::may_identify_request(name) {
        return true;
    }
    if !looks_generated(value) || fields::is_credential(name) || fields::identifies_caller(name) {
        return false;
    }
    !has_word_in(UNRELATED_WORDS, name)
}

/// A word may end in "Id", as in `deviceId`.
fn has_word_in(list: &str, name: &str) -> bool {
    name.to_lowercase().split(['-', '_', '.']).any(|word| words::list_contains(list, word.trim_end_matches("id")))
}

/// Whether a value has the form of a UUID, a ULID or a similar token.
fn looks_generated(value: &str) -> bool {
    (16..=128).contains(&value.len())
        && value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
        && value.bytes().any(|byte| byte.is_ascii_digit())
}
