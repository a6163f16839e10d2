//! The order in which a document lists its fields. A parsed [`Value`] has forgotten it, because it sorts them.

use serde_json::{Map, Value};

use super::path;

/// The order within one value and everything in it.
#[derive(Clone, Debug)]
pub(super) enum Order {
    /// The value is a scalar, or its text is not available.
    Sorted,
    Fields(Vec<(String, Order)>),
    Items(Vec<Order>),
}

impl Order {
    /// The order within the value at `path`.
    pub(super) fn at(&self, path: &str) -> &Self {
        if path.is_empty() {
            return self;
        }
        let inner = match self {
            Self::Sorted => None,
            Self::Fields(fields) => {
                fields.iter().find_map(|(name, field)| Some(field.at(path::strip_field(path, name)?)))
            }
            Self::Items(items) => {
                items.iter().enumerate().find_map(|(index, item)| Some(item.at(path::strip_index(path, index)?)))
            }
        };
        inner.unwrap_or(&Self::Sorted)
    }

    pub(super) fn of_item(&self, index: usize) -> &Self {
        match self {
            Self::Items(items) => items.get(index).unwrap_or(&Self::Sorted),
            Self::Sorted | Self::Fields(_) => &Self::Sorted,
        }
    }

    /// The fields of an object in this order, each with the order within its value.
    pub(super) fn fields<'a>(&'a self, map: &'a Map<String, Value>) -> Vec<(&'a str, &'a Value, &'a Self)> {
        match self {
            Self::Fields(fields) => {
                fields.iter().filter_map(|(name, order)| Some((name.as_str(), map.get(name)?, order))).collect()
            }
            Self::Sorted | Self::Items(_) => {
                map.iter().map(|(name, value)| (name.as_str(), value, &Self::Sorted)).collect()
            }
        }
    }
}
