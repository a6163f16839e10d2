//! Judges requests that succeed without changing the service's count of effects. Step 1 asks whether the count
//! leaves out their endpoint. If it does, step 2 asks whether that could hide a lost or repeated write.
//!
//! Suppose that the lab counts the service's orders, and that these requests leave the count unchanged:
//!
//! | Request | What may have gone wrong | Verdict |
//! |---|---|---|
//! | `POST /login` | Nothing, because it shows no sign of being a write | Not affected |
//! | `POST /emails`, which got "201 Created" twice | The email may be a duplicate | Unknown |
//! | `POST /backup/orders`, with an order's fields | It may be an order that was accepted but never stored | Unknown |
//!
//! The [ledger](super) defines an endpoint.

use std::collections::HashSet;

use super::judge::Judge;
use super::{Delivery, Ledger, ReturnedObject};
use crate::evidence::{Doubt, Fingerprint, Outcome, estimate};

/// A task resembles the counted tasks if it shares this many of its three [`TaskFeature`]s with them.
const SHARED_FEATURES_MIN: usize = 2;

impl Judge<'_> {
    /// Step 1: whether the count leaves out the endpoint of a task, as it does for all three requests in the table.
    pub(super) fn has_uncounted_endpoint(&self, task: usize) -> bool {
        let ledger = self.ledger;
        // Only a count can leave out an endpoint.
        if !ledger.has_count() {
            return false;
        }
        // One effect on this endpoint, even of another task, shows that the count covers it.
        if ledger.endpoint_has_credited_effect(task) {
            return false;
        }
        // If the endpoint never succeeded, its failures already explain why the count did not change.
        if !self.endpoints_with_success.contains(&ledger.endpoint(task)) {
            return false;
        }

        // This endpoint succeeded without raising the count. If another endpoint did raise it, the count works, and
        // leaves out this endpoint.
        let count_works = !ledger.endpoints_with_credited_effect.is_empty();
        if count_works {
            return true;
        }
        // The count never rose, so it does not show which endpoints it covers. If some requests have an operation ID,
        // such as an `order_id`, assume that only those are meant to be counted.
        self.run_has_explicit_operation_ids && !ledger.task_identity(task).has_explicit_operation_id()
    }

    /// Step 2, only for a task on such an endpoint: the doubt that makes the verdict unknown, if there is one.
    pub(super) fn doubt_about_uncounted_endpoint(&self, task: usize) -> Option<Doubt> {
        self.may_be_lost_or_repeated_write(task).then_some(Doubt::UncountedWrite)
    }

    fn may_be_lost_or_repeated_write(&self, task: usize) -> bool {
        let ledger = self.ledger;
        // A request that reuses an earlier task's key may only have received a replay of that task's response.
        // Its own write may then never have happened.
        if ledger.tasks.earlier_task_has_same_key(task) {
            return true;
        }
        // The user has said that the task writes, as with `--match "POST /orders"`, so the count should have risen.
        if ledger.task_identity(task).is_declared_write {
            return true;
        }
        // The task resembles the counted orders, as `POST /backup/orders` does. That means nothing for a PUT or a
        // PATCH, which usually has the fields of the order that it updates.
        let shared_features =
            features(ledger, task).filter(|feature| self.count_coverage.counted_features.contains(feature)).count();
        if shared_features >= SHARED_FEATURES_MIN && !ledger.task_identity(task).is_unselected_update {
            return true;
        }
        // The task may be a write that the count is not meant to cover, such as the email. Only its responses can then
        // show that it was neither lost nor repeated.
        self.count_coverage.apparent_writing_endpoints.contains(&ledger.endpoint(task))
            && !succeeded_with_at_most_one_effect(ledger, task)
    }
}

/// Whether the client received a success, and the responses allow at most one effect.
fn succeeded_with_at_most_one_effect(ledger: &Ledger, task: usize) -> bool {
    // A response that returns the same object again is a replay, and adds no effect.
    let originals =
        ledger.deliveries_of(task).filter(|delivery| delivery.returned_object != ReturnedObject::SameAsEarlier);
    // Any other response may be an effect, unless it is a rejection, a marked replay or a request for input.
    let possible_effects = estimate(originals.map(|delivery| &delivery.response));
    !ledger.failed_for_client(task) && possible_effects.max <= 1
}

/// Which kinds of request the count covers, and which seem to write.
#[derive(Default)]
pub(super) struct CountCoverage {
    /// The features of the tasks that changed the count.
    counted_features: HashSet<TaskFeature>,
    /// The endpoints that seem to write: their requests create objects, or have an idempotency key or an operation ID.
    apparent_writing_endpoints: HashSet<Fingerprint>,
}

/// One of three ways in which tasks on different endpoints can resemble each other.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum TaskFeature {
    /// Equal for `POST /orders` and `POST /backup/orders`.
    MethodAndLastSegment(Fingerprint),
    RequestFieldNames(Fingerprint),
    /// Taken from the first successful response.
    ResponseFieldNames(Fingerprint),
}

impl CountCoverage {
    pub(super) fn new(ledger: &Ledger) -> Self {
        let mut coverage = Self::default();
        // There is nothing to judge without a count, or if every endpoint has at least one task with an effect.
        if !ledger.has_count() || ledger.task_indices().all(|task| ledger.endpoint_has_credited_effect(task)) {
            return coverage;
        }

        for task in ledger.task_indices() {
            if ledger.has_effect(task) {
                coverage.counted_features.extend(features(ledger, task));
            }
            let has_key_or_operation_id = ledger.task_identity(task).key_or_operation_id().is_some();
            if has_key_or_operation_id || ledger.deliveries_of(task).any(creates_object) {
                coverage.apparent_writing_endpoints.insert(ledger.endpoint(task));
            }
        }
        coverage
    }
}

fn features(ledger: &Ledger, task: usize) -> impl Iterator<Item = TaskFeature> {
    let request = ledger.task_identity(task).outline;
    let first_success = ledger.task_results[task].first_success.map(|id| &ledger.deliveries[id]);

    let route = Some(TaskFeature::MethodAndLastSegment(request.method_and_last_segment));
    let request_fields = request.field_names.map(TaskFeature::RequestFieldNames);
    let response_fields =
        first_success.and_then(|success| success.response.field_names()).map(TaskFeature::ResponseFieldNames);
    [route, request_fields, response_fields].into_iter().flatten()
}

/// Whether the response says "201 Created" or "202 Accepted", or returns another id than the task's earlier response. A
/// first "200 OK" with an id is not enough.
pub(super) fn creates_object(delivery: &Delivery) -> bool {
    let has_new_id =
        delivery.returned_object == ReturnedObject::DiffersFromEarlier && delivery.response.id_and_body().is_some();
    has_new_id || delivery.response.status == Some(201) || delivery.response.outcome == Outcome::Accepted
}
