//! Two fixes that retryscope can propose if a retry in the user's scenario changes a material argument.
//!
//! Suppose that the first call charges $49 for "March invoice", and that every argument is material:
//!
//! | The retry has | The mistake | The fix |
//! |---|---|---|
//! | "Invoice for March" | The description should not be material. | [`treat_rewording_as_retry`] |
//! | $99 | The client should not change the amount. | [`keep_arguments`] |
//!
//! The user's choice of material arguments may be the mistake, so the fixes judge for themselves whether an argument is
//! only *wording*, like the description, or *identifies the operation*, like the amount. The identifying arguments are
//! the customer, the currency, any value that is not text, and any argument that the task lists for lookups.
//!
//! Each fix edits a copy of the user's spec, given as [`SpecParts`]. A fix that changes nothing is not proposed.

use serde_json::Value;

use super::apply::change_pin_options;
use crate::model::Task;
use crate::model::circumstance::Rewording;
use crate::model::spec::{PinOptions, SpecParts};

/// Stops each pinned key from treating wording as material.
pub(super) fn treat_rewording_as_retry(parts: &mut SpecParts) {
    // In the recipe's own options, every argument is material, except for free text and text that a retry only rewords.
    let recommended = PinOptions::recommended_for(parts);

    // A scenario's rewording can set any argument, even the amount. Such an argument has to stay material.
    let wording_arguments: Vec<String> =
        arguments_that_may_be_reworded(parts).into_iter().filter(|name| !recommended.is_material(name)).collect();

    change_pin_options(parts, |options| {
        let treats_wording_as_material = wording_arguments.iter().any(|name| options.is_material(name));
        if treats_wording_as_material {
            match &mut options.material {
                Some(names) => names.retain(|name| !wording_arguments.contains(name)),
                // Without a list, every argument is material. Use the recommended list instead.
                None => options.material.clone_from(&recommended.material),
            }
        }
    });
}

fn arguments_that_may_be_reworded(parts: &SpecParts) -> Vec<String> {
    let mut names = Vec::new();
    if let Some(rewording) = parts.rewording() {
        names.extend(rewording.retry_arguments().keys().cloned());
    }

    // If the client has an SDK that retries, allow for a rewording even if the scenario states none.
    //
    // The harness accepts a material change without asking a person if it believes that nothing was charged. An SDK
    // can make that belief false:
    //
    // 1. The SDK's first request charges, but gets no response. Its resend cannot connect.
    // 2. The harness sees only "cannot connect", and concludes that nothing was charged.
    // 3. The model rewords a material description. The harness sends that call under a new key, and charges again.
    let has_sdk = parts.policies().any(|(strategy, _)| strategy.transport.is_some());
    if has_sdk {
        names.extend(Rewording::default_for(&parts.base_scenario.task).retry_arguments().keys().cloned());
    }
    names
}

/// Stops the client's retries from changing an argument that identifies the operation, such as the amount.
///
/// A strategy lists the new values of its retries in its `drift`: `{"amountCents": 9900}`.
pub(super) fn keep_arguments(parts: &mut SpecParts) {
    let tasks: Vec<Task> = parts.base_scenario.tasks().into_iter().cloned().collect();
    for strategy in parts.base_scenario.strategies_mut() {
        let Some(drift) = &mut strategy.drift else { continue };
        if drift.args.is_empty() {
            // Leave a drift that was already empty as it is, so that no fix is proposed for it.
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
