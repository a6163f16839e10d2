//! Possible retries on a route outside `--match`. Only a count can show their effects.

use super::Ledger;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UnmatchedRetry {
    /// The method and path, with secrets masked.
    pub route: String,
    /// Whether it lacks the original request's idempotency key header, and did not get 201 (Created).
    pub may_be_lookup: bool,
}

impl Ledger {
    pub(crate) fn add_unmatched_retry(&mut self, retry: UnmatchedRetry) {
        self.unmatched_retries.push(retry);
    }

    /// Records that the retry had no effect.
    pub(crate) fn dismiss_unmatched_retry(&mut self, retry: &UnmatchedRetry) {
        if let Some(index) = self.unmatched_retries.iter().rposition(|other| other == retry) {
            self.unmatched_retries.remove(index);
        }
    }

    /// Records that the retry got 201 (Created), so it was no lookup.
    pub(crate) fn mark_unmatched_retry_as_write(&mut self, retry: &UnmatchedRetry) {
        if let Some(recorded) = self.unmatched_retries.iter_mut().rfind(|other| *other == retry) {
            recorded.may_be_lookup = false;
        }
    }

    /// The first such retry that leaves the number of effects open. Always `None` if the effects are counted, rather
    /// than inferred from responses.
    pub(crate) fn uncounted_retry(&self) -> Option<&UnmatchedRetry> {
        if !self.infers_effects_from_responses() {
            return None;
        }
        // If every task succeeded on its own route, a request without the key was probably a lookup or telemetry.
        let has_failed_task = self.task_indices().any(|task| self.failed_for_client(task));
        self.unmatched_retries.iter().find(|retry| has_failed_task || !retry.may_be_lookup)
    }
}
