//! One sentence for all the duplicates of a run.
//!
//! For example: `Response 1 was lost, so the agent retried, and the same happened again.`

use retryscope_core::trace::world::Charge;

use super::retry::RepeatReason;
use super::{RunHistory, clause_to_sentence};

/// Only this many effects are examined, so that a long run costs no more than a short run.
const EFFECTS_EXAMINED: usize = 16;

impl RunHistory<'_> {
    /// Why the tasks reached the service more than once. `None` if fewer than two duplicates are found, because the
    /// latest duplicate's own headline is then enough.
    pub(super) fn headline_for_all_duplicates(self, latest_duplicate: &Charge) -> Option<String> {
        // An effect with `nth == 0` was in the ledger before the run started.
        let effects_of_run = self.snapshot.ledger.iter().filter(|charge| charge.nth > 0);
        let effects: Vec<&Charge> = effects_of_run.take(EFFECTS_EXAMINED).collect();
        let is_truncated =
            effects.last().map(|charge| charge.id) != self.snapshot.ledger.last().map(|charge| charge.id);

        let mut reasons = self.reasons_for_duplicates(effects);
        if reasons.len() < 2 {
            return None;
        }

        // Only the start of a long ledger was examined, so add the reason for the latest duplicate.
        if is_truncated && let Some(earlier) = self.likeliest_predecessor(latest_duplicate) {
            reasons.push(self.explain_repeat(earlier, latest_duplicate).reason);
        }
        Some(clause_to_sentence(&combined_clause(&reasons)))
    }

    /// A reason for each effect, except for the first effect of each task. Each reason compares the effect with its
    /// *predecessor*, the earlier effect that it repeats.
    fn reasons_for_duplicates(self, mut effects: Vec<&Charge>) -> Vec<RepeatReason> {
        // Sort the effects of each task in the order in which their requests were sent. The order of the ledger can
        // differ: a delayed request 1 takes effect after request 2, although the delay is what caused request 2.
        effects.sort_by_key(|charge| {
            // If the network copied a request, both deliveries have the same `original_id`, and the copy sorts last.
            let original_id = charge.request.map(|id| self.request_as_sent(id).id);
            (charge.task, original_id, charge.request)
        });

        let mut reasons = Vec::new();
        for (index, effect) in effects.iter().enumerate() {
            let sent_earlier = effects[..index].iter().copied().filter(|other| other.task == effect.task);
            if let Some(earlier) = self.likeliest_predecessor_among(effect, sent_earlier) {
                reasons.push(self.explain_repeat(earlier, effect).reason);
            }
        }
        reasons
    }
}

/// Joins the first reason and the next one that is not like it.
fn combined_clause(reasons: &[RepeatReason]) -> String {
    let first = &reasons[0];
    let mut unlike_first = reasons.iter().filter(|reason| !are_alike(reason, first));
    if let Some(second) = unlike_first.next() {
        let has_third = unlike_first.any(|reason| !are_alike(reason, second));
        let more = if has_third { ", among other causes" } else { "" };
        return format!("{}; also, {}{more}", first.clause, second.clause);
    }

    if reasons.iter().all(|reason| reason.clause == first.clause) {
        // A clause such as `the network delivered request 1 three times` already covers every duplicate.
        first.clause.clone()
    } else {
        format!("{}, and the same happened again", first.clause)
    }
}

/// Whether one agent met the same kind of trouble twice, as in `response 1 was lost` and `response 2 was lost`.
fn are_alike(one: &RepeatReason, other: &RepeatReason) -> bool {
    one.agent == other.agent && one.kind == other.kind
}
