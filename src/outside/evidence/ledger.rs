//! Follows a run and decides which request caused which effect.
//!
//! A *call* is a request that the client sends; calls are indexed from 0 in sending order. A *delivery* is a call, or a
//! copy of one, reaching the service. A *task* is one intended operation, and its *account* holds the deliveries and
//! effects of all its calls. A *doubt* is a reason why the evidence may mislead, and makes a verdict unknown.
//!
//! A task is *effective* if it has an effect, and *acknowledged* if its client received a success. An effect is
//! *unseen* if its task is not acknowledged. A *batch* is the deliveries between two counts of an idle service.
//!
//! # Example
//!
//! A client orders a book, gets no response, and retries without a key. The lab counts the service's rows:
//!
//! 1. Call 0 is sent, and starts task 0. Its delivery ends, and the count has risen by one. Nothing else was in flight,
//!    so the effect belongs to that delivery.
//! 2. Call 1 has the same route and payload, so it joins task 0. The count rises again.
//! 3. The account of task 0 now has two effects, and the verdict is a duplicate.
//!
//! If another task's delivery had been running in step 2, the effect could have been either's. The ledger would then
//! guess, mark the account as guessed, and raise a doubt if the guess matters for the verdict.

mod at_most_once;
mod attribution;
mod coverage;
mod expectation;
mod groupings;
mod hidden_loss;
#[cfg(test)]
mod interleavings;
mod judgement;
mod links;
mod lost_tasks;
mod misattribution;
mod responses;
mod retries;
mod writes;

use std::collections::{BTreeSet, HashMap, HashSet};

use self::attribution::Attribution;
use self::retries::ChangedRetries;
pub(crate) use self::retries::{ChangedRetry, Names};
pub(crate) use self::writes::Prelude;
use super::assessment::{Doubt, Expectation, Remark};
use super::identity::Identity;
use super::payload::Fingerprint;
use super::response::{Outcome, Response};
use super::tasks::Tasks;

/// How effects become known.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Counting {
    /// Each is reported with its call, through [`Ledger::record_effect`].
    #[default]
    PerCall,
    /// The service's total is sampled, through [`Ledger::record_count`] and [`Ledger::finish_delivery`].
    Total,
    /// They are inferred from responses.
    Responses,
}

/// Deliveries are indexed from 0 in the order in which they start.
pub type DeliveryId = usize;

/// An effect that has been attributed to a delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Effect {
    pub delivery: DeliveryId,
    /// Whether it happened unseen, before this delivery's replay revealed it.
    pub is_earlier: bool,
    /// Whether it is a further item of a bulk request, and so no duplicate of its task's other effects.
    pub(crate) is_item: bool,
}

#[derive(Debug)]
struct Delivery {
    call: usize,
    task: usize,
    /// Ambiguous until the response arrives.
    response: Response,
    relation: Relation,
    effects: u32,
    /// The first delivery since the service was last idle and counted.
    batch: DeliveryId,
    /// Whether another task's delivery ran between the same two idle counts.
    overlaps: bool,
}

/// How a response relates to the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Relation {
    Unknown,
    /// It repeats an earlier response to its own task.
    Repeat,
    /// It names another object than the earlier responses to its task did.
    NewObject,
    /// It repeats the response to another task.
    Foreign,
}

/// The service's side of one task.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
struct Account {
    effects: u32,
    /// The first delivery with an effect.
    first_effect: Option<DeliveryId>,
    /// Whether it took effect again, other than for a further item of a bulk request.
    is_duplicated: bool,
    /// Whether one of its calls or keys took effect twice.
    has_repeated_origin: bool,
    deliveries: Vec<DeliveryId>,
    /// The first delivery that succeeded or was accepted.
    first_success: Option<DeliveryId>,
    /// Whether one of its effects could have been another task's.
    is_guessed: bool,
    /// Whether the service reported success when an effect had been counted.
    is_confirmed: bool,
    /// Whether the service reported success, and the next count showed no effect of this task.
    has_empty_success: bool,
}

