//! `retryscope probe` has repeated one order under difficult conditions. Did the service still make only one?
//!
//! | Method | The probe sends the order, and |
//! |---|---|
//! | `judge_later_retry` | retries after a change, such as a restart of the service. |
//! | `judge_reordered_json` | retries with `{"b": 2, "a": 1}` for `{"a": 1, "b": 2}`. |
//! | `judge_concurrent` | sends *copies* of it at the same moment, and then retries. |
//! | `judge_second_instance` | retries at another instance of the service. Later, it sends copies to both instances. |
//! | `judge_disconnect` | hangs up in the middle of the body or after it, and then retries. |
//!
//! One such experiment is a *trial*, and `self.trial` has its requests. `self.counted_effects` is their number of
//! effects, as measured by the user's `--count` request. It is `None` without a reliable count.
//!
//! The last retry must get a *final answer*: either the result, "201, order 7", or the service's usual refusal, "409,
//! already done". If it still gets "409, in progress", the key is *stuck*.
//!
//! A rule such as `ensure_no_duplicate` returns its finding as `Err`, so that `?` skips the later rules. The user sees
//! a finding in the same way whether it is `Ok` or `Err`.

use super::{Cause, DUPLICATES_UNTESTED, Defect, Finding, Judge, RuleResult, fail, pass, unknown, warn};
use crate::probe::Check;
use crate::probe::catalog::COPIES_PER_ROUND;
use crate::probe::comparison::ResultRelation;
use crate::probe::reply::Reply;
use crate::probe::trial::{Exchange, ExchangeResult, Role, Trial};

