//! `retryscope import` has found a failed call in a log, but no retry in the same *scope*: its conversation or its
//! OpenTelemetry trace. This file is the last resort, and looks among the next calls on that route in any trace.
//!
//! For example, a billing job's `POST /charges` times out, and the log has no key or payload. Two seconds later, the
//! job runs again in a new trace, and sends `POST /charges`. On a quiet route, that is taken for the retry. On a busy
//! route it may be any other charge, so it is at most a [`LinkReason::PossibleRetry`].
//!
//! This file also looks for the retry of a successful call, if only the server logged that call. The client may have
//! timed out before the success arrived.
//!
//! A log may show a call's payload, or only *labels* (attributes such as `order.id`), or neither. These rules are
//! heuristics. A call is identified by its index in sending order.

use std::collections::HashMap;

use super::comparison::reason_from_content;
use super::order::CANDIDATES_MAX;
use super::{History, LinkReason, LoggedCall, RetryLocation, known_to_differ};
use crate::evidence::Fingerprint;

const SECOND_NS: u64 = 1_000_000_000;
/// How long after a failure a call in another trace may be its retry.
pub(crate) const RETRY_WINDOW_NS: u64 = 300 * SECOND_NS;
/// A call that is sent later than this after the failure is at most a [`LinkReason::PossibleRetry`].
const QUICK_RETRY_NS: u64 = 60 * SECOND_NS;
/// How many times longer than its successor a request must take to suggest that its client gave up.
const SLOW_FACTOR: u64 = 5;
/// No client is assumed to give up sooner than this.
const CLIENT_TIMEOUT_MIN_NS: u64 = SECOND_NS;

impl History<'_> {
    pub(super) fn link_by_order_across_scopes(&mut self) {
        let mut routes: HashMap<Fingerprint, Vec<usize>> = HashMap::new();
        for (index, call) in self.calls.iter().enumerate() {
            // An agent, for example, retries only within its conversation.
            let may_retry_in_other_scope = call.expected_retry_location != RetryLocation::SameScope;
            // Calls with an operation ID, such as an order number, have already been linked by that ID.
            let has_operation_id = call.operation_id.is_some();
            if may_retry_in_other_scope && !has_operation_id {
                routes.entry(call.route).or_default().push(index);
            }
        }

        for calls_on_route in routes.values() {
            let outage_times = self.outage_times(calls_on_route);
            for (position, &index) in calls_on_route.iter().enumerate() {
                let call = &self.calls[index];
                // Do not guess during an outage if the log shows only the call's route. Several callers fail at once
                // then, so the next call is most likely somebody else's.
                if has_only_route(call) && is_near_outage(&outage_times, call.sent_at) {
                    continue;
                }
                // Only the next `CANDIDATES_MAX` calls are compared. This limit keeps the time linear.
                let following = &calls_on_route[position + 1..];
                let (compared, beyond_limit) = following.split_at(following.len().min(CANDIDATES_MAX));
                self.link_to_following(index, compared);
                self.note_if_limit_may_hide_retry(index, beyond_limit);
            }
        }
    }

    /// Marks the search for a call's retry as incomplete if that retry may be among the calls that were not compared.
    fn note_if_limit_may_hide_retry(&mut self, index: usize, beyond_limit: &[usize]) {
        let Some(&first_skipped) = beyond_limit.first() else { return };
        let call = &self.calls[index];
        // An earlier step has looked for retries by the hash of their content, however many calls lay between.
        let was_searched_by_hash = call.content_hash().is_some();
        if !was_searched_by_hash && is_in_retry_window(call, &self.calls[first_skipped]) {
            self.is_search_incomplete[index] = true;
        }
    }

    /// The times of the outages on a route, in order. An outage is assumed if two overlapping calls from different
    /// traces both failed. Only calls for which the log has nothing but the route are considered.
    fn outage_times(&self, calls_on_route: &[usize]) -> Vec<u64> {
        let calls = calls_on_route.iter().map(|index| &self.calls[*index]);
        let failed: Vec<_> = calls.filter(|call| !call.succeeded && has_only_route(call)).collect();
        let neighbours = failed.iter().zip(failed.iter().skip(1));
        let overlapping =
            neighbours.filter(|(earlier, later)| earlier.scope != later.scope && later.sent_at < earlier.ended_at);
        overlapping.map(|(_, later)| later.sent_at).collect()
    }

    /// Links a call to its retry, if that is among the next calls on its route.
    fn link_to_following(&mut self, index: usize, following: &[usize]) {
        let call = &self.calls[index];
        let is_logged_by_client = call.client.is_some();
        // If only the server logged a success, the client may have timed out and retried.
        let client_saw_success = call.succeeded && is_logged_by_client;
        if client_saw_success || self.has_linked_retry[index] {
            return;
        }

        let candidates = following
            .iter()
            .copied()
            .filter(|later| self.can_be_linked_as_retry(*later) && is_in_retry_window(call, &self.calls[*later]));
        let first_match = candidates.clone().find_map(|later| {
            let reason = self.reason_to_link_across_scopes(index, later)?;
            Some((later, reason))
        });
        let Some((later, reason)) = first_match else { return };

        let other_candidates = candidates.filter(|other| *other != later).map(|other| &self.calls[other]);
        let is_busy = is_route_busy(call, &self.calls[later], other_candidates);
        // A server's log mixes all its callers, so the next call on a busy route says nothing.
        if is_busy && !is_logged_by_client {
            return;
        }
        self.link(index, later, if is_busy { LinkReason::PossibleRetry } else { reason });
    }

    /// `None` if `later` cannot be the retry of `earlier`.
    fn reason_to_link_across_scopes(&self, earlier: usize, later: usize) -> Option<LinkReason> {
        let earlier_call = &self.calls[earlier];
        let later_call = &self.calls[later];
        if earlier_call.succeeded {
            // Only the server logged this success, so the client may never have received it.
            let may_be_resent =
                client_may_have_timed_out(earlier_call, later_call) && may_be_alike(earlier_call, later_call);
            return may_be_resent.then_some(LinkReason::PossibleRetry);
        }

        // The shipping job does not retry the calls of the billing job.
        if known_to_differ(job_name(earlier_call), job_name(later_call)) {
            return None;
        }

        let is_new_trace_expected = match (earlier_call.expected_retry_location, later_call.expected_retry_location) {
            // This client starts a trace for every call, and so also for a retry.
            (RetryLocation::NewTrace, RetryLocation::NewTrace) => true,
            // Both calls come from the billing job, which is expected to run again if it failed.
            (RetryLocation::Job { is_expected_to_run_again, .. }, RetryLocation::Job { .. }) => {
                is_expected_to_run_again
            }
            // Nothing in the log explains why a retry would be in another trace.
            _ => false,
        };
        let is_soon = later_call.sent_at.saturating_sub(earlier_call.ended_at) <= QUICK_RETRY_NS;
        let has_new_key = known_to_differ(earlier_call.key, later_call.key);

        // As within one trace, a retry must be sent after the failure, and must not have another payload or client. The
        // reason is `NextCallAfterFailure`, or only `PossibleRetry` if a detail such as the host differs.
        let reason = self.reason_to_link(earlier, later)?;
        let is_typical_retry = is_new_trace_expected && is_soon && !has_new_key;
        Some(if is_typical_retry { reason } else { LinkReason::PossibleRetry })
    }
}