/// The tasks and effects of one run. Time and memory are proportional to the number of calls.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub struct Ledger {
    counting: Counting,
    tasks: Tasks,
    changed_retries: ChangedRetries,
    accounts: Vec<Account>,
    deliveries: Vec<Delivery>,
    in_flight: usize,
    total_effects: usize,
    attribution: Attribution,
    /// The objects that responses have named, per task.
    objects: HashSet<(usize, Fingerprint)>,
    /// The task that first received each response body with an id.
    recipients: HashMap<Fingerprint, usize>,
    /// The keys under which each task has taken effect.
    effective_keys: HashSet<(usize, Fingerprint)>,
    /// The operations known to write. Here that means routes without their ids, such as `PUT /orders/ID`.
    writers: HashSet<Fingerprint>,
    /// The caller, key, route and payload of each task that took effect in an earlier run against the same service.
    earlier: HashSet<Fingerprint>,
    /// The calls with an effect.
    effective_calls: HashSet<usize>,
    /// For each delivered call, whether any delivery got further than a rejection or a request for input.
    reached_handler: HashMap<usize, bool>,
    expectation: Option<Expectation>,
    /// Whether the lab refused a write that no later call can make up for.
    has_dropped_write: bool,
    /// Whether the lab refused an invalid write, and no call has followed.
    has_invalid_write: bool,
    /// How the lab itself may have kept a task from taking effect, such as by a slow count.
    interference: Option<Doubt>,
    has_client_failed: bool,
    /// Whether a request with a list has taken effect. Its other items may be counted later.
    has_bulk_effect: bool,
    /// Whether the time of `--settle` has passed, so that no further effects are expected.
    is_settled: bool,
    new_effects: Vec<Effect>,
    doubts: BTreeSet<Doubt>,
    remarks: BTreeSet<Remark>,
}

/// How many tasks of earlier runs are remembered.
const EARLIER_MAX: usize = 1_000_000;

impl Ledger {
    pub fn new(counting: Counting) -> Self {
        Self { counting, ..Self::default() }
    }

    /// An empty ledger for the next run against the same service, which still knows this run's keys.
    pub fn next_run(mut self) -> Self {
        let effective = self.tasks.all.iter().zip(&self.accounts).filter(|(_, account)| account.effects > 0);
        let free_slots = EARLIER_MAX.saturating_sub(self.earlier.len());
        self.earlier.extend(effective.take(free_slots).map(|(task, _)| across_runs(&task.identity)));
        Self { earlier: self.earlier, ..Self::new(self.counting) }
    }

    /// Sets how many effects the run should have. Call it before the first call.
    pub(crate) const fn expect(&mut self, expectation: Option<Expectation>) {
        self.expectation = expectation;
        self.tasks.may_be_identical = matches!(expectation, Some(Expectation::Stated(2..)));
    }

    pub(crate) const fn expectation(&self) -> Option<Expectation> {
        self.expectation
    }

    /// Whether any call had the field that the user named.
    pub fn has_named_task(&self) -> bool {
        self.tasks.all.iter().any(|task| task.identity.is_named_by_user())
    }

    /// Adds the next call and returns the index of its task.
    pub fn add_call(&mut self, identity: &Identity) -> usize {
        self.has_invalid_write = false;
        let task = self.tasks.add_call(identity);
        if task == self.accounts.len() {
            self.accounts.push(Account::default());
            self.changed_retries.add(task, &self.tasks.all);
        }
        task
    }

    /// Records that the client received a success, or else an error, a timeout or a reset.
    pub fn end_call(&mut self, call: usize, succeeded: bool) {
        self.tasks.end_call(call, succeeded);
    }

    /// Records that the client received a rejection.
    pub(crate) fn reject_call(&mut self, call: usize) {
        self.tasks.reject_call(call);
    }

    /// Records a write that the lab could not take, whatever its content.
    pub(crate) const fn record_dropped_write(&mut self) {
        self.has_dropped_write = true;
    }

    /// Records a write that the mock found invalid. The next call may be its correction.
    pub(crate) const fn record_invalid_write(&mut self) {
        self.has_invalid_write = true;
    }

    /// Records that the lab's own behaviour may have kept a task from taking effect.
    pub(crate) const fn record_interference(&mut self, doubt: Doubt) {
        self.interference = Some(doubt);
    }

    /// Records that the client reported something other than success.
    pub(crate) const fn mark_client_failed(&mut self) {
        self.has_client_failed = true;
    }

    /// Records that a fault touched a call.
    pub fn mark_tested(&mut self, call: usize) {
        // A fault in a round that only asks for input or credentials has not tested the write.
        if self.reached_handler.get(&call) != Some(&false) || self.was_overtaken_by_retry(call) {
            self.tasks.all[self.tasks.calls[call].task].is_tested = true;
        }
    }

