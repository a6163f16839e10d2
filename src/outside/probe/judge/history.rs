//! The audit of a history: one effect for each key, and the original result for each retry.
//!
//! A *history* is one experiment, or *trial*, that interleaves the requests of several *operations*, each under a key
//! of its own. For example, it sends A, hangs up on B, retries A and retries B. That must give two effects, and the
//! retry of A must get the same result as A.
//!
//! Besides ordinary requests and retries, a history has three kinds of *disturbance*:
//!
//! - A *hang-up* (`Role::Abandoned`): the probe does not wait for the response.
//! - A *changed body* (`Role::OtherBody`): it sends another payload under a used key.
//! - A *copy* (`Role::Copy`): it repeats a request that is still running.
//!
//! `self.counted_effects` is the number of effects of the whole history, or `None` if they were not counted reliably. A
//! rule returns `Err` with a finding as soon as it decides the trial, so `?` skips the later rules.

use super::{Cause, DUPLICATES_UNTESTED, Defect, Finding, Judge, RuleResult, fail, pass, unknown, warn};
use crate::probe::comparison::ResultRelation;
use crate::probe::trial::{ExchangeResult, Role, Trial};

impl Judge<'_> {
    pub(super) fn judge_history(&self) -> Finding {
        let operations = self.trial.split_by_key();
        let (Ok(finding) | Err(finding)) = self.audit(&operations);
        Finding {
            summary: format!("{} (--seed {})", finding.summary, self.observations.seed),
            cause_shown_by_trial: finding.defect.map(|defect| self.history_cause(defect, operations.len())),
            ..finding
        }
    }

    /// A judge for the requests of one operation.
    ///
    /// The count does not say which operation had which effects. If there is a count, the new judge assumes one effect,
    /// so it can find fault only with the responses, as when they have two different ids.
    pub(super) fn narrowed_to<'a>(&'a self, operation: &'a Trial) -> Judge<'a> {
        Judge { trial: operation, counted_effects: self.counted_effects.map(|_| 1), ..*self }
    }

    /// Applies the rules in the order of the harm that they find.
    fn audit(&self, operations: &[Trial]) -> RuleResult<Finding> {
        self.ensure_no_operation_ran_twice(operations)?;
        // A service that refuses this payload under every new key would seem to have stuck keys or lost writes.
        self.ensure_new_keys_are_accepted()?;
        self.ensure_no_key_is_stuck(operations)?;
        self.ensure_no_operation_was_lost(operations)?;
        self.ensure_every_effect_is_proven(operations)?;
        Ok(self.harmless_history(operations))
    }

    fn ensure_no_operation_ran_twice(&self, operations: &[Trial]) -> RuleResult {
        if let Some(effects) = self.counted_effects
            && effects > operations.len() as u64
        {
            return Err(fail(Defect::Duplicate, self.describe_count(effects, operations)));
        }
        operations.iter().try_for_each(|operation| self.narrowed_to(operation).ensure_no_duplicate())
    }

    /// A retry should get a *final answer*: the result, or a refusal such as "409, already done". Otherwise its key is
    /// *stuck*. The probe stops at the first stuck key, so only the last request needs to be looked at.
    fn ensure_no_key_is_stuck(&self, operations: &[Trial]) -> RuleResult {
        if self.retry_got_final_answer() {
            return Ok(());
        }
        let last_key = &self.trial.last().key;
        match operations.iter().find(|operation| operation.first().key == *last_key) {
            Some(operation) => Err(self.narrowed_to(operation).stuck_key_finding()),
            None => Ok(()),
        }
    }

    fn ensure_no_operation_was_lost(&self, operations: &[Trial]) -> RuleResult {
        if self.shares_a_result(operations) {
            return Err(fail(Defect::WrongReplay, "requests with different keys got the same result"));
        }
        if let Some(effects) = self.counted_effects
            && effects < operations.len() as u64
        {
            let count = self.describe_count(effects, operations);
            return Err(fail(Defect::LostWrite, format!("every key was answered, but there were only {count}")));
        }
        Ok(())
    }

    fn ensure_every_effect_is_proven(&self, operations: &[Trial]) -> RuleResult {
        if self.trial.exchanges.iter().any(|exchange| matches!(exchange.result, ExchangeResult::TimedOut)) {
            return Err(unknown("a request timed out and may still take effect; raise --timeout"));
        }
        for operation in operations {
            let judge = self.narrowed_to(operation);
            judge.ensure_retry_has_id()?;
            // After a hang-up, there is no response to compare, so only a count can prove a single effect. If there is
            // no count, `harmless_history` gives a warning.
            if !operation.has_role(Role::Abandoned) {
                judge.ensure_one_effect_is_proven()?;
            }
        }
        Ok(())
    }

    /// The finding for a history that has broken no rule.
    fn harmless_history(&self, operations: &[Trial]) -> Finding {
        let result = format!("1 effect for each of {}", describe_keys(operations));
        let requests = self.trial.exchanges.len();
        let rate_limited = self.trial.exchanges.iter().filter(|exchange| exchange.is_rate_limited()).count();

        if rate_limited > 0 {
            warn(format!("{result}, but {rate_limited} of {requests} requests got 429 and tested nothing"))
        } else if self.counted_effects.is_none() && self.trial.has_role(Role::Abandoned) {
            warn(DUPLICATES_UNTESTED)
        } else if operations.iter().any(|operation| self.narrowed_to(operation).has_clearly_different_results()) {
            warn(format!("{result}, but a retry got a different body"))
        } else {
            pass(format!("{result} after {requests} interleaved requests"))
        }
    }

    fn describe_count(&self, effects: u64, operations: &[Trial]) -> String {
        format!("{effects} effects from {} requests with {}", self.trial.exchanges.len(), describe_keys(operations))
    }

    /// Whether two operations got the same result.
    fn shares_a_result(&self, operations: &[Trial]) -> bool {
        // If every order gets `{"ok": true}`, equal responses do not show a wrong replay.
        if !self.comparison.can_tell_results_apart() {
            return false;
        }

        for (index, operation) in operations.iter().enumerate() {
            for reply in self.observations.final_successes(operation) {
                let mut earlier = operations[..index].iter().flat_map(|other| self.observations.final_successes(other));
                if earlier.any(|other| self.comparison.compare_results(reply, other) == ResultRelation::ProbablySame) {
                    return true;
                }
            }
        }
        false
    }

    /// Guesses which mistake in the service made the history fail.
    ///
    /// The probe has already shortened the history, by removing steps for as long as it still failed. So a disturbance
    /// that is left is probably needed for the failure.
    fn history_cause(&self, defect: Defect, operation_count: usize) -> Cause {
        let has_several_keys = operation_count > 1;
        let has_changed_body = self.trial.has_role(Role::OtherBody);
        let has_hang_up = self.trial.has_role(Role::Abandoned);
        let has_copies = self.trial.has_role(Role::Copy);

        // If two possible causes are left, blame neither. Copies under a single key are the exception: the match below
        // blames a changed body or a hang-up before them.
        let has_disturbance = has_changed_body || has_hang_up || has_copies;
        if (has_several_keys && has_disturbance) || (has_changed_body && has_hang_up) {
            return Cause::Unidentified;
        }

        match defect {
            // Only ordinary requests are left, so the keys interfere with each other.
            Defect::Duplicate if has_several_keys => Cause::KeysEvicted,
            _ if has_several_keys => Cause::SharedState,

            // Only one key is left, so a disturbance is to blame.
            _ if has_changed_body => Cause::RefusalFreesOrOverwritesKey,
            Defect::Duplicate if has_hang_up => Cause::HangUpReleasesKey,
            Defect::StuckKey if has_hang_up => Cause::LockNotReleased,
            Defect::LostWrite if has_hang_up => Cause::RecordedBeforeCommit,
            Defect::Duplicate if has_copies => Cause::GapInLock,
            _ => Cause::Unidentified,
        }
    }
}

fn describe_keys(operations: &[Trial]) -> String {
    if operations.len() == 1 { "one key".to_owned() } else { format!("{} keys", operations.len()) }
}
