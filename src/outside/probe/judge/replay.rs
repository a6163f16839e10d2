//! Judges the `replay` check. The probe has sent an order, got "201, order 7", and resent it unchanged a few times. Did
//! the service recognise the retries?
//!
//! | The retries get | Finding |
//! |---|---|
//! | "201, order 7" | Pass |
//! | "201, order 8" | Fail: a duplicate |
//! | "409, already done" | Warning: the retry is safe, but is refused instead of replayed. |
//! | A bare 409 | Unknown: the service may have locked the key, and never released it. |
//!
//! `self.trial` has these requests with their responses. `self.effects` is their number of effects, or `None` without a
//! reliable `--count`. A rule such as `ensure_no_duplicate` returns its finding as `Err`, so `?` skips the later rules.

use super::{Cause, Defect, Finding, Judge, RuleResult, pass, unknown, warn};
use crate::probe::Check;
use crate::probe::reply::Reply;
use crate::probe::trial::Exchange;

impl Judge<'_> {
    pub(super) fn replay(&self) -> RuleResult<Finding> {
        let original = self.ensure_first_succeeded()?;
        self.ensure_no_duplicate()?;
        // "409, already done" is a final answer, but "409, in progress" is not. The string argument goes into a message
        // such as "the retry of a completed request got 500".
        self.ensure_retry_got_final_answer("of a completed request")?;
        if let Some(refusal) = self.trial.last().reply().filter(|reply| reply.is_refusal()) {
            return Ok(self.refused_retry(refusal, original));
        }
        self.ensure_one_effect_is_proven()?;
        self.ensure_retry_has_id()?;
        for reply in self.observations.results(self.trial).skip(1) {
            self.ensure_same_response(reply, original)?;
        }
        Ok(pass("1 effect, and each retry got the same response"))
    }

    /// The service refuses the retry of a completed request instead of replaying its response. A typical message is "1
    /// effect, but the retry got 409 instead of 201; if that is a lock that expires, raise --lock-wait".
    fn refused_retry(&self, refusal: &Reply, original: &Reply) -> Finding {
        let status = refusal.describe_status();
        let has_original_body = refusal.has_same_content(original);
        let has_original_id = refusal.has_same_object_id(original);

        // The `changed-body` check sends another payload under a used key. Some services refuse that request and an
        // identical retry in the same words.
        let resembles_payload_conflict = !has_original_body && self.resembles_changed_body_refusal(refusal);
        let changed_body_note = if resembles_payload_conflict { ", exactly as a changed payload does" } else { "" };

        // A bare 409 may mean "already done", or come from a lock that is never released. Only the `retention` check
        // can tell, because it retries after any lock should have expired. If that check ran, it reports a stuck lock
        // itself.
        let shows_result = has_original_body || has_original_id;
        let was_retention_skipped = self.observations.trials_of(Check::Retention).is_empty();
        if !shows_result && self.could_mean_locked(refusal) && was_retention_skipped {
            return unknown(format!(
                "each retry got {status}{changed_body_note}, which does not show that the first request finished, so the key may \
                 still be locked; pass a --retention that outlasts your locks"
            ));
        }

        let remark = if resembles_payload_conflict {
            ", so a client cannot tell an identical retry from a conflict"
        } else if has_original_body || refusal.status == Some(422) {
            // A locked key would get neither the result nor 422 (Unprocessable), so a longer wait would not help.
            ""
        } else {
            "; if that is a lock that expires, raise --lock-wait"
        };
        warn(format!(
            "1 effect, but the retry got {status} instead of {}{changed_body_note}{remark}",
            original.describe_status()
        ))
    }

    /// Whether `refusal` could mean that the key is still locked.
    fn could_mean_locked(&self, refusal: &Reply) -> bool {
        if !refusal.may_mean_in_progress {
            return false;
        }

        // The `concurrent` check sends simultaneous copies, and so shows how this service responds while a key is
        // locked. If a copy got "409, in progress", then a differently worded 409 means something else.
        let copies = self.observations.trials_of(Check::Concurrent).iter().flat_map(|trial| &trial.exchanges);
        let mut lock_responses =
            copies.filter_map(Exchange::reply).filter(|reply| reply.is_refusal() && reply.is_temporary_error());
        // If no copy met a lock, `all` is true, and a lock remains possible.
        lock_responses.all(|lock_response| lock_response.resembles(refusal))
    }

    /// Adds the cause to a duplicate, if the retries show it.
    pub(super) fn explain_replay(&self, finding: Finding) -> Finding {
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
        // The service recognised every retry, as a header such as `Idempotent-Replayed` or a refusal shows. Yet there
        // is a duplicate, so the service must have run the handler regardless.
        if retries.iter().all(Exchange::is_marked_replay) {
            return Some(Cause::HandlerRunsOnReplay);
        }
        if retries.iter().all(Exchange::is_refused) {
            return Some(Cause::HandlerRunsOnRefusal);
        }

        // An error suggests that the service knew the key, but had no response to replay.
        let Some(reply) = first_retry.success() else { return Some(Cause::ResponseNeverStored) };

        // The first retry got order 7 again. If the last one did too, the key was kept, and the handler ran despite the
        // replay. Otherwise the replay deleted the key, and a later retry made order 8.
        if self.has_replay_mark_or_first_id(first_retry) {
            let is_key_kept = self.has_replay_mark_or_first_id(self.trial.last());
            return Some(if is_key_kept { Cause::HandlerRunsOnReplay } else { Cause::ReplayDeletesKey });
        }

        // An unchanged count shows that the first retry was replayed, even if its response is only `{"ok": true}`.
        // A later retry then made the duplicate. The count may lag, though, so believe the count only if the first
        // retry got no new id.
        let original = self.trial.first().success()?;
        let had_no_effect = self.effects.is_some() && first_retry.count_increase == Some(0);
        if had_no_effect && !reply.has_different_object_id(original) {
            return Some(Cause::ReplayDeletesKey);
        }
        None
    }

    fn has_replay_mark_or_first_id(&self, retry: &Exchange) -> bool {
        let results = retry.success().zip(self.trial.first().success());
        retry.is_marked_replay() || results.is_some_and(|(reply, original)| reply.has_same_object_id(original))
    }
}
