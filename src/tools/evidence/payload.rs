//! Parses, fingerprints, searches and compares request and response bodies. A caller that expects broken Unicode must
//! call `repair_unicode` first.

use std::hash::{DefaultHasher, Hash, Hasher};

use encoding_rs::WINDOWS_1252;
use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

use super::fields::{self, FieldRole};
use super::json_size;

/// A 64-bit hash, comparable within one process. Keeping hashes bounds memory and retains no credentials.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Fingerprint(u64);

impl Fingerprint {
    pub fn of(value: impl Hash) -> Self {
        let mut hasher = DefaultHasher::new();
        value.hash(&mut hasher);
        Self(hasher.finish())
    }

    pub(crate) const fn bits(self) -> u64 {
        self.0
    }
}

/// Parses a JSON body. Removes any JSON-RPC `id`, because a new `id` would make a retry differ from its first attempt.
///
/// Returns `None` if the body is not JSON, or has more than 250,000 objects or 2,000,000 values.
pub fn parse(body: &[u8]) -> Option<Value> {
    if json_size::is_too_large(body) { None } else { parse_any_size(body) }
}

/// Like [`parse`], for a caller that has limited the body's length.
pub(crate) fn parse_any_size(body: &[u8]) -> Option<Value> {
    const BYTE_ORDER_MARK: &[u8] = b"\xEF\xBB\xBF";
    let mut value = serde_json::from_slice(body.strip_prefix(BYTE_ORDER_MARK).unwrap_or(body)).ok()?;
    let messages = match &mut value {
        Value::Array(batch) => batch.as_mut_slice(),
        single => std::slice::from_mut(single),
    };
    for message in messages.iter_mut().filter_map(Value::as_object_mut) {
        if message.contains_key("jsonrpc") {
            message.remove("id");
        }
    }
    Some(value)
}

/// Reads bytes that are not UTF-8 as Windows-1252, and replaces escaped surrogates that have no partner.
pub(crate) fn repair_unicode(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.push_str(&WINDOWS_1252.decode_without_bom_handling(chunk.invalid()).0);
    }
    replace_lone_surrogates(&text)
}

/// The length of an escape such as `\uD83D`.
const UNICODE_ESCAPE_BYTES: usize = 6;

/// Keeps a pair such as `\uD83D\uDE00`, and replaces either half on its own with `\uFFFD`.
fn replace_lone_surrogates(json: &str) -> String {
    // Each replacement is as long as the escape that it replaces, so offsets in `json` stay valid in the copy.
    let mut repaired = json.to_owned();
    let mut read_until = 0;
    for (start, _) in json.match_indices('\\') {
        if start < read_until {
            continue;
        }
        let end = start + UNICODE_ESCAPE_BYTES;
        // Skip the backslash and the escaped character, which may be a backslash itself.
        read_until = start + 2;
        match (escaped_code_unit(json, start), escaped_code_unit(json, end)) {
            // A high surrogate and a low surrogate are a valid pair.
            (Some(0xD800..=0xDBFF), Some(0xDC00..=0xDFFF)) => read_until = end + UNICODE_ESCAPE_BYTES,
            (Some(0xD800..=0xDFFF), _) => repaired.replace_range(start..end, "\\uFFFD"),
            _ => {}
        }
    }
    repaired
}

/// The UTF-16 code unit of the `\u` escape at `start`, if there is one.
fn escaped_code_unit(json: &str, start: usize) -> Option<u16> {
    let digits = json.get(start..start + UNICODE_ESCAPE_BYTES)?.strip_prefix("\\u")?;
    u16::from_str_radix(digits, 16).ok()
}

/// A payload's fingerprints, from the strictest to the most tolerant. All ignore field order and idempotency keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fingerprints {
    pub exact: Fingerprint,
    /// Also ignores volatile fields, which change with each attempt, such as `timestamp`.
    pub stable: Fingerprint,
    /// Also ignores free text, which a retry may reword, such as `note`.
    pub essential: Fingerprint,
}

pub fn fingerprints(payload: &Value) -> Fingerprints {
    let mut hashers: [DefaultHasher; 3] = std::array::from_fn(|_| DefaultHasher::new());
    hash_value(payload, &mut hashers);
    let [exact, stable, essential] = hashers.map(|hasher| Fingerprint(hasher.finish()));
    Fingerprints { exact, stable, essential }
}

