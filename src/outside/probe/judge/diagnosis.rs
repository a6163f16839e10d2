//! Finds the causes behind the failed checks. One mistake usually fails several, so each failure is traced to the most
//! general cause that explains it, and no cause is named that another observation contradicts.
//!
//! A *trial* is one experiment of a check, such as a request and its retry. A *plain* retry resends a completed request
//! unchanged, as the `replay` check does. A repeat *runs* if the service executes its handler again. A *staggered*
//! trial sends two copies in turn while the first request is running, to see whether refusing one frees the key for the
//! next.

use std::collections::BTreeMap;

use super::{Cause, Defect, Finding, check};
use crate::probe::Check;
use crate::probe::catalog::COPIES;
use crate::probe::comparison::{Comparison, Relation};
use crate::probe::observations::Observations;
use crate::probe::reply::Reply;
use crate::probe::trial::{Exchange, Role, Trial};

/// What becomes of the repeats of a completed request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Repeats {
    NoneRuns,
    /// A few run, once each, and their results then exist side by side.
    /// That happens if each of several workers keeps its own *store* of keys.
    OnePerStore,
    /// All run, unless another is running.
    AllRunInTurn,
    AllRun,
    /// Of the repeats in a row, several run and several do not.
    SomeRun,
    /// A few run, but the key then holds against a row of repeats.
    FewRun,
}

/// The cause of each check that failed.
pub(in crate::probe) fn causes(
    findings: &BTreeMap<Check, Finding>,
    observations: &Observations,
) -> BTreeMap<Check, Cause> {
    let diagnosis = Diagnosis { findings, observations, repeats: repeats(observations) };
    findings.iter().filter_map(|(check, finding)| Some((*check, diagnosis.cause(*check, finding.defect?)))).collect()
}

/// Whether a cause is known that explains this defect in any check.
pub(in crate::probe) fn has_general_cause(defect: Defect, observations: &Observations) -> bool {
    check(Check::Replay, observations).defect == Some(defect)
        || (defect == Defect::Duplicate && repeats(observations) == Some(Repeats::OnePerStore))
}

/// Whether a plain retry and all simultaneous copies have run, which leaves nothing to diagnose.
pub(in crate::probe) fn ignores_keys(observations: &Observations) -> bool {
    // The trial also has a retry after the copies, so more runs than copies means that every request ran.
    let has_run_all = |trial: &Trial| executions(trial, observations, |_| true) > COPIES as u64;
    check(Check::Replay, observations).defect == Some(Defect::Duplicate)
        && observations.of(Check::Concurrent).iter().any(has_run_all)
}

/// Whether the cause of a race is still open. Copies that run beside refused ones may have passed the check together,
/// or may have found the key freed by a refusal.
pub(in crate::probe) fn needs_staggered_trial(observations: &Observations) -> bool {
    let finding = check(Check::Concurrent, observations);
    let is_race = finding.defect == Some(Defect::Duplicate) && finding.cause.is_none();
    is_race
        && !has_general_cause(Defect::Duplicate, observations)
        && race_cause(&observations.of(Check::Concurrent)[finding.trial], observations) == Cause::ClaimOrRefusal
}

/// The cause of a duplicate among simultaneous copies.
fn race_cause(race: &Trial, observations: &Observations) -> Cause {
    if !race.with_role(Role::Copy).any(is_error) {
        return Cause::ClaimNotAtomic;
    }
    let shown = observations.staggered.iter().find_map(|trial| staggered_cause(trial, observations));
    shown.unwrap_or(Cause::ClaimOrRefusal)
}

/// `None` if the requests did not meet as planned, for example because the handler is too fast.
fn staggered_cause(trial: &Trial, observations: &Observations) -> Option<Cause> {
    let [first, second, third] = trial.exchanges.as_slice() else { return None };
    first.success()?;
    let has_run_again = executions(trial, observations, |_| true) > 1;
    if !is_error(second) {
        // No refusal came before this duplicate.
        return (has_run_again && second.success().is_some()).then_some(Cause::ClaimNotAtomic);
    }

    // The third request only tests the refusal if it was sent after it.
    if third.sent < second.ended {
        None
    } else if is_error(third) {
        // The key outlived a refusal, unless the first request had stored it again by then.
        (third.ended < first.ended).then_some(Cause::ClaimNotAtomic)
    } else {
        has_run_again.then_some(Cause::RefusalChangesKey)
    }
}

