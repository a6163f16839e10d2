//! A request that was not recognised as a retry may still be one. These rules run after the grouping, and can only
//! withhold a pass.
//!
//! A write is *open* until its client receives a success for it. Suppose that `POST /eu/orders` with "a book" takes
//! effect, but a fault leaves it open:
//!
//! | Meanwhile | Result | Settled by |
//! |---|---|---|
//! | "A book" takes effect at `/us/orders` | [`Doubt::PossibleRetry`] | `--expect` |
//! | A write with "a book" goes outside `--match`, and the order stays open | [`Doubt::Uncounted`] | A count |
//! | "A lamp" is rejected, "one book" makes the total right, and the order stays open | [`Doubt::IdenticalTasks`] | `--key` |
//! | "One book" takes effect under a new key, and the order then succeeds | A pass that states its assumption | `--expect` |
//!
//! The last case passes because a sound retry queue looks exactly the same.

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use std::sync::Arc;

use retryscope_core::trace::Verdict;

use super::judge::Judge;
use super::links::LinkRule;
use super::{CallId, Ledger, TaskId};
use crate::evidence::tasks::Task;
use crate::evidence::values::PayloadValues;
use crate::evidence::{Assessment, Doubt, Fingerprint, Identity};

/// How many open writes one request is compared with. This keeps the work proportional to the number of requests.
const OPEN_WRITES_MAX: usize = 256;

/// A call that took effect while another task's write was open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InterveningEffect {
    pub open_call: CallId,
    pub later_call: CallId,
}

impl Judge<'_> {
    pub(super) fn withhold_pass_for_unrecognised_retry(&self, assessment: &mut Assessment) {
        if assessment.verdict != Some(Verdict::ExactlyOnce) {
            return;
        }
        if let Some(doubt) = self.doubt_about_unrecognised_retry() {
            assessment.doubts.insert(doubt);
            assessment.verdict = None;
        } else if !self.knows_intended_effect_count() {
            assessment.assumed_separate_task =
                self.intervening_effect(|request| Some(request.outline.method_and_last_segment), |_, _| true);
        }
    }

    fn doubt_about_unrecognised_retry(&self) -> Option<Doubt> {
        if self.ledger.unmatched_route_with_open_payload().is_some() {
            Some(Doubt::Uncounted)
        } else if self.knows_intended_effect_count() {
            self.total_may_hide_failed_task().then_some(Doubt::IdenticalTasks)
        } else {
            self.payload_took_effect_on_other_route().then_some(Doubt::PossibleRetry)
        }
    }

    fn payload_took_effect_on_other_route(&self) -> bool {
        self.intervening_effect(|request| request.outline.payload, |open, later| open.route != later.route).is_some()
    }

    /// Finds an effect during an open write that also took effect. The two must have the same `shared_part`, satisfy
    /// `is_suspect`, and differ neither in their operation IDs nor in the objects that their routes name.
    fn intervening_effect(
        &self,
        shared_part: fn(&Identity) -> Option<Fingerprint>,
        is_suspect: fn(&Identity, &Identity) -> bool,
    ) -> Option<InterveningEffect> {
        let ledger = self.ledger;
        let mut open_by_part: HashMap<Fingerprint, VecDeque<&Task>> = HashMap::new();
        for (call, grouped) in ledger.tasks.calls.iter().enumerate() {
            let task = &ledger.tasks.all[grouped.task];
            let Some(part) = shared_part(&task.identity) else { continue };

            if let Some(open_writes) = open_by_part.get_mut(&part) {
                open_writes.retain(|open| !open.success_precedes(call));
                let original = open_writes.iter().find(|open| {
                    open.first_call != task.first_call
                        && is_suspect(&open.identity, &task.identity)
                        && !are_told_apart(&open.identity, &task.identity)
                });
                if let Some(original) = original
                    && ledger.calls_with_effect.contains(&call)
                {
                    return Some(InterveningEffect { open_call: original.first_call, later_call: call });
                }
            }

            let has_reason_to_retry = task.was_faulted || task.client_saw_ambiguous_failure();
            if call == task.first_call && has_reason_to_retry && ledger.has_effect(grouped.task) {
                let open_writes = open_by_part.entry(part).or_default();
                open_writes.push_front(task);
                open_writes.truncate(OPEN_WRITES_MAX);
            }
        }
        None
    }

    /// Whether two effects may be one operation, while only the total suggests that a failed task was made up for.
    fn total_may_hide_failed_task(&self) -> bool {
        let open_write_may_be_duplicated =
            self.tasks_with_effect_despite_failure().next().is_some() && self.credited_effects_suggest_duplicate();
        if !open_write_may_be_duplicated && !self.payload_took_effect_on_other_route() {
            return false;
        }
        self.tasks_with_unconfirmed_excuse().any(|task| {
            let same_request_took_effect = self.is_rerun_of_task_with_effect(task)
                || self.retry_links.has_possible_retry_with_effect(task, LinkRule::SameRouteAndPayload)
                || self.retry_links.has_possible_original_with_effect(task, LinkRule::SameRouteAndPayload);
            self.ledger.tasks.all[task].awaits_retry() && !same_request_took_effect
        })
    }
}

