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
//! | "A book" succeeds at `/mails` and then at `/shipments`, under new keys, and the order then succeeds | A pass that states its assumption | `--expect` |
//!
//! The last two cases pass because a sound retry queue looks exactly the same.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use retryscope_core::trace::Verdict;

use super::judge::Judge;
use super::links::LinkRule;
use super::{CallId, Counting, Ledger, TaskId};
use crate::evidence::tasks::Task;
use crate::evidence::values::PayloadValues;
use crate::evidence::{Assessment, Doubt, Fingerprint, Identity};

/// How many open writes one request is compared with. This keeps the work proportional to the number of requests.
/// With more open writes, the request is assumed to repeat one of them.
const OPEN_WRITES_MAX: usize = 256;

/// A call that took effect while another task's write was open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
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
            assessment.assumed_separate_task = self.fan_outs().into_iter().min().or_else(|| {
                self.intervening_effect(|request| Some(request.outline.method_and_last_segment), |_, _| true)
            });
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
        let in_fan_out: HashSet<CallId> = self.fan_outs().iter().map(|effect| effect.open_call).collect();
        let is_suspect = |open: &Task, later: &Task| {
            // The first write of a fan-out may also take effect late, while one of the next is open.
            let first_call = open.first_call.min(later.first_call);
            open.identity.route != later.identity.route && !in_fan_out.contains(&first_call)
        };
        self.intervening_effect(|request| request.outline.payload, is_suspect).is_some()
    }

    /// Finds the open writes whose payload succeeded on a second route, and then went on to a third. A failover would
    /// have stopped at that success, so this client probably intends a write on each route.
    fn fan_outs(&self) -> Vec<InterveningEffect> {
        let mut tasks_by_payload: HashMap<Fingerprint, Vec<&Task>> = HashMap::new();
        for task in self.tasks_with_effect().map(|task| &self.ledger.tasks.all[task]) {
            if let Some(payload) = task.identity.outline.payload {
                tasks_by_payload.entry(payload).or_default().push(task);
            }
        }

        let mut fan_outs = Vec::new();
        for tasks in tasks_by_payload.values().filter(|tasks| self.are_separate_steps(tasks)) {
            for steps in tasks.windows(3) {
                if let [open, second, third] = steps
                    && second.success_precedes(third.first_call)
                    && !open.success_precedes(third.first_call)
                {
                    fan_outs.push(InterveningEffect { open_call: open.first_call, later_call: second.first_call });
                }
            }
        }
        fan_outs
    }

    /// Whether the client kept a separate key for each task until it succeeded, and no two routes end alike, as
    /// `/eu/orders` and `/us/orders` do.
    fn are_separate_steps(&self, tasks: &[&Task]) -> bool {
        let keys: HashSet<_> = tasks.iter().filter_map(|task| task.identity.key).collect();
        let endings: HashSet<_> = tasks.iter().map(|task| task.identity.outline.method_and_last_segment).collect();
        let all_succeeded_under_first_key = tasks.iter().all(|task| {
            let kept_key =
                task.first_call == task.last_call || self.ledger.tasks.calls[task.last_call].reuses_first_calls_key;
            kept_key && task.client_saw_success()
        });
        keys.len() == tasks.len() && endings.len() == tasks.len() && all_succeeded_under_first_key
    }

    /// Finds an effect during an open write that also took effect. The two must have the same `shared_part`, satisfy
    /// `is_suspect`, and differ neither in their operation IDs nor in the objects that their routes name.
    fn intervening_effect(
        &self,
        shared_part: fn(&Identity) -> Option<Fingerprint>,
        is_suspect: impl Fn(&Task, &Task) -> bool,
    ) -> Option<InterveningEffect> {
        let ledger = self.ledger;
        let mut open_by_part: HashMap<Fingerprint, Vec<&Task>> = HashMap::new();
        for (call, grouped) in ledger.tasks.calls.iter().enumerate() {
            let task = &ledger.tasks.all[grouped.task];
            let Some(part) = shared_part(&task.identity) else { continue };

            if ledger.calls_with_effect.contains(&call)
                && let Some(open_writes) = open_by_part.get_mut(&part)
            {
                open_writes.retain(|open| !open.success_precedes(call));
                let mut others = open_writes.iter().filter(|open| open.first_call != task.first_call);
                let original = if open_writes.len() > OPEN_WRITES_MAX {
                    others.next()
                } else {
                    others.rfind(|open| is_suspect(open, task) && !are_told_apart(&open.identity, &task.identity))
                };
                if let Some(original) = original {
                    return Some(InterveningEffect { open_call: original.first_call, later_call: call });
                }
            }

            let has_reason_to_retry = task.was_faulted || task.client_saw_ambiguous_failure();
            if call == task.first_call && has_reason_to_retry && ledger.has_effect(grouped.task) {
                open_by_part.entry(part).or_default().push(task);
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

/// The writes outside `--match` that may have repeated an open write. It stays empty under `--count`.
#[derive(Debug, Default)]
pub(super) struct UnmatchedWrites {
    open_writes: Vec<OpenWrite>,
    /// The writes beyond [`OPEN_WRITES_MAX`]. If one stays open, any later write outside `--match` may be its retry.
    uncompared_writes: Vec<UncomparedWrite>,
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
struct UncomparedWrite {
    task: TaskId,
    sent_after: UnmatchedWriteId,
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
        if self.counting == Counting::Total || values.is_empty() {
            return;
        }
        self.forget_settled_writes();
        let open_writes = &mut self.unmatched_writes.open_writes;
        open_writes.retain(|open| open.task != task);
        if open_writes.len() < OPEN_WRITES_MAX {
            open_writes.push(OpenWrite { task, values: values.into() });
        } else {
            let sent_after = UnmatchedWriteId(self.unmatched_writes.last_id);
            self.unmatched_writes.uncompared_writes.push(UncomparedWrite { task, sent_after });
        }
    }

    /// Until its payload is known, the write may repeat any open write. Returns `None` if no write is open.
    pub(crate) fn add_unmatched_write(&mut self, route: impl FnOnce() -> String) -> Option<UnmatchedWriteId> {
        self.has_later_unmatched_write |= !self.tasks.calls.is_empty();
        self.forget_settled_writes();
        let writes = &mut self.unmatched_writes;
        if writes.open_writes.is_empty() && writes.uncompared_writes.is_empty() {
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
        if write.possible_originals.is_empty() && self.unmatched_writes.uncompared_writes.is_empty() {
            self.dismiss_unmatched_write(id);
        }
    }

    /// Forgets a write that has turned out to be harmless, as after a rejection or a replay.
    pub(crate) fn dismiss_unmatched_write(&mut self, id: UnmatchedWriteId) {
        self.unmatched_writes.suspects.remove(&id);
    }

    fn forget_settled_writes(&mut self) {
        self.unmatched_writes.open_writes.retain(|open| !self.tasks.all[open.task].client_saw_success());

        // Trimming only the end takes constant time for each write, and still empties the list once all have succeeded.
        let uncompared = &mut self.unmatched_writes.uncompared_writes;
        let last_open = uncompared.iter().rposition(|write| !self.tasks.all[write.task].client_saw_success());
        uncompared.truncate(last_open.map_or(0, |index| index + 1));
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
        let is_still_open = |task: TaskId| !succeeded.contains(&request_of(&self.tasks.all[task]));

        let writes = &self.unmatched_writes;
        let first_uncompared = writes.uncompared_writes.iter().find(|write| is_still_open(write.task));
        let (_, suspect) = writes.suspects.iter().find(|(id, write)| {
            write.possible_originals.iter().any(|open| is_still_open(open.task))
                || first_uncompared.is_some_and(|open| open.sent_after < **id)
        })?;
        Some(&suspect.route)
    }
}
