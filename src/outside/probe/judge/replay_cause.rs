//! The `replay` check has sent an order, got "201, order 7", and resent it unchanged a few times. That made a
//! duplicate. Which mistake of the service do the retries point to?
//!
//! For example, if the retries got order 7 and then order 8, the first replay must have deleted the key.

use super::{Cause, Defect, Finding, Judge};
use crate::probe::trial::Exchange;

impl Judge<'_> {
    /// Adds the cause to a duplicate, if the retries show it.
    pub(super) fn with_cause_shown_by_retries(&self, finding: Finding) -> Finding {
        if finding.defect == Some(Defect::Duplicate)
            && let Some(cause) = self.cause_shown_by_retries()
        {
            return finding.with_cause(cause);
        }
        finding
    }

    /// Guesses which mistake made the duplicate. The *handler* is the service's code that creates the order.
    fn cause_shown_by_retries(&self) -> Option<Cause> {
        // The first exchange is the original order.
        let retries = &self.trial.exchanges[1..];
        let first_retry = retries.first()?;
        // A header such as `Idempotent-Replayed`, or a refusal, shows that the service recognised a retry. If it
        // recognised every retry and still made a duplicate, it must run the handler regardless.
        if retries.iter().all(Exchange::is_marked_replay) {
            return Some(Cause::HandlerRunsOnReplay);
        }
        if retries.iter().all(Exchange::is_refused) {
            return Some(Cause::HandlerRunsOnRefusal);
        }

        // Suppose that the retries got a 409 and then order 8. The key was locked for a while, but no response was
        // stored. Any failure of the first retry is read this way.
        let Some(reply) = first_retry.success() else { return Some(Cause::ResponseNeverStored) };

        if self.looks_like_replay(first_retry) {
            return Some(if self.looks_like_replay(self.trial.last()) {
                // The retries got the orders 7, 7. The key was kept, but the handler ran despite the replay.
                Cause::HandlerRunsOnReplay
            } else {
                // The retries got the orders 7, 8. The key was gone after one replay.
                Cause::ReplayDeletesKey
            });
        }

        // A response such as `{"ok": true}` does not show whether it is a replay, so go by the count. The count can
        // lag, so the response must also have no new id.
        let original = self.trial.first().success()?;
        let first_retry_had_no_effect = self.counted_effects.is_some()
            && first_retry.count_increase == Some(0)
            && !reply.has_different_object_id(original);

        // If the first retry had no effect, it was a replay, and a later retry made the duplicate.
        first_retry_had_no_effect.then_some(Cause::ReplayDeletesKey)
    }

    /// Whether a header marks the response as a replay, or it has the same ids as the first response.
    fn looks_like_replay(&self, retry: &Exchange) -> bool {
        let results = retry.success().zip(self.trial.first().success());
        retry.is_marked_replay() || results.is_some_and(|(reply, original)| reply.agrees_on_all_ids(original))
    }
}
