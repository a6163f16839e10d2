//! Finds retries by order alone: after a failure, the next call on the same route that nothing tells apart from it.
//!
//! A *scope* is a conversation or a trace, and a *route* is a method and path, or a tool. A [`Link`] is the reason why
//! two calls are one task. Links are ordered from the strongest, so `max` gives the weaker of two.
//!
//! A failed call's search is *incomplete* if a limit kept it from being compared with a call that may be its retry.
//! A *label* is a logged attribute that helps to identify a task, such as `order.id`.

use std::cmp::Reverse;
use std::collections::{HashMap, VecDeque};

use super::{History, Link, LoggedCall, Origin, conflict};
use crate::evidence::Fingerprint;
use crate::evidence::arguments::{Arguments, Label, LabelKind};

const SECOND_NS: u64 = 1_000_000_000;
/// How long after a failure a call in another trace may be its retry.
pub(crate) const ORDER_WINDOW_NS: u64 = 300 * SECOND_NS;
/// After this long, such a call is only a possible retry.
const PROMPT_RETRY_NS: u64 = 60 * SECOND_NS;
/// How many failed calls per route wait for their retry at once. This keeps the time linear.
const PENDING_MAX: usize = 32;
/// How many of those are compared word by word, which is slow.
const REWORDED_MAX: usize = 8;
/// How many times longer than its successor a request must take to suggest that its client gave up.
const SLOW_FACTOR: u64 = 5;

