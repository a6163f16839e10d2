//! Finds retries by order alone: after a failure, the next call on the same route that nothing tells apart from it.
//!
//! For example, a log without bodies shows that `POST /orders` timed out, and was sent again two seconds later. The
//! second call is taken for the retry, unless it has another `order.id`, say, or comes from another client.
//!
//! One search stays within a *scope*, which is a conversation or a trace, and another looks across scopes. Each records
//! a [`Link`], which says how sure the match is. Both limit their comparisons, and mark a call's search as
//! *incomplete* if a limit may have hidden its retry.
//!
//! | Link, from the strongest | The later call | Certain |
//! |---|---|---|
//! | `Order` | Nothing tells it apart from the failed call | Yes |
//! | `Reworded` | Has the payload in other words | No |
//! | `Possible` | May be another task: it goes to another host, say | No |
//!
//! Links sort in that order, so `min` gives the stronger of two, and `max` the weaker. Calls are numbered in sending
//! order. A call's *labels* are its logged attributes, such as `order.id`. A call is *anonymous* if the log has no
//! key, payload, labels or server-side entry for it, only something like "`POST /orders` timed out".

use std::cmp::Reverse;
use std::collections::{HashMap, VecDeque};

use super::{History, Link, LoggedCall, Origin, known_to_differ};
use crate::evidence::Fingerprint;
use crate::evidence::arguments::{Arguments, Label, LabelKind};

const SECOND_NS: u64 = 1_000_000_000;
/// How long after a failure a call in another trace may be its retry.
pub(crate) const ORDER_WINDOW_NS: u64 = 300 * SECOND_NS;
/// After this long, such a call is only a possible retry.
const PROMPT_RETRY_NS: u64 = 60 * SECOND_NS;
/// How many other calls on its route a call is compared with. This keeps the time linear.
const CANDIDATES_MAX: usize = 32;
/// How many of the latest failed calls are compared word by word, which is slow.
const REWORDED_MAX: usize = 8;
/// How many times longer than its successor a request must take to suggest that its client gave up.
const SLOW_FACTOR: u64 = 5;
/// No client is assumed to give up sooner than this.
const CLIENT_TIMEOUT_MIN_NS: u64 = SECOND_NS;

/// Each scope is searched twice, and the parent module matches equal payloads across scopes in between. With a single
/// pass, a weak link could take a call that has such a better match.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Pass {
    CertainLinks,
    /// The last pass. It also tries reworded payloads, and marks the searches that remain incomplete.
    AllLinks,
}

/// A failed call that a later call may retry.
struct Candidate {
    /// The position in the queue of failed calls.
    position: usize,
    link: Link,
}

