//! The values for which an SDK's language changes the meaning of a keyword.
//!
//! For example, JavaScript rounds integers above 2⁵³ and Python does not, so they can disagree about `maximum`. Ajv is
//! the TypeScript SDK's validator, and `jsonschema` is the Python SDK's.

use serde_json::{Value, json};

use super::dialect::{Dialect, Draft};
use super::validator::{LARGE_NUMBER, PLAIN_INTEGER, SMALL_NUMBERS, has_large_number};

/// The members of JavaScript's `Object.prototype`. Ajv finds them in every object.
const INHERITED_MEMBERS: &str = "constructor hasOwnProperty isPrototypeOf propertyIsEnumerable toLocaleString toString \
    valueOf __proto__ __defineGetter__ __defineSetter__ __lookupGetter__ __lookupSetter__";
/// For `multipleOf`, Ajv divides and parses the quotient's text. It misreads a larger quotient, such as `1e+21`.
const QUOTIENT_MAX: f64 = 1e20;

/// A schema for the values on which the SDK and our validator agree about a keyword. `None` if they always agree.
pub(super) fn predictable_values(dialect: Dialect, keyword: &str, value: &Value) -> Option<Value> {
    match (dialect, keyword) {
        (_, "uniqueItems") => Some(json!({ "format": SMALL_NUMBERS })),
        (_, "enum" | "const" | "minimum" | "maximum" | "exclusiveMinimum" | "exclusiveMaximum")
            if has_large_number(value) =>
        {
            Some(json!({ "format": SMALL_NUMBERS }))
        }
        (_, "multipleOf") => {
            let limit = LARGE_NUMBER.min(value.as_f64()? * QUOTIENT_MAX);
            Some(json!({ "exclusiveMinimum": -limit, "exclusiveMaximum": limit }))
        }
        (Dialect::TypeScript, "properties" | "required" | "dependencies") => {
            let inherited: Vec<&str> = INHERITED_MEMBERS.split(' ').filter(|name| lists(value, name)).collect();
            if inherited.is_empty() { None } else { Some(json!({ "required": inherited })) }
        }
        (Dialect::Python(Draft::V4), "type") if lists(value, "integer") => Some(json!({ "format": PLAIN_INTEGER })),
        // In this draft, `jsonschema` has rules of its own for which members and items have been evaluated.
        (Dialect::Python(Draft::V2019), "unevaluatedItems" | "unevaluatedProperties") => Some(Value::Bool(false)),
        _ => None,
    }
}

/// Whether a keyword's value is this name, or has it as an item or a key.
fn lists(value: &Value, name: &str) -> bool {
    match value {
        Value::Array(names) => names.iter().any(|listed| listed == name),
        Value::Object(members) => members.contains_key(name),
        single => single == name,
    }
}