/// Whether the service's own code turned a request away. A rate limit usually comes before that code.
fn is_error(exchange: &Exchange) -> bool {
    exchange.reply().is_some_and(|reply| !reply.is_success()) && !exchange.is_rate_limited()
}

struct Diagnosis<'a> {
    findings: &'a BTreeMap<Check, Finding>,
    observations: &'a Observations,
    /// `None` if it was not tested.
    repeats: Option<Repeats>,
}

impl Diagnosis<'_> {
    fn cause(&self, check: Check, defect: Defect) -> Cause {
        if defect == Defect::Duplicate && self.repeats == Some(Repeats::OnePerStore) {
            return Cause::SeparateStores;
        }
        if let Some(source) = self.underlying_check(check, defect)
            && let Some(defect) = self.findings[&source].defect
        {
            return self.cause(source, defect);
        }
        match self.own_cause(check, defect) {
            Cause::KeyIgnored if self.repeats == Some(Repeats::AllRunInTurn) => Cause::OnlyLocked,
            Cause::ClaimNotAtomic if self.has_evidence(Cause::ClaimNotAtomic, check, defect) => {
                race_cause(&self.observations.of(check)[self.findings[&check].trial], self.observations)
            }
            cause if self.has_evidence(cause, check, defect) => cause,
            _ => Cause::Unidentified,
        }
    }

    /// Whether the run shows what the description of a cause presumes.
    fn has_evidence(&self, cause: Cause, check: Check, defect: Defect) -> bool {
        let Some(trial) = self.observations.of(check).get(self.findings[&check].trial) else { return false };
        let has_error = trial.exchanges.iter().filter_map(Exchange::reply).any(|reply| !reply.is_success());
        // If plain repeats run too, the special conditions of a check do not explain its duplicate.
        let happens_anyway = defect == Defect::Duplicate
            && matches!(
                self.repeats,
                Some(Repeats::FewRun | Repeats::SomeRun | Repeats::AllRun | Repeats::AllRunInTurn)
            );
        let has_run_again = matches!(defect, Defect::Duplicate | Defect::OtherResult);

        match cause {
            Cause::KeyIgnored => !matches!(self.repeats, Some(Repeats::NoneRuns | Repeats::FewRun | Repeats::SomeRun)),
            // If each replay deleted the key, the next repeat would run.
            Cause::ReplayDeletesKey => matches!(self.repeats, None | Some(Repeats::SomeRun)),
            Cause::HandlerRunsOnReplay => self.repeats != Some(Repeats::NoneRuns),
            Cause::ClaimNotAtomic
            | Cause::ClaimOrRefusal
            | Cause::GapInLock
            | Cause::HangUpReleasesKey
            | Cause::IncompleteBody
            | Cause::ErrorReleasesKey => !happens_anyway,
            Cause::VolatileFingerprint | Cause::RawFingerprint => !happens_anyway && trial.last().reply().is_some(),
            Cause::LocalKeys => has_run_again && !happens_anyway,
            Cause::RefusalChangesKey => has_error && !happens_anyway,
            Cause::HandlerRunsOnRefusal => trial.last().is_refused(),
            // After a wait or a restart, an error may come from anything else, such as an expired login.
            Cause::ResponseIncomplete => {
                defect == Defect::OtherResult || (check == Check::Replay && trial.last().reply().is_some())
            }
            Cause::KeyedByPayload => !self.replays_to_every_request(),
            // These follow from the failed check itself, or are only chosen on evidence.
            Cause::OnlyLocked
            | Cause::SeparateStores
            | Cause::KeysEvicted
            | Cause::ResponseNeverStored
            | Cause::LockNotReleased
            | Cause::RecordedBeforeCommit
            | Cause::PayloadNotCompared
            | Cause::SharedEmptyKey
            | Cause::SharedByUsers
            | Cause::SharedByRoutes
            | Cause::SharedState
            | Cause::ShortRetention
            | Cause::Unidentified => true,
        }
    }

    /// Whether even another payload under a new key got the result of an earlier request.
    fn replays_to_every_request(&self) -> bool {
        let [trial, control, ..] = self.observations.of(Check::ChangedBody) else { return false };
        let results = trial.first().success().zip(control.first().success());
        results.is_some_and(|(original, fresh)| fresh.names_same_object(original))
    }

    fn own_cause(&self, check: Check, defect: Defect) -> Cause {
        self.findings[&check].cause.unwrap_or(Cause::usual(defect, check))
    }

    /// Another check whose failure explains this one.
    fn underlying_check(&self, check: Check, defect: Defect) -> Option<Check> {
        // If even a plain retry fails in this way, so does every other.
        if check != Check::Replay && self.plain_retry_fails_like(defect) {
            return Some(Check::Replay);
        }

        match (check, defect) {
            (Check::Disconnect | Check::SecondInstance, Defect::Duplicate) if self.is_race(check) => {
                self.first_to_find(defect, &[Check::Concurrent])
            }
            // In these two cases, the body is the key or a part of it.
            (Check::ChangedBody | Check::ReorderedJson, Defect::Duplicate)
                if self.found(Check::NewKey, Defect::WrongReplay) =>
            {
                Some(Check::NewKey)
            }
            (Check::ChangedBody, Defect::Duplicate) => self.first_to_find(defect, &[Check::ReorderedJson]),
            (Check::History, _) => self.check_underlying_history(defect),
            _ => None,
        }
    }

    /// A history mixes the conditions of simpler checks, so one of those may have found the same mistake.
    fn check_underlying_history(&self, defect: Defect) -> Option<Check> {
        let (check, cause) = match self.own_cause(Check::History, defect) {
            Cause::KeysEvicted => (Check::Retention, Cause::ShortRetention),
            Cause::RefusalChangesKey => (Check::Concurrent, Cause::RefusalChangesKey),
            Cause::SharedState => return None,
            _ => return self.first_to_find(defect, &[Check::Concurrent, Check::Disconnect]),
        };
        if self.found(check, defect) && self.own_cause(check, defect) == cause { Some(check) } else { None }
    }

    fn plain_retry_fails_like(&self, defect: Defect) -> bool {
        match self.findings[&Check::Replay].defect {
            // Either way, the retry gets no result.
            Some(Defect::StuckKey | Defect::RetryFails) => matches!(defect, Defect::StuckKey | Defect::RetryFails),
            other => other == Some(defect),
        }
    }

    fn found(&self, check: Check, defect: Defect) -> bool {
        self.findings[&check].defect == Some(defect)
    }

    fn first_to_find(&self, defect: Defect, checks: &[Check]) -> Option<Check> {
        checks.iter().copied().find(|check| self.found(*check, defect))
    }

    /// Whether a check failed on requests that ran at the same time.
    fn is_race(&self, check: Check) -> bool {
        let Some(trial) = self.observations.of(check).get(self.findings[&check].trial) else { return false };
        let [first, second, ..] = trial.exchanges.as_slice() else { return false };
        // A retry that waits for the abandoned handler leaves after one and a half response times.
        let overlaps = first.role == Role::Abandoned && second.sent < first.sent + self.observations.latency * 3 / 2;
        first.role == Role::Copy || overlaps
    }
}

