//! Deprecated: looks for signs of a duplicate that the count of a real service's effects does not show.
//!
//! Here, [`Live`] follows a proxy that forwards a real client's requests to the service. It groups
//! [calls](crate::sim::live) into tasks. A task is *charged* once an effect has been counted for any of its calls.
//!
//! The three public methods are released, so they keep their old names.
//!
//! - `said_before` remembers each response, and the object that it names.
//! - `tells_of_more` compares those objects with the count, and finds, for example, two order ids for one effect.
//! - `mind_new_words` finds a retry that was taken for a new task, because its payload had changed.

use std::collections::{BTreeMap, BTreeSet};

use super::late_effects::Reason;
use crate::model::TaskId;
use crate::model::json::unquoted_text;
use crate::sim::live::Live;
use crate::trace::{MessageId, Response};

const POSSIBLE_CHANGED_RETRY: &str = "A failed request took effect, and so did a different one that may be its retry.";

#[derive(Clone, Copy, Debug)]
pub(super) struct EndedCall {
    call: u32,
    has_succeeded: bool,
    calls_sent_before_end: usize,
}

impl Live {
    /// Remembers the service's response to `request`, and returns whether the same task has had an equal response
    /// before. `object_id_hash` identifies the object that the response names, such as a new order.
    ///
    /// Returns `false`, and remembers nothing, unless the proxy is currently forwarding `request`.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn said_before(&mut self, request: MessageId, response_hash: u64, object_id_hash: Option<u64>) -> bool {
        let Some(call) = self.forwarded_call(request) else { return false };
        if let Some(object_id) = object_id_hash {
            self.heuristics.object_ids.insert((call, object_id));
        }

        let mut is_repeated = false;
        // A task can be identified by its key and by its arguments, so remember the response under both.
        for identity in self.task_identities(call) {
            let is_new = self.heuristics.response_hashes.insert((identity, response_hash));
            is_repeated |= !is_new;
        }
        is_repeated
    }

    /// Whether the responses suggest more effects than were counted.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn tells_of_more(&self) -> bool {
        // For example, one route has returned two order ids to a task that has only one counted effect.
        let mut ids_by_task_and_route: BTreeMap<_, BTreeSet<u64>> = BTreeMap::new();
        for (call, object_id) in &self.heuristics.object_ids {
            if let Some(task) = self.charged_task_of(*call) {
                ids_by_task_and_route.entry((task, self.route(*call))).or_default().insert(*object_id);
            }
        }
        for ((task, _route), object_ids) in &ids_by_task_and_route {
            let counted_effects = self.recorder.charges_per_task[task.index()] as usize;
            if object_ids.len() > counted_effects {
                return true;
            }
        }

        // A request has succeeded, but the count shows no effect at all.
        let mut awaiting_effect = self.heuristics.likely_candidates.iter();
        self.charges().is_empty() && awaiting_effect.any(|request| request.reason == Reason::SuccessWithoutEffect)
    }

    /// Marks the verdict unknown if a failed call may have been retried with another payload.
    ///
    /// For example, `POST /orders` takes effect but returns a 500. The client then posts another body to `/orders`.
    /// That counts as two tasks with one effect each, but it could be one task with a duplicate.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn mind_new_words(&mut self) {
        let successes = self.heuristics.ended_calls.iter().filter(|ended| ended.has_succeeded);
        let succeeded_tasks: BTreeSet<TaskId> =
            successes.filter_map(|ended| self.charged_task_of(ended.call)).collect();
        let newest_task_starts = self.start_of_newest_task_by_route();

        let may_be_retried = self.heuristics.ended_calls.iter().any(|ended| {
            // Without a first effect, a retry is no duplicate.
            let Some(task) = self.charged_task_of(ended.call) else { return false };
            // A client that has seen a success has no reason to retry.
            if succeeded_tasks.contains(&task) {
                return false;
            }
            // Calls are numbered from 1 in sending order. If 3 calls had been sent when this call failed, a task that
            // starts with call 4 came after the failure, and may be the retry. It is enough to check the newest task
            // on the same route.
            let newest_task_start = newest_task_starts.get(&self.route(ended.call));
            newest_task_start.is_some_and(|first_call| *first_call > ended.calls_sent_before_end)
        });
        if may_be_retried {
            self.mark_unknown_because(POSSIBLE_CHANGED_RETRY);
        }
    }

    /// For each route, the number of the call that started its newest charged task.
    fn start_of_newest_task_by_route(&self) -> BTreeMap<String, usize> {
        let mut starts = BTreeMap::new();
        let mut seen_tasks = BTreeSet::new();
        for call in (1..).take(self.calls()) {
            let Some(task) = self.charged_task_of(call) else { continue };
            if seen_tasks.insert(task) {
                starts.insert(self.route(call), call as usize);
            }
        }
        starts
    }

    /// Collects the input of `mind_new_words`, which guesses whether two tasks are really one.
    pub(in crate::sim::live) fn remember_for_deprecated_api(&mut self, call: u32, answer: Response) {
        // The library's user can say which task each call belongs to. A guess is needed only if the user has not.
        if self.grouping.assigned_tasks.is_empty() {
            let has_succeeded = matches!(answer, Response::Success { .. });
            self.heuristics.ended_calls.push(EndedCall { call, has_succeeded, calls_sent_before_end: self.calls() });
        }
    }

    /// A call's tool or route, without ids. `/orders/17/pay` and `/orders/18/pay` give the same text.
    fn route(&self, call: u32) -> String {
        // An HTTP request has its route in the argument "tool".
        let tool = self.call_args(call as usize).map().get("tool").map(unquoted_text);
        let has_no_digit = |part: &&str| !part.contains(|letter: char| letter.is_ascii_digit());
        tool.unwrap_or_default().split('/').filter(has_no_digit).collect()
    }
}
