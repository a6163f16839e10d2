//! Groups the calls of a finished log into tasks.
//!
//! A lab run is short, so equal requests in it are one task. A log may hold a day of traffic, in which equal requests
//! are normal. Here a call only joins an earlier one for a reason that concerns those two calls: a [`LinkReason`].
//!
//! For example, call 0 times out, call 1 has the same key and times out too, and call 2 is a rewording without the key.
//! All three are one task. The calls that certainly belong together form a *part* of the task, so calls 0 and 1 are one
//! part, and call 2 is another.
//!
//! Most retries are in the same *scope* as their first attempt: one conversation, or else one OpenTelemetry trace. They
//! also have the same *content*: the payload or, if the log has none, attributes such as `order.id=7`.
//!
//! [`group_into_tasks`] applies the most reliable rules first, in time that is linear in the number of calls.

mod across_scopes;
mod comparison;
mod order;
mod union_find;

use std::collections::HashMap;

pub(crate) use self::across_scopes::RETRY_WINDOW_NS;
use self::order::SearchPass;
use self::union_find::UnionFind;
use super::arguments::{Arguments, LabelKind};
use super::payload::Fingerprints;
use super::{Fingerprint, Source};

/// How long after a failure a call with the same payload in another scope counts as its retry: one hour.
pub(crate) const PAYLOAD_WINDOW_NS: u64 = 3_600 * 1_000_000_000;

/// The facts about one call that decide which task it belongs to. Times are nanoseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LoggedCall<'a> {
    // Who called what.
    /// The method, path and query, or the tool.
    pub route: Fingerprint,
    /// The route without caller-generated IDs, such as `client_order_id`, if its query has any.
    pub route_without_ids: Option<Fingerprint>,
    /// The host in the URL that the client called.
    pub host: Option<Fingerprint>,
    /// The calling service. `None` if only the server's side was logged.
    pub client: Option<Fingerprint>,
    /// The service that handled the call. `None` if only the client's side was logged.
    pub server: Option<Fingerprint>,

    // What identifies the operation.
    /// The operation's ID, such as an order number. All attempts at the task share it, and no other task has it.
    pub operation_id: Option<Fingerprint>,
    /// If a job such as `nightly-billing` ran twice, a call of the first run and its counterpart in the second run
    /// share this hash.
    pub rerun_fingerprint: Option<Fingerprint>,
    pub key: Option<Fingerprint>,
    pub arguments: Option<&'a Arguments>,

    // Where to look for another attempt.
    /// The conversation, or else the OpenTelemetry trace. The retry of a failed call is first sought in this scope.
    pub scope: Fingerprint,
    /// After a success, an equal call counts as a repeat only within this part of the log: one prompt of the
    /// conversation, or else the whole trace. `None` for a tool that agents repeat on purpose.
    pub repeat_scope: Option<Fingerprint>,
    /// How long after a success an equal call in the same `repeat_scope` still counts as the same task.
    pub repeat_window: u64,
    pub expected_retry_location: RetryLocation,

    // How the call went.
    pub sent_at: u64,
    pub ended_at: u64,
    /// Whether the caller had no reason to retry.
    pub succeeded: bool,
}

/// Where in the log to expect a call's retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RetryLocation {
    /// In a new trace, because the client starts a trace for each call.
    NewTrace,
    /// In another run of the job that made the call, such as `nightly-billing`.
    Job {
        name: Fingerprint,
        /// True if the job failed. Always false for a server or a queue consumer, whose next run may be unrelated.
        is_expected_to_run_again: bool,
    },
    /// Anywhere, as when only the server logged the call.
    Unknown,
    /// Only in the call's own scope, as when an agent retries within its conversation.
    SameScope,
}

/// Why a call belongs to the same task as an earlier one, from the strongest reason to the weakest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LinkReason {
    SameOperationId,
    SameKey,
    /// The corresponding call in another run of one job.
    JobRerun,
    SamePayloadAfterFailure,
    /// The earlier call had succeeded or was still running.
    SamePayloadWithoutFailure,
    /// The next call on the same route. This finds a retry even if the log has no payloads.
    NextCallAfterFailure,
    /// It followed a failure, and differs only in an ID that the caller made up. It may be another task.
    NewMadeUpId,
    /// It followed a failure with a reworded payload. It may be another task.
    Reworded,
    /// Any other uncertain link. For example, the same payload went to another host after a failure, or was sent under
    /// a new key while the earlier call was still running.
    PossibleRetry,
}