/// Computes all fingerprints in one walk. `hashers` starts as `[exact, stable, essential]`, and is cut short inside a
/// field that the more tolerant fingerprints ignore.
fn hash_value(value: &Value, hashers: &mut [DefaultHasher]) {
    const NONE: usize = 0;
    const ONLY_EXACT: usize = 1;
    const EXACT_AND_STABLE: usize = 2;
    const ALL: usize = 3;

    fn feed(part: impl Hash, hashers: &mut [DefaultHasher]) {
        for hasher in hashers {
            part.hash(hasher);
        }
    }

    feed(std::mem::discriminant(value), hashers);
    match value {
        // `serde_json` keeps fields sorted by name.
        Value::Object(object) => {
            for (name, field) in object {
                let hasher_count = match fields::role(name) {
                    FieldRole::Key => NONE,
                    FieldRole::Volatile => ONLY_EXACT,
                    FieldRole::FreeText if field.is_string() => EXACT_AND_STABLE,
                    FieldRole::FreeText | FieldRole::Argument => ALL,
                };
                // A fingerprint that ignores a field also ignores everything inside it.
                let hasher_count = hasher_count.min(hashers.len());
                feed(name, &mut hashers[..hasher_count]);
                hash_value(field, &mut hashers[..hasher_count]);
            }
            // Mark the end of the object, so that later fields cannot be confused with its own.
            feed(b'}', hashers);
        }
        Value::Array(items) => {
            feed(items.len(), hashers);
            for item in items {
                hash_value(item, hashers);
            }
        }
        // `20.0` and `20` are the same number.
        Value::Number(number) => feed(number.to_string().trim_end_matches(".0"), hashers),
        scalar => feed(scalar, hashers),
    }
}

/// The idempotency key in a payload, at any depth.
pub fn find_key(payload: &Value) -> Option<String> {
    find_outermost(payload, |value| non_empty_field(value, fields::is_key)).map(unquoted_text)
}

/// The value of the field that `--key` names, at any depth and in any letter case. `name` may be a path:
/// `metadata[order]`, `metadata.order` or `/metadata/order`. A path may leave out the index of a list.
pub fn find_field(payload: &Value, name: &str) -> Option<String> {
    let path: Vec<&str> = name.split(['[', ']', '.', '/']).filter(|part| !part.is_empty()).collect();
    let (first_step, later_steps) = path.split_first()?;
    let field = find_outermost(payload, |value| {
        // A field may be called `metadata[order]` literally, as in a form.
        if let Some(field) = field_or_item(value, name) {
            return Some(field);
        }
        // `find_outermost` already looks inside lists for the first step.
        let first_field = field_or_item(value, first_step)?;
        later_steps.iter().copied().try_fold(first_field, field_through_lists)
    });
    field.map(unquoted_text)
}

/// Follows one step of a path, which is the name of a field or the index of an item.
fn field_or_item<'a>(value: &'a Value, step: &str) -> Option<&'a Value> {
    non_empty_field(value, |name| name.eq_ignore_ascii_case(step)).or_else(|| value.get(step.parse::<usize>().ok()?))
}

/// Like [`field_or_item`], and also tries each item of a list, so that `items.sku` finds `items[0].sku`.
fn field_through_lists<'a>(value: &'a Value, step: &str) -> Option<&'a Value> {
    field_or_item(value, step).or_else(|| value.as_array()?.iter().find_map(|item| field_through_lists(item, step)))
}

/// The first non-empty field of an object whose name matches.
fn non_empty_field(value: &Value, matches: impl Fn(&str) -> bool) -> Option<&Value> {
    let found = value.as_object()?.iter().find(|(name, field)| matches(name) && !field.is_null() && *field != "");
    found.map(|(_, field)| field)
}

/// Breadth-first search through objects and arrays.
pub(super) fn find_outermost<'a, T>(root: &'a Value, select: impl Fn(&'a Value) -> Option<T>) -> Option<T> {
    let mut queue = std::collections::VecDeque::from([root]);
    while let Some(value) = queue.pop_front() {
        if let Some(found) = select(value) {
            return Some(found);
        }
        match value {
            Value::Object(object) => queue.extend(object.values()),
            Value::Array(items) => queue.extend(items),
            _ => {}
        }
    }
    None
}
