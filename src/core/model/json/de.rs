//! A serde deserializer over a JSON value whose errors say where they occurred. It also requires an object for a
//! struct, whereas `serde_json` would accept an array of the fields' values.
//!
//! An error gains its path on the way out. If `"x"` is invalid in `{"fault": [{"call": "x"}]}`, the inner object sets
//! the path to `call`, the array extends it to `[0].call`, and the outer object to `fault[0].call`.

use std::iter::Enumerate;
use std::{slice, vec};

use serde::de::value::{BorrowedStrDeserializer, MapAccessDeserializer};
use serde::de::{DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde::forward_to_deserialize_any;
use serde_json::{Map, Value};

use super::error::{Error, one_of, quote};
use super::order::FieldOrder;

/// Marks an enum whose variant is chosen by which field is present. For example, `{"call": 1, "response": "lose"}` is
/// read as the variant `Call`, because it has the field `"call"`.
///
/// An enum opts in with `#[serde(rename = "by member")]`. ("Member" is JSON's word for a field.) That works because
/// serde passes the enum's name to the deserializer.
const VARIANT_BY_FIELD: &str = "by member";

/// The deserializer of one value.
#[derive(Clone, Copy)]
pub(super) struct StrictDeserializer<'de> {
    pub(super) value: &'de Value,
    /// The order of the fields in the file, which a `Value` forgets. Fields are visited in this order, so that a task's
    /// arguments can be shown as their author listed them.
    pub(super) order: &'de FieldOrder,
}

impl<'de> StrictDeserializer<'de> {
    /// A deserializer that does not know the file's order. It visits fields as `serde_json` stores them: sorted by
    /// name.
    pub(super) const fn with_sorted_fields(value: &'de Value) -> Self {
        Self { value, order: &FieldOrder::Unrecorded }
    }
}

impl<'de> Deserializer<'de> for StrictDeserializer<'de> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.value {
            Value::Null => visitor.visit_unit(),
            Value::Bool(value) => visitor.visit_bool(*value),
            Value::Number(number) => match (number.as_u64(), number.as_i64()) {
                (Some(number), _) => visitor.visit_u64(number),
                (_, Some(number)) => visitor.visit_i64(number),
                _ => visitor.visit_f64(number.as_f64().unwrap_or_default()),
            },
            Value::String(text) => visitor.visit_borrowed_str(text),
            Value::Array(items) => {
                let mut access = Items { remaining: items.iter().enumerate(), order: self.order };
                let value = visitor.visit_seq(&mut access)?;
                // Fixed-size arrays must not have leftover items.
                match access.remaining.next() {
                    None => Ok(value),
                    Some((taken, _)) => {
                        Err(Error::unexpected_value(format!("{} items", items.len()), format!("{taken} items")))
                    }
                }
            }
            Value::Object(map) => visitor.visit_map(Fields::new(map, self.order)),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.value.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &'static str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_map(visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.value {
            Value::Object(map) => visitor.visit_map(Fields::new(map, self.order)),
            other => Err(not_an_object(other)),
        }
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let variant = if name == VARIANT_BY_FIELD {
            Variant::by_field(self.value, variants)?
        } else {
            Variant::by_name(self.value, variants)?
        };
        MapAccessDeserializer::new(variant).deserialize_enum(name, variants, visitor)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit unit_struct seq tuple
        tuple_struct identifier ignored_any
    }
}

fn not_an_object(found: &Value) -> Error {
    Error::unexpected_value(described(found), "an object")
}

/// Describes a value for an error message: a scalar as written, a container by its type.
pub fn described(value: &Value) -> String {
    match value {
        Value::String(text) => quote(text),
        Value::Array(_) => "an array".to_owned(),
        Value::Object(_) => "an object".to_owned(),
        scalar => scalar.to_string(),
    }
}

/// Iterates over an array, adding the index to error paths.
struct Items<'de> {
    remaining: Enumerate<slice::Iter<'de, Value>>,
    order: &'de FieldOrder,
}

