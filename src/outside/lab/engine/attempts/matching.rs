//! Decides which failed write a request retries, and records whether that retry is complete or suspect.
//!
//! A retry is *complete* if it has everything that the first attempt had. A request is *suspect* if it looks like a
//! retry, but lacks something.
//!
//! Several writes may have failed, say the orders A and B. A complete retry of A lacks the fields of B, but must not be
//! suspected of being B's defective retry.
//!
//! [`RecentAttempts`] lists a run's recent requests in `entries`. They are passed as indices into that list:
//! `first` is a failed write, and `later` its possible retry.

use super::RecentAttempts;
use super::entry::{AttemptEnding, AttemptEntry, KEPT_REQUESTS_MAX};
use super::suspicions::DefectSuspicion;
use crate::lab::engine::retry::{DefectKind, RetryCertainty, RetryComparison, RetryDefect, RetryDifference, TaskHints};

impl RecentAttempts {
    /// Runs when `later` arrives, and again if an earlier write fails after that.
    pub(super) fn compare_with_failed(&mut self, mut failed: Vec<usize>, later: usize, hints: &TaskHints<'_>) {
        // An idempotency key says which write is being retried, so the other writes need no comparison.
        let retry = &self.entries[later].request;
        let shares_key = |first: &usize| self.entries[*first].request.shares_key(retry, hints);
        let is_matched_by_key = failed.iter().any(shares_key);
        if is_matched_by_key {
            failed.retain(shares_key);
        }

        let comparisons: Vec<(usize, RetryComparison)> = failed
            .into_iter()
            .filter_map(|first| Some((first, self.entries[first].request.compare(retry, hints)?)))
            .collect();
        let is_complete_retry =
            comparisons.iter().any(|(_, comparison)| matches!(comparison, RetryComparison::Complete(_)));

        let is_allowed_to_lack_fields = if is_matched_by_key {
            // The key proves that `later` retries these very writes, so anything that it lacks is suspect.
            false
        } else {
            // A retry of order A need not have the fields of order B. The match with A may have been found just now,
            // or in an earlier call of this function.
            is_complete_retry || self.entries[later].is_known_retry
        };

        // Remember the match, in case another write fails and `later` is compared again.
        if is_matched_by_key || is_complete_retry {
            self.entries[later].is_known_retry = true;
        }

        for (first, comparison) in comparisons {
            match comparison {
                RetryComparison::Complete(difference) => self.add_complete_retry(first, later, difference, hints),
                RetryComparison::Incomplete(..) if is_allowed_to_lack_fields => {}
                RetryComparison::Incomplete(defect, certainty) => self.suspect(first, later, defect, certainty),
            }
        }
    }

    fn add_complete_retry(&mut self, first: usize, later: usize, difference: RetryDifference, hints: &TaskHints<'_>) {
        // The report describes a retry that changed a value, if there is one. `Changed` is greater than `Same`.
        if self.complete_retry_difference.as_ref().is_none_or(|greatest| difference > *greatest) {
            self.complete_retry_difference = Some(difference);
        }
        // The report also names the first retry that went to another path.
        if self.path_change.is_none() {
            self.path_change = self.entries[first].request.path_change(&self.entries[later].request, hints);
        }
        // If a retry repeats an ID such as `X-Request-Id`, the report suggests that this ID may be the key.
        if self.repeated_id_places.is_empty() {
            self.repeated_id_places =
                self.entries[first].request.repeated_id_places(&self.entries[later].request, hints);
        }

        // A write is *resolved* once a complete retry succeeds. This retry may still be in flight, so store its ID, by
        // which `RecentAttempts::end` can resolve the write later.
        let AttemptEntry { id: retry_id, ending: retry_ending, .. } = self.entries[later];
        let first = &mut self.entries[first];
        if first.complete_retry_ids.len() == KEPT_REQUESTS_MAX {
            first.complete_retry_ids.remove(0);
        }
        first.complete_retry_ids.push(retry_id);
        if retry_ending == Some(AttemptEnding::Succeeded) {
            first.is_resolved = true;
        }
        // The real retry has arrived, so the earlier suspects were probably other tasks.
        self.suspicions.clear_unless_certain(first.id);
    }

    fn suspect(&mut self, first: usize, later: usize, defect: RetryDefect, certainty: RetryCertainty) {
        let [first, retry] = [first, later].map(|index| &self.entries[index]);
        // After a 401, a client may try another way to log in, with other fields and values. So ignore missing fields
        // if this request is only possibly a retry.
        let may_be_login =
            first.ending == Some(AttemptEnding::NeedsCredentials) && defect.kind() == DefectKind::MissingFields;
        if may_be_login && certainty == RetryCertainty::Possible {
            return;
        }

        self.suspicions.add(DefectSuspicion {
            failed_request_id: first.id,
            retry_request_id: retry.id,
            retry_call: retry.call,
            defect,
            certainty,
            has_blank_body: retry.request.has_blank_body(),
            lacks_credentials: first.has_credentials() && !retry.has_credentials(),
        });
        if let Some(ending) = retry.ending {
            self.suspicions.revise_after_response(retry.id, ending);
        }
    }
}
