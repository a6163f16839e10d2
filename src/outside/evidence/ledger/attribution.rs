//! Attributes growth of the service's total to deliveries.
//!
//! A total does not say whose effect it counts. Growth during a single task's deliveries is that task's. Otherwise
//! every task gets one effect before any gets two, so a duplicate is reported only if no other explanation is left.
//! Such guesses are marked, and the assessment checks whether another guess would change the verdict.
//!
//! A *delivery* is one arrival of a request at the service. A *batch* is the deliveries between two counts of an idle
//! service, and is *mixed* if they belong to several tasks. A *stated total* is the number that the user passed as
//! `--expect`. An *operation* here is a route without its ids, so `PUT /orders/1` and `PUT /orders/2` are one.

use std::collections::{HashMap, HashSet, VecDeque};

use super::{Delivery, DeliveryId, Effect, Ledger, Relation};
use crate::evidence::{Doubt, Fingerprint, Outcome, Remark};

/// The most effects taken from one count. A total that jumps further is no row count.
const GROWTH_MAX: u64 = 10_000;
/// The usual sizes of a page, other than multiples of five.
const PAGE_SIZES: [u64; 8] = [12, 16, 24, 32, 48, 64, 128, 256];

#[derive(Debug, Default)]
pub(super) struct Attribution {
    /// The latest count. `None` before the first.
    total: Option<u64>,
    /// Counted effects that no delivery has yet.
    unassigned: u64,
    /// The first delivery since the service was last idle and counted.
    pub batch_start: DeliveryId,
    /// Whether that batch has deliveries of several tasks.
    pub is_mixed: bool,
    /// Whether the service has been seen to write after responding.
    pub is_asynchronous: bool,
    /// Finished deliveries without an effect, one queue per [`Claim`]. An entry moves when its claim has weakened.
    candidates: [VecDeque<DeliveryId>; Claim::None as usize],
    /// Successes of operations not yet known to write. Their claim strengthens once that is known.
    unproven: HashMap<Fingerprint, Vec<DeliveryId>>,
    /// The operations that had an effect which no other task could have caused.
    pub proven_writers: HashSet<Fingerprint>,
}

/// How well a delivery explains an effect, best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Claim {
    /// Its task has no effect, and the service reported success or accepted it.
    Promised,
    /// Its task has no effect, and it ended ambiguously.
    Possible,
    /// Its response names a second object.
    NewObject,
    /// A repeat that ran while the total grew, or that is queued.
    Repeat,
    /// It ran while the total grew, although its response denies an effect.
    Coincident,
    /// It succeeded earlier without an effect, like a login.
    Unproven,
    /// A repeat that finished earlier.
    OldRepeat,
    None,
}

impl Ledger {
    /// Records the service's total between deliveries. The first one is the baseline.
    pub fn record_count(&mut self, total: u64) -> Vec<Effect> {
        self.update_total(total);
        if self.is_idle() {
            self.attribution.is_asynchronous |= self.attribution.unassigned > 0;
            self.distribute();
        }
        std::mem::take(&mut self.new_effects)
    }

    pub const fn has_baseline(&self) -> bool {
        self.attribution.total.is_some()
    }

    /// The count, if it seems to cover only the first page of a list: it is a usual page size, such as 20, and did not
    /// grow for a write that the service confirmed.
    pub(crate) fn full_page(&self) -> Option<u64> {
        let total = self.attribution.total?;
        let is_page_size = total > 0 && (total.is_multiple_of(5) || PAGE_SIZES.contains(&total));
        if !is_page_size {
            return None;
        }

        // A login succeeds without an effect too. That explains nothing if the write after it failed.
        let is_acknowledged = self.is_fully_acknowledged();
        let is_uncounted_write = |delivery: &Delivery| {
            let names_object = delivery.response.status == Some(201) || delivery.response.identified_body().is_some();
            delivery.claims_own_effect()
                && self.accounts[delivery.task].effects == 0
                && (names_object || is_acknowledged)
        };
        self.deliveries.iter().any(is_uncounted_write).then_some(total)
    }

