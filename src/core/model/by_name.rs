//! Serde support for values written either as a preset's name or in full: strategies, faults and contracts.
//!
//! For example, a file can say `"contract": "stripe-v1"` or `"contract": {"keys": "ignored"}`.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::json;
use super::text::Text;

/// A type with built-in, named values.
pub trait Preset: Clone + PartialEq + 'static {
    /// Describes the alternative to a preset's name, for error messages: "an object".
    const OTHERWISE: &'static str;

    /// The presets, in display order.
    fn known() -> &'static [Self];

    /// This value's name.
    fn name(&self) -> &str;

    /// An owned copy of the presets.
    fn all() -> Vec<Self> {
        Self::known().to_vec()
    }

    /// The names of the presets.
    fn names() -> Vec<&'static str> {
        Self::known().iter().map(Self::name).collect()
    }

    /// Looks up a preset by name.
    fn named(name: &str) -> Option<Self> {
        Self::known().iter().find(|preset| preset.name() == name).cloned()
    }

    /// The name of the preset that equals this value in every field, if any.
    fn known_as(&self) -> Option<&'static str> {
        Self::known().iter().find(|preset| *preset == self).map(Self::name)
    }

    /// Whether this value has a preset's name, but other contents.
    fn is_changed_preset(&self) -> bool {
        Self::named(self.name()).is_some_and(|preset| preset != *self)
    }
}

/// Parses an embedded preset file, which uses the same format as users' files.
pub(crate) fn parse_presets<T: DeserializeOwned>(text: &str) -> Vec<T> {
    json::from_str(text).expect("the built-in presets are valid")
}

/// Writes a preset as its name, and any other value in full.
pub fn serialize<T: Preset + Serialize, S: Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
    match value.known_as() {
        Some(name) => serializer.serialize_str(name),
        None => value.serialize(serializer),
    }
}

/// Reads a preset's name or a full value.
pub fn deserialize<'de, T: Preset + Deserialize<'de>, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
    json::preset_or::<D, T, T>(deserializer, &T::names(), T::OTHERWISE, T::named)
}

/// Like [`serialize`], for an `Option`.
pub fn serialize_option<T: Preset + Serialize, S: Serializer>(
    value: &Option<T>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    match value {
        Some(value) => serialize(value, serializer),
        None => serializer.serialize_none(),
    }
}

/// The schema of a `T` by name or written out.
#[cfg(feature = "schema")]
#[derive(Debug)]
pub struct Named<T>(std::marker::PhantomData<T>);

#[cfg(feature = "schema")]
impl<T: Preset + schemars::JsonSchema> schemars::JsonSchema for Named<T> {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        format!("{}ByName", T::schema_name()).into()
    }

    fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
        let written_out = generator.subschema_for::<T>();
        schemars::json_schema!({ "anyOf": [{ "type": "string", "enum": T::names() }, written_out] })
    }
}

/// The schema of a field, with the words that an editor shows for it.
#[cfg(feature = "schema")]
pub(crate) fn with_description(mut schema: schemars::Schema, description: &str) -> schemars::Schema {
    schema.insert("description".to_owned(), description.into());
    schema
}

/// Implements `JsonSchema` by hand.
macro_rules! schema {
    ($type:ident, |$generator:pat_param| $schema:expr) => {
        schema!($type as stringify!($type), |$generator| $schema);
    };
    ($type:ident as $name:expr, |$generator:pat_param| $schema:expr) => {
        #[cfg(feature = "schema")]
        impl schemars::JsonSchema for $type {
            fn schema_name() -> std::borrow::Cow<'static, str> {
                $name.into()
            }

            fn json_schema($generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
                $schema
            }
        }
    };
}
pub(crate) use schema;

/// The name of a value that a file writes out without naming it.
pub(crate) fn unnamed() -> Text {
    Text::new("unnamed")
}

/// Whether a field has its default value, for `skip_serializing_if`. Such a field also needs
/// `schemars(!skip_serializing_if)`, so that the JSON Schema still lists its default.
pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Reads an optional field that must not be `null` when present.
pub fn present<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}
