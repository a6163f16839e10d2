//! The two edits that stop a retry from changing a material argument, which would make it another operation.
//!
//! If the retry changes only words, such as a description, that argument should not be material. If it changes
//! something like the amount, the client has to stop doing that.

use serde_json::Value;

use super::apply::{change_pins, only_marks_key_as_hashed};
use crate::model::Task;
use crate::model::circumstance::Rewording;
use crate::model::spec::{Parts, Pin};

pub(super) fn exclude_wording_from_material(parts: &mut Parts) {
    let advised_pin = Pin::for_run(parts);
    // The arguments that hold only the model's words, such as a description. An amount is never among them.
    let mut wording = reworded_arguments(parts);
    wording.retain(|name| !advised_pin.is_material(name));

    change_pins(parts, |pin| {
        if !wording.iter().any(|name| pin.is_material(name)) {
            return;
        }
        match &mut pin.material {
            Some(names) => names.retain(|name| !wording.contains(name)),
            // Without a list, every argument is material, including the model's words.
            None => pin.material.clone_from(&advised_pin.material),
        }
    });
}

/// The names of the arguments that a retry may reword.
fn reworded_arguments(parts: &Parts) -> Vec<String> {
    let mut names = Vec::new();
    if let Some(rewording) = parts.rewording() {
        names.extend(rewording.retry().keys().cloned());
    }
    // Suppose that a request charges, its response is lost, and the SDK's resend cannot connect. The record sees only
    // that last error, and concludes that nothing has happened. If the model's words are material, a reworded retry
    // then gets a new key and charges again. So with an SDK, allow for a rewording even if the file has none.
    if parts.policies().any(|(strategy, _)| strategy.transport.is_some()) {
        names.extend(Rewording::default_for(&parts.base_scenario.task).retry().keys().cloned());
    }
    names
}

/// Removes every material argument from each strategy's `drift`, which lists the arguments that change in a retry.
pub(super) fn keep_arguments(parts: &mut Parts) {
    let tasks: Vec<Task> = parts.base_scenario.tasks().into_iter().cloned().collect();
    let is_material_change = |name: &str, value: &Value| {
        tasks.iter().any(|task| {
            task.identifies_operation(name) && task.args.map().get(name).is_some_and(|first| first != value)
        })
    };
    for strategy in parts.base_scenario.strategies_mut() {
        let Some(drift) = &mut strategy.drift else { continue };
        if only_marks_key_as_hashed(drift) {
            continue;
        }
        drift.args.retain(|name, value| !is_material_change(name, value));
        if drift.args.is_empty() {
            strategy.drift = None;
        }
    }
}
