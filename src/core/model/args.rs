//! The arguments of a tool call.

use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value};

use super::by_name::{present, schema};
use super::json;
use super::number::thousands;
use super::text::Text;

/// The `customer` argument in lower case, because language models vary its capitalisation between attempts.
pub fn payee(args: &Map<String, Value>) -> Option<String> {
    args.get("customer").and_then(Value::as_str).map(str::to_lowercase)
}

/// The arguments of a tool call: any JSON object. If present, `customer` is a string and `amountCents` an amount.
///
/// Cloning is cheap, because a search copies a scenario thousands of times.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "Fields")]
pub struct Args(Arc<Map<String, Value>>);

impl Args {
    /// The largest amount in cents that can be charged: a hundred million of the currency.
    pub const AMOUNT_MAX: u64 = 10_000_000_000;

    /// Fails if `customer` is not a string, or `amountCents` is not between 1 and [`Args::AMOUNT_MAX`].
    pub fn new(map: Map<String, Value>) -> Result<Self, String> {
        if let Some(found) = map.get("customer").filter(|customer| !customer.is_string()) {
            return Err(format!("customer: found {found}, allowed: a string"));
        }
        match map.get("amountCents") {
            Some(found) if !found.as_u64().is_some_and(|cents| (1..=Self::AMOUNT_MAX).contains(&cents)) => Err(
                format!("amountCents: found {found}, allowed: a whole number of cents from 1 to {}", Self::AMOUNT_MAX),
            ),
            _ => Ok(Self(map.into())),
        }
    }

    /// The arguments of a simple charge.
    pub fn of(customer: &str, amount_cents: u64) -> Self {
        let both = [("customer", Value::from(customer)), ("amountCents", Value::from(amount_cents))];
        Self(Arc::new(both.map(|(name, value)| (name.to_owned(), value)).into_iter().collect()))
    }

    /// The arguments by name.
    pub fn map(&self) -> &Map<String, Value> {
        &self.0
    }

    /// The `customer` argument, sanitised for display.
    pub fn customer(&self) -> Option<Text> {
        self.0.get("customer").and_then(Value::as_str).map(Text::new)
    }

    /// The `amountCents` argument, from 1 to [`Args::AMOUNT_MAX`].
    pub fn amount_cents(&self) -> Option<u64> {
        self.0.get("amountCents").and_then(Value::as_u64)
    }

    /// A copy with the fields of `patch` added or replaced. Validates like [`Args::new`].
    pub fn patched(&self, patch: &Map<String, Value>) -> Result<Self, String> {
        let mut map = self.map().clone();
        map.extend(patch.iter().map(|(name, value)| (name.clone(), value.clone())));
        Self::new(map)
    }

    /// The arguments as a JSON object.
    pub fn to_value(&self) -> Value {
        Value::Object(self.map().clone())
    }
}

schema!(Args, |generator| {
    let cents = generator.subschema_for::<Cents>();
    schemars::json_schema!({
        "type": "object",
        "description": "The tool's arguments: any JSON object.",
        "properties": { "customer": { "type": "string" }, "amountCents": cents },
    })
});

/// Gives `customer` and `amountCents` their own types, so that an error names the field.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Fields {
    #[serde(default, deserialize_with = "present")]
    customer: Option<String>,
    #[serde(default, deserialize_with = "present")]
    amount_cents: Option<Cents>,
    #[serde(flatten)]
    others: Map<String, Value>,
}

impl From<Fields> for Args {
    fn from(Fields { customer, amount_cents, others: mut map }: Fields) -> Self {
        map.extend(customer.map(|customer| ("customer".to_owned(), customer.into())));
        map.extend(amount_cents.map(|Cents(cents)| ("amountCents".to_owned(), cents.into())));
        Self(map.into())
    }
}

/// An amount in cents, from 1 to [`Args::AMOUNT_MAX`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Cents(pub(super) u64);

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