impl LinkReason {
    /// Whether the link is reliable enough to treat both calls as one operation, even if it was inferred.
    pub(crate) const fn is_certain(self) -> bool {
        !matches!(self, Self::NewMadeUpId | Self::Reworded | Self::PossibleRetry)
    }

    pub(crate) const fn source(self) -> Source {
        if matches!(self, Self::SameOperationId | Self::SameKey) { Source::Observed } else { Source::Inferred }
    }
}

/// Where one call belongs. Tasks and parts are named by the index of their first call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TaskMembership {
    pub task: usize,
    pub certain_part: usize,
    /// `None` for a task's first call.
    pub link: Option<LinkReason>,
    /// Whether the call failed, and the search for its retry stopped at a limit.
    pub may_have_unfound_retry: bool,
}

/// Assigns each call to a task. `calls` must be in sending order.
pub(crate) fn group_into_tasks(calls: &[LoggedCall<'_>]) -> Vec<TaskMembership> {
    let mut history = History {
        calls,
        tasks: UnionFind::new(calls.len()),
        parts: UnionFind::new(calls.len()),
        links: vec![None; calls.len()],
        has_linked_retry: vec![false; calls.len()],
        has_repeated_key: vec![false; calls.len()],
        is_search_incomplete: vec![false; calls.len()],
    };

    // The log itself says that these calls belong together.
    history.link_by_operation_id_or_rerun();
    history.link_by_key();

    // Of the remaining calls, a retry has the same content, or is the next compatible call after a failure.
    history.link_by_content_within_scope();
    history.link_by_order_within_scope(SearchPass::CertainLinks);
    history.link_by_content_across_scopes();

    // The weakest rules come last, so that they cannot take a call that has a better match.
    history.link_despite_new_ids();
    history.link_by_order_within_scope(SearchPass::AllLinks);
    history.link_by_order_across_scopes();

    let membership = |call| TaskMembership {
        task: history.tasks.root(call),
        certain_part: history.parts.root(call),
        link: history.links[call],
        may_have_unfound_retry: history.is_search_incomplete[call] && history.is_failure_without_retry(call),
    };
    (0..calls.len()).map(membership).collect()
}

/// The links found so far. Each list has one entry per call.
struct History<'a> {
    calls: &'a [LoggedCall<'a>],
    /// Joins the calls that have any link.
    tasks: UnionFind,
    /// Joins only the calls whose link is certain.
    parts: UnionFind,
    /// Each call's link to an earlier call.
    links: Vec<Option<LinkReason>>,
    has_linked_retry: Vec<bool>,
    /// Whether another call has the same idempotency key.
    has_repeated_key: Vec<bool>,
    /// Whether a limit kept each call from being compared with one that may be its retry.
    is_search_incomplete: Vec<bool>,
}

/// What two calls must share to be linked by their idempotency key.
#[derive(Hash)]
struct KeyUse {
    /// `"client"` or `"server"`: the role of `service` in the call.
    side: &'static str,
    service: Option<Fingerprint>,
    route: Fingerprint,
    operation_id: Option<Fingerprint>,
    key: Fingerprint,
}

impl LoggedCall<'_> {
    fn payload(&self) -> Option<Fingerprints> {
        self.arguments?.fingerprints
    }

    /// A hash of the call's content. It ignores fields that a retry may change, such as `timestamp` and `note`.
    fn content_hash(&self) -> Option<Fingerprint> {
        if let Some(payload) = self.payload() {
            return Some(payload.essential);
        }

        // The log has no payload, but it may label the call with values such as `order.id=7` or `customer=ann`.
        // Many tasks share a customer, so the labels are only useful if they include an ID like the order's.
        let labels = &self.arguments?.labels;
        let has_id = labels.iter().any(|label| matches!(label.kind, LabelKind::ObjectId | LabelKind::MadeUpId));
        has_id.then(|| Fingerprint::of(labels))
    }

    /// The route and the content, apart from the IDs that the caller made up. `None` if the call has no such ID.
    fn request_without_ids(&self) -> Option<Fingerprint> {
        let payload_without_ids = self.arguments.and_then(Arguments::fingerprints_without_made_up_ids);
        if payload_without_ids.is_none() && self.route_without_ids.is_none() {
            return None;
        }
        let content = payload_without_ids.map(|payload| payload.essential).or_else(|| self.content_hash());
        Some(Fingerprint::of((self.route_without_ids.unwrap_or(self.route), content)))
    }
}

