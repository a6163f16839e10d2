//! Released API that the lab no longer uses: old names, and the upstream heuristics that `evidence::Ledger` replaces.
//!
//! The heuristics guess which request caused which effect in a real service, the *upstream*. For example, a request
//! times out, so an effect may still be *owed* for it. If the service's count of effects later grows by one,
//! `made_late` attributes that effect to the request. `served` does the same for effects that come with a response.
//!
//! If the caller counts effects, `served` keeps each request that could explain a later one. A *success* here is not
//! marked as a replay, and a *matching* charge is that of the same call, or of another call with its key.
//!
//! | Response | Effects counted for it | Matching charge | Kept in |
//! |---|---|---|---|
//! | Success | 0 or unknown | No | `owed` |
//! | Success | 0 or unknown | Yes | `possible_replays` |
//! | Any other | Unknown | Either | `owed` |
//!
//! A *call* is a client's request with any copies of it. `charged_task(call)` is its task, once that task has a charge.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::{Entry, Live, TaskName, UpstreamOutcome};
use crate::model::TaskId;
use crate::model::json::unquoted_text;
use crate::trace::{ChargeId, MessageId, Response};

/// The earlier names of two enums. Type aliases would give a warning, but break `use When::Variant`.
pub(super) mod aliases {
    pub use crate::sim::live::{FaultSchedule as When, UpstreamOutcome as Served};
}

const FAILURE_MAY_HAVE_EFFECT: &str = "A request failed or got no response, but may have taken effect.";
const KEY_REPEATED: &str = "A key succeeded twice without a replay marker, so it may have taken effect twice.";
const UNCLEAR: &str = "A repeated response or a redirect does not show whether the request took effect.";
const UNEXPLAINED_EFFECT: &str =
    "The count grew while no request was pending. Writes by other clients are counted too.";
const POSSIBLE_CHANGED_RETRY: &str = "A failed request took effect, and so did a different one that may be its retry.";
const TASK_UNCERTAIN: &str = "A late effect may belong to either of two tasks.";

/// A request to which a late effect can be attributed.
#[derive(Clone, Copy, Debug)]
struct Candidate {
    request: MessageId,
    call: u32,
    /// Whether its number of effects is unknown. In `owed`, `false` means a success after which the count did not grow.
    is_ambiguous: bool,
}

#[derive(Clone, Copy, Debug)]
struct EndedCall {
    call: u32,
    has_succeeded: bool,
    /// The number of calls that had been sent when this one ended.
    calls_at_end: usize,
}

#[derive(Debug, Default)]
pub(super) struct Heuristics {
    /// Whether the caller counts the upstream's effects. Otherwise, they are inferred from its responses.
    has_effect_count: bool,
    /// Requests that may have an uncounted effect. They are the first choice for a late effect.
    owed: Vec<Candidate>,
    /// Successes that may be replays. They are the second choice.
    possible_replays: VecDeque<Candidate>,
    /// The last choice: the latest request with a response or, until there is one, the first that was forwarded.
    fallback: Option<Candidate>,
    /// Hashes of the successful responses to each task.
    response_hashes: BTreeSet<(TaskName, u64)>,
    /// Hashes of the object ids returned to each call.
    object_ids: BTreeSet<(u32, u64)>,
    ended_calls: Vec<EndedCall>,
}

impl Live {
    /// Renamed to [`Live::upstream_in_flight`].
    #[deprecated]
    pub fn at_work(&self) -> usize {
        self.upstream_in_flight()
    }

    /// Renamed to [`Live::dropped_events`].
    #[deprecated]
    pub const fn events_let_go(&self) -> u64 {
        self.dropped_events()
    }

    /// Renamed to [`Live::resend_response`].
    #[deprecated]
    pub fn answer_again(&mut self, call: u32) -> bool {
        self.resend_response(call)
    }

    /// Renamed to [`Live::reset_connection`].
    #[deprecated]
    pub fn break_off(&mut self, call: u32) {
        self.reset_connection(call);
    }

    /// Renamed to [`Live::reset_lookup_connection`].
    #[deprecated]
    pub fn break_off_lookup(&mut self, to: MessageId) {
        self.reset_lookup_connection(to);
    }

    /// Replaced by [`Live::warn`] and [`Live::mark_unknown`].
    #[deprecated]
    pub fn mind(&mut self, note: &str, doubts_ledger: bool) {
        self.warn(note);
        if doubts_ledger {
            self.mark_unknown();
        }
    }

    /// Replaced by [`Live::with_upstream`].
    #[deprecated]
    #[must_use]
    pub fn served_elsewhere(mut self, is_counted: bool) -> Self {
        self.heuristics.has_effect_count = is_counted;
        self.with_upstream()
    }

