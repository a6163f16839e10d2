//! Judges the `disconnect` check. The probe has hung up on an order, in the middle of its body or after it, and has
//! then retried. Did the service make exactly one order?
//!
//! The last retry must get a [final answer](crate::probe::judge).

use super::{Cause, Defect, Finding, Judge, RuleResult, duplicates_untested, fail, pass, warn};
use crate::probe::trial::{Exchange, Role};

impl Judge<'_> {
    pub(super) fn judge_disconnect(&self) -> RuleResult<Finding> {
        if self.trial.first().role == Role::Truncated {
            self.judge_truncated_request()
        } else {
            self.judge_retry_after_disconnect()
        }
    }

    /// Judges a request that was cut off in the middle of its body, and its complete retry.
    fn judge_truncated_request(&self) -> RuleResult<Finding> {
        self.ensure_no_duplicate().map_err(|finding| finding.with_cause(Cause::IncompleteBody))?;
        if self.truncated_request_took_effect() {
            let status = self.trial.last().describe_status();
            return Ok(warn(format!("1 effect, but from an incomplete body; the full retry got {status}")));
        }

        // The rules for any disconnect apply too. If they find a defect, such as a stuck key, the incomplete body is
        // to blame. `with_cause` leaves a finding without a defect as it is.
        let (Ok(finding) | Err(finding)) = self.judge_retry_after_disconnect();
        Ok(finding.with_cause(Cause::IncompleteBody))
    }

    fn truncated_request_took_effect(&self) -> bool {
        let retry = self.trial.last();
        let got_replayed_success = retry.is_marked_replay() && retry.success().is_some();
        match self.counted_effects {
            // Without a reliable count, only a replay shows that the truncated request ran.
            None => got_replayed_success,
            Some(0) => false,
            // One of the two requests had an effect. It was the truncated request if the count rose before the retry.
            // The same follows if the retry wrote nothing, because it failed or got a replay.
            Some(_) => self.trial.first().has_raised_count() || retry.success().is_none() || got_replayed_success,
        }
    }

    /// Judges the retry after any disconnect, whether the first request was truncated or sent in full.
    fn judge_retry_after_disconnect(&self) -> RuleResult<Finding> {
        self.ensure_no_duplicate()?;
        self.ensure_new_keys_are_accepted()?;
        if !self.retry_got_final_answer() {
            return Ok(self.stuck_key_finding());
        }

        let retry = self.trial.last();
        let was_sent_in_full = self.trial.first().role != Role::Truncated;
        let has_marked_replay = self.trial.exchanges.iter().any(Exchange::is_marked_replay);
        Ok(match self.counted_effects {
            // The service refuses the retry as "already done", but nothing was done.
            Some(0) if retry.is_refused() => self.stuck_key_finding(),
            Some(0) => fail(Defect::LostWrite, "the retry succeeded, with no effect"),
            None if retry.is_refused() => {
                warn("the retry was refused as a repeat; a lost write would only show with a count")
            }
            // The first request was sent in full, so both it and the retry may have run. The probe never saw the first
            // response, so only a count or a header such as `Idempotent-Replayed` could rule that out.
            None if was_sent_in_full && !has_marked_replay => duplicates_untested(),
            // One effect was counted. Or, without a count, the first request was truncated or a replay was marked.
            Some(1..) | None => pass("1 effect after each hang-up, and the key was not stuck"),
        })
    }
}