fn known_to_differ<T: PartialEq>(first: Option<T>, second: Option<T>) -> bool {
    first.zip(second).is_some_and(|(first, second)| first != second)
}

impl History<'_> {
    fn link(&mut self, earlier: usize, later: usize, link: LinkReason) {
        self.tasks.join(earlier, later);
        if link.is_certain() {
            self.parts.join(earlier, later);
        }
        self.has_linked_retry[earlier] = true;
        self.links[later].get_or_insert(link);
    }

    /// Whether to look for a later attempt. A call with an operation ID needs no search, because the ID decides its
    /// task.
    fn is_failure_without_retry(&self, index: usize) -> bool {
        !self.calls[index].succeeded && !self.has_linked_retry[index] && self.calls[index].operation_id.is_none()
    }

    fn can_be_linked_as_retry(&self, index: usize) -> bool {
        self.links[index].is_none() && self.calls[index].operation_id.is_none()
    }

    fn link_by_operation_id_or_rerun(&mut self) {
        let mut latest = HashMap::new();
        for (index, call) in self.calls.iter().enumerate() {
            let (link, value) = match (call.operation_id, call.rerun_fingerprint) {
                (Some(id), _) => (LinkReason::SameOperationId, id),
                (None, Some(rerun)) => (LinkReason::JobRerun, rerun),
                (None, None) => continue,
            };
            if let Some(earlier) = latest.insert(Fingerprint::of((call.route, value)), index) {
                self.link(earlier, index, link);
            }
        }
    }

    fn link_by_key(&mut self) {
        // Most keys are used only once. Counting them first saves the work of matching those.
        let mut use_counts: HashMap<Fingerprint, usize> = HashMap::new();
        for key in self.calls.iter().filter_map(|call| call.key) {
            *use_counts.entry(key).or_default() += 1;
        }

        let mut latest_by_key = HashMap::new();
        let mut latest_by_key_and_content = HashMap::new();
        for (index, call) in self.calls.iter().enumerate() {
            let Some(key) = call.key.filter(|key| use_counts[key] > 1) else { continue };
            // Two calls with one key must also share their client or their server. Either is enough, because a log may
            // have only one side of a call. So the key is looked up once for each side.
            let sides = [("client", call.client), ("server", call.server)];
            for (side, service) in sides.into_iter().filter(|(_, service)| service.is_some()) {
                let key_use = KeyUse { side, service, route: call.route, operation_id: call.operation_id, key };
                let key_hash = Fingerprint::of(key_use);
                let key_and_content_hash = Fingerprint::of((key_hash, call.content_hash()));

                // Prefer an earlier call that also has the same content.
                let best_match = latest_by_key_and_content.get(&key_and_content_hash).or(latest_by_key.get(&key_hash));
                if let Some(&earlier) = best_match
                    && !reuses_key_for_new_task(&self.calls[earlier], call)
                {
                    self.link(earlier, index, LinkReason::SameKey);
                    self.has_repeated_key[earlier] = true;
                    self.has_repeated_key[index] = true;
                }
                latest_by_key.insert(key_hash, index);
                latest_by_key_and_content.insert(key_and_content_hash, index);
            }
        }
    }

    fn link_by_content_within_scope(&mut self) {
        let mut latest = HashMap::new();
        for (index, call) in self.calls.iter().enumerate().filter(|(_, call)| call.operation_id.is_none()) {
            let Some(content) = call.content_hash() else { continue };
            let match_hash = Fingerprint::of((call.route, call.client, call.scope, content));
            if let Some(earlier) = latest.insert(match_hash, index)
                && self.links[index].is_none()
                && let Some(link) = link_for_same_content(&self.calls[earlier], call)
            {
                self.link(earlier, index, link);
            }
        }
    }

    /// Links a failed call to a later one with the same content in another scope.
    fn link_by_content_across_scopes(&mut self) {
        let mut failed: HashMap<Fingerprint, usize> = HashMap::new();
        for (index, call) in self.calls.iter().enumerate() {
            let Some(content) = call.content_hash() else { continue };
            let match_hash = Fingerprint::of((call.route, call.client, content));
            if let Some(&earlier) = failed.get(&match_hash)
                && self.can_be_linked_as_retry(index)
                && let Some(gap) = call.sent_at.checked_sub(self.calls[earlier].ended_at)
                && gap <= PAYLOAD_WINDOW_NS
                && self.calls[earlier].scope != call.scope
            {
                failed.remove(&match_hash);
                self.link(earlier, index, LinkReason::SamePayloadAfterFailure);
            }
            if self.is_failure_without_retry(index) {
                failed.insert(match_hash, index);
            }
        }
    }

    /// Links a failed call to a later one that differs only in a made-up ID, such as a new `client_order_id`.
    fn link_despite_new_ids(&mut self) {
        let mut failed: HashMap<Fingerprint, usize> = HashMap::new();
        for (index, call) in self.calls.iter().enumerate() {
            let Some(request) = call.request_without_ids() else { continue };
            let match_hash = Fingerprint::of((call.client, request));
            if let Some(&earlier) = failed.get(&match_hash)
                && self.can_be_linked_as_retry(index)
                && let Some(gap) = call.sent_at.checked_sub(self.calls[earlier].ended_at)
                // Within one scope, there is no time limit.
                && (gap <= PAYLOAD_WINDOW_NS || self.calls[earlier].scope == call.scope)
            {
                failed.remove(&match_hash);
                self.link(earlier, index, LinkReason::NewMadeUpId);
            }
            if self.is_failure_without_retry(index) {
                failed.insert(match_hash, index);
            }
        }
    }
}

