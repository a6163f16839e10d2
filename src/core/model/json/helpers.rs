//! Deserialization helpers for bounded integers and for values written as a string or an object.

use std::fmt::{self, Display};
use std::marker::PhantomData;
use std::ops::RangeInclusive;

use serde::de::value::MapAccessDeserializer;
use serde::de::{Deserialize, Deserializer, Error as _, MapAccess, Visitor};
use serde_json::Value;

use super::de::described;
use super::error::{Error, one_of};

/// Reads a whole number in a range.
pub fn whole<'de, D: Deserializer<'de>>(deserializer: D, range: RangeInclusive<u64>) -> Result<u64, D::Error> {
    let value = Value::deserialize(deserializer)?;
    let allowed = format_args!("a whole number from {} to {}", range.start(), range.end());
    value.as_u64().filter(|number| range.contains(number)).ok_or_else(|| invalid_value(&value, allowed))
}

/// Reads a string and parses it with `read`. `allowed` describes the valid values in errors.
pub fn text<'de, D: Deserializer<'de>, T>(
    deserializer: D,
    allowed: &str,
    read: impl FnOnce(&str) -> Result<T, String>,
) -> Result<T, D::Error> {
    let value = Value::deserialize(deserializer)?;
    let Some(text) = value.as_str() else { return Err(invalid_value(&value, allowed)) };
    read(text).map_err(D::Error::custom)
}

fn invalid_value<E: serde::de::Error>(found: &Value, allowed: impl Display) -> E {
    E::custom(Error::unexpected_value(described(found), allowed).message)
}

/// Reads a `T` from a preset's name, such as `"naive-retry"`, or from an object, which is read as an `F` first.
///
/// `preset` looks up a name. An error lists `names`, followed by `otherwise`, such as "an object".
pub fn preset_or<'de, D, T, F>(
    deserializer: D,
    names: &[&str],
    otherwise: &str,
    preset: impl FnOnce(&str) -> Option<T>,
) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    F: Deserialize<'de> + TryInto<T, Error: Display>,
{
    let allowed = one_of(&[names, &[otherwise]].concat());
    text_or::<D, T, F>(deserializer, &allowed, |name| {
        preset(name).ok_or_else(|| Error::unknown_name(name, names, Some(otherwise)).message)
    })
}

/// Reads a `T` from a string or an object, as a delay is either `"90s"` or `{"from": "40s", "to": "2h"}`.
///
/// `read` parses a string. An object is read as an `F`, and then converted. `allowed` describes both in errors.
pub fn text_or<'de, D, T, F>(
    deserializer: D,
    allowed: &str,
    read: impl FnOnce(&str) -> Result<T, String>,
) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    F: Deserialize<'de> + TryInto<T, Error: Display>,
{
    deserializer.deserialize_any(TextOrObjectVisitor { allowed, read, types: PhantomData::<fn() -> (T, F)> })
}

struct TextOrObjectVisitor<'a, Parse, T, F> {
    allowed: &'a str,
    read: Parse,
    types: PhantomData<fn() -> (T, F)>,
}

impl<'de, Parse, T, F> Visitor<'de> for TextOrObjectVisitor<'_, Parse, T, F>
where
    Parse: FnOnce(&str) -> Result<T, String>,
    F: Deserialize<'de> + TryInto<T, Error: Display>,
{
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.allowed)
    }

    fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<T, E> {
        (self.read)(text).map_err(E::custom)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<T, A::Error> {
        F::deserialize(MapAccessDeserializer::new(map))?.try_into().map_err(A::Error::custom)
    }
}
