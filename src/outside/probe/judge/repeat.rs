//! Checks in which all requests are the same operation, so there must be one effect.

use super::{Cause, DUPLICATES_UNTESTED, Defect, Finding, Judge, Rule, fail, pass, unknown, warn};
use crate::probe::Check;
use crate::probe::catalog::COPIES;
use crate::probe::comparison::Relation;
use crate::probe::reply::Reply;
use crate::probe::trial::{Ending, Exchange, Role, Trial};

impl Judge<'_> {
    pub(super) fn replay(&self) -> Rule<Finding> {
        let original = self.original()?;
        self.no_duplicate()?;
        self.completed_retry_is_answered("of a completed request")?;
        if let Some(refusal) = self.trial.last().reply().filter(|reply| reply.is_refusal()) {
            return Ok(self.refused_retry(refusal, original));
        }
        self.one_effect_is_proven()?;
        self.keeps_its_id()?;
        self.observations.results(self.trial).skip(1).try_for_each(|reply| self.is_equivalent(reply, original))?;
        Ok(pass("1 effect, and each retry got the same response"))
    }

    /// The service refuses the retry of a completed request instead of replaying its response.
    fn refused_retry(&self, refusal: &Reply, original: &Reply) -> Finding {
        let status = refusal.brief();
        let has_result = refusal.has_same_content(original);
        let names_result = refusal.evidence.same_object(&original.evidence) == Some(true);
        let is_like_mismatch = !has_result && self.is_usual_mismatch(refusal);
        let likeness = if is_like_mismatch { ", exactly as a changed payload does" } else { "" };

        // A lock refuses every payload alike. `retention` shows what a retry gets once any lock has expired.
        let may_be_lock = !has_result && !names_result && self.may_be_lock(refusal);
        if may_be_lock && self.observations.of(Check::Retention).is_empty() {
            return unknown(format!(
                "each retry got {status}{likeness}, which does not show that the first request finished, so the key may \
                 still be locked; pass a --retention that outlasts your locks"
            ));
        }

        let remark = if is_like_mismatch {
            ", so a client cannot tell an identical retry from a conflict"
        } else if has_result || refusal.status == Some(422) {
            ""
        } else {
            "; if that is a lock that expires, raise --lock-wait"
        };
        warn(format!("1 effect, but the retry got {status} instead of {}{likeness}{remark}", original.brief()))
    }

    /// A refusal is no lock if the service refuses the copies of a running request in another way.
    fn may_be_lock(&self, refusal: &Reply) -> bool {
        let copies = self.observations.of(Check::Concurrent).iter().flat_map(|trial| &trial.exchanges);
        let is_other_lock = |reply: &Reply| reply.is_refusal() && reply.is_temporary() && !reply.resembles(refusal);
        refusal.may_be_lock && !copies.filter_map(Exchange::reply).any(is_other_lock)
    }

    /// Tells the causes of a duplicate apart by the retries that came before it.
    pub(super) fn explain_replay(&self, finding: Finding) -> Finding {
        let retries = &self.trial.exchanges[1..];
        let is_replayed = |retry: &Exchange| {
            let results = retry.success().zip(self.trial.first().success());
            retry.is_marked_replay()
                || results.is_some_and(|(reply, original)| reply.evidence.same_object(&original.evidence) == Some(true))
        };
        // An effect may be counted late, so a response with a new result outweighs the count.
        let may_be_unmarked_replay = |retry: &Exchange| {
            let results = retry.success().zip(self.trial.first().success());
            retry.counted == Some(0) && results.is_some_and(|(reply, original)| !reply.names_other_object(original))
        };
        if finding.defect != Some(Defect::Duplicate) {
            finding
        } else if !retries.is_empty() && retries.iter().all(Exchange::is_marked_replay) {
            finding.because(Cause::HandlerRunsOnReplay)
        } else if !retries.is_empty() && retries.iter().all(Exchange::is_refused) {
            finding.because(Cause::HandlerRunsOnRefusal)
        } else if retries.first().is_some_and(|retry| retry.success().is_none()) {
            finding.because(Cause::ResponseNeverStored)
        } else if retries.first().is_some_and(is_replayed) {
            let is_forgotten = !is_replayed(self.trial.last());
            finding.because(if is_forgotten { Cause::ReplayDeletesKey } else { Cause::HandlerRunsOnReplay })
        } else if self.effects.is_some() && retries.first().is_some_and(may_be_unmarked_replay) {
            finding.because(Cause::ReplayDeletesKey)
        } else {
            finding
        }
    }

    /// A retry of a completed request under changed `circumstances`. Only `replay` reports the usual deviations.
    pub(super) fn later_retry(&self, circumstances: &str) -> Rule<Finding> {
        self.original()?;
        self.no_duplicate()?;
        self.completed_retry_is_answered(circumstances)?;
        self.one_effect_is_proven()?;
        let mut plain_retries = self.observations.of(Check::Replay).iter();
        if plain_retries.all(|trial| Judge { trial, ..*self }.keeps_its_id().is_ok()) {
            self.keeps_its_id()?;
        }
        Ok(pass(format!("1 effect for a retry {circumstances}")))
    }

    pub(super) fn reordered_json(&self) -> Rule<Finding> {
        self.original()?;
        self.no_duplicate()?;
        let retry = self.trial.last();
        if retry.is_refused() && !self.retry_is_answered() {
            let status = retry.brief();
            return Ok(warn(format!(
                "a retry with reordered JSON got {status}, so clients must resend the same bytes"
            )));
        }
        self.later_retry("with reordered JSON")
    }

    pub(super) fn second_instance(&self, control: Option<&Trial>) -> Rule<Finding> {
        if self.trial.first().role == Role::Copy {
            return self.concurrent();
        }
        self.no_duplicate()?;
        let control = control.ok_or_else(|| self.not_accepted())?;
        if control.first().success().is_none() {
            return Err(unknown(format!("--second-url must accept a new key, but got {}", control.first().brief())));
        }
        if self.observations.effects(control) == Some(0) {
            return Err(unknown("the count does not cover --second-url; both instances must share their data"));
        }
        self.later_retry("at the second instance")?;
        Ok(pass("1 effect for a retry and for simultaneous copies across both instances"))
    }

    pub(super) fn concurrent(&self) -> Rule<Finding> {
        let copies = || self.trial.exchanges.iter().filter(|exchange| exchange.role == Role::Copy);
        self.no_duplicate().map_err(|finding| {
            // The copies made one result between them, so it was the retry that found the key gone.
            let mut results = copies().filter_map(Exchange::success);
            let has_one_result = results.next().is_some() && results.next().is_none();
            let copies_wrote_once = copies().filter_map(|copy| copy.counted).sum::<u64>() <= self.observations.unit();
            if has_one_result && copies_wrote_once && finding.defect == Some(Defect::Duplicate) {
                finding.because(Cause::RefusalChangesKey)
            } else {
                finding
            }
        })?;
        let original = self.observations.results(self.trial).next().ok_or_else(|| self.not_accepted())?;
        if !self.retry_is_answered() {
            return Ok(self.stuck());
        }
        self.one_effect_is_proven()?;
        if copies().any(|copy| matches!(copy.ending, Ending::TimedOut)) {
            return Ok(unknown("a copy timed out and may still take effect; raise --timeout"));
        }
        if copies().filter(|copy| copy.reply().is_some()).count() < 2 {
            return Ok(unknown("the service did not accept simultaneous connections; allow them, or use --skip"));
        }
        let admitted = || copies().filter(|copy| !copy.is_rate_limited());
        if admitted().count() < 2 {
            return Ok(warn("1 effect, but simultaneous copies got 429; if that is a rate limit, no race was tested"));
        }
        if let Some(copy) = admitted().find(|copy| copy.success().is_none() && !copy.is_refused_with(409)) {
            return Ok(warn(format!("1 effect, but a simultaneous copy got {} instead of 409", copy.brief())));
        }
        let lacks_result = |reply| self.comparison.relation(reply, original) != Relation::Same;
        if self.comparison.has_unique_ids() && self.trial.successes().any(lacks_result) {
            return Ok(warn("1 effect, but a simultaneous copy succeeded without the result"));
        }
        let rounds = self.observations.of(Check::Concurrent).len();
        Ok(pass(format!("1 effect in each of {rounds} rounds of {COPIES} simultaneous copies")))
    }

    pub(super) fn disconnect(&self) -> Rule<Finding> {
        if self.trial.first().role != Role::Truncated {
            return self.hang_up();
        }
        let explain = |finding: Finding| finding.because(Cause::IncompleteBody);
        self.no_duplicate().map_err(explain)?;
        let retry = self.trial.last();
        let was_carried_out = match self.effects {
            Some(effects) => effects > 0 && (self.trial.first().counted > Some(0) || retry.success().is_none()),
            None => false,
        };
        if was_carried_out || (self.effects != Some(0) && retry.is_marked_replay() && retry.success().is_some()) {
            return Ok(warn(format!("1 effect, but from an incomplete body; the full retry got {}", retry.brief())));
        }
        self.hang_up().map(explain)
    }

    fn hang_up(&self) -> Rule<Finding> {
        self.no_duplicate()?;
        self.accepts_new_operations()?;
        if !self.retry_is_answered() {
            return Ok(self.stuck());
        }
        let retry = self.trial.last();
        let saw_key = self.trial.exchanges.iter().any(Exchange::is_marked_replay);
        Ok(match self.effects {
            Some(0) if retry.is_refused() => self.stuck(),
            Some(0) => fail(Defect::LostWrite, "the retry succeeded, with no effect"),
            None if retry.is_refused() => {
                warn("the retry was refused as a repeat; a lost write would only show with a count")
            }
            // The first response was never read, so there is nothing to compare the retry with.
            None if !saw_key && self.trial.first().role != Role::Truncated => warn(DUPLICATES_UNTESTED),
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
        let is_locked = retry.is_locked_after(first);
        let failed_again = (has_same_error && retry.is_marked_replay())
            || (retry.status() == first.status() && !is_locked && !matches!(retry.ending, Ending::TimedOut))
            || (retry.status().is_some_and(|status| status >= 500 && status != 503) && !is_locked);
        let is_refused_as_done = retry.success().is_none() && !failed_again && self.retry_is_answered();
        if !(failed_again || self.retry_is_answered()) || (is_refused_as_done && self.effects == Some(0)) {
            return Ok(self.stuck());
        }
        let is_invalid = matches!(first.status(), Some(400 | 401 | 403 | 404 | 413 | 415 | 422))
            || first.reply().is_some_and(|error| error.is_tool_result && error.is_rejection());
        let is_stored = retry.success().is_none() && retry.is_marked_replay();
        Ok(match self.effects {
            Some(0) if retry.success().is_some() => fail(Defect::LostWrite, "the retry succeeded, with no effect"),
            None if !retry.is_marked_replay() => warn(DUPLICATES_UNTESTED),
            _ if has_other_error && !is_refused_as_done => {
                warn("no duplicate, but the retry got a different error; check that it is not a lock")
            }
            _ if is_invalid => {
                warn(format!("--failing-data got {}, so it may not have reached the handler", first.brief()))
            }
            Some(0) if is_stored => warn("the error had no effect but is replayed, so no retry can succeed"),
            None if is_stored && (first.is_temporary() || first.status() == Some(503)) => {
                warn("a temporary error is replayed, so no retry can succeed")
            }
            _ => pass(format!("no duplicate and no stuck key after {}", first.brief())),
        })
    }
}
