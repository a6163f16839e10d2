//! Finds a request's idempotency key, and remembers where it was.
//!
//! By default a key counts in any usual header, field or query parameter. A real service reads it from one place. If a
//! vendor's contract or `--key` names that place, a key anywhere else is *misplaced*, and does not count.

use std::collections::BTreeSet;

use hyper::header::HeaderMap;
use serde_json::Value;

use super::Engine;
use crate::evidence::{fields, payload};
use crate::http::client::header_pairs;
use crate::model::Text;
use crate::model::json::plain;
use crate::model::text::{capital, shown};

/// How many different places a run lists.
const PLACES_MAX: usize = 4;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum KeyPlace {
    Header(String),
    /// A field of the body, or a tool's argument. The path to a nested one has dots.
    Field(String),
    Query(String),
}

impl KeyPlace {
    /// As in `the Idempotency-Key header`.
    pub(crate) fn describe(&self, is_mcp: bool) -> String {
        let (name, kind) = match self {
            Self::Header(name) => (name, "header"),
            Self::Field(name) if is_mcp => (name, "argument"),
            Self::Field(name) => (name, "field of the body"),
            Self::Query(name) => (name, "query parameter"),
        };
        format!("the {} {kind}", shown(&Text::new(name)))
    }
}

/// The places in which a key counts.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyRule {
    /// The usual one comes first. If there is none, every place counts.
    places: Vec<KeyPlace>,
    /// Whether a field counts at any depth.
    allows_nesting: bool,
}

impl KeyRule {
    pub(crate) const fn of_vendor(places: Vec<KeyPlace>) -> Self {
        Self { places, allows_nesting: false }
    }

    /// `--key` names the key's place if its value is the name of an idempotency key. Any other value only names the task.
    pub(crate) fn of_option(key_name: Option<&str>) -> Self {
        let Some(name) = key_name.filter(|name| fields::is_key(name)) else { return Self::default() };
        // An SDK may put the header's own name into the body, so a name that is spelled like a header means only that.
        let places: &[fn(String) -> KeyPlace] = if name.contains('-') {
            &[KeyPlace::Header]
        } else {
            &[KeyPlace::Field, KeyPlace::Query, KeyPlace::Header]
        };
        Self { places: places.iter().map(|place| place(name.to_owned())).collect(), allows_nesting: true }
    }

    /// The key that counts, or else any other.
    pub(crate) fn find(&self, request: KeySources<'_>) -> Option<FoundKey> {
        let in_place = |place: &KeyPlace| {
            let value = request.read(place, self.allows_nesting)?;
            Some(FoundKey { value, place: place.clone(), belongs_in: None })
        };
        self.places.iter().find_map(in_place).or_else(|| {
            let (place, value) = request.find_anywhere()?;
            Some(FoundKey { value, place, belongs_in: self.places.first().cloned() })
        })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct FoundKey {
    pub value: String,
    pub place: KeyPlace,
    /// The right place, if the key is misplaced.
    pub belongs_in: Option<KeyPlace>,
}

/// The parts of a request that can hold a key.
#[derive(Clone, Copy)]
pub(crate) struct KeySources<'a> {
    pub headers: &'a HeaderMap,
    pub payload: &'a Value,
    pub query: &'a Value,
}

impl KeySources<'_> {
    /// The value of the header, field or query parameter that `--key` names.
    pub(super) fn task_name(self, name: &str) -> Option<String> {
        let places = [KeyPlace::Header, KeyPlace::Field, KeyPlace::Query];
        places.into_iter().find_map(|place| self.read(&place(name.to_owned()), true))
    }

    fn read(self, place: &KeyPlace, allows_nesting: bool) -> Option<String> {
        let (fields, name) = match place {
            KeyPlace::Header(name) => {
                return self.header(|other| other.eq_ignore_ascii_case(name)).map(|(_, value)| value);
            }
            KeyPlace::Field(name) => (self.payload, name),
            KeyPlace::Query(name) => (self.query, name),
        };
        if allows_nesting {
            return payload::find_field(fields, name);
        }
        fields.get(name).filter(|value| !value.is_null() && *value != "").map(plain)
    }

    fn find_anywhere(self) -> Option<(KeyPlace, String)> {
        if let Some((name, value)) = self.header(fields::is_key) {
            let words: Vec<String> = name.split('-').map(capital).collect();
            return Some((KeyPlace::Header(words.join("-")), value));
        }
        let find_in = |fields: &Value, place: fn(String) -> KeyPlace| {
            let key = payload::find_key(fields)?;
            Some((place(path_to_key(fields, &key)?), key))
        };
        find_in(self.payload, KeyPlace::Field).or_else(|| find_in(self.query, KeyPlace::Query))
    }

    /// The name and value of the first header that matches and is not empty.
    fn header(self, matches: impl Fn(&str) -> bool) -> Option<(String, String)> {
        let (name, value) = header_pairs(self.headers).find(|(name, value)| matches(name) && !value.is_empty())?;
        Some((name.to_owned(), value.trim_matches('"').to_owned()))
    }
}

fn path_to_key(value: &Value, key: &str) -> Option<String> {
    match value {
        Value::Object(members) => {
            let own = members.iter().find(|(name, member)| fields::is_key(name) && plain(member) == key);
            let nested = |(name, member)| Some(format!("{name}.{}", path_to_key(member, key)?));
            own.map(|(name, _)| name.clone()).or_else(|| members.iter().find_map(nested))
        }
        Value::Array(items) => items.iter().find_map(|item| path_to_key(item, key)),
        _ => None,
    }
}

/// Where the keys of a run were.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyPlaces {
    counted: BTreeSet<KeyPlace>,
    /// The first misplaced key.
    misplaced: Option<FoundKey>,
}

impl KeyPlaces {
    pub(super) fn add(&mut self, key: FoundKey) {
        if key.belongs_in.is_some() {
            self.misplaced.get_or_insert(key);
        } else {
            self.add_place(key.place);
        }
    }

    fn add_place(&mut self, place: KeyPlace) {
        if self.counted.len() < PLACES_MAX {
            self.counted.insert(place);
        }
    }

    /// The places of the keys that counted.
    pub(crate) fn describe(&self, is_mcp: bool) -> Vec<String> {
        self.counted.iter().map(|place| place.describe(is_mcp)).collect()
    }

    /// Two sentences that say where a misplaced key was, and where it belongs.
    pub(crate) fn misplacement(&self, is_mcp: bool) -> Option<String> {
        let FoundKey { place, belongs_in, .. } = self.misplaced.as_ref()?;
        let [found, required] = [place, belongs_in.as_ref()?].map(|place| place.describe(is_mcp));
        Some(format!("The key in {found} does not count. Send the key in {required}."))
    }
}

impl Engine {
    /// Records where the mock payment API has found a key.
    pub(crate) fn record_key(&self, key: FoundKey) {
        self.lock().current.key_places.add(key);
    }

    /// The same for a format that reads its key from one place only.
    pub(crate) fn record_key_place(&self, place: KeyPlace) {
        self.lock().current.key_places.add_place(place);
    }
}
