//! Finds the causes behind the failed checks. One mistake usually fails several, so each failure is traced to the most
//! general cause that explains it, and no cause is named that another observation contradicts.
//!
//! For example, a duplicate in `disconnect` suggests that a hang-up releases the key. But if `replay` found a duplicate
//! too, the hang-up is not to blame, and both checks get the cause of `replay`, such as an ignored key.
//!
//! A *trial* is one experiment of a check, such as a request and its retry. A *plain* retry resends a completed request
//! unchanged, as the `replay` check does. A repeat *runs* if the service executes its handler again. After a duplicate,
//! the probe sends many more repeats of one completed request, and [`Repeats`] says which of them ran.
//!
//! A [`Defect`] is the symptom that a check saw, and a [`Cause`] is the mistake in the service. *Copies* are equal
//! requests that are sent at the same time. A service should *claim* the key for one copy, and run no other.

mod experiments;

use std::collections::BTreeMap;

use self::experiments::{Repeats, classify_repeats, handler_runs, race_cause};
use super::{Cause, Defect, Finding, finding_of};
use crate::probe::Check;
use crate::probe::catalog::COPIES;
use crate::probe::observations::Observations;
use crate::probe::trial::{Exchange, Role, Trial};

/// The cause of each check that failed.
pub(in crate::probe) fn causes(
    findings: &BTreeMap<Check, Finding>,
    observations: &Observations,
) -> BTreeMap<Check, Cause> {
    let diagnosis = Diagnosis { findings, observations, repeats: classify_repeats(observations) };
    findings.iter().filter_map(|(check, finding)| Some((*check, diagnosis.cause(*check, finding.defect?)))).collect()
}

/// Whether this defect would appear in any check: even a plain retry has it, or each worker has its own key store.
pub(in crate::probe) fn has_general_cause(defect: Defect, observations: &Observations) -> bool {
    finding_of(Check::Replay, observations).defect == Some(defect)
        || (defect == Defect::Duplicate && classify_repeats(observations) == Some(Repeats::OnePerWorker))
}

/// Whether a plain retry and all simultaneous copies have run, which leaves nothing to diagnose.
pub(in crate::probe) fn ignores_keys(observations: &Observations) -> bool {
    // The trial also has a retry after the copies, so more runs than copies means that every request ran.
    let has_run_all = |trial: &Trial| handler_runs(trial, observations, |_any_request| true) > COPIES as u64;
    finding_of(Check::Replay, observations).defect == Some(Defect::Duplicate)
        && observations.trials_of(Check::Concurrent).iter().any(has_run_all)
}

/// Whether the cause of a race is still open. If copies A and C ran and B was refused, either A and C found the key
/// unused at the same time, or refusing B freed it. A *staggered* trial, which sends the copies in turn, shows which.
pub(in crate::probe) fn needs_staggered_trial(observations: &Observations) -> bool {
    let finding = finding_of(Check::Concurrent, observations);
    let is_unexplained_race = finding.defect == Some(Defect::Duplicate) && finding.cause.is_none();
    is_unexplained_race
        && !has_general_cause(Defect::Duplicate, observations)
        && race_cause(&observations.trials_of(Check::Concurrent)[finding.trial_index], observations)
            == Cause::ClaimOrRefusal
}

struct Diagnosis<'a> {
    findings: &'a BTreeMap<Check, Finding>,
    observations: &'a Observations,
    /// `None` if the extra repeats were not sent, or did not show which of them ran. That rules out no cause.
    repeats: Option<Repeats>,
}

