//! Walks the source text of a document: converts it to a value under the rules of I-JSON, and finds a path in it.

use std::fmt;

use serde::de::{Deserializer as _, MapAccess, Visitor};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

use super::document::{DEPTH_MAX, WHOLE_MAX};
use super::error::Error;
use super::order::Order;
use super::path;
use super::syntax::line_and_column;

/// The prefix of `serde_json`'s internal field names. Such a field would make it parse a string as JSON.
const RESERVED: &str = "$serde_json::private::";

/// The source text. Raw values are slices of it, so their addresses give their positions.
#[derive(Clone, Copy)]
pub(super) struct Source<'a>(pub(super) &'a str);

impl<'a> Source<'a> {
    /// The byte offset of a slice of the text.
    fn offset(self, raw: &RawValue) -> usize {
        raw.get().as_ptr().addr() - self.0.as_ptr().addr()
    }

    /// Gives an error the position of `raw`, unless it has a more exact one.
    fn locate(self, error: Error, raw: &RawValue) -> Error {
        error.or_at(|| line_and_column(self.0, self.offset(raw)))
    }

    /// `depth` is the number of arrays and objects around `raw`.
    pub(super) fn value(self, raw: &'a RawValue, depth: usize) -> Result<(Value, Order), Error> {
        let scalar = |value| (value, Order::Sorted);
        let written = raw.get();
        match written.as_bytes()[0] {
            b'{' | b'[' if depth == DEPTH_MAX => {
                Err(Error::new(format!("nested too deep, allowed: {DEPTH_MAX} levels")))
            }
            b'{' => self.object(raw, depth + 1),
            b'[' => self.array(raw, depth + 1),
            b'"' => string(raw).map(Value::String).map(scalar),
            b'-' | b'0'..=b'9' => number(written).map(scalar),
            _ => Ok(scalar(serde_json::from_str(written).expect("true, false or null"))),
        }
        .map_err(|error| self.locate(error, raw))
    }

    fn array(self, raw: &'a RawValue, depth: usize) -> Result<(Value, Order), Error> {
        let item = |(index, raw)| self.value(raw, depth).map_err(|error| error.under(&format!("[{index}]")));
        let (values, orders) = items(raw).into_iter().enumerate().map(item).collect::<Result<_, _>>()?;
        Ok((Value::Array(values), Order::Items(orders)))
    }

    fn object(self, raw: &'a RawValue, depth: usize) -> Result<(Value, Order), Error> {
        let mut map = Map::new();
        let mut fields = Vec::new();
        for (raw_name, raw_value) in members(raw) {
            let name = string(raw_name).map_err(|error| self.locate(error, raw_name))?;
            let (value, order) = self.value(raw_value, depth).map_err(|error| error.in_member(&name))?;

            let error_in_name = |problem: &str| self.locate(Error::new(problem).in_member(&name), raw_name);
            if map.contains_key(&name) {
                return Err(error_in_name("duplicate field, allowed: each field once"));
            }
            if name.starts_with(RESERVED) {
                return Err(error_in_name("the name is reserved, allowed: any other"));
            }

            fields.push((name.clone(), order));
            map.insert(name, value);
        }
        Ok((Value::Object(map), Order::Fields(fields)))
    }

    /// The byte offset of the value at `path` or of its name. For a missing value, the offset of its parent.
    pub(super) fn find(self, raw: &'a RawValue, path: &str, of_name: bool) -> usize {
        let inner = match raw.get().as_bytes()[0] {
            b'{' => members(raw).into_iter().find_map(|(name, value)| {
                let rest = path::strip_field(path, &string(name).ok()?)?;
                Some(if of_name && rest.is_empty() { self.offset(name) } else { self.find(value, rest, of_name) })
            }),
            b'[' => items(raw)
                .into_iter()
                .enumerate()
                .find_map(|(index, item)| Some(self.find(item, path::strip_index(path, index)?, of_name))),
            _ => None,
        };
        inner.unwrap_or_else(|| self.offset(raw))
    }
}

/// `Document::parse` validates the syntax before anything else.
const VALIDATED: &str = "the syntax was already validated";

pub(super) fn items(raw: &RawValue) -> Vec<&RawValue> {
    serde_json::from_str(raw.get()).expect(VALIDATED)
}

/// The raw fields of an object, including duplicates.
pub(super) fn members(raw: &RawValue) -> Vec<(&RawValue, &RawValue)> {
    struct Pairs;
    impl<'de> Visitor<'de> for Pairs {
        type Value = Vec<(&'de RawValue, &'de RawValue)>;
        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("an object")
        }
        fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
            std::iter::from_fn(|| map.next_entry().transpose()).collect()
        }
    }
    serde_json::Deserializer::from_str(raw.get()).deserialize_map(Pairs).expect(VALIDATED)
}

fn string(raw: &RawValue) -> Result<String, Error> {
    serde_json::from_str(raw.get())
        .map_err(|_| Error::found("half of a surrogate pair in a \\u escape", "whole characters"))
}

/// Rejects integers such as 2^53 + 1. Canonical JSON would round it to 2^53, giving two different intents the same key.
fn number(written: &str) -> Result<Value, Error> {
    let refused = |allowed: &str| Err(Error::found(crate::model::text::fit(written, 60, "…"), allowed));
    let Ok(double) = serde_json::from_str::<f64>(written) else {
        return refused("a number up to 1.7976931348623157e308");
    };
    // 1.0 equals 1, both in JSON Schema and in canonical JSON.
    if let Some(whole) = double.to_string().parse::<i64>().ok().filter(|whole| whole.unsigned_abs() <= WHOLE_MAX) {
        return Ok(whole.into());
    }

    // A large integer is accepted if the double, printed with as many digits, has the digits that were written.
    let wanted = digits(written);
    let is_whole = written.bytes().all(|b| b == b'-' || b.is_ascii_digit());
    if is_whole && digits(&format!("{double:.*e}", wanted.len().saturating_sub(1))) != wanted {
        return refused("a number that fits in double precision; write longer numbers as strings");
    }
    Ok(Value::from(double))
}

/// The digits of a number without sign, point, exponent, and zeros at either end.
fn digits(written: &str) -> String {
    let mantissa = written.split('e').next().unwrap_or_default();
    let digits: String = mantissa.chars().filter(char::is_ascii_digit).collect();
    digits.trim_matches('0').to_owned()
}
