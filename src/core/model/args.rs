//! The arguments of a tool call.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value};

use super::by_name::schema;
use super::json;
use super::number::thousands;
use super::text::Text;

/// The arguments of a tool call: any JSON object. If present, `customer` is a string and `amountCents` an amount.
///
/// Cloning is cheap, because a search copies a scenario thousands of times.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "ArgsInner")]
pub struct Args(Arc<ArgsInner>);

#[derive(Debug)]
struct ArgsInner {
    by_name: Map<String, Value>,
    /// The names in the order in which the file lists them. Empty if they were not read from a file. The order is only
    /// for display: it affects neither equality, JSON output nor idempotency keys.
    written_order: Vec<String>,
}

pub(crate) struct InvalidArgument {
    pub(crate) name: &'static str,
    pub(crate) problem: String,
}

impl Args {
    /// The largest amount in cents that can be charged: a hundred million of the currency.
    pub const AMOUNT_MAX: u64 = 10_000_000_000;

    /// Fails if `customer` is not a string, or `amountCents` is not between 1 and [`Args::AMOUNT_MAX`].
    pub fn new(map: Map<String, Value>) -> Result<Self, String> {
        Self::validate(&map)?;
        Ok(Self::without_written_order(map))
    }

    fn validate(map: &Map<String, Value>) -> Result<(), String> {
        match Self::first_invalid(map) {
            Some(InvalidArgument { name, problem }) => Err(format!("{name}: {problem}")),
            None => Ok(()),
        }
    }

    pub(crate) fn first_invalid(map: &Map<String, Value>) -> Option<InvalidArgument> {
        if let Some(customer) = map.get("customer")
            && !customer.is_string()
        {
            return Some(InvalidArgument { name: "customer", problem: format!("found {customer}, allowed: a string") });
        }
        if let Some(amount) = map.get("amountCents")
            && !matches!(amount.as_u64(), Some(1..=Self::AMOUNT_MAX))
        {
            let problem = format!("found {amount}, allowed: a whole number of cents from 1 to {}", Self::AMOUNT_MAX);
            return Some(InvalidArgument { name: "amountCents", problem });
        }
        None
    }

    /// The arguments of a simple charge. The amount is not validated.
    pub fn of(customer: &str, amount_cents: u64) -> Self {
        let both = [("customer", Value::from(customer)), ("amountCents", Value::from(amount_cents))];
        Self::without_written_order(both.map(|(name, value)| (name.to_owned(), value)).into_iter().collect())
    }

    fn without_written_order(by_name: Map<String, Value>) -> Self {
        ArgsInner { by_name, written_order: Vec::new() }.into()
    }

    /// The names in the order in which the file lists them, or else sorted.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        let ArgsInner { by_name, written_order } = &*self.0;
        // At most one half of the chain has items. Chaining gives both cases the same iterator type.
        let sorted = if written_order.is_empty() { Some(by_name.keys()) } else { None };
        written_order.iter().chain(sorted.into_iter().flatten()).map(String::as_str)
    }

    /// The arguments by name.
    pub fn map(&self) -> &Map<String, Value> {
        &self.0.by_name
    }

    /// The `customer` argument, sanitised for display.
    pub fn customer(&self) -> Option<Text> {
        self.map().get("customer").and_then(Value::as_str).map(Text::new)
    }

    /// The `amountCents` argument, from 1 to [`Args::AMOUNT_MAX`].
    pub fn amount_cents(&self) -> Option<u64> {
        self.map().get("amountCents").and_then(Value::as_u64)
    }

    /// A copy with the fields of `patch` added or replaced. Validates like [`Args::new`].
    pub fn patched(&self, patch: &Map<String, Value>) -> Result<Self, String> {
        let mut map = self.map().clone();
        map.extend(patch.iter().map(|(name, value)| (name.clone(), value.clone())));
        Self::validate(&map)?;

        // New names come last. Arguments without a written order stay without one.
        let mut order = self.0.written_order.clone();
        if !order.is_empty() {
            order.extend(patch.keys().filter(|name| !self.map().contains_key(*name)).cloned());
        }
        Ok(ArgsInner { by_name: map, written_order: order }.into())
    }

    /// The arguments as a JSON object.
    pub fn to_value(&self) -> Value {
        Value::Object(self.map().clone())
    }
}

schema!(Args, |generator| {
    let cents = super::by_name::with_description(
        generator.subschema_for::<Cents>(),
        "The amount, in the smallest unit of its currency.",
    );
    let customer = schemars::json_schema!({ "type": "string", "description": "The customer's name." });
    schemars::json_schema!({
        "type": "object",
        "description": "The tool's arguments: any JSON object.",
        "properties": { "customer": customer, "amountCents": cents },
    })
});

impl From<ArgsInner> for Args {
    fn from(arguments: ArgsInner) -> Self {
        Self(Arc::new(arguments))
    }
}

impl PartialEq for ArgsInner {
    fn eq(&self, other: &Self) -> bool {
        self.by_name == other.by_name
    }
}

impl Eq for ArgsInner {}

impl Hash for ArgsInner {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.by_name.hash(state);
    }
}

impl Serialize for ArgsInner {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.by_name.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for ArgsInner {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(ArgsVisitor)
    }
}

/// Reads `customer` and `amountCents` as their own types, so that an error names the field.
struct ArgsVisitor;

impl<'de> Visitor<'de> for ArgsVisitor {
    type Value = ArgsInner;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<ArgsInner, A::Error> {
        let mut by_name = Map::new();
        let mut written_order = Vec::new();
        while let Some(name) = fields.next_key::<String>()? {
            let value = match name.as_str() {
                "customer" => fields.next_value::<String>()?.into(),
                "amountCents" => fields.next_value::<Cents>()?.0.into(),
                _ => fields.next_value()?,
            };
            if by_name.insert(name.clone(), value).is_none() {
                written_order.push(name);
            }
        }
        Ok(ArgsInner { by_name, written_order })
    }
}

/// An amount in cents, from 1 to [`Args::AMOUNT_MAX`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub(super) struct Cents(pub(super) u64);

schema!(Cents, |_| schemars::json_schema!({ "type": "integer", "minimum": 1, "maximum": Args::AMOUNT_MAX }));

impl<'de> Deserialize<'de> for Cents {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        json::whole(deserializer, 1..=Args::AMOUNT_MAX).map(Self)
    }
}

/// An amount of cents as money: `$49.00`, `$12,345.00`.
pub fn money(cents: u64) -> String {
    format!("${}.{:02}", thousands(cents / 100), cents % 100)
}

/// The `customer` argument in lower case, because language models vary its capitalisation between attempts.
pub fn payee(args: &Map<String, Value>) -> Option<String> {
    args.get("customer").and_then(Value::as_str).map(str::to_lowercase)
}