/// Reads the diagnosis trial, which repeats a completed request as simultaneous copies, and then as retries in a row.
///
/// `None` if that trial is missing, or cannot show which repeats ran.
fn repeats(observations: &Observations) -> Option<Repeats> {
    let trial = observations.diagnosis.as_ref()?;
    let retries_sent = trial.with_role(Role::Retry).count() as u64;
    if trial.problem.is_some() || retries_sent == 0 {
        return None;
    }

    // Without a count, responses that are all alike show nothing.
    let comparison = observations.comparison();
    let shows_executions =
        observations.effects(trial).is_some() || comparison.has_identifiers() || has_two_results(trial, &comparison);
    if !shows_executions {
        return None;
    }

    let copies_run = executions(trial, observations, |exchange| exchange.role == Role::Copy);
    let retries_run = executions(trial, observations, |exchange| exchange.role == Role::Retry);
    let repeats = if copies_run == 0 && retries_run == 0 {
        Repeats::NoneRuns
    } else if retries_run == 0 {
        if has_lost_first_result(trial, &comparison) { Repeats::FewRun } else { Repeats::OnePerStore }
    } else if retries_run < retries_sent && has_surviving_result(trial, &comparison) {
        Repeats::OnePerStore
    } else if retries_run == 1 {
        Repeats::FewRun
    } else if retries_run < retries_sent {
        Repeats::SomeRun
    } else if trial.with_role(Role::Copy).any(|copy| copy.is_refused_with(409)) {
        Repeats::AllRunInTurn
    } else {
        Repeats::AllRun
    };
    Some(repeats)
}

