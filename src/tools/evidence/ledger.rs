//! The lab's reconstruction of a service's ledger: which request caused which effect.
//!
//! The lab sees only requests, responses and perhaps a count of effects. For example, a client orders a book, gets no
//! response, and retries without a key:
//!
//! 1. The client's request is a call, which starts a task.
//! 2. The call's arrival at the service is a delivery. A call that the network copies has several.
//! 3. The lab counts the service's orders, and finds one more than before. It credits that effect to the task.
//! 4. The retry has the same route and payload, so it joins the task. The count rises again, which is a duplicate.
//!
//! If another task's delivery had been running in step 4, the effect could have been either's, and the ledger would
//! guess. If the guess matters, a [`Doubt`] makes the verdict unknown.
//!
//! An *endpoint* is a route without its ids, such as `PUT /orders/ID`. A task has *failed* if its client never received
//! a success, whether or not it took effect.
//!
//! This file holds the state of a run, and records its calls. Read `delivery` next, and then `judgement`.

// Recording a run.
mod attribution;
mod bulk;
mod delivery;
mod effects;
mod interference;
mod returned_object;

// Judging it. `judge` computes the shared facts, the others are rules, and `judgement` applies those.
mod absence;
mod at_most_once;
mod coverage;
mod expectation;
mod further_effects;
mod guessed_route;
mod judge;
mod judgement;
mod links;
mod lost_tasks;
mod merged_operations;
mod misattribution;
mod retry_links;
mod side_requests;
mod split_operations;
mod tested;
mod unmatched;
mod unrecognised_retries;

// Answering the lab's other questions.
mod advice;
mod final_count;
mod retries;
mod surplus;
mod writes;

#[cfg(test)]
mod interleavings;

use std::collections::{BTreeSet, HashMap, HashSet};
use std::ops::Range;

pub(crate) use self::advice::OperationIdComparison;
use self::attribution::Attribution;
use self::delivery::{Delivery, ReturnedObject};
use self::effects::TaskResult;
use self::interference::Interference;
use self::retries::ChangedRetries;
pub(crate) use self::retries::ChangedRetry;
pub(crate) use self::surplus::{EffectsByEndpoint, Surplus};
pub(crate) use self::unmatched::UnmatchedRetry;
use self::unrecognised_retries::UnmatchedWrites;
pub(crate) use self::unrecognised_retries::{InterveningEffect, UnmatchedWriteId};
pub(crate) use self::writes::KnownNonWrites;
use super::assessment::{Doubt, Expectation, Remark};
use super::identity::Identity;
use super::payload::Fingerprint;
use super::tasks::Tasks;

/// How effects become known.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Counting {
    /// The lab's mock service reports each effect with the call that caused it, through [`Ledger::record_effect`].
    #[default]
    PerCall,
    /// The service's total is sampled, through [`Ledger::record_count`] and [`Ledger::finish_delivery`].
    Total,
    /// Effects are inferred from responses.
    Responses,
}

/// Deliveries are indexed from 0 in the order in which they start.
pub type DeliveryId = usize;
type CallId = usize;
type TaskId = usize;

/// An effect that has been attributed to a delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Effect {
    pub delivery: DeliveryId,
    /// Whether an earlier request, in this run or another, caused the effect. This delivery then only revealed the
    /// effect by receiving a replay.
    pub is_earlier: bool,
    /// Whether it may be a further item of a bulk request, rather than a duplicate of its task's other effects.
    pub(crate) may_be_bulk_item: bool,
}

