//! Decides which failed write a request retries, and records that retry.
//!
//! Suppose that `{"to": "ann", "note": "hi"}` has failed, and there is neither a key nor `--expect`:
//!
//! | The later request | Its [`RetryComparison`] | It is recorded as |
//! |---|---|---|
//! | `{"to": "ann", "note": "hi"}` | `Same` | A *complete* retry, because it lacks nothing |
//! | `{"to": "ann", "note": "hello"}` | `Changed` | A complete retry |
//! | `{"to": "bob", "note": "hi"}` | `Unrelated` | Nothing |
//! | `{"to": "ann"}` | `Incomplete`, `AlmostCertain` | A *suspicion* of a defective retry |
//! | `{"to": "bob"}` | `Incomplete`, `Possible` | A suspicion too, because a missing field is noticed before a change |
//!
//! Requests are passed as indices into `entries`: `first` is a failed write, and `later` its possible retry.

use super::entry::{AttemptEnding, AttemptEntry, KEPT_REQUESTS_MAX};
use super::suspicions::DefectSuspicion;
use super::{RecentAttempts, RetryDifference};
use crate::lab::engine::retry::{DefectKind, RetryCertainty, RetryComparison, RetryDefect, TaskHints};

impl RecentAttempts {
    /// Runs when `later` arrives, and again if an earlier write fails after that.
    pub(super) fn record_if_retry(&mut self, later: usize, failed: &[usize], hints: &TaskHints<'_>) {
        let retry = &self.entries[later].request;
        let with_same_key: Vec<usize> =
            failed.iter().copied().filter(|first| self.entries[*first].request.shares_key(retry, hints)).collect();
        if with_same_key.is_empty() {
            self.match_by_content(later, failed, hints);
            return;
        }

        // The idempotency key says which writes are being retried, so the others need no comparison.
        self.entries[later].is_known_retry = true;
        for first in with_same_key {
            let comparison = self.compare(first, later, hints);
            self.record_comparison(first, later, comparison, hints);
        }
    }

    fn match_by_content(&mut self, later: usize, failed: &[usize], hints: &TaskHints<'_>) {
        let mut comparisons: Vec<_> = failed.iter().map(|&first| (first, self.compare(first, later, hints))).collect();
        if comparisons.iter().any(|(_, comparison)| comparison.is_complete_retry()) {
            self.entries[later].is_known_retry = true;
        }

        // A known retry of order A is not suspected for lacking the fields of order B. The flag is stored, because B
        // may fail only after the match with A was found.
        if self.entries[later].is_known_retry {
            comparisons.retain(|(_, comparison)| comparison.is_complete_retry());
        }
        for (first, comparison) in comparisons {
            self.record_comparison(first, later, comparison, hints);
        }
    }

    fn compare(&self, first: usize, later: usize, hints: &TaskHints<'_>) -> RetryComparison {
        self.entries[first].request.compare(&self.entries[later].request, hints)
    }

    fn record_comparison(&mut self, first: usize, later: usize, comparison: RetryComparison, hints: &TaskHints<'_>) {
        match comparison {
            RetryComparison::Unrelated => {}
            RetryComparison::Same => {
                self.record_for_report(first, later, RetryDifference::Same, hints);
                self.add_complete_retry(first, later);
            }
            RetryComparison::Changed(fields) => {
                self.record_for_report(first, later, RetryDifference::Changed(fields), hints);
                self.add_complete_retry(first, later);
            }
            RetryComparison::Incomplete(defect, certainty) => self.suspect(first, later, defect, certainty),
        }
    }

    fn record_for_report(&mut self, first: usize, later: usize, difference: RetryDifference, hints: &TaskHints<'_>) {
        let [first, retry] = [first, later].map(|index| &self.entries[index].request);
        // The report describes a retry that changed a value, if there is one. `Changed` is greater than `Same`.
        if self.complete_retry_difference.as_ref().is_none_or(|greatest| difference > *greatest) {
            self.complete_retry_difference = Some(difference);
        }
        // The report also names the first retry that went to another path.
        if self.path_change.is_none() {
            self.path_change = first.path_change(retry, hints);
        }
        // If a retry repeats an ID such as `X-Request-Id`, the report suggests that this ID may be the key.
        if self.repeated_id_places.is_empty() {
            self.repeated_id_places = first.repeated_id_places(retry, hints);
        }
    }

    fn add_complete_retry(&mut self, first: usize, later: usize) {
        // A write is *resolved* once a complete retry succeeds. This retry may still be in flight, so store its ID, by
        // which `RecentAttempts::end` can resolve the write later.
        let AttemptEntry { id: retry_id, ending: retry_ending, .. } = self.entries[later];
        let first = &mut self.entries[first];
        // Bound the memory for a client that retries for ever. The oldest retry is the least likely to be in flight.
        if first.complete_retry_ids.len() == KEPT_REQUESTS_MAX {
            first.complete_retry_ids.remove(0);
        }
        first.complete_retry_ids.push(retry_id);
        if retry_ending == Some(AttemptEnding::Succeeded) {
            first.is_resolved = true;
        }
        // The real retry has arrived, so the earlier suspects were probably other tasks. Even an `AlmostCertain`
        // suspicion is cleared. Only a `Certain` one stays, as of a request with the failed write's idempotency key.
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
        // If `first` failed late, the suspect already has its response, and no later event would apply that to this new
        // suspicion.
        if let Some(ending) = retry.ending {
            self.suspicions.revise_after_response(retry.id, ending);
        }
    }
}