impl History<'_> {
    /// Links retries within each scope, if the link is at least as strong as `weakest`.
    /// This runs twice: for certain links, and then for uncertain ones too. Only the last pass tries reworded payloads,
    /// which are never certain, and marks searches as incomplete, because it may still find what the first missed.
    pub(super) fn link_by_order_within_scope(&mut self, weakest: Link) {
        let is_last_pass = !weakest.is_certain();
        let mut pending: HashMap<Fingerprint, VecDeque<usize>> = HashMap::new();
        for (index, call) in self.calls.iter().enumerate() {
            let entry = Fingerprint::of((call.route, call.scope));
            if self.may_be_retry(index)
                && let Some(failed) = pending.get_mut(&entry)
            {
                if let Some((position, link)) = self.best_predecessor(failed, index, weakest) {
                    self.link(failed[position], index, link);
                    failed.remove(position);
                } else if is_last_pass {
                    self.note_incomplete_comparisons(failed, index);
                }
            }

            if self.awaits_retry(index) {
                let failed = pending.entry(entry).or_default();
                for dropped in failed.drain(..failed.len().saturating_sub(PENDING_MAX - 1)) {
                    self.is_search_incomplete[dropped] |= is_last_pass;
                }
                failed.push_back(index);
            }
        }
    }

    /// The position in `failed` of the call that `later` most likely retries, and their link.
    fn best_predecessor(&self, failed: &VecDeque<usize>, later: usize, weakest: Link) -> Option<(usize, Link)> {
        let candidates = failed.iter().enumerate().filter_map(|(position, earlier)| {
            let allows_rewording = !weakest.is_certain() && failed.len() - position <= REWORDED_MAX;
            Some((position, self.relate(*earlier, later, allows_rewording)?))
        });
        // Among equals, the call that failed first is retried first.
        candidates.filter(|(_, link)| *link <= weakest).min_by_key(|(position, link)| {
            let earlier = &self.calls[failed[*position]];
            (*link, Reverse(shared_labels(earlier, &self.calls[later])), earlier.ended_at)
        })
    }

    /// Notes the failed calls of which `later` may be a reworded retry, although no comparison showed that.
    fn note_incomplete_comparisons(&mut self, failed: &VecDeque<usize>, later: usize) {
        let second = &self.calls[later];
        for (age, earlier) in failed.iter().rev().enumerate() {
            let first = &self.calls[*earlier];
            let is_shortened = |call: &LoggedCall<'_>| call.arguments.is_some_and(Arguments::is_shortened);
            let is_incomplete = age >= REWORDED_MAX || is_shortened(first) || is_shortened(second);
            self.is_search_incomplete[*earlier] |=
                is_incomplete && second.sent_at >= first.ended_at && has_other_payload(first, second);
        }
    }

    /// Links retries that start a new trace, as when a failed job runs again.
    pub(super) fn link_by_order_across_scopes(&mut self) {
        let mut routes: HashMap<Fingerprint, Vec<usize>> = HashMap::new();
        for (index, call) in self.calls.iter().enumerate() {
            // A contained call is only retried in its own scope. One with a task name is already linked by that name.
            if call.origin != Origin::Contained && call.name.is_none() {
                routes.entry(call.route).or_default().push(index);
            }
        }

        for route in routes.values() {
            let outages = self.outages(route);
            for (position, index) in route.iter().enumerate() {
                if is_anonymous(&self.calls[*index]) && is_near(&outages, self.calls[*index].sent_at) {
                    continue;
                }
                let following = &route[position + 1..];
                self.link_to_following(*index, &following[..following.len().min(PENDING_MAX)]);

                let call = &self.calls[*index];
                // A retry with equal content was already looked up by its hash, however many calls lay between. So the
                // limit only matters if no content was logged, and the first call beyond it is still in time.
                let is_in_window =
                    |later: &usize| self.calls[*later].sent_at <= call.ended_at.saturating_add(ORDER_WINDOW_NS);
                self.is_search_incomplete[*index] |=
                    call.content().is_none() && following.get(PENDING_MAX).is_some_and(is_in_window);
            }
        }
    }

    /// The times at which anonymous calls in different traces failed together, in order.
    ///
    /// Several callers use the route then, so the call after a failure is most likely somebody else's.
    fn outages(&self, route: &[usize]) -> Vec<u64> {
        let calls = route.iter().map(|index| &self.calls[*index]);
        let failed: Vec<_> = calls.filter(|call| !call.succeeded && is_anonymous(call)).collect();
        let overlapping =
            failed.windows(2).filter(|pair| pair[0].scope != pair[1].scope && pair[1].sent_at < pair[0].ended_at);
        overlapping.map(|pair| pair[1].sent_at).collect()
    }

    /// Links a call to its retry, if that is among the next calls on its route.
    fn link_to_following(&mut self, index: usize, following: &[usize]) {
        let call = &self.calls[index];
        let is_logged_by_client = call.client.is_some();
        // A success in the client's own log needs no retry. If only the server logged it, the client may have timed
        // out.
        let may_need_retry = !call.succeeded || !is_logged_by_client;
        if self.is_retried[index] || !may_need_retry {
            return;
        }

        let others = following.iter().copied().filter(|later| {
            let other = &self.calls[*later];
            self.may_be_retry(*later) && other.sent_at <= call.ended_at.saturating_add(ORDER_WINDOW_NS)
        });
        let mut candidates = others.clone().filter_map(|later| Some((later, self.relate_across(index, later)?)));
        let Some((later, link)) = candidates.next() else { return };

        // On a busy route, the next call may as well be somebody else's.
        let retry = &self.calls[later];
        let gap = retry.sent_at.saturating_sub(call.ended_at);
        // Nothing retries a success, so a similar call soon after one shows other traffic. After a failed retry, such a
        // call may just be the third attempt.
        let quiet_until = retry.sent_at.saturating_add(if retry.succeeded { gap.saturating_mul(2) } else { 0 });
        let is_busy = others.filter(|other| *other != later).any(|other| {
            let other = &self.calls[other];
            other.sent_at <= quiet_until && compatibility(call, other).is_some()
        });
        if !is_busy {
            self.link(index, later, link);
        } else if is_logged_by_client {
            // The caller is known. A server's log alone mixes all its callers, so it gets no link on a busy route.
            self.link(index, later, Link::Possible);
        }
    }

    /// The link between two calls that may be in different traces. `None` if `later` is no retry of `earlier`.
    fn relate_across(&self, earlier: usize, later: usize) -> Option<Link> {
        let first = &self.calls[earlier];
        let second = &self.calls[later];
        if first.succeeded {
            return (was_abandoned(first, second) && compatibility(first, second).is_some()).then_some(Link::Possible);
        }

        // A retry is expected in a new trace if each call starts its own, or if a failed job has run again.
        let by_origin = match (first.origin, second.origin) {
            (Origin::Root, Origin::Root) => Link::Order,
            (Origin::Job { name, has_failed }, Origin::Job { name: other, .. }) if name == other && has_failed => {
                Link::Order
            }
            (Origin::Job { name, .. }, Origin::Job { name: other, .. }) if name != other => return None,
            _ => Link::Possible,
        };
        let is_late = second.sent_at.saturating_sub(first.ended_at) > PROMPT_RETRY_NS;
        let by_calls = if is_late || conflict(first.key, second.key) { Link::Possible } else { Link::Order };
        let allows_rewording = false;
        Some(self.relate(earlier, later, allows_rewording)?.max(by_origin).max(by_calls))
    }

    /// Whether `later` may be the retry of the failed call `earlier`.
    fn relate(&self, earlier: usize, later: usize, allows_rewording: bool) -> Option<Link> {
        let first = &self.calls[earlier];
        let second = &self.calls[later];
        if second.sent_at < first.ended_at || conflict(first.client, second.client) {
            return None;
        }
        if allows_rewording && has_other_payload(first, second) {
            return first.arguments?.may_be_reworded_as(second.arguments?).then_some(Link::Reworded);
        }
        let link = compatibility(first, second)?;
        // A client that repeats keys probably means another task by another key.
        let pins_keys = self.repeats_key[earlier] || self.repeats_key[later];
        Some(if pins_keys && conflict(first.key, second.key) { Link::Possible } else { link })
    }
}

