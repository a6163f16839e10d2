//! `retryscope import` has found a failed call in a log, and no later call with the same key or payload. This file
//! looks for its retry by the order of the calls in its *scope*, which is one conversation or one OpenTelemetry trace.
//!
//! For example, `send_email` times out. It waits in a queue of failed calls until another `send_email` in that
//! conversation fits it. The search runs twice, so that an uncertain link cannot take a call that has a better match:
//!
//! | The later call | Link, from the strongest | Pass |
//! |---|---|---|
//! | Has nothing that tells it apart, as in a log without payloads | `NextCallAfterFailure` | Both |
//! | Says "Order 17 is on its way" instead of "Order 17 has shipped" | `Reworded` | Second |
//! | Has another host, or a new value in an attribute such as `client_order_id` | `PossibleRetry` | Second |
//! | Has a new key, although this client keeps its key for retries | `PossibleRetry` | Second |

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

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SearchPass {
    CertainLinks,
    /// The second and last pass. If a limit may have hidden a call's retry, this pass marks the search as incomplete.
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
        let is_last_pass = pass == SearchPass::AllLinks;
        let mut failed_by_route_and_scope: HashMap<Fingerprint, VecDeque<usize>> = HashMap::new();
        for (index, call) in self.calls.iter().enumerate() {
            let route_and_scope = Fingerprint::of((call.route, call.scope));
            if self.has_no_link_or_operation_id(index)
                && let Some(failed) = failed_by_route_and_scope.get_mut(&route_and_scope)
            {
                if let Some(Candidate { position, link }) = self.best_candidate(failed, index, pass) {
                    self.link(failed[position], index, link);
                    failed.remove(position);
                } else if is_last_pass {
                    self.note_incomplete_comparisons(failed, index);
                }
            }

            if self.is_failure_without_retry(index) {
                let failed = failed_by_route_and_scope.entry(route_and_scope).or_default();
                let dropped = if failed.len() == CANDIDATES_MAX { failed.pop_front() } else { None };
                if let Some(dropped) = dropped
                    && is_last_pass
                {
                    self.is_search_incomplete[dropped] = true;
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
            let link = match pass {
                SearchPass::CertainLinks => {
                    self.compare_as_unchanged_retry(earlier, later).filter(|link| link.is_certain())?
                }
                SearchPass::AllLinks => {
                    if !has_other_payload(earlier_call, later_call) {
                        self.compare_as_unchanged_retry(earlier, later)?
                    } else if is_too_old_to_compare_words(failed, position) {
                        return None;
                    } else {
                        compare_as_rewording(earlier_call, later_call)?
                    }
                }
            };
            Some(Candidate { position, link })
        });

        // Prefer the strongest link, then the most equal attributes such as `order.id`, and then the earliest failure.
        candidates.min_by_key(|candidate| {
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
            let is_too_old = is_too_old_to_compare_words(failed, position);
            let is_too_long = is_shortened(earlier_call) || is_shortened(later_call);
            let may_be_reworded =
                later_call.sent_at >= earlier_call.ended_at && has_other_payload(earlier_call, later_call);
            self.is_search_incomplete[*earlier] |= may_be_reworded && (is_too_old || is_too_long);
        }
    }
}

fn is_too_old_to_compare_words(failed: &VecDeque<usize>, position: usize) -> bool {
    position < failed.len().saturating_sub(REWORDED_MAX)
}

fn compare_as_rewording(earlier: &LoggedCall<'_>, later: &LoggedCall<'_>) -> Option<LinkReason> {
    let is_reworded =
        may_follow_from_same_client(earlier, later) && earlier.arguments?.may_be_reworded_as(later.arguments?);
    is_reworded.then_some(LinkReason::Reworded)
}