    /// Whether a call was rejected after its own retry had taken effect, as a service with a unique field does.
    fn was_overtaken_by_retry(&self, call: usize) -> bool {
        let task = self.tasks.calls[call].task;
        let mut deliveries = self.accounts[task].deliveries.iter().map(|id| (*id, &self.deliveries[*id]));
        let Some((arrival, late)) = deliveries.find(|(_, delivery)| delivery.call == call) else { return false };
        let is_challenge =
            late.response.outcome == Outcome::Interim || matches!(late.response.status, Some(401 | 403 | 407 | 429));

        // A retry with a new clock reading is a task of its own.
        let step = self.tasks.all[task].identity.step();
        let next = self.tasks.all.get(task + 1).filter(|next| next.identity.step() == step).map(|_| task + 1);
        let mut effects = [task].into_iter().chain(next).filter_map(|task| self.accounts[task].first_effect);
        !is_challenge && effects.any(|id| id < arrival && self.deliveries[id].call > call)
    }

    /// Records that the user's settling time has passed, so that no further effects are expected.
    pub const fn mark_settled(&mut self) {
        self.is_settled = true;
    }

    /// Records an effect that is known to belong to a call.
    pub fn record_effect(&mut self, call: usize) {
        let may_be_duplicate = true;
        self.add_effect(call, may_be_duplicate);
    }

    /// Records that a call is about to be sent to the service.
    pub fn start_delivery(&mut self, call: usize) -> DeliveryId {
        let id = self.deliveries.len();
        let task = self.tasks.calls[call].task;
        let response = Response::new(Outcome::Ambiguous);
        self.deliveries.push(Delivery {
            call,
            task,
            response,
            relation: Relation::Unknown,
            effects: 0,
            batch: self.attribution.batch_start,
            overlaps: false,
        });
        self.accounts[task].deliveries.push(id);
        self.join_batch(id);
        self.in_flight += 1;
        id
    }

    /// Records a delivery's response, and the service's total if it was counted afterwards.
    pub fn finish_delivery(&mut self, id: DeliveryId, response: Response, total: Option<u64>) -> Vec<Effect> {
        self.in_flight -= 1;
        let response = self.check_conflict(id, response);
        self.deliveries[id].response = response;
        self.deliveries[id].relation = self.relate(id);
        let has_reached_handler = !matches!(response.outcome, Outcome::Interim | Outcome::Rejected);
        *self.reached_handler.entry(self.deliveries[id].call).or_default() |= has_reached_handler;

        match self.counting {
            Counting::Total => self.attribute_after(id, total),
            Counting::Responses => self.infer_effect(id),
            Counting::PerCall => {}
        }
        self.infer_earlier_effect(id);

        let account = &mut self.accounts[self.deliveries[id].task];
        // A replayed 202 only shows that the work was queued.
        let is_done = matches!(response.outcome, Outcome::Success | Outcome::Replay) && response.status != Some(202);
        account.is_confirmed |= is_done && account.effects > 0;
        std::mem::take(&mut self.new_effects)
    }

    /// Records the response that a client fetched for a call after its stream had broken.
    pub(crate) fn resume_call(&mut self, call: usize, response: Response) -> Vec<Effect> {
        if response.outcome.looks_successful() {
            self.tasks.acknowledge(call);
        }
        let deliveries = &self.accounts[self.tasks.calls[call].task].deliveries;
        let original = deliveries.iter().copied().find(|id| self.deliveries[*id].call == call);
        if let Some(id) = original.filter(|id| self.deliveries[*id].response.is_timeout()) {
            self.deliveries[id].response = response;
            self.deliveries[id].relation = self.relate(id);
            if self.counting == Counting::Responses {
                self.infer_effect(id);
            }
            self.infer_earlier_effect(id);
        }
        std::mem::take(&mut self.new_effects)
    }

    /// Whether the service is handling no delivery.
    pub const fn is_idle(&self) -> bool {
        self.in_flight == 0
    }

    /// Whether a finished delivery was deduplicated: it repeats its task's result and had no effect of its own.
    pub fn is_replay(&self, id: DeliveryId) -> bool {
        let delivery = &self.deliveries[id];
        let is_shown_by_count = self.counting == Counting::Total && delivery.relation == Relation::Repeat;
        delivery.response.outcome == Outcome::Replay || (is_shown_by_count && delivery.effects == 0)
    }