impl History<'_> {
    /// Links each failed call to its retry in the same scope.
    pub(super) fn link_by_order_within_scope(&mut self, pass: Pass) {
        let is_last_pass = pass == Pass::AllLinks;
        let mut failed_by_route_and_scope: HashMap<Fingerprint, VecDeque<usize>> = HashMap::new();
        for (index, call) in self.calls.iter().enumerate() {
            let route_and_scope = Fingerprint::of((call.route, call.scope));
            if self.may_be_retry(index)
                && let Some(failed) = failed_by_route_and_scope.get_mut(&route_and_scope)
            {
                if let Some(Candidate { position, link }) = self.best_candidate(failed, index, pass) {
                    self.link(failed[position], index, link);
                    failed.remove(position);
                } else if is_last_pass {
                    self.note_incomplete_comparisons(failed, index);
                }
            }

            if self.awaits_retry(index) {
                let failed = failed_by_route_and_scope.entry(route_and_scope).or_default();
                if failed.len() == CANDIDATES_MAX
                    && let Some(dropped) = failed.pop_front()
                {
                    self.is_search_incomplete[dropped] |= is_last_pass;
                }
                failed.push_back(index);
            }
        }
    }

    /// The call in `failed` that `later` most likely retries.
    fn best_candidate(&self, failed: &VecDeque<usize>, later: usize, pass: Pass) -> Option<Candidate> {
        let later_call = &self.calls[later];
        let candidates = failed.iter().enumerate().filter_map(|(position, &earlier)| {
            let earlier_call = &self.calls[earlier];
            let is_recent = failed.len() - position <= REWORDED_MAX;
            let link = if pass == Pass::AllLinks && is_recent && has_other_payload(earlier_call, later_call) {
                rewording_link(earlier_call, later_call)?
            } else {
                self.retry_link(earlier, later)?
            };
            Some(Candidate { position, link })
        });
        let allowed = candidates.filter(|candidate| pass == Pass::AllLinks || candidate.link.is_certain());

        // Prefer the strongest link, then the most equal labels, and then the call that failed first.
        allowed.min_by_key(|candidate| {
            let earlier_call = &self.calls[failed[candidate.position]];
            (candidate.link, Reverse(count_equal_labels(earlier_call, later_call)), earlier_call.ended_at)
        })
    }

    /// Marks the failed calls that `later` may reword, but that were too old or too long to be compared in full.
    fn note_incomplete_comparisons(&mut self, failed: &VecDeque<usize>, later: usize) {
        let second = &self.calls[later];
        for (newer_failures, earlier) in failed.iter().rev().enumerate() {
            let first = &self.calls[*earlier];
            let is_shortened = |call: &LoggedCall<'_>| call.arguments.is_some_and(Arguments::is_shortened);
            let is_incomplete = newer_failures >= REWORDED_MAX || is_shortened(first) || is_shortened(second);
            self.is_search_incomplete[*earlier] |=
                is_incomplete && second.sent_at >= first.ended_at && has_other_payload(first, second);
        }
    }

    /// Links retries that start a new trace, as when a failed job runs again.
    pub(super) fn link_by_order_across_scopes(&mut self) {
        let mut routes: HashMap<Fingerprint, Vec<usize>> = HashMap::new();
        for (index, call) in self.calls.iter().enumerate() {
            let may_be_retried_in_other_scope = call.origin != Origin::Contained;
            let is_linked_by_task_name = call.name.is_some();
            if may_be_retried_in_other_scope && !is_linked_by_task_name {
                routes.entry(call.route).or_default().push(index);
            }
        }

        for calls_on_route in routes.values() {
            let outage_times = self.outage_times(calls_on_route);
            for (position, &index) in calls_on_route.iter().enumerate() {
                let call = &self.calls[index];
                if is_anonymous(call) && is_near_outage(&outage_times, call.sent_at) {
                    continue;
                }
                let following = &calls_on_route[position + 1..];
                let (compared, beyond_limit) = following.split_at(following.len().min(CANDIDATES_MAX));
                self.link_to_following(index, compared);

                // A retry with equal content was found by `link_by_payload_across_scopes`, however many calls lay
                // between. So the limit only matters if no content was logged.
                self.is_search_incomplete[index] |= call.content().is_none()
                    && beyond_limit.first().is_some_and(|later| is_in_retry_window(call, &self.calls[*later]));
            }
        }
    }

    /// The times at which anonymous calls in different traces failed together, in order.
    ///
    /// Several callers use the route then, so the call after a failure is most likely somebody else's.
    fn outage_times(&self, calls_on_route: &[usize]) -> Vec<u64> {
        let calls = calls_on_route.iter().map(|index| &self.calls[*index]);
        let failed: Vec<_> = calls.filter(|call| !call.succeeded && is_anonymous(call)).collect();
        let neighbours = failed.iter().zip(failed.iter().skip(1));
        let overlapping =
            neighbours.filter(|(earlier, later)| earlier.scope != later.scope && later.sent_at < earlier.ended_at);
        overlapping.map(|(_, later)| later.sent_at).collect()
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

        let candidates = following
            .iter()
            .copied()
            .filter(|later| self.may_be_retry(*later) && is_in_retry_window(call, &self.calls[*later]));
        let first_match =
            candidates.clone().find_map(|later| Some((later, self.retry_link_across_scopes(index, later)?)));
        let Some((later, link)) = first_match else { return };

        let others = candidates.filter(|other| *other != later).map(|other| &self.calls[other]);
        if !is_route_busy(call, &self.calls[later], others) {
            self.link(index, later, link);
        } else if is_logged_by_client {
            // The caller is known. A server's log alone mixes all its callers, so it gets no link on a busy route.
            self.link(index, later, Link::Possible);
        }
    }

    /// The link between two calls that may be in different traces. `None` if `later` is no retry of `earlier`.
    fn retry_link_across_scopes(&self, earlier: usize, later: usize) -> Option<Link> {
        let first = &self.calls[earlier];
        let second = &self.calls[later];
        if first.succeeded {
            // Only the server logged this success, so the client may never have received it.
            let may_be_resent = client_may_have_timed_out(first, second) && content_link(first, second).is_some();
            return may_be_resent.then_some(Link::Possible);
        }

        // A retry is expected in a new trace if each call starts its own (`Root`), or if a failed `Job` has run again.
        let by_origin = match (first.origin, second.origin) {
            (Origin::Root, Origin::Root) => Link::Order,
            (Origin::Job { name, has_failed }, Origin::Job { name: other, .. }) if name == other && has_failed => {
                Link::Order
            }
            (Origin::Job { name, .. }, Origin::Job { name: other, .. }) if name != other => return None,
            _ => Link::Possible,
        };

        let is_late = second.sent_at.saturating_sub(first.ended_at) > PROMPT_RETRY_NS;
        let by_time_and_key =
            if is_late || known_to_differ(first.key, second.key) { Link::Possible } else { Link::Order };
        let weakest = self.retry_link(earlier, later)?.max(by_origin).max(by_time_and_key);
        Some(weakest)
    }

    /// The link if `later` may be a retry of the failed call `earlier`, without any rewording.
    fn retry_link(&self, earlier: usize, later: usize) -> Option<Link> {
        let first = &self.calls[earlier];
        let second = &self.calls[later];
        if !may_follow_from_same_client(first, second) {
            return None;
        }
        let link = content_link(first, second)?;
        // If a client is known to keep its key for a retry, a new key probably means a new task.
        let client_reuses_keys = self.repeats_key[earlier] || self.repeats_key[later];
        Some(if client_reuses_keys && known_to_differ(first.key, second.key) { Link::Possible } else { link })
    }
}

