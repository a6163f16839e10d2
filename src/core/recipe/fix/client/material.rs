//! The fix for a pinned key that treats mere wording as material.
//!
//! Suppose that the first call charges $49 for "March invoice", and that the user has made every argument material. The
//! model retries with "Invoice for March", so the harness asks a person instead of resending. After the fix, the
//! customer and the amount are still material, but the description is not.

use super::apply::change_pin_options;
use crate::model::circumstance::Rewording;
use crate::model::spec::{PinOptions, SpecParts};

/// Stops each pinned key from treating wording as material.
pub(super) fn treat_rewording_as_retry(parts: &mut SpecParts) {
    // Find the arguments that are mere wording. Suppose that the retry changes `description` and `amount`. The recipe
    // calls `amount` material, so only `description` is wording.
    let recipe_options = PinOptions::recommended_for(parts);
    let wording_arguments: Vec<String> =
        arguments_that_retry_may_change(parts).into_iter().filter(|name| !recipe_options.is_material(name)).collect();

    change_pin_options(parts, |user_options| {
        let treats_wording_as_material = wording_arguments.iter().any(|name| user_options.is_material(name));
        if treats_wording_as_material {
            match &mut user_options.material {
                Some(names) => names.retain(|name| !wording_arguments.contains(name)),
                // The user gave no list, which makes every argument material. Use the recipe's list instead.
                None => user_options.material.clone_from(&recipe_options.material),
            }
        }
    });
}

/// The names of the arguments to which the model may give new values when it retries.
fn arguments_that_retry_may_change(parts: &SpecParts) -> Vec<String> {
    let mut names = Vec::new();
    if let Some(rewording) = parts.rewording() {
        names.extend(rewording.retry_arguments().keys().cloned());
    }

    // If the client has an SDK that retries, allow for a rewording even if the scenario states none.
    //
    // A material change normally goes to a person, with one exception: if the harness believes that nothing was
    // charged, it sends the changed call under a new key. An SDK can make that belief false:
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
