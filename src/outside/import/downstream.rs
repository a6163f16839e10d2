//! Credits a service's own calls to the request that it was handling. A gateway writes nothing itself.
//!
//! For example, a shop handles `POST /orders` by calling a payment service. The charge there is the effect of that
//! *delivery*: the arrival of the order at the shop.

use super::task::{Delivery, Task};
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

/// The contribution of each of a counted task's calls.
pub(super) fn contributions(task: &Task) -> Vec<Contribution> {
    let is_protected = task.is_protected();
    let mut has_effect = task.effects() > 0;
    let mut contributions = Vec::with_capacity(task.calls.len());
    for call in &task.calls {
        let last_effect = call.deliveries.iter().flat_map(|delivery| &delivery.effects).max();
        let is_uncertain = call.deliveries.iter().any(|delivery| delivery.uncertain_effects > 0);
        // What the client saw counts only if the log lacks the service's side.
        let outcome = if call.deliveries.is_empty() { call.client_view().outcome } else { Outcome::Rejected };

        let contribution = if let Some(&at) = last_effect {
            Contribution::Effect { at, source: task.effect_source.unwrap_or(Source::Inferred) }
        } else if call.deliveries.iter().any(|delivery| delivery.is_replay) {
            Contribution::Replay
        } else if outcome == Outcome::Rejected && !is_uncertain {
            Contribution::Nothing
        } else if is_protected && has_effect {
            Contribution::Replay
        } else if outcome == Outcome::Success {
            has_effect = true;
            Contribution::Effect { at: call.ended_at().unwrap_or(call.sent_at), source: Source::Inferred }
        } else {
            Contribution::Uncertain
        };
        contributions.push(contribution);
    }
    contributions
}

impl Contribution {
    /// Adds this to the delivery during which the call was made, unless the log shows that delivery's own writes.
    pub(super) fn credit(self, delivery: &mut Delivery) {
        if delivery.write_kind.is_some() || delivery.has_own_effects {
            return;
        }
        // If the request failed, the downstream effect may have been only a part of it.
        let has_failed = delivery.status.is_some_and(|status| status >= 400);
        match self {
            Self::Nothing => {}
            Self::Effect { at, source } if !has_failed => {
                delivery.effects = vec![delivery.effects.first().map_or(at, |earlier| at.max(*earlier))];
                delivery.uncertain_effects = 0;
                delivery.source = Some(delivery.source.map_or(source, |earlier| earlier.min(source)));
            }
            Self::Effect { .. } | Self::Uncertain => {
                // The service's own success settles what its failed calls leave open.
                let is_open = has_failed || delivery.status.is_none();
                delivery.uncertain_effects = usize::from(delivery.effects.is_empty() && is_open);
            }
            Self::Replay => delivery.is_replayed_downstream = true,
        }
    }
}
