//! The audit of a history: one effect for each key, and the original result for each retry.
//!
//! A *history* is one trial that interleaves the requests of several *operations*, each under a key of its own. For
//! example, it sends A, abandons B, retries A and retries B. That must give two effects, and A's first result twice.
//!
//! A retry's *final answer* is the result, or this service's refusal of every completed repeat, such as "409, already
//! done". A rule returns `Err` with a finding as soon as it decides the trial, so `?` skips the later rules.

use super::{Cause, DUPLICATES_UNTESTED, Defect, Finding, Judge, RuleResult, fail, pass, unknown, warn};
use crate::probe::comparison::Relation;
use crate::probe::trial::{Ending, Role, Trial};

impl Judge<'_> {
    pub(super) fn history(&self) -> Finding {
        let operations = self.trial.by_key();
        let (Ok(finding) | Err(finding)) = self.audit(&operations);
        Finding {
            summary: format!("{} (--seed {})", finding.summary, self.observations.seed),
            cause: finding.defect.map(|defect| self.history_cause(defect, operations.len())),
            ..finding
        }
    }

    /// A judge for the responses of one key. Effects are counted only for the whole history, so if there is a count,
    /// the operation is assumed to have had exactly one.
    pub(super) fn narrowed_to<'a>(&'a self, operation: &'a Trial) -> Judge<'a> {
        Judge { trial: operation, effects: self.effects.map(|_| 1), ..*self }
    }

    /// Applies the rules in the order of the harm that they find.
    fn audit(&self, operations: &[Trial]) -> RuleResult<Finding> {
        self.ensure_no_operation_ran_twice(operations)?;
        self.ensure_new_keys_are_accepted()?;
        self.ensure_no_key_is_stuck(operations)?;
        self.ensure_no_operation_was_lost(operations)?;
        self.ensure_every_effect_is_proven(operations)?;
        Ok(self.harmless_history(operations))
    }

    fn ensure_no_operation_ran_twice(&self, operations: &[Trial]) -> RuleResult {
        if let Some(effects) = self.effects
            && effects > operations.len() as u64
        {
            return Err(fail(Defect::Duplicate, self.describe_count(effects, operations)));
        }
        operations.iter().try_for_each(|operation| self.narrowed_to(operation).ensure_no_duplicate())
    }

    /// A history ends at the first key that gets no answer, so only the last key can be stuck.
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
        if let Some(effects) = self.effects
            && effects < operations.len() as u64
        {
            let count = self.describe_count(effects, operations);
            return Err(fail(Defect::LostWrite, format!("every key was answered, but there were only {count}")));
        }
        Ok(())
    }

    fn ensure_every_effect_is_proven(&self, operations: &[Trial]) -> RuleResult {
        if self.trial.exchanges.iter().any(|exchange| matches!(exchange.ending, Ending::TimedOut)) {
            return Err(unknown("a request timed out and may still take effect; raise --timeout"));
        }
        for operation in operations {
            let judge = self.narrowed_to(operation);
            judge.ensure_retry_has_id()?;
            // An abandoned request has no response to compare. Without a count, `harmless_history` warns of that.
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
        } else if self.effects.is_none() && self.trial.has_role(Role::Abandoned) {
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
        if !self.comparison.can_tell_results_apart() {
            return false;
        }

        for (index, operation) in operations.iter().enumerate() {
            for reply in self.observations.results(operation) {
                let mut earlier = operations[..index].iter().flat_map(|other| self.observations.results(other));
                if earlier.any(|other| self.comparison.relation(reply, other) == Relation::Same) {
                    return true;
                }
            }
        }
        false
    }

    /// The probe has cut the history to the shortest that it saw fail, so whatever remains in it is suspect.
    ///
    /// - Several keys are blamed if there is no changed body, hang-up or simultaneous copy.
    /// - With one key, a changed body or a hang-up is blamed, unless both remain.
    /// - Simultaneous copies are blamed if nothing else remains.
    fn history_cause(&self, defect: Defect, operation_count: usize) -> Cause {
        let has_changed_body = self.trial.has_role(Role::OtherBody);
        let has_hang_up = self.trial.has_role(Role::Abandoned);
        let has_copies = self.trial.has_role(Role::Copy);

        if operation_count > 1 {
            if has_changed_body || has_hang_up || has_copies {
                return Cause::Unidentified;
            }
            return if defect == Defect::Duplicate { Cause::KeysEvicted } else { Cause::SharedState };
        }
        if has_changed_body {
            return if has_hang_up { Cause::Unidentified } else { Cause::RefusalFreesOrOverwritesKey };
        }

        match defect {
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
