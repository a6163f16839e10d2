//! Decides which failed write a request retries, and records whether that retry is complete or suspect.
//!
//! A retry is *complete* if it has everything that the first attempt had. Several writes may have failed, say the
//! orders A and B. A complete retry of A lacks the fields of B, but must not be suspected of being B's defective retry.
//!
//! Requests are passed as indices into `entries`: `first` is a failed write, and `later` its possible retry.

use super::Attempts;
use super::entry::{Ending, Entry, KEPT_MAX};
use super::suspicions::Suspicion;
use crate::lab::engine::retry::{Certainty, Comparison, DefectKind, RetryDefect, RetryDifference, TaskHints};

impl Attempts {
    /// Runs when `later` arrives, and again if an earlier write fails after that.
    pub(super) fn compare_with_failed(&mut self, mut failed: Vec<usize>, later: usize, hints: &TaskHints<'_>) {
        // An idempotency key says which write is being retried, so the other writes need no comparison.
        let retry = &self.entries[later].request;
        let shares_key = |first: &usize| self.entries[*first].request.shares_key(retry, hints);
        let is_matched_by_key = failed.iter().any(shares_key);
        if is_matched_by_key {
            failed.retain(shares_key);
        }

        let comparisons: Vec<(usize, Comparison)> = failed
            .into_iter()
            .filter_map(|first| Some((first, self.entries[first].request.compare(retry, hints)?)))
            .collect();
        let repeats_some_write_in_full =
            comparisons.iter().any(|(_, comparison)| matches!(comparison, Comparison::Complete(_)));
        if is_matched_by_key || repeats_some_write_in_full {
            self.entries[later].is_known_retry = true;
        }

        // A request that repeats order A in full, as this or an earlier comparison has found, may lack the fields of B.
        // But after a match by key, `comparisons` holds only writes with that key, so any lack is suspect.
        let retries_other_write = self.entries[later].is_known_retry && !is_matched_by_key;
        for (first, comparison) in comparisons {
            match comparison {
                Comparison::Complete(difference) => self.add_complete_retry(first, later, difference, hints),
                Comparison::Incomplete(..) if retries_other_write => {}
                Comparison::Incomplete(defect, certainty) => self.suspect(first, later, defect, certainty),
            }
        }
    }

    fn add_complete_retry(&mut self, first: usize, later: usize, difference: RetryDifference, hints: &TaskHints<'_>) {
        // The report shows the greatest difference of any retry, and the first example of a changed path and of a
        // repeated ID, such as `X-Request-Id`, that may be a key under an unknown name.
        if self.greatest_difference.as_ref().is_none_or(|greatest| difference > *greatest) {
            self.greatest_difference = Some(difference);
        }
        if self.path_change.is_none() {
            self.path_change = self.entries[first].request.path_change(&self.entries[later].request, hints);
        }
        if self.repeated_ids.is_empty() {
            self.repeated_ids = self.entries[first].request.repeated_ids(&self.entries[later].request, hints);
        }

        // The write is resolved once this retry succeeds. If it has not ended yet, `Attempts::end` finds it by its ID.
        let Entry { id: retry_id, ending: retry_ending, .. } = self.entries[later];
        let first = &mut self.entries[first];
        if first.complete_retry_ids.len() == KEPT_MAX {
            first.complete_retry_ids.remove(0);
        }
        first.complete_retry_ids.push(retry_id);
        if retry_ending == Some(Ending::Succeeded) {
            first.is_write_without_successful_retry = false;
        }
        // The real retry has arrived, so the earlier suspects were probably other tasks.
        self.suspicions.clear_unless_certain(first.id);
    }

    fn suspect(&mut self, first: usize, later: usize, defect: RetryDefect, certainty: Certainty) {
        let [first, retry] = [first, later].map(|index| &self.entries[index]);
        // After a 401, a client may try another way to log in, with other fields and values. That is not a retry.
        let may_be_login = first.ending == Some(Ending::NeedsCredentials) && defect.kind() == DefectKind::Fields;
        if may_be_login && certainty == Certainty::Possible {
            return;
        }

        self.suspicions.add(Suspicion {
            first_id: first.id,
            retry_id: retry.id,
            retry_call: retry.call,
            defect,
            certainty,
            has_blank_body: retry.request.has_blank_body(),
            lacks_credentials: first.has_credentials() && !retry.has_credentials(),
        });
        if let Some(ending) = retry.ending {
            self.suspicions.end_retry(retry.id, ending);
        }
    }
}
