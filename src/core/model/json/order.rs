//! The order in which a document lists its fields. A parsed [`Value`] has forgotten it, because it sorts them.
//!
//! For `{"b": [7], "a": 1}`, the order is `Fields([("b", Items([Unrecorded])), ("a", Unrecorded)])`.

use serde_json::{Map, Value};

use super::path;

/// The order within one value and everything in it.
#[derive(Clone, Debug)]
pub(super) enum FieldOrder {
    /// No order was recorded, because the value is a scalar or its text is not available. Any fields stay sorted.
    Unrecorded,
    /// An object's field names as written, each with the order within its value.
    Fields(Vec<(String, FieldOrder)>),
    /// The order within each item of an array.
    Items(Vec<FieldOrder>),
}

impl FieldOrder {
    /// The order within the value at `path`, such as `b[0]`.
    pub(super) fn at_path(&self, path: &str) -> &Self {
        if path.is_empty() {
            return self;
        }
        let inner = match self {
            Self::Unrecorded => None,
            Self::Fields(fields) => fields.iter().find_map(|(name, field)| {
                let inner_path = path::strip_field(path, name)?;
                Some(field.at_path(inner_path))
            }),
            Self::Items(items) => items.iter().enumerate().find_map(|(index, item)| {
                let inner_path = path::strip_index(path, index)?;
                Some(item.at_path(inner_path))
            }),
        };
        inner.unwrap_or(&Self::Unrecorded)
    }

    pub(super) fn of_item(&self, index: usize) -> &Self {
        match self {
            Self::Items(items) => items.get(index).unwrap_or(&Self::Unrecorded),
            Self::Unrecorded | Self::Fields(_) => &Self::Unrecorded,
        }
    }

    /// The fields of an object in this order, each with the order within its value. Skips names that `map` lacks.
    pub(super) fn fields<'a>(&'a self, map: &'a Map<String, Value>) -> Vec<(&'a str, &'a Value, &'a Self)> {
        match self {
            Self::Fields(fields) => {
                fields.iter().filter_map(|(name, order)| Some((name.as_str(), map.get(name)?, order))).collect()
            }
            Self::Unrecorded | Self::Items(_) => {
                map.iter().map(|(name, value)| (name.as_str(), value, &Self::Unrecorded)).collect()
            }
        }
    }
}
