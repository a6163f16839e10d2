//! The fix for a client whose retry turns into another operation, such as a charge of $99 after a call for $49.
//!
//! A strategy lists the new values of its retries in its `drift`. The fix removes those that change the operation:
//!
//! | The drift changes | Example | The fix |
//! |---|---|---|
//! | A value that is not text | `{"amountCents": 9900}` | Removes it |
//! | The customer, the currency, or an argument that the task lists for lookups | `{"currency": "eur"}` | Removes it |
//! | Any other text | `{"description": "Invoice for March"}` | Leaves it, as a mere rewording |
//!
//! So even a new recipient in `to` counts as a rewording, unless the task lists `to` for lookups.

use serde_json::Value;

use crate::model::Task;
use crate::model::spec::SpecParts;

pub(super) fn keep_arguments(parts: &mut SpecParts) {
    let tasks: Vec<Task> = parts.base_scenario.tasks().into_iter().cloned().collect();
    for strategy in parts.base_scenario.strategies_mut() {
        let Some(drift) = &mut strategy.drift else { continue };
        if drift.args.is_empty() {
            // Any edit makes this fix appear in the advice, so leave a drift that was already empty as it is.
            continue;
        }
        drift.args.retain(|name, new_value| !tasks.iter().any(|task| changes_operation(task, name, new_value)));
        if drift.args.is_empty() {
            strategy.drift = None;
        }
    }
}

/// Whether the argument identifies the operation, and `new_value` differs from its value in the first call.
fn changes_operation(task: &Task, argument: &str, new_value: &Value) -> bool {
    task.identifies_operation(argument) && task.args.map().get(argument).is_some_and(|first| first != new_value)
}