impl Judge<'_> {
    /// `occasion` is for the messages, such as "after the restart".
    pub(super) fn judge_later_retry(&self, occasion: &str) -> RuleResult<Finding> {
        self.ensure_retry_was_recognised(occasion)?;
        Ok(pass(format!("1 effect for a retry {occasion}")))
    }

    fn ensure_retry_was_recognised(&self, occasion: &str) -> RuleResult {
        self.ensure_first_succeeded()?;
        self.ensure_no_duplicate()?;
        self.ensure_retry_got_final_answer(occasion)?;
        self.ensure_one_effect_is_proven()?;

        // The retry should get the order's id. But some services answer every retry with a bare `{"ok": true}`,
        // whatever the occasion. So require the id only if the ordinary retries of the `replay` check got an id.
        if self.ordinary_retries_have_id() {
            self.ensure_retry_has_id()?;
        }
        Ok(())
    }

    fn ordinary_retries_have_id(&self) -> bool {
        self.observations.trials_of(Check::Replay).iter().all(|trial| {
            let replay_judge = Judge { trial, ..*self };
            replay_judge.ensure_retry_has_id().is_ok()
        })
    }

    pub(super) fn judge_reordered_json(&self) -> RuleResult<Finding> {
        self.ensure_first_succeeded()?;
        self.ensure_no_duplicate()?;
        let retry = self.trial.last();
        if retry.is_refused() && !self.retry_got_final_answer() {
            let status = retry.describe_status();
            return Ok(warn(format!(
                "a retry with reordered JSON got {status}, so clients must resend the same bytes"
            )));
        }
        self.judge_later_retry("with reordered JSON")
    }

    /// The check's first trial has a single retry. Its later trials are rounds of simultaneous copies.
    pub(super) fn judge_second_instance(&self, control: Option<&Trial>) -> RuleResult<Finding> {
        if self.trial.first().role == Role::Copy {
            self.judge_concurrent()
        } else {
            self.judge_retry_at_second_instance(control)
        }
    }

    /// `control` sends a new key to the second instance, to show that it works and that its effects are counted.
    fn judge_retry_at_second_instance(&self, control: Option<&Trial>) -> RuleResult<Finding> {
        self.ensure_no_duplicate()?;
        // The probe always sends the control after this trial, so `None` is not expected.
        let control = control.ok_or_else(|| self.first_request_failed_finding())?;
        if control.first().success().is_none() {
            return Ok(unknown(format!(
                "--second-url must accept a new key, but got {}",
                control.first().describe_status()
            )));
        }
        if self.observations.counted_effects(control) == Some(0) {
            return Ok(unknown("the count does not cover --second-url; both instances must share their data"));
        }

        self.ensure_retry_was_recognised("at the second instance")?;
        // The user sees this message only if the later rounds of copies pass too, so it speaks for the whole check.
        Ok(pass("1 effect for a retry and for simultaneous copies across both instances"))
    }

    /// Judges one round of simultaneous copies, and the retry that follows them.
    pub(super) fn judge_concurrent(&self) -> RuleResult<Finding> {
        self.ensure_no_duplicate().map_err(|finding| self.blame_freed_key_if_one_copy_ran(finding))?;
        let Some(original) = self.observations.final_successes(self.trial).next() else {
            // No request got a result, so the service did not even accept the order.
            return Ok(self.first_request_failed_finding());
        };
        if !self.retry_got_final_answer() {
            return Ok(self.stuck_key_finding());
        }
        self.ensure_one_effect_is_proven()?;
        Ok(self.judge_round_with_one_effect(original))
    }

    /// Decides whether the copies really raced, and got proper responses. `original` is the round's first result.
    fn judge_round_with_one_effect(&self, original: &Reply) -> Finding {
        // The round proves something only if at least two copies reached the service, and all have ended.
        let copies: Vec<_> = self.trial.with_role(Role::Copy).collect();
        if copies.iter().any(|copy| matches!(copy.result, ExchangeResult::TimedOut)) {
            return unknown("a copy timed out and may still take effect; raise --timeout");
        }
        if copies.iter().filter(|copy| copy.reply().is_some()).count() < 2 {
            return unknown("the service did not accept simultaneous connections; allow them, or use --skip");
        }
        let admitted: Vec<_> = copies.into_iter().filter(|copy| !copy.is_rate_limited()).collect();
        if admitted.len() < 2 {
            return warn("1 effect, but simultaneous copies got 429; if that is a rate limit, no race was tested");
        }

        // Each copy should get either 409 or the result.
        if let Some(copy) = admitted.iter().find(|copy| copy.success().is_none() && !copy.is_refused_with(409)) {
            return warn(format!("1 effect, but a simultaneous copy got {} instead of 409", copy.describe_status()));
        }
        // A bare `{"ok": true}` lacks the result only if this service normally gives each order its own id.
        let all_have_result = self
            .trial
            .successes()
            .all(|reply| self.comparison.compare_results(reply, original) == ResultRelation::ProbablySame);
        if self.comparison.has_unique_object_ids() && !all_have_result {
            return warn("1 effect, but a simultaneous copy succeeded without the result");
        }

        let rounds = self.observations.trials_of(Check::Concurrent).len();
        pass(format!("1 effect in each of {rounds} rounds of {COPIES_PER_ROUND} simultaneous copies"))
    }

    /// Adds the cause to a duplicate that the copies did not make.
    ///
    /// Suppose that one copy ran, and the others got 409. The duplicate then came from the retry after them, so the key
    /// was gone by then. The likely cause is that the service deletes or overwrites a key when it refuses a copy.
    fn blame_freed_key_if_one_copy_ran(&self, finding: Finding) -> Finding {
        let successes = self.trial.with_role(Role::Copy).filter_map(Exchange::success).count();
        let count_increase: u64 = self.trial.with_role(Role::Copy).filter_map(|copy| copy.count_increase).sum();
        let increase_per_effect = self.observations.increase_per_effect();
        let only_one_copy_ran = successes == 1 && count_increase <= increase_per_effect;
        if finding.defect == Some(Defect::Duplicate) && only_one_copy_ran {
            return finding.with_cause(Cause::RefusalFreesOrOverwritesKey);
        }
        finding
    }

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
            None if was_sent_in_full && !has_marked_replay => warn(DUPLICATES_UNTESTED),
            _ => pass("1 effect after each hang-up, and the key was not stuck"),
        })
    }
}
