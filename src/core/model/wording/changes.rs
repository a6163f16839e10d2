//! Decides whether a retry's new value for an argument only rewords the call, or asks for another operation.
//!
//! For example, a new `description` or `timestamp` is a rewording, and a new `iban` is not. The rule depends on where
//! the value comes from:
//!
//! - A strategy's `drift` can change anything, so a change is a rewording only if the argument's name shows that.
//! - Under the circumstance `model-rewords`, the file says that the change is a rewording. That is believed, unless
//!   the argument cannot be reworded.

use std::collections::BTreeSet;

use serde_json::Value;

use super::free_text::is_message_or_heading;
use super::names::{identifies_payment, is_card_token, is_same_value, is_volatile};
use crate::model::Task;

/// Whether a drift that sets the argument `name` to `value` asks for another operation than `task`. `material` is the
/// pinned key's list of material arguments, if it states one.
pub fn drift_changes_operation(task: &Task, material: Option<&BTreeSet<String>>, name: &str, value: &Value) -> bool {
    !is_unchanged(task, name, Some(value)) && !is_drift_rewording(task, material, name, value)
}

/// Whether a drift may set the argument `name` to `value`, and still mean the same. The first row that applies decides:
///
/// | The argument | Rewording |
/// |---|---|
/// | Is listed in `material` or `alike`, or is the amount, the currency or the customer | No |
/// | Is a message or a heading, such as `body` or `title`, and holds text | Yes |
/// | Changes with each attempt, as `timestamp` does, and is not a card token | Yes |
/// | Is left out of a stated `material` | Yes |
/// | Is anything else, such as `iban` or `to` | No |
pub(crate) fn is_drift_rewording(task: &Task, material: Option<&BTreeSet<String>>, name: &str, value: &Value) -> bool {
    let is_listed = material.is_some_and(|names| names.contains(name)) || is_compared_by_lookup(task, name);
    if is_listed || identifies_payment(name) {
        return false;
    }
    let is_prose = is_message_or_heading(name) && value.is_string() && !has_value_other_than_text(task, name);
    let is_per_attempt = is_volatile(name) && !is_card_token(name);
    is_prose || is_per_attempt || material.is_some()
}

/// Whether a model that sends `value` for the argument `name`, or leaves it out, asks for another operation than
/// `task`. It does so only with another customer or currency, a value that is not text, or an argument in `alike`.
pub(crate) fn model_changes_operation(task: &Task, name: &str, value: Option<&Value>) -> bool {
    if is_unchanged(task, name, value) {
        return false;
    }
    let cannot_be_reworded =
        name == "currency" || has_value_other_than_text(task, name) || is_compared_by_lookup(task, name);
    name == "customer" || (task.args.map().contains_key(name) && cannot_be_reworded)
}

fn is_unchanged(task: &Task, name: &str, value: Option<&Value>) -> bool {
    match (task.args.map().get(name), value) {
        (Some(Value::String(first)), Some(Value::String(retry))) => is_same_value(name, first, retry),
        (first, retry) => first == retry,
    }
}

fn has_value_other_than_text(task: &Task, name: &str) -> bool {
    task.args.map().get(name).is_some_and(|value| !value.is_string())
}

fn is_compared_by_lookup(task: &Task, name: &str) -> bool {
    task.effect().alike.iter().any(|listed| listed.as_str() == name)
}