impl Diagnosis<'_> {
    fn cause(&self, check: Check, defect: Defect) -> Cause {
        if defect == Defect::Duplicate && self.repeats == Some(Repeats::OnePerWorker) {
            return Cause::SeparateStores;
        }
        if let Some(source) = self.underlying_check(check, defect)
            && let Some(source_defect) = self.findings[&source].defect
        {
            return self.cause(source, source_defect);
        }

        let suggested = self.suggested_cause(check, defect);
        // A service that locks the key does not ignore it.
        if suggested == Cause::KeyIgnored && self.repeats == Some(Repeats::AllRunUnlessLocked) {
            return Cause::OnlyLocked;
        }
        if !self.fits_observations(suggested, check, defect) {
            return Cause::Unidentified;
        }
        // A race has a second possible cause: a refused copy may have freed the key.
        if suggested == Cause::ClaimNotAtomic
            && let Some(race) = self.failed_trial(check)
        {
            return race_cause(race, self.observations);
        }
        suggested
    }

    fn failed_trial(&self, check: Check) -> Option<&Trial> {
        self.observations.trials_of(check).get(self.findings[&check].trial_index)
    }

    /// Whether the observations support a cause. For example, a refusal can be blamed only if a request was refused.
    fn fits_observations(&self, cause: Cause, check: Check, defect: Defect) -> bool {
        let Some(trial) = self.failed_trial(check) else { return false };
        let has_error_response = trial.exchanges.iter().filter_map(Exchange::reply).any(|reply| !reply.is_success());
        // If plain repeats run too, the special conditions of a check do not explain its duplicate.
        let plain_repeats_run_too = defect == Defect::Duplicate
            && matches!(
                self.repeats,
                Some(
                    Repeats::FewRunThenStop | Repeats::SomeKeepRunning | Repeats::AllRun | Repeats::AllRunUnlessLocked
                )
            );
        let retry_got_response = trial.last().reply().is_some();
        let has_run_again = matches!(defect, Defect::Duplicate | Defect::OtherResult);

        match cause {
            // If the key were ignored, every repeat would run.
            Cause::KeyIgnored => {
                !matches!(self.repeats, Some(Repeats::NoneRuns | Repeats::FewRunThenStop | Repeats::SomeKeepRunning))
            }
            // If each replay deleted the key, replays and runs would alternate.
            Cause::ReplayDeletesKey => matches!(self.repeats, None | Some(Repeats::SomeKeepRunning)),
            // If the handler ran behind each replay, the count would have risen with the repeats.
            Cause::HandlerRunsOnReplay => self.repeats != Some(Repeats::NoneRuns),
            // Each of these needs a race, a hang-up or an error, so it cannot make a completed request run again.
            Cause::ClaimNotAtomic
            | Cause::ClaimOrRefusal
            | Cause::GapInLock
            | Cause::HangUpReleasesKey
            | Cause::IncompleteBody
            | Cause::ErrorReleasesKey => !plain_repeats_run_too,
            // These say that the service took a retry with other headers or reordered JSON for another request. A retry
            // without a response does not show how the service took it.
            Cause::VolatileFingerprint | Cause::RawFingerprint => !plain_repeats_run_too && retry_got_response,
            // A second or restarted instance that does not know the key would run the retry, and not refuse it.
            Cause::LocalKeys => has_run_again && !plain_repeats_run_too,
            Cause::RefusalChangesKey => has_error_response && !plain_repeats_run_too,
            Cause::HandlerRunsOnRefusal => trial.last().is_refused(),
            // An error points to this cause only in `replay`. After a wait or a restart, it may come from anything
            // else, such as an expired login.
            Cause::ResponseIncomplete => {
                defect == Defect::OtherResult || (check == Check::Replay && retry_got_response)
            }
            // If the service found repeats by their payload, another payload would get a result of its own.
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
        let [trial, under_new_key, ..] = self.observations.trials_of(Check::ChangedBody) else { return false };
        let results = trial.first().success().zip(under_new_key.first().success());
        results.is_some_and(|(original, fresh)| fresh.names_same_object(original))
    }

    /// The cause that this check points to, before it is compared with the other observations. A finding has a `cause`
    /// only if its own trial suggests a particular one.
    fn suggested_cause(&self, check: Check, defect: Defect) -> Cause {
        self.findings[&check].cause.unwrap_or(Cause::usual(defect, check))
    }

    /// Another check whose failure explains this one.
    fn underlying_check(&self, check: Check, defect: Defect) -> Option<Check> {
        // If even a plain retry fails in this way, so does every other kind of retry.
        if check != Check::Replay && self.plain_retry_fails_like(defect) {
            return Some(Check::Replay);
        }

        match (check, defect) {
            // If overlapping requests run twice in `concurrent` too, the hang-up or second instance is not to blame.
            (Check::Disconnect | Check::SecondInstance, Defect::Duplicate) if self.failed_on_overlap(check) => {
                self.first_to_find(defect, &[Check::Concurrent])
            }
            // The service finds repeats by body: an equal body is replayed under a new key, and another body runs.
            (Check::ChangedBody | Check::ReorderedJson, Defect::Duplicate)
                if self.found_defect(Check::NewKey, Defect::WrongReplay) =>
            {
                Some(Check::NewKey)
            }
            // If even reordered JSON runs again, the bytes of the body are a part of the key.
            (Check::ChangedBody, Defect::Duplicate) => self.first_to_find(defect, &[Check::ReorderedJson]),
            (Check::History, _) => self.check_underlying_history(defect),
            _ => None,
        }
    }

    /// `history` interleaves the retries and hang-ups of several keys. A simpler check may have found the same mistake.
    fn check_underlying_history(&self, defect: Defect) -> Option<Check> {
        let (simpler_check, matching_cause) = match self.suggested_cause(Check::History, defect) {
            Cause::KeysEvicted => (Check::Retention, Cause::ShortRetention),
            Cause::RefusalChangesKey => (Check::Concurrent, Cause::RefusalChangesKey),
            Cause::SharedState => return None,
            _ => return self.first_to_find(defect, &[Check::Concurrent, Check::Disconnect]),
        };
        let is_same_mistake =
            self.found_defect(simpler_check, defect) && self.suggested_cause(simpler_check, defect) == matching_cause;
        is_same_mistake.then_some(simpler_check)
    }

    fn plain_retry_fails_like(&self, defect: Defect) -> bool {
        match self.findings[&Check::Replay].defect {
            // Either way, the retry gets no result.
            Some(Defect::StuckKey | Defect::RetryFails) => matches!(defect, Defect::StuckKey | Defect::RetryFails),
            replay_defect => replay_defect == Some(defect),
        }
    }

    fn found_defect(&self, check: Check, defect: Defect) -> bool {
        self.findings[&check].defect == Some(defect)
    }

    fn first_to_find(&self, defect: Defect, checks: &[Check]) -> Option<Check> {
        checks.iter().copied().find(|check| self.found_defect(*check, defect))
    }

    /// Whether a check failed on requests that ran at the same time.
    fn failed_on_overlap(&self, check: Check) -> bool {
        let Some(trial) = self.failed_trial(check) else { return false };
        let [first, second, ..] = trial.exchanges.as_slice() else { return false };
        // After a hang-up, `disconnect` either retries at once, or gives the handler 1.5 response times to end.
        let retried_right_after_hang_up =
            first.role == Role::Abandoned && second.sent < first.sent + self.observations.latency * 3 / 2;
        first.role == Role::Copy || retried_right_after_hang_up
    }
}