    /// Credits a delivery with one effect. `is_earlier` means that it only revealed the effect, by getting a replay.
    fn commit(&mut self, id: DeliveryId, is_earlier: bool) {
        let Delivery { call, task, .. } = self.deliveries[id];
        let is_item = self.may_be_item(id);
        if is_item {
            self.doubts.insert(Doubt::SeveralEffects);
        }
        self.has_bulk_effect |= self.items(task) > 1;
        self.deliveries[id].effects += 1;
        self.accounts[task].first_effect.get_or_insert(id);
        self.add_effect(call, !is_item);
        self.writers.insert(self.operation(task));
        self.new_effects.push(Effect { delivery: id, is_earlier, is_item });
    }

    fn add_effect(&mut self, call: usize, may_be_duplicate: bool) {
        let task = self.tasks.calls[call].task;
        let is_new_call = self.effective_calls.insert(call);
        let is_new_key = self.tasks.calls[call].key.is_none_or(|key| self.effective_keys.insert((task, key)));
        let account = &mut self.accounts[task];
        if may_be_duplicate && account.effects > 0 {
            account.is_duplicated = true;
            account.has_repeated_origin |= !is_new_call || !is_new_key;
        }
        account.effects += 1;
        self.total_effects += 1;
    }

    /// Whether a task's further effect may be another item of a bulk request rather than a duplicate.
    fn may_be_item(&self, id: DeliveryId) -> bool {
        let delivery = &self.deliveries[id];
        let account = &self.accounts[delivery.task];
        let Some(first) = account.first_effect.map(|first| &self.deliveries[first]) else { return false };

        let has_items_left = (account.effects as usize) < self.items(delivery.task);
        let is_stated = self.has_stated_total();
        let may_be_late_item = self.has_bulk_effect && self.attribution.is_asynchronous && !is_stated;
        let may_be_bulk =
            self.items(delivery.task) > 1 || self.doubts.contains(&Doubt::SeveralEffects) || may_be_late_item;
        let is_expected = matches!(self.expectation, Some(Expectation::Stated(total)) if self.total_effects < total);

        let continues_list = if delivery.relation == Relation::NewObject {
            // Without a stated total, nothing rules out that the effect is an item of an overlapping task.
            self.attribution.is_mixed && self.items(delivery.task) > 1 && !is_stated
        } else if account.is_guessed && may_be_bulk {
            // The effect may be an item of another task.
            true
        } else if first.batch == delivery.batch {
            // The count cannot tell simultaneous deliveries apart.
            let has_same_object = delivery.response.same_object(&first.response) == Some(true);
            has_items_left || is_expected || has_same_object || self.doubts.contains(&Doubt::SeveralEffects)
        } else {
            // A delivery that failed may have written only some items.
            has_items_left && first.response.outcome != Outcome::Success
        };
        // A second effect of the very same delivery is always another row, and no repeat.
        self.counting == Counting::Total && (delivery.effects > 0 || continues_list)
    }

    fn deliveries_of(&self, task: usize) -> impl Iterator<Item = &Delivery> {
        self.accounts[task].deliveries.iter().map(|id| &self.deliveries[*id])
    }

    /// Whether the user passed `--expect`.
    const fn has_stated_total(&self) -> bool {
        matches!(self.expectation, Some(Expectation::Stated(_)))
    }

    const fn has_refused_write(&self) -> bool {
        self.has_dropped_write || self.has_invalid_write
    }

    /// Whether the same request took effect in an earlier run against the same service.
    fn took_effect_earlier(&self, task: usize) -> bool {
        self.earlier.contains(&across_runs(&self.tasks.all[task].identity))
    }

    /// The length of the longest list in a task's payload.
    fn items(&self, task: usize) -> usize {
        self.tasks.all[task].identity.outline.items
    }

    /// Whether a task's operation has had an effect.
    fn is_writer(&self, task: usize) -> bool {
        self.writers.contains(&self.operation(task))
    }

    fn operation(&self, task: usize) -> Fingerprint {
        self.tasks.all[task].identity.operation
    }
}

fn across_runs(identity: &Identity) -> Fingerprint {
    Fingerprint::of((identity.caller, identity.deduplication_key(), identity.essence()))
}
