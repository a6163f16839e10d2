//! Two fixes that retryscope can propose if a retry in the user's scenario changes a material argument.
//!
//! Suppose that the first call charges $49 for "March invoice", and that every argument is material:
//!
//! | The retry has | The mistake | The fix |
//! |---|---|---|
//! | "Invoice for March" | The description should not be material. | [`exclude_wording_from_material`] |
//! | $99 | The client should not change the amount. | [`keep_arguments`] |
//!
//! Each fix edits the [`Parts`] of a copy of the user's spec, which is then simulated to see whether the fix works.

use serde_json::Value;

use super::apply::change_pins;
use crate::model::Task;
use crate::model::circumstance::Rewording;
use crate::model::spec::{Parts, Pin};

/// Edits each [`Pin`] (the options of a pinned key), so that a call in other words counts as a retry.
pub(super) fn exclude_wording_from_material(parts: &mut Parts) {
    // These are the options that retryscope recommends. They treat the amount as material, but not the description.
    let recommended_pin = Pin::for_run(parts);
    // A scenario may "reword" even the amount, which has to stay material.
    let names_to_exclude: Vec<String> =
        arguments_changed_by_rewording(parts).into_iter().filter(|name| !recommended_pin.is_material(name)).collect();

    change_pins(parts, |current_pin| {
        let treats_wording_as_material = names_to_exclude.iter().any(|name| current_pin.is_material(name));
        if treats_wording_as_material {
            match &mut current_pin.material {
                Some(names) => names.retain(|name| !names_to_exclude.contains(name)),
                // A pin without a list treats every argument as material, so give it the recommended list.
                None => current_pin.material.clone_from(&recommended_pin.material),
            }
        }
    });
}

/// The names of the arguments that the model may change when it rewords a retry.
fn arguments_changed_by_rewording(parts: &Parts) -> Vec<String> {
    let mut names = Vec::new();
    if let Some(rewording) = parts.rewording() {
        names.extend(rewording.retry_arguments().keys().cloned());
    }

    // A material change normally goes to a person. There is one exception: if the harness believes that nothing has
    // taken effect, it sends the changed call under a new key.
    //
    // An SDK that resends on its own can make that belief wrong. Its first request charges unnoticed, its resend cannot
    // connect, and it reports only that last error. If the description is material, "Invoice for March" then charges
    // again. So protect a client with an SDK from a rewording, even if the scenario states none.
    let has_sdk = parts.policies().any(|(strategy, _)| strategy.transport.is_some());
    if has_sdk {
        names.extend(Rewording::default_for(&parts.base_scenario.task).retry_arguments().keys().cloned());
    }
    names
}

/// Stops the client's retries from changing an argument that identifies the operation, such as the amount.
///
/// A strategy lists the new values of its retries in its `drift`: `{"amountCents": 9900}`.
pub(super) fn keep_arguments(parts: &mut Parts) {
    let tasks: Vec<Task> = parts.base_scenario.tasks().into_iter().cloned().collect();
    for strategy in parts.base_scenario.strategies_mut() {
        let Some(drift) = &mut strategy.drift else { continue };
        // This client's retries change no argument, so there is nothing to fix. Leave the strategy as it is, because
        // any edit would make this fix appear in the user's advice.
        if drift.args.is_empty() {
            continue;
        }

        drift.args.retain(|name, new_value| !tasks.iter().any(|task| changes_operation(task, name, new_value)));
        if drift.args.is_empty() {
            strategy.drift = None;
        }
    }
}

/// Whether the new value makes the call another operation. That is a fact about the task, whatever a pin says.
fn changes_operation(task: &Task, argument: &str, new_value: &Value) -> bool {
    task.identifies_operation(argument) && task.args.map().get(argument).is_some_and(|first| first != new_value)
}