    /// Whether a delivery may still take effect, so that the final count should wait.
    pub fn may_grow(&self) -> bool {
        let is_open =
            |delivery: &Delivery| delivery.may_hide_effect() || delivery.response.outcome == Outcome::Ambiguous;
        self.attribution.is_asynchronous || self.deliveries.iter().any(is_open)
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

    pub(super) fn join_batch(&mut self, id: DeliveryId) {
        self.attribution.is_mixed |= self.deliveries[self.attribution.batch_start].task != self.deliveries[id].task;
    }

    pub(super) fn attribute_after(&mut self, id: DeliveryId, total: Option<u64>) {
        let Delivery { task, response, .. } = self.deliveries[id];
        self.attribution.is_asynchronous |= response.outcome == Outcome::Accepted;
        if let Some(total) = total {
            self.update_total(total);
        }

        // A clear cause is credited at once. Any other delivery competes for what is left when the batch closes.
        let is_first_success = response.outcome == Outcome::Success && self.claim(id) == Claim::Promised;
        let is_cause = (is_first_success && !self.may_be_bystander(task)) || self.is_lone_repeat(id);
        if is_cause && self.attribution.unassigned > 0 {
            self.assign(id);
        } else {
            self.enqueue(id);
            let operation = self.operation(task);
            if !self.writers.contains(&operation) {
                self.attribution.unproven.entry(operation).or_default().push(id);
            }
        }

        if self.is_idle() && total.is_some() {
            self.distribute();
        }
    }

    /// Whether a successful repeat ran alone, with no sign that it was deduplicated. Under a stated total, an effect
    /// that it coincides with must not be credited to an earlier task, or the duplicate would hide that task's loss.
    fn is_lone_repeat(&self, id: DeliveryId) -> bool {
        let Delivery { call, response, relation, .. } = self.deliveries[id];
        let Attribution { is_mixed, is_asynchronous, .. } = self.attribution;
        let looks_new =
            relation == Relation::NewObject || (relation == Relation::Unknown && !self.tasks.calls[call].has_same_key);
        let is_alone = !is_mixed && !is_asynchronous;
        self.has_stated_total() && is_alone && looks_new && response.outcome == Outcome::Success
    }

    /// Whether a task may have only overlapped with the one that wrote.
    fn may_be_bystander(&self, task: usize) -> bool {
        let Attribution { is_mixed, is_asynchronous, .. } = self.attribution;
        (is_mixed || is_asynchronous) && !self.is_writer(task)
    }

    fn update_total(&mut self, total: u64) {
        let before = self.attribution.total.replace(total).unwrap_or(total);
        if total < before {
            self.doubts.insert(Doubt::CountFell);
        }
        // Growth before the first delivery cannot be this run's.
        if !self.deliveries.is_empty() {
            self.attribution.unassigned += total.saturating_sub(before).min(GROWTH_MAX);
        }
    }

    /// Assigns all remaining effects and closes the batch.
    fn distribute(&mut self) {
        while self.attribution.unassigned > 0 {
            if let Some(candidate) = self.lone_bulk_write().or_else(|| self.best_candidate()) {
                self.assign(candidate);
                continue;
            }

            let is_batch_empty = self.attribution.batch_start == self.deliveries.len();
            if is_batch_empty {
                self.remarks.insert(Remark::UnexplainedEffect);
            }
            // No candidate is left, so some request had several effects.
            let last_effective = self.deliveries.iter().rposition(|delivery| delivery.effects > 0);
            self.assign(last_effective.unwrap_or(self.deliveries.len() - 1));
        }

        for delivery in &mut self.deliveries[self.attribution.batch_start..] {
            delivery.overlaps = self.attribution.is_mixed;
            let account = &mut self.accounts[delivery.task];
            account.has_empty_success |= account.effects == 0 && delivery.response.outcome == Outcome::Success;
        }
        self.attribution.batch_start = self.deliveries.len();
        self.attribution.is_mixed = false;
    }

    /// The only delivery of this batch, if it took effect and requests are known to write several rows. Under a stated
    /// total, its further rows must not be credited to an earlier task, or they would hide that task's loss.
    fn lone_bulk_write(&self) -> Option<DeliveryId> {
        let Attribution { batch_start, is_asynchronous, .. } = self.attribution;
        let [only] = &self.deliveries[batch_start..] else { return None };
        let is_bulk = only.effects > 0 && self.doubts.contains(&Doubt::SeveralEffects);
        (self.has_stated_total() && is_bulk && !is_asynchronous).then_some(batch_start)
    }

    /// Takes the delivery with the best claim. One whose claim has weakened moves to a later queue instead.
    fn best_candidate(&mut self) -> Option<DeliveryId> {
        for queue in 0..self.attribution.candidates.len() {
            while let Some(id) = self.attribution.candidates[queue].pop_front() {
                if self.claim(id) as usize <= queue {
                    return Some(id);
                }
                self.enqueue(id);
            }
        }
        None
    }

    fn enqueue(&mut self, id: DeliveryId) {
        let claim = self.claim(id);
        if let Some(queue) = self.attribution.candidates.get_mut(claim as usize) {
            queue.push_back(id);
        }
    }

    fn claim(&self, id: DeliveryId) -> Claim {
        let delivery = &self.deliveries[id];
        let outcome = delivery.response.outcome;
        let is_current = id >= self.attribution.batch_start;
        if delivery.effects > 0 {
            return Claim::None;
        }
        // It got another task's response under a shared key, so the service replayed instead of writing.
        let is_misdirected = delivery.relation == Relation::Foreign && self.tasks.shares_key(delivery.task);
        if !delivery.may_hide_effect() || is_misdirected {
            return if is_current { Claim::Coincident } else { Claim::None };
        }

        let is_queued = outcome == Outcome::Accepted;
        if self.accounts[delivery.task].effects > 0 {
            if delivery.relation == Relation::NewObject {
                return Claim::NewObject;
            }
            return if is_current || is_queued { Claim::Repeat } else { Claim::OldRepeat };
        }

        if outcome == Outcome::Ambiguous {
            Claim::Possible
        } else if is_current || is_queued || self.is_writer(delivery.task) {
            Claim::Promised
        } else {
            Claim::Unproven
        }
    }

    /// Credits one counted effect to a delivery, and records whether that is a guess.
    fn assign(&mut self, id: DeliveryId) {
        let Delivery { task, response, .. } = self.deliveries[id];
        let operation = self.operation(task);
        let Attribution { batch_start, is_mixed, is_asynchronous, .. } = self.attribution;
        // With so weak a claim, this task's first effect may really be another task's duplicate.
        let may_be_anothers_second = match self.claim(id) {
            Claim::Unproven => !self.writers.is_empty(),
            Claim::Coincident => is_mixed || is_asynchronous,
            _ => false,
        };
        if may_be_anothers_second && self.accounts[task].effects == 0 {
            self.doubts.insert(Doubt::Attribution);
        }

        if id >= batch_start && !is_mixed && !is_asynchronous {
            self.attribution.proven_writers.insert(operation);
        } else {
            self.accounts[task].is_guessed = true;
        }

        let account = &mut self.accounts[task];
        account.is_confirmed |= id >= batch_start && response.outcome == Outcome::Success;
        self.attribution.unassigned -= 1;
        let is_earlier = false;
        self.commit(id, is_earlier);

        for waiting in self.attribution.unproven.remove(&operation).unwrap_or_default() {
            self.enqueue(waiting);
        }
    }
}

impl Delivery {
    /// Whether it succeeded, and its response is neither marked as a replay nor equal to an earlier one.
    pub(super) fn claims_own_effect(&self) -> bool {
        self.response.outcome == Outcome::Success && !matches!(self.relation, Relation::Repeat | Relation::Foreign)
    }

    /// Whether it has no known effect, and its response does not rule one out.
    pub(super) fn may_hide_effect(&self) -> bool {
        self.effects == 0 && !matches!(self.response.outcome, Outcome::Replay | Outcome::Rejected | Outcome::Interim)
    }
}
