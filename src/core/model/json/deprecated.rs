//! The JSON tree of an earlier release, built on [`Document`].
#![allow(deprecated, reason = "these items refer to each other")]

use std::fmt::Display;

use serde::de::{Deserializer, Visitor};
use serde_json::Value;
use serde_json::value::RawValue;

use super::de::{StrictDeserializer, described};
use super::document::Document;
use super::{Error, WHOLE_MAX};
use super::{source, syntax};

/// A JSON value and its position.
#[deprecated(note = "use `Document`")]
#[derive(Clone, Debug)]
pub struct Node<'a> {
    /// The value.
    pub kind: Kind<'a>,
    value: Value,
    text: &'a str,
    offset: usize,
}

/// The value of a [`Node`].
#[deprecated(note = "use `serde_json::Value`")]
#[derive(Clone, Debug)]
pub enum Kind<'a> {
    /// `null`.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A number and its source text.
    Number(Number, &'a str),
    /// An unescaped string.
    String(String),
    /// An array.
    Array(Vec<Node<'a>>),
    /// An object's fields in source order.
    Object(Vec<Member<'a>>),
}

/// A JSON number.
#[deprecated(note = "use `serde_json::Number`")]
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Number {
    /// An integer literal within [`WHOLE_MAX`].
    Whole(i64),
    /// Any other number.
    Float(f64),
}

/// A field of an object.
#[deprecated(note = "use `serde_json::Map`")]
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Member<'a> {
    /// Its unescaped name.
    pub name: String,
    /// Its value.
    pub value: Node<'a>,
}

/// Parses I-JSON (RFC 7493), a strict subset of JSON, into a tree.
#[deprecated(note = "use `Document::parse`")]
pub fn parse(text: &str) -> Result<Node<'_>, Error> {
    // This call only validates the text.
    Document::parse(text)?;
    let text = text.trim_start_matches('\u{feff}');
    Ok(Node::new(text, serde_json::from_str(text).expect(VALIDATED)))
}

const VALIDATED: &str = "the document was validated";

impl<'a> Node<'a> {
    /// `raw` must be a slice of the document's `text`, because their addresses give its offset.
    fn new(text: &'a str, raw: &'a RawValue) -> Self {
        let written = raw.get();
        let value = serde_json::from_str(written).expect(VALIDATED);
        let member = |(name, raw): (&RawValue, &'a RawValue)| Member {
            name: serde_json::from_str(name.get()).expect(VALIDATED),
            value: Self::new(text, raw),
        };
        let kind = match &value {
            Value::Null => Kind::Null,
            Value::Bool(value) => Kind::Bool(*value),
            Value::Number(number) => match number.as_i64() {
                Some(whole) if whole.unsigned_abs() <= WHOLE_MAX => Kind::Number(Number::Whole(whole), written),
                _ => Kind::Number(Number::Float(number.as_f64().expect(VALIDATED)), written),
            },
            Value::String(string) => Kind::String(string.clone()),
            Value::Array(_) => {
                Kind::Array(source::raw_items(raw).into_iter().map(|raw| Self::new(text, raw)).collect())
            }
            Value::Object(_) => Kind::Object(source::raw_fields(raw).into_iter().map(member).collect()),
        };
        Self { kind, value, text, offset: written.as_ptr().addr() - text.as_ptr().addr() }
    }

    /// The line and column, from 1.
    pub fn place(&self) -> (usize, usize) {
        syntax::line_and_column(self.text, self.offset)
    }

    /// An error that rejects this value. `allowed` describes what was expected instead.
    pub fn refused(&self, allowed: impl Display) -> Error {
        Error::unexpected_value(described(&self.value), allowed).with_position_if_missing(|| self.place())
    }
}

macro_rules! forward_to_strict {
    ($($method:ident($($argument:ident: $type:ty),*);)+) => {
        $(fn $method<V: Visitor<'de>>(self, $($argument: $type,)* visitor: V) -> Result<V::Value, Error> {
            StrictDeserializer::with_sorted_fields(&self.value)
                .$method($($argument,)* visitor)
                .map_err(|error| error.with_position_if_missing(|| self.place()))
        })+
    };
}

impl<'de> Deserializer<'de> for &'de Node<'_> {
    type Error = Error;

    forward_to_strict! {
        deserialize_any();
        deserialize_option();
        deserialize_map();
        deserialize_newtype_struct(name: &'static str);
        deserialize_struct(name: &'static str, fields: &'static [&'static str]);
        deserialize_enum(name: &'static str, variants: &'static [&'static str]);
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit unit_struct seq tuple
        tuple_struct identifier ignored_any
    }
}
