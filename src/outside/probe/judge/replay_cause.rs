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

        // Any failure of the first retry is taken for a lock on the key, as when the retries got a 409 and then
        // order 8. When the lock expired, the service had no stored response to replay, and ran the handler again.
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

        // The first retry has neither a replay mark nor the first id, as in `{"ok": true}`. If it had no effect, it was
        // still a replay, and a later retry made the duplicate. A new id would reveal an effect that the count does not
        // show yet.
        let original = self.trial.first().success()?;
        let had_no_effect = self.counted_effects.is_some() && first_retry.count_increase == Some(0);
        if had_no_effect && !reply.has_different_object_id(original) {
            return Some(Cause::ReplayDeletesKey);
        }
        None
    }

    fn looks_like_replay(&self, retry: &Exchange) -> bool {
        let results = retry.success().zip(self.trial.first().success());
        retry.is_marked_replay() || results.is_some_and(|(reply, original)| reply.agrees_on_all_ids(original))
    }
}
