//! Two fixes that retryscope can propose if a retry in the user's scenario changes a material argument.
//!
//! Suppose that the first call charges $49 for "March invoice", and that every argument is material:
//!
//! | The retry has | The mistake | The fix |
//! |---|---|---|
//! | "Invoice for March" | The description should not be material. | [`treat_rewording_as_retry`] |
//! | $99 | The client should not change the amount. | [`keep_arguments`] |
//!
//! Each fix edits the [`SpecParts`] of a copy of the user's spec, which is then simulated to see whether the fix works.

use serde_json::Value;

use super::apply::change_pin_options;
use crate::model::Task;
use crate::model::circumstance::Rewording;
use crate::model::spec::{PinOptions, SpecParts};

/// Stops each pinned key from treating wording as material.
pub(super) fn treat_rewording_as_retry(parts: &mut SpecParts) {
    // These options treat the amount as material, but not the description.
    let recommended_pin = PinOptions::recommended_for(parts);

    let mut wording_arguments: Vec<String> = Vec::new();
    if let Some(rewording) = parts.rewording() {
        wording_arguments.extend(rewording.retry_arguments().keys().cloned());
    }

    // A material change normally goes to a person. The recipe has one exception: if every attempt certainly failed, the
    // changed call is sent under a new key. An SDK that retries can trigger this exception by mistake:
    //
    // 1. The SDK's first request charges, but gets no response. Its resend cannot connect.
    // 2. The harness sees only "cannot connect", and concludes that nothing was charged.
    // 3. The model rewords a material description. The call gets a new key, and charges again.
    //
    // So a client with such an SDK needs this fix even if the scenario states no rewording.
    let has_sdk = parts.policies().any(|(strategy, _)| strategy.transport.is_some());
    if has_sdk {
        wording_arguments.extend(Rewording::default_for(&parts.base_scenario.task).retry_arguments().keys().cloned());
    }
    // A scenario may "reword" even the amount, which has to stay material.
    wording_arguments.retain(|name| !recommended_pin.is_material(name));

    change_pin_options(parts, |current_pin| {
        let treats_wording_as_material = wording_arguments.iter().any(|name| current_pin.is_material(name));
        if treats_wording_as_material {
            match &mut current_pin.material {
                Some(names) => names.retain(|name| !wording_arguments.contains(name)),
                // A pin without a list treats every argument as material, so give it the recommended list.
                None => current_pin.material.clone_from(&recommended_pin.material),
            }
        }
    });
}

/// Stops the client's retries from changing an argument that identifies the operation, such as the amount.
///
/// A strategy lists the new values of its retries in its `drift`: `{"amountCents": 9900}`.
pub(super) fn keep_arguments(parts: &mut SpecParts) {
    let tasks: Vec<Task> = parts.base_scenario.tasks().into_iter().cloned().collect();
    for strategy in parts.base_scenario.strategies_mut() {
        let Some(drift) = &mut strategy.drift else { continue };
        let had_arguments = !drift.args.is_empty();
        drift.args.retain(|name, new_value| !tasks.iter().any(|task| changes_operation(task, name, new_value)));
        // Remove the drift only if this fix has emptied it. Any edit makes retryscope propose the fix to the user.
        if had_arguments && drift.args.is_empty() {
            strategy.drift = None;
        }
    }
}

/// Whether the new value makes the call another operation. A new amount does. A new description does not, even if the
/// user has declared the description material.
fn changes_operation(task: &Task, argument: &str, new_value: &Value) -> bool {
    task.identifies_operation(argument) && task.args.map().get(argument).is_some_and(|first| first != new_value)
}