fn are_told_apart(one: &Identity, other: &Identity) -> bool {
    one.has_same_operation_id(other) == Some(false) || one.route_objects.differ_from(other.route_objects)
}

/// The writes outside `--match` that may have repeated an open write. It stays empty if the lab has a count.
#[derive(Debug, Default)]
pub(super) struct UnmatchedWrites {
    open_writes: Vec<OpenWrite>,
    suspects: BTreeMap<UnmatchedWriteId, UnmatchedWrite>,
    last_id: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct UnmatchedWriteId(usize);

#[derive(Clone, Debug)]
struct OpenWrite {
    task: TaskId,
    values: Arc<[Fingerprint]>,
}

#[derive(Debug)]
struct UnmatchedWrite {
    /// The method and path with secrets masked, or the tool.
    route: String,
    possible_originals: Vec<OpenWrite>,
}

impl Ledger {
    /// Keeps the [values](crate::evidence::lasting_values) of a task's latest call for as long as the task is open.
    pub(crate) fn keep_values_while_open(&mut self, task: TaskId, values: &[Fingerprint]) {
        if !self.infers_effects_from_responses() || values.is_empty() {
            return;
        }
        self.forget_settled_writes();
        let open_writes = &mut self.unmatched_writes.open_writes;
        open_writes.retain(|open| open.task != task);
        if open_writes.len() < OPEN_WRITES_MAX {
            open_writes.push(OpenWrite { task, values: values.into() });
        }
    }

    /// Until its payload is known, the write may repeat any open write. Returns `None` if no write is open.
    pub(crate) fn add_unmatched_write(&mut self, route: impl FnOnce() -> String) -> Option<UnmatchedWriteId> {
        self.forget_settled_writes();
        let writes = &mut self.unmatched_writes;
        if writes.open_writes.is_empty() {
            return None;
        }
        writes.last_id += 1;
        let id = UnmatchedWriteId(writes.last_id);
        writes.suspects.insert(id, UnmatchedWrite { route: route(), possible_originals: writes.open_writes.clone() });
        Some(id)
    }

    pub(crate) fn record_unmatched_payload(&mut self, id: UnmatchedWriteId, payload: &PayloadValues) {
        let Some(write) = self.unmatched_writes.suspects.get_mut(&id) else { return };
        write.possible_originals.retain(|open| open.values.iter().all(|value| payload.contains(*value)));
        write.possible_originals.shrink_to_fit();
        if write.possible_originals.is_empty() {
            self.dismiss_unmatched_write(id);
        }
    }

    /// Forgets a write that has turned out to be harmless, as after a rejection or a replay.
    pub(crate) fn dismiss_unmatched_write(&mut self, id: UnmatchedWriteId) {
        self.unmatched_writes.suspects.remove(&id);
    }

    fn forget_settled_writes(&mut self) {
        self.unmatched_writes.open_writes.retain(|open| !self.tasks.all[open.task].client_saw_success());
    }

    /// The route of the first write outside `--match` that has the values of a write that is still open.
    pub(crate) fn unmatched_route_with_open_payload(&self) -> Option<&str> {
        if self.unmatched_writes.suspects.is_empty() {
            return None;
        }
        // A retry with a refreshed token is listed as another task, but its success counts for the first attempt too.
        let request_of =
            |task: &Task| (task.identity.key_or_operation_id(), task.identity.outline.without_clock_readings);
        let succeeded: HashSet<_> =
            self.tasks.all.iter().filter(|task| task.client_saw_success()).map(request_of).collect();
        let is_still_open = |open: &OpenWrite| !succeeded.contains(&request_of(&self.tasks.all[open.task]));

        let mut suspects = self.unmatched_writes.suspects.values();
        suspects.find(|write| write.possible_originals.iter().any(is_still_open)).map(|write| write.route.as_str())
    }
}
