//! Finds the causes behind the failed checks. One mistake usually fails several, so each failure is traced to the most
//! general cause that explains it, and no cause is named that another observation contradicts.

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
    let has_run_all = |trial: &Trial| executions(trial, observations, |_| true) > COPIES as u64;
    check(Check::Replay, observations).defect == Some(Defect::Duplicate)
        && observations.of(Check::Concurrent).iter().any(has_run_all)
}

/// Whether the cause of a race is still open. Copies that run beside refused ones may have passed the check together, or
/// may have found the key freed by a refusal.
pub(in crate::probe) fn needs_staggered_trial(observations: &Observations) -> bool {
    let finding = check(Check::Concurrent, observations);
    let is_race = finding.defect == Some(Defect::Duplicate) && finding.cause.is_none();
    is_race
        && !has_general_cause(Defect::Duplicate, observations)
        && race_cause(&observations.of(Check::Concurrent)[finding.trial], observations) == Cause::ClaimOrRefusal
}

/// The cause of a duplicate among simultaneous copies.
fn race_cause(race: &Trial, observations: &Observations) -> Cause {
    if !race.exchanges.iter().any(|exchange| exchange.role == Role::Copy && is_error(exchange)) {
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
        if let Some(source) = self.source(check, defect)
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
        results.is_some_and(|(original, fresh)| fresh.evidence.same_object(&original.evidence) == Some(true))
    }

    fn own_cause(&self, check: Check, defect: Defect) -> Cause {
        self.findings[&check].cause.unwrap_or(Cause::usual(defect, check))
    }

    /// Another check whose failure explains this one.
    fn source(&self, check: Check, defect: Defect) -> Option<Check> {
        let has = |other: Check, defect| (self.findings[&other].defect == Some(defect)).then_some(other);
        let with_cause = |other, cause| has(other, defect).filter(|other| self.own_cause(*other, defect) == cause);
        let is_unanswered = |defect| matches!(defect, Defect::StuckKey | Defect::RetryFails);
        // If even a plain retry fails in this way, so does every other.
        let plain = self.findings[&Check::Replay].defect;
        if plain.is_some_and(|plain| plain == defect || (is_unanswered(plain) && is_unanswered(defect))) {
            return (check != Check::Replay).then_some(Check::Replay);
        }
        let keyed_by_payload = has(Check::NewKey, Defect::WrongReplay);
        match (check, defect) {
            (Check::Disconnect | Check::SecondInstance, Defect::Duplicate) if self.is_race(check) => {
                has(Check::Concurrent, defect)
            }
            // The body is part of the key.
            (Check::ChangedBody, Defect::Duplicate) => keyed_by_payload.or(has(Check::ReorderedJson, defect)),
            (Check::ReorderedJson, Defect::Duplicate) => keyed_by_payload,
            (Check::History, _) => match self.own_cause(check, defect) {
                Cause::KeysEvicted => with_cause(Check::Retention, Cause::ShortRetention),
                Cause::SharedState => None,
                Cause::RefusalChangesKey => with_cause(Check::Concurrent, Cause::RefusalChangesKey),
                _ => has(Check::Concurrent, defect).or(has(Check::Disconnect, defect)),
            },
            _ => None,
        }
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

fn repeats(observations: &Observations) -> Option<Repeats> {
    let trial = observations.diagnosis.as_ref().filter(|trial| trial.problem.is_none())?;
    let with_role = |role| trial.exchanges.iter().filter(move |exchange| exchange.role == role);
    let retries = with_role(Role::Retry).count() as u64;
    let comparison = observations.comparison();
    // Without a count, responses that are all alike show nothing.
    if retries == 0
        || (observations.effects(trial).is_none()
            && !comparison.has_identifiers()
            && !has_two_results(trial, &comparison))
    {
        return None;
    }
    let [by_copies, by_retries] =
        [Role::Copy, Role::Retry].map(|role| executions(trial, observations, |exchange| exchange.role == role));
    Some(match (by_copies, by_retries) {
        (0, 0) => Repeats::NoneRuns,
        (_, 0) if has_lost_first_result(trial, &comparison) => Repeats::FewRun,
        (_, 0) => Repeats::OnePerStore,
        _ if by_retries < retries && has_surviving_result(trial, &comparison) => Repeats::OnePerStore,
        (_, 1) => Repeats::FewRun,
        _ if by_retries < retries => Repeats::SomeRun,
        _ if with_role(Role::Copy).any(|copy| copy.is_refused_with(409)) => Repeats::AllRunInTurn,
        _ => Repeats::AllRun,
    })
}

/// How often the handler ran for the selected requests of a trial: by the count, or else by their new results.
fn executions(trial: &Trial, observations: &Observations, select: impl Fn(&Exchange) -> bool) -> u64 {
    let selected = trial.exchanges.iter().enumerate().filter(|(_, exchange)| select(exchange));
    if observations.effects(trial).is_some() {
        return selected.filter_map(|(_, exchange)| exchange.counted).sum::<u64>().div_ceil(observations.unit());
    }
    let comparison = observations.comparison();
    let is_new = |index: usize, reply| {
        trial.exchanges[..index].iter().filter_map(Exchange::success).all(|earlier| differ(&comparison, reply, earlier))
    };
    selected.filter(|(index, exchange)| exchange.success().is_some_and(|reply| is_new(*index, reply))).count() as u64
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
    let after = |earlier: &Exchange| {
        let ended = earlier.ended;
        results.iter().filter(move |(later, _)| later.sent >= ended)
    };
    results.iter().any(|(first, result)| {
        let mut others = after(first).filter(|(_, other)| differ(comparison, other, result));
        others.any(|(other, _)| after(other).any(|(_, again)| !differ(comparison, again, result)))
    })
}

fn differ(comparison: &Comparison, one: &Reply, other: &Reply) -> bool {
    match comparison.relation(one, other) {
        Relation::Same => false,
        Relation::Different => true,
        Relation::Unclear => one.evidence.is_distinct_from(&other.evidence),
    }
}
