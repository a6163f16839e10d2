//! Checks in which all requests are the same operation, so there must be one effect.
//!
//! Each method judges one *trial*, such as a request and its retry. It applies rules such as `ensure_no_duplicate` in
//! order. The first rule that decides the trial returns its finding as `Err`, so `?` skips the rest. A finding in `Ok`
//! is reported in the same way, but lets a calling method go on.
//!
//! `self.effects` is the number of effects counted in the trial, or `None` if the probe has no reliable count.

use super::{Cause, DUPLICATES_UNTESTED, Defect, Finding, Judge, OrFinding, fail, pass, unknown, warn};
use crate::probe::Check;
use crate::probe::catalog::COPIES;
use crate::probe::comparison::Relation;
use crate::probe::reply::Reply;
use crate::probe::trial::{Ending, Exchange, Role, Trial};

impl Judge<'_> {
    /// Judges plain retries, which resend a completed request unchanged. Here and below, a retry is *answered* if it
    /// gets the result, or the refusal that this service gives to every completed repeat.
    pub(super) fn replay(&self) -> OrFinding<Finding> {
        let original = self.require_first_success()?;
        self.ensure_no_duplicate()?;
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
        let has_original_id = refusal.names_same_object(original);
        let resembles_payload_conflict = !has_original_body && self.resembles_changed_body_refusal(refusal);
        let changed_body_note = if resembles_payload_conflict { ", exactly as a changed payload does" } else { "" };

        // A bare 409 may mean "already done", or come from a lock that is never released. Only the `retention` check
        // can tell, because it retries after any lock should have expired.
        let may_be_lock = !has_original_body && !has_original_id && self.could_mean_locked(refusal);
        if may_be_lock && self.observations.trials_of(Check::Retention).is_empty() {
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

    /// Whether `refusal` could mean that the key is still locked. The copies of `concurrent` show what this service's
    /// lock looks like. If they got "409, in progress", then a differently worded 409 is not that lock.
    fn could_mean_locked(&self, refusal: &Reply) -> bool {
        let copies = self.observations.trials_of(Check::Concurrent).iter().flat_map(|trial| &trial.exchanges);
        let is_distinct_lock =
            |reply: &Reply| reply.is_refusal() && reply.is_temporary_error() && !reply.resembles(refusal);
        refusal.may_be_lock && !copies.filter_map(Exchange::reply).any(is_distinct_lock)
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

    fn cause_shown_by_retries(&self) -> Option<Cause> {
        let retries = &self.trial.exchanges[1..];
        let first_retry = retries.first()?;
        if retries.iter().all(Exchange::is_marked_replay) {
            return Some(Cause::HandlerRunsOnReplay);
        }
        if retries.iter().all(Exchange::is_refused) {
            return Some(Cause::HandlerRunsOnRefusal);
        }
        let Some(reply) = first_retry.success() else { return Some(Cause::ResponseNeverStored) };

        // There was a duplicate despite this replay. Either the handler ran behind it, or a later retry found no key.
        if self.is_replayed(first_retry) {
            let is_key_kept = self.is_replayed(self.trial.last());
            return Some(if is_key_kept { Cause::HandlerRunsOnReplay } else { Cause::ReplayDeletesKey });
        }

        // If the first retry had no effect, it was a replay, and a later retry made the duplicate. An effect may be
        // counted late, though, so this holds only if the first retry got no new id.
        let original = self.trial.first().success()?;
        let had_no_effect = self.effects.is_some() && first_retry.count_increase == Some(0);
        if had_no_effect && !reply.names_other_object(original) {
            return Some(Cause::ReplayDeletesKey);
        }
        None
    }

    /// Whether a retry is marked as a replay, or names the result of the first request.
    fn is_replayed(&self, retry: &Exchange) -> bool {
        let results = retry.success().zip(self.trial.first().success());
        retry.is_marked_replay() || results.is_some_and(|(reply, original)| reply.names_same_object(original))
    }

    /// Judges the retry of a completed request under `when` such as "after the restart". Harmless deviations,
    /// such as another status, are left to `replay`.
    pub(super) fn later_retry(&self, when: &str) -> OrFinding<Finding> {
        self.require_first_success()?;
        self.ensure_no_duplicate()?;
        self.ensure_retry_got_final_answer(when)?;
        self.ensure_one_effect_is_proven()?;

        // If even a plain retry loses the id, `replay` reports that, and the when are not to blame.
        let mut replay_trials = self.observations.trials_of(Check::Replay).iter();
        let plain_retry_has_id = replay_trials.all(|trial| Judge { trial, ..*self }.ensure_retry_has_id().is_ok());
        if plain_retry_has_id {
            self.ensure_retry_has_id()?;
        }
        Ok(pass(format!("1 effect for a retry {when}")))
    }

    pub(super) fn reordered_json(&self) -> OrFinding<Finding> {
        self.require_first_success()?;
        self.ensure_no_duplicate()?;
        let retry = self.trial.last();
        if retry.is_refused() && !self.retry_got_final_answer() {
            let status = retry.describe_status();
            return Ok(warn(format!(
                "a retry with reordered JSON got {status}, so clients must resend the same bytes"
            )));
        }
        self.later_retry("with reordered JSON")
    }

    /// `control` sends a new key to the second instance, to show that it works and that its effects are counted.
    pub(super) fn second_instance(&self, control: Option<&Trial>) -> OrFinding<Finding> {
        // The check has one trial with a single retry, and then several rounds of simultaneous copies.
        if self.trial.first().role == Role::Copy {
            return self.concurrent();
        }

        self.ensure_no_duplicate()?;
        let control = control.ok_or_else(|| self.not_accepted_finding())?;
        if control.first().success().is_none() {
            return Err(unknown(format!(
                "--second-url must accept a new key, but got {}",
                control.first().describe_status()
            )));
        }
        if self.observations.effects(control) == Some(0) {
            return Err(unknown("the count does not cover --second-url; both instances must share their data"));
        }

        self.later_retry("at the second instance")?;
        Ok(pass("1 effect for a retry and for simultaneous copies across both instances"))
    }

    /// Judges one round of simultaneous copies, and the retry that follows them.
    pub(super) fn concurrent(&self) -> OrFinding<Finding> {
        self.ensure_no_duplicate().map_err(|finding| self.explain_race(finding))?;
        let original = self.observations.results(self.trial).next().ok_or_else(|| self.not_accepted_finding())?;
        if !self.retry_got_final_answer() {
            return Ok(self.stuck_key_finding());
        }
        self.ensure_one_effect_is_proven()?;

        // The round proves something only if at least two copies reached the service, and all have ended.
        let copies: Vec<_> = self.trial.with_role(Role::Copy).collect();
        if copies.iter().any(|copy| matches!(copy.ending, Ending::TimedOut)) {
            return Ok(unknown("a copy timed out and may still take effect; raise --timeout"));
        }
        if copies.iter().filter(|copy| copy.reply().is_some()).count() < 2 {
            return Ok(unknown("the service did not accept simultaneous connections; allow them, or use --skip"));
        }
        let admitted: Vec<_> = copies.into_iter().filter(|copy| !copy.is_rate_limited()).collect();
        if admitted.len() < 2 {
            return Ok(warn("1 effect, but simultaneous copies got 429; if that is a rate limit, no race was tested"));
        }

        // Each copy should get either 409 or the result.
        if let Some(copy) = admitted.iter().find(|copy| copy.success().is_none() && !copy.is_refused_with(409)) {
            return Ok(warn(format!(
                "1 effect, but a simultaneous copy got {} instead of 409",
                copy.describe_status()
            )));
        }
        let all_have_result =
            self.trial.successes().all(|reply| self.comparison.relation(reply, original) == Relation::Same);
        if self.comparison.has_unique_ids() && !all_have_result {
            return Ok(warn("1 effect, but a simultaneous copy succeeded without the result"));
        }

        let rounds = self.observations.trials_of(Check::Concurrent).len();
        Ok(pass(format!("1 effect in each of {rounds} rounds of {COPIES} simultaneous copies")))
    }

    /// If only one copy ran, a duplicate came from the retry after them. A refused copy must have freed the key.
    fn explain_race(&self, finding: Finding) -> Finding {
        let successes = self.trial.with_role(Role::Copy).filter_map(Exchange::success).count();
        let count_increase: u64 = self.trial.with_role(Role::Copy).filter_map(|copy| copy.count_increase).sum();
        let increase_per_effect = self.observations.increase_per_effect();
        let only_one_copy_ran = successes == 1 && count_increase <= increase_per_effect;
        if finding.defect == Some(Defect::Duplicate) && only_one_copy_ran {
            return finding.with_cause(Cause::RefusalChangesKey);
        }
        finding
    }

    pub(super) fn disconnect(&self) -> OrFinding<Finding> {
        if self.trial.first().role == Role::Truncated { self.truncated_request() } else { self.hang_up() }
    }

    /// Judges a request that was cut off in the middle of its body, and its complete retry.
    fn truncated_request(&self) -> OrFinding<Finding> {
        self.ensure_no_duplicate().map_err(|finding| finding.with_cause(Cause::IncompleteBody))?;
        if self.truncated_request_took_effect() {
            let status = self.trial.last().describe_status();
            return Ok(warn(format!("1 effect, but from an incomplete body; the full retry got {status}")));
        }
        // `with_cause` only changes a failure.
        Ok(self.hang_up()?.with_cause(Cause::IncompleteBody))
    }

    fn truncated_request_took_effect(&self) -> bool {
        let retry = self.trial.last();
        let got_replayed_success = retry.is_marked_replay() && retry.success().is_some();
        match self.effects {
            // Without a reliable count, only a replay shows that the truncated request ran.
            None => got_replayed_success,
            Some(0) => false,
            // The effect is not the retry's if it was counted before the retry, or the retry failed or was a replay.
            Some(_) => self.trial.first().raised_count() || retry.success().is_none() || got_replayed_success,
        }
    }

    /// Judges a request whose response the probe did not wait for, and its retry.
    fn hang_up(&self) -> OrFinding<Finding> {
        self.ensure_no_duplicate()?;
        self.ensure_new_keys_are_accepted()?;
        if !self.retry_got_final_answer() {
            return Ok(self.stuck_key_finding());
        }

        let retry = self.trial.last();
        let has_marked_replay = self.trial.exchanges.iter().any(Exchange::is_marked_replay);
        Ok(match self.effects {
            // The service refuses the retry as "already done", but nothing was done.
            Some(0) if retry.is_refused() => self.stuck_key_finding(),
            Some(0) => fail(Defect::LostWrite, "the retry succeeded, with no effect"),
            None if retry.is_refused() => {
                warn("the retry was refused as a repeat; a lost write would only show with a count")
            }
            // A complete first request may have run, and there is neither a count nor its response to compare with.
            None if !has_marked_replay && self.trial.first().role != Role::Truncated => warn(DUPLICATES_UNTESTED),
            _ => pass("1 effect after each hang-up, and the key was not stuck"),
        })
    }
}