    /// The number of requests that may have an uncounted effect.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub const fn owed(&self) -> usize {
        self.heuristics.owed.len()
    }

    /// Whether further effects may appear.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn may_grow(&self) -> bool {
        !(self.heuristics.owed.is_empty() && self.heuristics.possible_replays.is_empty())
    }

    /// Records the hash of a response (`said`) and of the object id in it (`named`). Returns whether the request's task
    /// has had this response before.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn said_before(&mut self, request: MessageId, said: u64, named: Option<u64>) -> bool {
        let Some(call) = self.forwarded_call(request) else { return false };
        if let Some(object_id) = named {
            self.heuristics.object_ids.insert((call, object_id));
        }

        let mut is_repeated = false;
        for task_name in self.task_names(call) {
            let is_new = self.heuristics.response_hashes.insert((task_name, said));
            is_repeated |= !is_new;
        }
        is_repeated
    }

    /// Whether responses name more objects than were counted.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn tells_of_more(&self) -> bool {
        // For example, one route has returned two order ids to a task that has only one counted effect.
        let mut ids_by_task_and_route: BTreeMap<_, BTreeSet<u64>> = BTreeMap::new();
        for (call, object_id) in &self.heuristics.object_ids {
            if let Some(task) = self.charged_task(*call) {
                ids_by_task_and_route.entry((task, self.route(*call))).or_default().insert(*object_id);
            }
        }
        for ((task, _route), object_ids) in &ids_by_task_and_route {
            let counted_effects = self.charged_each()[task.index()] as usize;
            if object_ids.len() > counted_effects {
                return true;
            }
        }

        // A request has succeeded, and yet no effect was counted at all.
        self.charges().is_empty() && self.heuristics.owed.iter().any(|candidate| !candidate.is_ambiguous)
    }

    /// A call's tool or route, without ids. `/orders/17/pay` and `/orders/18/pay` give the same text.
    fn route(&self, call: u32) -> String {
        let tool = self.call_args(call as usize).map().get("tool").map(unquoted_text);
        let has_no_digit = |part: &&str| !part.contains(|letter: char| letter.is_ascii_digit());
        tool.unwrap_or_default().split('/').filter(has_no_digit).collect()
    }

    /// Marks the verdict unknown if a failed call may have been retried with another payload.
    ///
    /// For example, `POST /orders` takes effect but returns a 500. The client then posts another body to `/orders`.
    /// That counts as two tasks with one effect each, but it could be one task with a duplicate.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn mind_new_words(&mut self) {
        let successes = self.heuristics.ended_calls.iter().filter(|ended| ended.has_succeeded);
        let succeeded_tasks: BTreeSet<TaskId> = successes.filter_map(|ended| self.charged_task(ended.call)).collect();

        // For each route, the last call that began a task.
        let mut last_task_start = BTreeMap::new();
        let mut seen_tasks = BTreeSet::new();
        for call in (1..).take(self.calls()) {
            let Some(task) = self.charged_task(call) else { continue };
            if seen_tasks.insert(task) {
                last_task_start.insert(self.route(call), call as usize);
            }
        }

        // A call took effect, its task never saw a success, and a new task on the same route began after it ended.
        let may_be_retried = self.heuristics.ended_calls.iter().any(|ended| {
            let Some(task) = self.charged_task(ended.call) else { return false };
            !succeeded_tasks.contains(&task)
                && last_task_start.get(&self.route(ended.call)).is_some_and(|start| *start > ended.calls_at_end)
        });
        if may_be_retried {
            self.mark_unknown_because(POSSIBLE_CHANGED_RETRY);
        }
    }

    /// Records an upstream response and its number of effects (`made`), if known. Returns whether the client gets this
    /// response instead of an injected one.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn served(&mut self, request: MessageId, made: Option<u32>, served: UpstreamOutcome) -> bool {
        let Some(call) = self.end_forwarding(request) else { return false };
        let has_effect_count = self.heuristics.has_effect_count;
        let effects = if made.is_none() && !has_effect_count { self.infer_effects(call, served) } else { made };
        let new_effects = effects.unwrap_or(0);

        for _ in 0..new_effects {
            self.commit_new_effect(request, call);
        }
        if new_effects == 0 && served == UpstreamOutcome::Replayed && self.replays_unseen_effect(call) {
            let earlier = true;
            self.commit_upstream(request, call, earlier);
            self.warn("The service replayed an earlier response. The earlier effect is counted.");
        }

        // Remember the request, in case the count grows later.
        if has_effect_count {
            let is_owed =
                if served.is_success() { self.matching_charge(call, served).is_none() } else { effects.is_none() };
            if is_owed {
                self.heuristics.owed.push(Candidate { request, call, is_ambiguous: effects.is_none() });
            } else if served.is_success() && new_effects == 0 {
                self.heuristics.possible_replays.push_back(Candidate { request, call, is_ambiguous: true });
            }
        }
        self.heuristics.fallback = Some(Candidate { request, call, is_ambiguous: false });

        let charge = match effects {
            // Neither a count nor the response shows what happened.
            None if !has_effect_count => None,
            // A response that is new to its task does not replay an earlier charge. Its own effect may still appear.
            None | Some(0) if served == UpstreamOutcome::New => None,
            _ => self.matching_charge(call, served),
        };
        let replayed = new_effects == 0 && charge.is_some();
        self.send_upstream_response(request, call, served.response(charge, replayed))
    }

    /// The number of effects that a response proves by itself. If it proves nothing, this marks the verdict unknown.
    fn infer_effects(&mut self, call: u32, outcome: UpstreamOutcome) -> Option<u32> {
        let doubt = if !outcome.is_success() {
            FAILURE_MAY_HAVE_EFFECT
        } else if self.has_charged_key(call) {
            KEY_REPEATED
        } else if outcome == UpstreamOutcome::Unclear {
            UNCLEAR
        } else {
            return Some(1);
        };
        self.mark_unknown_because(doubt);
        None
    }

    /// Attributes `made` effects that were counted late, giving each task one before any gets two.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn made_late(&mut self, made: u32) {
        let Some(fallback) = self.heuristics.fallback else { return };
        let mut credited_tasks = BTreeSet::new();
        let mut may_hide_duplicate = false;
        for _ in 0..made {
            let candidate = self.take_likeliest_candidate();
            if candidate.is_none() {
                self.warn(UNEXPLAINED_EFFECT);
            }
            let Candidate { request, call, is_ambiguous } = candidate.unwrap_or(fallback);

            // Task A has a charge, and task B succeeded without one. This effect goes to B, but could be A's second.
            let are_only_others_charged = self.charged_task(call).is_none() && !self.charges().is_empty();
            may_hide_duplicate |= !is_ambiguous && are_only_others_charged;
            self.commit_new_effect(request, call);
            credited_tasks.extend(self.charged_task(call));
        }

        // The same doubt arises if an effect went to B while A, which has a charge, is still owed one for a retry.
        let mut owed_tasks = self.heuristics.owed.iter().filter_map(|candidate| self.charged_task(candidate.call));
        if may_hide_duplicate || owed_tasks.any(|owed| credited_tasks.iter().any(|credited| *credited != owed)) {
            self.mark_unknown_because(TASK_UNCERTAIN);
        }
    }

    fn take_likeliest_candidate(&mut self) -> Option<Candidate> {
        // Prefer a task without a charge, and then a request with an ambiguous response (`false` sorts first).
        let owed = self.heuristics.owed.iter().enumerate();
        match owed.min_by_key(|(_, candidate)| (self.charged_task(candidate.call).is_some(), !candidate.is_ambiguous)) {
            Some((index, _)) => Some(self.heuristics.owed.remove(index)),
            None => self.heuristics.possible_replays.pop_front(),
        }
    }

    fn commit_new_effect(&mut self, request: MessageId, call: u32) {
        let earlier = false;
        self.commit_upstream(request, call, earlier);
    }

    fn mark_unknown_because(&mut self, warning: &str) {
        self.warn(warning);
        self.mark_unknown();
    }

    /// The call of a request that the upstream is handling.
    fn forwarded_call(&self, request: MessageId) -> Option<u32> {
        self.upstream.as_ref()?.get(&request.number()).copied()
    }

    /// Whether two calls have the same key or, without one, the same arguments.
    fn is_repeat(&self, call: u32, other: u32) -> bool {
        let [call, other] = [call, other].map(|call| self.sent_call(call));
        call.key == other.key && (call.key.is_some() || call.args == other.args)
    }

    /// Whether a replay refers to an effect that this run has not seen and will not see, because no call that it
    /// repeats has a charge or is still at the upstream. For example, the key was first used before the run.
    fn replays_unseen_effect(&self, call: u32) -> bool {
        let forwarded = self.upstream.iter().flat_map(BTreeMap::values).copied();
        !self.charges().iter().map(|entry| entry.call).chain(forwarded).any(|other| self.is_repeat(call, other))
    }

    /// The latest charge that a response can refer to: the call's own, or that of a call which it may replay.
    fn matching_charge(&self, call: u32, served: UpstreamOutcome) -> Option<ChargeId> {
        let may_be_replay = served == UpstreamOutcome::Replayed || self.sent_call(call).key.is_some();
        let is_match = |entry: &&Entry| entry.call == call || (may_be_replay && self.is_repeat(call, entry.call));
        self.charges().iter().rev().find(is_match).map(|entry| entry.charge)
    }

    /// Whether a request's key already has a charge.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn may_repeat(&self, request: MessageId) -> bool {
        self.forwarded_call(request).is_some_and(|call| self.has_charged_key(call))
    }

    fn has_charged_key(&self, call: u32) -> bool {
        self.sent_call(call).key.is_some_and(|key| self.charged_tasks.contains_key(&TaskName::Key(key)))
    }

    /// Collects the input of `mind_new_words`, which guesses whether two tasks are really one.
    pub(super) fn remember_ending(&mut self, call: u32, answer: Response) {
        let caller_assigns_tasks = !self.assigned_tasks.is_empty();
        if !caller_assigns_tasks {
            let has_succeeded = matches!(answer, Response::Success { .. });
            self.heuristics.ended_calls.push(EndedCall { call, has_succeeded, calls_at_end: self.calls() });
        }
    }

    pub(super) fn remember_forwarding(&mut self, request: MessageId, call: u32) {
        self.heuristics.fallback.get_or_insert(Candidate { request, call, is_ambiguous: false });
    }
}
