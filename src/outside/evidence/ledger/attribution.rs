//! Decides which *delivery*, or arrival of a request at the service, caused each rise in the service's total.
//!
//! For example, task A has an effect already. Its retry runs beside task B's first request, both succeed, and the total
//! rises by one. B gets the effect, because a duplicate is reported only if no other explanation is left. That is
//! marked as a guess, and `misattribution` later checks whether it could hide a duplicate.
//!
//! The deliveries between two counts of an idle service are a *batch*. Their effects are assigned in two steps:
//!
//! 1. When a delivery finishes, it gets an effect at once if it is the clear cause. Otherwise it becomes a candidate.
//! 2. When the batch closes, each remaining effect goes to the candidate with the best [`Claim`].
//!
//! Each task has an *account* of its effects. This file also leaves these facts for the verdict:
//!
//! | Field | Set if | Consequence |
//! |---|---|---|
//! | `overlaps_other_task` | the delivery shared its batch with another task | its effect may be credited elsewhere |
//! | `has_guessed_effect` | the task got an effect that another may have caused | it may be a hidden duplicate |
//! | `had_success_without_effect` | the task succeeded, but got no effect in that batch | a later guess is suspect |

use std::collections::{HashMap, HashSet, VecDeque};

use super::effects::Cause;
use super::{Delivery, DeliveryId, Effect, Ledger, ReturnedObject};
use crate::evidence::{Doubt, Fingerprint, Outcome, Remark};

/// The most effects taken from one count. A total that jumps further is not counting rows.
const GROWTH_MAX: u64 = 10_000;
/// The usual sizes of one page of a paginated list, other than multiples of five.
const PAGE_SIZES: [u64; 8] = [12, 16, 24, 32, 48, 64, 128, 256];

#[derive(Debug, Default)]
pub(super) struct Attribution {
    /// The latest count. `None` before the first.
    total: Option<u64>,
    /// Counted effects that no delivery has yet.
    unassigned_effects: u64,
    /// The first delivery of the current batch.
    pub batch_start: DeliveryId,
    pub batch_has_several_tasks: bool,
    /// Whether the service has been seen to write after responding.
    pub service_writes_late: bool,
    /// The finished deliveries without an effect, in one queue for each [`Claim::rank`].
    candidates: [VecDeque<DeliveryId>; Claim::RANKS],
    /// The candidates to rank again when their endpoint, such as `PUT /orders/ID`, gets its first effect.
    awaiting_endpoint_effect: HashMap<Fingerprint, Vec<DeliveryId>>,
    /// The endpoints with an effect that is no guess. The ledger's `writing_endpoints` includes the guesses.
    pub proven_writing_endpoints: HashSet<Fingerprint>,
}

impl Attribution {
    /// Whether only one task can have raised the total: no other is in the batch, and no earlier one may still write.
    const fn is_task_alone(&self) -> bool {
        !self.batch_has_several_tasks && !self.service_writes_late
    }
}

/// How well a delivery explains an effect, best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Claim {
    /// Its task has no effect, and the service reported success or accepted it.
    FirstSuccess,
    /// Its task has no effect, and it ended ambiguously.
    AmbiguousError,
    /// Its task has an effect, but its response names a second object.
    NewObject,
    /// Its task has an effect, and it ran while the total grew or the service has queued it.
    Repeat,
    /// It ran while the total grew, although its response denies an effect.
    DeniedByResponse,
    /// It succeeded in an earlier batch and its endpoint has never had an effect, as with a login.
    LikelyRead,
    /// Its task has an effect, and it finished in an earlier batch.
    OldRepeat,
    /// It has an effect already, or cannot be the cause.
    RuledOut,
}

impl Claim {
    /// The number of claims other than `RuledOut`.
    const RANKS: usize = Self::RuledOut.rank();

    /// The best claim has rank 0.
    const fn rank(self) -> usize {
        self as usize
    }
}

impl Ledger {
    /// Records the service's total between deliveries. The first one is the baseline.
    pub fn record_count(&mut self, total: u64) -> Vec<Effect> {
        self.update_total(total);
        if self.is_idle() {
            // Growth while no delivery is running is taken for a write that came after its response.
            self.attribution.service_writes_late |= self.attribution.unassigned_effects > 0;
            self.close_batch();
        }
        std::mem::take(&mut self.new_effects)
    }

    pub(super) fn join_batch(&mut self, id: DeliveryId) {
        self.attribution.batch_has_several_tasks |=
            self.deliveries[self.attribution.batch_start].task != self.deliveries[id].task;
    }

    /// Assigns effects after a delivery has finished. `total` is `None` if the service was not counted then.
    pub(super) fn attribute_after_delivery(&mut self, id: DeliveryId, total: Option<u64>) {
        let Delivery { task, response, .. } = self.deliveries[id];
        self.attribution.service_writes_late |= response.outcome == Outcome::Accepted;
        if let Some(total) = total {
            self.update_total(total);
        }

        if self.attribution.unassigned_effects > 0 && self.is_clear_cause(id) {
            self.assign(id);
        } else {
            self.enqueue(id);
            let endpoint = self.endpoint(task);
            if !self.writing_endpoints.contains(&endpoint) {
                self.attribution.awaiting_endpoint_effect.entry(endpoint).or_default().push(id);
            }
        }

        if self.is_idle() && total.is_some() {
            self.close_batch();
        }
    }

