//! `retryscope import` has found a failed call in a log, and no later call with the same key or payload. This file
//! looks for its retry by the order of the calls in its *scope*, which is one conversation or one OpenTelemetry trace.
//!
//! For example, `send_email` times out. It waits in a queue of failed calls until the next `send_email` in that
//! conversation, and a [`LinkReason`] says how well the two fit. Links sort from the strongest:
//!
//! | The next call | Link | Certain |
//! |---|---|---|
//! | Has nothing that tells it apart, as in a log without payloads | `NextCallAfterFailure` | Yes |
//! | Says "Order 17 is on its way" instead of "Order 17 has shipped" | `Reworded` | No |
//! | Is similar, but differs in a detail such as the host | `PossibleRetry` | No |
//!
//! The comparisons are limited. If a limit may have hidden a call's retry, its search is marked as incomplete.

use std::cmp::Reverse;
use std::collections::{HashMap, VecDeque};

use super::comparison::{count_equal_labels, has_other_payload, may_follow_from_same_client};
use super::{History, LinkReason, LoggedCall};
use crate::evidence::Fingerprint;
use crate::evidence::arguments::Arguments;

/// How many other calls to the same path or tool a call is compared with. This keeps the time linear.
pub(super) const CANDIDATES_MAX: usize = 32;
/// How many of the latest failed calls are compared word by word, which is slow.
const REWORDED_MAX: usize = 8;

/// The search runs twice, so that an uncertain link cannot take a call that has a better match. Between the passes,
/// other rules look for an equal payload in another scope, or for one that differs only in a made-up ID.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SearchPass {
    CertainLinks,
    /// The last pass. It also tries reworded payloads, and marks the searches that remain incomplete.
    AllLinks,
}

/// A failed call that a later call may retry.
struct Candidate {
    /// The position in the queue of failed calls.
    position: usize,
    link: LinkReason,
}

impl History<'_> {
    /// Links each failed call to its retry in the same scope.
    pub(super) fn link_by_order_within_scope(&mut self, pass: SearchPass) {
        let mut failed_by_route_and_scope: HashMap<Fingerprint, VecDeque<usize>> = HashMap::new();
        for (index, call) in self.calls.iter().enumerate() {
            let route_and_scope = Fingerprint::of((call.route, call.scope));
            if self.can_be_linked_as_retry(index)
                && let Some(failed) = failed_by_route_and_scope.get_mut(&route_and_scope)
            {
                if let Some(Candidate { position, link }) = self.best_candidate(failed, index, pass) {
                    self.link(failed[position], index, link);
                    failed.remove(position);
                } else if pass == SearchPass::AllLinks {
                    self.note_incomplete_comparisons(failed, index);
                }
            }

            if self.is_failure_without_retry(index) {
                let failed = failed_by_route_and_scope.entry(route_and_scope).or_default();
                if failed.len() == CANDIDATES_MAX
                    && let Some(dropped) = failed.pop_front()
                {
                    // The dropped call gets another chance, unless this is the last pass.
                    if pass == SearchPass::AllLinks {
                        self.is_search_incomplete[dropped] = true;
                    }
                }
                failed.push_back(index);
            }
        }
    }

    /// The call in `failed` that `later` most likely retries.
    fn best_candidate(&self, failed: &VecDeque<usize>, later: usize, pass: SearchPass) -> Option<Candidate> {
        let later_call = &self.calls[later];
        let candidates = failed.iter().enumerate().filter_map(|(position, &earlier)| {
            let earlier_call = &self.calls[earlier];
            let may_compare_words =
                pass == SearchPass::AllLinks && position >= first_position_compared_by_words(failed);
            // Another payload rules out a plain retry, but may still be the same request in other words.
            let link = if may_compare_words && has_other_payload(earlier_call, later_call) {
                compare_as_rewording(earlier_call, later_call)?
            } else {
                self.reason_to_link(earlier, later)?
            };
            Some(Candidate { position, link })
        });
        let allowed = candidates.filter(|candidate| pass == SearchPass::AllLinks || candidate.link.is_certain());

        // Prefer the strongest link, then the most equal attributes such as `order.id`, and then the earliest failure.
        allowed.min_by_key(|candidate| {
            let earlier_call = &self.calls[failed[candidate.position]];
            (candidate.link, Reverse(count_equal_labels(earlier_call, later_call)), earlier_call.ended_at)
        })
    }

    /// Marks the failed calls that `later` may reword, but that were too old or too long to be compared in full.
    fn note_incomplete_comparisons(&mut self, failed: &VecDeque<usize>, later: usize) {
        let later_call = &self.calls[later];
        for (position, earlier) in failed.iter().enumerate() {
            let earlier_call = &self.calls[*earlier];
            let is_shortened = |call: &LoggedCall<'_>| call.arguments.is_some_and(Arguments::is_shortened);
            let is_too_old = position < first_position_compared_by_words(failed);
            let is_too_long = is_shortened(earlier_call) || is_shortened(later_call);
            let may_be_reworded =
                later_call.sent_at >= earlier_call.ended_at && has_other_payload(earlier_call, later_call);
            self.is_search_incomplete[*earlier] |= may_be_reworded && (is_too_old || is_too_long);
        }
    }
}

fn first_position_compared_by_words(failed: &VecDeque<usize>) -> usize {
    failed.len().saturating_sub(REWORDED_MAX)
}

fn compare_as_rewording(earlier: &LoggedCall<'_>, later: &LoggedCall<'_>) -> Option<LinkReason> {
    let is_reworded =
        may_follow_from_same_client(earlier, later) && earlier.arguments?.may_be_reworded_as(later.arguments?);
    is_reworded.then_some(LinkReason::Reworded)
}
