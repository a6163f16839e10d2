//! Credits a service's own calls to the request that it was handling. Some services write nothing themselves.
//!
//! For example, `POST /orders` arrives at a shop, which is the *outer* delivery. The shop then makes a *downstream*
//! call to a payment service. The charge at the payment service counts as the effect of the order. All comments in this
//! file use that example.

use super::task::{Call, Delivery, Task};
use crate::evidence::{Outcome, Source};

/// What one downstream call adds to its outer delivery.
#[derive(Clone, Copy, Debug)]
pub(super) enum Contribution {
    Nothing,
    Effect {
        at: u64,
        source: Source,
    },
    /// It repeated an earlier call under the same idempotency key.
    Replay,
    Uncertain,
}

/// One contribution for each call of a downstream task, such as the charge. The task's effects must have been counted.
/// The deliveries in this task are the arrivals at the payment service.
pub(super) fn contributions(task: &Task) -> Vec<Contribution> {
    // A task is safe to repeat if it is idempotent, like a `PUT`, or if its calls share an idempotency key.
    let is_safe_to_repeat = task.is_safe_to_repeat();
    let mut has_effect = task.effect_count() > 0;
    let mut contributions = Vec::with_capacity(task.calls.len());
    for call in &task.calls {
        let last_effect_at = call.deliveries.iter().flat_map(|delivery| &delivery.effect_times).max();
        let contribution = if let Some(&at) = last_effect_at {
            Contribution::Effect { at, source: task.effect_source.unwrap_or(Source::Inferred) }
        } else if call.deliveries.iter().any(|delivery| delivery.is_replay) {
            Contribution::Replay
        } else if !may_have_unlogged_effect(call) {
            Contribution::Nothing
        } else if is_safe_to_repeat && has_effect {
            // The log shows no replay, but one is presumed. This comes before the next case, so that two successes
            // with one key count as one effect.
            Contribution::Replay
        } else if call.deliveries.is_empty() && call.client_view().outcome == Outcome::Success {
            // The log lacks the downstream service's side, so the successful response counts as the effect.
            has_effect = true;
            Contribution::Effect { at: call.ended_at().unwrap_or(call.sent_at), source: Source::Inferred }
        } else {
            Contribution::Uncertain
        };
        contributions.push(contribution);
    }
    contributions
}

fn may_have_unlogged_effect(call: &Call) -> bool {
    if call.deliveries.is_empty() {
        // The log lacks the payment service's side, so the only evidence is the response that the shop received.
        call.client_view().outcome != Outcome::Rejected
    } else {
        call.deliveries.iter().any(|delivery| delivery.uncertain_effects > 0)
    }
}

impl Contribution {
    /// Adds the result of the charge to the delivery of the order.
    ///
    /// If the log shows no effect of the order yet, the order gets:
    ///
    /// | Charge | The order succeeded | Has no status | Failed |
    /// |---|---|---|---|
    /// | `Effect` | An effect | An effect | An uncertain effect |
    /// | `Uncertain` | Nothing yet: its status decides later | An uncertain effect | An uncertain effect |
    pub(super) fn add_to(self, outer_delivery: &mut Delivery) {
        // `write_kind` is set if the log shows that the shop wrote to its own database.
        let log_shows_own_effects = outer_delivery.write_kind.is_some() || outer_delivery.has_explicit_effects;
        if log_shows_own_effects {
            return;
        }

        let has_failed = matches!(outer_delivery.status, Some(400..));
        match self {
            Self::Nothing => {}
            Self::Replay => outer_delivery.is_replayed_downstream = true,
            Self::Uncertain => update_uncertain_effect(outer_delivery),
            // If the order failed, even a certain charge may have been only a part of the work.
            Self::Effect { .. } if has_failed => update_uncertain_effect(outer_delivery),
            Self::Effect { at, source } => {
                // All downstream effects of one order count as one effect, with the latest time and the best evidence.
                // `effect_times` therefore has at most one entry here.
                let latest_at = outer_delivery.effect_times.first().map_or(at, |earlier| at.max(*earlier));
                outer_delivery.effect_times = vec![latest_at];
                outer_delivery.uncertain_effects = 0;
                if outer_delivery.effect_source != Some(Source::Observed) {
                    outer_delivery.effect_source = Some(source);
                }
            }
        }
    }
}

/// Gives the order one uncertain effect, or none if there is better evidence.
fn update_uncertain_effect(outer_delivery: &mut Delivery) {
    let is_proven_by_other_call = !outer_delivery.effect_times.is_empty();
    // A later pass judges a delivery by its status, but only if it has neither a certain nor an uncertain effect.
    // So a successful order is left without one.
    let has_succeeded = matches!(outer_delivery.status, Some(..400));
    let has_better_evidence = is_proven_by_other_call || has_succeeded;
    outer_delivery.uncertain_effects = usize::from(!has_better_evidence);
}
