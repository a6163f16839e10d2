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
    // Of the arguments that a retry changes, select only the free text, because an amount has to stay material. The
    // recommended pin knows which arguments are free text: they are the ones that it does not treat as material.
    let recommended_pin = Pin::for_run(parts);
    let mut free_text_names = arguments_changed_by_rewording(parts);
    free_text_names.retain(|name| !recommended_pin.is_material(name));

    change_pins(parts, |current_pin| {
        let treats_wording_as_material = free_text_names.iter().any(|name| current_pin.is_material(name));
        if treats_wording_as_material {
            match &mut current_pin.material {
                Some(names) => names.retain(|name| !free_text_names.contains(name)),
                // A pin without a list treats every argument as material, so give it the recommended list.
                None => current_pin.material.clone_from(&recommended_pin.material),
            }
        }
    });
}

/// The names of the arguments that a rewording may change. A scenario can list any argument there, even the amount.
fn arguments_changed_by_rewording(parts: &Parts) -> Vec<String> {
    let mut names = Vec::new();
    if let Some(rewording) = parts.rewording() {
        names.extend(rewording.retry_arguments().keys().cloned());
    }

    // If the client has an SDK that resends, expect a rewording even if the scenario states none. With such an SDK,
    // treating the description as material can cause a duplicate:
    //
    // 1. A request charges, its response is lost, and the SDK's resend cannot connect.
    // 2. The harness sees only that last error, and records that nothing has taken effect.
    // 3. The model rewords the description. The harness sees no earlier effect, so it accepts this material change.
    // 4. The changed call gets a new key, and charges again.
    let has_sdk = parts.policies().any(|(strategy, _)| strategy.transport.is_some());
    if has_sdk {
        names.extend(Rewording::default_for(&parts.base_scenario.task).retry_arguments().keys().cloned());
    }
    names
}

/// Removes material changes from each strategy's `drift`, which holds a retry's new values: `{"amountCents": 9900}`.
///
/// A drift is a setting of the client, so the user can change it. A rewording is a circumstance of the run, and stays.
pub(super) fn keep_arguments(parts: &mut Parts) {
    let tasks: Vec<Task> = parts.base_scenario.tasks().into_iter().cloned().collect();
    for strategy in parts.base_scenario.strategies_mut() {
        let Some(drift) = &mut strategy.drift else { continue };
        // This client's retries change no argument, so there is nothing to fix. Do not turn its empty drift into
        // `None`, because any edit would make this fix appear in the user's advice.
        if drift.args.is_empty() {
            continue;
        }

        drift.args.retain(|name, new_value| !tasks.iter().any(|task| is_material_change(task, name, new_value)));
        let all_changes_were_material = drift.args.is_empty();
        if all_changes_were_material {
            strategy.drift = None;
        }
    }
}

fn is_material_change(task: &Task, argument: &str, new_value: &Value) -> bool {
    let is_material = task.identifies_operation(argument);
    is_material && task.args.map().get(argument).is_some_and(|first| first != new_value)
}
