//! Checks in which all requests are the same operation, so there must be one effect.

use super::{Defect, Finding, Judge, NEEDS_COUNT, NO_EFFECT, Rule, fail, pass, unknown, warn};
use crate::evidence;
use crate::probe::catalog::{COPIES, ROUNDS};
use crate::probe::trial::{Ending, Exchange, Reply, Role, Trial};

const DUPLICATES_UNTESTED: &str = "the key is not stuck, but duplicates were not tested: that needs --count";

impl Judge<'_> {
    pub(super) fn replay(&self) -> Rule<Finding> {
        let original = self.original()?;
        self.no_duplicate()?;
        let retry = self.trial.last();
        if retry.is_refused() {
            return Ok(warn(format!("1 effect, but the retry got {} instead of {}", retry.brief(), original.status)));
        }
        let Some(reply) = retry.success() else {
            return Ok(fail(Defect::RetryFails, format!("the retry of a completed request got {}", retry.brief())));
        };
        self.one_effect_is_proven()?;
        self.is_equivalent(reply, original)?;
        Ok(pass("1 effect, and the retry got the same response"))
    }

    /// A retry of a completed request under changed `circumstances`. Only `replay` reports the usual deviations.
    pub(super) fn later_retry(&self, circumstances: &str) -> Rule<Finding> {
        self.original()?;
        self.no_duplicate()?;
        if !self.retry_is_answered() {
            return Ok(fail(
                Defect::RetryFails,
                format!("the retry {circumstances} got {}", self.trial.last().brief()),
            ));
        }
        self.one_effect_is_proven()?;
        Ok(pass(format!("1 effect for a retry {circumstances}")))
    }

    pub(super) fn concurrent(&self) -> Rule<Finding> {
        self.no_duplicate()?;
        let original = self.trial.successes().next().ok_or_else(|| self.not_accepted())?;
        if !self.retry_is_answered() {
            return Ok(self.stuck());
        }
        self.one_effect_is_proven()?;
        let copies = || self.trial.exchanges.iter().filter(|exchange| exchange.role == Role::Copy);
        if copies().any(|copy| matches!(copy.ending, Ending::TimedOut)) {
            return Ok(unknown("a copy timed out and may still take effect; raise --timeout"));
        }
        if copies().filter(|copy| copy.reply().is_some()).count() < 2 {
            return Ok(unknown("the service did not accept simultaneous connections; allow them, or use --skip"));
        }
        if let Some(copy) = copies().find(|copy| copy.success().is_none() && copy.status() != Some(409)) {
            return Ok(warn(format!("1 effect, but a simultaneous copy got {} instead of 409", copy.brief())));
        }
        if self.ids_are_unique() && self.trial.successes().any(|reply| !self.is_same_result(reply, original)) {
            return Ok(warn("1 effect, but a simultaneous copy succeeded without the result"));
        }
        Ok(pass(format!("1 effect in each of {ROUNDS} rounds of {COPIES} simultaneous copies")))
    }

    pub(super) fn disconnect(&self, control: Option<&Trial>) -> Rule<Finding> {
        self.no_duplicate()?;
        self.accepts_new_operations()?;
        let retry = self.trial.last();
        let is_truncated = self.trial.first().role == Role::Truncated;
        if !self.retry_is_answered() {
            if is_truncated && self.effects == Some(1) {
                return Ok(warn(format!("1 effect, but from an incomplete body; the retry got {}", retry.brief())));
            }
            return Ok(self.stuck());
        }
        let saw_key = self.trial.exchanges.iter().any(Exchange::is_marked_replay);
        Ok(match self.effects {
            Some(0) if retry.is_refused() => self.stuck(),
            Some(0) if control.and_then(Trial::counted) > Some(0) => {
                fail(Defect::LostWrite, "the retry succeeded, with no effect")
            }
            Some(0) => unknown(NO_EFFECT),
            None if retry.is_refused() => {
                warn("the retry was refused as a repeat; a lost write would only show with --count")
            }
            // The first response was never read, so there is nothing to compare the retry with.
            None if !saw_key && !is_truncated => warn(DUPLICATES_UNTESTED),
            _ => pass("1 effect after each hang-up, and the key was not stuck"),
        })
    }

    pub(super) fn after_error(&self) -> Rule<Finding> {
        let first = self.trial.first();
        let retry = self.trial.last();
        if first.success().is_some() || matches!(first.ending, Ending::TimedOut) {
            return Ok(unknown(format!("--failing-data must make the handler fail, but it got {}", first.brief())));
        }
        self.no_duplicate()?;
        // A failing handler may write only a part of an operation each time.
        if self.effects.is_some() && first.counted > Some(0) && retry.counted > Some(0) && retry.success().is_none() {
            return Ok(fail(Defect::Duplicate, "the failed request and its retry both wrote"));
        }
        let has_same_error =
            retry.reply().zip(first.reply()).is_some_and(|(reply, error)| reply.has_same_content(error));
        let has_other_error = retry
            .reply()
            .zip(first.reply())
            .is_some_and(|(reply, error)| !reply.is_success() && !reply.is_marked_replay && !reply.resembles(error));
        let failed_again = (has_same_error && retry.is_marked_replay())
            || (retry.status() == first.status() && !matches!(retry.ending, Ending::TimedOut))
            || retry.status().is_some_and(|status| status >= 500 && status != 503);
        if retry.success().is_none() && !failed_again {
            return Ok(self.stuck());
        }
        Ok(match self.effects {
            Some(0) if retry.success().is_some() => fail(Defect::LostWrite, "the retry succeeded, with no effect"),
            None if !retry.is_marked_replay() => warn(DUPLICATES_UNTESTED),
            _ if has_other_error => {
                warn("no duplicate, but the retry got a different error; check that it is not a lock")
            }
            _ if matches!(first.status(), Some(400 | 401 | 403 | 404 | 413 | 415 | 422)) => {
                warn(format!("--failing-data got {}, so it may not have reached the handler", first.brief()))
            }
            _ => pass(format!("no duplicate and no stuck key after {}", first.brief())),
        })
    }

    fn no_duplicate(&self) -> Rule {
        let requests = self.trial.exchanges.len();
        let results = evidence::estimate(self.trial.successes().map(|reply| &reply.evidence)).min;
        let ids_differ =
            self.trial.successes().any(|one| self.trial.successes().any(|other| one.names_other_object(other)));
        match self.effects {
            Some(effects @ 2..) => {
                Err(fail(Defect::Duplicate, format!("{effects} effects from {requests} requests with one key")))
            }
            Some(_) if ids_differ => Err(fail(Defect::OtherResult, "requests with one key got different ids")),
            None if ids_differ || results > 1 => {
                Err(fail(Defect::Duplicate, format!("{requests} requests with one key got different results")))
            }
            _ => Ok(()),
        }
    }

    /// Requires positive evidence: a count, replay markers, or equal responses that identify the operation.
    fn one_effect_is_proven(&self) -> Rule {
        if let Some(effects) = self.effects {
            return if effects == 0 { Err(unknown(NO_EFFECT)) } else { Ok(()) };
        }
        let mut executed = self.trial.successes().filter(|reply| !reply.is_marked_replay);
        let original = executed.next().filter(|reply| reply.is_readable());
        let all_match = original.is_some_and(|original| executed.all(|reply| self.is_same_result(reply, original)));
        let may_hide_effect = |exchange: &Exchange| match &exchange.ending {
            Ending::Reply(reply) => reply.status >= 500 && reply.status != 503,
            Ending::NotSent(_) => false,
            Ending::HungUp | Ending::TimedOut | Ending::Broken(_) => true,
        };
        if all_match && !self.trial.exchanges.iter().any(may_hide_effect) { Ok(()) } else { Err(unknown(NEEDS_COUNT)) }
    }

    fn is_equivalent(&self, reply: &Reply, original: &Reply) -> Rule {
        if self.ids_are_unique() && reply.evidence.same_object(&original.evidence).is_none() {
            return Err(fail(Defect::OtherResult, "1 effect, but the retry's response lost the id of the result"));
        }
        let deviation = if original.location.is_some() && reply.location != original.location {
            "lost the original Location header".to_owned()
        } else if reply.status != original.status {
            format!("got {} instead of {}", reply.status, original.status)
        } else if !reply.has_same_content(original) {
            "got a different body".to_owned()
        } else if !reply.is_readable() && reply.location.is_none() {
            "got a body that could not be decoded and compared".to_owned()
        } else {
            return Ok(());
        };
        Err(warn(format!("1 effect, but the retry {deviation}")))
    }

    /// A refused retry says nothing about the key if the service refuses the payload under any key.
    fn accepts_new_operations(&self) -> Rule {
        if self.samples().len() < 2 {
            return Err(unknown("the service refuses this payload under any new key; put {{unique}} in --data"));
        }
        Ok(())
    }

    fn retry_is_answered(&self) -> bool {
        let retry = self.trial.last();
        retry.success().is_some() || self.observations.is_usual_refusal(retry)
    }

    fn stuck(&self) -> Finding {
        let retry = self.trial.last();
        let waited = retry.ended.saturating_sub(self.trial.first().ended).as_secs_f64();
        let observed = format!("the retry still got {} after {waited:.1} s", retry.brief());
        match retry.reply().and_then(|reply| reply.evidence.retry_after_s) {
            Some(seconds) if f64::from(seconds) > waited => {
                unknown(format!("{observed}, with Retry-After: {seconds}; raise --lock-wait"))
            }
            _ => fail(Defect::StuckKey, format!("the key is stuck: {observed}")),
        }
    }
}