/// Whether similar calls are so frequent that the supposed `retry` of `call` may as well be somebody else's.
///
/// Suppose that `call` ends at 0 s, and `retry` is sent at 2 s. Another similar call until then shows other traffic. If
/// the retry succeeds, no third attempt is due, so the route must stay quiet for twice that gap as well, until 6 s.
fn is_route_busy<'a>(
    call: &LoggedCall<'_>,
    retry: &LoggedCall<'_>,
    mut others: impl Iterator<Item = &'a LoggedCall<'a>>,
) -> bool {
    let gap = retry.sent_at.saturating_sub(call.ended_at);
    let quiet_until = if retry.succeeded { retry.sent_at.saturating_add(gap.saturating_mul(2)) } else { retry.sent_at };
    others.any(|other| other.sent_at <= quiet_until && content_link(call, other).is_some())
}

/// Whether `later` was sent after `earlier` had ended, and may come from the same client.
fn may_follow_from_same_client(earlier: &LoggedCall<'_>, later: &LoggedCall<'_>) -> bool {
    later.sent_at >= earlier.ended_at && !known_to_differ(earlier.client, later.client)
}

fn is_in_retry_window(earlier: &LoggedCall<'_>, later: &LoggedCall<'_>) -> bool {
    later.sent_at <= earlier.ended_at.saturating_add(ORDER_WINDOW_NS)
}

/// Whether the log has nothing on a call but its route and how it ended for the client.
fn is_anonymous(call: &LoggedCall<'_>) -> bool {
    let has_content =
        call.arguments.is_some_and(|arguments| arguments.payload.is_some() || !arguments.labels.is_empty());
    let is_logged_by_server = call.server.is_some();
    !is_logged_by_server && call.key.is_none() && !has_content
}

fn is_near_outage(sorted_outage_times: &[u64], time: u64) -> bool {
    let first = sorted_outage_times.partition_point(|other| other.saturating_add(ORDER_WINDOW_NS) < time);
    sorted_outage_times.get(first).is_some_and(|other| other.abs_diff(time) <= ORDER_WINDOW_NS)
}

/// Whether the payloads differ in more than free text and fields such as `timestamp`.
fn has_other_payload(first: &LoggedCall<'_>, second: &LoggedCall<'_>) -> bool {
    let essential_payload = |call: &LoggedCall<'_>| call.payload().map(|payload| payload.essential);
    known_to_differ(essential_payload(first), essential_payload(second))
}

fn rewording_link(earlier: &LoggedCall<'_>, later: &LoggedCall<'_>) -> Option<Link> {
    let is_reworded =
        may_follow_from_same_client(earlier, later) && earlier.arguments?.may_be_reworded_as(later.arguments?);
    is_reworded.then_some(Link::Reworded)
}

/// Whether two calls could be one task, judged by their content alone.
/// `None` if the content tells them apart, as another `order.id` does.
fn content_link(first: &LoggedCall<'_>, second: &LoggedCall<'_>) -> Option<Link> {
    if has_other_payload(first, second) || known_to_differ(first.client, second.client) {
        return None;
    }
    let mut link = if known_to_differ(first.host, second.host) { Link::Possible } else { Link::Order };
    for (label, other) in label_pairs(first, second) {
        if label.value == other.value {
            continue;
        }
        match label.kind {
            // Another `order.id` or `customer` means another task.
            LabelKind::Object | LabelKind::Detail => return None,
            // A client may generate an id such as `client_order_id` anew for each attempt.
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

fn count_equal_labels(first: &LoggedCall<'_>, second: &LoggedCall<'_>) -> usize {
    label_pairs(first, second).filter(|(label, other)| label.value == other.value).count()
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