/// Two calls have the same key. If the first ordered a book and succeeded, an order for a pen is still a new task.
fn reuses_key_for_new_task(earlier: &LoggedCall<'_>, later: &LoggedCall<'_>) -> bool {
    earlier.succeeded && known_to_differ(earlier.content_hash(), later.content_hash())
}

/// Two calls in one scope have the same content, such as an order for a book. Returns `None` if they are two tasks.
fn link_for_same_content(earlier: &LoggedCall<'_>, later: &LoggedCall<'_>) -> Option<LinkReason> {
    let is_other_host = known_to_differ(earlier.host, later.host);
    let was_still_running = later.sent_at < earlier.ended_at;

    // The ordinary retry: the order failed, and the client then sent it again.
    if !earlier.succeeded && !was_still_running {
        return Some(if is_other_host { LinkReason::PossibleRetry } else { LinkReason::SamePayloadAfterFailure });
    }

    // Two cases are left: the earlier call had succeeded, or it was still running. The client had no failure to react
    // to, so any difference, even in a `note`, means a second order.
    let exact_payload = |call: &LoggedCall<'_>| call.payload().map(|payload| payload.exact);
    if is_other_host || exact_payload(earlier) != exact_payload(later) {
        return None;
    }

    // The first order succeeded, and the same book is ordered much later, or for another prompt.
    let is_much_later = later.sent_at.saturating_sub(earlier.ended_at) > later.repeat_window;
    let is_repeated_on_purpose = earlier.repeat_scope.is_none();
    let is_in_other_repeat_scope = earlier.repeat_scope != later.repeat_scope;
    if earlier.succeeded && (is_much_later || is_repeated_on_purpose || is_in_other_repeat_scope) {
        return None;
    }

    let has_new_key = known_to_differ(earlier.key, later.key);
    if !has_new_key {
        Some(LinkReason::SamePayloadWithoutFailure)
    } else if was_still_running {
        // Despite the new key, this may be a second attempt, sent because the first was slow.
        Some(LinkReason::PossibleRetry)
    } else {
        // The client had its success, and made a new key for a new order.
        None
    }
}
