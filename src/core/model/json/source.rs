//! Walks the source text of a document: converts it to a value under the rules of I-JSON, and finds a path in it.
//!
//! [I-JSON](super) forbids JSON that parsers disagree about. A [`RawValue`] is the unparsed text of one value, such as
//! `[1, 2]`.

use std::fmt;

use serde::de::{Deserializer as _, MapAccess, Visitor};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

use super::document::{DEPTH_MAX, WHOLE_MAX};
use super::error::Error;
use super::order::FieldOrder;
use super::path;
use super::syntax::line_and_column;

/// The prefix of `serde_json`'s internal field names. Such a field would make it parse a string as JSON.
const RESERVED: &str = "$serde_json::private::";

/// Raw values are slices of this text, so their addresses give their positions.
#[derive(Clone, Copy)]
pub(super) struct SourceText<'a> {
    pub(super) text: &'a str,
}

/// The part of `"name": value` that a position refers to.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FieldPart {
    Name,
    Value,
}

impl<'a> SourceText<'a> {
    /// Returns the document's value, and the order in which the text lists its fields.
    pub(super) fn parse_root(self, root: &'a RawValue) -> Result<(Value, FieldOrder), Error> {
        self.parse_value(root, 0)
    }

    /// The byte offset of a slice of the text.
    fn offset(self, raw: &RawValue) -> usize {
        self.text.substr_range(raw.get()).expect("a raw value is a slice of the text").start
    }

    /// Gives an error the position of `raw`, unless it has a more exact one.
    fn locate(self, error: Error, raw: &RawValue) -> Error {
        error.with_position_if_missing(|| line_and_column(self.text, self.offset(raw)))
    }

    /// `depth` is the number of arrays and objects around `raw`.
    fn parse_value(self, raw: &'a RawValue, depth: usize) -> Result<(Value, FieldOrder), Error> {
        let scalar = |value| (value, FieldOrder::Unrecorded);
        let written = raw.get();
        let parsed = match written.as_bytes()[0] {
            b'{' | b'[' if depth == DEPTH_MAX => {
                Err(Error::new(format!("nested too deep, allowed: {DEPTH_MAX} levels")))
            }
            b'{' => self.parse_object(raw, depth + 1),
            b'[' => self.parse_array(raw, depth + 1),
            b'"' => parse_string(raw).map(Value::String).map(scalar),
            b'-' | b'0'..=b'9' => parse_number(written).map(scalar),
            _ => Ok(scalar(serde_json::from_str(written).expect("true, false or null"))),
        };
        parsed.map_err(|error| self.locate(error, raw))
    }

    fn parse_array(self, raw: &'a RawValue, depth: usize) -> Result<(Value, FieldOrder), Error> {
        let item = |(index, raw)| {
            self.parse_value(raw, depth).map_err(|error| error.prefixed_with_path(&format!("[{index}]")))
        };
        let (values, orders) = raw_items(raw).into_iter().enumerate().map(item).collect::<Result<_, _>>()?;
        Ok((Value::Array(values), FieldOrder::Items(orders)))
    }

    fn parse_object(self, raw: &'a RawValue, depth: usize) -> Result<(Value, FieldOrder), Error> {
        let mut map = Map::new();
        let mut fields = Vec::new();
        for (raw_name, raw_value) in raw_fields(raw) {
            let name = parse_string(raw_name).map_err(|error| self.locate(error, raw_name))?;
            let (value, order) =
                self.parse_value(raw_value, depth).map_err(|error| error.prefixed_with_field(&name))?;

            let error_in_name = |problem: &str| self.locate(Error::new(problem).prefixed_with_field(&name), raw_name);
            if map.contains_key(&name) {
                return Err(error_in_name("duplicate field, allowed: each field once"));
            }
            if name.starts_with(RESERVED) {
                return Err(error_in_name("the name is reserved, allowed: any other"));
            }

            fields.push((name.clone(), order));
            map.insert(name, value);
        }
        Ok((Value::Object(map), FieldOrder::Fields(fields)))
    }

    /// The byte offset of the value at `path` or of its name. For a missing value, the offset of its parent.
    pub(super) fn offset_of_path(self, raw: &'a RawValue, path: &str, part: FieldPart) -> usize {
        if raw.get().starts_with('{') {
            for (raw_name, raw_value) in raw_fields(raw) {
                let Ok(name) = parse_string(raw_name) else { continue };
                let Some(inner_path) = path::strip_field(path, &name) else { continue };
                if inner_path.is_empty() && part == FieldPart::Name {
                    return self.offset(raw_name);
                }
                return self.offset_of_path(raw_value, inner_path, part);
            }
        } else if raw.get().starts_with('[') {
            for (index, item) in raw_items(raw).into_iter().enumerate() {
                if let Some(inner_path) = path::strip_index(path, index) {
                    return self.offset_of_path(item, inner_path, part);
                }
            }
        }
        // The path ends here, or names something that `raw` does not contain.
        self.offset(raw)
    }
}

/// `Document::parse` validates the syntax before anything else.
const VALIDATED: &str = "the syntax was already validated";

pub(super) fn raw_items(raw: &RawValue) -> Vec<&RawValue> {
    serde_json::from_str(raw.get()).expect(VALIDATED)
}

/// The name and the value of each field of an object, including duplicates.
pub(super) fn raw_fields(raw: &RawValue) -> Vec<(&RawValue, &RawValue)> {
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

fn parse_string(raw: &RawValue) -> Result<String, Error> {
    serde_json::from_str(raw.get())
        .map_err(|_| Error::unexpected_value("half of a surrogate pair in a \\u escape", "whole characters"))
}

/// Reads a number as an integer if it is whole and within `WHOLE_MAX`, and otherwise as a double, unless it overflows.
///
/// Rejects integers such as 2^53 + 1. Canonical JSON would round it to 2^53, giving different arguments the same key.
fn parse_number(written: &str) -> Result<Value, Error> {
    let refused = |allowed: &str| Err(Error::unexpected_value(crate::model::text::fit(written, 60, "…"), allowed));
    let Ok(double) = serde_json::from_str::<f64>(written) else {
        return refused("a number up to 1.7976931348623157e308");
    };
    // Read 1.0 as the integer 1, because they are equal both in JSON Schema and in canonical JSON. Only a whole number
    // prints without a decimal point, and so parses as an integer.
    if let Ok(whole) = double.to_string().parse::<i64>()
        && whole.unsigned_abs() <= WHOLE_MAX
    {
        return Ok(whole.into());
    }

    // A large integer is accepted only if its digits survive the conversion to a double. To test that, print the double
    // with the same number of significant digits. 10000000000000000 passes, but 9007199254740993 comes back as
    // 9.007199254740992e15.
    let is_written_as_integer = written.bytes().all(|b| b == b'-' || b.is_ascii_digit());
    if is_written_as_integer {
        let written_digits = significant_digits(written);
        let decimals = written_digits.len().saturating_sub(1);
        if significant_digits(&format!("{double:.decimals$e}")) != written_digits {
            return refused("a number that fits in double precision; write longer numbers as strings");
        }
    }
    Ok(Value::from(double))
}

/// The digits of a number without sign, point, exponent, and zeros at either end: `12` for `-1200` or `1.2e3`.
fn significant_digits(written: &str) -> String {
    let mantissa = written.split('e').next().unwrap_or_default();
    let digits: String = mantissa.chars().filter(char::is_ascii_digit).collect();
    digits.trim_matches('0').to_owned()
}
