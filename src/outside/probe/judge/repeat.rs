//! Checks in which all requests are the same operation, so there must be one effect.
//!
//! A *trial* is one experiment of a check, such as a request and its retry. `effects` is its number of effects, or
//! `None` without a reliable count. A *plain* retry resends a completed request unchanged, as the `replay` check does.
//! A retry is *answered* if it gets the result, or the refusal that this service gives to every completed repeat. A
//! `Rule` returns `Err` with a finding as soon as it decides the trial, so `?` skips the later rules.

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
        for reply in self.observations.results(self.trial).skip(1) {
            self.is_equivalent(reply, original)?;
        }
        Ok(pass("1 effect, and each retry got the same response"))
    }

    /// The service refuses the retry of a completed request instead of replaying its response.
    fn refused_retry(&self, refusal: &Reply, original: &Reply) -> Finding {
        let status = refusal.brief();
        let has_result = refusal.has_same_content(original);
        let names_result = refusal.names_same_object(original);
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

    /// Adds the cause to a duplicate, if the retries show it.
    pub(super) fn explain_replay(&self, finding: Finding) -> Finding {
        if finding.defect == Some(Defect::Duplicate)
            && let Some(cause) = self.cause_shown_by_retries()
        {
            return finding.because(cause);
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

        if self.is_replayed(first_retry) {
            let is_key_kept = self.is_replayed(self.trial.last());
            return Some(if is_key_kept { Cause::HandlerRunsOnReplay } else { Cause::ReplayDeletesKey });
        }

        // A first retry without an effect was replayed too. But an effect may be counted late, so a response with a new
        // result outweighs the count.
        let original = self.trial.first().success()?;
        let had_no_effect = self.effects.is_some() && first_retry.counted == Some(0);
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

    /// A retry of a completed request under changed `circumstances`. Only `replay` reports the usual deviations.
    pub(super) fn later_retry(&self, circumstances: &str) -> Rule<Finding> {
        self.original()?;
        self.no_duplicate()?;
        self.completed_retry_is_answered(circumstances)?;
        self.one_effect_is_proven()?;
        // If even a plain retry gets another id, `replay` reports that, and the circumstances are not to blame.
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

    /// `control` sends a new key to the second instance, to show that it works and that its effects are counted.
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

    /// Judges one round of simultaneous copies, and the retry that follows them.
    pub(super) fn concurrent(&self) -> Rule<Finding> {
        self.no_duplicate().map_err(|finding| self.explain_race(finding))?;
        let original = self.observations.results(self.trial).next().ok_or_else(|| self.not_accepted())?;
        if !self.retry_is_answered() {
            return Ok(self.stuck());
        }
        self.one_effect_is_proven()?;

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
            return Ok(warn(format!("1 effect, but a simultaneous copy got {} instead of 409", copy.brief())));
        }
        let all_have_result =
            self.trial.successes().all(|reply| self.comparison.relation(reply, original) == Relation::Same);
        if self.comparison.has_unique_ids() && !all_have_result {
            return Ok(warn("1 effect, but a simultaneous copy succeeded without the result"));
        }

        let rounds = self.observations.of(Check::Concurrent).len();
        Ok(pass(format!("1 effect in each of {rounds} rounds of {COPIES} simultaneous copies")))
    }

    /// If only one copy ran, a duplicate came from the retry after them. A refused copy must have freed the key.
    fn explain_race(&self, finding: Finding) -> Finding {
        let results = self.trial.with_role(Role::Copy).filter_map(Exchange::success).count();
        let counted: u64 = self.trial.with_role(Role::Copy).filter_map(|copy| copy.counted).sum();
        let only_one_copy_ran = results == 1 && counted <= self.observations.unit();
        if finding.defect == Some(Defect::Duplicate) && only_one_copy_ran {
            return finding.because(Cause::RefusalChangesKey);
        }
        finding
    }

    pub(super) fn disconnect(&self) -> Rule<Finding> {
        if self.trial.first().role != Role::Truncated {
            return self.hang_up();
        }
        let explain = |finding: Finding| finding.because(Cause::IncompleteBody);
        self.no_duplicate().map_err(explain)?;

        // The service may have carried out the incomplete request.
        let retry = self.trial.last();
        let is_shown_by_count =
            self.effects > Some(0) && (self.trial.first().counted > Some(0) || retry.success().is_none());
        let is_shown_by_replay = self.effects != Some(0) && retry.is_marked_replay() && retry.success().is_some();
        if is_shown_by_count || is_shown_by_replay {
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
        let has_marked_replay = self.trial.exchanges.iter().any(Exchange::is_marked_replay);
        Ok(match self.effects {
            Some(0) if retry.is_refused() => self.stuck(),
            Some(0) => fail(Defect::LostWrite, "the retry succeeded, with no effect"),
            None if retry.is_refused() => {
                warn("the retry was refused as a repeat; a lost write would only show with a count")
            }
            // The first response was never read, so there is nothing to compare the retry with.
            None if !has_marked_replay && self.trial.first().role != Role::Truncated => warn(DUPLICATES_UNTESTED),
            _ => pass("1 effect after each hang-up, and the key was not stuck"),
        })
    }

    /// Judges a request that makes the handler fail, and its retry.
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

        let failed_again = has_failed_again(first, retry);
        if !failed_again && !self.retry_is_answered() {
            return Ok(self.stuck());
        }

        // The service must not treat the operation as done if it had no effect.
        let is_refused_as_done = !failed_again && retry.success().is_none();
        if self.effects == Some(0) && is_refused_as_done {
            return Ok(self.stuck());
        }
        if self.effects == Some(0) && retry.success().is_some() {
            return Ok(fail(Defect::LostWrite, "the retry succeeded, with no effect"));
        }

        // There was no harm, but the trial may have proved too little.
        if self.effects.is_none() && !retry.is_marked_replay() {
            return Ok(warn(DUPLICATES_UNTESTED));
        }
        if !is_refused_as_done && got_other_error(first, retry) {
            return Ok(warn("no duplicate, but the retry got a different error; check that it is not a lock"));
        }
        if is_rejected_as_invalid(first) {
            return Ok(warn(format!("--failing-data got {}, so it may not have reached the handler", first.brief())));
        }

        let is_error_replayed = retry.success().is_none() && retry.is_marked_replay();
        let is_error_temporary = first.is_temporary() || first.status() == Some(503);
        if is_error_replayed && self.effects == Some(0) {
            return Ok(warn("the error had no effect but is replayed, so no retry can succeed"));
        }
        if is_error_replayed && self.effects.is_none() && is_error_temporary {
            return Ok(warn("a temporary error is replayed, so no retry can succeed"));
        }
        Ok(pass(format!("no duplicate and no stuck key after {}", first.brief())))
    }
}

/// Whether the retry got the stored error or failed in the handler again, rather than meeting a lock.
fn has_failed_again(first: &Exchange, retry: &Exchange) -> bool {
    if let (Some(error), Some(reply)) = (first.reply(), retry.reply())
        && reply.is_marked_replay
        && reply.has_same_content(error)
    {
        return true;
    }

    let has_same_status = retry.status() == first.status() && !matches!(retry.ending, Ending::TimedOut);
    let is_server_error = retry.status().is_some_and(|status| status >= 500 && status != 503);
    (has_same_status || is_server_error) && !retry.is_locked_after(first)
}

fn got_other_error(first: &Exchange, retry: &Exchange) -> bool {
    let (Some(error), Some(reply)) = (first.reply(), retry.reply()) else { return false };
    !reply.is_success() && !reply.is_marked_replay && !reply.resembles(error)
}

fn is_rejected_as_invalid(request: &Exchange) -> bool {
    matches!(request.status(), Some(400 | 401 | 403 | 404 | 413 | 415 | 422))
        || request.reply().is_some_and(|error| error.is_tool_result && error.is_rejection())
}