    fn is_clear_cause(&self, id: DeliveryId) -> bool {
        let Delivery { task, call, response, returned_object, .. } = self.deliveries[id];
        if response.outcome != Outcome::Success {
            return false;
        }

        let is_alone = self.attribution.is_task_alone();
        if self.claim(id) == Claim::FirstSuccess {
            // A login also succeeds while another task writes, so an overlapping request must be known to write.
            return is_alone || self.endpoint_writes(task);
        }

        // With `--expect`, a repeat can be a clear cause too. Suppose that task A timed out without an effect, and task
        // B then takes effect twice. As a candidate, B's `Repeat` would lose to A's `AmbiguousError`. Each task would
        // have one effect, and `--expect 2` would wrongly pass. So the repeat gets the effect at once, unless its
        // response or its key suggests that the service deduplicated it.
        let may_be_deduplicated = match returned_object {
            ReturnedObject::New => false,
            ReturnedObject::Unknown => self.tasks.calls[call].has_same_key,
            ReturnedObject::Same | ReturnedObject::OfOtherTask => true,
        };
        self.has_stated_total() && is_alone && !may_be_deduplicated
    }

    fn update_total(&mut self, total: u64) {
        let before = self.attribution.total.replace(total).unwrap_or(total);
        if total < before {
            self.doubts.insert(Doubt::CountFell);
        }
        // Growth before the first delivery cannot be this run's.
        if !self.deliveries.is_empty() {
            self.attribution.unassigned_effects += total.saturating_sub(before).min(GROWTH_MAX);
        }
    }

    /// Assigns all remaining effects and closes the batch.
    fn close_batch(&mut self) {
        while self.attribution.unassigned_effects > 0 {
            if let Some(candidate) = self.lone_bulk_write().or_else(|| self.take_best_candidate()) {
                self.assign(candidate);
                continue;
            }

            let is_batch_empty = self.attribution.batch_start == self.deliveries.len();
            if is_batch_empty {
                self.remarks.insert(Remark::UnexplainedEffect);
            }
            // No candidate is left, so assume that the latest request with an effect had several. If none has an
            // effect, take the latest request. One exists, because growth before the first delivery is ignored.
            let last_with_effect = self.deliveries.iter().rposition(|delivery| delivery.effects > 0);
            self.assign(last_with_effect.unwrap_or(self.deliveries.len() - 1));
        }

        for delivery in &mut self.deliveries[self.attribution.batch_start..] {
            delivery.overlaps_other_task = self.attribution.batch_has_several_tasks;
            let account = &mut self.accounts[delivery.task];
            account.had_success_without_effect |= account.effects == 0 && delivery.response.outcome == Outcome::Success;
        }
        self.attribution.batch_start = self.deliveries.len();
        self.attribution.batch_has_several_tasks = false;
    }

    /// The batch's only delivery, if it should get all remaining effects because requests write several rows. Suppose
    /// that task A was lost, and task B then adds two rows. If A got one of them, `--expect` would miss the loss.
    fn lone_bulk_write(&self) -> Option<DeliveryId> {
        let Attribution { batch_start, service_writes_late, .. } = self.attribution;
        let [only] = &self.deliveries[batch_start..] else { return None };
        let is_bulk = only.effects > 0 && self.doubts.contains(&Doubt::SeveralEffects);
        (self.has_stated_total() && is_bulk && !service_writes_late).then_some(batch_start)
    }

    /// Takes the delivery with the best claim. A claim can weaken while it waits, as when another delivery of the same
    /// task gets an effect. Such a candidate moves to a later queue.
    fn take_best_candidate(&mut self) -> Option<DeliveryId> {
        for rank in 0..Claim::RANKS {
            while let Some(id) = self.attribution.candidates[rank].pop_front() {
                let claim_still_holds = self.claim(id).rank() <= rank;
                if claim_still_holds {
                    return Some(id);
                }
                self.enqueue(id);
            }
        }
        None
    }

    fn enqueue(&mut self, id: DeliveryId) {
        let claim = self.claim(id);
        if claim != Claim::RuledOut {
            self.attribution.candidates[claim.rank()].push_back(id);
        }
    }

