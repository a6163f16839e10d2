//! Finds the mistake in the service (the [`Cause`]) behind the symptom that each failed check saw (the [`Defect`]).
//!
//! A *check* tests one property of the service. A *trial* is one of its experiments, such as a request and its retry.
//!
//! For example, a duplicate in the `disconnect` check suggests that a hang-up releases the key. That guess is checked
//! in two ways:
//!
//! 1. The module `underlying` looks for a simpler check that failed alike. If even the plain retry of the `replay`
//!    check made a duplicate, the hang-up is not to blame, and both checks get the cause of `replay`.
//! 2. The module `plausibility` drops a cause that the observations do not support.
//!
//! After a duplicate, the probe repeats one completed request many times. The module `repeat_pattern` sums up which
//! repeats ran again, as a [`RepeatPattern`]. For example, `OncePerWorker` means that each worker process of the
//! service ran the request once, so each must have its own key store.
//!
//! [`causes`] is for the final report. The probe asks [`has_general_cause`], [`ignores_keys`] and
//! [`needs_staggered_trial`] earlier, to decide which further trials are worth making.

mod handler_runs;
mod plausibility;
mod race;
mod repeat_pattern;
mod underlying;

use std::collections::BTreeMap;

use self::handler_runs::count_handler_runs;
use self::race::race_cause;
use self::repeat_pattern::{RepeatPattern, classify_repeats};
use super::{Cause, Defect, Finding, finding_of};
use crate::probe::Check;
use crate::probe::catalog::COPIES_PER_ROUND;
use crate::probe::observations::Observations;
use crate::probe::trial::Trial;

/// The cause of each check that failed.
pub(in crate::probe) fn causes(
    findings: &BTreeMap<Check, Finding>,
    observations: &Observations,
) -> BTreeMap<Check, Cause> {
    let diagnosis = Diagnosis { findings, observations, repeat_pattern: classify_repeats(observations) };
    findings.iter().filter_map(|(check, finding)| Some((*check, diagnosis.cause(*check, finding.defect?)))).collect()
}

/// Whether the cause of this defect is not specific to one check. That is so if even the `replay` check has the defect,
/// or if it is a duplicate that comes from workers with separate key stores.
pub(in crate::probe) fn has_general_cause(defect: Defect, observations: &Observations) -> bool {
    finding_of(Check::Replay, observations).defect == Some(defect)
        || (defect == Defect::Duplicate && classify_repeats(observations) == Some(RepeatPattern::OncePerWorker))
}

/// Whether the service ignores keys altogether, as shown by both the `replay` check and the `concurrent` check.
pub(in crate::probe) fn ignores_keys(observations: &Observations) -> bool {
    let has_replay_made_duplicate = finding_of(Check::Replay, observations).defect == Some(Defect::Duplicate);
    let concurrent_trials = observations.trials_of(Check::Concurrent);
    has_replay_made_duplicate && concurrent_trials.iter().any(|trial| has_every_request_run(trial, observations))
}

fn has_every_request_run(concurrent_trial: &Trial, observations: &Observations) -> bool {
    // Such a trial sends simultaneous copies of one request, and then one retry.
    let requests_sent = COPIES_PER_ROUND as u64 + 1;
    count_handler_runs(concurrent_trial, observations, |_any_request| true) >= requests_sent
}

/// Whether the probe should send copies one after another, in a *staggered* trial, to explain a race.
///
/// Suppose that of three simultaneous copies, A and C ran and B was refused. The trial is needed while both of these
/// causes are still possible:
///
/// - The *claim* of the key is not atomic: A and C both found the key free, before either had locked it.
/// - The refusal of B freed the key for C.
///
/// In a staggered trial, C is sent only after B has been refused. If C still runs, that refusal has freed the key.
pub(in crate::probe) fn needs_staggered_trial(observations: &Observations) -> bool {
    let finding = finding_of(Check::Concurrent, observations);
    let is_unexplained_race = finding.defect == Some(Defect::Duplicate) && finding.cause.is_none();
    is_unexplained_race
        && !has_general_cause(Defect::Duplicate, observations)
        && race_cause(&observations.trials_of(Check::Concurrent)[finding.trial_index], observations)
            == Cause::ClaimNotAtomicOrRefusalFreesKey
}

struct Diagnosis<'a> {
    findings: &'a BTreeMap<Check, Finding>,
    observations: &'a Observations,
    /// Which extra repeats of a completed request ran the handler again, if that is known.
    repeat_pattern: Option<RepeatPattern>,
}

impl Diagnosis<'_> {
    fn cause(&self, check: Check, defect: Defect) -> Cause {
        // If each worker has its own key store, any check can get a duplicate by reaching a second worker.
        if defect == Defect::Duplicate && self.repeat_pattern == Some(RepeatPattern::OncePerWorker) {
            return Cause::SeparateStores;
        }
        // If a simpler check failed in the same way, use the cause of that check.
        if let Some(source) = self.underlying_check(check, defect)
            && let Some(source_defect) = self.findings[&source].defect
        {
            return self.cause(source, source_defect);
        }

        let suggested = self.suggested_cause(check, defect);
        // If repeats were refused while a request ran, the service does read the key. Its mistake is to forget the key
        // afterwards.
        if suggested == Cause::KeyIgnored && self.repeat_pattern == Some(RepeatPattern::AllRunUnlessLocked) {
            return Cause::LockedButNotStored;
        }
        if !self.is_plausible(suggested, check, defect) {
            return Cause::Unidentified;
        }
        // A race suggests that two copies claimed the key at once, but a refused copy may have freed it instead.
        if suggested == Cause::ClaimNotAtomic
            && let Some(race) = self.failed_trial(check)
        {
            return race_cause(race, self.observations);
        }
        suggested
    }

    /// The requests on which `check` failed.
    fn failed_trial(&self, check: Check) -> Option<&Trial> {
        self.observations.trials_of(check).get(self.findings[&check].trial_index)
    }

    /// The cause that this check points to, before it is compared with the other observations. A finding has a `cause`
    /// only if its own trial suggests a particular one.
    fn suggested_cause(&self, check: Check, defect: Defect) -> Cause {
        self.findings[&check].cause.unwrap_or(Cause::usual_for(defect, check))
    }
}
