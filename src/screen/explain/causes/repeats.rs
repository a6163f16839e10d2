//! One sentence for all the duplicates of a run.
//!
//! For example: `Response 1 was lost, so the agent retried, and the same happened again.`

use retryscope_core::trace::world::Charge;

use super::retry::Reason;
use super::{History, sentence};

/// How many effects are compared, which keeps the cost independent of the run's length.
const EFFECTS_COMPARED: usize = 16;

impl History<'_> {
    /// Why the tasks reached the service more than once. `None` if there is only the reason for `latest`.
    pub(super) fn headline_of_repeats(self, latest: &Charge) -> Option<String> {
        // An effect with `nth == 0` was in the ledger before the run started.
        let of_run = self.world.ledger.iter().filter(|charge| charge.nth > 0);
        let mut effects: Vec<&Charge> = of_run.take(EFFECTS_COMPARED).collect();
        let is_partial = effects.last().map(|charge| charge.id) != self.world.ledger.last().map(|charge| charge.id);

        // In sending order, an earlier request explains why a later one exists.
        effects.sort_by_key(|charge| (charge.task, charge.request.map(|id| (self.as_sent(id).id, id))));
        let mut reasons = Vec::new();
        for (index, effect) in effects.iter().enumerate() {
            let earlier = effects[..index].iter().copied().filter(|other| other.task == effect.task);
            if let Some(repeated) = self.repeated_by(effect, earlier) {
                reasons.push(self.explain_repeat(repeated, effect).reason);
            }
        }
        if reasons.len() < 2 {
            return None;
        }

        // In a long ledger, the latest duplicate may not have been among those compared.
        if is_partial && let Some(repeated) = self.effect_repeated_by(latest) {
            reasons.push(self.explain_repeat(repeated, latest).reason);
        }
        Some(sentence(&joined(&reasons)))
    }
}

/// Joins the clauses of the first two reasons that differ in more than the number of a message.
fn joined(reasons: &[Reason]) -> String {
    let is_alike = |one: &Reason, other: &Reason| (one.agent, one.trigger) == (other.agent, other.trigger);
    let first = &reasons[0];
    let mut others = reasons.iter().filter(|reason| !is_alike(reason, first));
    let Some(second) = others.next() else {
        // A clause such as `the network delivered request 1 three times` already covers every duplicate.
        let is_said = reasons.iter().all(|reason| reason.clause == first.clause);
        return if is_said { first.clause.clone() } else { format!("{}, and the same happened again", first.clause) };
    };

    let more = if others.any(|third| !is_alike(third, second)) { ", among other causes" } else { "" };
    format!("{}; also, {}{more}", first.clause, second.clause)
}
