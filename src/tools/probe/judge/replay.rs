//! Judges the `replay` check. The probe has sent an order, got "201, order 7", and resent it unchanged a few times. Did
//! the service recognise the retries?
//!
//! | The retries get | Finding |
//! |---|---|
//! | "201, order 7" | Pass |
//! | "201, order 8" | Fail: a duplicate |
//! | "409, already done" | Warning: the retry is safe, but is refused instead of replayed. |
//! | "409, in progress" | Fail: the service locked the key for the first request, and never released it. |
//! | "422, the payload differs" | Fail: the client takes its finished order for a mistake of its own. |
//! | A bare 409 | It could mean "already done" or "in progress". Unknown, unless `lock_suspicion` reduces that to a warning. |

use super::{Cause, Defect, Finding, Judge, RuleResult, fail, pass, unknown, warn};
use crate::probe::Check;
use crate::probe::reply::Reply;
use crate::probe::trial::Exchange;

/// How strongly the probe suspects that a retry was refused because its key was still locked.
enum LockSuspicion {
    RuledOut,
    /// The warning gets a hint about `--lock-wait`, which sets how long the probe keeps retrying.
    Weak,
    /// The key may be locked for ever, so the finding is unknown.
    Strong,
}

impl Judge<'_> {
    pub(super) fn judge_replay(&self) -> RuleResult<Finding> {
        let original = self.ensure_first_succeeded_with_effect()?;
        self.ensure_no_duplicate()?;
        // A failure reads "the retry of a completed request got 500".
        let which_retry = "of a completed request";
        // Each kind of 409 is a refusal. Only "409, in progress" is also a *retry-later error*, which is not final
        // and so ends the check here. The other two go on to `judge_refused_retry`.
        self.ensure_retry_got_final_answer(which_retry)?;
        if let Some(refusal) = self.trial.last().reply().filter(|reply| reply.is_refusal()) {
            return Ok(self.judge_refused_retry(refusal, original));
        }
        // Seeing no duplicate is not enough. A pass needs a count of 1, replay marks, or responses that name one order.
        self.ensure_one_effect_is_proven()?;
        self.ensure_retry_has_id()?;
        for reply in self.observations.final_successes(self.trial).skip(1) {
            self.ensure_same_response(reply, original)?;
        }
        Ok(pass("1 effect, and each retry got the same response"))
    }

    /// The service refuses the retry of a completed request instead of replaying its response.
    fn judge_refused_retry(&self, refusal: &Reply, original: &Reply) -> Finding {
        let status = refusal.describe_status();
        if self.is_refused_as_changed_request(refusal, original) {
            let summary =
                format!("an identical retry of a completed request got {status}, as if its payload had changed");
            return fail(Defect::RetryFails, summary).with_cause(Cause::RetryTakenForChange);
        }

        // The `changed-body` check sends another payload under a used key, which is a real conflict. Some services
        // refuse an identical retry in the same words. That misleads a client, unless the refusal holds its order.
        let returns_finished_order = refusal.has_same_content(original);
        let looks_like_conflict = !returns_finished_order && self.resembles_changed_body_refusal(refusal);

        // The first request succeeded, and no duplicate was seen. Without a count, "1 effect" assumes that a refused
        // retry wrote nothing.
        let observed = format!("1 effect, but the retry got {status} instead of {}", original.describe_status());
        match self.lock_suspicion(refusal, original) {
            LockSuspicion::Strong => {
                let response =
                    if looks_like_conflict { format!("{status}, exactly as a changed payload does") } else { status };
                unknown(format!(
                    "each retry got {response}, which does not show that the first request finished, so the key may \
                     still be locked; pass a --retention that outlasts your locks"
                ))
            }
            LockSuspicion::Weak | LockSuspicion::RuledOut if looks_like_conflict => warn(format!(
                "{observed}, exactly as a changed payload does, so a client cannot tell an identical retry from a \
                 conflict"
            )),
            LockSuspicion::Weak => warn(format!("{observed}; if that is a lock that expires, raise --lock-wait")),
            LockSuspicion::RuledOut => warn(observed),
        }
    }

    /// Whether `refusal` tells the client that its request is wrong, and gives no sign that the order exists.
    fn is_refused_as_changed_request(&self, refusal: &Reply, original: &Reply) -> bool {
        // Many services use 409 for every repeat, so that status does not blame the payload.
        if refusal.status == Some(409) {
            return false;
        }
        let has_original_result = refusal.has_same_content(original)
            || refusal.contains_body_of(original)
            || refusal.has_same_object_id(original);
        if has_original_result || refusal.says_already_done {
            return false;
        }
        // The IETF draft reserves 422 for a changed payload.
        refusal.status == Some(422) || self.resembles_changed_body_refusal(refusal)
    }

    fn lock_suspicion(&self, refusal: &Reply, original: &Reply) -> LockSuspicion {
        // A lock does not respond with the whole finished order, or with 422 (Unprocessable).
        if refusal.has_same_content(original) || refusal.status == Some(422) {
            return LockSuspicion::RuledOut;
        }
        // A bare 409 may mean "in progress". A 400 or a "409, already processed" would be an unusual way to say so.
        if !refusal.may_mean_in_progress {
            return LockSuspicion::Weak;
        }
        // "409, order 7" shows that the first request has made its order, although it may still hold the lock.
        if refusal.has_same_object_id(original) {
            return LockSuspicion::Weak;
        }
        // If the `retention` check ran, it will report a stuck lock, because it retries after every lock should have
        // expired.
        if !self.observations.trials_of(Check::Retention).is_empty() {
            return LockSuspicion::Weak;
        }

        // The `concurrent` check sends simultaneous copies, and so shows how this service responds while a key is
        // locked. If a copy got "409, in progress", then a bare 409 probably means something else.
        let copies = self.observations.trials_of(Check::Concurrent).iter().flat_map(|trial| &trial.exchanges);
        let lock_responds_differently = copies
            .filter_map(Exchange::reply)
            .filter(|reply| reply.is_refusal() && reply.is_retry_later_error())
            .any(|lock_response| !lock_response.is_same_kind_as(refusal));
        if lock_responds_differently { LockSuspicion::Weak } else { LockSuspicion::Strong }
    }

    /// Adds the cause to a duplicate, if the retries show it.
    ///
    /// For example, if the retries got order 7 and then order 8, the first replay must have deleted the key.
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