impl<'de> SeqAccess<'de> for Items<'de> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Error> {
        let Some((index, item)) = self.remaining.next() else { return Ok(None) };
        let item = StrictDeserializer { value: item, order: self.order.of_item(index) };
        seed.deserialize(item).map(Some).map_err(|error| error.prefixed_with_path(&format!("[{index}]")))
    }
}

/// Iterates over an object, adding the field name to error paths.
struct Fields<'de> {
    remaining: vec::IntoIter<(&'de str, &'de Value, &'de FieldOrder)>,
    /// Serde asks for a field's name and its value in two calls. The first call sets these two for the second.
    current_name: &'de str,
    current_value: StrictDeserializer<'de>,
}

impl<'de> Fields<'de> {
    fn new(map: &'de Map<String, Value>, order: &'de FieldOrder) -> Self {
        Self {
            remaining: order.fields(map).into_iter(),
            current_name: "",
            current_value: StrictDeserializer::with_sorted_fields(&Value::Null),
        }
    }
}

impl<'de> MapAccess<'de> for Fields<'de> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Error> {
        let Some((name, value, order)) = self.remaining.next() else { return Ok(None) };
        self.current_name = name;
        self.current_value = StrictDeserializer { value, order };
        seed.deserialize(BorrowedStrDeserializer::new(name)).map(Some)
    }

    // Keeps the binary small: one copy per type instead of one per field.
    #[inline(never)]
    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        seed.deserialize(self.current_value).map_err(|error| error.prefixed_with_field(self.current_name))
    }
}

/// An enum's variant. Serde reads it as a map with one entry, from the name to the data.
struct Variant<'de> {
    name: &'de str,
    data: VariantData<'de>,
}

/// Where the file has a variant's data.
enum VariantData<'de> {
    /// Nowhere, because the variant is only a string: `"crash"`.
    Absent,
    /// Under the variant's name, which therefore belongs in error paths: `{"lag": "5s"}`.
    Nested(&'de Value),
    /// In the whole object, including the field that names the variant: `{"call": 1, "response": "lose"}`.
    Inline(&'de Value),
}

impl<'de> Variant<'de> {
    /// Accepts `"name"` or `{"name": data}`.
    fn by_name(value: &'de Value, variants: &'static [&'static str]) -> Result<Self, Error> {
        if let Value::String(name) = value {
            return Ok(Self { name, data: VariantData::Absent });
        }
        // A variant with data is written as `{"name": data}`. A unit variant must be a string, so null is refused here.
        if let Value::Object(map) = value
            && map.len() == 1
            && let Some((name, data)) = map.iter().next()
            && !data.is_null()
        {
            return Ok(Self { name, data: VariantData::Nested(data) });
        }
        Err(Error::unexpected_value(described(value), one_of(variants)))
    }

    /// Accepts an object in which exactly one field names a variant, as `call` does in `{"call": 1, "request": …}`.
    fn by_field(value: &'de Value, variants: &'static [&'static str]) -> Result<Self, Error> {
        let Value::Object(map) = value else { return Err(not_an_object(value)) };
        let mut named_variants = variants.iter().filter(|variant| map.contains_key(**variant));
        let how_many = match (named_variants.next(), named_variants.next()) {
            (Some(name), None) => return Ok(Self { name, data: VariantData::Inline(value) }),
            (None, _) => "none",
            (Some(_), Some(_)) => "several",
        };
        let allowed = one_of(variants);
        Err(Error::unexpected_value(format_args!("{how_many} of these fields"), format_args!("one of {allowed}")))
    }
}

impl<'de> MapAccess<'de> for Variant<'de> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Error> {
        seed.deserialize(BorrowedStrDeserializer::new(self.name)).map(Some)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        let data = match self.data {
            // A unit variant deserializes from null. A variant that needs data fails, and is reported below.
            VariantData::Absent => &Value::Null,
            VariantData::Nested(data) | VariantData::Inline(data) => data,
        };
        seed.deserialize(StrictDeserializer::with_sorted_fields(data)).map_err(|error| match self.data {
            VariantData::Absent => Error::unexpected_value("a plain string", "an object"),
            VariantData::Nested(_) => error.prefixed_with_field(self.name),
            VariantData::Inline(_) => error,
        })
    }
}