/// Whether the log has nothing on a call but its route and how it ended for the client.
fn is_anonymous(call: &LoggedCall<'_>) -> bool {
    let has_content =
        call.arguments.is_some_and(|arguments| arguments.payload.is_some() || !arguments.labels.is_empty());
    call.server.is_none() && call.key.is_none() && !has_content
}

fn is_near(sorted_times: &[u64], time: u64) -> bool {
    let first = sorted_times.partition_point(|other| other.saturating_add(ORDER_WINDOW_NS) < time);
    sorted_times.get(first).is_some_and(|other| other.abs_diff(time) <= ORDER_WINDOW_NS)
}

fn has_other_payload(first: &LoggedCall<'_>, second: &LoggedCall<'_>) -> bool {
    let essence = |call: &LoggedCall<'_>| call.payload().map(|payload| payload.essential);
    conflict(essence(first), essence(second))
}

/// Whether two calls could be one task, judged by their content alone.
/// `None` if the content tells them apart, as another `order.id` does.
fn compatibility(first: &LoggedCall<'_>, second: &LoggedCall<'_>) -> Option<Link> {
    if has_other_payload(first, second) || conflict(first.client, second.client) {
        return None;
    }
    let mut link = if conflict(first.host, second.host) { Link::Possible } else { Link::Order };
    for (label, other) in label_pairs(first, second) {
        if label.value == other.value {
            continue;
        }
        match label.kind {
            LabelKind::Object | LabelKind::Detail => return None,
            LabelKind::Identifier | LabelKind::MadeUp => link = Link::Possible,
        }
    }
    Some(link)
}

/// The labels that both calls have.
fn label_pairs<'a>(first: &LoggedCall<'a>, second: &LoggedCall<'a>) -> impl Iterator<Item = (&'a Label, &'a Label)> {
    let labels = |call: &LoggedCall<'a>| call.arguments.map_or(&[][..], |arguments| &arguments.labels);
    let others = labels(second);
    labels(first).iter().filter_map(move |label| Some((label, others.iter().find(|other| other.name == label.name)?)))
}

fn shared_labels(first: &LoggedCall<'_>, second: &LoggedCall<'_>) -> usize {
    label_pairs(first, second).filter(|(label, other)| label.value == other.value).count()
}

/// Whether a request that succeeded at the server was so slow that its unseen client may have sent `later` instead.
fn was_abandoned(request: &LoggedCall<'_>, later: &LoggedCall<'_>) -> bool {
    let duration = |call: &LoggedCall<'_>| call.ended_at.saturating_sub(call.sent_at);
    let is_overtaken = (request.sent_at.saturating_add(SECOND_NS)..request.ended_at).contains(&later.sent_at);
    is_overtaken && duration(request) / SLOW_FACTOR >= duration(later) && !conflict(request.key, later.key)
}
