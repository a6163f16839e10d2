//! Tells the user what can still go wrong after a fix, such as a second charge after a late request.

use crate::advise::bounds;
use crate::model::fault::{CallFault, RequestDelivery};
use crate::model::spec::{PinOptions, RunSpec};
use crate::search::fix::SweepResult;
use crate::search::safety::assumed::describe_harm;
use crate::search::safety::sweep;

const REDELIVERY_REMAINS: &str =
    "A queue or a proxy can still deliver that one request twice. Only the service can prevent such a duplicate.";

/// Simulates the failure in `check` again, on `run`, and says "It can still …". `None` if there is no failure, or if
/// the failure does not recur.
pub(in crate::advise) fn reproduce_and_describe_harm(run: &RunSpec, check: &SweepResult) -> Option<String> {
    let failure = sweep::rebuild_failure(run, &bounds(run.settings()), check)?;

    // A client that sends once has done all that it can. If the network delivers its request twice to a service without
    // keys, say that only the service can help.
    let only_fault_is_redelivery =
        matches!(failure.counterexample.plan.calls[..], [CallFault { request: RequestDelivery::Copied { .. }, .. }]);
    let record_forbids_resends = run.key_source().pin_options().is_some_and(PinOptions::sends_once);
    let sends_once = record_forbids_resends || run.settings().strategy.max_attempts.get() == 1;
    if only_fault_is_redelivery && !run.settings().contract.stores_keys() && sends_once {
        return Some(REDELIVERY_REMAINS.to_owned());
    }

    let sentences = format!("It can still {}. Example: {}.", describe_harm(&failure), failure.describe());
    // If the task is not a payment, replace words such as "charge".
    Some(run.settings().task.effect().substitute_nouns(&sentences))
}
