//! The reworded retries that `retryscope advise` simulates, such as "Invoice for March" after "March invoice".

use serde_json::Map;

use crate::model::circumstance::CircumstanceKind;
use crate::model::number::WholeNumber;
use crate::model::spec::RunSpec;
use crate::model::strategy::Drift;

/// How a `Scenario` expresses the answer "a hash of the model's arguments". A `RunSpec` needs no drift, because the
/// safety check rewords the retry of any hashed key, in the words of the task.
///
/// The model changes a free-text argument from the second attempt on, and a hashed key changes with it.
pub(super) fn drift_of_hashed_answer() -> Drift {
    let args = Map::from_iter([("description".to_owned(), "reworded by the model".into())]);
    Drift { from_attempt: WholeNumber::new(2), args, key_follows: true }
}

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

/// The same run with a model that repeats its words exactly.
pub(super) fn without_rewording(spec: &RunSpec) -> RunSpec {
    spec.edited(|scenario| {
        scenario.circumstances.retain(|circumstance| circumstance.kind() != CircumstanceKind::Rewording);
    })
}
