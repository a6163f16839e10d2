//! Finds the requests that may be *side requests*: logins, searches and log lines that are sent by POST.
//!
//! Without `--match`, the lab takes these for writes. Suppose that a client pays with a key, and logs without one:
//!
//! | The lab has | The log line stands out because |
//! |---|---|
//! | A count | Its route never raised the count, and another route did |
//! | No count | Its route never had a key, and another route did |
//!
//! Neither sign is proof. So these rules only choose the advice, or keep a run from counting as tested.

use std::collections::HashSet;

use super::absence::AbsenceReason;
use super::judge::Judge;
use super::{CallId, Ledger, TaskId};
use crate::evidence::Fingerprint;

/// A set of routes, which also contains the routes that are [like](Ledger::route_shape) its members.
struct RouteSet<'a> {
    ledger: &'a Ledger,
    fingerprints: HashSet<Fingerprint>,
}

impl<'a> RouteSet<'a> {
    fn of_tasks(ledger: &'a Ledger, is_member: impl Fn(TaskId) -> bool) -> Self {
        let members = ledger.task_indices().filter(|task| is_member(*task));
        let fingerprints = members.flat_map(|task| [ledger.endpoint(task), ledger.route_shape(task)]).collect();
        Self { ledger, fingerprints }
    }

    fn contains(&self, task: TaskId) -> bool {
        self.fingerprints.contains(&self.ledger.endpoint(task))
            || self.fingerprints.contains(&self.ledger.route_shape(task))
    }
}

impl Ledger {
    /// Equal for `/users/ann/orders` and `/users/bob/orders`, if their requests have the same fields.
    pub(super) fn route_shape(&self, task: TaskId) -> Fingerprint {
        let identity = self.task_identity(task);
        Fingerprint::of((identity.outline.method_and_last_segment, identity.outline.field_names, identity.procedure))
    }

    /// The first call to each endpoint, in order.
    pub(crate) fn first_call_of_each_endpoint(&self) -> impl Iterator<Item = CallId> {
        let mut seen = HashSet::new();
        self.tasks.all.iter().filter(move |task| seen.insert(task.identity.endpoint)).map(|task| task.first_call)
    }

    /// False if there are no such calls.
    pub(crate) fn may_all_be_side_requests(&self, calls: &HashSet<CallId>) -> bool {
        if calls.is_empty() {
            return false;
        }
        let side_tasks = self.possible_side_tasks();
        calls.iter().all(|call| side_tasks.contains(&self.task_of(*call)))
    }

    fn possible_side_tasks(&self) -> HashSet<TaskId> {
        let writes =
            RouteSet::of_tasks(self, |task| if self.has_count() { self.has_effect(task) } else { self.has_key(task) });
        if writes.fingerprints.is_empty() {
            return HashSet::new();
        }
        let undeclared = self.task_indices().filter(|task| !self.task_identity(*task).is_declared_write);
        undeclared.filter(|task| !writes.contains(*task)).collect()
    }
}

impl Judge<'_> {
    /// Whether a failure of this run may be due to a side request.
    pub(super) fn may_side_request_spoil_run(&self) -> bool {
        let ledger = self.ledger;
        let side_tasks = ledger.possible_side_tasks();
        if !ledger.has_count() {
            // Every side request is taken for an effect. But a write that took effect twice is the greater problem.
            let has_duplicated_write = ledger
                .task_indices()
                .any(|task| ledger.task_results[task].is_duplicated && !side_tasks.contains(&task));
            return !side_tasks.is_empty() && !has_duplicated_write;
        }

        side_tasks.into_iter().any(|task| match self.absence_reason(task) {
            AbsenceReason::SameOperationAsTaskWithEffect | AbsenceReason::MistakenForOtherTask => false,
            AbsenceReason::UncountedEndpoint => {
                self.unfaulted_possible_writers.contains(&task) || self.doubt_about_uncounted_endpoint(task).is_some()
            }
            AbsenceReason::Missing => !ledger.has_key(task),
            AbsenceReason::Unknown(_) => true,
        })
    }

    /// Whether each effect that a fault touched may really be a side request, while the write went untested.
    ///
    /// For example, the mock counts a log line as an effect, and loses its response. The client ignores that, and pays.
    pub(super) fn may_fault_have_hit_only_side_requests(&self) -> bool {
        let ledger = self.ledger;
        let tested_routes = RouteSet::of_tasks(ledger, |task| ledger.tasks.all[task].was_faulted);
        let (tested, untested): (Vec<_>, Vec<_>) =
            self.tasks_with_effect().partition(|task| tested_routes.contains(*task));
        let Some(&last_untested) = untested.last() else { return false };

        // Neither keys nor the order of the requests show which route is the write.
        let has_declared_write = ledger.task_indices().any(|task| ledger.task_identity(task).is_declared_write);
        if !ledger.has_count() && !has_declared_write {
            return true;
        }

        let is_keyed_route_untested = untested.iter().any(|task| ledger.has_key(*task));
        // A fault that has gone past a route without keys was aimed at a later one, so it need not test both.
        let has_missed_route = is_keyed_route_untested || tested.first().is_some_and(|first| *first < last_untested);
        has_missed_route && tested.into_iter().all(|task| self.has_no_sign_of_write(task))
    }

    fn has_no_sign_of_write(&self, task: TaskId) -> bool {
        let ledger = self.ledger;
        let is_effect_assumed = !ledger.has_count() || ledger.has_guess_on_unproven_route(task);
        is_effect_assumed && !ledger.has_key(task) && !ledger.task_identity(task).is_declared_write
    }
}
