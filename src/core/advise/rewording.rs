//! The reworded retries that `retryscope advise` simulates, such as "Invoice for March" after "March invoice".

use crate::model::circumstance::CircumstanceKind;
use crate::model::spec::RunSpec;

/// The run with a model that rewords every retry. `None` if the run has a rewording already, or cannot take one.
pub(super) fn try_add_rewording(spec: &RunSpec) -> Option<RunSpec> {
    if spec.rewording().is_some() {
        return None;
    }
    let reworded =
        spec.edited(|scenario| scenario.add_circumstance(CircumstanceKind::Rewording.with_default_options(scenario)));

    // Do not reword an argument that the user has declared material. If `description` is material, a call with a new
    // description is not a retry, and the harness would ask a person instead of resending.
    for argument in reworded.rewording()?.retry_arguments().keys() {
        let mut pins = spec.agent_ids().filter_map(|agent| spec.key_source_of(agent).pin_options());
        if pins.any(|pin| pin.is_material(argument)) {
            return None;
        }
    }
    // The rewording may add an argument, which can take the task over its size limit.
    let is_valid = reworded.check().is_ok();
    is_valid.then_some(reworded)
}
