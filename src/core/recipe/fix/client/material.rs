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
    // The user's choice of material arguments may be the mistake, so go by the recipe's choice: every argument, except
    // for free text and text that a retry only rewords.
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