/// How often the handler ran for the selected requests of a trial: by the count, or else by their new results.
fn executions(trial: &Trial, observations: &Observations, select: impl Fn(&Exchange) -> bool) -> u64 {
    let selected = trial.exchanges.iter().enumerate().filter(|(_, exchange)| select(exchange));
    if observations.effects(trial).is_some() {
        // One run of the handler may write several rows. `unit` is how many.
        return selected.filter_map(|(_, exchange)| exchange.counted).sum::<u64>().div_ceil(observations.unit());
    }

    let comparison = observations.comparison();
    let mut new_results = 0;
    for (index, exchange) in selected {
        let Some(reply) = exchange.success() else { continue };
        let mut earlier = trial.exchanges[..index].iter().filter_map(Exchange::success);
        if earlier.all(|other| differ(&comparison, reply, other)) {
            new_results += 1;
        }
    }
    new_results
}

fn has_two_results(trial: &Trial, comparison: &Comparison) -> bool {
    trial.first().success().is_some_and(|first| trial.successes().any(|reply| differ(comparison, reply, first)))
}

/// Whether every repeat got another result than the first request did. With several stores, some would reach the first.
fn has_lost_first_result(trial: &Trial, comparison: &Comparison) -> bool {
    let Some((first, repeats)) = trial.exchanges.split_first() else { return false };
    // A replay may differ in a field that changes anyway, so an unclear difference is not enough.
    let is_other_result = |repeat: &Exchange| {
        let results = repeat.success().zip(first.success());
        results.is_some_and(|(reply, original)| comparison.relation(reply, original) == Relation::Different)
    };
    // A copy may also be refused while another one runs.
    repeats.iter().all(|repeat| is_other_result(repeat) || (repeat.role == Role::Copy && repeat.is_temporary()))
}

/// Whether a result was replayed after a later one had been made. One store would have replaced it.
fn has_surviving_result(trial: &Trial, comparison: &Comparison) -> bool {
    let results: Vec<(&Exchange, &Reply)> =
        trial.exchanges.iter().filter_map(|exchange| Some((exchange, exchange.success()?))).collect();

    // Look for three requests, one after another, with the results A, B and A.
    for (first, result) in &results {
        for (second, other_result) in &results {
            if second.sent < first.ended || !differ(comparison, other_result, result) {
                continue;
            }
            if results.iter().any(|(third, again)| third.sent >= second.ended && !differ(comparison, again, result)) {
                return true;
            }
        }
    }
    false
}

fn differ(comparison: &Comparison, one: &Reply, other: &Reply) -> bool {
    match comparison.relation(one, other) {
        Relation::Same => false,
        Relation::Different => true,
        Relation::Unclear => one.evidence.is_distinct_from(&other.evidence),
    }
}
