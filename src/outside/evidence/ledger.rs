//! Follows a run and decides which request caused which effect.
//!
//! For example, a client orders a book, gets no response, and retries without a key:
//!
//! 1. The client's first request is *call* 0, and starts task 0. Its arrival at the service is a *delivery*. A call
//!    that the network copies has several deliveries.
//! 2. When the delivery ends, the lab counts the service's orders, and finds one more than before. Nothing else was in
//!    flight, so the effect belongs to that delivery, and is credited to the *account* of task 0.
//! 3. Call 1 has the same route and payload, so it joins task 0. The count rises again. The account now has two
//!    effects, and the verdict is a duplicate.
//!
//! If another task's delivery had been running in step 3, the effect could have been either's. The ledger would then
//! guess. If the guess matters, it raises a *doubt*, which makes the verdict unknown.
//!
//! A call's [`Identity`] holds the hashes that decide its task, such as those of the route `POST /orders`, the key and
//! the payload `{"item": "book"}`.
//!
//! The two sides of a request are recorded separately, because a fault can make them differ. In the example, the first
//! delivery succeeds, but its call fails.
//!
//! | Side | Starts with | Ends with | Kept per task in |
//! |---|---|---|---|
//! | The client's call | [`Ledger::add_call`] | [`Ledger::end_call`] | `tasks` |
//! | The service's delivery | [`Ledger::start_delivery`] | [`Ledger::finish_delivery`] | `accounts` |
//!
//! This file records the events of a run. The verdict is made in `judgement`.

mod absence;
mod at_most_once;
mod attribution;
mod coverage;
mod effects;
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
mod tested;
mod writes;

use std::collections::{BTreeSet, HashMap, HashSet};
use std::ops::Range;

use self::attribution::Attribution;
use self::retries::ChangedRetries;
pub(crate) use self::retries::{ChangedRetry, NameComparison};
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
    /// Whether an earlier request caused the effect, and this delivery only revealed it by receiving a replay.
    pub is_earlier: bool,
    /// Whether it is a further item of a bulk request, and so no duplicate of its task's other effects.
    pub(crate) is_bulk_item: bool,
}

#[derive(Debug)]
struct Delivery {
    call: usize,
    task: usize,
    /// Ambiguous until the response arrives.
    response: Response,
    returned_object: ReturnedObject,
    effects: u32,
    /// The first delivery of its *batch*: the deliveries between two counts of an idle service.
    batch: DeliveryId,
    /// Whether the batch also has a delivery of another task.
    overlaps_other_task: bool,
}

/// How the object in a response, such as order 1, compares with those in earlier responses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ReturnedObject {
    /// The response is an error, is its task's first success, or has no id to compare.
    Unknown,
    /// The task has received this object before, or the response is marked as a replay.
    Same,
    /// The task has received another object before, as when order 2 follows order 1.
    New,
    /// Another task has received the same response before.
    OfOtherTask,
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
    /// Whether one call or key took effect twice. Such a duplicate cannot be two identical tasks.
    has_duplicate_under_one_call_or_key: bool,
    deliveries: Vec<DeliveryId>,
    /// The first delivery that succeeded or was accepted.
    first_success: Option<DeliveryId>,
    /// Whether one of its effects could have been another task's.
    has_guessed_effect: bool,
    /// Whether the service reported success when an effect had been counted. That supports a guessed effect.
    is_confirmed: bool,
    /// Whether the service reported success, and the next count showed no effect of this task.
    had_success_without_effect: bool,
}

/// The tasks and effects of one run. Time and memory are proportional to the number of calls.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub struct Ledger {
    counting: Counting,
    tasks: Tasks,
    changed_retries: ChangedRetries,
    /// One account for each task, under the same index as in `tasks`.
    accounts: Vec<Account>,
    deliveries: Vec<Delivery>,
    /// The number of deliveries that have started and not finished.
    in_flight: usize,
    total_effects: usize,
    attribution: Attribution,

    /// The objects that responses have named, per task.
    returned_objects: HashSet<(usize, Fingerprint)>,
    /// The task that first received each response body with an id.
    first_recipients: HashMap<Fingerprint, usize>,
    /// The keys under which each task has taken effect.
    keys_with_effect: HashSet<(usize, Fingerprint)>,
    /// The endpoints that were credited with an effect. An *endpoint* is a route without its ids: `PUT /orders/ID`.
    writing_endpoints: HashSet<Fingerprint>,
    /// The caller, key, route and payload of each task that took effect in an earlier run against the same service.
    earlier_run_tasks: HashSet<Fingerprint>,
    calls_with_effect: HashSet<usize>,
    /// For each delivered call, whether any delivery got further than a rejection or a request for input. If none did,
    /// a fault on that call usually tests nothing, because there is no effect for a retry to duplicate.
    reached_handler: HashMap<usize, bool>,

    expectation: Option<Expectation>,
    /// Whether the lab refused a write that no later call can make up for, such as one over its size limit. A missing
    /// effect may then be the lab's fault.
    has_dropped_write: bool,
    /// Whether the lab refused an invalid write, and no call has followed.
    has_invalid_write: bool,
    /// How the lab itself may have kept a task from taking effect, such as by a slow count.
    interference: Option<Doubt>,
    /// Whether the client reported something other than success, so that it may not have sent all its tasks.
    has_client_failed: bool,
    /// Whether a request with a list has taken effect. Its other items may be counted later.
    has_bulk_effect: bool,
    /// Whether the time of `--settle` has passed, so that no further effects are expected.
    is_settled: bool,

    /// The effects that have been credited, but not yet returned to the ledger's caller.
    new_effects: Vec<Effect>,
    doubts: BTreeSet<Doubt>,
    remarks: BTreeSet<Remark>,
}