const fn job_name(call: &LoggedCall<'_>) -> Option<Fingerprint> {
    match call.expected_retry_location {
        RetryLocation::Job { name, .. } => Some(name),
        _ => None,
    }
}

/// Whether similar calls are so frequent that the supposed `retry` of `call` may equally be somebody else's.
///
/// Suppose that `call` ends at 0 s, and `retry` is sent at 2 s. The route is busy if any other similar call is sent by
/// 2 s.
///
/// If the retry succeeded, the client has no reason for a third attempt, so a similar call soon afterwards is other
/// traffic too. "Soon" is twice the gap before the retry, which is the next 4 s in this example.
fn is_route_busy<'a>(
    call: &LoggedCall<'_>,
    retry: &LoggedCall<'_>,
    mut others: impl Iterator<Item = &'a LoggedCall<'a>>,
) -> bool {
    let gap = retry.sent_at.saturating_sub(call.ended_at);
    let quiet_until = if retry.succeeded { retry.sent_at.saturating_add(gap.saturating_mul(2)) } else { retry.sent_at };
    others.any(|other| other.sent_at <= quiet_until && may_be_alike(call, other))
}

/// False if the log shows that the calls differ in their client, their payload or a label such as `order.id`.
fn may_be_alike(earlier: &LoggedCall<'_>, later: &LoggedCall<'_>) -> bool {
    reason_from_content(earlier, later).is_some()
}

fn is_in_retry_window(earlier: &LoggedCall<'_>, later: &LoggedCall<'_>) -> bool {
    later.sent_at <= earlier.ended_at.saturating_add(RETRY_WINDOW_NS)
}

/// Whether the log has nothing on a call but its route and how it ended for the client. The server's side of a call
/// would be further evidence, because it shows that the request arrived.
fn has_only_route(call: &LoggedCall<'_>) -> bool {
    let has_payload_or_labels =
        call.arguments.is_some_and(|arguments| arguments.fingerprints.is_some() || !arguments.labels.is_empty());
    let is_logged_by_server = call.server.is_some();
    !is_logged_by_server && call.key.is_none() && !has_payload_or_labels
}

fn is_near_outage(sorted_outage_times: &[u64], time: u64) -> bool {
    let first = sorted_outage_times.partition_point(|other| other.saturating_add(RETRY_WINDOW_NS) < time);
    sorted_outage_times.get(first).is_some_and(|other| other.abs_diff(time) <= RETRY_WINDOW_NS)
}

/// Whether a request that succeeded at the server was so slow that its unseen client may have sent `later` instead.
///
/// For example, `request` runs from 0 s to 40 s, and `later` from 30 s to 31 s. That suggests a client timeout of 30 s.
fn client_may_have_timed_out(request: &LoggedCall<'_>, later: &LoggedCall<'_>) -> bool {
    let duration = |call: &LoggedCall<'_>| call.ended_at.saturating_sub(call.sent_at);
    let earliest_timeout = request.sent_at.saturating_add(CLIENT_TIMEOUT_MIN_NS);
    let is_overtaken = (earliest_timeout..request.ended_at).contains(&later.sent_at);
    let is_much_slower = duration(request) / SLOW_FACTOR >= duration(later);
    is_overtaken && is_much_slower && !known_to_differ(request.key, later.key)
}