    fn claim(&self, id: DeliveryId) -> Claim {
        let delivery = &self.deliveries[id];
        let outcome = delivery.response.outcome;
        let is_in_current_batch = id >= self.attribution.batch_start;
        if delivery.effects > 0 {
            return Claim::RuledOut;
        }

        // If task B reuses task A's key and receives A's response, the service has only replayed that response.
        let got_other_tasks_replay =
            delivery.returned_object == ReturnedObject::OfOtherTask && self.tasks.shares_key(delivery.task);
        if !delivery.may_have_uncredited_effect() || got_other_tasks_replay {
            return if is_in_current_batch { Claim::DeniedByResponse } else { Claim::RuledOut };
        }

        let is_queued_by_service = outcome == Outcome::Accepted;
        if self.has_effect(delivery.task) {
            if delivery.returned_object == ReturnedObject::New {
                return Claim::NewObject;
            }
            return if is_in_current_batch || is_queued_by_service { Claim::Repeat } else { Claim::OldRepeat };
        }

        if outcome == Outcome::Ambiguous {
            Claim::AmbiguousError
        } else if is_in_current_batch || is_queued_by_service || self.endpoint_writes(delivery.task) {
            Claim::FirstSuccess
        } else {
            Claim::LikelyRead
        }
    }

    /// Credits one counted effect to a delivery, and records whether that is a guess.
    fn assign(&mut self, id: DeliveryId) {
        let Delivery { task, response, .. } = self.deliveries[id];
        let endpoint = self.endpoint(task);
        let is_alone = self.attribution.is_task_alone();

        // If the claim is weak, what looks like this task's first effect may be another task's second.
        let may_be_other_tasks_duplicate = match self.claim(id) {
            // A login is about to get the effect, although another endpoint is known to write.
            Claim::LikelyRead => !self.writing_endpoints.is_empty(),
            // A rejected or replayed request is about to get the effect, although another task may have written.
            Claim::DeniedByResponse => !is_alone,
            _ => false,
        };
        if may_be_other_tasks_duplicate && !self.has_effect(task) {
            self.doubts.insert(Doubt::Attribution);
        }

        let is_in_current_batch = id >= self.attribution.batch_start;
        if is_in_current_batch && is_alone {
            self.attribution.proven_writing_endpoints.insert(endpoint);
        } else {
            self.accounts[task].has_guessed_effect = true;
        }

        let account = &mut self.accounts[task];
        account.is_confirmed |= is_in_current_batch && response.outcome == Outcome::Success;
        self.attribution.unassigned_effects -= 1;
        self.credit_effect(id, Cause::ThisDelivery);

        // The endpoint is now known to write, so its other deliveries may have a better claim than before.
        for waiting in self.attribution.awaiting_endpoint_effect.remove(&endpoint).unwrap_or_default() {
            self.enqueue(waiting);
        }
    }

    pub const fn has_baseline(&self) -> bool {
        self.attribution.total.is_some()
    }

    /// The count, if it seems to cover only the first page of a list: it is a usual page size, such as 20, and did not
    /// grow for a write that the service confirmed.
    pub(crate) fn count_stuck_at_page_size(&self) -> Option<u64> {
        let total = self.attribution.total?;
        let is_page_size = total > 0 && (total.is_multiple_of(5) || PAGE_SIZES.contains(&total));
        if !is_page_size {
            return None;
        }

        // A login also succeeds without an effect. So a success is only taken for a write if it names an object, or if
        // no task failed, because the failed task may have been the real write.
        let has_no_failed_task = self.is_fully_acknowledged();
        let has_uncounted_write = self.deliveries.iter().any(|delivery| {
            let names_object = delivery.response.status == Some(201) || delivery.response.id_and_body().is_some();
            let succeeded_without_effect = delivery.claims_own_effect() && !self.has_effect(delivery.task);
            succeeded_without_effect && (names_object || has_no_failed_task)
        });
        has_uncounted_write.then_some(total)
    }

    /// Whether a delivery may still take effect, so that the final count should wait.
    pub fn may_grow(&self) -> bool {
        let may_still_write = |delivery: &Delivery| {
            delivery.may_have_uncredited_effect() || delivery.response.outcome == Outcome::Ambiguous
        };
        self.attribution.service_writes_late || self.deliveries.iter().any(may_still_write)
    }

    /// Whether any delivery has had no effect so far, so that an effect that lags may still be its own.
    pub(crate) fn has_delivery_without_effect(&self) -> bool {
        self.deliveries.iter().any(|delivery| delivery.effects == 0)
    }

    /// Whether a delivery was accepted and has not taken effect.
    pub fn has_queued_work(&self) -> bool {
        self.deliveries.iter().any(|delivery| delivery.effects == 0 && delivery.response.outcome == Outcome::Accepted)
    }

    /// Whether a delivery got no response, or a timeout, and has not taken effect, so that its handler may still be
    /// running.
    pub fn has_unanswered_work(&self) -> bool {
        self.deliveries.iter().any(|delivery| delivery.effects == 0 && delivery.response.is_timeout())
    }
}

impl Delivery {
    /// Whether it succeeded, and its response is neither marked as a replay nor equal to an earlier one.
    pub(super) fn claims_own_effect(&self) -> bool {
        self.response.outcome == Outcome::Success
            && !matches!(self.returned_object, ReturnedObject::Same | ReturnedObject::OfOtherTask)
    }

    /// Whether it has no known effect, and its response does not rule one out.
    pub(super) fn may_have_uncredited_effect(&self) -> bool {
        self.effects == 0 && !matches!(self.response.outcome, Outcome::Replay | Outcome::Rejected | Outcome::Interim)
    }
}