/// How many tasks of earlier runs are remembered.
const EARLIER_RUN_TASKS_MAX: usize = 1_000_000;

impl Ledger {
    pub fn new(counting: Counting) -> Self {
        Self { counting, ..Self::default() }
    }

    /// An empty ledger for the next run against the same service, which still knows this run's keys.
    pub fn next_run(mut self) -> Self {
        let tasks_with_effect = self.tasks.all.iter().zip(&self.accounts).filter(|(_, account)| account.effects > 0);
        let free_slots = EARLIER_RUN_TASKS_MAX.saturating_sub(self.earlier_run_tasks.len());
        self.earlier_run_tasks
            .extend(tasks_with_effect.take(free_slots).map(|(task, _)| fingerprint_across_runs(&task.identity)));
        Self { earlier_run_tasks: self.earlier_run_tasks, ..Self::new(self.counting) }
    }

    /// Sets how many effects the run should have. Call it before the first call.
    pub(crate) const fn expect(&mut self, expectation: Option<Expectation>) {
        self.expectation = expectation;
        // Under `--expect 2`, two equal orders may be intended, so an equal payload alone no longer shows a retry.
        self.tasks.are_several_expected = matches!(expectation, Some(Expectation::Stated(2..)));
    }

    pub(crate) const fn expectation(&self) -> Option<Expectation> {
        self.expectation
    }

    /// Whether any call had the field that `--key` selects, such as an order number. Its value is the task's *name*.
    pub fn has_named_task(&self) -> bool {
        self.tasks.all.iter().any(|task| task.identity.is_named_by_user())
    }

    /// Adds the next call and returns the index of its task.
    pub fn add_call(&mut self, identity: &Identity) -> usize {
        // This call may be the correction of the invalid write.
        self.has_invalid_write = false;
        let task = self.tasks.add_call(identity);
        let is_new_task = task == self.accounts.len();
        if is_new_task {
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

    /// Records that the user's settling time has passed, so that no further effects are expected.
    pub const fn mark_settled(&mut self) {
        self.is_settled = true;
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
            returned_object: ReturnedObject::Unknown,
            effects: 0,
            batch: self.attribution.batch_start,
            overlaps_other_task: false,
        });
        self.accounts[task].deliveries.push(id);
        self.join_batch(id);
        self.in_flight += 1;
        id
    }

    /// Records a delivery's response, and the service's total if it was counted afterwards. Returns the newly credited
    /// effects, which may belong to other deliveries.
    pub fn finish_delivery(&mut self, id: DeliveryId, response: Response, total: Option<u64>) -> Vec<Effect> {
        self.in_flight -= 1;
        // A 409 "key in use" counts as a rejection only if another request may hold the key.
        let response = self.reclassify_conflict(id, response);
        self.deliveries[id].response = response;
        self.deliveries[id].returned_object = self.register_response(id);
        let has_reached_handler = !matches!(response.outcome, Outcome::Interim | Outcome::Rejected);
        *self.reached_handler.entry(self.deliveries[id].call).or_default() |= has_reached_handler;

        match self.counting {
            Counting::Total => self.attribute_after_delivery(id, total),
            Counting::Responses => self.infer_effect(id),
            Counting::PerCall => {}
        }
        // A replay can reveal an effect that the ledger has missed, such as one from the previous run.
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

        // If the call's first delivery ended without a response, the fetched response takes that place.
        let deliveries = &self.accounts[self.tasks.calls[call].task].deliveries;
        if let Some(id) = deliveries.iter().copied().find(|id| self.deliveries[*id].call == call)
            && self.deliveries[id].response.is_timeout()
        {
            self.deliveries[id].response = response;
            self.deliveries[id].returned_object = self.register_response(id);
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
        // A service may return order 1 again without marking it as a replay. The count then shows whether it wrote.
        let is_unmarked_replay = self.counting == Counting::Total
            && delivery.returned_object == ReturnedObject::Same
            && delivery.effects == 0;
        delivery.response.outcome == Outcome::Replay || is_unmarked_replay
    }

    const fn task_indices(&self) -> Range<usize> {
        0..self.accounts.len()
    }

    /// The identity of a task's first call.
    fn identity(&self, task: usize) -> &Identity {
        &self.tasks.all[task].identity
    }

    fn has_effect(&self, task: usize) -> bool {
        self.accounts[task].effects > 0
    }

    /// Whether the client has received no success for a task. The task may have taken effect all the same.
    fn failed_for_client(&self, task: usize) -> bool {
        !self.tasks.all[task].is_acknowledged()
    }

    /// Whether the service sent a success for a task, or the client received one.
    fn got_success(&self, task: usize) -> bool {
        self.accounts[task].first_success.is_some() || self.tasks.all[task].is_acknowledged()
    }

    fn has_duplicated_task(&self) -> bool {
        self.accounts.iter().any(|account| account.is_duplicated)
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
    fn took_effect_in_earlier_run(&self, task: usize) -> bool {
        self.earlier_run_tasks.contains(&fingerprint_across_runs(self.identity(task)))
    }

    /// The length of the longest list in a task's payload. A bulk request may have that many effects.
    fn longest_list_len(&self, task: usize) -> usize {
        self.identity(task).outline.longest_list_len
    }

    /// Whether any request to a task's endpoint has been credited with an effect.
    fn endpoint_writes(&self, task: usize) -> bool {
        self.writing_endpoints.contains(&self.endpoint(task))
    }

    fn endpoint(&self, task: usize) -> Fingerprint {
        self.identity(task).endpoint
    }
}

fn fingerprint_across_runs(identity: &Identity) -> Fingerprint {
    Fingerprint::of((identity.caller, identity.deduplication_key(), identity.route_and_essential_payload()))
}