/// The tasks and effects of one run. Time and memory are proportional to the number of calls.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub struct Ledger {
    counting: Counting,

    // The calls and their deliveries.
    tasks: Tasks,
    /// Pairs of tasks in which the second is probably a retry with a changed payload.
    changed_retries: ChangedRetries,
    /// The deliveries and effects of each task, under the same index as in `tasks`.
    task_results: Vec<TaskResult>,
    deliveries: Vec<Delivery>,
    /// The number of deliveries that have started and not finished.
    in_flight: usize,
    /// The service's latest count, and the deliveries that may have raised it.
    attribution: Attribution,

    // What the responses have shown.
    /// The objects, such as order 1, that each task has received.
    returned_objects: HashSet<(TaskId, Fingerprint)>,
    /// For each response body that contains an id, the task that received it first.
    first_recipients: HashMap<Fingerprint, TaskId>,
    /// For each delivered call, whether it may have reached the code that writes. A call that only got a 401 did not.
    reached_handler: HashMap<CallId, bool>,

    // The effects credited so far.
    total_effects: usize,
    calls_with_effect: HashSet<CallId>,
    /// How many deliveries were credited with an effect before any credit to their task was a guess.
    deliveries_with_certain_effect: usize,
    /// The keys under which each task has taken effect.
    keys_with_effect: HashSet<(TaskId, Fingerprint)>,
    endpoints_with_credited_effect: HashSet<Fingerprint>,
    /// Whether a request with a list, such as `["book", "lamp"]`, has taken effect.
    any_bulk_request_took_effect: bool,
    /// The caller, key, route and payload of each task that took effect in an earlier run against the same service.
    earlier_run_tasks: HashSet<Fingerprint>,

    // What the lab has reported about the run.
    expectation: Option<Expectation>,
    /// The requests that wrote nothing in a run without a fault.
    earlier_non_writes: KnownNonWrites,
    /// That run's result of [`Self::selected_writes_in_wider_count`].
    earlier_selected_writes: Option<usize>,
    /// How the lab itself may have kept a write from taking effect, as by refusing one that is too large.
    interference: Interference,
    /// The possible retries that went to a route outside `--match`, and may have taken effect there.
    unmatched_retries: Vec<UnmatchedRetry>,
    /// Further writes outside `--match`, which only their payloads tie to a task.
    unmatched_writes: UnmatchedWrites,
    /// Whether a write outside `--match` has followed the first call, so that a count covers it too.
    has_later_unmatched_write: bool,
    /// Whether the client's final report was anything but "completed".
    has_client_failed: bool,
    /// Whether the time of `--settle` has passed, so that no further effects are expected.
    has_waited_for_late_effects: bool,

    // Results for the lab.
    /// Newly credited effects wait here until a method such as [`Self::record_count`] returns them to the lab.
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
        let tasks_with_effect =
            self.tasks.all.iter().zip(&self.task_results).filter(|(_, task_result)| task_result.effects > 0);
        let free_slots = EARLIER_RUN_TASKS_MAX.saturating_sub(self.earlier_run_tasks.len());
        self.earlier_run_tasks
            .extend(tasks_with_effect.take(free_slots).map(|(task, _)| fingerprint_across_runs(&task.identity)));
        Self { earlier_run_tasks: self.earlier_run_tasks, ..Self::new(self.counting) }
    }

    /// Sets how many effects the run should have. Do this before the first [`Self::add_call`].
    pub(crate) const fn set_expectation(&mut self, expectation: Option<Expectation>) {
        self.expectation = expectation;
        // Under `--expect 2`, two equal orders may be intended, so an equal payload alone no longer shows a retry.
        self.tasks.user_expects_several_operations = matches!(expectation, Some(Expectation::Stated(2..)));
    }

    pub(crate) const fn expectation(&self) -> Option<Expectation> {
        self.expectation
    }

    /// Whether any call had the field by which the user identifies operations, such as `order_id`.
    pub fn has_named_task(&self) -> bool {
        self.tasks.all.iter().any(|task| task.identity.has_explicit_operation_id())
    }

    /// Adds the next call and returns the index of its task. `identity` has the hashes of its route, key and payload.
    ///
    /// Calls are numbered from 0 in the order in which they are added. Other methods take that number as `call`.
    pub fn add_call(&mut self, identity: &Identity) -> usize {
        // If the lab refused the previous write as invalid, this call may be its correction. So the refusal no longer
        // suggests that a write is missing.
        self.interference.forget_malformed_write();
        let task = self.tasks.add_call(identity);
        let is_new_task = task == self.task_results.len();
        if is_new_task {
            self.task_results.push(TaskResult::default());
            self.changed_retries.record_new_task(task, &self.tasks.all);
        }
        task
    }

    /// Records how a call ended for the client. A failure here leaves the effect unknown, as a 500 or a timeout does.
    pub fn end_call(&mut self, call: usize, succeeded: bool) {
        self.tasks.end_call(call, succeeded);
    }

    /// Records that the client received a rejection, such as a 401, and so knows that the call had no effect. A later
    /// [`Self::end_call`] for the same call is ignored.
    pub(crate) fn reject_call(&mut self, call: usize) {
        self.tasks.reject_call(call);
    }

    /// Records that the client reported something other than success.
    pub(crate) const fn mark_client_failed(&mut self) {
        self.has_client_failed = true;
    }

    /// Records that the lab has waited for the time given with `--settle`, so no further effects are expected.
    pub const fn mark_settled(&mut self) {
        self.has_waited_for_late_effects = true;
    }

    /// Whether the lab asks a real service for its total of effects, as with `--count`.
    fn has_count(&self) -> bool {
        self.counting == Counting::Total
    }

    fn is_service_mock(&self) -> bool {
        self.counting == Counting::PerCall
    }

    fn infers_effects_from_responses(&self) -> bool {
        self.counting == Counting::Responses
    }

    /// Tasks are indexed from 0 in the order of their first calls.
    pub(crate) const fn task_indices(&self) -> Range<TaskId> {
        0..self.task_results.len()
    }

    pub(crate) fn task_of(&self, call: CallId) -> TaskId {
        self.tasks.calls[call].task
    }

    /// The identity of a task's first call.
    pub(crate) fn task_identity(&self, task: TaskId) -> &Identity {
        &self.tasks.all[task].identity
    }

    pub(crate) fn first_call_of(&self, task: TaskId) -> CallId {
        self.tasks.all[task].first_call
    }

    pub(crate) fn has_key(&self, task: TaskId) -> bool {
        self.task_identity(task).key.is_some()
    }

    pub(crate) fn effects_of(&self, task: TaskId) -> usize {
        self.task_results[task].effects as usize
    }

    pub(crate) fn has_effect(&self, task: TaskId) -> bool {
        self.task_results[task].effects > 0
    }

    pub(crate) fn was_credited_by_guess(&self, task: TaskId) -> bool {
        self.task_results[task].was_credited_by_guess
    }

    /// Whether a fault has [tested](Self::mark_tested) a task.
    pub(crate) fn was_faulted(&self, task: TaskId) -> bool {
        self.tasks.all[task].was_faulted
    }

    /// Whether the client has received no success for a task. The task may have taken effect all the same.
    pub(crate) fn failed_for_client(&self, task: TaskId) -> bool {
        !self.tasks.all[task].client_saw_success()
    }

    /// Whether a task succeeded, even if the response was lost and the task `failed_for_client`.
    fn succeeded_at_service(&self, task: TaskId) -> bool {
        self.task_results[task].first_success.is_some() || self.tasks.all[task].client_saw_success()
    }

    pub(crate) fn has_duplicated_task(&self) -> bool {
        self.task_results.iter().any(|task_result| task_result.is_duplicated)
    }

    fn deliveries_of(&self, task: TaskId) -> impl Iterator<Item = &Delivery> {
        self.task_results[task].deliveries.iter().map(|id| &self.deliveries[*id])
    }

    /// The N of `--expect N`, with which the user says that the client intends N effects.
    const fn expect_option(&self) -> Option<usize> {
        match self.expectation {
            Some(Expectation::Stated(effects)) => Some(effects),
            _ => None,
        }
    }

    const fn has_expect_option(&self) -> bool {
        self.expect_option().is_some()
    }

    /// Whether the same request took effect in an earlier run against the same service.
    fn took_effect_in_earlier_run(&self, task: TaskId) -> bool {
        self.earlier_run_tasks.contains(&fingerprint_across_runs(self.task_identity(task)))
    }

    /// Whether any request to a task's endpoint has been credited with an effect.
    fn endpoint_has_credited_effect(&self, task: TaskId) -> bool {
        self.endpoints_with_credited_effect.contains(&self.endpoint(task))
    }

    fn endpoint(&self, task: TaskId) -> Fingerprint {
        self.task_identity(task).endpoint
    }
}

/// The *essential* payload leaves out fields such as `timestamp` and `note`, which may change between runs.
fn fingerprint_across_runs(identity: &Identity) -> Fingerprint {
    Fingerprint::of((identity.caller, identity.key_or_operation_id(), identity.route_and_essential_payload()))
}
