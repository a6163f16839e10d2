//! Credits a service's own calls to the request that it was handling. Some services write nothing themselves.
//!
//! For example, a shop handles `POST /orders` by calling a payment service. The charge there is the effect of that
//! *delivery*: the arrival of the order at the shop.

use super::task::{Call, Delivery, Task};
use crate::evidence::{Outcome, Source};

/// What one call adds to the delivery during which it was made.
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

/// One contribution for each call of a downstream task, such as the charge. Its effects must have been counted.
pub(super) fn contributions(task: &Task) -> Vec<Contribution> {
    let is_safe_to_repeat = task.is_safe_to_repeat();
    let mut has_effect = task.effects() > 0;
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
            // The log shows no replay, but a shared key or an idempotent method should prevent a second effect.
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

/// The downstream service's side decides if the log has it. Otherwise the response that the caller saw decides.
fn may_have_unlogged_effect(call: &Call) -> bool {
    if call.deliveries.is_empty() {
        call.client_view().outcome != Outcome::Rejected
    } else {
        call.deliveries.iter().any(|delivery| delivery.uncertain_effects > 0)
    }
}

impl Contribution {
    /// Adds this to the delivery during which the call was made, unless the log shows that delivery's own writes.
    pub(super) fn credit(self, delivery: &mut Delivery) {
        if delivery.write_kind.is_some() || delivery.has_explicit_effects {
            return;
        }
        let has_failed = delivery.status.is_some_and(|status| status >= 400);
        match self {
            Self::Nothing => {}
            Self::Effect { at, source } if !has_failed => {
                // All downstream effects of one delivery count as one, with the latest time and the best evidence.
                let latest_at = delivery.effect_times.first().map_or(at, |earlier| at.max(*earlier));
                delivery.effect_times = vec![latest_at];
                delivery.uncertain_effects = 0;
                if delivery.source != Some(Source::Observed) {
                    delivery.source = Some(source);
                }
            }
            // If the order failed, even a certain charge may have been only a part of the work.
            Self::Effect { .. } | Self::Uncertain => {
                // If the shop reported success, `count` later judges the delivery by that status. No doubt is added
                // then, nor if another of its calls has added the effect.
                let has_succeeded = delivery.status.is_some() && !has_failed;
                let is_uncertain = !has_succeeded && delivery.effect_times.is_empty();
                delivery.uncertain_effects = usize::from(is_uncertain);
            }
            Self::Replay => delivery.is_replayed_downstream = true,
        }
    }
}
