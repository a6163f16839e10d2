//! A preset's name, or the object that it stands for: how strategies, faults and contracts stand in a file.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::json;
use super::text::Text;

/// What has presets.
pub trait Preset: Clone + PartialEq + 'static {
    /// What may stand where no preset's name stands, for error messages.
    const OTHERWISE: &'static str;

    /// The presets, in the order of every list.
    fn known() -> &'static [Self];

    fn name(&self) -> &str;

    fn all() -> Vec<Self> {
        Self::known().to_vec()
    }

    fn names() -> Vec<&'static str> {
        Self::known().iter().map(Self::name).collect()
    }

    fn named(name: &str) -> Option<Self> {
        Self::known().iter().find(|preset| preset.name() == name).cloned()
    }

    /// The name of the preset that this is; none where it is another value, whatever its name.
    fn known_as(&self) -> Option<&'static str> {
        Self::known().iter().find(|preset| *preset == self).map(Self::name)
    }
}

/// The presets in a file that comes along, in the form in which a user writes them.
pub(crate) fn presets<T: DeserializeOwned>(text: &str) -> Vec<T> {
    json::from_str(text).expect("the built-in presets are valid")
}

/// Writes a preset by its name, and anything else out.
pub fn serialize<T: Preset + Serialize, S: Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
    match value.known_as() {
        Some(name) => serializer.serialize_str(name),
        None => value.serialize(serializer),
    }
}

/// Reads a preset's name, or what it stands for.
pub fn deserialize<'de, T: Preset + Deserialize<'de>, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
    json::preset_or::<D, T, T>(deserializer, &T::names(), T::OTHERWISE, T::named)
}

/// The same for a field that may be left out.
pub mod option {
    use super::{Deserialize, Deserializer, Preset, Serialize, Serializer};

    pub fn serialize<T: Preset + Serialize, S: Serializer>(
        value: &Option<T>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        match value {
            Some(value) => super::serialize(value, serializer),
            None => serializer.serialize_none(),
        }
    }

    pub fn deserialize<'de, T: Preset + Deserialize<'de>, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Option<T>, D::Error> {
        super::deserialize(deserializer).map(Some)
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

/// A schema that no derive gives.
macro_rules! schema {
    ($type:ident, |$generator:pat_param| $schema:expr) => {
        #[cfg(feature = "schema")]
        impl schemars::JsonSchema for $type {
            fn schema_name() -> std::borrow::Cow<'static, str> {
                stringify!($type).into()
            }

            fn json_schema($generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
                $schema
            }
        }
    };
}
pub(crate) use schema;

/// What is called by no name: not by that of a preset either, from which it may differ.
pub(crate) fn unnamed() -> Text {
    Text::new("unnamed")
}

/// Whether a value is what it would be if it were left out. A schema says every default: there, nothing is skipped.
pub(crate) fn is_usual<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Reads a field that may be left out, but where it is there stands for nothing else than a `T`: no `null`.
pub fn present<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}
